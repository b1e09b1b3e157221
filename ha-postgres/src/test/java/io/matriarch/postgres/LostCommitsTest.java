package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.matriarch.core.internal.shared.rewind.Stamps;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.StopMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The primary a and its standby b have order 2, which c lacks when it is promoted. */
@Tag("modules")
class LostCommitsTest {
  private static final String ROWS = "SELECT string_agg(id::text, ',' ORDER BY id) FROM orders";

  @RegisterExtension final PostgresHarness harness = new PostgresHarness();

  private TestNode a;
  private TestNode b;
  private TestNode c;

  @BeforeEach
  void aCommitThatOneReplicaLacks() throws Exception {
    a = harness.node("a").primary();
    b = harness.node("b").cloneFrom(a);
    c = harness.node("c").cloneFrom(a);
    a.sql("CREATE TABLE orders AS SELECT 1 AS id");
    c.awaitWalOf(a);
    c.resource.stopFollowing(c.cluster, new TestTask());
    a.sql("INSERT INTO orders VALUES (2)");
    b.awaitWalOf(a);
    a.stop(StopMode.IMMEDIATE);
  }

  @Test
  void bothCopiesAreKeptAfterAFurtherFailoverAndAFurtherClone() throws Exception {
    promote(c, Stamps.forced("s 5 c1"));
    for (TestNode node : List.of(a, b)) {
      assertThatThrownBy(() -> rewind(node, c)).hasMessageContaining("a manual failover has lost");
    }
    TestNode d = harness.node("d").cloneFrom(c);
    d.awaitWalOf(c);
    c.stop(StopMode.FAST);
    promote(d, "s 7 d1");
    d.retainFor("a", "b", "c");
    c.startFollowing(d);

    for (TestNode node : List.of(a, b)) {
      // This restarts the agent too.
      node.with(config -> config.removeDataDirectoryOnDivergedTimelines(true));
      assertThat(node.resource.compare(d.asSource(), TestNode.call()))
          .isEqualTo(Divergence.DIVERGED);
      assertThat(node.look().realignPossible()).isFalse();
      node.rebuildFrom(d);
      node.rebuildFrom(d);
      assertThat(keptRows(node)).isEqualTo("1,2");
      node.startFollowing(d);
      assertThat(node.ask(ROWS)).isEqualTo("1");
    }
  }

  @Test
  void aCloneMethodThatWorksOnTheDataGetsAnEmptyDirectory() throws Exception {
    promote(c, Stamps.forced("s 5 c1"));
    Script delta =
        new ScriptFolder(harness.folder())
            .script(
                "delta",
                "rm -rf %s/*; %s/pg_basebackup -c fast -D %1$s -h 127.0.0.1 -p %d -U replicator"
                    .formatted(a.dataDir, PostgresHarness.binDir(), c.port));
    ReplicaMethod method = new ReplicaMethod("delta", delta, true, false, true, Map.of());
    a.with(config -> config.createReplicaMethods(List.of(method)));

    a.resource.compare(c.asSource(), TestNode.call());
    a.rebuildFrom(c);

    assertThat(keptRows(a)).isEqualTo("1,2");
    harness.endsBroken("b has diverged");
  }

  @Test
  void anElectedSuccessorIsFollowedByARewind() throws Exception {
    promote(c, "s 5 c1");
    c.retainFor("a", "b");

    for (TestNode node : List.of(a, b)) {
      rewind(node, c);
      node.startFollowing(c);
      assertThat(kept(node.dataDir)).isEmpty();
    }
  }

  private static void promote(TestNode node, String stamp) throws Exception {
    node.resource.promote(TestNode.permit(), stamp, new TestTask());
    node.sql("CHECKPOINT");
  }

  private static void rewind(TestNode node, TestNode source) throws Exception {
    node.resource.realign(new FollowRequest(source.asSource(), node.cluster), new TestTask());
  }

  private static List<Path> kept(Path dataDir) throws Exception {
    try (Stream<Path> files = Files.list(dataDir.getParent())) {
      return files.filter(it -> it.getFileName().toString().startsWith("data.lost-")).toList();
    }
  }

  /** Starts the kept directory as the manual says, on the port of this stopped node. */
  static String keptRows(TestNode node) throws Exception {
    assertThat(kept(node.dataDir)).hasSize(1);
    Path kept = kept(node.dataDir).getFirst();
    Files.deleteIfExists(kept.resolve("standby.signal"));
    String options =
        "-p %d -c archive_mode=off -c max_logical_replication_workers=0 -c synchronous_standby_names="
            .formatted(node.port);
    node.run("pg_ctl", "start", "-D", kept.toString(), "-l", kept + "/rescue.log", "-o", options);
    try {
      return node.ask(ROWS);
    } finally {
      node.run("pg_ctl", "stop", "-D", kept.toString());
    }
  }
}
