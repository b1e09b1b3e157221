package io.matriarch.postgres.datasource;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.postgresql.core.BaseConnection;

/**
 * What a statement can reach in a database: functions, views and unlogged tables by their names,
 * and triggers, policies and the like without one. Thread safe.
 */
final class StoredCode {
  private static final String ANY_STATEMENT = " any";
  private static final String ANY_WRITE = " write";
  private static final Set<String> WRITES =
      SqlTraits.words("insert update delete merge copy truncate create alter drop");

  // Columns: what it is, its name, its text or else the doubt, and what reaches it without the
  // name.
  // 16384 is the first OID that initdb does not give out. pg_depend omits PostgreSQL's own
  // functions.
  private static final String READ =
      """
      WITH opaque AS (
        SELECT ':funcid (' || pg_catalog.string_agg(oid::text, '|') || ') ' AS calls
          FROM pg_catalog.pg_proc WHERE oid < 16384 AND proname = ANY ('{set_config,%s}'))
      SELECT 'the function', proname::text
           , CASE WHEN lanname NOT IN ('sql', 'plpgsql') THEN NULL
                  WHEN prosrc = '' THEN pg_catalog.pg_get_functiondef(p.oid) ELSE prosrc END
           , 'is written in ' || lanname
           , (SELECT min(CASE WHEN c.relname IN ('pg_trigger', 'pg_attrdef', 'pg_event_trigger')
                              THEN ' write' ELSE ' any' END)
                FROM pg_catalog.pg_depend d JOIN pg_catalog.pg_class c ON c.oid = d.classid
               WHERE refclassid = p.tableoid AND refobjid = p.oid
                 AND lanname <> 'c' AND c.relname <> 'pg_rewrite'
                 AND NOT EXISTS (SELECT FROM pg_catalog.pg_depend e WHERE e.deptype = 'e'
                                    AND e.classid = d.classid AND e.objid = d.objid))
        FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_language l ON l.oid = prolang
       WHERE p.oid >= 16384 AND (lanname NOT IN ('c', 'internal')
             OR provolatile = 'v' AND COALESCE(probin, '') !~ 'pgcrypto|uuid')
      UNION ALL
      SELECT 'the view or rule', v.relname::text
           , CASE WHEN ev_action::text !~ calls THEN (
               SELECT 'TABLE ' || COALESCE(pg_catalog.string_agg(
                        DISTINCT pg_catalog.quote_ident(COALESCE(p.proname, t.relname)), ','), '')
                 FROM pg_catalog.pg_depend d
                 LEFT JOIN pg_catalog.pg_proc p ON refclassid = p.tableoid AND refobjid = p.oid
                 LEFT JOIN pg_catalog.pg_class t ON refclassid = t.tableoid AND refobjid = t.oid
                WHERE d.classid = r.tableoid AND d.objid = r.oid) END
           , 'may change a setting'
           , CASE WHEN ev_type <> '1' THEN ' write' END
        FROM opaque, pg_catalog.pg_rewrite r JOIN pg_catalog.pg_class v ON v.oid = ev_class
       WHERE r.oid >= 16384
      UNION ALL
      SELECT kind, name, NULL, 'may change a setting', reach FROM opaque, (
          SELECT 'the policy', polname::text, ' any', pg_catalog.concat(polqual, polwithcheck)
            FROM pg_catalog.pg_policy
          UNION ALL SELECT 'the constraint', conname::text, ' any', conbin::text
            FROM pg_catalog.pg_constraint WHERE oid >= 16384 AND contype = 'c'
          UNION ALL SELECT 'the trigger', tgname::text, ' write', tgqual::text
            FROM pg_catalog.pg_trigger
          UNION ALL SELECT 'a default of', adrelid::pg_catalog.regclass::text, ' write', adbin::text
            FROM pg_catalog.pg_attrdef) e (kind, name, reach, tree)
       WHERE tree ~ calls
      UNION ALL
      SELECT 'the policy', polname::text, 'TABLE ' || pg_catalog.quote_ident(relname), NULL, ' any'
        FROM pg_catalog.pg_policy p
        JOIN pg_catalog.pg_depend ON classid = p.tableoid AND objid = p.oid
        JOIN pg_catalog.pg_class t ON refclassid = t.tableoid AND refobjid = t.oid
       WHERE relkind = 'v'
      UNION ALL
      SELECT 'the table', relname::text, NULL, 'is unlogged, and so empty on the next primary'
           , (SELECT min(' any'::text) FROM pg_catalog.pg_inherits WHERE inhrelid = c.oid)
        FROM pg_catalog.pg_class c WHERE relpersistence = 'u' AND relkind = 'r'
      """
          .formatted(String.join(",", SqlTraits.OPAQUE));

  private record Code(String title, String text, String doubt) {}

  private final Map<String, List<Code>> byName = new HashMap<>();
  private final long readAtNanos = System.nanoTime();

  /** Blocks as the connection does. Begins no transaction. */
  StoredCode(BaseConnection driver) throws SQLException {
    try (Statement asked = driver.execSQLQuery(READ).getStatement()) {
      for (ResultSet row = asked.getResultSet(); row.next(); ) {
        String name = row.getString(2);
        Code code = new Code(row.getString(1) + " " + name, row.getString(3), row.getString(4));
        byName.computeIfAbsent(SqlTokens.fold(name), any -> new ArrayList<>()).add(code);
        if (row.getString(5) != null) {
          byName.computeIfAbsent(row.getString(5), any -> new ArrayList<>()).add(code);
        }
      }
    }
  }

  boolean wasReadAfter(long nanoTime) {
    return readAtNanos - nanoTime > 0;
  }

  /** The traits of the statements together with those of all that they can reach. */
  SqlTraits follow(SqlTraits sent) {
    SqlTraits all = new SqlTraits().add(sent);
    Deque<String> names = new ArrayDeque<>(sent.words);
    names.add(ANY_STATEMENT);
    for (String name; (name = names.poll()) != null; ) {
      if (WRITES.contains(name) && all.words.add(ANY_WRITE)) {
        names.add(ANY_WRITE);
      }
      for (Code code : byName.getOrDefault(name, List.of())) {
        SqlTraits own =
            code.text == null ? new SqlTraits().doubt(code.doubt) : SqlTraits.ofBody(code.text);
        if (own.doubt != null) {
          all.doubt("may have used " + code.title + ", which " + own.doubt);
        }
        own.words.stream().filter(all.words::add).forEach(names::add);
        all.add(own);
      }
    }
    return all;
  }
}
