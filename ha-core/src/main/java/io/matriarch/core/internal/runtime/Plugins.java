package io.matriarch.core.internal.runtime;

import io.matriarch.core.internal.state.Capabilities;
import io.matriarch.core.internal.state.WatchdogState;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.peer.PeerGateway;
import io.matriarch.core.resource.EpochResource;
import io.matriarch.core.resource.ManagedResource;
import io.matriarch.core.resource.StandbyClusterResource;
import io.matriarch.core.resource.Suspender;
import io.matriarch.core.resource.SynchronousResource;
import io.matriarch.core.resource.Watchdog;
import io.matriarch.core.store.ClusterStore;
import io.matriarch.core.store.SynchronousStore;
import java.util.Optional;

/**
 * What a node is made of and closes when it ends.
 *
 * @param watchdogNeed whether leading depends on the watchdog
 * @param ticker the clock of all the others
 */
public record Plugins(
    ClusterStore store,
    ManagedResource resource,
    PeerGateway peers,
    Optional<Watchdog> watchdog,
    WatchdogState.Need watchdogNeed,
    Optional<Suspender> suspender,
    Ticker ticker) {

  /** With a watchdog that is either always required or never. */
  public Plugins(
      ClusterStore store,
      ManagedResource resource,
      PeerGateway peers,
      Optional<Watchdog> watchdog,
      boolean watchdogRequired,
      Optional<Suspender> suspender,
      Ticker ticker) {
    this(store, resource, peers, watchdog, need(watchdog, watchdogRequired), suspender, ticker);
  }

  Capabilities capabilities() {
    return new Capabilities(
        store instanceof SynchronousStore && resource instanceof SynchronousResource,
        resource instanceof StandbyClusterResource,
        resource instanceof EpochResource);
  }

  private static WatchdogState.Need need(Optional<Watchdog> watchdog, boolean watchdogRequired) {
    return watchdog.isEmpty()
        ? WatchdogState.Need.NONE
        : watchdogRequired ? WatchdogState.Need.REQUIRED : WatchdogState.Need.WANTED;
  }
}
