package io.matriarch.testkit.sim.check;

import io.matriarch.core.api.Succession;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.peer.PeerStatus;
import java.util.List;

/** What {@code check} asks. A planted machine that implements this interface is asked instead. */
@FunctionalInterface
public interface Forecaster {
  /** As {@link Succession#of}. */
  Succession forecast(ClusterView view, ClusterConfig config, List<PeerStatus> answers);
}
