package io.matriarch.postgres;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.postgres.instance.Instance;
import io.matriarch.postgres.parameters.SlotSettings;
import io.matriarch.postgres.slots.ReplicationSlots;
import io.matriarch.postgres.sql.AdminConnection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The server's facts for {@code matriarchctl check}. They are read on a connection of their own, so
 * that a slow answer delays no look of the node. Thread safe.
 */
final class Inspection {
  /** Settings that change what a new primary does. None can hold a secret. */
  private static final String SETTINGS =
      """
      SELECT name, CASE name WHEN 'archive_command' THEN
                     CASE WHEN setting IN ('', '(disabled)') THEN 'unset' ELSE 'set' END
                   WHEN 'server_version' THEN split_part(setting, ' ', 1)
                   WHEN 'synchronous_commit' THEN reset_val
                   ELSE setting END
        FROM pg_settings
       WHERE name IN ('server_version', 'wal_level', 'max_connections', 'max_worker_processes',
                      'max_wal_senders', 'max_replication_slots', 'max_prepared_transactions',
                      'max_locks_per_transaction', 'track_commit_timestamp', 'wal_log_hints',
                      'archive_mode', 'archive_command', 'archive_library', 'synchronous_commit',
                      'fsync', 'full_page_writes', 'shared_preload_libraries', 'ssl')
      """;

  private static final String SLOTS =
      """
      SELECT slot_name, database, plugin, wal_status = 'lost'
           , pg_wal_lsn_diff(CASE WHEN r.recovery THEN pg_last_wal_replay_lsn()
                                  ELSE pg_current_wal_flush_lsn() END, restart_lsn)::bigint
        FROM pg_replication_slots, (SELECT pg_is_in_recovery() AS recovery OFFSET 0) r
       WHERE NOT temporary
      """;

  // A command that hangs or is not found counts no failure, so the age of the queue counts too.
  private static final String SERVER =
      """
      SELECT CASE WHEN current_setting('archive_mode') = 'always'
                    OR current_setting('archive_mode') = 'on' AND NOT pg_is_in_recovery()
             THEN EXISTS (SELECT FROM pg_ls_archive_statusdir()
                           WHERE name LIKE '%.ready'
                             AND (last_failed_time > COALESCE(last_archived_time, '-infinity')
                                  OR GREATEST(modification, last_archived_time)
                                     < now() - interval '5 minutes'))
             ELSE false END
           , pg_size_bytes(current_setting('max_wal_size'))
           , CASE current_setting('ssl') WHEN 'on' THEN current_setting('ssl_cert_file') END
           , EXISTS (SELECT FROM pg_db_role_setting, unnest(setconfig) AS setting
                      WHERE setting ~* '^synchronous_commit=(off|local|false|no|0)$')
        FROM pg_stat_archiver
      """;

  private final Instance instance;
  private final ReplicationSlots slots;

  Inspection(Instance instance, ReplicationSlots slots) {
    this.instance = instance;
    this.slots = slots;
  }

  Map<String, Object> ask(MonoTime deadline) throws ResourceException {
    try (AdminConnection server = new AdminConnection(instance.connections(), instance.ticker())) {
      Map<String, Object> facts = server.query(deadline, SERVER, this::server).get(0);
      Map<String, String> settings = new TreeMap<>();
      server
          .query(deadline, SETTINGS, row -> Map.entry(row.getString(1), row.getString(2)))
          .forEach(setting -> settings.put(setting.getKey(), setting.getValue()));
      facts.put("settings", settings);
      facts.put("slots", server.query(deadline, SLOTS, this::slot));
      return facts;
    } catch (SQLException e) {
      throw new ResourceException("PostgreSQL cannot be asked: " + e.getMessage(), e);
    }
  }

  private Map<String, Object> server(ResultSet row) throws SQLException {
    Map<String, Object> facts = new LinkedHashMap<>();
    facts.put("archiving_fails", row.getBoolean(1));
    facts.put("max_wal_bytes", row.getLong(2));
    facts.put("some_commit_alone", row.getBoolean(4));
    Optional.ofNullable(row.getString(3))
        .map(instance.config().dataDir()::resolve)
        .ifPresent(file -> facts.put("ssl_cert_file", file.toString()));
    return facts;
  }

  private Map<String, Object> slot(ResultSet row) throws SQLException {
    String name = row.getString(1);
    String plugin = row.getString(3);
    Optional<SlotSettings.Logical> logical =
        Optional.ofNullable(row.getString(2))
            .map(database -> new SlotSettings.Logical(database, plugin));
    return Map.of(
        "name", name,
        "logical", logical.isPresent(),
        "managed", slots.names().contains(name),
        "ignored", instance.settings().slots().listsAsIgnored(name, logical),
        "abandoned", slots.abandoned().containsKey(name),
        "lost", row.getBoolean(4),
        "wal_bytes", Math.max(0, row.getLong(5)));
  }
}
