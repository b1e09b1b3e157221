package io.matriarch.core.internal.peerlease;

import io.matriarch.core.model.MonoTime;
import java.time.Duration;

/**
 * Decides how long a leader runs without a peer lease after its suspender has failed an order, for
 * example because the suspender woke up late.
 *
 * <p>A single failure is usually a short freeze of the whole machine. After a late wake-up, the
 * leader therefore keeps its peer lease and gives the suspender more time. After another failure it
 * tries again soon, and the next order shows whether the suspender has been on time since. Repeated
 * failures indicate an overloaded machine, where the suspender could also be late when it has to
 * stop a replaced primary.
 */
final class SuspenderTrust {
  /**
   * The wait after the third and each later failure. A failure within this time after a wait counts
   * as a repeated failure.
   */
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(2);

  private int failures;
  private MonoTime stretchedUntil = MonoTime.MIN;
  private MonoTime trustedAt = MonoTime.MIN;

  /**
   * Takes in a late wake-up during a peer lease.
   *
   * @return whether the peer lease may go on with a {@linkplain #length doubled length}
   */
  boolean forgives(MonoTime now) {
    if (now.isBefore(stretchedUntil)) {
      return false;
    }
    stretchedUntil = now.plus(LONGEST_WAIT);
    return true;
  }

  /** Returns the length to ask the voters for. The suspender has half of it to act. */
  Duration length(MonoTime now, PeerLeaseTimes times) {
    return now.isBefore(stretchedUntil) ? times.times(2) : times.length();
  }

  /** Returns the instant before which no peer lease may begin. */
  MonoTime trustedAt() {
    return trustedAt;
  }

  void failed(MonoTime now, PeerLeaseTimes times) {
    failures = now.isBefore(trustedAt.plus(LONGEST_WAIT)) ? failures + 1 : 1;
    Duration wait =
        switch (failures) {
          case 1 -> times.length();
          case 2 -> times.caution();
          default -> LONGEST_WAIT;
        };
    trustedAt = now.plus(wait);
  }

  /**
   * Forgets all failures. Failures under another {@code fast_failover_scale} say nothing about the
   * new scale.
   */
  void reset() {
    failures = 0;
    stretchedUntil = MonoTime.MIN;
    trustedAt = MonoTime.MIN;
  }
}
