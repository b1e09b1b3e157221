package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.StartRequest;
import io.matriarch.core.resource.StopMode;
import io.matriarch.postgres.instance.Instance;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Servers whose timelines have the same numbers and other contents. */
class EqualTimelineNumbersTest {
  private static final String ROWS =
      "SELECT coalesce(string_agg(x::text, ',' ORDER BY x), '') FROM t";
  private static final String SECOND_HISTORY = "pg_wal/00000002.history";

  @RegisterExtension final PostgresHarness harness = new PostgresHarness();
  private TestNode a;
  private TestNode b;

  /** Leaves two replicas of nobody at the same LSN of timeline 1. */
  @BeforeEach
  void twoEqualReplicas() throws Exception {
    a = harness.node("a").primary();
    a.sql("CREATE TABLE t (x int)");
    b = harness.node("b").cloneFrom(a);
    await().atMost(Duration.ofSeconds(20)).until(() -> b.look().streaming());
    a.stop(StopMode.FAST);
    restart(a, Optional.empty());
    restart(b, Optional.empty());
  }

  @Test
  void twoPromotionsAtOneLsnAreToldApartByTheirWal() throws Exception {
    promote(a, 1);
    promote(b, 2);
    restart(a, Optional.empty());
    assertThat(a.dataDir.resolve(SECOND_HISTORY))
        .hasSameTextualContentAs(b.dataDir.resolve(SECOND_HISTORY));

    assertThat(compare(a, b.asSource())).isEqualTo(Divergence.DIVERGED);
    assertThat(compare(a, remote(b))).isEqualTo(Divergence.DIVERGED);
    assertThatThrownBy(() -> rewind(a, b.asSource())).hasMessageContaining("other WAL");

    // The history files now say that a is an ancestor of b, and pg_rewind would believe them.
    b.sql("INSERT INTO t SELECT 3 FROM generate_series(1, 1000); DELETE FROM t WHERE x = 3");
    restart(b, Optional.empty());
    promote(b, 4);
    assertThat(compare(a, b.asSource())).isEqualTo(Divergence.DIVERGED);
    assertThatThrownBy(() -> rewind(a, b.asSource())).hasMessageContaining("other WAL");

    a.rebuildFrom(b);
    follows(a, b, "2,4");
  }

  @Test
  void anEarlierEntryOfTheHistoryThatDiffersIsRewoundOnceTheNumbersDiffer() throws Exception {
    writeOnTheFirstTimeline(b, 2);
    promote(a, 1);
    promote(b, 3);
    restart(a, Optional.empty());
    assertThat(compare(a, b.asSource())).isEqualTo(Divergence.DIVERGED);
    assertThatThrownBy(() -> rewind(a, b.asSource())).hasMessageContaining("another timeline 2");

    restart(b, Optional.empty());
    promote(b, 4);
    assertThat(compare(a, b.asSource())).isEqualTo(Divergence.DIVERGED);
    rewind(a, b.asSource());

    follows(a, b, "2,3,4");
  }

  @Test
  void aSiteThatWasPromotedForADrillGoesBackToTheLowerTimeline() throws Exception {
    promote(a, 1);
    TestNode replica = harness.node("replica").cloneFrom(a);
    startOnTheSameTimeline(b);
    b.sql("INSERT INTO t VALUES (2)");
    a.cluster = standbyOf(b);
    replica.cluster = standbyOf(b);
    replica.resource.configure(replica.cluster, false, TestNode.call());
    restart(replica, Optional.empty());
    a.stop(StopMode.FAST);

    assertThat(compare(a, remote(b))).isEqualTo(Divergence.DIVERGED);
    rewind(a, remote(b));
    restart(a, Optional.of(remote(b)));
    hasRows(a, "2");

    assertThat(compare(replica, a.asSource())).isEqualTo(Divergence.DIVERGED);
    replica.rebuildFrom(a);
    a.retainFor("replica");
    follows(replica, a, "2");
  }

  @Test
  void aPrimaryThatWritesOtherWalOnTheSameTimelineIsNoticed() throws Exception {
    writeOnTheFirstTimeline(a, 1);
    startOnTheSameTimeline(b);
    b.sql("INSERT INTO t VALUES (2)");

    assertThat(compare(a, b.asSource())).isEqualTo(Divergence.DIVERGED);
    assertThatThrownBy(() -> rewind(a, b.asSource())).hasMessageContaining("cannot undo");
  }

  @Test
  void otherWalBeforeTheForkIsNoticedByAReplicaThatHasTheNewHistoryFile() throws Exception {
    startOnTheSameTimeline(a);
    a.sql("INSERT INTO t SELECT 1 FROM generate_series(1, 5000)");
    // The WAL receiver would overwrite the last segment with b's.
    a.sql("SELECT pg_switch_wal()");
    writeOnTheFirstTimeline(b, 2);
    promote(b, 3);
    b.retainFor("a");
    restart(a, Optional.of(b.asSource()));
    await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> Files.exists(a.dataDir.resolve(SECOND_HISTORY)));

    assertThatThrownBy(() -> rewind(a, b.asSource())).hasMessageContaining("other WAL");
  }

  @Test
  void aTimelineThatThePrimaryNeverHadIsKeptFromRecovery() throws Exception {
    promote(b, 2);
    Path archive = Files.createDirectories(harness.folder().resolve("archive"));
    Path foreign = archive.resolve("00000002.history");
    Files.writeString(foreign, "1\t7/0\tno recovery target specified\n");
    a.stop(StopMode.FAST);
    Files.copy(foreign, a.dataDir.resolve(SECOND_HISTORY));
    a.with(c -> c.recoveryConf(Map.of("restore_command", "cp " + archive + "/%f %p")));

    assertThat(compare(a, b.asSource())).isEqualTo(Divergence.DIVERGED);
    rewind(a, b.asSource());
    follows(a, b, "2");
    assertThat(a.dataDir.resolve("matriarch.archive_foreign")).exists();

    Files.delete(foreign);
    follows(a, b, "2");
    assertThat(a.dataDir.resolve("matriarch.archive_foreign")).doesNotExist();
  }

  @Test
  void aReplicaThatChangedTimelineBetweenTwoLooksHasNotDiverged() throws Exception {
    a.retainFor("b");
    assertThat(b.look().position().orElseThrow().epoch()).isEqualTo(1);
    a.promote();
    a.sql("INSERT INTO t VALUES (1)");
    b.resource.follow(new FollowRequest(a.asSource(), b.cluster), new TestTask());
    hasRows(b, "1");
    ReplicationSource nobody = harness.node("nobody").asSource();
    b.resource.follow(new FollowRequest(nobody, b.cluster), new TestTask());
    await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> a.ask("SELECT count(*) FROM pg_stat_replication").equals("0"));

    assertThat(compare(b, a.asSource())).isEqualTo(Divergence.IN_LINE);
  }

  @Test
  void aDemotedPrimaryIsNotJudgedByASiteThatIsNotPromotedYet() throws Exception {
    startOnTheSameTimeline(a);
    a.stop(StopMode.FAST);
    a.with(c -> c.rewind(Credentials.of("rewinder", "not-let-in")));

    assertThat(compare(a, remote(b))).isEqualTo(Divergence.UNKNOWN);
  }

  @Test
  void aReplicaIsNotJudgedByALeaderInRecoveryThatAdmitsOnlyReplication() throws Exception {
    writeOnTheFirstTimeline(a, 1);
    a.with(c -> c.rewind(Credentials.of("rewinder", "not-let-in")));

    assertThat(compare(a, b.asSource())).isEqualTo(Divergence.UNKNOWN);
  }

  /** Commits without a new timeline, and leaves a replica of nobody. */
  private static void writeOnTheFirstTimeline(TestNode node, int row) throws Exception {
    startOnTheSameTimeline(node);
    node.sql("INSERT INTO t VALUES (" + row + ")");
    restart(node, Optional.empty());
  }

  /** Crash recovery makes a replica a primary's data, as a restored disk would be. */
  private static void startOnTheSameTimeline(TestNode node) throws Exception {
    node.stop(StopMode.FAST);
    Files.delete(node.dataDir.resolve("standby.signal"));
    Instance instance = Instance.of(node.config, TestTicker.REAL, () -> {});
    List<String> single =
        List.of(instance.programs().path("postgres"), "--single", "-D", node.dataDir.toString());
    assertThat(
            instance
                .runner()
                .run(single, Map.of(), instance.in(Duration.ofSeconds(30)))
                .succeeded())
        .isTrue();
    node.startAsPrimary();
  }

  private static void promote(TestNode node, int row) throws Exception {
    node.promote();
    node.sql("INSERT INTO t VALUES (" + row + ")");
    node.sql("CHECKPOINT");
  }

  private static void restart(TestNode node, Optional<ReplicationSource> source) throws Exception {
    node.stop(StopMode.FAST);
    node.resource.start(new StartRequest(Optional.empty(), source, node.cluster), new TestTask());
  }

  private static void follows(TestNode replica, TestNode source, String rows) throws Exception {
    source.retainFor(replica.name);
    restart(replica, Optional.of(source.asSource()));
    await().atMost(Duration.ofSeconds(20)).until(() -> replica.look().streaming());
    hasRows(replica, rows);
    assertThat(compare(replica, source.asSource())).isEqualTo(Divergence.IN_LINE);
  }

  private static void hasRows(TestNode node, String rows) {
    await()
        .atMost(Duration.ofSeconds(20))
        .untilAsserted(() -> assertThat(node.ask(ROWS)).isEqualTo(rows));
  }

  private static Divergence compare(TestNode node, ReplicationSource source) {
    return node.resource.compare(source, TestNode.call());
  }

  private static void rewind(TestNode node, ReplicationSource source) throws Exception {
    node.resource.realign(new FollowRequest(source, node.cluster), new TestTask());
  }

  private static ReplicationSource remote(TestNode primary) {
    return ReplicationSource.remote("127.0.0.1", primary.port);
  }

  private static String standbyOf(TestNode primary) {
    return TestNode.CLUSTER.replaceFirst(
        "\\{", "{\"standby_cluster\": {\"host\": \"127.0.0.1\", \"port\": " + primary.port + "}, ");
  }
}
