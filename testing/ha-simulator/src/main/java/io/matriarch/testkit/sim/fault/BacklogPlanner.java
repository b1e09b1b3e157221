package io.matriarch.testkit.sim.fault;

import io.matriarch.testkit.sim.world.Dice;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Adds a story to the runs under the majority rule: all replicas have a backlog, the agents of some
 * of them restart, and then the primary may die.
 */
final class BacklogPlanner {
  private BacklogPlanner() {}

  static Swarm add(long seed, Swarm drawn) {
    if (drawn.replication() != Replication.MAJORITY || drawn.nodes() < 3) {
      return drawn;
    }
    Dice dice = Dice.of(seed, "swarm", "backlog");
    List<PlannedFault> faults = new ArrayList<>(drawn.faults());
    Duration at = dice.between(Duration.ZERO, drawn.disturbance().dividedBy(2));
    for (int replica = 1; replica < drawn.nodes(); replica++) {
      int target = PlannedFault.afterLeader(replica);
      faults.add(new PlannedFault(at, dice.seconds(20, 40), Fault.SLOW_FLUSH, target));
      if (replica == 1 || dice.chance(0.5)) {
        Fault restart = dice.pick(List.of(Fault.DETACH, Fault.AGENT_CRASH));
        faults.add(
            new PlannedFault(at.plus(dice.seconds(3, 8)), dice.seconds(1, 30), restart, target));
      }
    }
    if (dice.chance(0.5)) {
      faults.add(
          new PlannedFault(
              at.plus(dice.seconds(8, 20)),
              dice.seconds(10, 40),
              Fault.NODE_CRASH,
              PlannedFault.LEADER));
    }
    faults.sort(Comparator.comparing(PlannedFault::at));
    return drawn.with(drawn.nodes(), drawn.disturbance(), faults);
  }
}
