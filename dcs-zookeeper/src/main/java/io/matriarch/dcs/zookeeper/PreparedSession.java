package io.matriarch.dcs.zookeeper;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Ticker;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A lease session that was opened before an expected claim, so that the claim needs no new
 * connection. The session has no key, and therefore grants nothing. Thread safe.
 *
 * <p>The fault that causes the claim may also have stopped this session's server. The session is
 * therefore discarded when the shared session loses its connection, and a claim uses it only if it
 * answers a request promptly.
 *
 * <p>A lease counts from the session's last proven sign of life. While the session waits, it sends
 * a sync twice per tick, so that the claim does not get a lease that is already old. A sync writes
 * nothing to the servers' disks.
 */
final class PreparedSession {
  /** The node repeats its notice about every 10 s for as long as it expects to claim. */
  static final Duration LIFETIME = Duration.ofSeconds(15);

  /** The longest time that a claim can lose by trying this session. */
  private static final Duration PATIENCE = Duration.ofMillis(400);

  private enum State {
    WAITING,
    TAKEN,
    DISCARDED
  }

  private final LeaseSession lease;
  private final SharedSession shared;
  private final ZooKeeperSession sharedAtStart;
  private final int connectionAtStart;
  private final Ticker ticker;
  private State state = State.WAITING;
  private MonoTime expiresAt;

  /**
   * @param sharedAtStart the current session of {@code shared}, which is connected
   */
  PreparedSession(
      LeaseSession lease, SharedSession shared, ZooKeeperSession sharedAtStart, Ticker ticker) {
    this.lease = lease;
    this.shared = shared;
    this.sharedAtStart = sharedAtStart;
    this.connectionAtStart = sharedAtStart.connection();
    this.ticker = ticker;
    this.expiresAt = ticker.now().plus(LIFETIME);
  }

  LeaseSession lease() {
    return lease;
  }

  /** Sends a sync at each interval, until the session is taken or discarded. Does not block. */
  void keepProven(ScheduledExecutorService timer, Duration interval) {
    timer.schedule(
        () -> {
          if (isUsable(lease.ttl())) {
            sync();
            keepProven(timer, interval);
          } else {
            discard();
          }
        },
        interval.toNanos(),
        TimeUnit.NANOSECONDS);
  }

  /** Starts the lifetime again. Returns false if a claim with this ttl cannot use the session. */
  boolean extend(Duration ttl) {
    synchronized (this) {
      expiresAt = ticker.now().plus(LIFETIME);
    }
    return isUsable(ttl);
  }

  /**
   * Hands the session to a claim, or discards it. Blocks for at most {@link #PATIENCE}, and for at
   * most half of the call's remaining time.
   *
   * @return the session, which the caller must end, if it has just answered
   */
  Optional<LeaseSession> take(Call call) {
    if (isUsable(call.ttl()) && answersPromptly(call) && becomes(State.TAKEN)) {
      return Optional.of(lease);
    }
    discard();
    return Optional.empty();
  }

  /** Ends the session unless a claim has taken it. Idempotent; does not block. */
  void discard() {
    if (becomes(State.DISCARDED)) {
      lease.end();
      // Otherwise the claim's new session would first try the server that this one tried last.
      shared.connectedNow().ifPresent(ZooKeeperSession::preferOwnServer);
    }
  }

  private boolean isUsable(Duration ttl) {
    return isWaiting()
        && !lease.hasEnded()
        && lease.ttl().equals(ttl)
        && shared.connectedNow().equals(Optional.of(sharedAtStart))
        && sharedAtStart.connection() == connectionAtStart;
  }

  private synchronized boolean isWaiting() {
    return state == State.WAITING && ticker.now().isBefore(expiresAt);
  }

  private synchronized boolean becomes(State next) {
    if (state != State.WAITING) {
      return false;
    }
    state = next;
    return true;
  }

  private boolean answersPromptly(Call call) {
    long nanos = Math.min(PATIENCE.toNanos(), call.remaining(ticker.now()).toNanos() / 2);
    try {
      return sync().get(nanos, TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException noAnswer) {
      return false;
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * A sync does not go through the quorum, but it may count as a sign of life: no lease rests on it
   * before the claim, which does, has succeeded.
   */
  private CompletableFuture<Boolean> sync() {
    MonoTime sentAt = ticker.now();
    return lease
        .session()
        .sync()
        .thenApply(
            reply -> {
              if (reply.ok()) {
                lease.proved(sentAt, reply);
              }
              return reply.ok();
            });
  }
}
