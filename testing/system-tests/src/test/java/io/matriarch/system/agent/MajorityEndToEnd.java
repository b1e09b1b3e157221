package io.matriarch.system.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.system.cluster.BuiltInStore;
import io.matriarch.system.cluster.DemoNode;
import io.matriarch.system.cluster.Wait;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The majority rule on a cluster of {@code init} and {@code join}, with default replication. */
@Timeout(900)
@Tag("agents")
class MajorityEndToEnd {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final String ORDERS = "SELECT string_agg(id::text, ',' ORDER BY id) FROM orders";

  /** Outside strict mode, the leader stops waiting for dead standbys long before this time. */
  private static final String LONG_WAITS =
      "SELECT count(*) FROM pg_stat_activity"
          + " WHERE wait_event = 'SyncRep' AND now() - query_start > '10 s'";

  private BackedUpCluster installed;

  @AfterEach
  void stop() throws Exception {
    if (installed != null) {
      installed.stop();
    }
  }

  @Test
  void commitsNeedASecondCopyUntilTheOperatorDecidesOtherwise() throws Exception {
    installed = BackedUpCluster.initWithoutBackups(Optional.empty());
    installed.install();
    DemoNode primary = installed.primary();
    DemoNode second = installed.cluster.nodes().get(1);
    DemoNode third = installed.cluster.nodes().get(2);
    awaitStrict(true);
    installed.awaitCheckWithoutFindings();
    sql(primary, "CREATE TABLE orders AS SELECT 1 AS id");

    installed.kill(third);
    sql(primary, "INSERT INTO orders VALUES (2)");
    installed.kill(second);
    FutureTask<String> waiting =
        new FutureTask<>(() -> sql(primary, "INSERT INTO orders VALUES (3)"));
    Thread.ofVirtual().start(waiting);
    Wait.until("a commit that keeps waiting", SOON, () -> sql(primary, LONG_WAITS).equals("1"));
    assertThat(sql(primary, ORDERS)).isEqualTo("1,2");
    assertThat(installed.run("matriarchctl check || true"))
        .contains("edit-config -s synchronous_mode_strict=false");

    installed.ctl("edit-config --force -s synchronous_mode_strict=false");
    waiting.get(SOON.toSeconds(), TimeUnit.SECONDS);
    assertThat(sql(primary, ORDERS)).isEqualTo("1,2,3");

    installed.start(second);
    installed.start(third);
    installed.awaitWhole();
    assertThat(installed.run("matriarchctl check || true"))
        .contains("edit-config -s synchronous_mode_strict=null");
    installed.ctl("edit-config --force -s synchronous_mode_strict=null");
    awaitStrict(true);

    // Two databases are left, so the primary may commit alone again.
    installed.endsBroken("the removal of " + third.name());
    BuiltInStore store = installed.cluster.builtInStore().orElseThrow();
    installed.kill(third);
    assertThat(store.run(primary.spec(), "store", "remove", third.name(), "--force"))
        .doesNotContain("may still count", "Commits would wait");
    awaitStrict(false);
    installed.kill(second);
    sql(primary, "INSERT INTO orders VALUES (4)");
    assertThat(sql(primary, ORDERS)).isEqualTo("1,2,3,4");
  }

  private void awaitStrict(boolean strict) throws InterruptedException {
    Wait.until(
        "strict mode to be " + strict,
        SOON,
        () -> installed.ctl("show-config").contains("synchronous_mode_strict: true") == strict);
  }

  private String sql(DemoNode node, String text) throws SQLException {
    try (Connection connection =
            installed.cluster.database().unhurried().nodePatiently(node.spec(), "test");
        Statement statement = connection.createStatement()) {
      if (!statement.execute(text)) {
        return "";
      }
      try (ResultSet rows = statement.getResultSet()) {
        rows.next();
        return rows.getString(1);
      }
    }
  }
}
