package io.matriarch.postgres.internal.slots;

import static io.matriarch.postgres.internal.slots.LogicalSlots.first;

import io.matriarch.core.model.ReplicationSource;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.parameters.SlotNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection to the server from which a replica copies logical slots and reads their positions.
 * The positions come from a server instead of the store, because the store's LSNs may belong to a
 * former primary's timeline. A cascading replica prefers the leader, because its direct source may
 * have no copies of the slots.
 *
 * @param hearsFeedback whether the replica's {@code hot_standby_feedback} reaches this server
 */
record SlotSource(
    Connection connection, ReplicationSource server, String address, boolean hearsFeedback)
    implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SlotSource.class);

  private static final String RECEIVED_TIMELINE =
      "SELECT received_tli FROM pg_stat_wal_receiver WHERE status = 'streaming'";
  private static final String WRITTEN_TIMELINE =
      """
      SELECT ('x' || substr(pg_walfile_name(pg_current_wal_flush_lsn()), 1, 8))::bit(32)::int
       WHERE NOT pg_is_in_recovery()
      """;

  /**
   * Connects to the leader if the replica streams the leader's timeline, and otherwise to the
   * replica's direct source.
   *
   * @param upstream the chain of members from the source to the leader, according to the store
   * @param within the timeout for each connection attempt and each statement
   */
  static SlotSource open(
      Instance instance,
      ReplicationSource source,
      List<ReplicationSource> upstream,
      Duration within)
      throws SQLException {
    SlotSource near = connect(instance, source, instance.files().self(), within);
    if (upstream.size() < 2 || !upstream.get(0).address().equals(source.address())) {
      return near;
    }
    ReplicationSource leader = upstream.get(upstream.size() - 1);
    String relay = SlotNames.of(upstream.get(upstream.size() - 2).name());
    SlotSource unused = null;
    try {
      Optional<String> received =
          instance.admin().call(instance.in(within), own -> first(own, RECEIVED_TIMELINE));
      SlotSource far = connect(instance, leader, relay, within);
      unused = far;
      if (received.isPresent() && received.equals(first(far.connection, WRITTEN_TIMELINE))) {
        unused = near;
        return new SlotSource(
            far.connection, leader, far.address, near.hearsFeedback && far.hearsFeedback);
      }
    } catch (SQLException e) {
      LOG.debug("the leader cannot be asked for its logical slots: {}", e.getMessage());
    } finally {
      if (unused != null) {
        unused.close();
      }
    }
    String address = near.address + " (the leader does not answer, or is on another timeline)";
    return new SlotSource(near.connection, source, address, near.hearsFeedback);
  }

  private static SlotSource connect(
      Instance instance, ReplicationSource server, String feedbackSlot, Duration within)
      throws SQLException {
    Connection connection = instance.connections().remote(server, within);
    try {
      connection.setNetworkTimeout(Runnable::run, (int) within.toMillis());
      String sql = "SELECT catalog_xmin FROM pg_replication_slots WHERE slot_name = ?";
      return new SlotSource(
          connection, server, server.address(), first(connection, sql, feedbackSlot).isPresent());
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
