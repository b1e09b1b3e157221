package io.matriarch.core.api;

import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.RestartConditions;
import io.matriarch.core.model.Tags;
import java.util.List;
import java.util.Optional;

/**
 * What people and programs ask of a node. Any node of a cluster takes {@link Move}, {@link
 * CancelMove} and the two that change the configuration; the others concern the node itself. The
 * sentences of refusals are those of Patroni 4.1, since operators and scripts match on them.
 */
public sealed interface Command {

  /**
   * Let another member lead. With a leader it is a switchover, which needs that leader's
   * co-operation; without one a failover, which needs a candidate. Answered when somebody else
   * leads, when it has failed, or when nothing is known after {@code 2 × max(10 s, loop_wait)}.
   *
   * @param kind which of the two was asked for, for sentences; a failover with a leader is carried
   *     out as a switchover
   * @param leader who leads now
   * @param candidate who shall lead next; absent: the best one
   * @param scheduledAt when, as the operator wrote it; absent: now
   * @param site where the next leader shall be; dropped beside a candidate
   * @param confirmedStopped the members whose PostgreSQL the operator knows to be down. A failover
   *     needs this if the last leader led during a pause and its agent is gone
   */
  record Move(
      Kind kind,
      Optional<NodeName> leader,
      Optional<NodeName> candidate,
      Optional<String> scheduledAt,
      Optional<String> site,
      List<NodeName> confirmedStopped)
      implements Command {

    /**
     * A move that confirms no stopped server.
     *
     * @param kind as in the record
     * @param leader as in the record
     * @param candidate as in the record
     * @param scheduledAt as in the record
     * @param site as in the record
     */
    public Move(
        Kind kind,
        Optional<NodeName> leader,
        Optional<NodeName> candidate,
        Optional<String> scheduledAt,
        Optional<String> site) {
      this(kind, leader, candidate, scheduledAt, site, List.of());
    }

    /**
     * A move that names no site.
     *
     * @param kind as in the record
     * @param leader as in the record
     * @param candidate as in the record
     * @param scheduledAt as in the record
     */
    public Move(
        Kind kind,
        Optional<NodeName> leader,
        Optional<NodeName> candidate,
        Optional<String> scheduledAt) {
      this(kind, leader, candidate, scheduledAt, Optional.empty());
    }

    /** Drops a site beside a candidate, as Patroni does. */
    public Move {
      site = candidate.isPresent() ? Optional.empty() : site;
      confirmedStopped = List.copyOf(confirmedStopped);
    }

    /** What was asked for. */
    public enum Kind {
      /** The leader hands over. */
      SWITCHOVER,
      /** Somebody takes over, whether or not there is a leader. */
      FAILOVER
    }
  }

  /** Forget the scheduled move. */
  record CancelMove() implements Command {}

  /**
   * Restart the resource in place, without changing who leads. Answered when it is done, or when it
   * is scheduled.
   *
   * @param scheduledAt when, as the operator wrote it; absent: now
   */
  record Restart(RestartConditions conditions, Optional<String> scheduledAt) implements Command {}

  /** Forget the scheduled restart. */
  record CancelRestart() implements Command {}

  /**
   * Replace the local copy by a fresh one. Answered when it has begun.
   *
   * @param force end what is being done to the resource first
   * @param fromLeader copy from the leader itself, whatever other sources there are
   */
  record Reinitialize(boolean force, boolean fromLeader) implements Command {}

  /** Give a reinitialization up that has not ended yet. */
  record CancelReinitialize() implements Command {}

  /**
   * Merge a JSON object into the dynamic configuration; {@code null} removes a key. The answer's
   * text is the resulting document. The members judge the change first, which may take 6 s.
   *
   * @param json the keys to merge
   * @param force store the change without asking, also if it has unusable values
   */
  record PatchConfig(String json, boolean force) implements Command {
    /**
     * A change that is checked.
     *
     * @param json the keys to merge
     */
    public PatchConfig(String json) {
      this(json, false);
    }
  }

  /**
   * Judge a dynamic configuration for this node alone, and store nothing. Answered within 6 s. The
   * answer's text is the body of {@code POST /ha/review}.
   *
   * @param proposed the whole document
   * @param stored the document whose faults do not count; absent: the one that this node last read
   */
  record ReviewConfig(String proposed, Optional<String> stored) implements Command {}

  /**
   * Replace the dynamic configuration, with the checks of {@link PatchConfig}. The answer's text is
   * the document.
   *
   * @param json the whole document
   * @param force store the change without asking, also if it has unusable values
   */
  record ReplaceConfig(String json, boolean force) implements Command {
    /**
     * A change that is checked.
     *
     * @param json the whole document
     */
    public ReplaceConfig(String json) {
      this(json, false);
    }
  }

  /**
   * Replace the dynamic configuration if it still has this version; else the outcome is a conflict.
   * The document is not checked.
   *
   * @param version as a view of the store has shown it
   * @param json the whole document
   */
  record SwapConfig(String version, String json) implements Command {}

  /**
   * The node's local configuration was read again: apply all of it to the resource anew.
   *
   * @param tags the node's own tags from now on
   */
  record Reload(Tags tags) implements Command {}
}
