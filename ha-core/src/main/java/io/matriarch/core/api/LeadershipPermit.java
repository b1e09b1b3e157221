package io.matriarch.core.api;

import io.matriarch.core.store.StoreException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;

/**
 * Proof of one leadership. All methods may be called from any thread, and only {@code note} and
 * {@code fence} block. Answers follow the renewals of the lease, and compare with the clock at the
 * call: in a process that was stopped for too long a permit has expired as soon as it wakes up,
 * before anything else was noticed.
 *
 * <p>Time is counted on a monotonic clock that on Linux goes on while the machine is suspended;
 * wall clocks play no part.
 */
public interface LeadershipPermit {

  /**
   * Number of this leadership: a fencing token. It rises strictly from leadership to leadership of
   * one election, whoever leads, and has gaps. Whoever keeps what the leader changes should keep
   * the highest term seen, and refuse a lower one: no check in this process can keep it from being
   * stopped between the check and the change. Terms begin lower again if the store loses its data.
   *
   * @return the number
   */
  long term();

  /**
   * True while nobody else can have been elected; once false it never becomes true again.
   *
   * @return whether it is valid now
   */
  boolean isValid();

  /**
   * How long it is going to stay valid if it is not renewed before; zero if it is not valid. What
   * is begun now and ends in that time is done by the only leader, unless the leadership is given
   * up by this process itself meanwhile.
   *
   * @return the time left
   */
  Duration remaining();

  /**
   * The same as an instant of the wall clock, for people: do not compare it with one.
   *
   * @return when it ends
   */
  Instant deadline();

  /**
   * This permit, if it is valid.
   *
   * @return this
   * @throws NotLeadingException it is not
   */
  LeadershipPermit orThrow();

  /**
   * Keeps a note beside the election, such as a job's last turn. It outlasts this leadership and
   * all participants, and each of them can {@linkplain LeaderElection#notes read} it. Blocks as
   * that method does.
   *
   * <p>A former leader never overwrites a note of a later one. With {@code dcs-jdbc}, no note
   * arrives after the next election. In other stores it can, if this process freezes in the call.
   *
   * @param key from 1 to 200 characters; other keys keep their values
   * @param value up to 1000 characters
   * @throws NotLeadingException the leadership has ended, and nothing was written
   * @throws StoreException the subclass tells whether the note may have been written
   * @throws IllegalArgumentException key or value is too long, or contains the character 0
   */
  void note(String key, String value) throws StoreException;

  /**
   * {@linkplain #fence Fences} a transaction and writes a note in it, so that the note stands
   * exactly if the transaction commits.
   *
   * @param transaction as for {@link #fence}
   * @param key as for {@link #note(String, String)}
   * @param value as there
   * @throws SQLException as {@link #fence} does, like its other exceptions
   */
  void note(Connection transaction, String key, String value) throws SQLException;

  /** {@return whether the election is held in a database, so that {@link #fence} works} */
  boolean canFence();

  /**
   * Makes a transaction commit before the next leader is elected, or not at all. Blocks as a
   * statement on the connection does.
   *
   * <p>Call it first in the transaction, which may then take any time. The next leader ends the
   * session of a fenced transaction that is still open, so a frozen process keeps no locks. A later
   * call protects the commit just as well. A rollback to an earlier savepoint undoes the fence.
   *
   * @param transaction a writable connection to the election's database, without auto-commit
   * @throws NotLeadingException the leadership has ended. The transaction has failed in the
   *     database too, and can only be rolled back
   * @throws SQLException the statement failed. Under repeatable read, state 40001 can mean that
   *     another leader was elected. State 3D000 means that the connection leads to another
   *     database; the transaction is then not fenced, and can continue
   * @throws IllegalArgumentException the connection is in auto-commit mode
   * @throws UnsupportedOperationException {@link #canFence} is false
   */
  void fence(Connection transaction) throws SQLException;
}
