package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.matriarch.core.config.Json;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.Follower;
import io.matriarch.core.resource.Retention;
import io.matriarch.core.resource.StartRequest;
import io.matriarch.core.resource.StopMode;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

@Tag("modules")
class PermanentSlotsTest {
  private static final String CLUSTER =
      """
      {"member_slots_ttl": 0, "postgresql": {"parameters": {"wal_level": "logical"}}, "slots": {%s}}
      """;
  private static final String FEED =
      "\"feed\": {\"database\": \"postgres\", \"plugin\": \"test_decoding\"}";
  private static final String CREATE_FEED =
      "SELECT pg_create_logical_replication_slot('feed', 'test_decoding')";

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
    restartForItsCopy(b, a);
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
  void aReplicaThatWouldNotStartAgainIsNotRestartedForACopy() throws Exception {
    configure(FEED, a, b);
    Path own = b.dataDir.resolve("postgresql.auto.conf");
    String sound = Files.readString(own);
    Files.writeString(own, sound + "no such line\n");
    long end = System.nanoTime() + Duration.ofSeconds(4).toNanos();

    keepUntil(a, b, () -> b.look().restartNeeded() || System.nanoTime() - end > 0);
    assertThat(b.look().restartNeeded()).isFalse();

    Files.writeString(own, sound);
    keepUntil(a, b, () -> b.look().restartNeeded());
  }

  @Test
  void newDataGetANewCopyAtOnce() throws Exception {
    configure(FEED, a, b);
    keepUntil(a, b, () -> b.look().restartNeeded());
    restartForItsCopy(b, a);
    b.stop(StopMode.FAST);
    b.resource.rebuild(new FollowRequest(a.asSource(), b.cluster), new TestTask());
    b.startFollowing(a);

    keepUntil(
        a,
        b,
        () -> {
          // The slot must leave the WAL from before the clone.
          a.sql("INSERT INTO t VALUES (1)");
          a.sql("CHECKPOINT");
          consume(a);
          return b.look().restartNeeded();
        });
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
    keepUntil(b, b, () -> b.look().slots().containsKey("by_hand"));
    assertThat(b.look().slots()).containsKey("later").doesNotContainKey("feed");
  }

  @Test
  void aSlotThatNobodyDeclaredSurvivesAndItsCopiesGoWithIt() throws Exception {
    a.sql(CREATE_FEED);
    keepUntil(a, b, () -> b.look().restartNeeded());
    restartForItsCopy(b, a);
    assertThat(b.ask("SHOW hot_standby_feedback")).isEqualTo("on");

    switchOver(a, b, 1);
    assertThat(consume(b)).isEqualTo("1");
    a.startFollowing(b);
    switchOver(b, a, 2);
    assertThat(consume(a)).isEqualTo("2");

    b.cluster = b.cluster.replace("\"member_slots_ttl\": 0", "\"member_slots_ttl\": 3600");
    b.startFollowing(a);
    keepUntil(a, b, () -> isLevel("feed"));
    awaitPasses();
    pass(b);
    a.sql("SELECT pg_drop_replication_slot('feed')");
    keepUntil(a, b, () -> logicalSlots(b) == null);
  }

  @Test
  void aSlotOutlivesAPrimaryThatNeverHadACopy() throws Exception {
    a.cluster = a.cluster.replace("\"member_slots_ttl\": 0", "\"member_slots_ttl\": 3600");
    a.resource.configure(a.cluster, false, TestNode.call());
    a.sql(CREATE_FEED);
    keepUntil(a, a, () -> a.look().slots().containsKey("feed") && b.look().streaming());
    a.stop(StopMode.FAST);
    b.promote();
    a.startFollowing(b);
    b.sql("INSERT INTO t VALUES (1)");
    keepUntil(b, a, () -> "1".equals(a.ask("SELECT count(*) FROM t")));

    for (int pass = 0; pass < 2; pass++) {
      a.retainFor();
      awaitPasses();
    }
    b.stop(StopMode.FAST);
    a.promote();

    assertThat(consume(a)).isEqualTo("1");
  }

  @Test
  void aSlotThatIsCreatedAgainDeliversOnlyItsOwnRowsAfterAFailover() throws Exception {
    a.sql(CREATE_FEED);
    keepUntil(a, b, () -> b.look().restartNeeded());
    restartForItsCopy(b, a);
    a.sql("INSERT INTO t VALUES (1)");
    a.sql("SELECT pg_drop_replication_slot('feed')");
    a.sql(CREATE_FEED);

    switchOver(a, b, 2);

    assertThat(consume(b)).isEqualTo("2");
  }

  @Test
  void ignoredAndShortLivedSlotsAreNotCopied() throws Exception {
    a.sql(
        "SELECT pg_create_logical_replication_slot(name, 'pgoutput') FROM unnest('{feed,pg_1_sync_2_3,theirs}'::text[]) name");
    ignore("theirs");
    keepUntil(a, b, () -> b.look().restartNeeded());
    restartForItsCopy(b, a);
    assertThat(logicalSlots(b)).isEqualTo("feed");

    ignore("feed");
    keepUntil(a, b, () -> logicalSlots(b) == null);
    assertThat(slots(a)).isEqualTo("b,feed,pg_1_sync_2_3,theirs");
  }

  @Test
  void replicasRestartOneAtATimeAndNotWhileCommitsDependOnThem() throws Exception {
    TestNode c = harness.node("c");
    c.cluster = a.cluster;
    c.cloneFrom(a);
    a.resource.waitFor(
        Optional.of(new SyncStandbys(true, 1, SyncStandbys.names(List.of("b", "c")))),
        TestNode.call());
    c.stop(StopMode.FAST);
    a.sql(CREATE_FEED);
    a.sql("INSERT INTO t VALUES (1)");
    await().until(() -> pass(a) && a.look().slots().containsKey("feed"));
    pass(b);
    assertThat(b.look().restartNeeded()).as("b is the only replica that confirms").isFalse();

    c.startFollowing(a);
    a.sql("SET synchronous_commit = remote_apply; INSERT INTO t VALUES (2)");
    await().atMost(Duration.ofSeconds(60)).until(() -> pass(b) && b.look().restartNeeded());
    await().until(() -> "2".equals(c.ask("SELECT count(*) FROM t")));
    pass(c);
    assertThat(c.look().restartNeeded()).as("b restarts first").isFalse();

    restartForItsCopy(b, a);
    await().atMost(Duration.ofSeconds(30)).until(() -> pass(b, c) && c.look().restartNeeded());
    restartForItsCopy(c, a);
    a.stop(StopMode.FAST);
    c.promote();
    assertThat(consume(c)).isEqualTo("1,2");
  }

  /** Runs one complete pass on each of the nodes of a cluster that a leads. */
  private boolean pass(TestNode... nodes) throws Exception {
    for (TestNode node : nodes) {
      Set<Follower> others = new TreeSet<>();
      for (String name : List.of("a", "b", "c")) {
        others.add(new Follower(NodeName.of(name), OptionalLong.empty(), false, false));
      }
      node.resource.retainFor(
          new Retention(others, a.look().slots(), List.of(a.asSource()), Set.of()),
          TestNode.call());
      awaitPasses();
    }
    return true;
  }

  private void ignore(String slot) throws Exception {
    for (TestNode node : List.of(a, b)) {
      node.cluster =
          "{\"ignore_slots\": [{\"name\": \"%s\"}], %s"
              .formatted(slot, CLUSTER.formatted("").substring(1));
      node.resource.configure(node.cluster, false, TestNode.call());
    }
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

  @Test
  void aCascadingReplicaFollowsTheLeadersSlotWhenItsSourceKeepsNone() throws Exception {
    TestNode c = harness.node("c");
    c.cluster = a.cluster;
    c.cloneFrom(b);
    configure(FEED, a, b, c);
    keepBehindB(c, () -> c.look().restartNeeded());
    restartForItsCopy(c, b);
    a.sql("INSERT INTO t VALUES (1)");
    assertThat(consume(a)).isEqualTo("1");
    a.sql("INSERT INTO t VALUES (2)");
    long end = a.look().position().orElseThrow().offset();

    keepBehindB(
        c,
        () ->
            a.look().slots().get("feed").equals(c.look().slots().get("feed"))
                && c.look().replayed().orElse(0) >= end);
    assertThat(logicalSlots(b)).isNull();
    a.stop(StopMode.FAST);
    c.promote();
    assertThat(consume(c)).isEqualTo("2");
  }

  @Test
  void aFormerPrimaryReportsTheSlotsLeftBehindAndDropsThemOnRequest() throws Exception {
    a.sql(
        "SELECT pg_create_physical_replication_slot(name, true) FROM unnest('{left,theirs}'::text[]) name");
    a.sql("SELECT pg_create_logical_replication_slot('decoder', 'pgoutput')");
    String ignoring = "{\"ignore_slots\": [{\"name\": \"theirs\"}], " + a.cluster.substring(1);
    a.cluster = ignoring.replace("\"member_slots_ttl\": 0", "\"member_slots_ttl\": 3600");
    a.stop(StopMode.FAST);
    b.promote();
    a.startFollowing(b);

    keepUntil(b, a, () -> abandoned(a).equals(Set.of("decoder", "left")));
    assertThat(slots(a)).isEqualTo("b,decoder,left,theirs");

    String dropping = "{\"drop_unmanaged_slots\": true, " + a.cluster.substring(1);
    a.resource.configure("{\"pause\": true, " + dropping.substring(1), false, TestNode.call());
    a.retainFor("b");
    assertThat(slots(a)).isEqualTo("b,decoder,left,theirs");
    a.resource.configure(dropping, false, TestNode.call());
    a.retainFor("b");
    assertThat(slots(a)).isEqualTo("b,theirs");
    assertThat(abandoned(a)).isEmpty();
  }

  @Test
  void aNodeThatJoinsAStandbyClusterDropsItsLogicalSlots() throws Exception {
    a.sql(
        "SELECT pg_create_logical_replication_slot(name, 'pgoutput') FROM unnest('{old,theirs}'::text[]) name");
    ignore("theirs");
    keepUntil(a, a, () -> a.look().slots().containsKey("old"));
    a.stop(StopMode.FAST);
    b.promote();
    a.cluster =
        "{\"standby_cluster\": {\"host\": \"127.0.0.1\", \"port\": %d}, %s"
            .formatted(b.port, a.cluster.substring(1));
    a.startFollowing(b);

    a.retainFor();
    awaitPasses();

    assertThat(logicalSlots(a)).isEqualTo("theirs");
  }

  @Test
  @ResourceLock(Resources.SYSTEM_ERR)
  void aReplicaWarnsOfACopyWhosePluginItDoesNotAllow() throws Exception {
    String newest = System.getenv("MATRIARCH_NEWEST_POSTGRES_BIN");
    assumeTrue(newest != null, "no recent PostgreSQL");
    TestNode primary = harness.node("primary").with(config -> config.binDir(Path.of(newest)));
    TestNode c = harness.node("c").with(config -> config.binDir(Path.of(newest)));
    primary.cluster = a.cluster;
    c.cluster = a.cluster;
    c.cloneFrom(primary.bootstrap());
    assumeTrue(c.ask("SELECT current_setting('output_plugin_libraries', true)") != null);
    c.sql("ALTER SYSTEM SET output_plugin_libraries = pgoutput");
    configure(FEED, primary, c);
    keepUntil(primary, c, () -> c.look().restartNeeded());
    restartForItsCopy(c, primary);
    PrintStream log = System.err;
    List<String> lines = new CopyOnWriteArrayList<>();
    System.setErr(
        new PrintStream(log, true) {
          @Override
          public void println(String line) {
            lines.add(line);
            log.println(line);
          }
        });
    try {
      primary.sql("CREATE TABLE t (x int); INSERT INTO t VALUES (1)");
      assertThat(consume(primary)).isEqualTo("1");
      keepUntil(
          primary,
          c,
          () -> primary.look().slots().get("feed").equals(c.look().slots().get("feed")));
    } finally {
      System.setErr(log);
    }
    assertThat(lines)
        .filteredOn(line -> line.contains("add test_decoding to output_plugin_libraries"))
        .hasSize(1);

    c.promote();
    assertThatThrownBy(() -> consume(c)).hasMessageContaining("output_plugin_libraries");
    c.sql("ALTER SYSTEM RESET output_plugin_libraries");
    c.sql("SELECT pg_reload_conf()");
    c.sql("INSERT INTO t VALUES (2)");
    await().ignoreExceptions().until(() -> "2".equals(consume(c)));
  }

  @Test
  void aReplicaThatJoinsAStandbyClusterDropsItsCopiesAndKeepsWhatAPersonMade() throws Exception {
    String newest = System.getenv("MATRIARCH_NEWEST_POSTGRES_BIN");
    assumeTrue(newest != null, "no PostgreSQL that decodes on a replica");
    TestNode remote = harness.node("remote").with(config -> config.binDir(Path.of(newest)));
    TestNode c = harness.node("c").with(config -> config.binDir(Path.of(newest)));
    remote.cluster = a.cluster;
    c.cluster = a.cluster;
    c.cloneFrom(remote.bootstrap());
    configure(FEED, remote, c);
    keepUntil(remote, c, () -> c.look().restartNeeded());
    restartForItsCopy(c, remote);
    createOnReplica(c, "mine", remote);
    String standby =
        "{\"standby_cluster\": {\"port\": %d}, %s".formatted(remote.port, c.cluster.substring(1));

    c.resource.configure(standby, false, TestNode.call());
    c.retainFor();
    awaitPasses();
    c.retainFor();
    awaitPasses();
    assertThat(logicalSlots(c)).isEqualTo("mine");

    createOnReplica(c, "feed", remote);
    c.adopt().configure(standby, false, TestNode.call());
    keepUntil(remote, c, () -> abandoned(c).equals(Set.of("feed", "mine")));
  }

  /** Lets the running round of slot work end first, because a stop would discard its copy. */
  private static void restartForItsCopy(TestNode replica, TestNode source) throws Exception {
    awaitPasses();
    replica.resource.restart(
        new StartRequest(Optional.empty(), Optional.of(source.asSource()), replica.cluster),
        new TestTask());
  }

  private static void awaitPasses() throws InterruptedException {
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().contains("postgres-logical-slots")) {
        thread.join(Duration.ofSeconds(60));
      }
    }
  }

  /** The replica waits for a record of the running transactions. */
  private static void createOnReplica(TestNode replica, String slot, TestNode primary)
      throws Exception {
    FutureTask<String> creation =
        new FutureTask<>(
            () ->
                replica.ask(
                    "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(slot)));
    new Thread(creation).start();
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> primary.ask("SELECT pg_log_standby_snapshot()") != null && creation.isDone());
    creation.get();
  }

  @Test
  void aNofailoverReplicaDropsAtOnceWhatNoCascadingReplicaNeeds() throws Exception {
    b.resource.configure(
        "{\"slots\": {\"archive\": null, \"mine\": null}}", false, TestNode.call());
    b.sql("SELECT pg_create_physical_replication_slot('mine', true)");
    Follower c = new Follower(NodeName.of("c"), OptionalLong.empty(), false, false);
    b.retainFor("a", "c", "away");
    b.retainFor(Set.of(c), Map.of("archive", 1L));
    assertThat(slots(b)).isEqualTo("a,archive,away,c,mine");

    b.resource.retainFor(
        new Retention(Set.of(c), Map.of(), List.of(), Set.of(NodeName.of("a"))), TestNode.call());

    assertThat(slots(b)).isEqualTo("away,c,mine");
  }

  /** The loops of the leader and of a replica that streams from b, which keeps no copies. */
  private void keepBehindB(TestNode replica, Callable<Boolean> condition) {
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> {
              if (condition.call()) {
                return true;
              }
              a.retainFor("b");
              replica.resource.retainFor(
                  new Retention(
                      follower(a), a.look().slots(), List.of(b.asSource(), a.asSource()), Set.of()),
                  TestNode.call());
              return false;
            });
  }

  private static Set<String> abandoned(TestNode node) {
    return Json.asObject(node.look().attributes().get("abandoned_slots")).orElseThrow().keySet();
  }

  private static String slots(TestNode node) throws Exception {
    return node.ask(
        "SELECT string_agg(slot_name, ',' ORDER BY slot_name) FROM pg_replication_slots");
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
              primary.retainFor(follower(replica), published);
              replica.retainFor(follower(primary), published);
              return false;
            });
  }

  private static Set<Follower> follower(TestNode node) {
    return Set.of(new Follower(NodeName.of(node.name), OptionalLong.empty(), false, false));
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
