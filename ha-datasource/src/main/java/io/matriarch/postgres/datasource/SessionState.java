package io.matriarch.postgres.datasource;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.postgresql.core.BaseConnection;

/**
 * What a session has on its server between two transactions. Reading and restoring block as the
 * connection does.
 *
 * @param settings by name, in the order in which they can be set again
 * @param obstacle why no other session can take its place
 */
record SessionState(Map<String, String> settings, Optional<String> obstacle) {
  static final SessionState FRESH = new SessionState(Map.of(), Optional.empty());

  // The role comes last, since it may lack the right to set the others.
  private static final String READ =
      """
      WITH listed AS (SELECT name, setting, source FROM pg_catalog.pg_settings)
      SELECT 0, NULL, CASE
          WHEN EXISTS (SELECT FROM pg_catalog.pg_depend
                        WHERE refclassid = 'pg_catalog.pg_namespace'::pg_catalog.regclass
                          AND refobjid = pg_catalog.pg_my_temp_schema())
            THEN 'it has temporary objects'
          WHEN EXISTS (SELECT FROM pg_catalog.pg_locks
                        WHERE locktype = 'advisory' AND pid = pg_catalog.pg_backend_pid())
            THEN 'it has an advisory lock'
          WHEN EXISTS (SELECT FROM pg_catalog.pg_listening_channels()) THEN 'it has run LISTEN'
          WHEN EXISTS (SELECT FROM pg_catalog.pg_cursors WHERE is_holdable)
            THEN 'it has a cursor WITH HOLD'
          WHEN EXISTS (SELECT FROM pg_catalog.pg_prepared_statements WHERE from_sql)
            THEN 'it has run PREPARE'
        END
      UNION ALL
      SELECT 0, name, setting FROM listed WHERE source = 'session'
         AND name NOT IN ('transaction_isolation', 'transaction_read_only', 'transaction_deferrable')
      UNION ALL
      SELECT place, n, pg_catalog.current_setting(n, true)
        FROM pg_catalog.unnest('{%s session_authorization, role}'::text[]) WITH ORDINALITY u(n, place)
       WHERE pg_catalog.lower(n) NOT IN (SELECT pg_catalog.lower(name) FROM listed)
       ORDER BY 1
      """;

  private static final String RESTORE =
      """
      SELECT pg_catalog.set_config(n, v, false)
        FROM ROWS FROM (pg_catalog.unnest(?::text[]), pg_catalog.unnest(?::text[])) u(n, v)
       WHERE CASE WHEN n IN ('session_authorization', 'role')
                  THEN pg_catalog.current_setting(n) <> v ELSE true END
      """;

  static SessionState immovable(String obstacle) {
    return new SessionState(Map.of(), Optional.of(obstacle));
  }

  /** Begins no transaction, also without auto-commit. */
  static SessionState of(BaseConnection driver, Clues sent, Clues functions) throws SQLException {
    Optional<String> obstacle = sent.obstacle().or(functions::obstacle);
    if (obstacle.isPresent()) {
      return immovable(obstacle.get());
    }
    StringBuilder custom = new StringBuilder();
    sent.names.forEach(name -> custom.append(name).append(','));
    functions.names.forEach(name -> custom.append(name).append(','));
    Map<String, String> settings = new LinkedHashMap<>();
    try (Statement asked = driver.execSQLQuery(READ.formatted(custom)).getStatement()) {
      for (ResultSet row = asked.getResultSet(); row.next(); ) {
        String name = row.getString(2);
        String value = row.getString(3);
        if (value != null && name == null) {
          return immovable(value);
        } else if (value != null) {
          settings.put(name, value);
        }
      }
    }
    return new SessionState(settings, Optional.empty());
  }

  /** Gives the settings to a new session, which is in auto-commit mode. */
  void restore(Connection driver) throws SQLException {
    try (PreparedStatement set = driver.prepareStatement(RESTORE)) {
      set.setObject(1, settings.keySet().toArray(String[]::new));
      set.setObject(2, settings.values().toArray(String[]::new));
      set.execute();
    }
  }

  /**
   * State that only the text of SQL shows. No catalog lists a custom setting such as {@code
   * app.tenant}, so its name is taken from the statement or function that sets it. The patterns
   * match too much rather than too little. For one thread at a time, except for the obstacle.
   */
  static final class Clues {
    private static final int MOST_NAMES = 1000;
    private static final String GAP = "(?:\\s|/\\*.*?\\*/|--.*\\R)++";
    private static final String LITERAL = "\\s*+'++([\\w$.]++)'++\\s*(?:::\\s*\\w+\\s*)?,";
    private static final String SET_CONFIG = "set_config\"?\\s*\\(";
    private static final Pattern NAMED =
        pattern(SET_CONFIG + LITERAL + "|set" + GAP + "(?:session" + GAP + ")?([\\w$.\"]++)");
    private static final Pattern COMPUTED =
        pattern(
            SET_CONFIG
                + ("(?!" + LITERAL + "|[^(),]*,[^(),]*,\\s*true\\s*\\))")
                + "|'set\\s+(session\\s+)?([\\w.]*\\.)?[%']");
    private static final Pattern UNLISTED =
        pattern("\\bsetseed\\s*\\(|(^|;)\\s*(set\\s+(session\\s+)?seed\\b|load\\s+')");

    // 16384 is the first OID that initdb does not give out.
    private static final String FUNCTIONS =
        """
        SELECT oid::pg_catalog.regproc::text, body
             , EXISTS (SELECT FROM pg_catalog.pg_depend WHERE objid = f.oid AND deptype = 'e'
                          AND classid = 'pg_catalog.pg_proc'::pg_catalog.regclass)
          FROM (SELECT oid, CASE WHEN prosrc = '' THEN pg_catalog.pg_get_functiondef(oid)
                                 ELSE prosrc END AS body
                  FROM pg_catalog.pg_proc WHERE oid >= 16384) f
         WHERE body ~* 'set_config|''set[[:space:]]|set[[:space:]][^=;]*[.]'
        """;

    private final Set<String> names = new HashSet<>();
    private volatile String obstacle;

    private static Pattern pattern(String regex) {
      return Pattern.compile(regex, Pattern.CASE_INSENSITIVE | Pattern.UNICODE_CHARACTER_CLASS);
    }

    /** Reads the database's functions. Begins no transaction. */
    static Clues inFunctions(BaseConnection driver) throws SQLException {
      Clues clues = new Clues();
      try (Statement asked = driver.execSQLQuery(FUNCTIONS).getStatement()) {
        for (ResultSet row = asked.getResultSet(); row.next(); ) {
          clues.collect(row.getString(2));
          // Extensions compute the names of PostgreSQL's own settings, which pg_settings lists.
          if (!row.getBoolean(3) && COMPUTED.matcher(row.getString(2)).find()) {
            clues.pin("the function " + row.getString(1) + " computes the name of a setting");
          }
        }
      }
      return clues;
    }

    void read(String sql) {
      String lower = sql.toLowerCase(Locale.ROOT);
      if (obstacle != null || !lower.contains("set") && !lower.contains("load")) {
        return;
      }
      collect(sql);
      if (lower.contains("set_config") || lower.contains("'set")) {
        pinIf(COMPUTED, sql, "it has computed the name of a setting");
      }
      if (lower.contains("seed") || lower.contains("load")) {
        pinIf(UNLISTED, sql, "it has run LOAD or set a seed");
      }
    }

    private void pinIf(Pattern pattern, String sql, String reason) {
      if (pattern.matcher(sql).find()) {
        pin(reason);
      }
    }

    private void collect(String sql) {
      for (Matcher found = NAMED.matcher(sql); found.find() && obstacle == null; ) {
        String name = found.group(found.group(1) == null ? 2 : 1).replace("\"", "");
        if (name.contains(".") && names.add(name) && names.size() > MOST_NAMES) {
          pin("it may have more than " + MOST_NAMES + " custom settings");
        }
      }
    }

    /** The session can never move from now on. */
    void pin(String reason) {
      obstacle = reason;
    }

    Optional<String> obstacle() {
      return Optional.ofNullable(obstacle);
    }

    Set<String> names() {
      return Set.copyOf(names);
    }
  }
}
