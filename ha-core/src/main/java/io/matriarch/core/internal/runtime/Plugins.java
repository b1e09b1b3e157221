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
 * @param watchdogRequired this node does not lead without it
 * @param ticker the clock of all the others
 */
public record Plugins(
    ClusterStore store,
    ManagedResource resource,
    PeerGateway peers,
    Optional<Watchdog> watchdog,
    boolean watchdogRequired,
    Optional<Suspender> suspender,
    Ticker ticker) {

  Capabilities capabilities() {
    return new Capabilities(
        store instanceof SynchronousStore && resource instanceof SynchronousResource,
        resource instanceof StandbyClusterResource,
        resource instanceof EpochResource);
  }

  WatchdogState.Need watchdogNeed() {
    return watchdog.isEmpty()
        ? WatchdogState.Need.NONE
        : watchdogRequired ? WatchdogState.Need.REQUIRED : WatchdogState.Need.WANTED;
  }
}
