package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.StopMode;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A new agent tells a source that may be its cluster's primary from one that cannot be. */
class KindOfSourceTest {
  @RegisterExtension final PostgresHarness harness = new PostgresHarness();

  @Test
  void aReplicaIsNoLeaderOnlyWhileItReceivesNothing() throws Exception {
    TestNode primary = harness.node("primary").primary();
    TestNode source = harness.node("source").cloneFrom(primary);
    TestNode replica = harness.node("replica").cloneFrom(primary);
    source.retainFor("replica");
    replica.resource.follow(new FollowRequest(source.asSource(), replica.cluster), new TestTask());
    await().until(() -> source.streams() && replica.streams());
    assertThat(followsNoLeader(source)).isFalse();
    assertThat(followsNoLeader(replica)).isFalse();

    primary.stop(StopMode.FAST);
    await().until(() -> !source.streams());
    assertThat(followsNoLeader(replica)).as("the source may be about to reconnect").isFalse();
    await().atMost(Duration.ofMinutes(1)).until(() -> followsNoLeader(replica));

    String postmaster = Long.toString(source.pid());
    assertThat(TestNode.signal("STOP", postmaster)).isTrue();
    try {
      assertThat(followsNoLeader(replica)).as("a hung source").isFalse();
    } finally {
      TestNode.signal("CONT", postmaster);
    }

    source.promote();
    await().until(replica::streams);
    assertThat(followsNoLeader(replica)).isFalse();
  }

  @Test
  void aRemotePrimaryIsNoLeaderAfterTheStandbyClusterWasPromoted() throws Exception {
    TestNode source = harness.node("source").primary();
    TestNode replica = harness.node("replica").cloneFrom(source);
    ReplicationSource remote = ReplicationSource.remote("127.0.0.1", source.asSource().port());
    String standby =
        "{\"standby_cluster\":{\"host\":\"127.0.0.1\",\"port\":" + remote.port() + "}}";
    replica.resource.follow(new FollowRequest(remote, standby), new TestTask());

    replica.adopt().configure(replica.cluster, true, TestNode.call());

    await().until(() -> followsNoLeader(replica));
    assertThat(replica.resource.observe(TestNode.call()).attributes())
        .containsKey(ResourceReport.SOURCE_IS_NO_LEADER);

    String byHand = replica.ask("SHOW primary_conninfo").replace("127.0.0.1", "localhost");
    replica.sql(
        "ALTER SYSTEM SET primary_conninfo = $$"
            + byHand
            + " hostaddr=127.0.0.1 password=repl-secret$$");
    replica.sql("SELECT pg_reload_conf()");
    String streams =
        "SELECT count(*) FROM pg_stat_wal_receiver WHERE status = 'streaming' AND sender_host = 'localhost'";
    await().atMost(Duration.ofMinutes(1)).until(() -> replica.ask(streams).equals("1"));
    assertThat(followsNoLeader(replica)).as("a source that the agent has not set").isFalse();
    replica.resource.follow(new FollowRequest(source.asSource(), replica.cluster), new TestTask());
    await().until(replica::streams);
    assertThat(followsNoLeader(replica)).isFalse();
  }

  @Test
  void theSourceTellsOfTheStreamOfAServerThatDoesNotAnswer() throws Exception {
    TestNode primary = harness.node("primary").primary();
    TestNode replica = harness.node("replica").cloneFrom(primary);
    await().until(replica::streams);
    assertThat(followsNoLeader(replica)).isFalse();
    String backends =
        replica.ask(
            "SELECT string_agg(pid::text, ' ') FROM pg_stat_activity WHERE backend_type = 'client backend'");
    List<String> frozen = List.of((replica.pid() + " " + backends).split(" "));
    try {
      signal("STOP", frozen);
      ResourceReport silent = replica.resource.observeWithSource(TestNode.call());
      assertThat(silent.running()).isEqualTo(ResourceReport.RunPhase.UNRESPONSIVE);
      assertThat(silent.streaming()).isTrue();
      await("longer than the last sight of a stream counts")
          .during(Duration.ofSeconds(8))
          .atMost(Duration.ofMinutes(1))
          .pollInterval(Duration.ofSeconds(1))
          .until(
              () -> {
                ResourceReport report = replica.resource.observeWithSource(TestNode.call());
                return report.isHung() && report.streaming();
              });

      primary.stop(StopMode.IMMEDIATE);
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> !replica.resource.observeWithSource(TestNode.call()).streaming());
    } finally {
      signal("CONT", frozen);
    }
  }

  @Test
  void aStuckWalReceiverIsNoSignOfAPrimaryThatIsGone() throws Exception {
    TestNode primary = harness.node("primary").primary();
    TestNode replica = harness.node("replica").cloneFrom(primary);
    await().until(replica::streams);
    List<String> receiver = List.of(replica.ask("SELECT pid FROM pg_stat_wal_receiver"));
    try {
      signal("STOP", receiver);
      setReceiverTimeout(replica, "1ms");
      assertThat(followsNoLeader(replica)).as("a primary that answers").isFalse();
      List<String> postmaster = List.of(Long.toString(primary.pid()));
      try {
        signal("STOP", postmaster);
        assertThat(followsNoLeader(replica)).as("a primary that is slow to let us in").isFalse();
      } finally {
        signal("CONT", postmaster);
      }

      setReceiverTimeout(replica, "1h");
      primary.stop(StopMode.IMMEDIATE);
      assertThat(followsNoLeader(replica)).as("before the timeout").isFalse();

      setReceiverTimeout(replica, "1ms");
      await().until(() -> followsNoLeader(replica));
    } finally {
      signal("CONT", receiver);
    }
  }

  private static void setReceiverTimeout(TestNode node, String timeout) throws Exception {
    node.sql("ALTER SYSTEM SET wal_receiver_timeout = '" + timeout + "'");
    node.sql("SELECT pg_reload_conf()");
    await().until(() -> node.ask("SHOW wal_receiver_timeout").equals(timeout));
  }

  private static void signal(String name, List<String> pids) throws Exception {
    for (String pid : pids) {
      TestNode.signal(name, pid);
    }
  }

  private static boolean followsNoLeader(TestNode node) {
    return node.resource
        .observeWithSource(TestNode.call())
        .attributes()
        .containsKey(ResourceReport.SOURCE_IS_NO_LEADER);
  }
}
