package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.matriarch.postgres.datasource.Failovers;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import javax.sql.DataSource;

/**
 * Makes the same seeded calls on a data source and on a plain connection to the primary. Each
 * borrowing is compared with a new plain session, which gets only the calls that have succeeded.
 */
final class RandomCalls {
  static final String SCHEMA =
      """
      CREATE SCHEMA north AUTHORIZATION clerk; CREATE TABLE north.item (id int, origin text);
      CREATE SCHEMA south AUTHORIZATION clerk; CREATE TABLE south.item (LIKE north.item);
      GRANT ALL ON north.item, south.item TO clerk; GRANT USAGE ON SCHEMA odd TO clerk;
      DROP TABLE odd.audited
      """;

  private static final int BORROWINGS = 40;

  // A custom setting is null at first and empty after a reset, also in a plain pool.
  private static final String STATE =
      """
      concat_ws(' ', current_user, current_schema, current_setting('work_mem'),
        current_setting('transaction_isolation'), current_setting('application_name'),
        (SELECT string_agg(n || '=' || current_setting('app.' || n, true), ',')
           FROM unnest('{a,b,c,region,tenant}'::text[]) n WHERE current_setting('app.' || n, true) <> ''),
        (SELECT count(*) FROM pg_locks WHERE objid = 7 AND pid = pg_backend_pid()),
        (SELECT count(*) FROM pg_prepared_statements WHERE from_sql), to_regclass('pg_temp.basket'))
      """;

  private static final List<String> STATEMENTS =
      List.of(
          "SET ROLE clerk",
          "RESET ROLE",
          "SET work_mem = '7MB'",
          "RESET work_mem",
          "SET search_path = south",
          "SET app.tenant = 'x'",
          "SELECT set_config('app.tenant', 'y', true)",
          "SELECT public.enter('north')",
          "SELECT odd.put('app.a')",
          "SELECT odd.dynamic()",
          "TABLE odd.setting",
          "SELECT pg_advisory_lock_shared(7)",
          "PREPARE p AS SELECT 1",
          "SELECT 1 / 0");

  /** A planned change of the primary. */
  interface Change {
    void make() throws Exception;
  }

  private interface Step {
    Object on(Connection connection) throws SQLException;
  }

  private interface Setter {
    void on(Connection connection) throws SQLException;
  }

  private record Call(String text, Step step) {}

  private final long seed;
  private final Random random;
  private final Callable<Connection> superuser;
  private boolean autoCommit;
  private boolean readOnly;
  private boolean inTransaction;

  RandomCalls(long seed, Callable<Connection> superuser) {
    this.seed = seed;
    this.random = new Random(seed);
    this.superuser = superuser;
  }

  static DataSource pool(DataSource source) {
    HikariDataSource pool = new HikariDataSource();
    pool.setDataSource(source);
    pool.setMaximumPoolSize(1);
    pool.setInitializationFailTimeout(-1);
    pool.setConnectionTimeout(5000);
    pool.setConnectionInitSql("SET search_path = north");
    return pool;
  }

  void check(DataSource routed, Change change) throws Exception {
    List<List<Call>> made = new ArrayList<>();
    List<List<Object>> results = new ArrayList<>();
    for (int i = 0; i < BORROWINGS; i++) {
      made.add(new ArrayList<>());
      results.add(new ArrayList<>());
      borrow(routed, i > 0 && i % 5 == 0 ? change : null, made.get(i), results.get(i));
    }
    String rows = takeRows();

    for (int i = 0; i < BORROWINGS; i++) {
      List<Object> expected = new ArrayList<>();
      try (Connection plain = superuser.call()) {
        sql(plain, "SET SESSION AUTHORIZATION app; SET search_path = north");
        for (Call call : made.get(i)) {
          try {
            expected.add(call.step.on(plain));
          } catch (SQLException e) {
            expected.add(e.getSQLState());
          }
        }
      }
      assertThat(results.get(i))
          .as("seed %d, borrowing %d: %s", seed, i, made.get(i).stream().map(Call::text).toList())
          .isEqualTo(expected);
    }
    assertThat(rows).as("the rows of seed %d", seed).isEqualTo(takeRows());
  }

  private void borrow(DataSource routed, Change change, List<Call> made, List<Object> results)
      throws Exception {
    autoCommit = true;
    readOnly = false;
    inTransaction = false;
    int changeAt = change == null ? -1 : random.nextInt(10);
    boolean certain = true;
    try (Connection connection = routed.getConnection()) {
      for (int i = 0; i < 16; i++) {
        if (changeAt >= 0 && i >= changeAt && !inTransaction) {
          change.make();
          changeAt = -1;
        }
        Call call = i == 0 ? readOnly() : next();
        Object result;
        try {
          result = call.step.on(connection);
        } catch (SQLException e) {
          Failovers.Outcome outcome = Failovers.outcome(e);
          if (outcome != Failovers.Outcome.UNRELATED || "55000".equals(e.getSQLState())) {
            // The plain session ends here too, so the rows show whether nothing more was committed.
            assertThat(certain).as("seed %d: %s after %s", seed, e, made).isFalse();
            assertThat(e.getMessage())
                .containsPattern("cannot (go on elsewhere|change between).*: it ");
            return;
          }
          result = e.getSQLState();
        }
        certain &= !call.text.matches(".*(odd\\.|advisory|PREPARE|TEMP).*");
        made.add(call);
        results.add(result);
      }
    }
  }

  private Call next() {
    int choice = random.nextInt(20);
    if (choice < 7 && inTransaction) {
      inTransaction = false;
      return choice < 5 ? set("commit", Connection::commit) : set("rollback", Connection::rollback);
    } else if (choice < 3) {
      return readOnly();
    } else if (choice < 5) {
      boolean now = random.nextBoolean();
      autoCommit = now;
      return set("auto-commit " + now, connection -> connection.setAutoCommit(now));
    } else if (choice < 6) {
      int level = 1 << (1 + random.nextInt(3));
      return set("isolation " + level, connection -> connection.setTransactionIsolation(level));
    } else if (choice < 7) {
      return set("name", connection -> connection.setClientInfo("ApplicationName", "till"));
    }
    inTransaction = !autoCommit;
    if (choice < 8) {
      String schema = random.nextBoolean() ? "north" : "south";
      return set("schema " + schema, connection -> connection.setSchema(schema));
    } else if (choice < 12) {
      return statement(STATEMENTS.get(random.nextInt(STATEMENTS.size())));
    } else if (choice < 15 && !readOnly) {
      return random.nextInt(10) == 0
          ? statement("CREATE TEMP TABLE basket ()")
          : statement("INSERT INTO item SELECT " + random.nextInt(1000) + ", " + STATE);
    }
    return statement("SELECT " + STATE + " || ' ' || count(*) FROM item");
  }

  private Call readOnly() {
    boolean now = random.nextBoolean();
    readOnly = now;
    return set("read-only " + now, connection -> connection.setReadOnly(now));
  }

  private static Call set(String text, Setter setter) {
    return new Call(
        text,
        connection -> {
          setter.on(connection);
          return "done";
        });
  }

  private static Call statement(String sql) {
    return new Call(sql.replace(STATE, "state"), connection -> sql(connection, sql));
  }

  private String takeRows() throws Exception {
    try (Connection plain = superuser.call()) {
      return sql(
          plain,
          "WITH n AS (DELETE FROM north.item RETURNING *), s AS (DELETE FROM south.item RETURNING *)"
              + " SELECT ARRAY(SELECT n::text FROM n UNION ALL SELECT 's' || s FROM s ORDER BY 1)");
    }
  }

  private static String sql(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      ResultSet row = statement.execute(sql) ? statement.getResultSet() : null;
      return row != null && row.next() ? row.getString(1) : "done";
    }
  }
}
