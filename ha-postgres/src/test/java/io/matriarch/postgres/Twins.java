package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.StartRequest;
import io.matriarch.core.resource.StopMode;
import java.time.Duration;
import java.util.Optional;

/** Steps that give two servers timelines with one number. Their rows are in the table t. */
final class Twins {
  private static final String ROWS =
      "SELECT coalesce(string_agg(x::text, ',' ORDER BY x), '') FROM t";

  private Twins() {}

  /** Leaves two replicas of nobody at the same LSN of timeline 1. */
  static void equalReplicas(TestNode a, TestNode b) throws Exception {
    a.primary().sql("CREATE TABLE t (x int)");
    b.cloneFrom(a);
    await().atMost(Duration.ofSeconds(20)).until(() -> b.look().streaming());
    a.stop(StopMode.FAST);
    restart(a, Optional.empty());
    restart(b, Optional.empty());
  }

  static void promote(TestNode node, String stamp, int row) throws Exception {
    node.resource.promote(TestNode.permit(), stamp, new TestTask());
    node.sql("INSERT INTO t VALUES (" + row + ")");
    node.sql("CHECKPOINT");
  }

  /**
   * Stops a primary at the beginning of the next segment, as archiving does. Twins then end at one
   * LSN, and {@code pg_rewind} finds a record there on both.
   */
  static void stopInNextSegment(TestNode node) throws Exception {
    node.sql("SELECT pg_switch_wal()");
    node.stop(StopMode.FAST);
  }

  /**
   * Brings a diverged node back as the rules do: by a rewind, or by a clone if that is refused.
   *
   * @return the refusal; empty if the node was rewound
   */
  static String rejoin(TestNode node, TestNode source) throws Exception {
    assertThat(compare(node, source.asSource())).isEqualTo(Divergence.DIVERGED);
    source.retainFor(node.name);
    try {
      rewind(node, source.asSource());
      return "";
    } catch (ResourceException refusal) {
      assertThat(node.look().realignPossible()).as(refusal.getMessage()).isFalse();
      node.rebuildFrom(source);
      return refusal.getMessage();
    }
  }

  static void restart(TestNode node, Optional<ReplicationSource> source) throws Exception {
    node.stop(StopMode.FAST);
    node.resource.start(new StartRequest(Optional.empty(), source, node.cluster), new TestTask());
  }

  static void follows(TestNode replica, TestNode source, String rows) throws Exception {
    source.retainFor(replica.name);
    restart(replica, Optional.of(source.asSource()));
    await().atMost(Duration.ofSeconds(20)).until(() -> replica.look().streaming());
    // A read at the source sets hint bits, and that page image would replace a wrong page here.
    hasRows(replica, rows);
    hasRows(source, rows);
    assertThat(compare(replica, source.asSource())).isEqualTo(Divergence.IN_LINE);
  }

  static void hasRows(TestNode node, String rows) {
    await()
        .atMost(Duration.ofSeconds(20))
        .untilAsserted(() -> assertThat(node.ask(ROWS)).isEqualTo(rows));
  }

  static Divergence compare(TestNode node, ReplicationSource source) {
    return node.resource.compare(source, TestNode.call());
  }

  static void rewind(TestNode node, ReplicationSource source) throws Exception {
    node.resource.realign(new FollowRequest(source, node.cluster), new TestTask());
  }
}
