package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.StopMode;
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
    await().until(() -> followsNoLeader(replica));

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
    replica.resource.follow(new FollowRequest(source.asSource(), replica.cluster), new TestTask());
    await().until(replica::streams);
    assertThat(followsNoLeader(replica)).isFalse();
  }

  private static boolean followsNoLeader(TestNode node) {
    return node.resource
        .observeWithSource(TestNode.call())
        .attributes()
        .containsKey(ResourceReport.SOURCE_IS_NO_LEADER);
  }
}
