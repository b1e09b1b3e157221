package io.matriarch.agent.client;

import io.matriarch.core.model.NodeName;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The progress of a major upgrade of PostgreSQL or of its rehearsal, as of one read. Immutable.
 *
 * @param id tells one from the next
 * @param state how far it is
 * @param message the same as a sentence for people
 * @param spare the replica that keeps the old version
 * @param refusals why it must not begin, a line each
 * @param notes what the operator should know, such as the replicas that are cloned
 * @param estimate for how long writes will stop; only the member that has rehearsed knows it
 * @param bytesSince the WAL that going back would lose, as last published
 */
public record MajorUpgrade(
    String id,
    State state,
    String message,
    Optional<NodeName> spare,
    List<String> refusals,
    List<String> notes,
    Optional<Duration> estimate,
    OptionalLong bytesSince) {

  /** Keeps copies. */
  public MajorUpgrade {
    refusals = List.copyOf(refusals);
    notes = List.copyOf(notes);
  }

  /** How far an upgrade is. */
  public enum State {
    /** The agents rehearse it, carry it out, or take it back. */
    RUNNING,
    /** The rehearsal has found a reason against it. Nothing has stopped. */
    REFUSED,
    /** The rehearsal has passed, and no more was asked for. */
    REHEARSED,
    /** The cluster runs on the new version, and the spare keeps the old one. */
    UPGRADED,
    /** The cluster runs on the new version, and there is no way back. */
    FINISHED,
    /** It was given up before its commit. The old version goes on. */
    ABANDONED,
    /** It was taken back. The spare leads on the old version. */
    RETURNED
  }

  /**
   * What to upgrade to. Immutable.
   *
   * @param version the new major version, such as 18
   * @param spare the replica that keeps the old version; by default the leader chooses
   * @param noWayBack no replica keeps it, which a cluster of one or two members needs
   * @param allowNoReplica an asynchronous cluster is upgraded even if all replicas must then be
   *     cloned
   */
  public record Request(
      int version, Optional<NodeName> spare, boolean noWayBack, boolean allowNoReplica) {
    /**
     * A request that is abandoned if no replica follows it.
     *
     * @param version as in the record
     * @param spare as in the record
     * @param noWayBack as in the record
     */
    public Request(int version, Optional<NodeName> spare, boolean noWayBack) {
      this(version, spare, noWayBack, false);
    }

    /**
     * {@return a request with a way back}
     *
     * @param version the new major version
     */
    public static Request to(int version) {
      return new Request(version, Optional.empty(), false);
    }
  }
}
