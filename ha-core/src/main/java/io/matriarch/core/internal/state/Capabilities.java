package io.matriarch.core.internal.state;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.SynchronousReplication.Mode;
import java.util.ArrayList;
import java.util.List;

/**
 * The modes that a node's store and resource can carry out.
 *
 * @param synchronous commits can wait for replicas, and the store keeps for which
 * @param standbyCluster the resource can follow another cluster
 * @param epochs its copies remember epochs, and can fetch history from each other
 */
public record Capabilities(boolean synchronous, boolean standbyCluster, boolean epochs) {
  public static final Capabilities NONE = new Capabilities(false, false, false);

  /**
   * The configuration as this node carries it out. A standby cluster has no commits to wait for.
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
        read.standbyCluster(),
        unsupported,
        read.problems());
  }
}
