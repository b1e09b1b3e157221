package io.matriarch.postgres;

import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.postgres.instance.Instance;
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
  private static final Duration ASK_WITHIN = Duration.ofSeconds(1);

  /** Any role sees whether the view has a row. */
  private static final String RECEIVES_NOTHING =
      "SELECT pg_is_in_recovery() AND NOT EXISTS (SELECT FROM pg_stat_wal_receiver)";

  private KindOfSource() {}

  /**
   * True for a remote primary and a replica without a stream; false if the source gives no answer.
   */
  static boolean isNoLeader(Instance instance) {
    try {
      Optional<ReplicationSource> source = instance.files().writtenSource();
      return source.isPresent()
          && (instance.files().followsRemote() || receivesNothing(instance, source.get()));
    } catch (SQLException | ResourceException e) {
      LOG.debug("cannot ask the source whether it is a replica: {}", e.getMessage());
      return false;
    }
  }

  private static boolean receivesNothing(Instance instance, ReplicationSource source)
      throws SQLException {
    try (Connection there = instance.connections().remote(source, ASK_WITHIN);
        Statement statement = there.createStatement()) {
      there.setNetworkTimeout(Runnable::run, (int) ASK_WITHIN.toMillis());
      try (ResultSet row = statement.executeQuery(RECEIVES_NOTHING)) {
        return row.next() && row.getBoolean(1);
      }
    }
  }
}
