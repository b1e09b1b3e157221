package io.matriarch.postgres.datasource;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.postgresql.core.BaseConnection;

/**
 * What a connection's present holder has done with it. A pool's next borrower expects only what the
 * pool has set up, so that alone outlasts a borrowing. Guarded by the connection's lock.
 */
final class Borrowing {
  private static final int MOST_SETTINGS = 1000;

  private final List<JdbcCall> setUp = new ArrayList<>();
  private final SqlTraits setUpSql = new SqlTraits();
  private final Set<String> earlierSettings = new HashSet<>();
  private boolean maySetUp = true;
  private boolean begun;
  private boolean marked;
  private SqlTraits sent = new SqlTraits();
  private SqlTraits last;

  /** Whether HikariCP makes this call for itself. The calls of its set-up are kept. */
  boolean isPoolsOwn(JdbcCall call) {
    String name = call.method().getName();
    boolean setter = ConnectionHandle.ON_SERVER.contains(name);
    if (!setter && !(name.equals("execute") && call.text() != null)) {
      return false;
    }
    maySetUp = maySetUp && PoolCall.SET_UP.isRunning();
    if (maySetUp) {
      setUp.add(call);
      setUpSql.add(setter ? new SqlTraits() : SqlTraits.of(call.text()));
      return true;
    }
    boolean own = (setter || last == null) && PoolCall.ANY.isRunning();
    sent.changesSession |= setter && !own;
    return own;
  }

  /** Does to a new session what the pool would do. It is in auto-commit mode. */
  void setUp(Connection next) throws SQLException {
    try (Statement statement = next.createStatement()) {
      for (JdbcCall call : setUp) {
        call.on(call.method().getDeclaringClass() == Statement.class ? statement : next);
      }
    }
  }

  @SuppressWarnings("ReferenceEquality")
  void sends(SqlTraits sql, BaseConnection driver) {
    if (sql != last) {
      sent.add(sql);
      last = sql;
    }
    if (!driver.getStandardConformingStrings()) {
      sent.doubt("runs without standard_conforming_strings");
    }
  }

  /** At {@code beginRequest}. The set-up of such a pool is unknown, so there must be none. */
  void begins() {
    marked |= !begun && !hasSent() && !sent.changesSession;
    begun = true;
  }

  /** Whether {@code endRequest} ends a borrowing. */
  boolean isMarked() {
    return marked;
  }

  void ends() {
    if (hasSent() || sent.changesSession) {
      if (earlierSettings.size() < MOST_SETTINGS) {
        earlierSettings.addAll(sent.settings);
      }
      sent = new SqlTraits();
      last = null;
    }
  }

  boolean hasSent() {
    return last != null;
  }

  SqlTraits sent() {
    return sent;
  }

  SqlTraits sentWithSetUp() {
    return new SqlTraits().add(setUpSql).add(sent);
  }

  /** The custom settings that the session is known to have used, beside those of this SQL. */
  Set<String> settingsBeside(SqlTraits sql) {
    Set<String> all = new HashSet<>(sql.settings);
    all.addAll(setUpSql.settings);
    all.addAll(earlierSettings);
    return all;
  }
}
