package io.matriarch.postgres.internal.timeline;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.postgres.internal.control.ControlFile;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.parameters.StandbySettings;
import io.matriarch.postgres.internal.sql.Connections;
import io.matriarch.postgres.internal.sql.ReplicationProtocol;
import io.matriarch.postgres.internal.sql.ServerStatus;
import io.matriarch.postgres.internal.sql.SqlFailure;
import io.matriarch.postgres.internal.sql.StatusQuery;
import io.matriarch.postgres.internal.timeline.DivergenceCheck.Local;
import io.matriarch.postgres.internal.wal.Fork;
import io.matriarch.postgres.internal.wal.Lineage;
import io.matriarch.postgres.internal.wal.LocalHistory;
import io.matriarch.postgres.internal.wal.Segments;
import io.matriarch.postgres.internal.wal.TimelineHistory;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks both sides and compares their histories. */
public final class Comparison {
  private static final Logger LOG = LoggerFactory.getLogger(Comparison.class);

  /** A comparison with the standby leader keeps this much of its time for the answer. */
  private static final Duration RESERVE = Duration.ofSeconds(1);

  private static final Duration REMOTE_CONNECT = Duration.ofSeconds(1);

  private final Instance instance;
  private final LocalTimeline localTimeline;

  public Comparison(Instance instance, LocalTimeline localTimeline) {
    this.instance = instance;
    this.localTimeline = localTimeline;
  }

  /** Never throws for a source that cannot be asked: that is {@link Divergence#UNKNOWN}. */
  public Divergence with(ReplicationSource source, Call call) {
    if (source.kind() == ReplicationSource.Kind.ARCHIVE) {
      return Divergence.UNKNOWN;
    }
    try {
      return judge(local(call.deadline()), source, call.deadline());
    } catch (SQLException | ResourceException e) {
      LOG.info("cannot compare with {}: {}", source.name(), e.getMessage());
      return Divergence.UNKNOWN;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Divergence.UNKNOWN;
    }
  }

  /**
   * Compares the local copy with a source that is a primary.
   *
   * @throws ResourceException the source cannot be asked
   */
  public Finding examine(ReplicationSource source, MonoTime deadline)
      throws ResourceException, InterruptedException {
    try (Connection connection = connect(source, deadline)) {
      return noted(examine(local(deadline), connection));
    } catch (SQLException e) {
      throw new ResourceException("cannot ask " + source.name() + ": " + e.getMessage(), e);
    }
  }

  /**
   * The timeline that a source is on, with its history.
   *
   * @throws ResourceException it cannot be asked
   */
  public Lineage lineage(ReplicationSource source, MonoTime deadline) throws ResourceException {
    try (Connection connection = connect(source, deadline)) {
      return lineage(connection, ReplicationProtocol.identify(connection).timeline());
    } catch (SQLException e) {
      throw new ResourceException("cannot ask " + source.name() + ": " + e.getMessage(), e);
    }
  }

  /**
   * The timeline that {@code pg_rewind} reads from a source's control file, which may lag.
   *
   * @throws ResourceException it cannot be asked
   */
  public long timelineForRewind(ReplicationSource source, int major, MonoTime deadline)
      throws ResourceException {
    String query =
        "SELECT %s FROM pg_catalog.pg_control_checkpoint(), pg_catalog.pg_control_recovery()"
            .formatted(
                major < Finding.REWIND_SEES_REPLAY_FROM
                    ? "timeline_id"
                    : "greatest(timeline_id, min_recovery_end_timeline)");
    try (Connection connection = instance.connections().remote(source, left(deadline));
        Statement statement = connection.createStatement()) {
      connection.setNetworkTimeout(Runnable::run, (int) left(deadline).toMillis());
      try (ResultSet row = statement.executeQuery(query)) {
        row.next();
        return row.getLong(1);
      }
    } catch (SQLException e) {
      throw new ResourceException("cannot ask " + source.name() + ": " + e.getMessage(), e);
    }
  }

  /**
   * A source's history file; empty if it has none for that timeline.
   *
   * @throws ResourceException it cannot be asked
   */
  public Optional<String> historyFile(ReplicationSource source, long timeline, MonoTime deadline)
      throws ResourceException {
    try (Connection connection = connect(source, deadline)) {
      return Optional.of(ReplicationProtocol.history(connection, timeline));
    } catch (SQLException e) {
      if (ReplicationProtocol.isMissingFile(e)) {
        return Optional.empty();
      }
      throw new ResourceException("cannot ask " + source.name() + ": " + e.getMessage(), e);
    }
  }

  /**
   * Where the local copy left the source's history; empty if that cannot be told.
   *
   * @throws ResourceException the source cannot be asked
   */
  public Optional<Fork> fork(ReplicationSource source, MonoTime deadline)
      throws ResourceException, InterruptedException {
    Lineage theirs = lineage(source, deadline);
    try {
      long own = local(deadline).end().epoch();
      Optional<TimelineHistory> ours = new LocalHistory(instance.data().path()).of(own);
      return ours.flatMap(known -> Fork.of(own, known, theirs.timeline(), theirs.history()));
    } catch (SQLException e) {
      throw new ResourceException("cannot ask the local server: " + e.getMessage(), e);
    }
  }

  private LocalCopy local(MonoTime deadline)
      throws SQLException, ResourceException, InterruptedException {
    ControlFile control = instance.control().read(deadline);
    Optional<ServerStatus> running =
        instance.postmaster().alive() ? ask(deadline) : Optional.empty();
    if (running.isPresent()) {
      ServerStatus status = running.get();
      boolean primary = !status.inRecovery();
      Position end =
          new Position(
              localTimeline.of(status, left(deadline)),
              (primary ? status.flushLsn() : status.replayLsn()).bytes());
      return new LocalCopy(
          primary ? Local.CRASHED_PRIMARY : Local.REPLICA, control, end, true, primary);
    }
    Local kind =
        control.isShutDownAsPrimary()
            ? Local.STOPPED_PRIMARY
            : control.isReplica() || instance.data().isUnusedBackup()
                ? Local.REPLICA
                : Local.CRASHED_PRIMARY;
    boolean wasPrimary = kind != Local.REPLICA && !instance.data().hasStandbySignal();
    return new LocalCopy(kind, control, control.end(), false, wasPrimary);
  }

  /** Empty while the server is starting: its files tell more then. */
  private Optional<ServerStatus> ask(MonoTime deadline) throws SQLException {
    try {
      return Optional.of(instance.admin().call(deadline, StatusQuery::ask));
    } catch (SQLException e) {
      if (SqlFailure.of(e) == SqlFailure.REJECTING) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private Divergence judge(LocalCopy copy, ReplicationSource source, MonoTime deadline)
      throws SQLException {
    Optional<StandbySettings> standby =
        instance.settings().standby().filter(any -> source.kind() == ReplicationSource.Kind.MEMBER);
    Finding finding;
    try (Connection connection = connect(source, deadline)) {
      String systemId = ReplicationProtocol.identify(connection).systemId();
      if (!systemId.equals(copy.control().systemId())) {
        LOG.warn("{} belongs to another cluster: {}", source.name(), systemId);
        return Divergence.UNKNOWN;
      }
      boolean writable = Connections.isWritable(connection);
      boolean remote = source.kind() == ReplicationSource.Kind.REMOTE;
      if (!writable
          && (remote || standby.isEmpty() && isInRecovery(source, connection, deadline))) {
        LOG.info("cannot compare with {}: it is not writable yet", source.name());
        return Divergence.UNKNOWN;
      }
      finding = examine(copy, connection);
      if (writable || standby.isEmpty()) {
        return verdict(finding, source);
      }
    }
    return finding.isProvenInLine()
        ? Divergence.IN_LINE
        : arbitrate(copy, finding, source, standby.get().source(), deadline);
  }

  /**
   * A standby leader may have yet to catch up, or may be the one that has diverged. The remote
   * primary decides that, if it can be reached.
   */
  private Divergence arbitrate(
      LocalCopy copy,
      Finding withLeader,
      ReplicationSource leader,
      ReplicationSource remote,
      MonoTime deadline) {
    Optional<Finding> withRemote = examineAny(copy, remote.servers(), deadline.minus(RESERVE));
    if (withRemote.flatMap(Finding::obstacle).isPresent()) {
      return verdict(withRemote.get(), remote);
    }
    if (!withLeader.conflicts()) {
      return Divergence.IN_LINE;
    }
    if (withRemote.filter(Finding::isProvenInLine).isPresent()) {
      LOG.info("cannot follow {} yet: it has diverged from {}", leader.name(), remote.name());
      return Divergence.UNKNOWN;
    }
    return verdict(withLeader, leader);
  }

  /** With the first of these servers that is a primary of this cluster and answers in time. */
  private Optional<Finding> examineAny(
      LocalCopy copy, List<ReplicationSource> servers, MonoTime deadline) {
    for (ReplicationSource server : servers) {
      if (left(deadline).compareTo(REMOTE_CONNECT) < 0) {
        break;
      }
      try (Connection connection = instance.connections().replication(server, REMOTE_CONNECT)) {
        connection.setNetworkTimeout(Runnable::run, (int) left(deadline).toMillis());
        if (Connections.isWritable(connection)
            && ReplicationProtocol.identify(connection)
                .systemId()
                .equals(copy.control().systemId())) {
          return Optional.of(examine(copy, connection));
        }
      } catch (SQLException e) {
        LOG.info("cannot compare with {}: {}", server.address(), e.getMessage());
      }
    }
    return Optional.empty();
  }

  private Finding noted(Finding finding) {
    instance.state().holdsLostCommits(finding.mayHoldLostCommits());
    return finding;
  }

  private Divergence verdict(Finding finding, ReplicationSource source) {
    noted(finding)
        .obstacle()
        .ifPresent(why -> LOG.warn("diverged from {}: {}", source.name(), why));
    if (finding.mayHoldLostCommits()) {
      LOG.warn("not rewinding: this member may have commits that a manual failover has lost");
    }
    return finding.obstacle().isPresent() ? Divergence.DIVERGED : Divergence.IN_LINE;
  }

  /** A history file that one side lacks is taken to agree with the other side's. */
  private Finding examine(LocalCopy copy, Connection connection) throws SQLException {
    LocalHistory files = new LocalHistory(instance.data().path());
    long timeline = copy.end().epoch();
    long theirs = ReplicationProtocol.identify(connection).timeline();
    Lineage source;
    try {
      source = lineage(connection, theirs);
    } catch (SQLException e) {
      if (!ReplicationProtocol.isMissingFile(e)) {
        throw e;
      }
      // Without that file no stream, rewind or clone would work either.
      String remedy =
          "its pg_wal lacks %s; copy that file there from the archive or another member"
              .formatted(Segments.history(theirs));
      source = files.lineage(theirs).orElseThrow(() -> new SQLException(remedy, e));
    }
    Lineage own =
        asEntered(files.lineage(timeline).orElse(source.upTo(timeline)), files, connection);
    Lineage followed = files.newest(timeline).orElse(own);
    // A replica that is past the fork gets the new history file, but never enters that timeline.
    Lineage compared = followed.contains(own) && followed.continues(copy.end()) ? followed : own;
    WalComparison wal =
        new WalComparison(instance.data().path(), copy, compared, connection, false);
    return new Finding(copy, own, followed, source, wal.with(source));
  }

  /**
   * Recovery can go from a twin on to the source's next timeline, whose history file then hides the
   * twin. The twin's own file stays. A file that the source has too came with a clone or a rewind.
   */
  private static Lineage asEntered(Lineage own, LocalHistory files, Connection source)
      throws SQLException {
    Set<Long> recent;
    try {
      recent = files.timelinesWithWal();
    } catch (IOException e) {
      throw new SQLException("cannot read pg_wal: " + e.getMessage(), e);
    }
    Map<Long, String> stamps = new HashMap<>();
    for (Lineage.Span span : own.spans()) {
      long number = span.timeline();
      Optional<String> stamp =
          recent.contains(number)
              ? files.of(number).flatMap(TimelineHistory::stamp)
              : Optional.empty();
      if (stamp.isPresent()
          && !stamp.get().equals(span.stamp())
          && !stamp.equals(stampAt(source, number))) {
        stamps.put(number, stamp.get());
      }
    }
    return own.restamped(span -> stamps.getOrDefault(span.timeline(), span.stamp()));
  }

  private static Optional<String> stampAt(Connection source, long timeline) throws SQLException {
    try {
      return lineage(source, timeline).history().stamp();
    } catch (SQLException e) {
      if (ReplicationProtocol.isMissingFile(e)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  static Lineage lineage(Connection connection, long timeline) throws SQLException {
    String history = timeline > 1 ? ReplicationProtocol.history(connection, timeline) : "";
    return new Lineage(timeline, TimelineHistory.parse(history));
  }

  private Connection connect(ReplicationSource source, MonoTime deadline) throws SQLException {
    Connection connection = instance.connections().replication(source, left(deadline));
    connection.setNetworkTimeout(Runnable::run, (int) left(deadline).toMillis());
    return connection;
  }

  /**
   * Asks a source that is read-only. One that lets us in for replication only is taken for the
   * primary that it claims to be, if its configuration explains why it is read-only.
   */
  private boolean isInRecovery(ReplicationSource source, Connection replication, MonoTime deadline)
      throws SQLException {
    try (Connection connection = instance.connections().remote(source, left(deadline));
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("SELECT pg_is_in_recovery()")) {
      row.next();
      return row.getBoolean(1);
    } catch (SQLException e) {
      if (SqlFailure.of(e) == SqlFailure.NOT_ALLOWED) {
        return !isReadOnlyByDefault(replication);
      }
      throw e;
    }
  }

  private static boolean isReadOnlyByDefault(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("SHOW default_transaction_read_only")) {
      return row.next() && row.getString(1).equals("on");
    }
  }

  private Duration left(MonoTime deadline) {
    Duration left = deadline.since(instance.ticker().now());
    return left.compareTo(Duration.ofMillis(1)) < 0 ? Duration.ofMillis(1) : left;
  }
}
