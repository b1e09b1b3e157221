package io.matriarch.postgres.internal.slots;

import io.matriarch.core.model.Lsn;
import io.matriarch.postgres.internal.parameters.SlotSettings.Logical;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.TreeMap;

/**
 * A logical replication slot, as {@code pg_replication_slots} shows it.
 *
 * @param valid whether the slot's creation has finished, and the server still has the WAL and the
 *     catalog rows that the slot needs
 * @param failover whether PostgreSQL 17 or newer can synchronize the slot to standbys, and delays
 *     its consumer until standbys have the WAL
 * @param synced whether PostgreSQL has synchronized the slot to this server
 * @param twoPhase whether the slot decodes prepared transactions
 * @param catalogXmin the oldest transaction whose catalog rows the slot needs; the value wraps
 *     around
 */
record LogicalSlot(
    String name,
    Logical kind,
    boolean active,
    boolean valid,
    boolean failover,
    boolean synced,
    boolean twoPhase,
    Lsn restartLsn,
    Lsn confirmedLsn,
    int catalogXmin) {
  // Columns that exist only in newer versions are read through to_jsonb, which yields null on older
  // servers.
  private static final String SQL =
      """
      SELECT slot_name, database, plugin, active
           , wal_status <> 'lost' AND confirmed_flush_lsn IS NOT NULL
               AND (to_jsonb(s) ->> 'conflicting')::bool IS NOT TRUE
           , (to_jsonb(s) ->> 'failover')::bool
           , COALESCE(restart_lsn, '0/0')::text, COALESCE(confirmed_flush_lsn, '0/0')::text
           , catalog_xmin::text::bigint, (to_jsonb(s) ->> 'synced')::bool
           , (to_jsonb(s) ->> 'two_phase')::bool
        FROM pg_replication_slots s WHERE slot_type = 'logical' AND NOT temporary
      """;

  static Map<String, LogicalSlot> of(Connection server) throws SQLException {
    Map<String, LogicalSlot> slots = new TreeMap<>();
    try (Statement statement = server.createStatement();
        ResultSet row = statement.executeQuery(SQL)) {
      while (row.next()) {
        slots.put(
            row.getString(1),
            new LogicalSlot(
                row.getString(1),
                new Logical(row.getString(2), row.getString(3)),
                row.getBoolean(4),
                row.getBoolean(5),
                row.getBoolean(6),
                row.getBoolean(10),
                row.getBoolean(11),
                Lsn.parse(row.getString(7)),
                Lsn.parse(row.getString(8)),
                (int) row.getLong(9)));
      }
    }
    return slots;
  }
}
