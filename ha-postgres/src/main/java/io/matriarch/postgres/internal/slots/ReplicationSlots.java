package io.matriarch.postgres.internal.slots;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.resource.Follower;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.Retention;
import io.matriarch.postgres.ServerRole;
import io.matriarch.postgres.internal.archive.ArchiveKeeper;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.parameters.EffectiveSettings;
import io.matriarch.postgres.internal.parameters.SlotNames;
import io.matriarch.postgres.internal.slots.SlotPlan.Need;
import io.matriarch.postgres.internal.slots.SlotPlan.Server;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one physical replication slot per follower, and the cluster's permanent slots. A replica
 * has a permanent slot only while the leader publishes it: otherwise the copy would keep WAL for
 * ever. A slot that this class once kept is dropped some time after it was last wanted, and only
 * while it is not in use. {@link UnmanagedSlots} watches the other slots.
 */
public final class ReplicationSlots {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicationSlots.class);

  private static final String STATE =
      """
      SELECT r.recovery
           , EXISTS (SELECT FROM pg_stat_get_wal_receiver() w WHERE w.status = 'streaming')
           , CASE WHEN r.recovery THEN COALESCE(pg_last_wal_replay_lsn(), '0/0')
                  ELSE pg_current_wal_flush_lsn() END::text
           , (pg_control_checkpoint()).redo_lsn::text
           , current_setting('max_replication_slots')::int
               - (SELECT count(*) FROM pg_get_replication_slots())::int
           , s.slot_name, s.active, s.restart_lsn::text
           , COALESCE(s.xmin, s.catalog_xmin) IS NOT NULL, COALESCE(s.wal_status = 'lost', false)
        FROM (SELECT pg_is_in_recovery() AS recovery OFFSET 0) r
        LEFT JOIN pg_get_replication_slots() s ON s.slot_type = 'physical' AND NOT s.temporary
      """;

  private final Instance instance;
  private final ManagedSlotNames members;
  private final LogicalSlots logical;
  private final LogicalConsumers consumers;
  private final UnmanagedSlots unmanaged;
  private volatile String noRoom = "";

  public ReplicationSlots(Instance instance) {
    this.instance = instance;
    this.members = new ManagedSlotNames(instance.data(), instance.ticker());
    this.logical = new LogicalSlots(instance);
    this.consumers = new LogicalConsumers(instance);
    this.unmanaged = new UnmanagedSlots(instance);
  }

  /** The part that keeps the logical slots. */
  public LogicalSlots logical() {
    return logical;
  }

  /** The part that watches the consumers of logical slots across a promotion. */
  public LogicalConsumers consumers() {
    return consumers;
  }

  /**
   * Slot names that are, or once were, a member's or permanent, and the logical ones. Any thread.
   */
  public Set<String> names() {
    Set<String> names = members.all();
    try {
      names.addAll(logical.names());
    } catch (IOException e) {
      LOG.warn("cannot read the list of logical slots: {}", e.getMessage());
    }
    return names;
  }

  /** Bytes of WAL that each abandoned slot keeps, as of the last {@link #keepFor}. Any thread. */
  public Map<String, Long> abandoned() {
    return unmanaged.abandoned();
  }

  /**
   * Manages no slot if the cluster uses none. Repeating it is free.
   *
   * @param unarchived from where on WAL is kept for the archive
   */
  public void keepFor(Retention retention, Optional<Lsn> unarchived, Call call)
      throws ResourceException {
    consumers.leaderPublished(retention.leaderSlots());
    List<String> failures = new ArrayList<>();
    Set<String> managed = new TreeSet<>();
    try {
      failures.addAll(Subscriptions.protect(instance, call.deadline()));
      if (instance.settings().useSlots()) {
        failures.addAll(keep(retention, unarchived, call));
        managed.addAll(members.all());
        managed.addAll(instance.settings().slots().physical());
        managed.addAll(instance.settings().slots().logical().keySet());
      }
      failures.addAll(unmanaged.review(managed, logical.names(), call.deadline()));
    } catch (SQLException | IOException e) {
      throw new ResourceException("replication slots: " + e.getMessage(), e);
    }
    if (!failures.isEmpty()) {
      throw new ResourceException("replication slots: " + String.join("; ", failures));
    }
  }

  /** In failsafe mode a member's record grows old, while the leader's slot for it goes on. */
  private static Need need(Follower follower, Map<String, Long> leaderSlots) {
    long onLeader = leaderSlots.getOrDefault(SlotNames.of(follower.name()), 0L);
    return new Need(
        follower.position().stream().mapToObj(lsn -> new Lsn(Math.max(lsn, onLeader))).findAny(),
        follower.cascading());
  }

  private List<String> keep(Retention retention, Optional<Lsn> unarchived, Call call)
      throws SQLException, IOException {
    Set<Follower> followers = retention.followers();
    Map<String, Long> leaderSlots = retention.leaderSlots();
    boolean primary = instance.role() != ServerRole.REPLICA;
    Map<String, Need> wanted = new LinkedHashMap<>();
    followers.forEach(
        f ->
            wanted.merge(
                SlotNames.of(f.name()), need(f, primary ? Map.of() : leaderSlots), Need::and));
    EffectiveSettings settings = instance.settings();
    for (String name : settings.slots().physical()) {
      Optional<Lsn> published = Optional.ofNullable(leaderSlots.get(name)).map(Lsn::new);
      if (primary || published.isPresent()) {
        wanted.putIfAbsent(name, new Need(published.filter(any -> !primary), false));
      }
    }
    String own = SlotNames.of(instance.config().name());
    // The last one, since slots are created in this order while there is room.
    unarchived.ifPresent(
        any -> wanted.putIfAbsent(ArchiveKeeper.SLOT, new Need(unarchived, false)));
    wanted.remove(own);
    members.want(wanted.keySet());
    Set<String> droppable = members.unwantedFor(settings.slots().ttl());
    if (retention.cascadesOnly() && !primary) {
      retention.released().forEach(member -> droppable.add(SlotNames.of(member)));
      settings.slots().physical().stream().filter(members.all()::contains).forEach(droppable::add);
    }
    Set<String> published = new TreeSet<>(leaderSlots.keySet());
    published.removeIf(name -> wanted.containsKey(name) || name.equals(own) || name.contains("."));
    logical.keep(published, retention);
    droppable.removeIf(settings.slots()::ignores);
    // Also if it is ignored, and in pause: nothing advances it on a primary.
    if (members.all().contains(ArchiveKeeper.SLOT)) {
      droppable.add(ArchiveKeeper.SLOT);
    }
    return instance
        .admin()
        .call(
            call.deadline(), connection -> apply(connection, plan(connection), wanted, droppable));
  }

  private static SlotPlan plan(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(STATE)) {
      Server server = null;
      List<PhysicalSlot> slots = new ArrayList<>();
      while (row.next()) {
        server =
            new Server(
                row.getBoolean(1),
                row.getBoolean(2),
                Lsn.parse(row.getString(3)),
                Lsn.parse(row.getString(4)),
                row.getInt(5));
        if (row.getString(6) != null) {
          slots.add(
              new PhysicalSlot(
                  row.getString(6),
                  row.getBoolean(7),
                  Optional.ofNullable(row.getString(8)).map(Lsn::parse),
                  row.getBoolean(9),
                  row.getBoolean(10)));
        }
      }
      return new SlotPlan(server, slots);
    }
  }

  /** One slot's failure does not keep the others from being kept; the failures are returned. */
  private List<String> apply(
      Connection connection, SlotPlan plan, Map<String, Need> wanted, Set<String> droppable)
      throws SQLException {
    List<SlotStep> steps = plan.steps(wanted, droppable);
    List<String> without = new ArrayList<>(plan.missing(wanted));
    List<String> failures = new ArrayList<>();
    for (SlotStep step : steps) {
      without.remove(step.slot());
      try (PreparedStatement statement = connection.prepareStatement(step.kind().sql())) {
        statement.setString(1, step.slot());
        if (step.lsn().isPresent()) {
          statement.setString(2, step.lsn().get().toString());
        }
        statement.execute();
      } catch (SQLException e) {
        if (connection.isClosed()) {
          throw e;
        }
        failures.add(step.slot() + ": " + e.getMessage());
      }
    }
    sayOnce(without);
    return failures;
  }

  private void sayOnce(List<String> without) {
    String names = String.join(", ", without);
    if (!names.equals(noRoom) && !names.isEmpty()) {
      LOG.warn(
          "no replication slot is left for {}: WAL that they need may be removed; raise"
              + " max_replication_slots of the cluster by at least {} and restart the members",
          names,
          without.size());
    }
    noRoom = names;
  }
}
