package io.matriarch.postgres;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.postgres.instance.Instance;
import io.matriarch.postgres.parameters.ConnInfo;
import io.matriarch.postgres.parameters.StandbyNames;
import io.matriarch.postgres.sql.ServerStatus;
import java.net.ConnectException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells whether a replica's stream can come from a primary of its own cluster. */
final class KindOfSource {
  private static final Logger LOG = LoggerFactory.getLogger(KindOfSource.class);
  private static final Duration LONGEST_QUESTION = Duration.ofSeconds(2);

  /** A replica whose stream has broken connects again after five seconds. */
  private static final Duration RECONNECT = Duration.ofSeconds(7);

  /** Any role sees whether the view has a row. */
  private static final String RECEIVES_NOTHING =
      "SELECT pg_is_in_recovery() AND NOT EXISTS (SELECT FROM pg_stat_wal_receiver)";

  /** Any role sees {@code application_name}. */
  private static final String FEEDS =
      "SELECT NOT ("
          + RECEIVES_NOTHING
          + ") AND EXISTS (SELECT FROM pg_stat_replication WHERE application_name = ?::name)";

  /** The WAL receiver enforces its own timeout, so one that is stuck stays "streaming". */
  private static final String RECEIVER_IS_OVERDUE =
      """
      SELECT true FROM pg_stat_wal_receiver, pg_settings s
       WHERE s.name = 'wal_receiver_timeout' AND s.setting <> '0'
         AND now() - last_msg_receipt_time > current_setting('wal_receiver_timeout')::interval""";

  private final Instance instance;
  private Optional<Idle> idle = Optional.empty();
  private volatile Optional<Sight> stream = Optional.empty();

  /** When this replica was last known to stream from a source that may be a leader. */
  private record Sight(ReplicationSource source, MonoTime at) {}

  /** A source that has had no stream at every look since then. */
  private record Idle(String address, MonoTime since) {}

  KindOfSource(Instance instance) {
    this.instance = instance;
  }

  /**
   * True for a remote primary and a replica without a stream. A source that gives no answer may be
   * a leader, unless its port is closed and its stream should have timed out.
   *
   * @param ask whether to connect to the source, if the files do not tell
   */
  boolean isNoLeader(ServerStatus status, boolean ask, MonoTime deadline) {
    Optional<Idle> before = idle;
    idle = Optional.empty();
    stream = Optional.empty();
    boolean remote = status.streaming() && instance.files().followsRemote();
    if (!status.streaming() || !(ask || remote)) {
      return false;
    }
    try {
      // ALTER SYSTEM may have named another source than the agent's files do.
      Optional<String> address = ConnInfo.address(status.primaryConnInfo());
      Optional<ReplicationSource> source =
          instance.files().writtenSource().filter(it -> address.equals(Optional.of(it.address())));
      if (source.isEmpty() || remote) {
        return source.isPresent();
      }
      MonoTime now = instance.ticker().now();
      stream = Optional.of(new Sight(source.get(), now));
      if (ask(source.get(), deadline, RECEIVES_NOTHING)) {
        idle =
            before
                .filter(it -> it.address().equals(address.get()))
                .or(() -> Optional.of(new Idle(address.get(), now)));
      }
      return idle.filter(it -> now.hasReached(it.since().plus(RECONNECT))).isPresent();
    } catch (SQLException | ResourceException e) {
      LOG.debug("cannot ask the source whether it is a replica: {}", e.getMessage());
      return e.getCause() instanceof ConnectException && receiverIsOverdue(deadline);
    }
  }

  /**
   * Asks the source whether this replica still streams, if its own server cannot be asked. It reads
   * nothing of the data directory, whose disk may be what hangs. If the source is silent too, the
   * last sight of the stream counts for a few seconds.
   */
  ResourceReport withStreamOfSilentServer(ResourceReport report, MonoTime deadline) {
    Optional<Sight> last =
        stream.filter(it -> report.sourceAddress().equals(Optional.of(it.source().address())));
    if (last.isEmpty() || report.running() != RunPhase.UNRESPONSIVE) {
      return report;
    }
    MonoTime now = instance.ticker().now();
    ReplicationSource source = last.get().source();
    try {
      boolean feeds =
          ask(source, deadline, FEEDS, StandbyNames.streamed(instance.config().name().value()));
      stream = Optional.of(new Sight(source, now)).filter(any -> feeds);
    } catch (SQLException e) {
      LOG.debug("cannot ask the source whether this replica streams: {}", e.getMessage());
    }
    return stream.filter(it -> !now.hasReached(it.at().plus(RECONNECT))).isPresent()
        ? streaming(report)
        : report;
  }

  private static ResourceReport streaming(ResourceReport report) {
    return new ResourceReport(
        report.data(),
        report.problem(),
        report.systemId(),
        report.running(),
        report.role(),
        report.position(),
        report.received(),
        report.replayed(),
        report.cleanShutdown(),
        report.sourceAddress(),
        true,
        report.replicationState(),
        report.checkpointPending(),
        report.realignPossible(),
        report.spoiled(),
        report.slots(),
        report.history(),
        report.pendingRestart(),
        report.version(),
        report.startedAt(),
        report.attributes(),
        report.restartNeeded(),
        report.restorable(),
        report.confirmations(),
        report.epochs());
  }

  private boolean receiverIsOverdue(MonoTime deadline) {
    try {
      return !instance.admin().query(deadline, RECEIVER_IS_OVERDUE, row -> true).isEmpty();
    } catch (SQLException cannotTell) {
      return false;
    }
  }

  private boolean ask(ReplicationSource source, MonoTime deadline, String sql, String... values)
      throws SQLException {
    MonoTime now = instance.ticker().now();
    Duration within =
        MonoTime.earlier(deadline, now.plus(LONGEST_QUESTION)).since(now).dividedBy(2);
    if (within.toMillis() <= 0) {
      throw new SQLTimeoutException("no time is left");
    }
    try (Connection there = instance.connections().remote(source, within);
        PreparedStatement statement = there.prepareStatement(sql)) {
      there.setNetworkTimeout(Runnable::run, (int) within.toMillis());
      for (int i = 0; i < values.length; i++) {
        statement.setString(i + 1, values[i]);
      }
      try (ResultSet row = statement.executeQuery()) {
        return row.next() && row.getBoolean(1);
      }
    }
  }
}
