package io.matriarch.postgres.internal.slots;

import static io.matriarch.postgres.internal.slots.LogicalSlots.first;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.parameters.SlotNames;
import io.matriarch.postgres.internal.parameters.StandbyNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;

/**
 * Lets one replica at a time restart for its copies of logical slots, so that the other replicas
 * continue to confirm commits. The lock is an advisory lock in an idle transaction on the primary.
 * The primary ends that transaction after a minute, in case the replica does not return.
 */
final class RestartLock {
  /** How long after it has acquired the lock a replica may begin its restart. */
  private static final Duration VALID = Duration.ofSeconds(20);

  private static final String ACQUIRE =
      """
      SELECT set_config('idle_in_transaction_session_timeout', '1min', true)
       WHERE pg_try_advisory_xact_lock(hashtext('matriarch'), hashtext('slot copies'))
      """;
  private static final String STREAMING =
      "SELECT count(*) FROM pg_replication_slots WHERE active AND slot_name = ANY (string_to_array(?, ','))";

  private final Instance instance;
  private volatile Connection holder;
  private MonoTime validUntil = MonoTime.MIN;

  RestartLock(Instance instance) {
    this.instance = instance;
  }

  /**
   * Returns whether this replica may restart now. It may not while another replica holds the lock,
   * or while commits depend on this replica because another one is down.
   *
   * @param peers the slots of the other replicas that normally stream from the source
   */
  boolean acquire(SlotSource source, Set<String> peers) throws SQLException {
    if (holder == null || instance.ticker().now().hasReached(validUntil)) {
      release();
      validUntil = instance.ticker().now().plus(VALID);
      holder = instance.connections().remote(source.server(), VALID);
      holder.setNetworkTimeout(Runnable::run, (int) VALID.toMillis());
      holder.setAutoCommit(false);
      boolean locked = false;
      try {
        locked = first(holder, ACQUIRE).isPresent();
      } finally {
        if (!locked) {
          release();
        }
      }
    }
    SyncStandbys standbys = standbys(source);
    if (isListed(standbys) && streaming(source, peers) < Math.min(standbys.count(), peers.size())) {
      release();
    }
    return holder != null;
  }

  /** Releases the lock once this replica streams again, and is again part of a quorum. */
  void releaseIfBack(SlotSource source) throws SQLException {
    if (holder != null && streaming(source, Set.of(instance.files().self())) > 0) {
      SyncStandbys standbys = standbys(source);
      if (!standbys.quorum() || isListed(standbys)) {
        release();
      }
    }
  }

  void release() throws SQLException {
    Connection held = holder;
    holder = null;
    if (held != null) {
      held.abort(Runnable::run);
    }
  }

  private boolean isListed(SyncStandbys standbys) {
    return standbys.names().stream().map(SlotNames::of).anyMatch(instance.files().self()::equals);
  }

  private static SyncStandbys standbys(SlotSource source) throws SQLException {
    return first(source.connection(), "SHOW synchronous_standby_names")
        .flatMap(StandbyNames::parse)
        .orElse(SyncStandbys.NONE);
  }

  private static int streaming(SlotSource source, Set<String> slots) throws SQLException {
    return Integer.parseInt(
        first(source.connection(), STREAMING, String.join(",", slots)).orElseThrow());
  }
}
