package io.matriarch.agent.client;

import io.matriarch.core.model.Endpoint;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.ParameterChange;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.ScheduledRestart;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Tags;
import io.matriarch.core.wire.ClusterCodec;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.StringJoiner;

/**
 * A member as of one read. Members publish their figures once in a {@code loop_wait}, so LSNs and
 * lags may be that old. A lag is the distance to the LSN that the leader published last. The leader
 * has no LSNs and no lags here. Immutable.
 */
public final class Member {
  private static final String STREAMING = "streaming";
  private static final int DEFAULT_PORT = 5432;

  /** A member's part in the cluster, as {@code matriarchctl list} shows it. */
  public enum Role {
    /** Holds the leader lock. Its server is the primary, or is about to be. */
    LEADER,
    /** Holds the leader lock of a standby cluster. */
    STANDBY_LEADER,
    /** Is listed as a synchronous standby. */
    SYNC_STANDBY,
    /** Is listed as a voter of quorum replication. */
    QUORUM_STANDBY,
    /** Any other member, also a stopped one. */
    REPLICA
  }

  /** An LSN and its lag, in bytes. Old versions of Patroni give a lag alone. */
  private record Progress(OptionalLong lsn, OptionalLong lag) {
    static final Progress NONE = new Progress(OptionalLong.empty(), OptionalLong.empty());

    static Progress of(OptionalLong lsn, long leader) {
      boolean known = lsn.isPresent() && leader > 0;
      return new Progress(
          lsn,
          known ? OptionalLong.of(Math.max(0, leader - lsn.getAsLong())) : OptionalLong.empty());
    }

    Optional<Lsn> typed() {
      return lsn.isPresent() ? Optional.of(new Lsn(lsn.getAsLong())) : Optional.empty();
    }
  }

  private final MemberRecord fields;
  private final boolean fromStore;
  private final Role role;
  private final Progress furthest;
  private final Progress received;
  private final Progress replayed;

  private Member(
      MemberRecord fields,
      boolean fromStore,
      Role role,
      Progress furthest,
      Progress received,
      Progress replayed) {
    this.fields = fields;
    this.fromStore = fromStore;
    this.role = role;
    this.furthest = isLeader() ? Progress.NONE : furthest;
    // Patroni before 4.1 publishes one LSN: the received one while it streams, else the replayed.
    boolean single = isLeader() || (received.lsn().isEmpty() && replayed.lsn().isEmpty());
    this.received = !single ? received : isStreaming() ? this.furthest : Progress.NONE;
    this.replayed = !single ? replayed : isStreaming() ? Progress.NONE : this.furthest;
  }

  static Member of(MemberRecord published, Role role, long leaderLsn) {
    return new Member(
        published,
        true,
        role,
        Progress.of(published.position(), leaderLsn),
        Progress.of(published.received(), leaderLsn),
        Progress.of(published.replayed(), leaderLsn));
  }

  static Member of(ClusterCodec.Listed listed) {
    MemberRecord fields = listed.fields();
    Role role =
        Arrays.stream(Role.values())
            .filter(each -> each.name().equalsIgnoreCase(listed.role()))
            .findFirst()
            .orElse(Role.REPLICA);
    return new Member(
        fields,
        false,
        role,
        new Progress(fields.position(), listed.lagBytes()),
        new Progress(fields.received(), listed.receiveLagBytes()),
        new Progress(fields.replayed(), listed.replayLagBytes()));
  }

  /** Its record, as far as the source tells it. */
  MemberRecord fields() {
    return fields;
  }

  /** {@return the name} */
  public NodeName name() {
    return fields.name();
  }

  /** {@return the part that the leader lock and the synchronous set give it} */
  public Role role() {
    return role;
  }

  /** {@return whether it holds the leader lock, of a standby cluster too} */
  public boolean isLeader() {
    return role == Role.LEADER || role == Role.STANDBY_LEADER;
  }

  /** {@return the state of its server} */
  public RunState state() {
    return fields.state();
  }

  /** {@return {@code streaming} or {@code in archive recovery}; empty if it receives no WAL} */
  public Optional<String> replicationState() {
    return role == Role.LEADER ? Optional.empty() : fields.replicationState();
  }

  /** {@return whether it streams from a source} Patroni 3.0 does not publish this. */
  public boolean isStreaming() {
    return replicationState().filter(STREAMING::equals).isPresent();
  }

  /** {@return its timeline, if known} */
  public OptionalLong timeline() {
    return fields.timeline();
  }

  /** {@return the bytes of WAL that it has neither received nor replayed, if known} */
  public OptionalLong lagBytes() {
    return furthest.lag();
  }

  /** {@return the last LSN that it received, if known} */
  public Optional<Lsn> receiveLsn() {
    return received.typed();
  }

  /** {@return the bytes of WAL that it has not received, if known} */
  public OptionalLong receiveLagBytes() {
    return received.lag();
  }

  /** {@return the last LSN that it replayed, if known} */
  public Optional<Lsn> replayLsn() {
    return replayed.typed();
  }

  /** {@return the bytes of WAL that it has not replayed, if known} */
  public OptionalLong replayLagBytes() {
    return replayed.lag();
  }

  /** {@return host and port of its server, if published} */
  public Optional<Endpoint> server() {
    return Endpoint.of(fields.connUrl())
        .map(at -> at.port() < 0 ? new Endpoint(at.host(), DEFAULT_PORT) : at);
  }

  /** {@return the address of its REST API; empty text if it publishes none} */
  public String apiUrl() {
    return fields.apiUrl();
  }

  /** {@return its zone or data center, if it names one} */
  public Optional<String> site() {
    return fields.site();
  }

  /** {@return its tags} */
  public Tags tags() {
    return fields.tags();
  }

  /** {@return whether a changed parameter waits for a restart} */
  public boolean pendingRestart() {
    return fields.pendingRestart();
  }

  /** {@return those parameters by name, where the member names them} */
  public SortedMap<String, ParameterChange> pendingRestartReason() {
    return fields.pendingRestartReason();
  }

  /**
   * {@return the configured values that it leaves out, one line each and ten at most} The last good
   * values stay in force until these are corrected. Patroni publishes none.
   */
  public List<String> ignoredSettings() {
    return fields.signals().list(Signal.IGNORED_SETTINGS);
  }

  /**
   * {@return why its server did not start with the present configuration, with the server's own
   * line} The server may run all the same, with its last good settings. Patroni publishes none.
   */
  public Optional<String> failedStart() {
    return fields.signals().text(Signal.FAILED_START);
  }

  /** {@return the restart that waits for its time} */
  public Optional<ScheduledRestart> scheduledRestart() {
    return fields.scheduledRestart();
  }

  /** {@return its whole record in the store; empty if the cluster was read through the REST API} */
  public Optional<MemberRecord> published() {
    return fromStore ? Optional.of(fields) : Optional.empty();
  }

  @Override
  public String toString() {
    // Has all that causes a MemberChanged, so that a logged event shows a difference.
    StringJoiner text = new StringJoiner(", ", name() + " (", ")");
    text.add(role.toString()).add(state().toString());
    replicationState().ifPresent(text::add);
    timeline().ifPresent(timeline -> text.add("timeline " + timeline));
    if (pendingRestart()) {
      text.add("pending restart");
    }
    return text.toString();
  }
}
