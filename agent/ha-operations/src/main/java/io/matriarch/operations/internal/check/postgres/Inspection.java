package io.matriarch.operations.internal.check.postgres;

import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.net.OwnThread;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.settings.Secrets;
import io.matriarch.core.wire.PrerequisiteResult;
import io.matriarch.core.wire.PrerequisiteResult.Need;
import io.matriarch.core.wire.PrerequisiteResult.Outcome;
import io.matriarch.postgres.Credentials;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.parameters.SlotSettings;
import io.matriarch.postgres.internal.slots.ReplicationSlots;
import io.matriarch.postgres.internal.sql.AdminConnection;
import io.matriarch.postgres.internal.sql.StatusQuery;
import io.matriarch.postgres.internal.version.MajorVersions;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Collects the facts about this member's server for {@code matriarchctl check}. It uses a separate
 * connection, so that a slow query does not delay the node's regular status checks. Thread safe.
 */
public final class Inspection {
  /**
   * Reads the settings that affect how a new primary behaves. The result holds no secret: {@code
   * archive_command} is reduced to set or unset.
   */
  private static final String SETTINGS =
      """
      SELECT name, CASE name WHEN 'archive_command' THEN
                     CASE WHEN setting IN ('', '(disabled)') THEN 'unset' ELSE 'set' END
                   WHEN 'server_version' THEN split_part(setting, ' ', 1)
                   WHEN 'synchronous_commit' THEN %s
                   ELSE setting END
        FROM pg_settings
       WHERE name IN ('server_version', 'wal_level', 'max_connections', 'max_worker_processes',
                      'max_wal_senders', 'max_replication_slots', 'max_prepared_transactions',
                      'max_locks_per_transaction', 'track_commit_timestamp', 'wal_log_hints',
                      'archive_mode', 'archive_command', 'archive_library', 'synchronous_commit',
                      'fsync', 'full_page_writes', 'shared_preload_libraries', 'ssl')
      """
          .formatted(StatusQuery.SYNCHRONOUS_COMMIT);

  private static final String SLOTS =
      """
      SELECT slot_name, database, plugin, wal_status = 'lost'
           , pg_wal_lsn_diff(CASE WHEN r.recovery THEN pg_last_wal_replay_lsn()
                                  ELSE pg_current_wal_flush_lsn() END, restart_lsn)::bigint
        FROM pg_replication_slots, (SELECT pg_is_in_recovery() AS recovery OFFSET 0) r
       WHERE NOT temporary
      """;

  // Reads the archiving state and other server facts. Archiving also counts as failing if a file
  // has waited too long, because pg_stat_archiver does not report a command that hangs or is not
  // found.
  private static final String SERVER =
      """
      SELECT CASE WHEN current_setting('archive_mode') = 'always'
                    OR current_setting('archive_mode') = 'on' AND NOT pg_is_in_recovery()
             THEN EXISTS (SELECT FROM pg_ls_archive_statusdir()
                           WHERE name LIKE '%.ready'
                             AND (last_failed_time > COALESCE(last_archived_time, '-infinity')
                                  OR concat(current_setting('archive_command'),
                                            current_setting('archive_library', true)) = ''
                                  OR GREATEST(modification, last_archived_time)
                                     < now() - interval '5 minutes'))
             ELSE false END
           , pg_size_bytes(current_setting('max_wal_size'))
           , CASE current_setting('ssl') WHEN 'on' THEN current_setting('ssl_cert_file') END
           , EXISTS (SELECT FROM pg_db_role_setting, unnest(setconfig) AS setting
                      WHERE setting ~* '^synchronous_commit=(off|local|false|no|0)$')
             OR EXISTS (SELECT FROM pg_subscription WHERE subsynccommit ~* '^(off|local|false|no|0)$')
           , CASE WHEN current_setting('archive_mode') = 'on' AND NOT pg_is_in_recovery()
             THEN pg_size_bytes(current_setting('wal_segment_size'))
                  * (SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name ~ '^[0-9A-F]{24}.ready$')
             ELSE 0 END
           , pg_size_bytes(current_setting('wal_segment_size'))
           , 'on' IN (current_setting('wal_log_hints'), current_setting('data_checksums'))
        FROM pg_stat_archiver
      """;

  // Finds a trust rule in pg_hba.conf that admits a superuser. A local rule is ignored if only the
  // server's own operating system user can open the socket.
  private static final String TRUSTS_SUPERUSER =
      """
      SELECT CASE WHEN (pg_stat_file(current_setting('hba_file'), true)).size IS NULL THEN false
      ELSE EXISTS (
        SELECT FROM pg_hba_file_rules rule, pg_roles role
         WHERE auth_method = 'trust' AND database <> '{replication}' AND rolsuper AND rolcanlogin
           AND (user_name && ARRAY['all', rolname::text, '+' || rolname]
                OR EXISTS (SELECT FROM pg_auth_members
                            WHERE member = role.oid AND '+' || pg_get_userbyid(roleid) = ANY (user_name)))
           AND (type <> 'local' OR current_setting('unix_socket_directories') <> ''
                                   AND current_setting('unix_socket_permissions') !~ '[0145]{2}$')
           AND NOT EXISTS (SELECT FROM pg_hba_file_rules earlier
                            WHERE earlier.line_number < rule.line_number AND earlier.type = rule.type
                              AND earlier.database = '{all}'
                              AND earlier.user_name && ARRAY['all', rolname::text]
                              AND (earlier.address = 'all' OR (earlier.address, earlier.netmask)
                                   IS NOT DISTINCT FROM (rule.address, rule.netmask)))) END
      """;

  /** Limits the number of threads that a stalled DNS resolver can block. */
  private static final int MOST_THREADS = 32;

  private final Instance instance;
  private final ReplicationSlots slots;
  private final RemoteTrials remote;
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          0, MOST_THREADS, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), Inspection::thread);

  public Inspection(Instance instance, ReplicationSlots slots) {
    this.instance = instance;
    this.slots = slots;
    this.remote = new RemoteTrials(instance);
  }

  /**
   * Collects the server's facts and tests the failover prerequisites. Blocks until the deadline at
   * most.
   *
   * @param view the store's view, which lists the members to connect to
   */
  public Map<String, Object> ask(Optional<ClusterView> view, MonoTime deadline)
      throws ResourceException {
    if (!instance.postmaster().acceptsConnections()) {
      // Report at least the disks, because a full disk is the most common reason why the server is
      // down.
      return Map.of("disks", disks());
    }
    try (AdminConnection server = new AdminConnection(instance.connections(), instance.ticker())) {
      Map<String, Object> facts = server.query(deadline, SERVER, this::server).get(0);
      Map<String, String> settings = new TreeMap<>();
      server
          .query(deadline, SETTINGS, row -> Map.entry(row.getString(1), row.getString(2)))
          .forEach(setting -> settings.put(setting.getKey(), setting.getValue()));
      facts.put("settings", settings);
      facts.put("slots", server.query(deadline, SLOTS, this::slot));
      facts.put("disks", disks());
      facts.putAll(Wraparound.facts(server, deadline));
      AsPrimary primary = AsPrimary.of(instance, server, deadline);
      // Skip this query if pg_hba.conf is unreadable or invalid, which another finding reports.
      if (primary.hbaError().isEmpty()) {
        facts.put(
            "trusts_superuser",
            server.query(deadline, TRUSTS_SUPERUSER, row -> row.getBoolean(1)).get(0));
      }
      SyncStandbys standbys = primary.standbys();
      facts.put("standby_count", standbys.count());
      facts.put("standby_names", List.copyOf(standbys.names()));
      CompletableFuture<List<String>> foreign = foreignSubnets(view, primary, deadline);
      List<MemberRecord> followers = view.map(this::followers).orElse(List.of());
      List<CompletableFuture<PrerequisiteResult>> begun =
          view.map(keys -> begin(keys, primary, deadline)).orElse(List.of());
      List<PrerequisiteResult> trials =
          new ArrayList<>(
              new LocalTrials(instance, server, deadline)
                  .run(followers.stream().map(MemberRecord::name).toList()));
      trials.add(primary.writes());
      trials.add(PrerequisiteResult.of(Need.ACCESS_RULES, primary.hbaError()));
      begun.forEach(trial -> trials.add(trial.join()));
      facts.put("trials", PrerequisiteResult.encode(trials));
      facts.put("foreign_subnets", foreign.join());
      return facts;
    } catch (SQLException | IOException | RejectedExecutionException e) {
      throw new ResourceException("PostgreSQL cannot be inspected: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ResourceException("interrupted while PostgreSQL was inspected", e);
    }
  }

  private CompletableFuture<List<String>> foreignSubnets(
      Optional<ClusterView> view, AsPrimary primary, MonoTime deadline) {
    Supplier<List<String>> compare =
        () ->
            view.flatMap(keys -> keys.member(instance.config().name()))
                .flatMap(MemberRecord::asSource)
                .map(self -> InitSubnets.foreignTo(self.host(), primary.hba()))
                .orElse(List.of());
    return CompletableFuture.supplyAsync(compare, threads)
        .completeOnTimeout(
            List.of(), deadline.since(instance.ticker().now()).toMillis(), TimeUnit.MILLISECONDS);
  }

  private List<MemberRecord> followers(ClusterView view) {
    return view.members().values().stream()
        .filter(member -> PrerequisiteResult.wouldFollow(member, instance.config().name(), view))
        .toList();
  }

  /**
   * Starts the tests that involve other members. Starts none during an election, because the tests
   * would occupy WAL senders that the election needs.
   */
  private List<CompletableFuture<PrerequisiteResult>> begin(
      ClusterView view, AsPrimary primary, MonoTime deadline) {
    Optional<MemberRecord> self = view.member(instance.config().name());
    if (view.leader().isEmpty() || self.isEmpty()) {
      return List.of();
    }
    NodeName leader = view.leader().orElseThrow().holder();
    Predicate<MemberRecord> candidate =
        member -> !member.name().equals(leader) && !member.tags().nofailover();
    String systemId = view.initialize().map(Versioned::value).orElse("");
    Duration within =
        Duration.ofMillis(Math.max(1, deadline.since(instance.ticker().now()).toMillis()));
    List<CompletableFuture<PrerequisiteResult>> begun = new ArrayList<>();
    view.members().values().stream()
        .filter(candidate.and(member -> member.state() == RunState.RUNNING))
        .filter(member -> PrerequisiteResult.wouldFollow(self.get(), member.name(), view))
        .flatMap(member -> member.asSource().stream())
        .forEach(
            at ->
                begun.add(
                    attempt(Need.ADDRESS, within, () -> remote.follow(at, systemId, within))
                        .thenApply(trial -> trial.with(at.name()))));
    if (candidate.test(self.get())) {
      view.member(leader)
          .flatMap(MemberRecord::asSource)
          .ifPresent(
              at ->
                  begun.add(
                      attempt(
                          Need.CLIENTS, within, () -> remote.clients(at, primary.hba(), within))));
    }
    if (candidate.test(self.get()) && (primary.otherHba() || primary.editedHba())) {
      Credentials role = instance.config().replication();
      followers(view).stream()
          .flatMap(member -> member.asSource().stream())
          .forEach(
              at ->
                  begun.add(
                      attempt(Need.ADMISSION, within, () -> primary.admission(role, at))
                          .thenApply(trial -> trial.with(at.name()))));
    }
    return begun;
  }

  private CompletableFuture<PrerequisiteResult> attempt(
      Need need, Duration within, Supplier<PrerequisiteResult> trial) {
    return CompletableFuture.supplyAsync(trial, threads)
        .completeOnTimeout(
            new PrerequisiteResult(need, "", Outcome.UNKNOWN, "no answer came in time"),
            within.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  private static Thread thread(Runnable work) {
    return OwnThread.create("postgres-check", work);
  }

  private List<Map<String, Long>> disks() {
    Path data = instance.config().dataDir();
    return Stream.of(data.toFile(), data.resolve("pg_wal").toFile())
        .map(
            place ->
                Map.of("free_bytes", place.getUsableSpace(), "total_bytes", place.getTotalSpace()))
        .toList();
  }

  private Map<String, Object> server(ResultSet row) throws SQLException {
    Map<String, Object> facts = new LinkedHashMap<>();
    facts.put("archiving_fails", row.getBoolean(1));
    facts.put("max_wal_bytes", row.getLong(2));
    facts.put("some_commit_alone", row.getBoolean(4));
    facts.put("unarchived_bytes", row.getLong(5));
    facts.put("archive_keep_bytes", instance.settings().archive().keepBytes());
    facts.put("segment_bytes", row.getLong(6));
    facts.put("cannot_rewind", instance.settings().useRewind() && !row.getBoolean(7));
    facts.put(
        "placeholder_password",
        Stream.of(
                instance.config().superuser(),
                instance.config().replication(),
                instance.config().rewind())
            .anyMatch(role -> role.password().filter(Secrets::isPlaceholder).isPresent()));
    facts.put("newest_tested_major", MajorVersions.NEWEST_TESTED);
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
