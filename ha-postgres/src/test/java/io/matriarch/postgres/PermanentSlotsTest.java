package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.model.NodeName;
import io.matriarch.core.resource.Follower;
import io.matriarch.core.resource.StartRequest;
import io.matriarch.core.resource.StopMode;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class PermanentSlotsTest {
  private static final String CLUSTER =
      """
      {"member_slots_ttl": 0, "postgresql": {"parameters": {"wal_level": "logical"}}, "slots": {%s}}
      """;
  private static final String FEED =
      "\"feed\": {\"database\": \"postgres\", \"plugin\": \"test_decoding\"}";

  @RegisterExtension final PostgresHarness harness = new PostgresHarness();
  private TestNode a;
  private TestNode b;

  @BeforeEach
  void startPrimaryAndReplica() throws Exception {
    a = harness.node("a");
    b = harness.node("b");
    a.cluster = CLUSTER.formatted("");
    b.cluster = a.cluster;
    b.cloneFrom(a.primary());
    a.sql("CREATE TABLE t (x int)");
  }

  @Test
  void aConsumerGoesOnWhereItWasAfterAFailoverAndAfterTheWayBack() throws Exception {
    configure(FEED, a, b);
    keepUntil(a, b, () -> b.look().restartNeeded());
    b.resource.restart(
        new StartRequest(Optional.empty(), Optional.of(a.asSource()), b.cluster), new TestTask());
    assertThat(b.ask("SHOW hot_standby_feedback")).isEqualTo("on");
    a.sql("INSERT INTO t VALUES (1)");
    assertThat(consume(a)).isEqualTo("1");

    switchOver(a, b, 2);
    b.sql("INSERT INTO t VALUES (3)");
    assertThat(consume(b)).isEqualTo("2,3");

    a.startFollowing(b);
    switchOver(b, a, 4);
    assertThat(consume(a)).isEqualTo("4");
  }

  @Test
  void aSlotThatDidNotSurviveIsNotReplacedBehindItsConsumersBack() throws Exception {
    a.sql("CREATE DATABASE \"odd?name & more\"");
    configure(FEED, a, b);
    keepUntil(a, b, () -> b.look().restartNeeded());
    a.stop(StopMode.FAST);
    b.promote();

    configure(
        FEED + ", \"later\": {\"database\": \"odd?name & more\", \"plugin\": \"pgoutput\"}", b);
    keepUntil(b, b, () -> "later".equals(logicalSlots(b)));
    assertThat(b.look().restartNeeded()).isFalse();

    b.sql("SELECT pg_create_logical_replication_slot('by_hand', 'pgoutput')");
    configure("", b);
    keepUntil(b, b, () -> "by_hand".equals(logicalSlots(b)));
  }

  @Test
  void aReplicaFollowsAPhysicalSlotWhileTheLeaderPublishesIt() throws Exception {
    configure("\"archive\": null", a, b);
    keepUntil(a, b, () -> b.look().slots().containsKey("archive"));
    a.sql("SELECT pg_replication_slot_advance('archive', pg_current_wal_flush_lsn())");
    keepUntil(a, b, () -> isLevel("archive"));

    b.retainFor("a");
    assertThat(b.look().slots()).containsOnlyKeys("a");
  }

  /** Leaves one row that the consumer has not seen. */
  private void switchOver(TestNode from, TestNode to, int row) throws Exception {
    from.sql("INSERT INTO t VALUES (" + row + ")");
    keepUntil(from, to, () -> isLevel("feed") && to.look().streaming());
    assertThat(to.look().restartNeeded()).isFalse();
    from.stop(StopMode.FAST);
    to.promote();
  }

  private boolean isLevel(String slot) {
    Long lsn = a.look().slots().get(slot);
    return lsn != null && lsn.equals(b.look().slots().get(slot));
  }

  private static void configure(String slots, TestNode... nodes) throws Exception {
    for (TestNode node : nodes) {
      node.cluster = CLUSTER.formatted(slots);
      node.resource.configure(node.cluster, false, TestNode.call());
    }
  }

  /** Does what the two nodes do in each loop. */
  private static void keepUntil(TestNode primary, TestNode replica, Callable<Boolean> condition) {
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> {
              if (condition.call()) {
                return true;
              }
              Map<String, Long> published = primary.look().slots();
              primary.resource.retainFor(follower(replica), published, TestNode.call());
              replica.resource.retainFor(follower(primary), published, TestNode.call());
              return false;
            });
  }

  private static Set<Follower> follower(TestNode node) {
    return Set.of(new Follower(NodeName.of(node.name), OptionalLong.empty()));
  }

  private static String consume(TestNode node) throws Exception {
    return node.ask(
        "SELECT string_agg(split_part(data, ':', 4), ',') FROM pg_logical_slot_get_changes('feed', NULL, NULL) WHERE data LIKE 'table%'");
  }

  private static String logicalSlots(TestNode node) throws Exception {
    return node.ask(
        "SELECT string_agg(slot_name, ',') FROM pg_replication_slots WHERE slot_type = 'logical'");
  }
}
