package io.matriarch.agent.client;

import io.matriarch.core.model.NodeName;
import io.matriarch.core.rolling.Run;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * The progress of a rolling restart, as of one read. Immutable.
 *
 * @param id tells one run from the next
 * @param state whether it goes on, or how it has ended
 * @param steps the restarts and switchovers that have begun, as lines for people
 * @param message what the run waits for, or why it has ended; may be empty
 */
public record RollingRestart(String id, State state, List<String> steps, String message) {

  /** Keeps a copy. */
  public RollingRestart {
    steps = List.copyOf(steps);
  }

  /** Whether a run goes on, or how it has ended. */
  public enum State {
    /** The leader's agent works on it. */
    RUNNING,
    /**
     * All members that were asked for are restarted, and the replicas stream. The message names a
     * member that is down, and a delayed replica that streams only later.
     */
    DONE,
    /** It has stopped at a failure. The members that were left keep running. */
    FAILED,
    /** It was cancelled. A restart that had begun ends by itself. */
    CANCELLED
  }

  /**
   * The members to restart. Immutable.
   *
   * @param members their names; none for all
   * @param onlyPending only those with a pending restart, as after a change or a minor upgrade
   * @param timeout the longest wait for one step, from a second to a day
   */
  public record Request(Set<NodeName> members, boolean onlyPending, Duration timeout) {
    /** All members, with ten minutes for each step. */
    public static final Request ALL = new Request(Set.of(), false, Duration.ofMinutes(10));

    /** The members with a pending restart, with ten minutes for each step. */
    public static final Request PENDING = new Request(Set.of(), true, ALL.timeout());

    /**
     * Keeps a copy.
     *
     * @throws IllegalArgumentException the timeout is out of range
     */
    public Request {
      members = new Run.Request(members, onlyPending, timeout).members();
    }
  }
}
