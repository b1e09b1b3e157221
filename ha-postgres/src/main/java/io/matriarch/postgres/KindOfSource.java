package io.matriarch.postgres;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.postgres.instance.Instance;
import io.matriarch.postgres.parameters.ConnInfo;
import io.matriarch.postgres.sql.ServerStatus;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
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

  private final Instance instance;
  private Optional<Idle> idle = Optional.empty();

  /** A source that has had no stream at every look since then. */
  private record Idle(String address, MonoTime since) {}

  KindOfSource(Instance instance) {
    this.instance = instance;
  }

  /**
   * True for a remote primary and a replica without a stream; false if the source gives no answer.
   *
   * @param ask whether to connect to the source, if the files do not tell
   */
  boolean isNoLeader(ServerStatus status, boolean ask, MonoTime deadline) {
    Optional<Idle> before = idle;
    idle = Optional.empty();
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
      Duration within =
          MonoTime.earlier(deadline, now.plus(LONGEST_QUESTION)).since(now).dividedBy(2);
      if (within.toMillis() > 0 && receivesNothing(source.get(), within)) {
        idle =
            before
                .filter(it -> it.address().equals(address.get()))
                .or(() -> Optional.of(new Idle(address.get(), now)));
      }
      return idle.filter(it -> now.hasReached(it.since().plus(RECONNECT))).isPresent();
    } catch (SQLException | ResourceException e) {
      LOG.debug("cannot ask the source whether it is a replica: {}", e.getMessage());
      return false;
    }
  }

  private boolean receivesNothing(ReplicationSource source, Duration within) throws SQLException {
    try (Connection there = instance.connections().remote(source, within);
        Statement statement = there.createStatement()) {
      there.setNetworkTimeout(Runnable::run, (int) within.toMillis());
      try (ResultSet row = statement.executeQuery(RECEIVES_NOTHING)) {
        return row.next() && row.getBoolean(1);
      }
    }
  }
}
