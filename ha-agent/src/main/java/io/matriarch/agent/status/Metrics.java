package io.matriarch.agent.status;

import io.matriarch.core.api.FastFailover;
import io.matriarch.core.api.NodeStatus;
import io.matriarch.core.api.StatusNow;
import io.matriarch.core.api.Succession;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.Values;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Tags;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.wire.FailsafeCodec;
import io.matriarch.core.wire.Timestamps;
import io.matriarch.core.wire.Versions;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Collectors;

/** What there is to measure of a node, under the names that dashboards know. */
public final class Metrics {
  private static final String STATES =
      "Values: 0=initdb, 1=initdb_failed, 2=custom_bootstrap, 3=custom_bootstrap_failed,"
          + " 4=creating_replica, 5=running, 6=starting, 7=bootstrap_starting, 8=start_failed,"
          + " 9=restarting, 10=restart_failed, 11=stopping, 12=stopped, 13=stop_failed, 14=crashed";

  private final StatusNow at;
  private final NodeStatus status;
  private final Optional<ResourceReport> answering;
  private final boolean replica;
  private final boolean primary;
  private final MetricsText text;

  private Metrics(StatusNow at) {
    this.at = at;
    this.status = at.status();
    this.answering = at.answering();
    this.primary = at.role() == Role.PRIMARY;
    this.replica = at.role() == Role.REPLICA;
    this.text = new MetricsText(status.cluster().scope(), status.name().value());
  }

  /**
   * @param lastView what the store said last
   */
  public static String text(
      StatusNow at, Optional<ClusterView> lastView, long suspensions, Map<String, Object> backups) {
    Metrics metrics = new Metrics(at);
    metrics.server();
    metrics.replication();
    metrics.cluster(lastView);
    metrics.node();
    metrics.fastFailover(suspensions);
    metrics.backups(backups);
    metrics.status.view().or(() -> lastView).ifPresent(metrics::site);
    metrics
        .attribute(StatusJson.SYNCHRONOUS)
        .flatMap(Json::asObject)
        .ifPresent(metrics::synchronous);
    metrics.attribute(StatusJson.ARCHIVE_GAP).ifPresent(gap -> metrics.archiveGap());
    metrics.attribute(StatusJson.SLOTS_AHEAD).flatMap(Json::asArray).ifPresent(metrics::slotsAhead);
    metrics
        .attribute(StatusJson.ABANDONED_SLOTS)
        .flatMap(Json::asObject)
        .ifPresent(metrics::abandonedSlots);
    return metrics.text.toString();
  }

  private void server() {
    text.gauge("version", "Level of the protocol, two digits for each of its numbers.", version());
    text.flag("postgres_running", "1 if the server runs.", at.state() == RunState.RUNNING);
    text.gauge(
        "postmaster_start_time",
        "When the server was started, in seconds since the epoch; 0 if unknown.",
        seconds(attribute(StatusJson.POSTMASTER_START_TIME)));
    text.flag("primary", "1 if this node's server is the primary.", primary);
    text.counter(
        "xlog_location",
        "Position of the log on a primary, in bytes; else 0.",
        answering
            .filter(report -> report.role() == Role.PRIMARY)
            .flatMap(ResourceReport::position)
            .map(Position::offset)
            .orElse(0L));
    text.flag(
        "standby_leader",
        "1 if this node leads a standby cluster.",
        at.role() == Role.STANDBY_LEADER);
    text.flag("replica", "1 if this node is a replica.", replica);
  }

  private void replication() {
    SyncMembership sync = SyncMembership.of(status);
    text.flag("sync_standby", "1 on a synchronous standby.", sync == SyncMembership.SYNC);
    text.flag(
        "quorum_standby",
        "1 on a standby that is part of the quorum.",
        sync == SyncMembership.QUORUM);
    text.counter(
        "xlog_received_location",
        "Position up to which a replica has received the log, in bytes; else 0.",
        standby(StatusJson::received));
    text.counter(
        "xlog_replayed_location",
        "Position up to which a replica has replayed the log, in bytes; else 0.",
        standby(report -> report.replayed().orElse(0)));
    text.gauge(
        "xlog_replayed_timestamp",
        "Time of the last transaction that a replica replayed, in seconds since the epoch; else 0.",
        seconds(attribute(StatusJson.REPLAYED_TIMESTAMP)));
    text.flag(
        "xlog_paused",
        "1 if a replica's replay is paused.",
        attribute(StatusJson.REPLAY_PAUSED).filter(Boolean.TRUE::equals).isPresent());
    if (answering.isPresent()) {
      text.flag("postgres_streaming", "1 if a replica streams.", replicates("streaming"));
      text.flag(
          "postgres_in_archive_recovery",
          "1 if a replica reads the log from its archive.",
          replicates("in archive recovery"));
    }
    text.gauge(
        "postgres_server_version",
        "Version of the server as one number; 0 if unknown.",
        attribute(StatusJson.SERVER_VERSION).map(Object::toString).orElse("0"));
  }

  private void cluster(Optional<ClusterView> lastView) {
    text.flag(
        "cluster_unlocked",
        "1 if nobody leads, as far as this node knows.",
        status.view().flatMap(ClusterView::leader).isEmpty());
    text.flag(
        "failsafe_mode_is_active",
        "1 while the cluster goes on without its store.",
        status.failsafeActive());
    text.flag("failsafe_mode_enabled", "1 if it may do that.", status.config().failsafeMode());
    text.flag(
        "failsafe_member",
        "1 if this node's consent is needed for it.",
        lastView
            .flatMap(ClusterView::failsafe)
            .map(members -> FailsafeCodec.decode(members).containsKey(status.name()))
            .orElse(false));
    text.gauge(
        "postgres_timeline",
        "Timeline of the server; 0 if unknown.",
        answering.flatMap(ResourceReport::position).map(Position::epoch).orElse(0L));
    text.gauge(
        "dcs_last_seen",
        "When the store was read last, in seconds since the epoch.",
        status.storeLastSeen().map(Instant::getEpochSecond).orElse(0L));
  }

  private void node() {
    text.flag(
        "pending_restart",
        "1 if a changed setting waits for a restart.",
        answering.filter(report -> !report.pendingRestart().isEmpty()).isPresent());
    text.flag("is_paused", "1 if the cluster is paused.", status.config().paused());
    text.gauge("postgres_state", "State of the server as a number.", STATES, number(at.state()));
    text.gauge(
        "failover_priority", "How much this node is preferred as a leader; 0: never.", priority());
  }

  private void site(ClusterView view) {
    Optional<String> site = view.member(status.name()).flatMap(MemberRecord::site);
    if (site.isPresent()) {
      text.flags(
          "site", "1, with this member's site as the label site.", "site", List.of(site.get()));
      text.flag(
          "commits_leave_site",
          "1 while every synchronous commit is also in another site than the leader's.",
          Succession.commitsLeaveSite(view));
    }
  }

  private void fastFailover(long suspensions) {
    FastFailover fast = status.fastFailover();
    if (fast.wanted()) {
      text.flag(
          "fast_failover_in_force",
          "1 while replicas would replace a silent primary within seconds.",
          fast.inForce());
      text.counter(
          "suspensions_total",
          "How often this primary's writes were suspended, since the agent started.",
          suspensions);
    }
  }

  private void synchronous(Map<String, Object> figures) {
    text.gauge(
        "sync_unprotected_seconds",
        "Time for which commits waited for no standby in synchronous mode, since the agent started.",
        String.valueOf(figures.getOrDefault("unprotected_seconds", 0)));
    text.gauge(
        "sync_cancelled_waits",
        "Commits whose wait for a standby was cancelled, since the agent started.",
        String.valueOf(figures.getOrDefault("cancelled_waits", 0)));
    text.flag(
        "sync_hiding_unconfirmed",
        "1 while applications are kept out until standbys have confirmed all commits.",
        figures.getOrDefault("hiding_unconfirmed", false).equals(true));
  }

  private void backups(Map<String, Object> health) {
    if (!health.isEmpty()) {
      text.flag(
          "backup_failed",
          "1 if the last backup has failed, or this member cannot read the repository.",
          health.containsKey("failure"));
    }
    if (health.containsKey("late")) {
      text.flag(
          "backup_late",
          "1 on the leader while a backup is overdue.",
          health.get("late").equals(true));
      text.gauge(
          "backup_last_timestamp_seconds",
          "When the newest backup ended; 0 without one.",
          health.get("last_backup"));
      text.flag(
          "backup_drill_failed",
          "1 on the leader if the last drill has failed.",
          health.containsKey("drill_failure"));
    }
  }

  private void archiveGap() {
    text.flag(
        "archive_gap", "1 while the WAL archive lacks files that no primary has any more.", true);
  }

  private void slotsAhead(List<Object> slots) {
    text.gauge(
        "logical_slots_ahead",
        "Logical slots whose consumer has read WAL that a failover lost.",
        String.valueOf(slots.size()));
  }

  private void abandonedSlots(Map<String, Object> slots) {
    text.gauge(
        "abandoned_slots",
        "Replication slots that nobody manages or uses.",
        String.valueOf(slots.size()));
    text.gauge(
        "abandoned_slots_wal_bytes",
        "WAL that the oldest abandoned slot keeps.",
        String.valueOf(
            slots.values().stream()
                .mapToLong(bytes -> bytes instanceof Number n ? n.longValue() : 0)
                .max()
                .orElse(0)));
  }

  private static String version() {
    return Arrays.stream(Versions.PROTOCOL.split("\\."))
        .map(number -> number.length() < 2 ? "0" + number : number)
        .collect(Collectors.joining());
  }

  private long standby(Function<ResourceReport, Long> position) {
    return answering.filter(report -> report.role() != Role.PRIMARY).map(position).orElse(0L);
  }

  private boolean replicates(String how) {
    return at.replicationState().filter(how::equals).isPresent();
  }

  private Optional<Object> attribute(String name) {
    return answering.flatMap(report -> StatusJson.value(report, name));
  }

  private long priority() {
    Tags tags = status.tags();
    boolean never = tags.values().containsKey("nofailover") && tags.nofailover();
    OptionalLong given = Values.integer(tags.values().getOrDefault("failover_priority", 1), "");
    return never ? 0 : given.orElse(1);
  }

  /** As dashboards know it. */
  private static int number(RunState state) {
    return switch (state) {
      case INITIALIZING -> 0;
      case INITIALIZATION_FAILED -> 1;
      case CREATING_REPLICA -> 4;
      case RUNNING -> 5;
      case STARTING -> 6;
      case START_FAILED -> 8;
      case RESTARTING -> 9;
      case RESTART_FAILED -> 10;
      case STOPPING -> 11;
      case STOPPED -> 12;
      case STOP_FAILED -> 13;
      case CRASHED -> 14;
      case UNKNOWN -> -1;
    };
  }

  /** Since the epoch; zero if there is no time that can be read. */
  private static String seconds(Optional<Object> time) {
    return time.map(Object::toString)
        .flatMap(Timestamps::parse)
        .flatMap(Timestamps.Parsed::offset)
        .map(OffsetDateTime::toInstant)
        .map(Metrics::decimal)
        .orElse("0");
  }

  private static String decimal(Instant instant) {
    return BigDecimal.valueOf(instant.getEpochSecond())
        .add(BigDecimal.valueOf(instant.getNano() / 1000, 6))
        .toPlainString();
  }
}
