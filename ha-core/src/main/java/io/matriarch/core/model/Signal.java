package io.matriarch.core.model;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * An item of state that an agent reports to the other members, in addition to the fields that
 * Patroni defines. The description of each signal begins with the type of its value: flag, text,
 * list or object. A minor release may add signals.
 */
public enum Signal {
  /**
   * Flag: the member is taking part in a synchronous election, and the LSN in this status is the
   * end of its WAL.
   */
  VOTING(Boolean.class),
  /** Flag: the replica may have more WAL than this status reports. */
  STALE(Boolean.class),
  /**
   * Flag: the agent has not observed its server without interruption, so the data may have been
   * restored from a snapshot.
   */
  RESTARTED(Boolean.class),
  /**
   * Flag: the member must not be promoted, because an interrupted operation has left its data
   * unusable, or because its data has a different major version from the cluster.
   */
  SPOILED(Boolean.class),
  /**
   * Flag: the replica has stopped streaming for an election, so it confirms commits to no primary.
   */
  DETACHED(Boolean.class),
  /**
   * Flag: the member is on a higher timeline that lacks the last commits before the former leader's
   * planned stop.
   */
  ABANDONED_TIMELINE(Boolean.class),
  /**
   * Flag: the replica's timeline has the same number as the leader's timeline, but was created by a
   * different promotion.
   */
  TWIN_TIMELINE(Boolean.class),
  /**
   * Flag: the replica streams from a primary that does not hold the leader lock. Only earlier
   * versions of Matriarch send this signal.
   */
  STREAMS_FROM_PRIMARY(Boolean.class),
  /**
   * Object: the {@link Epochs} that are stored with the member's data, and the member's timeline.
   */
  EPOCHS(Map.class),
  /** Flag: the server is running but makes no progress. */
  HUNG(Boolean.class),
  /** Flag: the server has no disk space for more WAL. */
  DISK_FULL(Boolean.class),
  /**
   * Flag: the member is waiting to discard its data. A synchronous standby uses this signal to ask
   * the leader to remove it from the synchronous set.
   */
  DISCARDING(Boolean.class),
  /**
   * Flag: the agent has set the tag {@code nosync} itself, for as long as the member is stopping or
   * keeps the former data of an upgrade or a restore. The operator has not removed the member.
   */
  TEMPORARY_NOSYNC(Boolean.class),
  /** Flag: queries on the replica prevent it from replaying a large amount of WAL. */
  REPLAY_BLOCKED(Boolean.class),
  /** Text: the progress of a long recovery. */
  RECOVERY(String.class),
  /** Text: the progress of a running clone, such as {@code 40 %}. */
  COPIED(String.class),
  /** List: the replication slots that appear to be no longer in use. */
  ABANDONED_SLOTS(List.class),
  /** Text: why the server failed to start with the current configuration. */
  FAILED_START(String.class),
  /** List: the parameters that keep their previous values after a {@link #FAILED_START}. */
  FAILED_START_PARAMETERS(List.class),
  /** List: one line for each configured value that the member ignores. */
  IGNORED_SETTINGS(List.class),
  /** Object: the values that the member uses instead of the {@link #IGNORED_SETTINGS}. */
  KEPT_SETTINGS(Map.class),
  /** Text: the name of the replica from which this cascading replica streams. */
  CASCADES_FROM(String.class),
  /**
   * Text: the member from which this replica still streams although the cluster has no leader, if
   * that member led during a pause.
   */
  UNGUARDED_SOURCE(String.class),
  /**
   * Flag: the replica can catch up only if it is reinitialized, and no reinitialization is running.
   */
  NEEDS_CLONE(Boolean.class),
  /**
   * Object: the agent has been waiting or retrying for a long time. The fields are {@code reason}
   * and {@code remedy}.
   */
  STUCK(Map.class),
  /**
   * Text: why the last attempt at a requested reinitialization failed. The member keeps retrying.
   */
  REINIT_FAILURE(String.class),
  /**
   * Text: why the member would not acquire a free leader lock, even in a manual failover to this
   * member.
   */
  FAILOVER_OBSTACLE(String.class),
  /** Text: why WAL replay on the replica does not advance, and how to fix that. */
  REPLAY_STUCK(String.class),
  /**
   * Text: why the member's machine cannot serve the data, such as a different sort order. The agent
   * then also publishes {@code nofailover}, and only a manual failover promotes the member. The
   * signal is omitted if the member has {@code nofailover} for another reason too.
   */
  UNFIT(String.class);

  private static final Map<String, Signal> BY_TAG =
      Arrays.stream(values()).collect(Collectors.toMap(Signal::tag, signal -> signal));

  private final Class<?> type;
  private final String tag = name().toLowerCase(Locale.ROOT);

  Signal(Class<?> type) {
    this.type = type;
  }

  /**
   * {@return the signal that is published under the given tag name, if any} These names are
   * reserved, so an operator cannot use them for tags.
   *
   * @param tag the name of a tag
   */
  public static Optional<Signal> ofTag(String tag) {
    return Optional.ofNullable(BY_TAG.get(tag));
  }

  /** {@return the name under which this signal is published among a member's tags} */
  public String tag() {
    return tag;
  }

  /** False, an empty list or object, and a value of another type say nothing. */
  boolean isSaidBy(Object value) {
    return type.isInstance(value)
        && !value.equals(false)
        && !(value instanceof List<?> list && list.isEmpty())
        && !(value instanceof Map<?, ?> map && map.isEmpty());
  }
}
