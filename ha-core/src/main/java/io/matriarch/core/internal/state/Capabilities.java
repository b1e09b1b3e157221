package io.matriarch.core.internal.state;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.SynchronousReplication.Mode;
import java.util.ArrayList;
import java.util.List;

/**
 * The optional features that a node's store and resource support.
 *
 * @param synchronous commits can wait for replicas, and the store can record the synchronous set
 * @param standbyCluster the resource can replicate from another cluster
 * @param epochs each member's data records the epochs of the synchronous set, and members can fetch
 *     missing WAL from each other
 */
public record Capabilities(boolean synchronous, boolean standbyCluster, boolean epochs) {
  public static final Capabilities NONE = new Capabilities(false, false, false);

  /**
   * Returns the configuration that this node actually applies, with the unsupported modes listed.
   * Synchronous replication is off if it is unsupported, and in a standby cluster, which has no
   * commits of its own.
   */
  public ClusterConfig over(ClusterConfig read) {
    List<String> unsupported = new ArrayList<>(read.unbuiltModes());
    if (!standbyCluster && read.standbyCluster().isPresent()) {
      unsupported.add(0, "standby_cluster");
    }
    if (!synchronous && read.synchronous().mode() != Mode.OFF) {
      unsupported.add("synchronous_mode");
    }
    boolean waits = synchronous && !(standbyCluster && read.standbyCluster().isPresent());
    return new ClusterConfig(
        read.text(),
        read.mixed(),
        read.timing(),
        read.failover(),
        read.paused(),
        read.failsafeMode(),
        waits ? read.synchronous() : SynchronousReplication.OFF,
        read.majority().filter(_ -> waits),
        read.standbyCluster(),
        unsupported,
        read.problems());
  }
}
