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
 * triggers by a write and their table's name, and policies and the like without one. Thread safe.
 */
final class StoredCode {
  private static final String ANY_STATEMENT = " any";
  private static final String ANY_WRITE = " write";
  private static final String WRITE_TO = " write to";
  private static final Set<String> WRITES =
      SqlTraits.words("insert update delete merge copy truncate create alter drop");

  // Columns: what it is, its name, its text or else the doubt, and how else it is reached.
  // initdb gives out the OIDs below 16384. pg_depend omits PostgreSQL's own functions.
  private static final String READ =
      """
      WITH opaque AS (
        SELECT ':funcid (' || pg_catalog.string_agg(oid::text, '|') || ') ' AS calls
          FROM pg_catalog.pg_proc WHERE oid < 16384 AND proname = ANY ('{set_config,%s}'))
      SELECT 'the function', proname::text
           , CASE WHEN lanname NOT IN ('sql', 'plpgsql') THEN NULL
                  WHEN prosrc = '' THEN pg_catalog.pg_get_functiondef(p.oid) ELSE prosrc END
           , 'is written in ' || lanname
           , (SELECT min(CASE WHEN c.relname IN ('pg_attrdef', 'pg_event_trigger')
                              THEN ' write' ELSE ' any' END)
                FROM pg_catalog.pg_depend d JOIN pg_catalog.pg_class c ON c.oid = d.classid
               WHERE refclassid = p.tableoid AND refobjid = p.oid
                 AND lanname <> 'c' AND c.relname NOT IN ('pg_rewrite', 'pg_trigger')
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
      SELECT 'the table', relname::text, NULL, 'is unlogged, and so empty on the next primary', NULL
        FROM pg_catalog.pg_class WHERE relpersistence = 'u' AND relkind = 'r'
      UNION ALL
      SELECT DISTINCT 'the table', t.relname::text, 'TABLE ' || pg_catalog.quote_ident(next), NULL, reach
        FROM (SELECT inhparent, relname, NULL FROM pg_catalog.pg_inherits
                JOIN pg_catalog.pg_class c ON c.oid = inhrelid AND relkind IN ('r', 'p', 'f')
              UNION ALL SELECT confrelid, relname, ' write to' FROM pg_catalog.pg_constraint
                JOIN pg_catalog.pg_class c ON c.oid = conrelid AND contype = 'f'
              UNION ALL SELECT tgrelid, proname, ' write to' FROM pg_catalog.pg_trigger g
                JOIN pg_catalog.pg_depend ON classid = g.tableoid AND objid = g.oid
                JOIN pg_catalog.pg_proc p ON refclassid = p.tableoid AND refobjid = p.oid
               WHERE probin IS NULL) e (first, next, reach)
        JOIN pg_catalog.pg_class t ON t.oid = first
      """
          .formatted(String.join(",", SqlTraits.OPAQUE));

  private static final class Code {
    private final String title;
    private final String text;
    private final String doubt;
    private SqlTraits traits;

    Code(String title, String text, String doubt) {
      this.title = title;
      this.text = text;
      this.doubt = doubt;
    }

    /** Most code is never reached, and some at the end of every loan. */
    synchronized SqlTraits traits() {
      if (traits == null) {
        traits = text == null ? new SqlTraits().doubt(doubt) : SqlTraits.ofBody(text);
      }
      return traits;
    }
  }

  private final Map<String, List<Code>> byName = new HashMap<>();
  private final Map<String, List<Code>> byWriteTo = new HashMap<>();
  private final long readAtNanos = System.nanoTime();

  /** Blocks as the connection does. Begins no transaction. */
  StoredCode(BaseConnection driver) throws SQLException {
    try (Statement asked = driver.execSQLQuery(READ).getStatement()) {
      for (ResultSet row = asked.getResultSet(); row.next(); ) {
        String name = row.getString(2);
        Code code = new Code(row.getString(1) + " " + name, row.getString(3), row.getString(4));
        String reach = row.getString(5);
        (WRITE_TO.equals(reach) ? byWriteTo : byName)
            .computeIfAbsent(SqlTokens.fold(name), any -> new ArrayList<>())
            .add(code);
        if (reach != null && !reach.equals(WRITE_TO)) {
          byName.computeIfAbsent(reach, any -> new ArrayList<>()).add(code);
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
    boolean writes = false;
    for (String name; (name = names.poll()) != null; ) {
      if (!writes && WRITES.contains(name)) {
        writes = true;
        names.add(ANY_WRITE);
        names.addAll(all.words); // The earlier ones may be what it writes to.
      }
      for (Map<String, List<Code>> index : writes ? List.of(byName, byWriteTo) : List.of(byName)) {
        for (Code code : index.getOrDefault(name, List.of())) {
          SqlTraits own = code.traits();
          if (own.doubt != null) {
            all.doubt("may have used " + code.title + ", which " + own.doubt);
          }
          own.words.stream().filter(all.words::add).forEach(names::add);
          all.add(own);
        }
      }
    }
    return all;
  }
}
