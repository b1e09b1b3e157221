package io.matriarch.core.internal.shared.config;

import io.matriarch.core.config.ConfigProblem;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The table of the keys that Matriarch supports in the dynamic configuration. The validation of
 * changes, {@code --validate-config} and the manual all use this table. This class is thread safe,
 * and no method blocks.
 */
public final class DynamicKeys {
  /** {@link ConfigKeys} has the checks. The manual omits a row without default and effect. */
  private static final String TABLE =
      """
      ttl | int 3.. | 30 s | How long the leader lock stays valid without a renewal. If the leader cannot renew the lock in this time, it stops its primary, and a replica takes over. A lower value shortens a failover, but lets shorter stalls cause one. `matriarch init` sets [a short `ttl`](replication.md#a-short-ttl) of 10 s.
      loop_wait | int 1.. | 10 s | The interval between the agent's routine checks of PostgreSQL and the store. The agent reacts to events, such as a released leader lock, without waiting for this interval. `matriarch init` sets 2 s.
      retry_timeout | int 1.. | 10 s | How long the agent retries a request to the store. After this time, the agent treats the store as unreachable. `matriarch init` sets 3 s.
      maximum_lag_on_failover | int 0.. | 1048576 bytes | The largest replication lag with which a replica is promoted automatically. The lag is measured against the last LSN that the leader published. If every replica lags more, the cluster stays without a primary. With 0, a replica with any lag is excluded. This limit applies only to asynchronous replication; the synchronous modes ignore it.
      check_timeline | flag | `false` | If `true`, a replica is not promoted automatically while it is on an older timeline than the cluster.
      primary_start_timeout master_start_timeout | int 0.. | 300 s | How long a crashed primary may take to restart before a replica takes over. With 0, the leader does not attempt a restart if a replica can take over. In asynchronous mode, this is also how long the replicas wait for a stopped leader whose last commits they lack; after that time, they fail over and those commits are lost. If you do not set this key, a cluster with fast failover and a synchronous mode [does not wait for a long crash recovery](replication.md#a-primary-that-crashes).
      primary_hang_timeout | int 0.. | 18 s | How long a primary may make no progress before the agent fences it (makes it unable to accept writes), provided that a replica can take over. The agent also ends a shutdown that hangs for this long. Detecting a hang takes 5 s. The value 0 disables both actions.
      primary_drain_timeout | seconds 0..60 | 3 s | How long the primary waits before a planned stop, so that [clients that listen for planned changes](applications.md#planned-changes) can finish their transactions. A transaction that takes longer fails. Keep the value well below 15 s, which is how long those clients hold back new work. With 0, clients are not notified. The maximum is 60 s.
      archive_patience | seconds 1..86399 | 60 s | How long a `restore_command` may run without progress before the agent [cancels it](backups.md#a-slow-or-unresponsive-archive). A promotion also waits at most this long for an unresponsive archive. The promotion then continues, and commits that exist only in the archive are lost. The value must be at least 1 s and less than one day.
      archive_keep_size | size 0..2147483647 | `2GB` | How much [WAL that is not yet archived](backups.md#archiving-after-a-failover) each replica keeps, so that it can archive that WAL after a failover. If the backlog is larger, a failover can leave a gap in the archive. A number without a unit means MB. With 0, replicas keep no WAL for this purpose.
      archive_gap_dismissed | lsn | | An LSN. The agent no longer reports [a gap in the WAL archive](backups.md#a-gap-in-the-archive) that ends at or before this LSN. Set this key after you have taken a new backup that the agent cannot detect, such as a disk snapshot.
      archive_owner | single | | Allows a restored cluster to write to [the archive that it was restored from](backups.md#keep-other-servers-out-of-the-archive), and to run the subscriptions of the original. Set this key to the restored cluster's `scope`, and only if that cluster replaces the original.
      backup | map
      backup.full | interval | `weekly` | The interval between full [backups](backups.md): `hourly`, `daily`, `weekly`, `monthly`, `never`, or a duration such as `12h`. Scheduled backups are disabled until you set at least one of `backup.full`, `backup.incremental`, `backup.drill` and `backup.stanza`.
      backup.incremental | interval | `daily` | The leader starts an incremental backup when the newest backup of any type is this old. The values are the same as for `backup.full`.
      backup.drill | interval | `never` | The interval between automatic restore tests (see `matriarchctl drill`). The values are the same as for `backup.full`.
      backup.stanza | name | the value of `scope` | The name of the cluster's stanza in pgBackRest.
      backup.hour | int 0..23 | any hour | The hour of the day (0 to 23, in UTC) at which backups and restore tests start. This key applies only to intervals of one day or longer.
      backup.copy_dir | path | next to `data_dir` | The directory in which restore tests and `matriarchctl restore --beside` create their copy of the data. The directory needs room for a full copy.
      fast_failover | flag | `false` | Enables [fast failover](replication.md#fast-failover), which replaces a primary within a few seconds of the loss of its machine, instead of after `ttl`. A network outage of more than 1.5 s then also causes a failover. `matriarch init` sets `true`.
      fast_failover_scale | int 1..10 | 1 | A whole number from 1 to 10 that multiplies the timeouts of fast failover. Raise the value on a slow or unreliable network. Each increase by 1 adds 1.5 s to a failover.
      primary_stop_timeout master_stop_timeout | seconds 0.. | 0 s | How long sessions may take to end when the agent stops PostgreSQL. After this time, the agent uses an [immediate shutdown](operation.md#switch-over), which empties unlogged tables as a crash does. In a synchronous mode, the value also limits the primary's shutdown checkpoint. With 0, sessions get 10 s.
      primary_race_backoff | seconds 0.. | | Accepted for compatibility with Patroni. It has no effect.
      failsafe_mode | flag | `false` | Enables [failsafe mode](security.md#failsafe-mode): while the store is unreachable, the primary keeps accepting writes as long as it can reach all other members. Without failsafe mode, the primary stops when it cannot renew the leader lock. `matriarch init` sets `true`.
      pause | flag | `false` | Maintenance mode, in which there is no automatic failover. Change this key with `matriarchctl pause` and `matriarchctl resume`.
      synchronous_mode | word on off true false quorum | `off` | The mode of [synchronous replication](replication.md). With `on`, each commit waits for a replica that the leader has chosen. With `quorum`, each commit waits for whichever eligible replica is fastest. With `off`, commits do not wait, and a failover can lose the latest ones. A new cluster gets `quorum`.
      synchronous_majority | flag | `false` | Enables [the majority rule](replication.md#the-majority-rule) in a synchronous mode: the leader sets `synchronous_mode_strict` and `synchronous_node_count` to match the number of databases, unless you have set them. A new cluster gets `true`.
      majority | map | | The leader's record for the majority rule. `members` has the databases that count, and `applied` has the values that the leader has set. To [remove a member](replication.md#removing-a-member), set its entry in `members` to `false`.
      majority.members majority.applied | map
      synchronous_mode_strict | flag | `false` | Controls what happens when no synchronous standby is available. If `true`, commits wait until a standby is available. If `false`, the primary acknowledges commits alone, and those commits exist on only one machine.
      synchronous_node_count | int 1.. | 1 | The number of replicas that must confirm each commit in a synchronous mode. If fewer replicas are available, commits wait only for those, unless the majority rule is enabled.
      manage_synchronized_standby_slots | flag | `true` | If `true`, the agent sets `synchronized_standby_slots` in a synchronous mode. The consumer of a logical failover slot then receives a commit only after the synchronous standbys have it. This requires PostgreSQL 17 or later.
      synchronous_cross_site | word any prefer_remote remote_only prefer_local local_only balanced | `any` | Controls whether the leader chooses its synchronous standbys from its own site or from other sites. See [the meaning of each value](sites.md#choosing-the-standbys-by-site).
      synchronous_hide_unconfirmed | flag | the value of `synchronous_mode_strict` | In a synchronous mode: if `true`, a restarted primary does not admit applications until a standby has confirmed all of its commits. This prevents applications from reading a commit that a failover could still lose.
      maximum_lag_on_syncnode | int -1.. | -1 | The replication lag, in bytes, above which the leader replaces a synchronous standby with a replica that is that much further ahead. With 0 or -1, a standby is never replaced because of its lag.
      max_timelines_history | int 0.. | 0 | The number of entries that the failover history (`matriarchctl history`) keeps. Older entries are deleted. With 0, all entries are kept.
      slots | slots | | [Permanent replication slots](operation.md#replication-slots), which the primary creates and which survive a failover. A logical slot also survives without an entry here. Each key is the name of a slot. A slot has a `type` (`physical` or `logical`), and a logical slot also has a `database` and a `plugin`. The optional `cluster_type` (`primary` or `standby`) keeps the slot only while the cluster is a primary cluster or a standby cluster, respectively.
      permanent_slots permanent_replication_slots | slots
      ignore_slots | matchers | | A list of replication slots that the agent never drops. Unless such a slot is declared in `slots`, the replicas keep no copy of it. Each entry matches slots by any of `name`, `type`, `database` and `plugin`.
      drop_unmanaged_slots | flag | `false` | If `true`, the agent drops unused [replication slots that it does not manage](operation.md#abandoned-slots), as Patroni does. The consumer of a dropped slot loses its position, and the replicas copy only the logical slots in `slots`. If `false`, `matriarchctl check` only warns about those slots.
      member_slots_ttl | seconds 0.. | `30min` | How long the replication slot of an absent member is kept. After this time, the slot is dropped and its WAL can be removed, so the member may need the archive or a new clone when it returns.
      standby_cluster | map | | Makes this cluster a [standby cluster](standby.md), which is a read-only copy of a remote cluster. The section takes effect when it contains `host`, `port` or `restore_command`.
      standby_cluster.host standby_cluster.primary_slot_name | single
      standby_cluster.restore_command standby_cluster.archive_cleanup_command | single
      standby_cluster.recovery_min_apply_delay | milliseconds 0..
      standby_cluster.port standby_cluster.create_replica_methods standby_cluster.create_replica_method | any
      postgresql | map | | Settings of the [`postgresql` section](#postgresql) that apply to all members: `parameters`, `pg_hba` and `pg_ident` (also their variants for one role), `recovery_conf`, `custom_conf`, `pg_ctl_timeout`, `use_pg_rewind`, the callbacks and other scripts, and the methods that create a replica. A value in a node's configuration file overrides the value here.
      postgresql.use_slots | flag | `true` | If `true`, the agents keep a replication slot for each member, so that the WAL that a replica still needs is not removed.
      postgresql.use_pg_rewind | flag
      postgresql.pg_ctl_timeout | seconds 0..
      postgresql.parameters postgresql.parameters_primary postgresql.parameters_replica postgresql.parameters_standby_leader | parameters
      postgresql.pg_hba postgresql.pg_hba_primary postgresql.pg_hba_replica postgresql.pg_hba_standby_leader | lines
      postgresql.pg_ident postgresql.pg_ident_primary postgresql.pg_ident_replica postgresql.pg_ident_standby_leader | lines
      postgresql.custom_conf postgresql.pre_promote postgresql.before_stop | single
      postgresql.create_replica_methods postgresql.create_replica_method postgresql.basebackup postgresql.rewind | any
      postgresql.callbacks postgresql.recovery_conf | map
      postgresql.callbacks.on_start postgresql.callbacks.on_stop postgresql.callbacks.on_restart | single
      postgresql.callbacks.on_reload postgresql.callbacks.on_role_change | single
      postgresql.recovery_conf.restore_command postgresql.recovery_conf.archive_cleanup_command | single
      postgresql.recovery_conf.recovery_end_command postgresql.recovery_conf.recovery_min_apply_delay | single
      citus rolling_restart major_upgrade | any
      """;

  private static final Map<String, String> CHECKS = checks();

  private DynamicKeys() {}

  /**
   * {@return the rows of the table, in the format {@code keys | check | default | effect}} The text
   * of the rows may change in any release.
   */
  public static List<String> rows() {
    return TABLE.lines().toList();
  }

  /**
   * {@return the first problem with a value; empty if the value is valid or the key is not in the
   * table}
   *
   * @param path the dotted path of the key, such as {@code backup.full}
   * @param value the value, which is a map, list, string, number or boolean
   */
  public static Optional<ConfigProblem> problem(String path, Object value) {
    return ConfigKeys.problems(path, CHECKS.getOrDefault(path, "any"), value).stream().findFirst();
  }

  /** The checks of one section's keys. The prefix ends with a dot, or is empty for the top. */
  static Map<String, String> below(String prefix) {
    Map<String, String> section = new TreeMap<>();
    CHECKS.forEach(
        (path, check) -> {
          if (path.startsWith(prefix) && path.indexOf('.', prefix.length()) < 0) {
            section.put(path.substring(prefix.length()), check);
          }
        });
    return section;
  }

  private static Map<String, String> checks() {
    Map<String, String> checks = new TreeMap<>();
    for (String row : rows()) {
      String[] cells = row.split("\\|", -1);
      for (String path : cells[0].strip().split(" ", -1)) {
        checks.put(path, cells[1].strip());
      }
    }
    return checks;
  }
}
