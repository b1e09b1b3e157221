package io.matriarch.core.store;

import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MonoTime;
import java.time.Duration;
import java.util.Optional;

/**
 * A store on which many elections are cheap. The elections of one connection and one ttl share a
 * lease, and the store renews the idle ones together, in rounds. Without this interface each
 * election makes its own calls. Nodes with data do not use it.
 *
 * <p>Rounds serve only elections in which nothing happens. After a change, or when a round fails or
 * is late, the election goes on with the calls of {@link ClusterStore}.
 */
public interface SharedLeaseStore extends ClusterStore {
  /**
   * Lets this store bind its keys to leases that other stores of the connection use too. {@link
   * ClusterStore}'s promises hold as before: a key that is given up or not renewed goes, and the
   * keys of the others stay. Called once, before the first request; does not block.
   */
  void shareLease();

  /**
   * Takes an election's renewals, announcements and routine reads over. Each round renews the
   * leader key and the member record, and checks that the cluster is still as in the view. That
   * check must not depend on a watch that may be silent. Any thread; does not block.
   *
   * @param idle what the election knows, and when it needs its rounds
   * @param listener is told the outcome of each round that succeeds
   * @return what ends the rounds, after which the listener is not called any more; empty if the
   *     store cannot take over now
   */
  Optional<WatchHandle> keep(Idle idle, Listener listener);

  /**
   * An election that has a leader, and no call under way.
   *
   * @param view the answer to its last read
   * @param token its acquisition, if it leads
   * @param ttl as in its calls
   * @param interval the time from the start of one round to the start of the next
   * @param due the first round should start by then
   */
  record Idle(
      ClusterView view,
      Optional<LeaseToken> token,
      Duration ttl,
      Duration interval,
      MonoTime due) {}

  /** Called on a thread of the store; returns at once and does not throw. */
  interface Listener {
    /**
     * A round has renewed the election's keys, and found the cluster unchanged.
     *
     * @param sentAt the instant before the round's first request was sent
     * @param lease as {@link ClusterStore#renew} would answer; empty if the election does not lead
     * @return false if the rounds are to end
     */
    boolean confirmed(MonoTime sentAt, Optional<LeaseResult.Held> lease);

    /** The cluster has changed, a lease is gone, or the connection is closed. The rounds end. */
    void changed();
  }
}
