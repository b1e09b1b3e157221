package io.matriarch.core.internal.state;

import io.matriarch.core.model.MonoTime;

/**
 * The next instant at which time alone may change something. Each comparison with a deadline
 * registers it here, so no list repeats them. Lives for one step, on one thread.
 */
public final class WakeTime {
  private final MonoTime now;
  private MonoTime next = MonoTime.MAX;

  public WakeTime(MonoTime now) {
    this.now = now;
  }

  /** Whether the deadline has come. If not, the node takes a step when it does. */
  public boolean reached(MonoTime deadline) {
    if (now.isBefore(deadline)) {
      next = MonoTime.earlier(next, deadline);
    }
    return now.hasReached(deadline);
  }

  public MonoTime next() {
    return next;
  }
}
