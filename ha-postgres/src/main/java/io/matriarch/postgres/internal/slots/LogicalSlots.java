package io.matriarch.postgres.internal.slots;

import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.net.OwnThread;
import io.matriarch.core.resource.Follower;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.Retention;
import io.matriarch.postgres.ServerRole;
import io.matriarch.postgres.internal.control.Disk;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.parameters.SlotNames;
import io.matriarch.postgres.internal.parameters.SlotSettings;
import io.matriarch.postgres.internal.parameters.SlotSettings.Logical;
import io.matriarch.postgres.internal.sql.StartObstacle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the primary's logical replication slots survive a change of primary. The primary lists the
 * slots that {@link SlotSettings#copies} selects, and the leader publishes their names. A replica
 * cannot create a slot at an earlier LSN, so it copies the slot's state file from the {@link
 * SlotSource}, which requires a restart. The replica advances its copy as the consumer confirms
 * changes, and drops the copy when the original is gone. The primary creates a declared slot only
 * once, and never drops a slot. Thread safe.
 */
public final class LogicalSlots implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogicalSlots.class);

  private static final String PRIMARYS_TIMELINE =
      "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8) WHERE NOT pg_is_in_recovery()";
  private static final Duration CONNECT = Duration.ofSeconds(3);
  private static final Duration LONGEST_STATEMENT = Duration.ofHours(1);
  private static final Duration BETWEEN_COPIES = Duration.ofMinutes(10);
  private static final Duration BETWEEN_RESTARTS = Duration.ofMinutes(1);

  /**
   * The SQLSTATEs that mean that a slot can never advance again, because its WAL is gone or it was
   * invalidated.
   */
  private static final Set<String> BROKEN = Set.of("58P01", "55000");

  private static final String HAS_WAL =
      """
      SELECT 1 FROM pg_ls_waldir() w, pg_control_init() c, pg_wal_lsn_diff(?::pg_lsn, '0/0') lsn
       WHERE substr(lower(w.name), 9) = lpad(to_hex(lsn::bigint >> 32), 8, '0')
          || lpad(to_hex((lsn::bigint & 4294967295) / c.bytes_per_wal_segment), 8, '0')
      """;

  /**
   * Terminates the walsender that uses a slot. A consumer that reads through SQL functions is not
   * terminated, because it releases the slot by itself.
   */
  private static final String END_CONSUMER =
      """
      SELECT pg_terminate_backend(r.pid)
        FROM pg_replication_slots s JOIN pg_stat_replication r ON r.pid = s.active_pid
       WHERE s.slot_name = ?
      """;

  /**
   * A slot's state file as hexadecimal text, and the slot as the source showed it just after the
   * file was read.
   */
  private record Copy(String stateHex, LogicalSlot slot, ReplicationSource source) {}

  private final Instance instance;
  private final RestartLock restartLock;
  private final Object listLock = new Object();
  private final Map<String, MonoTime> copiedAt = new ConcurrentHashMap<>();
  private final Map<String, Copy> fetched = new ConcurrentHashMap<>();
  private final Map<String, MonoTime> interruptedAt = new ConcurrentHashMap<>();
  private volatile Map<String, Copy> toInstall = Map.of();
  private volatile Connection busy;
  private volatile boolean besidePatroni;
  private volatile MonoTime restartedAt = MonoTime.MIN;
  private volatile boolean closed;
  private Thread worker;

  // The following fields are used only by the worker thread, of which one runs at a time.
  private final Map<String, Integer> safeFromXmin = new HashMap<>();
  private final Set<String> unproven = new TreeSet<>();
  private Set<String> undecodable = Set.of();
  private final Map<String, String> logged = new HashMap<>();
  private final Map<String, MonoTime> wantedAt = new HashMap<>();

  /** For each copy, the timeline of the last primary on which its original was seen. */
  private final Map<String, String> seenOn = new HashMap<>();

  LogicalSlots(Instance instance) {
    this.instance = instance;
    this.restartLock = new RestartLock(instance);
  }

  /**
   * Starts a maintenance pass over the slots, unless one is running. The pass has its own thread,
   * because creating a slot waits for open transactions, and advancing a slot reads WAL.
   *
   * @param published the leader's slots, except those that are known to be physical
   */
  synchronized void keep(Set<String> published, Retention retention) throws IOException {
    // Note whether any follower runs Patroni, which does not copy failover slots.
    besidePatroni = retention.followers().stream().anyMatch(Follower::foreign);
    if (closed || worker != null && worker.isAlive()) {
      return;
    }
    SlotSettings settings = instance.settings().slots();
    list(names -> published.stream().filter(settings.logical()::containsKey).forEach(names::add));
    if (decodes() || !settings.logical().isEmpty() || !names().isEmpty()) {
      worker =
          OwnThread.create("postgres-logical-slots", () -> round(settings, published, retention));
      worker.start();
    } else {
      toInstall = Map.of();
    }
  }

  /**
   * Whether slot copies have been fetched that {@link #installCopies} must write during a restart.
   */
  public boolean needsRestart() {
    return !toInstall.isEmpty();
  }

  /**
   * Forgets all slot copies, so that new ones are fetched without the usual delay. Call this method
   * when an upgrade, a rewind or a clone begins, because each of them removes the copies.
   */
  public void forgetCopies() {
    copiedAt.clear();
    restartedAt = MonoTime.MIN;
    fetched.clear();
    toInstall = Map.of();
  }

  /** Writes the fetched copies into the data directory of a stopped replica. Failure is logged. */
  public void installCopies() {
    Map<String, Copy> copies = toInstall;
    toInstall = Map.of();
    copies.forEach(
        (name, copy) -> {
          restartedAt = instance.ticker().now();
          copiedAt.put(name, restartedAt);
          // If the agent is interrupted here, PostgreSQL removes the .tmp folder at its next start.
          Path unfinished = instance.data().path().resolve("pg_replslot").resolve(name + ".tmp");
          try {
            if (instance.role() != ServerRole.PRIMARY
                && decodes()
                && instance.files().writtenSource().equals(Optional.of(copy.source()))) {
              instance.data().create(unfinished);
              list(names -> names.add(name));
              instance
                  .data()
                  .write(unfinished.resolve("state"), HexFormat.of().parseHex(copy.stateHex()));
              Path slot = unfinished.resolveSibling(name);
              if (Files.exists(slot)) {
                Disk.move(unfinished.resolve("state"), slot.resolve("state"));
              } else {
                Disk.move(unfinished, slot);
              }
            }
          } catch (IOException | ResourceException e) {
            LOG.warn("logical slot {}: cannot write its copy: {}", name, Disk.reason(e));
          }
        });
  }

  private void round(SlotSettings settings, Set<String> published, Retention retention) {
    Map<String, Copy> ready = new HashMap<>();
    try {
      boolean primary = ask("SELECT 1 WHERE NOT pg_is_in_recovery()").isPresent();
      if (!primary && serverSyncs()) {
        dropUnsynchronized(settings);
      }
      Map<String, LogicalSlot> own = instance.admin().call(instance.in(CONNECT), LogicalSlot::of);
      list(names -> names.removeIf(name -> !settings.logical().containsKey(name) && isGone(name)));
      checkPlugins(own.values());
      fetched.keySet().removeIf(name -> primary || !published.contains(name));
      if (primary) {
        onPrimary(settings, own, retention);
      } else {
        onReplica(own, published, retention, ready);
      }
    } catch (SQLException | IOException | ResourceException e) {
      ready.clear();
      warn("maintenance", e.getMessage());
    }
    if (ready.isEmpty() && needsRestart() && !serverAnswers()) {
      // The restart for the copies of the previous pass has interrupted this pass.
      return;
    }
    toInstall = ready;
    if (!ready.isEmpty()) {
      instance.hint().run();
    }
  }

  /** Whether the data directory lacks the slot, and no copy of it is being written. */
  private boolean isGone(String name) {
    Path slots = instance.data().path().resolve("pg_replslot");
    return !Files.exists(slots.resolve(name + ".tmp")) && !Files.exists(slots.resolve(name));
  }

  private boolean serverAnswers() {
    try {
      return ask("SELECT 1").isPresent();
    } catch (SQLException e) {
      return false;
    }
  }

  /**
   * Warns about slots whose plugin is missing from {@code output_plugin_libraries}, if the server
   * has that parameter. Copying and advancing a slot load no plugin, so otherwise only the consumer
   * would notice the problem, after a failover. The agent does not change the list, because it
   * protects the server against replication roles.
   */
  private void checkPlugins(Collection<LogicalSlot> slots) throws SQLException {
    Optional<List<String>> allowed =
        ask("SELECT current_setting('output_plugin_libraries', true)")
            .map(list -> List.of(list.replace("\"", "").strip().split("\\s*,\\s*", -1)));
    Set<String> found = new TreeSet<>();
    for (LogicalSlot slot : slots) {
      if (allowed.filter(plugins -> !plugins.contains(slot.kind().plugin())).isPresent()) {
        found.add(slot.name());
        if (!undecodable.contains(slot.name())) {
          LOG.warn(
              "logical slot {}: this server would refuse its consumer; add {} to output_plugin_libraries",
              slot.name(),
              slot.kind().plugin());
        }
      }
    }
    undecodable = found;
  }

  private boolean serverSyncs() throws SQLException {
    return instance.settings().serverSyncsSlots() && hasFailoverSlots();
  }

  /**
   * Whether the server would send a failover slot's consumer only the changes that the synchronous
   * standbys already have.
   */
  private boolean serverHoldsBack() throws SQLException {
    return instance.settings().synchronous().mode() != Mode.OFF && hasFailoverSlots();
  }

  /** Whether the copied slots should have PostgreSQL's {@code failover} option. */
  private boolean wantsFailover() throws SQLException {
    return serverSyncs() || !besidePatroni && hasFailoverSlots();
  }

  private boolean hasFailoverSlots() throws SQLException {
    return ask("SELECT 1 WHERE current_setting('server_version_num')::int >= 170000").isPresent();
  }

  /**
   * Whether PostgreSQL, instead of the agent, must synchronize this slot. If the agent copied a
   * slot that PostgreSQL has ever synchronized, the copy could be neither advanced nor dropped.
   */
  private boolean isLeftToServer(LogicalSlot slot) {
    return slot.failover() && (slot.synced() || instance.settings().serverSyncsSlots());
  }

  /**
   * Drops the failover slots that this replica still has from its time as the primary. They retain
   * WAL, and prevent PostgreSQL from synchronizing any slot.
   */
  private void dropUnsynchronized(SlotSettings settings) throws SQLException {
    for (LogicalSlot slot : instance.admin().call(instance.in(CONNECT), LogicalSlot::of).values()) {
      if (slot.failover()
          && !settings.ignores(slot.name(), slot.kind())
          && ask(
                  """
            SELECT pg_drop_replication_slot(s.slot_name) FROM pg_replication_slots s
            WHERE s.slot_name = ? AND NOT s.synced AND NOT s.active
              AND EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')
            """,
                  slot.name())
              .isPresent()) {
        info(slot.name(), "dropped, so that PostgreSQL synchronizes it from the new primary");
      }
    }
  }

  private void onPrimary(SlotSettings settings, Map<String, LogicalSlot> own, Retention retention)
      throws SQLException, IOException {
    restartLock.release();
    wantedAt.clear();
    Map<String, Logical> kinds = new TreeMap<>(settings.logical());
    kinds.remove(instance.files().self());
    retention.followers().forEach(member -> kinds.remove(SlotNames.of(member.name())));
    own.forEach((name, slot) -> kinds.putIfAbsent(name, slot.kind()));
    for (Map.Entry<String, Logical> entry : kinds.entrySet()) {
      String name = entry.getKey();
      Optional<LogicalSlot> slot = Optional.ofNullable(own.get(name));
      if (!settings.copies(name, entry.getValue())) {
        list(names -> names.remove(name));
      } else if (slot.map(LogicalSlot::valid).orElse(true)) {
        try {
          onPrimary(name, entry.getValue(), slot);
        } catch (SQLException e) {
          warn(name, e.getMessage());
        }
        // List the slot only after its failover option is set, so that one copy is enough.
        if (!isGone(name) && list(names -> names.add(name))) {
          instance.hint().run();
        }
      }
    }
  }

  private void onPrimary(String name, Logical kind, Optional<LogicalSlot> slot)
      throws SQLException, IOException {
    safeFromXmin.remove(name);
    if (slot.isEmpty() && names().contains(name)) {
      // Do not create the slot again, because its consumer would then continue without noticing
      // that it has missed changes.
      warn(
          name,
          "is missing on the primary, so its consumer misses changes; create it with pg_create_logical_replication_slot and resynchronize the consumer");
    } else if (slot.isEmpty()) {
      inDatabase(
          kind,
          "SELECT pg_create_logical_replication_slot(?, ?"
              + (wantsFailover() ? ", failover => true)" : ")"),
          name,
          kind.plugin());
      LOG.info("logical slot {}: created", name);
    } else if (unproven.remove(name)) {
      warn(name, "was not ready for a failover yet; decoding may fail for lack of catalog rows");
    } else if (!slot.get().kind().equals(kind)) {
      warn(name, "exists with another database or plugin than configured; it is kept as it is");
    } else if (besidePatroni && !instance.settings().slots().logical().containsKey(name)) {
      warn(name, "is not declared in slots, so Patroni does not copy it");
    } else if (slot.get().failover() != wantsFailover()) {
      if (!slot.get().failover() || !serverHoldsBack()) {
        alter(slot.get(), !slot.get().failover());
      } else {
        warn(name, "is a failover slot, which Patroni does not copy; set sync_replication_slots");
      }
    } else if (!slot.get().failover() && serverHoldsBack()) {
      warn(
          name,
          "is no failover slot, because Patroni would not copy one, so its consumer can get commits that no standby has; set sync_replication_slots");
    }
  }

  /**
   * Sets or clears a slot's {@code failover} option. PostgreSQL alters only a slot that is not in
   * use. A connected consumer is disconnected if the change protects that consumer; otherwise the
   * change is postponed until the slot is idle.
   */
  private void alter(LogicalSlot slot, boolean failover) throws SQLException {
    String name = slot.name();
    MonoTime now = instance.ticker().now();
    if (slot.active()) {
      if (!(serverHoldsBack() || serverSyncs())
          || !now.hasReached(interruptedAt.getOrDefault(name, MonoTime.MIN).plus(BETWEEN_COPIES))) {
        return;
      }
      interruptedAt.put(name, now);
      LOG.info(
          "logical slot {}: disconnecting its consumer once, to make it a failover slot", name);
    }
    try (Connection server = instance.connections().localLogical(slot.kind().database(), CONNECT);
        Statement statement = server.createStatement()) {
      int backend = server.unwrap(PGConnection.class).getBackendPID();
      server.setNetworkTimeout(Runnable::run, (int) CONNECT.toMillis());
      if (slot.active()) {
        ask(END_CONSUMER, name);
      }
      try {
        // The command waits until the slot is released, and acquires it before the consumer can
        // reconnect.
        statement.execute("ALTER_REPLICATION_SLOT \"%s\" (FAILOVER %s)".formatted(name, failover));
      } catch (SQLException e) {
        ask("SELECT pg_terminate_backend(?::int)", backend);
        throw e;
      }
    }
    info(
        name,
        failover ? "is now a failover slot" : "is no failover slot now, so that Patroni copies it");
  }

  private void onReplica(
      Map<String, LogicalSlot> own,
      Set<String> published,
      Retention retention,
      Map<String, Copy> ready)
      throws SQLException, IOException, ResourceException {
    SlotSettings settings = instance.settings().slots();
    MonoTime now = instance.ticker().now();
    // Without wal_level = logical, a copy would prevent the server's start.
    boolean keepsCopies =
        decodes() && instance.settings().standby().isEmpty() && !retention.cascadesOnly();
    Set<String> wanted = new TreeSet<>(keepsCopies ? published : Set.of());
    wantedAt.keySet().retainAll(own.keySet());
    seenOn.keySet().retainAll(own.keySet());
    for (String name : names()) {
      LogicalSlot copy = own.get(name);
      if (copy == null) {
        continue;
      }
      if (published.contains(name) || !wantedAt.containsKey(name)) {
        wantedAt.put(name, now);
      }
      if (keepsCopies
          && settings.copies(name, copy.kind())
          && !now.isAfter(wantedAt.get(name).plus(settings.ttl()))) {
        wanted.add(name);
      } else if (copy.active()) {
        // A consumer uses the slot on this replica, so the slot is no longer a copy.
        list(names -> names.remove(name));
      } else {
        drop(copy);
      }
    }
    Optional<ReplicationSource> source = instance.files().writtenSource();
    if (wanted.isEmpty() || source.isEmpty()) {
      restartLock.release();
      return;
    }
    try (SlotSource original =
        SlotSource.open(instance, source.get(), retention.upstream(), CONNECT)) {
      // Only a primary that has had the slot proves that it was dropped. A replica, or a member
      // that has just been promoted, may never have had a copy.
      Optional<String> timeline = first(original.connection(), PRIMARYS_TIMELINE);
      Map<String, LogicalSlot> originals = LogicalSlot.of(original.connection());
      for (String name : wanted) {
        LogicalSlot theirs = originals.get(name);
        try {
          if (theirs != null && settings.copies(name, theirs.kind())) {
            timeline.ifPresent(it -> seenOn.put(name, it));
            follow(theirs, Optional.ofNullable(own.get(name)), original, source.get(), ready);
          } else if (timeline.isPresent() && own.containsKey(name) && names().contains(name)) {
            if (timeline.get().equals(seenOn.get(name))) {
              copiedAt.remove(name);
              drop(own.get(name));
            } else {
              warn(
                  name,
                  "is missing on the primary; this copy stays for member_slots_ttl, so switch over to this member if its consumer still needs it");
            }
          }
        } catch (SQLException e) {
          warn(name, e.getMessage());
        }
      }
      ready.keySet().retainAll(published);
      if (ready.isEmpty()) {
        restartLock.releaseIfBack(original);
      } else if (restartLock.acquire(original, peers(retention, originals.keySet()))) {
        ready.keySet().forEach(name -> info(name, "this replica restarts to take a copy"));
        unproven.addAll(ready.keySet());
      } else {
        ready
            .keySet()
            .forEach(name -> info(name, "its copy waits until the other replicas stream"));
        ready.clear();
      }
    }
  }

  /** Returns the slots of the leader's other direct replicas, including those that are down. */
  private Set<String> peers(Retention retention, Set<String> logical) {
    Set<String> peers = new TreeSet<>(retention.leaderSlots().keySet());
    peers.removeAll(logical);
    peers.removeAll(instance.settings().slots().physical());
    peers.removeIf(name -> name.contains(".") || name.equals(instance.files().self()));
    retention.upstream().forEach(member -> peers.remove(SlotNames.of(member.name())));
    retention.followers().stream()
        .filter(Follower::cascading)
        .forEach(member -> peers.remove(SlotNames.of(member.name())));
    return peers;
  }

  /**
   * Brings this replica's copy of a slot up to date. If a slot was dropped and created again with
   * the same properties, advancing the old copy makes it equal to the new slot.
   */
  private void follow(
      LogicalSlot theirs,
      Optional<LogicalSlot> own,
      SlotSource original,
      ReplicationSource source,
      Map<String, Copy> ready)
      throws SQLException, IOException {
    String name = theirs.name();
    if (!theirs.valid()) {
      warn(name, "has no usable original on " + original.address());
    } else if (isLeftToServer(theirs)) {
      if (own.isPresent()) {
        drop(own.get());
      }
      if (!serverSyncs()) {
        warn(
            name,
            "is a failover slot, which only PostgreSQL synchronizes; set sync_replication_slots");
      }
    } else if (own.isEmpty()) {
      fetch(name, original.connection(), source, ready);
    } else if (!own.get().kind().equals(theirs.kind())) {
      copiedAt.remove(name);
      drop(own.get());
    } else if (!own.get().valid()
        || !names().contains(name)
        || (own.get().failover() && !theirs.failover() && mayCopy(name))) {
      drop(own.get());
    } else if (mayCopy(name)
        && (theirs.twoPhase() != own.get().twoPhase()
            || (theirs.failover() && !own.get().failover() && serverHoldsBack()))) {
      // A standby cannot alter a slot, so fetch a new copy. Keep advancing the old copy until the
      // new one replaces it.
      advance(own.get(), theirs);
      fetch(name, original.connection(), source, ready);
    } else {
      fetched.remove(name);
      advance(own.get(), theirs);
      judge(own.get(), theirs, original.hearsFeedback());
    }
  }

  /**
   * Fetches a slot's state file from the source. The copy is added to {@code ready} only when this
   * replica has the oldest WAL that the slot needs, and has replayed up to the slot's confirmed
   * LSN.
   */
  private void fetch(
      String name, Connection remote, ReplicationSource source, Map<String, Copy> ready)
      throws SQLException {
    safeFromXmin.remove(name);
    if (!mayCopy(name)) {
      return;
    }
    Copy copy = fetched.remove(name);
    if (copy == null || !copy.source().equals(source)) {
      String state =
          first(
                  remote,
                  "SELECT encode(pg_read_binary_file(?), 'hex')",
                  "pg_replslot/" + name + "/state")
              .orElseThrow();
      copy = new Copy(state, LogicalSlot.of(remote).get(name), source);
    }
    if (copy.slot() == null) {
      return;
    }
    int needed =
        Integer.parseInt(
                ask("SELECT count(*) FROM pg_replication_slots WHERE slot_name <> ?", name)
                    .orElseThrow())
            + ready.size()
            + 1;
    if (needed > Integer.parseInt(controlled("max_replication_slots"))) {
      warn(name, "no slot is left for its copy; raise max_replication_slots");
    } else if (ask(
            "SELECT 1 WHERE pg_last_wal_replay_lsn() >= ?::pg_lsn", copy.slot().confirmedLsn())
        .isEmpty()) {
      fetched.put(name, copy);
    } else if (ask(HAS_WAL, copy.slot().restartLsn()).isEmpty()) {
      warn(
          name,
          "needs older WAL than this replica has; it is copied once its consumer has caught up");
    } else {
      install(name, copy, ready);
    }
  }

  private void install(String name, Copy copy, Map<String, Copy> ready) throws SQLException {
    Optional<String> obstacle = StartObstacle.of(instance.admin(), instance.in(CONNECT));
    if (obstacle.isPresent()) {
      warn(name, "its copy needs a restart, but " + obstacle.get());
      return;
    }
    ready.put(name, copy);
  }

  private boolean mayCopy(String name) {
    MonoTime now = instance.ticker().now();
    return now.hasReached(restartedAt.plus(BETWEEN_RESTARTS))
        && now.hasReached(copiedAt.getOrDefault(name, MonoTime.MIN).plus(BETWEEN_COPIES));
  }

  private void advance(LogicalSlot own, LogicalSlot theirs) throws SQLException {
    if (own.active() || own.confirmedLsn().compareTo(theirs.confirmedLsn()) >= 0) {
      return;
    }
    try {
      inDatabase(
          own.kind(),
          """
          SELECT pg_replication_slot_advance(?, LEAST(?::pg_lsn, pg_last_wal_replay_lsn()))
           WHERE pg_is_in_recovery() AND pg_last_wal_replay_lsn() > ?::pg_lsn
          """,
          own.name(),
          theirs.confirmedLsn(),
          own.confirmedLsn());
    } catch (SQLException e) {
      if (BROKEN.contains(String.valueOf(e.getSQLState()))) {
        drop(own);
      }
      throw e;
    }
  }

  /**
   * Determines whether a slot's copy is ready for a failover. Until the source receives this
   * replica's {@code hot_standby_feedback}, only the source's own slot protects catalog rows from
   * vacuum. The copy is ready once it needs no older rows than the source's slot needed when the
   * feedback arrived.
   */
  private void judge(LogicalSlot own, LogicalSlot theirs, boolean feedback) {
    String name = own.name();
    if (feedback) {
      safeFromXmin.putIfAbsent(name, theirs.catalogXmin());
    }
    if (feedback && own.catalogXmin() - safeFromXmin.get(name) >= 0) {
      safeFromXmin.put(name, own.catalogXmin());
      unproven.remove(name);
      info(
          name,
          undecodable.contains(name)
              ? "is current, but its plugin is not allowed here"
              : "ready for a failover");
    }
  }

  /** Drops a copy, unless the server has been promoted in the meantime. */
  private void drop(LogicalSlot slot) throws SQLException {
    SlotSettings settings = instance.settings().slots();
    if (!slot.active()
        && !isLeftToServer(slot)
        && !settings.paused()
        && !(settings.logical().containsKey(slot.name())
            && settings.ignores(slot.name(), slot.kind()))
        && ask("SELECT pg_drop_replication_slot(?) WHERE pg_is_in_recovery()", slot.name())
            .isPresent()) {
      info(slot.name(), "dropped");
    }
  }

  /**
   * Records on a stopped server that all configured slots have existed, even those that this server
   * never had. The agent then does not create any of them again.
   */
  public static void neverCreate(Instance instance, SlotSettings settings) throws IOException {
    instance.data().setLogicalSlots(settings.logical().keySet());
  }

  Set<String> names() throws IOException {
    return instance.data().logicalSlots();
  }

  /** Edits the list of {@link #names}, and returns whether it has changed. */
  private boolean list(Consumer<Set<String>> change) throws IOException {
    synchronized (listLock) {
      Set<String> before = names();
      Set<String> names = new TreeSet<>(before);
      change.accept(names);
      if (!names.equals(before)) {
        instance.data().setLogicalSlots(names);
      }
      return !names.equals(before);
    }
  }

  private boolean decodes() {
    return instance.settings().allowsLogicalSlots();
  }

  private String controlled(String parameter) {
    return instance.settings().controlled().get(parameter);
  }

  private Optional<String> ask(String sql, Object... values) throws SQLException {
    return instance.admin().call(instance.in(CONNECT), server -> first(server, sql, values));
  }

  private void inDatabase(Logical kind, String sql, Object... values) throws SQLException {
    try (Connection server =
        instance.connections().local(kind.database(), "matriarch slots", CONNECT)) {
      busy = server;
      server.setNetworkTimeout(Runnable::run, (int) LONGEST_STATEMENT.plus(CONNECT).toMillis());
      first(
          server, "SELECT set_config('statement_timeout', ?, false)", LONGEST_STATEMENT.toMillis());
      if (!closed) {
        first(server, sql, values);
      }
    } finally {
      busy = null;
    }
  }

  /** Runs a query, and returns the first column of its first row. */
  static Optional<String> first(Connection server, String sql, Object... values)
      throws SQLException {
    try (PreparedStatement statement = server.prepareStatement(sql)) {
      for (int i = 0; i < values.length; i++) {
        statement.setString(i + 1, values[i].toString());
      }
      try (ResultSet row = statement.executeQuery()) {
        return row.next() ? Optional.ofNullable(row.getString(1)) : Optional.empty();
      }
    }
  }

  private void info(String slot, String text) {
    if (!text.equals(logged.put(slot, text))) {
      LOG.info("logical slot {}: {}", slot, text);
    }
  }

  private void warn(String slot, String text) {
    if (!closed && !String.valueOf(text).equals(logged.put(slot, text))) {
      LOG.warn("logical slot {}: {}", slot, text);
    }
  }

  /** Aborts any running statement, and waits a few seconds at most for the worker thread to end. */
  @Override
  public synchronized void close() {
    closed = true;
    Connection running = busy;
    try {
      if (running != null) {
        running.abort(Runnable::run);
      }
      if (worker != null) {
        worker.join(CONNECT.toMillis());
      }
      restartLock.release();
    } catch (SQLException e) {
      LOG.debug("the connection for logical slots did not close", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
