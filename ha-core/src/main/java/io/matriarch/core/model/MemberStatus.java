package io.matriarch.core.model;

import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A member's own answer about itself, from Matriarch or Patroni. Unlike its {@link MemberRecord},
 * it is as new as the question, unless it has {@link Signal#STALE}. Immutable.
 *
 * @param name the member that was asked
 * @param state of its server
 * @param role of its server
 * @param version of the agent's protocol, such as {@code 4.1.0}; empty text if untold
 * @param tags the operator's, with {@code nofailover} or {@code nosync} during passing trouble
 * @param signals its agent's; Patroni has none
 * @param timeline if known
 * @param wal empty if the agent answered and its server did not
 * @param replicationState {@code streaming} or {@code in archive recovery}
 * @param walSenders the rows of its {@code pg_stat_replication}
 * @param commitsBlocked a primary has fewer synchronous standbys than its commits wait for. Patroni
 *     and older agents do not tell
 * @param logicalSlots those that a consumer could use there. Patroni tells none
 * @param archiveGap WAL that the archive lacks and no primary has any more
 * @param pendingRestart a changed parameter waits for a restart
 * @param pendingRestartReason which ones; Patroni before 3.3 names none
 * @param startedAt when its server started, as a text that differs after each start
 * @param serverVersion as {@code server_version_num}
 * @param watchdogFailed it must not lead, because its watchdog is required and unusable
 * @param configuring it is applying a configuration, so more restarts may become pending
 * @param replayDelay a replica's {@code recovery_min_apply_delay}; zero if untold
 */
public record MemberStatus(
    NodeName name,
    RunState state,
    Role role,
    String version,
    Tags tags,
    Signals signals,
    OptionalLong timeline,
    Optional<Wal> wal,
    Optional<String> replicationState,
    List<WalSender> walSenders,
    boolean commitsBlocked,
    List<String> logicalSlots,
    Optional<ArchiveGap> archiveGap,
    boolean pendingRestart,
    SortedMap<String, ParameterChange> pendingRestartReason,
    Optional<String> startedAt,
    OptionalInt serverVersion,
    boolean watchdogFailed,
    boolean configuring,
    Duration replayDelay) {

  private static final String STREAMING = "streaming";

  /**
   * How far a server is. An LSN that it does not know is empty.
   *
   * @param written on a primary
   * @param received on a replica
   * @param replayed on a replica
   * @param replayPaused as {@code pg_is_wal_replay_paused()}
   */
  public record Wal(
      Optional<Lsn> written,
      Optional<Lsn> received,
      Optional<Lsn> replayed,
      boolean replayPaused) {}

  /**
   * A row of {@code pg_stat_replication}.
   *
   * @param name its {@code application_name}
   * @param state such as {@code catchup}, {@code streaming} or {@code backup}
   * @param syncState such as {@code async}, {@code sync} or {@code quorum}
   */
  public record WalSender(String name, String state, String syncState) {
    /** {@return whether its replica has caught up} */
    public boolean streaming() {
      return state.equals(STREAMING);
    }

    /** {@return whether its replica's confirmations count for commits} */
    public boolean synchronous() {
      return syncState.equals("sync") || syncState.equals("quorum");
    }
  }

  /**
   * WAL that is missing in the archive.
   *
   * @param from its start
   * @param to its end
   */
  public record ArchiveGap(Lsn from, Lsn to) {}

  /** Keeps copies. */
  public MemberStatus {
    walSenders = List.copyOf(walSenders);
    logicalSlots = List.copyOf(logicalSlots);
    pendingRestartReason = Collections.unmodifiableSortedMap(new TreeMap<>(pendingRestartReason));
  }

  /** {@return whether its server answered as a primary} */
  public boolean runsAsPrimary() {
    return wal.filter(at -> role == Role.PRIMARY || at.written().isPresent()).isPresent();
  }

  /**
   * {@return the end of its WAL: written on a primary, else the further of received and replayed}
   */
  public Optional<Lsn> lsn() {
    return runsAsPrimary()
        ? wal.flatMap(Wal::written)
        : Stream.concat(wal.flatMap(Wal::received).stream(), replayLsn().stream())
            .max(Comparator.naturalOrder());
  }

  /** {@return how far its queries see: written on a primary, else replayed} */
  public Optional<Lsn> replayLsn() {
    return wal.flatMap(at -> at.written().or(at::replayed));
  }

  /** {@return whether replay is paused} */
  public boolean replayPaused() {
    return wal.filter(Wal::replayPaused).isPresent();
  }

  /** {@return whether it streams from a source; empty if its version may not tell} */
  public Optional<Boolean> streaming() {
    return replicationState.isEmpty() && version.startsWith("4.")
        ? Optional.of(false)
        : replicationState.map(STREAMING::equals);
  }

  /**
   * {@return the walsender that feeds a replica} A base backup does not count. A dead connection
   * may bear the same name, so a streaming one is preferred.
   *
   * @param replica its name
   */
  public Optional<WalSender> walSenderTo(NodeName replica) {
    return walSenders.stream()
        .filter(sender -> sender.name().equals(replica.value()) && !sender.state().equals("backup"))
        .max(Comparator.comparing(WalSender::streaming));
  }

  /** {@return whether one of its walsenders is synchronous, whatever the store says} */
  public boolean hasSynchronousStandby() {
    return walSenders.stream().anyMatch(WalSender::synchronous);
  }
}
