package io.matriarch.postgres.internal.slots;

import io.matriarch.core.model.MonoTime;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.parameters.SlotSettings;
import io.matriarch.postgres.internal.parameters.SlotSettings.Logical;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the replication slots that the agent does not manage and that are not in {@code
 * ignore_slots}. Reports abandoned slots, and drops unused ones if {@code drop_unmanaged_slots} is
 * set. Thread safe.
 */
final class UnmanagedSlots {
  private static final Logger LOG = LoggerFactory.getLogger(UnmanagedSlots.class);

  /**
   * The minimum idle time before a slot is dropped or reported, so that a client has time to use a
   * slot that it has just created.
   */
  private static final Duration GRACE = Duration.ofSeconds(2);

  // Columns that exist only in newer versions are read through to_jsonb, which yields null on older
  // servers.
  private static final String SQL =
      """
      SELECT slot_name, database, plugin, active, r.recovery
           , concat(restart_lsn, ' ', confirmed_flush_lsn)
           , GREATEST(pg_wal_lsn_diff(CASE WHEN r.recovery THEN pg_last_wal_replay_lsn()
                                      ELSE pg_current_wal_flush_lsn() END, restart_lsn), 0)::bigint
           , (to_jsonb(s) ->> 'failover')::bool, (to_jsonb(s) ->> 'synced')::bool
        FROM pg_replication_slots s, (SELECT pg_is_in_recovery() AS recovery OFFSET 0) r
       WHERE NOT temporary
      """;

  /**
   * A row of {@code pg_replication_slots}.
   *
   * @param lsns the slot's LSNs as text, which changes whenever the slot advances
   * @param walBytes how much WAL the slot retains
   */
  private record Slot(
      String name,
      Optional<Logical> logical,
      boolean active,
      boolean onReplica,
      String lsns,
      long walBytes,
      boolean failover,
      boolean synced) {}

  /**
   * A slot, and how long it has been idle.
   *
   * @param since the time since which the slot has been neither active nor advanced
   * @param used whether the slot was seen in use while the server had its current role
   */
  private record Idle(Slot slot, MonoTime since, boolean used) {}

  private final Instance instance;
  private Map<String, Idle> idle = Map.of();
  private volatile Map<String, Long> abandoned = Map.of();

  UnmanagedSlots(Instance instance) {
    this.instance = instance;
  }

  /** Returns how many bytes of WAL each abandoned slot retains, by slot name. */
  Map<String, Long> abandoned() {
    return abandoned;
  }

  /**
   * Checks all slots once, and drops those that are due. Returns an error message for each slot
   * that could not be dropped. An undeclared logical slot is watched on the primary, and its copies
   * share its fate.
   */
  synchronized List<String> review(Set<String> managed, Set<String> copies, MonoTime deadline)
      throws SQLException {
    SlotSettings settings = instance.settings().slots();
    List<String> failures = new ArrayList<>();
    Map<String, Idle> seen = new HashMap<>();
    for (Slot slot : instance.admin().call(deadline, UnmanagedSlots::read)) {
      if (settings.listsAsIgnored(slot.name(), slot.logical()) || isSynchronized(slot)) {
        continue;
      }
      if (!managed.contains(slot.name()) && !(slot.onReplica() && copies.contains(slot.name()))) {
        Idle state = idle(slot);
        if (isDue(state, settings)) {
          drop(slot, deadline).ifPresent(failures::add);
        } else {
          seen.put(slot.name(), state);
        }
      }
    }
    idle = seen;
    report(settings);
    return failures;
  }

  private boolean isSynchronized(Slot slot) {
    return slot.onReplica() && slot.synced() && instance.settings().serverSyncsSlots();
  }

  /**
   * Whether PostgreSQL would drop the slot. It refuses for an active slot, and for a replica's slot
   * that it has ever synchronized.
   */
  private static boolean droppable(Slot slot) {
    return !slot.active() && !(slot.onReplica() && slot.synced());
  }

  private Idle idle(Slot slot) {
    Idle before = idle.get(slot.name());
    MonoTime now = instance.ticker().now();
    if (before == null || before.slot().onReplica() != slot.onReplica()) {
      return new Idle(slot, now, slot.active());
    }
    boolean used =
        slot.active() || before.slot().active() || !slot.lsns().equals(before.slot().lsns());
    return used ? new Idle(slot, now, true) : new Idle(slot, before.since(), before.used());
  }

  /**
   * Whether {@code drop_unmanaged_slots} applies to this slot now. A primary's failover slot is
   * never dropped, because PostgreSQL manages it; Patroni also keeps it.
   */
  private boolean isDue(Idle state, SlotSettings settings) {
    Slot slot = state.slot();
    return settings.dropUnmanaged()
        && !settings.paused()
        && droppable(slot)
        && (slot.onReplica() || !slot.failover())
        && idleFor(state, GRACE);
  }

  /**
   * Whether a slot has been idle for {@code ttl}. A slot that was never used on this replica counts
   * as abandoned sooner, because the consumer of a former primary's slot has moved to the new
   * primary.
   */
  private boolean isAbandoned(Idle state, SlotSettings settings) {
    boolean leftBehind = state.slot().onReplica() && !state.used();
    return idleFor(state, GRACE) && (leftBehind || idleFor(state, settings.ttl()));
  }

  private boolean idleFor(Idle state, Duration time) {
    return !state.slot().active() && instance.ticker().now().hasReached(state.since().plus(time));
  }

  private void report(SlotSettings settings) {
    Map<String, Long> before = abandoned;
    Map<String, Long> found = new TreeMap<>();
    idle.forEach(
        (name, state) -> {
          if (isAbandoned(state, settings)) {
            found.put(name, state.slot().walBytes());
          }
        });
    abandoned = Collections.unmodifiableMap(found);
    for (String name : found.keySet()) {
      if (!before.containsKey(name)) {
        LOG.warn(
            "replication slot {} is abandoned and keeps WAL; drop it, name it in ignore_slots, or"
                + " set drop_unmanaged_slots",
            name);
      }
    }
    if (!found.keySet().equals(before.keySet())) {
      instance.hint().run();
    }
  }

  private Optional<String> drop(Slot slot, MonoTime deadline) {
    try {
      instance
          .admin()
          .call(
              deadline,
              server -> LogicalSlots.first(server, SlotStep.Kind.DROP.sql(), slot.name()));
      LOG.info("replication slot {}: dropped, because drop_unmanaged_slots is set", slot.name());
      return Optional.empty();
    } catch (SQLException e) {
      return Optional.of(slot.name() + ": " + e.getMessage());
    }
  }

  private static List<Slot> read(Connection server) throws SQLException {
    List<Slot> slots = new ArrayList<>();
    try (PreparedStatement statement = server.prepareStatement(SQL);
        ResultSet row = statement.executeQuery()) {
      while (row.next()) {
        String plugin = row.getString(3);
        slots.add(
            new Slot(
                row.getString(1),
                Optional.ofNullable(row.getString(2))
                    .map(database -> new Logical(database, plugin)),
                row.getBoolean(4),
                row.getBoolean(5),
                row.getString(6),
                row.getLong(7),
                row.getBoolean(8),
                row.getBoolean(9)));
      }
    }
    return slots;
  }
}
