package io.matriarch.core.resource;

import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import java.time.Duration;

/**
 * Suspends and resumes a primary's writes, as fast failover requires. The node sets an instant at
 * which writes must stop, and keeps postponing that instant while enough replicas answer its
 * heartbeats.
 *
 * <p>The implementation must stop writes within 0.5 s after that instant, even if the node's
 * threads are frozen. A resource inside the node's process can do this by comparing the instant
 * with the node's clock before it acknowledges each write.
 *
 * <p>All methods can be called on any thread, including while a call to a {@link Watchdog} is in
 * progress. Each method must return within its time limit plus one second.
 */
public interface Suspender {
  /** The result of probing the leader's server after the leader's agent has stopped answering. */
  enum Probe {
    /** The server answers, so it is not suspended. No replica takes over. */
    ANSWERS,
    /**
     * The machine accepts the connection, but the server does not answer. The replicas give the
     * leader's agent additional time to return.
     */
    ACCEPTS,
    /** The connection failed, or the server's state is unknown. */
    GONE
  }

  /**
   * Sets the instant from which the resource must not acknowledge writes while it runs as a
   * primary. Each call replaces the previous instant. An instant in the future resumes a suspended
   * resource.
   *
   * <p>The node makes only one call of this method at a time. Calls must take effect in the order
   * in which they were made, including calls that threw an exception.
   *
   * @param instant an instant on the node's clock, or {@link MonoTime#MAX} to never suspend
   * @param within how long to wait for confirmation that the new instant is active
   * @throws ResourceException if it is unknown whether the new or the previous instant is active,
   *     or if the resource cannot be suspended. The message is shown to operators. A {@link
   *     SuspenderLateException} reports that the implementation has recently been late
   */
  void suspendAt(MonoTime instant, Duration within) throws ResourceException;

  /**
   * Returns the suspension instant that a previous process of this node set, if that instant is
   * still active. The default implementation returns {@link MonoTime#MAX}.
   *
   * @param within how long the call may block
   * @return the instant, which may be in the past, or {@link MonoTime#MAX} if no instant is active
   * @throws ResourceException if the instant cannot be determined
   */
  default MonoTime inheritedSuspension(Duration within) throws ResourceException {
    return MonoTime.MAX;
  }

  /**
   * Checks whether the leader's server still answers. The result only prevents unnecessary
   * failovers; safety does not depend on it. The default implementation returns {@link Probe#GONE}.
   *
   * @param leader the leader's record, whose {@code connUrl} is the address of the server
   * @param within the total time limit for connecting and receiving an answer
   * @return the state of the leader's server
   */
  default Probe probe(MemberRecord leader, Duration within) {
    return Probe.GONE;
  }
}
