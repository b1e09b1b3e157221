package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.matriarch.core.model.NodeName;
import io.matriarch.postgres.datasource.Failovers;
import io.matriarch.postgres.datasource.Failovers.Outcome;
import io.matriarch.postgres.datasource.LeaderDataSource;
import io.matriarch.postgres.datasource.OnUnknown;
import io.matriarch.postgres.datasource.RoutingDataSource;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.logging.Level;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.postgresql.PGConnection;

@DisplayName("An application that follows a leader who stays")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
// The data source uses the last known LSN of a server that needs over a second to answer.
@Tag("alone")
class LeaderDataSourceCalmTest {
  private ThreeNodes cluster;

  @BeforeAll
  void start() throws Exception {
    cluster = new ThreeNodes();
  }

  @AfterAll
  void end() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  @DisplayName("ends its connections when it loses the store, unless it is told to keep them")
  void silenceEndsConnections() throws Exception {
    Duration silence = Duration.ofSeconds(2);
    try (LeaderDataSource careful =
            cluster
                .dataSource()
                .every(Duration.ofMillis(500))
                .silence(silence)
                .loginTimeout(Duration.ofSeconds(1))
                .build();
        LeaderDataSource bold =
            cluster
                .dataSource()
                .every(Duration.ofMillis(500))
                .silence(silence)
                .onUnknown(OnUnknown.KEEP)
                .build();
        // A busy machine can need more than that login timeout for a first connection.
        Connection ends =
            await()
                .atMost(ThreeNodes.SOON)
                .ignoreExceptions()
                .until(careful::getConnection, open -> true);
        Connection stays = bold.getConnection()) {
      assertThat(ends.isValid(5)).isTrue();

      cluster.store().cut(NodeName.of("datasource"), true);
      await().atMost(ThreeNodes.SOON).until(() -> !ends.isValid(5));

      assertThatThrownBy(careful::getConnection)
          .isInstanceOf(SQLTransientConnectionException.class)
          .hasMessageContaining("no connection to the primary of orders within PT1S")
          .hasMessageContaining("the store does not answer");
      assertThat(stays.isValid(5)).isTrue();
      bold.getConnection().close();

      cluster.store().cut(NodeName.of("datasource"), false);
      await().atMost(ThreeNodes.SOON).ignoreExceptions().until(() -> isPrimary(careful));
    }
  }

  @Test
  @DisplayName("reads from replicas in turn, and from none that is too far behind")
  void laggingReplicasAreLeftOut() throws Exception {
    try (LeaderDataSource source =
        cluster.dataSource().every(Duration.ofMillis(300)).loginTimeout(ThreeNodes.SOON).build()) {
      DataSource replicas = source.replicas(100_000);
      await()
          .atMost(ThreeNodes.SOON)
          .until(() -> servers(replicas, 4).equals(Set.of("node2", "node3")));

      cluster.sql("node3", "SELECT pg_wal_replay_pause()");
      try (Connection old = connectionTo("node3", replicas)) {
        assertThatThrownBy(() -> write(old, 1))
            .isInstanceOf(SQLException.class)
            .hasMessageContaining("read-only");
        cluster.sql("node1", "INSERT INTO orders SELECT generate_series(1, 20000)");

        await().atMost(ThreeNodes.SOON).until(() -> !old.isValid(5));
        assertThat(servers(replicas, 6)).containsExactly("node2");
      }

      cluster.sql("node3", "SELECT pg_wal_replay_resume()");
      await().atMost(ThreeNodes.SOON).until(() -> servers(replicas, 4).contains("node3"));
    }
  }

  @Test
  @DisplayName("reads from the primary while no replica will do, and says why nobody would")
  void thePrimaryCanStandIn() throws Exception {
    try (LeaderDataSource source =
        cluster.dataSource().every(Duration.ofMillis(300)).loginTimeout(ThreeNodes.SOON).build()) {
      DataSource either = source.replicasOrPrimary(100_000);
      DataSource replicas = source.replicas(100_000);
      replicas.setLoginTimeout(2); // Only the call that must fail has little time.
      cluster.sql("node2", "SELECT pg_wal_replay_pause()");
      cluster.sql("node3", "SELECT pg_wal_replay_pause()");
      cluster.sql("node1", "INSERT INTO orders SELECT generate_series(30001, 50000)");

      await()
          .atMost(ThreeNodes.SOON)
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> replicas.getConnection().close())
                      .isInstanceOf(SQLTransientConnectionException.class)
                      .hasMessageContaining("no connection to a replica of orders within 100000")
                      .hasMessageContaining("the leader is node1 since "));
      // If the primary answers late, the lag is measured against its last published LSN.
      await()
          .atMost(ThreeNodes.SOON)
          .untilAsserted(() -> assertThat(servers(either, 3)).containsExactly("node1"));
      try (Connection connection = either.getConnection()) {
        assertThatThrownBy(() -> write(connection, 1)).hasMessageContaining("read-only");
      }
    } finally {
      cluster.sql("node2", "SELECT pg_wal_replay_resume()");
      cluster.sql("node3", "SELECT pg_wal_replay_resume()");
    }
  }

  @Test
  @DisplayName("does not wait for what will not come, and keeps secrets")
  void refusalsAreImmediate() throws Exception {
    LeaderDataSource source = cluster.dataSource().build();
    try (Connection given = source.getConnection()) {
      assertThatThrownBy(() -> source.getConnection("app", "a-guess").close())
          .isNotInstanceOf(SQLTransientConnectionException.class)
          .hasMessageContaining("password authentication failed")
          .hasMessageNotContaining("a-guess");
      assertThat(source).hasToString("LeaderDataSource[cluster=orders, user=app]");

      source.close();

      assertThat(given.isValid(5)).isFalse();
      assertThatThrownBy(source::getConnection).isInstanceOf(SQLTransientConnectionException.class);
    } finally {
      source.close();
    }
  }

  @Test
  @DisplayName("leaves a missing password to the driver")
  void thePasswordMayBeNull() {
    try (LeaderDataSource source =
        cluster.dataSource().user("app", null).loginTimeout(Duration.ofSeconds(1)).build()) {
      for (DataSource each : List.of(source, source.replicasOrPrimary(0))) {
        await()
            .atMost(ThreeNodes.SOON)
            .untilAsserted(
                () ->
                    assertThatThrownBy(() -> each.getConnection("app", null).close())
                        .isInstanceOf(SQLException.class)
                        .hasMessageContaining("no password was provided"));
      }
    }
  }

  @Test
  @DisplayName("knows whether a commit was under way when a connection failed")
  void failuresAreToldApart() throws Exception {
    LeaderDataSource source = cluster.dataSource().loginTimeout(ThreeNodes.SOON).build();
    try (source;
        Connection inTransaction = source.getConnection();
        Connection autoCommit = source.getConnection();
        Connection committing = source.getConnection();
        Connection committingInSql = source.getConnection();
        Connection ended = source.getConnection()) {
      for (Connection each : List.of(inTransaction, committing, committingInSql, ended)) {
        each.setAutoCommit(false);
        cluster.server(each);
      }
      for (Connection each : List.of(inTransaction, autoCommit, committing, committingInSql)) {
        int pid = ((PGConnection) each).getBackendPID();
        cluster.sql("node1", "SELECT pg_terminate_backend(" + pid + ")");
      }

      assertThat(outcome(() -> write(inTransaction, -1))).isEqualTo(Outcome.LOST);
      assertThat(outcome(inTransaction::rollback)).isEqualTo(Outcome.LOST);
      assertThat(outcome(() -> write(autoCommit, -2))).isEqualTo(Outcome.UNKNOWN);
      assertThat(outcome(committing::commit)).isEqualTo(Outcome.UNKNOWN);
      assertThat(outcome(committing::rollback)).isEqualTo(Outcome.UNKNOWN);
      assertThat(outcome(() -> committingInSql.prepareStatement("COMMIT").execute()))
          .isEqualTo(Outcome.UNKNOWN);

      closeEarly(source);
      assertThat(outcome(ended::commit)).as("a commit that was never sent").isEqualTo(Outcome.LOST);
      assertThat(outcome(source::getConnection)).isEqualTo(Outcome.LOST);
    }
  }

  @Test
  @DisplayName("sends read-only connections to a replica whenever one will do")
  void readersAreRouted() throws Exception {
    LeaderDataSource source =
        cluster.dataSource().every(Duration.ofMillis(100)).loginTimeout(ThreeNodes.SOON).build();
    try (RoutingDataSource routed = source.routing(100_000, LeaderDataSourceCalmTest::pool)) {
      DataSource either = source.replicasOrPrimary(100_000);
      awaitReplica(routed);
      assertThat(routed.readOwnWrites(() -> reader(routed))).isEqualTo("node1");

      try (Connection connection = routed.getConnection()) {
        connection.setAutoCommit(false);
        connection.setReadOnly(true);
        assertThat(cluster.server(connection)).isNotEqualTo("node1");
        assertThatThrownBy(() -> connection.setReadOnly(false)).hasMessageContaining("middle");
        assertThat(cluster.server(connection)).isNotEqualTo("node1");
        connection.commit();
        connection.setReadOnly(false);
        write(connection, -3);
        connection.rollback();
        connection.setReadOnly(true);
        assertThat(cluster.server(connection)).isEqualTo("node1");
      }
      assertThat(cluster.ids("node1")).doesNotContain(-3L);

      cluster.sql("node2", "SELECT pg_wal_replay_pause()");
      cluster.sql("node3", "SELECT pg_wal_replay_pause()");
      cluster.sql("node1", "INSERT INTO orders SELECT generate_series(60001, 65000)");
      await()
          .atMost(ThreeNodes.SOON)
          .until(() -> reader(routed).equals("node1") && reader(either).equals("node1"));
      try (Connection standIn = either.getConnection();
          Connection pinned = either.getConnection()) {
        pinned.createStatement().execute("SELECT pg_advisory_lock(1)");
        assertThat(standIn.isValid(30)).isTrue();
        cluster.sql("node2", "SELECT pg_wal_replay_resume()");

        await().atMost(ThreeNodes.SOON).until(() -> reader(routed).equals("node2"));
        await().atMost(ThreeNodes.SOON).until(() -> !standIn.isValid(30));
        assertThat(cluster.server(standIn)).isEqualTo("node2");
        assertThat(cluster.server(pinned)).isEqualTo("node1");
      }
    } finally {
      cluster.sql("node2", "SELECT pg_wal_replay_resume()");
      cluster.sql("node3", "SELECT pg_wal_replay_resume()");
    }
  }

  @Test
  @DisplayName("has one session on both sides, and leaves nothing of it in the pools")
  void aRoutedConnectionIsOneSession() throws Exception {
    cluster.sql(
        "node1", "CREATE ROLE clerk; GRANT clerk TO app; CREATE SCHEMA tenant AUTHORIZATION clerk");
    String state =
        "SELECT concat(current_user, ' ', current_schema, current_setting('app.x', true),"
            + " (SELECT ' locked' FROM pg_locks WHERE objid = 7 AND pid = pg_backend_pid()))";
    try (RoutingDataSource routed = routing()) {
      await().atMost(ThreeNodes.SOON).until(cluster::allHaveAll);
      try (Connection connection = routed.getConnection()) {
        connection.setSchema("tenant");
        connection.setHoldability(ResultSet.HOLD_CURSORS_OVER_COMMIT);
        connection.setReadOnly(true);
        connection.createStatement().execute("SET ROLE clerk; SET app.x = 1");
        assertThat(cluster.server(connection)).isNotEqualTo("node1");
        assertThat(ask(connection, state)).isEqualTo("clerk tenant1");
        connection.setReadOnly(false);
        assertThat(cluster.server(connection)).isEqualTo("node1");
        assertThat(ask(connection, state)).isEqualTo("clerk tenant1");
      }
      try (Connection connection = routed.getConnection()) {
        assertThat(connection.getHoldability()).isEqualTo(ResultSet.CLOSE_CURSORS_AT_COMMIT);
        assertThat(ask(connection, state)).isEqualTo("app public");
      }
      awaitReplica(routed);
      try (Connection connection = routed.getConnection()) {
        connection.setReadOnly(true);
        assertThat(ask(connection, state)).isEqualTo("app public");
        ask(connection, "SELECT pg_advisory_lock(7)");
        connection.setReadOnly(false);
        assertThatThrownBy(connection::createStatement).hasMessageContaining("advisory lock");
      }
      try (Connection connection = routed.getConnection()) {
        connection.setReadOnly(true);
        assertThat(ask(connection, state)).isEqualTo("app public");
      }
    }
  }

  @Test
  @DisplayName("adds no round trip to a loan, or one for the reset and the LSN if it routes")
  void roundTripsOfALoan() throws Exception {
    try (LeaderDataSource source = cluster.dataSource().loginTimeout(ThreeNodes.SOON).build();
        HikariDataSource pooled = pool(source);
        RoutingDataSource routed = source.routing(1L << 30, LeaderDataSourceCalmTest::pool)) {
      for (boolean commits : List.of(false, true)) {
        int own = commits ? 2 : 1;
        assertThat(roundTripsOfTenLoans(pooled, commits)).isEqualTo(10 * own);
        assertThat(roundTripsOfTenLoans(routed, commits)).isEqualTo(10 * (own + 1));
      }
    }
  }

  /** Counts the driver's Sync messages, without the first loan and the pool's validations. */
  private static int roundTripsOfTenLoans(DataSource source, boolean commits) throws SQLException {
    Thread caller = Thread.currentThread();
    AtomicInteger syncs = new AtomicInteger();
    Logger driver = Logger.getLogger("org.postgresql.core.v3.QueryExecutorImpl");
    driver.setFilter(
        record -> {
          if (caller.equals(Thread.currentThread())
              && " FE=> Sync".equals(record.getMessage())
              && StackWalker.getInstance()
                  .walk(frames -> frames.noneMatch(f -> f.getMethodName().equals("isValid")))) {
            syncs.incrementAndGet();
          }
          return false;
        });
    try {
      for (int loan = 0; loan <= 10; loan++) {
        try (Connection connection = source.getConnection()) {
          connection.setAutoCommit(!commits);
          if (commits) {
            ask(connection, "SELECT txid_current()");
            connection.commit();
          } else {
            ask(connection, "SELECT count(*) FROM orders");
          }
        }
        driver.setLevel(Level.FINEST);
      }
      return syncs.get();
    } finally {
      driver.setLevel(null);
      driver.setFilter(null);
    }
  }

  @Test
  @DisplayName("resets a session just as well after the driver has prepared the reset")
  void aPreparedResetLeavesNothing() throws Exception {
    cluster.sql(
        "node1",
        """
        CREATE ROLE guest; GRANT guest TO app;
        CREATE FUNCTION litter() RETURNS text LANGUAGE plpgsql AS $$ BEGIN
          CREATE TEMP TABLE cart (); LISTEN news; PERFORM pg_advisory_lock(8);
          SET app.guest = 1; SET lock_timeout = '1h'; SET ROLE guest; RETURN '';
        END $$
        """);
    String state =
        "SELECT concat(current_user, ' ', current_setting('lock_timeout'), to_regclass('cart'),"
            + " current_setting('app.guest', true), (SELECT pg_listening_channels()),"
            + " (SELECT objid FROM pg_locks WHERE objid = 8 AND pid = pg_backend_pid()),"
            + " (SELECT name FROM pg_prepared_statements WHERE from_sql), ' ', pg_backend_pid())";
    UnaryOperator<DataSource> pools =
        source -> {
          HikariDataSource pool = pool(source);
          pool.setConnectionInitSql("SET lock_timeout = '2h'");
          return pool;
        };
    try (RoutingDataSource routed = routing(pools)) {
      Set<String> states = new TreeSet<>();
      for (int loan = 0; loan < 20; loan++) {
        try (Connection connection = routed.getConnection()) {
          states.add(ask(connection, state));
          ask(connection, "SELECT litter()");
          if (loan == 10) {
            String prepared = "pg_prepared_statements WHERE statement ~ 'unlock[_]all'";
            assertThat(ask(connection, "SELECT count(*) FROM " + prepared)).isEqualTo("1");
            connection.createStatement().execute("PREPARE own AS SELECT 1");
          }
        }
      }
      assertThat(states).singleElement().asString().matches("app 2h \\d+");
    }
  }

  @Test
  @DisplayName("reads from the primary after a reset that has failed to learn the LSN")
  void aFailedResetLeavesTheLsnUnknown() throws Exception {
    try (RoutingDataSource routed = routing()) {
      replay("pause");
      try (Connection connection = routed.getConnection()) {
        write(connection, -7000);
        String session = ask(connection, "SELECT pg_backend_pid()");
        cluster.sql("node1", "SELECT pg_terminate_backend(" + session + ")");
      }
      assertThat(reader(routed)).isEqualTo("node1");
    } finally {
      replay("resume");
    }
  }

  @Test
  @DisplayName("keeps on both sides what a function has set for the pool")
  void thePoolsSetUpIsNotReset() throws Exception {
    cluster.sql(
        "node1",
        "CREATE FUNCTION set_up() RETURNS text LANGUAGE sql"
            + " AS $$ SELECT set_config('app.region', 'north', false) $$");
    await().atMost(ThreeNodes.SOON).until(cluster::allHaveAll);
    UnaryOperator<DataSource> pools =
        source -> {
          HikariDataSource pool = pool(source);
          pool.setConnectionInitSql("SELECT set_up()");
          return pool;
        };
    try (RoutingDataSource routed = routing(pools);
        Connection connection = routed.getConnection()) {
      for (boolean readOnly : List.of(true, false)) {
        connection.setReadOnly(readOnly);
        assertThat(ask(connection, "SHOW app.region")).isEqualTo("north");
      }
    }
  }

  @Test
  @DisplayName("takes a tenant with a computed name to the primary, or fails where it is read")
  void aComputedTenantIsNotLostInSilence() throws Exception {
    cluster.sql(
        "node1",
        """
        CREATE SCHEMA desk AUTHORIZATION app; SET ROLE app; SET search_path = desk;
        CREATE FUNCTION note(k text, v text) RETURNS text LANGUAGE sql
          AS $$ SELECT set_config('desk.' || k, v, false) $$;
        CREATE FUNCTION recall(k text) RETURNS text LANGUAGE sql
          AS $$ SELECT current_setting('desk.' || k, true) $$;
        CREATE FUNCTION enter() RETURNS bigint LANGUAGE sql AS $$
          SELECT count(desk.note(k, k)) FROM unnest('{tenant,clérk,shop,till,floor}'::text[]) k $$;
        CREATE FUNCTION shop() RETURNS text LANGUAGE plpgsql
          AS $$ BEGIN RETURN current_setting('desk.shop', true); END $$;
        CREATE TABLE bill (tenant text, clerk text DEFAULT current_setting('desk.clérk', true));
        INSERT INTO bill VALUES ('tenant', 'nobody');
        ALTER TABLE bill ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
        CREATE POLICY own ON bill USING (tenant = current_setting('desk.tenant', true));
        CREATE VIEW till AS SELECT current_setting('desk.till', true);
        CREATE TABLE visit (floor text DEFAULT recall('floor'));
        RESET ROLE
        """);
    await().atMost(ThreeNodes.SOON).until(cluster::allHaveAll);
    String update = "UPDATE desk.bill SET clerk = DEFAULT RETURNING clerk";
    List<String> unknown =
        List.of(
            "SELECT current_setting('desk.floor', true)",
            "SELECT current_setting('desk.' || 'floor', true)",
            "INSERT INTO desk.visit DEFAULT VALUES RETURNING floor");
    try (RoutingDataSource routed = routing()) {
      try (Connection connection = routed.getConnection()) {
        connection.setReadOnly(true);
        assertThat(ask(connection, "SELECT pg_is_in_recovery(), desk.enter()")).isEqualTo("t");
        connection.setReadOnly(false);
        assertThat(ask(connection, update)).isEqualTo("clérk");
        assertThat(ask(connection, "SELECT desk.shop() || (TABLE desk.till)"))
            .isEqualTo("shoptill");
        for (String sql : unknown) {
          assertThatThrownBy(() -> ask(connection, sql)).hasMessageContaining("function note");
        }
        ask(connection, "SELECT set_config('desk.floor', 'floor', false)");
        assertThat(ask(connection, unknown.get(0))).isEqualTo("floor");
      }
      try (Connection next = routed.getConnection()) {
        assertThat(ask(next, "SELECT count(*) FROM desk.bill")).isEqualTo("0");
        assertThat(ask(next, "SELECT desk.recall('floor')")).isNullOrEmpty();
      }
    }

    UnaryOperator<DataSource> pools =
        source -> {
          HikariDataSource pool = pool(source);
          pool.setMaximumPoolSize(1);
          pool.setConnectionInitSql("SELECT desk.enter()");
          return pool;
        };
    try (RoutingDataSource routed = routing(pools)) {
      try (Connection first = routed.getConnection()) {
        assertThat(ask(first, update)).isEqualTo("clérk");
      }
      try (Connection afterReset = routed.getConnection()) {
        assertThat(ask(afterReset, update)).isEqualTo("clérk");
        assertThatThrownBy(() -> ask(afterReset, unknown.get(0)))
            .hasMessageContaining("desk.floor");
      }
    }
    // Dead rows would otherwise be pruned under the snapshot of another test's reader.
    cluster.sql("node1", "VACUUM");
  }

  @Test
  @DisplayName("changes sides after dynamic SQL that sets nothing, and fails if it was given a SET")
  void dynamicSqlIsNoSetter() throws Exception {
    cluster.sql("node1", "CREATE DATABASE plain OWNER app");
    LeaderDataSource source =
        cluster.dataSource().database("plain").loginTimeout(ThreeNodes.SOON).build();
    try (Connection owner = source.getConnection();
        Statement statement = owner.createStatement()) {
      statement.execute(
          """
          CREATE TABLE item AS SELECT 1 AS n;
          CREATE FUNCTION search(col text) RETURNS SETOF int LANGUAGE plpgsql
            AS $$ BEGIN RETURN QUERY EXECUTE format('SELECT %I FROM item', col); END $$;
          CREATE FUNCTION run(sql text) RETURNS int LANGUAGE plpgsql
            AS $$ BEGIN EXECUTE sql; RETURN 1; END $$;
          CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            EXECUTE 'SELECT ' || current_setting('server_version_num'); RETURN NEW; END $$;
          CREATE TRIGGER keep BEFORE UPDATE ON item FOR EACH ROW EXECUTE FUNCTION keep()
          """);
    }
    await().atMost(ThreeNodes.SOON).until(cluster::allHaveAll);
    try (RoutingDataSource routed = source.routing(1L << 30, LeaderDataSourceCalmTest::pool)) {
      awaitReplica(routed);
      try (Connection connection = routed.getConnection()) {
        connection.setReadOnly(true);
        assertThat(ask(connection, "SELECT pg_is_in_recovery(), search('n')")).isEqualTo("t");
        connection.setReadOnly(false);
        assertThat(ask(connection, "UPDATE item SET n = 2 RETURNING n")).isEqualTo("2");
        assertThat(ask(connection, "SELECT current_setting('app.none', true)")).isNull();
      }
      awaitReplica(routed);
      try (Connection connection = routed.getConnection()) {
        connection.setReadOnly(true);
        assertThat(ask(connection, "SELECT pg_is_in_recovery(), run('SET app.x = 1')"))
            .isEqualTo("t");
        connection.setReadOnly(false);
        assertThat(ask(connection, "UPDATE item SET n = 3 RETURNING n")).isEqualTo("3");
        assertThatThrownBy(() -> ask(connection, "SELECT current_setting('app.x', true)"))
            .hasMessageContaining("function run");
      }
    }
  }

  @Test
  @DisplayName("leaves each server the settings of its own configuration")
  void aServersSettingStays() throws Exception {
    for (String node : List.of("node1", "node2", "node3")) {
      try (Connection admin = cluster.connect(node);
          Statement statement = admin.createStatement()) {
        statement.execute("SET site.node = ''"); // ALTER SYSTEM takes only a known name.
        statement.execute("ALTER SYSTEM SET site.node = " + node);
        statement.execute("RESET site.node; SELECT pg_reload_conf()");
        await().atMost(ThreeNodes.SOON).until(() -> ask(admin, "SHOW site.node").equals(node));
      }
    }
    cluster.sql(
        "node1",
        """
        CREATE TABLE origin (node text DEFAULT current_setting('site.node'));
        GRANT ALL ON origin TO app;
        CREATE FUNCTION mark(k text) RETURNS text LANGUAGE sql
          AS $$ SELECT set_config('site.' || k, 'mine', false) $$;
        CREATE FUNCTION visit(k text) RETURNS text LANGUAGE sql AS 'SELECT mark(k)'
        """);
    await().atMost(ThreeNodes.SOON).until(cluster::allHaveAll);
    try (RoutingDataSource routed = routing()) {
      for (String read : List.of("count(*) FROM origin", "visit('other')", "visit('node')")) {
        awaitReplica(routed);
        try (Connection connection = routed.getConnection()) {
          connection.setReadOnly(true);
          assertThat(ask(connection, "SELECT pg_is_in_recovery(), " + read)).isEqualTo("t");
          connection.setReadOnly(false);
          assertThat(ask(connection, "INSERT INTO origin DEFAULT VALUES RETURNING node"))
              .as(read)
              .isEqualTo(read.equals("visit('node')") ? "mine" : "node1");
        }
      }
    }
  }

  @Test
  @DisplayName("gives no borrower the tenant that a wrapper around the pool has set for another")
  void aWrappersTenantIsNotRestored() throws Exception {
    AtomicReference<String> tenant = new AtomicReference<>("pg_catalog");
    UnaryOperator<DataSource> pools =
        source -> {
          HikariDataSource pool = pool(source);
          pool.setSchema("public");
          return Wrapper.around(
              pool,
              connection -> {
                if (tenant.get() != null) {
                  connection.setSchema(tenant.get());
                }
              });
        };
    try (RoutingDataSource routed = routing(pools)) {
      for (String next : Arrays.asList("pg_catalog", null, null)) {
        tenant.set(next);
        try (Connection connection = routed.getConnection()) {
          assertThat(connection.getSchema()).isEqualTo(next == null ? "public" : next);
          connection.createStatement().execute("SET work_mem = '7MB'");
        }
      }
    }
  }

  @Test
  @DisplayName("reads a thread's own writes from the primary until a replica has them")
  void aThreadReadsItsOwnWrites() throws Exception {
    try (RoutingDataSource routed = routing()) {
      cluster.sql("node2", "SELECT pg_wal_replay_pause()");
      cluster.sql("node3", "SELECT pg_wal_replay_pause()");
      try (Connection connection = routed.getConnection()) {
        write(connection, -7);
      }
      assertThat(reader(routed)).isEqualTo("node1");
      FutureTask<String> other = new FutureTask<>(() -> reader(routed));
      new Thread(other).start();
      assertThat(other.get(30, TimeUnit.SECONDS)).isNotEqualTo("node1");

      cluster.sql("node2", "SELECT pg_wal_replay_resume()");
      cluster.sql("node3", "SELECT pg_wal_replay_resume()");
      awaitReplica(routed);
    } finally {
      cluster.sql("node2", "SELECT pg_wal_replay_resume()");
      cluster.sql("node3", "SELECT pg_wal_replay_resume()");
    }
  }

  @Test
  @DisplayName("asks the servers for the lag, and lets a running transaction finish")
  void lagIsMeasured() throws Exception {
    await().atMost(ThreeNodes.SOON).until(cluster::allHaveAll);
    LeaderDataSource source =
        cluster.dataSource().onUnknown(OnUnknown.KEEP).loginTimeout(ThreeNodes.SOON).build();
    try (RoutingDataSource routed = source.routing(100_000, LeaderDataSourceCalmTest::pool);
        Connection held = routed.getConnection()) {
      awaitReplica(routed);
      held.setReadOnly(true);
      held.setAutoCommit(false);
      String slow = cluster.server(held);
      PreparedStatement last = held.prepareStatement("SELECT FROM orders WHERE id = ANY (?)");
      cluster.store().cut(NodeName.of("datasource"), true); // No published position arrives.
      cluster.sql(slow, "SELECT pg_wal_replay_pause()");
      cluster.sql("node1", "INSERT INTO orders VALUES (70000)");
      cluster.sql("node1", "INSERT INTO orders SELECT generate_series(70001, 75000)");

      await()
          .during(Duration.ofMillis(300))
          .atMost(ThreeNodes.SOON)
          .until(() -> held.isValid(30) && cluster.server(held).equals(slow));
      held.commit();

      last.setObject(1, new long[] {70000});
      assertThat(last.executeQuery().next()).isTrue();
      assertThat(cluster.server(held)).isNotEqualTo(slow);
    } finally {
      cluster.store().cut(NodeName.of("datasource"), false);
      replay("resume");
    }
  }

  @Test
  @DisplayName("shows an outer reader what an inner transaction has written, or fails")
  void nestedWritesAreSeen() throws Exception {
    try (RoutingDataSource routed = routing();
        Connection outer = routed.getConnection()) {
      outer.setReadOnly(true);
      outer.setAutoCommit(false);
      PreparedStatement find = outer.prepareStatement("SELECT FROM orders WHERE id = ?");
      String replica = cluster.server(outer);
      replay("pause");
      try (Connection inner = routed.getConnection()) {
        write(inner, -20);
      }
      find.setLong(1, -20);
      assertThatThrownBy(find::executeQuery).hasMessageContaining(replica + " has not replayed");
      replay("resume");
      assertThat(find.executeQuery().next()).isTrue();

      cluster.sql("node1", "SET synchronous_commit = off; INSERT INTO orders VALUES (-21)");
      find.setLong(1, -21);
      assertThat(routed.readOwnWrites(find::executeQuery).next()).isTrue();

      outer.commit();
      replay("pause");
      try (Connection inner = routed.getConnection()) {
        write(inner, -22);
        find.setLong(1, -22);
        assertThat(find.executeQuery().next()).as("between transactions").isTrue();
      }
    } finally {
      replay("resume");
    }
  }

  @Test
  @DisplayName("changes sides whatever its columns are called, with what a function has set")
  void namesAreNoObstacle() throws Exception {
    cluster.sql(
        "node1",
        """
        CREATE FUNCTION archive() RETURNS int LANGUAGE plpgsql
          AS $$ BEGIN EXECUTE 'SET app.shelf = 3'; RETURN 1; END $$;
        CREATE FUNCTION report() RETURNS int LANGUAGE plpgsql
          AS $$ BEGIN EXECUTE 'SELECT archive()'; RETURN 1; END $$;
        CREATE UNLOGGED TABLE draft ()
        """);
    await().atMost(ThreeNodes.SOON).until(cluster::allHaveAll);
    try (RoutingDataSource routed = routing();
        Connection connection = routed.getConnection();
        Connection next = routed.getConnection()) {
      connection.setReadOnly(true);
      assertThat(ask(connection, "SELECT pg_is_in_recovery() AS archive, report() AS draft"))
          .isEqualTo("t");
      connection.setReadOnly(false);
      Statement onPrimary = connection.createStatement();
      next.setReadOnly(true);
      assertThat(ask(next, "SHOW app.shelf")).isEmpty();
      onPrimary.execute("INSERT INTO orders VALUES (-30)");
      assertThat(ask(connection, "SHOW app.shelf")).isEqualTo("3");
    }
  }

  @Test
  @DisplayName("takes an array along when it leaves a replica")
  void leavesWithAnArray() throws Exception {
    cluster.sql("node1", "CREATE TYPE mood AS ENUM ('calm')");
    try (LeaderDataSource source = cluster.dataSource().build();
        Connection reader = onReplica(source.replicasOrPrimary(100_000))) {
      PreparedStatement find = reader.prepareStatement("SELECT ?::mood[]");
      Array moods = reader.createArrayOf("mood", new String[] {"calm"});
      fallBehind();

      find.setArray(1, moods);
      assertThat(find.executeQuery().next()).isTrue();
    } finally {
      replay("resume");
    }
  }

  @Test
  @DisplayName("measures the lag also if metadata begins the transaction")
  void leavesBeforeMetadata() throws Exception {
    try (LeaderDataSource source = cluster.dataSource().build();
        Connection reader = onReplica(source.replicasOrPrimary(100_000))) {
      reader.setAutoCommit(false);
      fallBehind();

      reader.getMetaData().getTables(null, null, "orders", null).close();
      assertThat(cluster.server(reader)).isEqualTo("node1");
    } finally {
      replay("resume");
    }
  }

  @Test
  @DisplayName("measures the lag again when a primary that refused it is back")
  void leavesAfterAnOldRefusal() throws Exception {
    try (LeaderDataSource source = cluster.dataSource().onUnknown(OnUnknown.KEEP).build();
        Connection reader = onReplica(source.replicasOrPrimary(100_000))) {
      cluster.store().cut(NodeName.of("datasource"), true); // No published position arrives.
      cluster.sql("node1", "ALTER ROLE app CONNECTION LIMIT 0");
      cluster.sql(
          "node1", "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'app'");
      await().during(Duration.ofMillis(300)).until(() -> reader.isValid(30));
      cluster.sql("node1", "ALTER ROLE app CONNECTION LIMIT -1");
      fallBehind();

      assertThat(cluster.server(reader)).isEqualTo("node1");
    } finally {
      cluster.sql("node1", "ALTER ROLE app CONNECTION LIMIT -1");
      cluster.store().cut(NodeName.of("datasource"), false);
      replay("resume");
    }
  }

  private Connection onReplica(DataSource source) throws SQLException {
    await().atMost(ThreeNodes.SOON).until(cluster::allHaveAll);
    Connection connection = source.getConnection();
    await().atMost(ThreeNodes.SOON).until(() -> !cluster.server(connection).equals("node1"));
    return connection;
  }

  /** The replicas stay behind for longer than the data source keeps an answer or a failure. */
  private void fallBehind() throws SQLException {
    replay("pause");
    for (int i = 0; i < 2; i++) {
      cluster.sql("node1", "SELECT pg_logical_emit_message(true, '', repeat('x', 200000))");
    }
    await().during(Duration.ofSeconds(1)).until(() -> !cluster.allHaveAll());
  }

  private void replay(String order) throws SQLException {
    for (String replica : List.of("node2", "node3")) {
      cluster.sql(replica, "SELECT pg_wal_replay_" + order + "()");
    }
  }

  private RoutingDataSource routing() {
    return routing(LeaderDataSourceCalmTest::pool);
  }

  private RoutingDataSource routing(UnaryOperator<DataSource> pools) {
    RoutingDataSource routed =
        cluster.dataSource().loginTimeout(ThreeNodes.SOON).build().routing(1L << 30, pools);
    awaitReplica(routed);
    return routed;
  }

  /** Asks on this thread: another one would not have to see this one's writes. */
  private void awaitReplica(RoutingDataSource routed) {
    await().pollInSameThread().atMost(ThreeNodes.SOON).until(() -> !reader(routed).equals("node1"));
  }

  private static String ask(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(sql)) {
      row.next();
      return row.getString(1);
    }
  }

  @Test
  @DisplayName("asks a supplier for the password at each attempt")
  void thePasswordMayChange() throws Exception {
    Queue<String> passwords = new ConcurrentLinkedQueue<>(List.of("expired", "app-secret"));
    try (LeaderDataSource source =
        cluster
            .dataSource()
            .passwordFrom(passwords::remove)
            .loginTimeout(ThreeNodes.SOON)
            .build()) {
      assertThatThrownBy(source::getConnection).hasMessageContaining("authentication failed");
      assertThat(isPrimary(source)).isTrue();

      source.setLoginTimeout(1);
      assertThatThrownBy(source::getConnection)
          .hasMessageContaining("the password supplier failed");
    }
  }

  private static HikariDataSource pool(DataSource source) {
    HikariDataSource pool = new HikariDataSource();
    pool.setDataSource(source);
    pool.setMaximumPoolSize(1);
    pool.setInitializationFailTimeout(-1);
    return pool;
  }

  private String reader(DataSource source) throws SQLException {
    try (Connection connection = source.getConnection()) {
      connection.setReadOnly(true);
      return cluster.server(connection);
    }
  }

  private static void closeEarly(LeaderDataSource source) {
    source.close();
  }

  private static Outcome outcome(ThrowingCallable call) {
    return Failovers.outcome(catchThrowable(call));
  }

  private Set<String> servers(DataSource source, int times) throws SQLException {
    Set<String> servers = new TreeSet<>();
    for (int i = 0; i < times; i++) {
      try (Connection connection = source.getConnection()) {
        servers.add(cluster.server(connection));
      }
    }
    return servers;
  }

  private Connection connectionTo(String name, DataSource source) throws SQLException {
    while (true) {
      Connection connection = source.getConnection();
      if (cluster.server(connection).equals(name)) {
        return connection;
      }
      connection.close();
    }
  }

  private static boolean isPrimary(DataSource source) throws SQLException {
    try (Connection connection = source.getConnection()) {
      return connection.isValid(5);
    }
  }

  private static void write(Connection connection, long id) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("INSERT INTO orders VALUES (" + id + ")");
    }
  }
}
