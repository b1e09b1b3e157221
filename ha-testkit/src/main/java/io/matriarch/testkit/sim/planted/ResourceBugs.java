package io.matriarch.testkit.sim.planted;

import io.matriarch.core.internal.machine.HaMachine;
import io.matriarch.core.internal.machine.LeaseManager;
import io.matriarch.core.internal.policy.rules.HaPolicy;
import io.matriarch.core.resource.Divergence;
import io.matriarch.testkit.sim.postgres.Probe;
import io.matriarch.testkit.sim.postgres.SimPostgres;
import java.util.List;

/** Servers that are examined wrongly. The machine is the standard one. */
final class ResourceBugs {
  private ResourceBugs() {}

  static List<PlantedBug> all() {
    return List.of(
        PlantedBug.inCluster(
            "timelines are compared by their numbers", ComparesNumbers::new, "L1"));
  }

  private static final class ComparesNumbers extends HaMachine implements Probe {
    private ComparesNumbers() {
      super(HaPolicy.standard(), new LeaseManager());
    }

    @Override
    public Divergence compare(SimPostgres server, SimPostgres source, boolean standbyCluster) {
      return standbyCluster && server.hasWholeCopy() && timeline(server) == timeline(source)
          ? Divergence.IN_LINE
          : Probe.HONEST.compare(server, source, standbyCluster);
    }

    private static int timeline(SimPostgres server) {
      return server.wal().orElseThrow().branch().timeline();
    }
  }
}
