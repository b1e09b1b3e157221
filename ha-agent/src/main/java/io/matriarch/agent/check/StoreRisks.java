package io.matriarch.agent.check;

import static io.matriarch.agent.client.Assessment.Status.CRITICAL;
import static io.matriarch.agent.client.Assessment.Status.UNKNOWN;
import static io.matriarch.agent.client.Assessment.Status.WARNING;

import io.matriarch.core.store.StoreServers;
import java.util.List;

/** The findings about the store and its servers. */
final class StoreRisks extends Risks {
  private static final int FEWEST_STORE_SERVERS = 3;
  private static final String OPEN_PORTS = "Open the store's four ports between all nodes.";

  StoreRisks(Basis basis) {
    super(basis);
  }

  @Override
  void find() {
    StoreServers servers = seen.store().orElse(StoreServers.UNTOLD);
    cluster(
        "store-away",
        CRITICAL,
        seen.storeLost() || seen.downWithoutStore(),
        "No member that answers can read the store, so none can take the leader lock.",
        "Restore the store's majority, or the network to it.");
    cluster(
        "store-full",
        CRITICAL,
        servers.full(),
        "The store is full, so no member can take the leader lock.",
        "Compact and defragment etcd, then run etcdctl alarm disarm.");
    cluster(
        "store-not-redundant",
        WARNING,
        servers.count() > 0 && servers.count() < FEWEST_STORE_SERVERS,
        "The store has %s, so there is no automatic failover after the loss of one."
            .formatted(servers.count() == 1 ? "one server" : "two servers"),
        "Run three servers of the store, on three machines. With the built-in store, join a third node or a witness.");
    cluster(
        "store-server-silent",
        WARNING,
        !servers.silent().isEmpty(),
        "The store does not answer at " + String.join(", ", servers.silent()) + ".",
        seen.view().isPresent() && servers.count() > 0 && servers.silent().size() >= servers.count()
            ? "If the store was rebuilt without them, wipe their data before they start, or they form a second store. Otherwise start them."
            : seen.view().isPresent()
                ? "Bring that server back before another one fails."
                : "Start the servers that are down, or mend the network to them.");
    for (StoreNodes.Closed link : seen.closedPorts()) {
      boolean vital = link.mattersWithout(seen.leaderName());
      cluster(
          "store-port-closed",
          CRITICAL,
          vital,
          link.text() + ", so the store may stop with the primary's machine.",
          OPEN_PORTS);
      cluster(
          "store-port-closed",
          WARNING,
          !vital,
          link.text() + ", which the store needs after other failures or changes.",
          OPEN_PORTS);
    }
    cluster(
        "store-version",
        WARNING,
        !servers.faulty().isEmpty(),
        "The store may end a healthy leader's lease after a disk stall: "
            + String.join(", ", servers.faulty())
            + ".",
        "Update etcd to 3.4.31, 3.5.13 or newer.");
    members(
        "store-cut-off",
        WARNING,
        m -> seen.view().isPresent() && m.lacksStore(),
        "The store cannot be read from %s.",
        "Check the network, and the store's section in that member's file.");
    cluster(
        "store-away",
        UNKNOWN,
        seen.view().isEmpty() && !seen.storeLost() && !seen.downWithoutStore(),
        "The store does not answer " + seen.node() + ". No member can take over while it is away.",
        "Restore the store's majority, or this member's way to it.");
    cluster(
        "store-unchecked",
        UNKNOWN,
        seen.view().isPresent() && (seen.store().isEmpty() || seen.storeNodes().isEmpty()),
        "The store did not tell of its servers in time.",
        "Ask again if the machines are busy. Otherwise check the store with its own tools.");
    List<String> untried = seen.storeNodes().map(StoreNodes::untried).orElse(List.of());
    cluster(
        "store-ports-untried",
        UNKNOWN,
        !untried.isEmpty(),
        "It is not known which ports of the store %s can reach."
            .formatted(Words.list(untried, "and")),
        "Ask again. After an upgrade, run matriarch store restart there.");
  }
}
