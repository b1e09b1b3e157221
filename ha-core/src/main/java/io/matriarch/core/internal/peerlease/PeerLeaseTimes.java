package io.matriarch.core.internal.peerlease;

import java.time.Duration;

/**
 * The times of fast failover, as shares of one length. Safety rests on one gap: a voter waits half
 * a length longer than its leader counts on it, and the suspender has that time to act.
 *
 * @param length how long the leader counts on a grant, from the sending of its heartbeat
 */
record PeerLeaseTimes(Duration length) {
  /** How long a voter promises nothing after it has received a heartbeat. */
  Duration grant() {
    return times(1.5);
  }

  Duration heartbeat() {
    return times(0.2);
  }

  /** The leader gives up when this little is left, and a longer silence makes a member unsteady. */
  Duration margin() {
    return times(0.5);
  }

  /** How long a member must have answered in time to become a voter. */
  Duration probation() {
    return times(2);
  }

  /** Between two attempts at what has failed and is not urgent. */
  Duration retry() {
    return times(5);
  }

  /** Two suspensions within this time are a series. */
  Duration series() {
    return times(60);
  }

  /** The wait after each further one, so that a bad network does not prolong the series. */
  Duration caution() {
    return times(10);
  }

  Duration probe() {
    return times(0.3);
  }

  /** How long a voter waits for the agent of a machine that is still there. */
  Duration restart() {
    return times(8);
  }

  Duration times(double factor) {
    return Duration.ofNanos((long) (length.toNanos() * factor));
  }
}
