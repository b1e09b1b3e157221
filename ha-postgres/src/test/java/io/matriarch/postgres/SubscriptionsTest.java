package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.StopMode;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A cluster subscribes to a table of another server. */
@Tag("modules")
class SubscriptionsTest {
  private static final String SYNCHRONOUS = "{\"synchronous_mode\": true}";
  private static final String ROWS = "SELECT string_agg(x::text, ',' ORDER BY x) FROM t";
  private static final String LEVELS =
      "SELECT string_agg(subsynccommit, ',' ORDER BY subname) FROM pg_subscription";

  @RegisterExtension final PostgresHarness harness = new PostgresHarness();
  private TestNode a;

  @BeforeEach
  void startPrimary() throws Exception {
    a = harness.node("a");
    a.cluster = "{}";
    a.primary();
  }

  @Test
  void aFailoverLosesNoRowOfASubscription() throws Exception {
    TestNode publisher = harness.node("publisher");
    publisher.cluster = "{\"postgresql\": {\"parameters\": {\"wal_level\": \"logical\"}}}";
    publisher.bootstrap();
    publisher.sql("CREATE TABLE t (x int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE t");
    TestNode b = harness.node("b");
    a.cluster = SYNCHRONOUS;
    b.cluster = SYNCHRONOUS;
    a.resource.configure(SYNCHRONOUS, false, TestNode.call());
    b.cloneFrom(a);
    a.resource.waitFor(
        Optional.of(new SyncStandbys(false, 1, SyncStandbys.names(List.of("b")))), TestNode.call());
    a.sql("CREATE DATABASE shop");
    inShop(a, "CREATE TABLE t (x int PRIMARY KEY)");
    inShop(
        a,
        "CREATE SUBSCRIPTION \"Odd name\" CONNECTION 'host=127.0.0.1 port=%d user=postgres password=super-secret dbname=postgres' PUBLICATION p WITH (copy_data = false, slot_name = feed)"
            .formatted(publisher.port));
    a.retainFor("b");
    publisher.sql("INSERT INTO t VALUES (1)");
    until(() -> "1".equals(inShop(b, ROWS)));

    b.stop(StopMode.FAST);
    publisher.sql("INSERT INTO t VALUES (2)");
    String end = publisher.ask("SELECT pg_current_wal_flush_lsn()");
    String confirmed =
        "SELECT confirmed_flush_lsn >= '%s' FROM pg_replication_slots".formatted(end);
    String waiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
    until(() -> "t".equals(publisher.ask(confirmed)) || "1".equals(a.ask(waiting)));
    a.stop(StopMode.IMMEDIATE);
    b.startFollowing(a);
    b.promote();
    publisher.sql("INSERT INTO t VALUES (3)");

    until(() -> inShop(b, ROWS).endsWith("3"));
    assertThat(inShop(b, ROWS)).isEqualTo("1,2,3");
  }

  @Test
  void anAsynchronousClusterAndAnExplicitLevelAreLeftAlone() throws Exception {
    String create =
        "CREATE SUBSCRIPTION %s CONNECTION '' PUBLICATION p WITH (connect = false, slot_name = NONE%s)";
    a.sql(create.formatted("chosen", ", synchronous_commit = local"));
    a.sql(create.formatted("usual", ""));
    a.retainFor();
    assertThat(a.ask(LEVELS)).isEqualTo("local,off");

    a.resource.configure(SYNCHRONOUS, false, TestNode.call());
    a.retainFor();
    assertThat(a.ask(LEVELS)).isEqualTo("local,on");
  }

  private static String inShop(TestNode node, String sql) throws SQLException {
    String url = "jdbc:postgresql://127.0.0.1:%d/shop".formatted(node.port);
    try (Connection connection = DriverManager.getConnection(url, "postgres", "super-secret");
        Statement statement = connection.createStatement()) {
      if (!statement.execute(sql)) {
        return "";
      }
      try (ResultSet row = statement.getResultSet()) {
        return row.next() ? String.valueOf(row.getString(1)) : "";
      }
    }
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(Duration.ofSeconds(60)).ignoreExceptions().until(condition);
  }
}
