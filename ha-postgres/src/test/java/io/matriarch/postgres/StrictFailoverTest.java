package io.matriarch.postgres;

import static io.matriarch.postgres.ThreeNodes.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.api.Command;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.core.wire.SyncCodec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Only node1 and its standby node2 have order 1. Both replicas are down, and then node1 fails. */
@Tag("modules")
class StrictFailoverTest {
  private ThreeNodes nodes;

  @BeforeEach
  void aCommitOnTwoMembers() throws Exception {
    nodes =
        new ThreeNodes(
            """
            "synchronous_mode": "quorum", "synchronous_mode_strict": true, "failsafe_mode": true,
            "ttl": 10, "postgresql": {"use_pg_rewind": true},
            """);
    nodes.node("node3").close();
    nodes.neighbours.forget("node3");
    await().atMost(SOON).until(this::standbys, List.of("node2")::equals);
    nodes.sql("node1", "INSERT INTO orders VALUES (1)");
    nodes.node("node2").close();
    nodes.neighbours.forget("node2");
  }

  @AfterEach
  void close() {
    if (nodes != null) {
      nodes.close();
    }
  }

  @Test
  void theStandbyTakesOverHoweverLongItWasAway() throws Exception {
    // A member that is no synchronous standby leaves the topology within twice ttl.
    Duration longAway = nodes.node("node1").status().config().timing().ttl().multipliedBy(2);
    await()
        .during(longAway)
        .atMost(longAway.plus(SOON))
        .until(() -> view().flatMap(ClusterView::failsafe).orElse("").contains("node2"));
    failNode1();

    nodes.start("node2").awaitRole(Role.PRIMARY, SOON);

    assertThat(nodes.ids("node2")).containsExactly(1L);
    nodes.start("node3");
    await().atMost(SOON).ignoreExceptions().until(() -> nodes.ids("node3"), List.of(1L)::equals);
  }

  @Test
  void theFormerPrimaryKeepsWhatAManualFailoverLost() throws Exception {
    failNode1();
    PostgresNode third = nodes.start("node3");
    third.awaitRole(Role.REPLICA, SOON);
    Command failover =
        new Command.Move(
            Command.Move.Kind.FAILOVER,
            Optional.empty(),
            Optional.of(NodeName.of("node3")),
            Optional.empty());
    await()
        .atMost(SOON)
        .pollInterval(Duration.ofSeconds(1))
        .until(
            () -> {
              third.ha().submit(failover).toCompletableFuture().join();
              return third.status().role() == Role.PRIMARY;
            });

    // No commit succeeds on node3 before node1 has rejoined.
    nodes.store().cut(NodeName.of("node1"), false);
    nodes.start("node1");
    await().atMost(SOON).ignoreExceptions().until(() -> nodes.ids("node1"), List::isEmpty);

    nodes.sql("node3", "INSERT INTO orders VALUES (2)");
    await().atMost(SOON).until(() -> nodes.ids("node1"), List.of(2L)::equals);
    TestNode rescue =
        new TestNode(
            "rescue", nodes.dataDirectory("node1").getParent(), PostgresHarness.freePort());
    assertThat(LostCommitsTest.keptRows(rescue)).isEqualTo("1");
  }

  private void failNode1() {
    nodes.freeze("node1");
    nodes.node("node1").close();
  }

  private Optional<ClusterView> view() {
    return nodes.node("node1").status().view();
  }

  private List<String> standbys() {
    return view()
        .flatMap(ClusterView::sync)
        .flatMap(document -> SyncCodec.decode(document.value()))
        .map(SyncCodec.Sync::standbys)
        .orElse(List.of());
  }
}
