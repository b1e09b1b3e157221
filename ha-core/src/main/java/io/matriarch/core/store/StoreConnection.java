package io.matriarch.core.store;

import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Ticker;
import java.util.Map;
import java.util.Set;

/**
 * One client of a store, on which any number of clusters share whatever the store's client costs:
 * connections, sessions, threads. Thread safe.
 *
 * <p>Each cluster's store is closed by the node that uses it, the connection by whoever opened it.
 */
public interface StoreConnection extends AutoCloseable {

  /**
   * One cluster's keys, seen by one node. Does not block and does no IO. Two of one cluster are as
   * strange to each other as those of two processes: neither holds the other's lease. Closing one
   * ends its lease, its member record and its watches, and leaves all others as they are.
   *
   * @param cluster whose keys
   * @param node on whose behalf
   * @return the cluster's store, which its user closes
   * @throws IllegalArgumentException the cluster's name is none that this store can keep
   * @throws IllegalStateException the connection has been closed
   */
  ClusterStore cluster(ClusterId cluster, NodeName node);

  /**
   * The same for an election. A store that serves only elections refuses {@link #cluster}, so a
   * wrapper of a connection must pass this call on. By default it is that method.
   *
   * @param election whose keys
   * @param participant on whose behalf
   * @return the election's store, which its user closes
   */
  default ClusterStore election(ClusterId election, NodeName participant) {
    return cluster(election, participant);
  }

  /**
   * The clock on which the validity of leases is counted here, and on which whoever holds one must
   * count it. Sharing it is cheaper than having one each.
   *
   * @return the one that this connection was made with
   */
  Ticker ticker();

  /**
   * Takes changed credentials over: tokens, passwords and certificates, also files that have
   * changed under the same name. Later requests use them; leases, sessions and member records go
   * on. Any thread; reads local files, and waits for no server. By default it does nothing.
   *
   * @param section the store's own settings as they are now
   * @return the keys of the section that are taken over; the others count only for a new client
   * @throws IllegalArgumentException a value or a file cannot be used, and nothing has changed; the
   *     message names key and remedy, and contains no secret
   */
  default Set<String> reloadCredentials(Map<String, Object> section) {
    return Set.of();
  }

  /**
   * Ends all that was begun here in bounded time (5 s), its clusters' stores included; what could
   * not be ended expires. Idempotent.
   *
   * <p>Close it after the nodes and elections that use it. A lease that is held nevertheless is not
   * taken away from its holder, who could not know: it is not renewed any more, so that he gives up
   * in time, and its key goes when it is released, or expires.
   */
  @Override
  void close();
}
