package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.StartRequest;
import io.matriarch.core.resource.StopMode;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A member of a delayed standby cluster never runs without its delay. */
class DelayedStandbyTest {
  private static final String WAITS =
      "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'RecoveryApplyDelay'";

  @RegisterExtension final PostgresHarness harness = new PostgresHarness();

  @Test
  void aDeleteIsHeldBackInEveryRoleUntilThePromotion() throws Exception {
    TestNode primary = harness.node("primary").primary();
    primary.sql("CREATE TABLE t AS SELECT 1 AS x");
    ReplicationSource remote = ReplicationSource.remote("127.0.0.1", primary.port);
    TestNode node =
        harness.node("node").with(c -> c.recoveryConf(Map.of("recovery_min_apply_delay", "5min")));
    node.cluster = delayedBy("1h", primary);
    node.rebuildFrom(primary);
    start(node, Optional.of(remote));
    primary.sql("DELETE FROM t");
    holdsBack(node, "as standby leader");

    node.stop(StopMode.FAST);
    node.adopt();
    start(node, Optional.empty());
    holdsBack(node, "started before it has the lease");

    ReplicationSource member = harness.node("member").asSource();
    node.resource.follow(new FollowRequest(member, node.cluster), new TestTask());
    holdsBack(node, "after a switchover");

    node.stop(StopMode.IMMEDIATE);
    start(node, Optional.of(member));
    holdsBack(node, "after a crash");

    node.resource.configure(delayedBy("2hours", primary), true, TestNode.call());
    holdsBack(node, "with a misspelt delay");

    node.promote();
    assertThat(node.ask("SELECT count(*) FROM t")).isEqualTo("0");
  }

  private static void holdsBack(TestNode node, String when) throws Exception {
    assertThat(node.ask("SHOW recovery_min_apply_delay")).as(when).isEqualTo("1h");
    await(when).atMost(Duration.ofSeconds(20)).until(() -> node.ask(WAITS).equals("1"));
    assertThat(node.ask("SELECT count(*) FROM t")).as(when).isEqualTo("1");
  }

  private static void start(TestNode node, Optional<ReplicationSource> source) throws Exception {
    node.resource.start(new StartRequest(Optional.empty(), source, node.cluster), new TestTask());
  }

  private static String delayedBy(String delay, TestNode primary) {
    String section =
        """
        {"standby_cluster": {"host": "127.0.0.1", "port": %d, "recovery_min_apply_delay": "%s"},
        """;
    return section.formatted(primary.port, delay) + TestNode.CLUSTER.substring(1);
  }
}
