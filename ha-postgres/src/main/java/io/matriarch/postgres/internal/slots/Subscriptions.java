package io.matriarch.postgres.internal.slots;

import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.model.MonoTime;
import io.matriarch.postgres.internal.instance.Instance;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the subscriptions of a synchronous cluster wait for the standbys. By default, a
 * subscription confirms rows to its publisher as soon as the primary has them. The publisher never
 * sends those rows again, so a failover could lose them.
 */
final class Subscriptions {
  private static final Logger LOG = LoggerFactory.getLogger(Subscriptions.class);
  private static final Duration CONNECT = Duration.ofSeconds(1);

  // PostgreSQL stores its default as 'off'. Any other value is the user's choice, and is kept.
  private static final String UNPROTECTED =
      """
      SELECT d.datname, quote_ident(s.subname)
        FROM pg_subscription s JOIN pg_database d ON d.oid = s.subdbid
       WHERE s.subsynccommit = 'off' AND NOT pg_is_in_recovery()
      """;

  private Subscriptions() {}

  /**
   * Alters the subscriptions in all databases of a primary, and returns an error message for each
   * one that could not be altered. Those that are left at the deadline wait for the next call.
   */
  static List<String> protect(Instance instance, MonoTime deadline) throws SQLException {
    List<String> failures = new ArrayList<>();
    if (instance.settings().synchronous().mode() == Mode.OFF) {
      return failures;
    }
    for (Map.Entry<String, String> found :
        instance
            .admin()
            .query(deadline, UNPROTECTED, row -> Map.entry(row.getString(1), row.getString(2)))) {
      if (instance.ticker().now().hasReached(deadline)) {
        break;
      }
      String name = "subscription %s in database %s".formatted(found.getValue(), found.getKey());
      try (Connection server = instance.connections().local(found.getKey(), "matriarch", CONNECT);
          Statement statement = server.createStatement()) {
        server.setNetworkTimeout(Runnable::run, (int) CONNECT.toMillis());
        statement.execute(
            "SET lock_timeout = 100; ALTER SUBSCRIPTION %s SET (synchronous_commit = on)"
                .formatted(found.getValue()));
        LOG.info("{}: set synchronous_commit = on, so that a failover loses no rows", name);
      } catch (SQLException e) {
        failures.add(name + " does not wait for a standby: " + e.getMessage());
      }
    }
    return failures;
  }
}
