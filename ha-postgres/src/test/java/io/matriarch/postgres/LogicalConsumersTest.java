package io.matriarch.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.Follower;
import io.matriarch.core.resource.StartRequest;
import io.matriarch.core.resource.StopMode;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.postgresql.PGConnection;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;

/** What the consumer of a logical slot gets while a standby lags, and after a failover. */
class LogicalConsumersTest {
  private static final String CLUSTER =
      """
      {"synchronous_mode": %s, "postgresql": {"parameters": {"wal_level": "logical"}}, "slots": {%s}}
      """;
  private static final String SLOT =
      "\"%s\": {\"database\": \"postgres\", \"plugin\": \"test_decoding\"}";
  private static final String FAILOVER_SLOTS =
      "SELECT string_agg(slot_name, ',') FROM pg_replication_slots WHERE failover";

  @RegisterExtension final PostgresHarness harness = new PostgresHarness();
  private final List<Connection> connections = new ArrayList<>();
  private TestNode a;
  private TestNode b;

  @AfterEach
  void disconnect() throws SQLException {
    for (Connection connection : connections) {
      connection.close();
    }
  }

  @Test
  void aConsumerThatIsAheadOfTheForkIsReportedAndSkipsNoNewCommit() throws Exception {
    nodes(false);
    b.cloneFrom(a.primary());
    copySlots(false, "ahead", "far", "level", "published", "unnamed");
    LogSequenceNumber fork = end(a);
    until(() -> b.look().replayed().orElseThrow() >= fork.asLong());
    b.stop(StopMode.FAST);
    a.sql("SELECT pg_logical_emit_message(true, 'test', repeat('lost', 10000))");
    LogSequenceNumber lost = end(a);
    a.sql("SELECT pg_replication_slot_advance('published', '" + lost.asString() + "')");
    Map<String, Long> published = a.look().slots();
    a.stop(StopMode.IMMEDIATE);
    b.startFollowing(a);
    b.retainFor(follower(a, false), published);

    b.promote();
    emit(b, "new");

    assertThat(next(consumer(b, "level", fork))).isEqualTo("new");
    assertThat(ahead(b)).isEqualTo(List.of("published"));
    assertThat(next(consumer(b, "ahead", lost))).isEqualTo("new");
    assertThat(ahead(b)).isEqualTo(List.of("ahead", "published"));

    PGReplicationStream unnamed = consumer(b, "unnamed", LogSequenceNumber.INVALID_LSN);
    assertThat(ahead(b)).isEqualTo(List.of("ahead", "published"));
    unnamed.setFlushedLSN(lost);
    unnamed.forceUpdateStatus();
    until(() -> ahead(b).equals(List.of("ahead", "published", "unnamed")));

    b.adopt();
    b.resource.configure(b.cluster, false, TestNode.call());
    b.look();
    consumer(b, "far", LogSequenceNumber.valueOf("1/0"));
    assertThat((List<?>) ahead(b)).map(String::valueOf).contains("far").doesNotContain("level");
  }

  @Test
  void aPromotionWithoutLogicalSlotsSkipsNoWal() throws Exception {
    nodes(false);
    b.cloneFrom(a.primary());
    a.stop(StopMode.FAST);
    b.promote();

    assertThat(end(b).asLong() - b.look().history().get(0).offset()).isLessThan(1 << 20);
  }

  @Test
  void fromPostgres17OnAConsumerGetsOnlyWhatTheSynchronousStandbyHas() throws Exception {
    String newest = System.getenv("MATRIARCH_NEWEST_POSTGRES_BIN");
    assumeTrue(newest != null, "no PostgreSQL 17 or newer");
    nodes(true);
    a.with(config -> config.binDir(Path.of(newest))).bootstrap();
    b.with(config -> config.binDir(Path.of(newest))).cloneFrom(a);
    copySlots(true, "feed");
    PGReplicationStream feed = consumer(a, "feed", LogSequenceNumber.INVALID_LSN);

    waitFor(a, "b");
    b.stop(StopMode.FAST);
    assertHeldBack(feed, "standby is away");
    b.startFollowing(a);
    assertThat(next(feed)).isEqualTo("standby is away");

    waitFor(a);
    assertHeldBack(feed, "strict");
    a.resource.waitFor(Optional.empty(), TestNode.call());
    assertThat(next(feed)).isEqualTo("strict");

    waitFor(a, "b");
    b.stop(StopMode.FAST);
    assertHeldBack(feed, "stopping");
    a.stop(StopMode.FAST);
    b.startFollowing(a);
    waitFor(b, "a");
    b.promote();
    assertThat(b.ask("SHOW synchronized_standby_slots")).isEqualTo("a");

    b.resource.configure(cluster(true, "feed", "beside_patroni"), false, TestNode.call());
    until(
        () -> {
          b.retainFor(follower(a, true), Map.of());
          return b.look().slots().containsKey("beside_patroni");
        });
    assertThat(b.ask(FAILOVER_SLOTS)).isEqualTo("feed");
  }

  @Test
  void aListedSlotThatIsInUseBecomesAFailoverSlotAndItsCopyIsNeverMissing() throws Exception {
    String newest = System.getenv("MATRIARCH_NEWEST_POSTGRES_BIN");
    assumeTrue(newest != null, "no PostgreSQL 17 or newer");
    nodes(true);
    a.with(config -> config.binDir(Path.of(newest))).bootstrap();
    b.with(config -> config.binDir(Path.of(newest))).cloneFrom(a);
    a.sql("SELECT pg_create_logical_replication_slot('old', 'test_decoding')");
    b.cluster = cluster(true, "old");
    b.resource.configure(b.cluster, false, TestNode.call());
    restartForCopy();
    assertThat(b.ask(FAILOVER_SLOTS)).isNullOrEmpty();
    consumer(a, "old", LogSequenceNumber.INVALID_LSN);

    a.cluster = b.cluster;
    a.resource.configure(a.cluster, false, TestNode.call());
    until(
        () -> {
          a.retainFor("b");
          return "old".equals(a.ask(FAILOVER_SLOTS));
        });

    b.adopt().configure(b.cluster, false, TestNode.call());
    restartForCopy(() -> assertThat(b.look().slots()).containsKey("old"));
    assertThat(b.ask(FAILOVER_SLOTS)).isEqualTo("old");
    PGReplicationStream feed = consumer(a, "old", LogSequenceNumber.INVALID_LSN);
    waitFor(a, "b");
    b.stop(StopMode.FAST);
    assertHeldBack(feed, "standby is away");
    b.startFollowing(a);
    assertThat(next(feed)).isEqualTo("standby is away");
  }

  private void restartForCopy(Runnable... meanwhile) throws Exception {
    until(
        () -> {
          b.retainFor(follower(a, false), Map.of("old", 0L));
          Stream.of(meanwhile).forEach(Runnable::run);
          return b.look().restartNeeded();
        });
    b.resource.restart(
        new StartRequest(Optional.empty(), Optional.of(a.asSource()), b.cluster), new TestTask());
  }

  private void assertHeldBack(PGReplicationStream feed, String message) throws Exception {
    emit(a, message);
    until(
        () ->
            a.ask(
                    "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'WaitForStandbyConfirmation'")
                .equals("1"));
    assertThat(pending(feed)).isEmpty();
  }

  private void nodes(boolean synchronous) {
    a = harness.node("a");
    b = harness.node("b");
    a.cluster = cluster(synchronous);
    b.cluster = a.cluster;
  }

  private static String cluster(boolean synchronous, String... slots) {
    return CLUSTER.formatted(
        synchronous, Stream.of(slots).map(SLOT::formatted).collect(Collectors.joining(",")));
  }

  /** Leaves the replica with a copy of each slot. */
  private void copySlots(boolean synchronous, String... names) throws Exception {
    for (TestNode node : List.of(a, b)) {
      node.cluster = cluster(synchronous, names);
      node.resource.configure(node.cluster, false, TestNode.call());
    }
    String count = String.valueOf(names.length);
    String slots = "SELECT count(confirmed_flush_lsn) FROM pg_replication_slots";
    until(
        () -> {
          a.retainFor("b");
          return a.ask(slots).equals(count);
        });
    LogSequenceNumber created = end(a);
    until(() -> b.look().replayed().orElseThrow() >= created.asLong());
    b.retainFor(follower(a, false), a.look().slots());
    until(() -> b.look().restartNeeded());
    b.resource.restart(
        new StartRequest(Optional.empty(), Optional.of(a.asSource()), b.cluster), new TestTask());
    assertThat(b.ask(slots)).isEqualTo(count);
  }

  private static Set<Follower> follower(TestNode node, boolean patroni) {
    return Set.of(new Follower(NodeName.of(node.name), OptionalLong.empty(), false, patroni));
  }

  private static void waitFor(TestNode node, String... standbys) throws Exception {
    node.resource.waitFor(
        Optional.of(new SyncStandbys(false, 1, SyncStandbys.names(List.of(standbys)))),
        TestNode.call());
  }

  private static Object ahead(TestNode node) {
    return node.look().attributes().get("logical_slots_ahead");
  }

  private static LogSequenceNumber end(TestNode primary) throws SQLException {
    return LogSequenceNumber.valueOf(primary.ask("SELECT pg_current_wal_flush_lsn()"));
  }

  private static void emit(TestNode primary, String message) throws SQLException {
    primary.sql(
        "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'test', '%s')"
            .formatted(message));
  }

  private PGReplicationStream consumer(TestNode node, String slot, LogSequenceNumber from)
      throws SQLException {
    Connection connection =
        DriverManager.getConnection(
            "jdbc:postgresql://127.0.0.1:%d/postgres?replication=database&assumeMinServerVersion=13&preferQueryMode=simple"
                .formatted(node.port),
            "postgres",
            "super-secret");
    connections.add(connection);
    return connection
        .unwrap(PGConnection.class)
        .getReplicationAPI()
        .replicationStream()
        .logical()
        .withSlotName(slot)
        .withStartPosition(from)
        .withAutomaticFlush(false)
        .start();
  }

  private static String next(PGReplicationStream stream) {
    return await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> pending(stream), Optional::isPresent)
        .orElseThrow();
  }

  /** The next message that has arrived, without the rows that begin and end transactions. */
  private static Optional<String> pending(PGReplicationStream stream) throws SQLException {
    for (ByteBuffer row = stream.readPending(); row != null; row = stream.readPending()) {
      String text = UTF_8.decode(row).toString();
      if (text.startsWith("message:")) {
        return Optional.of(text.replaceFirst(".*content:", ""));
      }
    }
    return Optional.empty();
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(Duration.ofSeconds(60)).until(condition);
  }
}
