package io.matriarch.core.store;

import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.NodeName;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A store that serves only elections: one record for each, changed by compare-and-set. {@code
 * Stores.forElections} makes a connection of it.
 *
 * <p>The store needs no clock, session or watch. Participants read the record four times in a ttl,
 * and replace one whose version has stood still for its ttl on their own clocks.
 *
 * <p>Any number of threads call at once. Each call is atomic, sees all calls that have returned
 * before it began, and blocks for its timeout at most (plus 500 ms, even if the server hangs). A
 * change that may have been applied fails with {@link OutcomeUnknownException}.
 */
public interface LeaseStore extends AutoCloseable {

  /**
   * The record of one election.
   *
   * @param version opaque. Each acquisition, renewal and release makes one that was never there
   *     before, and a note leaves it alone
   * @param holder empty if the lease is free
   * @param id of the last acquisition
   * @param term of the last acquisition
   * @param ttl of the last acquisition
   * @param notes what the leaders have noted, by key
   */
  record Lease(
      String version,
      Optional<NodeName> holder,
      long id,
      long term,
      Duration ttl,
      Map<String, String> notes) {
    /** The record of an election that nobody has led yet. */
    public static final Lease NONE = new Lease("", Optional.empty(), 0, 0, Duration.ZERO, Map.of());

    /** Keeps a copy of the notes. */
    public Lease {
      notes = Map.copyOf(notes);
    }
  }

  /**
   * Reads the record.
   *
   * @param election whose record
   * @param timeout how long the call may block
   * @return {@link Lease#NONE} if there is none
   * @throws StoreException the store did not answer
   */
  Lease read(ClusterId election, Duration timeout) throws StoreException;

  /**
   * Replaces the record if it still has this version, whoever holds it. The notes stay.
   *
   * @param election whose record
   * @param version as it was read
   * @param holder the new leader
   * @param id names this acquisition in later calls; random and positive
   * @param ttl for the record, in whole milliseconds
   * @param timeout how long the call may block
   * @return the new term, which is higher than all before; empty if the version was another
   * @throws StoreException the subclass tells whether the record may have been replaced
   */
  OptionalLong acquire(
      ClusterId election, String version, NodeName holder, long id, Duration ttl, Duration timeout)
      throws StoreException;

  /**
   * Gives the record a new version, if this acquisition holds the lease.
   *
   * @param election whose record
   * @param id of the acquisition
   * @param timeout how long the call may block
   * @return false if it was replaced or released
   * @throws StoreException the lease does not count as renewed
   */
  boolean renew(ClusterId election, long id, Duration timeout) throws StoreException;

  /**
   * Frees the lease, if this acquisition holds it. The term and the notes stay.
   *
   * @param election whose record
   * @param id of the acquisition
   * @param timeout how long the call may block
   * @return false if it was replaced or released
   * @throws StoreException the lease may stand until it is replaced
   */
  boolean release(ClusterId election, long id, Duration timeout) throws StoreException;

  /**
   * Sets one note, if this acquisition holds the lease.
   *
   * @param election whose record
   * @param id of the acquisition
   * @param key up to 200 characters
   * @param value up to 1000 characters
   * @param timeout how long the call may block
   * @return false if it was replaced or released
   * @throws StoreException the subclass tells whether the note may have been set
   */
  boolean note(ClusterId election, long id, String key, String value, Duration timeout)
      throws StoreException;

  /** {@return whether {@link #fence} is implemented} By default it is not. */
  default boolean canFence() {
    return false;
  }

  /**
   * Makes a transaction of the store's own database commit before the next acquisition or not at
   * all, and sets notes in it. Runs on the application's thread, and blocks as its connection does.
   *
   * @param election whose record
   * @param id of the acquisition; 0 if its permit has ended
   * @param transaction the application's connection, without auto-commit
   * @param notes to be set by that transaction
   * @return false if the acquisition does not hold the lease; the transaction then cannot commit
   * @throws SQLException as the connection throws it
   */
  default boolean fence(
      ClusterId election, long id, Connection transaction, Map<String, String> notes)
      throws SQLException {
    throw new UnsupportedOperationException(getClass().getName() + " cannot fence");
  }

  /** Ends the client within 5 s, so that later calls fail. The records stay. Idempotent. */
  @Override
  void close();
}
