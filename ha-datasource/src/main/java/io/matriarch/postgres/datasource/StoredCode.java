package io.matriarch.postgres.datasource;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.postgresql.core.BaseConnection;

/**
 * The names that a database adds to a session's own SQL: of custom settings, which no catalog
 * lists, and of functions and tables whose state cannot move. Calls are not followed. Immutable.
 */
final class StoredCode {
  private static final Pattern SET =
      Pattern.compile("(?i)\\bset\\s+(?:session\\s+)?(\\w+(?:\\.\\w+)+)");

  // initdb gives out the OIDs below 16384, and 2078 is set_config.
  private static final String READ =
      """
      WITH RECURSIVE unlogged (id, name) AS (
        SELECT oid, relname FROM pg_catalog.pg_class WHERE relpersistence = 'u' AND relkind = 'r'
        UNION SELECT inhparent, name FROM unlogged JOIN pg_catalog.pg_inherits ON inhrelid = id)
      SELECT 'table', relname, name::text, false FROM unlogged JOIN pg_catalog.pg_class ON oid = id
      UNION ALL
      SELECT 'sql', '', pg_catalog.pg_get_ruledef(oid), true FROM pg_catalog.pg_rewrite
       WHERE oid >= 16384 AND ev_action::text LIKE '%:funcid 2078 %'
      UNION ALL
      SELECT lanname, proname, body, NOT EXISTS (SELECT FROM pg_catalog.pg_depend
               WHERE classid = p.tableoid AND objid = p.oid AND deptype = 'e')
        FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_language l ON l.oid = prolang
           , COALESCE(NULLIF(prosrc, ''), pg_catalog.pg_get_functiondef(p.oid)) body
       WHERE p.oid >= 16384 AND CASE
        WHEN lanname IN ('sql', 'plpgsql')
          THEN body ~* $r$set_config|setseed|['$]\\s*set\\s|\\mset\\s+(session\\s+)?[\\w"]+\\.$r$
        ELSE provolatile = 'v' AND COALESCE(probin, '') !~ 'pgcrypto|uuid' END
      """;

  private final Set<String> settings = new HashSet<>();
  private final Map<String, SqlTraits> functions = new HashMap<>();
  private final Map<String, String> unlogged = new HashMap<>();
  private final long readAtNanos = System.nanoTime();

  /** Blocks as the connection does. Begins no transaction. */
  StoredCode(BaseConnection driver) throws SQLException {
    try (Statement asked = driver.execSQLQuery(READ).getStatement()) {
      for (ResultSet row = asked.getResultSet(); row.next(); ) {
        String kind = row.getString(1);
        String name = SqlTokens.fold(row.getString(2));
        String text = row.getString(3);
        if (kind.equals("table")) {
          unlogged.put(name, text);
          continue;
        }
        SqlTraits body =
            kind.endsWith("sql")
                ? SqlTraits.ofBody(text)
                : new SqlTraits().doubt("is written in " + kind);
        functions.merge(name, body, SqlTraits::add);
        if (row.getBoolean(4)) { // Only a superuser may be able to read an extension's settings.
          settings.addAll(body.settings);
          SET.matcher(text).results().forEach(found -> settings.add(found.group(1)));
        }
      }
    }
  }

  boolean wasReadAfter(long nanoTime) {
    return readAtNanos - nanoTime > 0;
  }

  /**
   * @param primaryEnds unlogged tables are about to lose their rows
   */
  SqlTraits addTo(SqlTraits sent, boolean primaryEnds) {
    SqlTraits all = new SqlTraits().add(sent);
    all.settings.addAll(settings);
    for (String word : sent.words) {
      SqlTraits called = sent.words.contains(word + "(") ? functions.get(word) : null;
      if (primaryEnds && unlogged.containsKey(word)) {
        all.doubt(
            "may have used the table "
                + unlogged.get(word)
                + ", which is unlogged, and so empty on the next primary");
      } else if (called != null && called.doubt != null) {
        all.doubt("has called the function " + word + ", which " + called.doubt);
      } else if (called != null) {
        all.settings.addAll(called.settings);
      }
    }
    return all;
  }
}
