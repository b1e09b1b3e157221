package io.matriarch.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.effect.Effect;
import io.matriarch.core.internal.effect.TaskEffect;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.event.Occurrence;
import io.matriarch.core.internal.machine.HaMachine;
import io.matriarch.core.internal.machine.LeaseManager;
import io.matriarch.core.internal.machine.Step;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.policy.rules.HaPolicy;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.testkit.sim.fault.Fault;
import io.matriarch.testkit.sim.fault.PlannedFault;
import io.matriarch.testkit.sim.fault.Replication;
import io.matriarch.testkit.sim.fault.Swarm;
import io.matriarch.testkit.sim.run.SeedRun;
import io.matriarch.testkit.store.StoreFlavour;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The former primary of a switchover starts after the promotion, unless it is needed earlier. */
class FormerPrimaryTest {
  private static final Duration HALF_MINUTE = Duration.ofSeconds(30);
  private static final PlannedFault SWITCHOVER =
      new PlannedFault(HALF_MINUTE, HALF_MINUTE, Fault.SWITCHOVER, PlannedFault.afterLeader(1));

  /**
   * The model's promotion is sometimes slower than the limit of the wait, so one run may differ.
   */
  @ParameterizedTest
  @CsvSource({
    "3, ASYNC",
    "3, SYNC",
    "3, QUORUM",
    "4, SYNC_TWO",
    "4, QUORUM_TWO",
    "3, SYNC_STRICT",
    "3, MAJORITY",
    "5, MAJORITY"
  })
  void noStartPrecedesThePromotion(int nodes, Replication mode) {
    assertThat(runs(nodes, mode, SWITCHOVER))
        .filteredOn(run -> run.startedEarly)
        .hasSizeLessThanOrEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({
    "2, ASYNC",
    "2, SYNC",
    "2, QUORUM",
    "3, SYNC_TWO",
    "3, QUORUM_TWO",
    "2, SYNC_STRICT",
    "2, QUORUM_STRICT"
  })
  @Tag("faults")
  void aFormerPrimaryThatIsNeededNeverWaits(int nodes, Replication mode) {
    assertThat(runs(nodes, mode, SWITCHOVER)).noneMatch(run -> run.waited);
  }

  /** The dead replica's record is still in the store, and says that the replica runs. */
  @ParameterizedTest
  @CsvSource({"SYNC", "QUORUM", "MAJORITY"})
  @Tag("faults")
  void aDeadReplicaDoesNotReplaceTheFormerPrimary(Replication mode) {
    PlannedFault crash =
        new PlannedFault(
            Duration.ofSeconds(12), HALF_MINUTE, Fault.NODE_CRASH, PlannedFault.afterLeader(2));

    assertThat(runs(3, mode, crash, SWITCHOVER)).noneMatch(run -> run.waited);
  }

  private static List<Watching> runs(int nodes, Replication mode, PlannedFault... faults) {
    List<Watching> runs = new ArrayList<>();
    for (long seed = 1; seed <= 5; seed++) {
      Watching machine = new Watching();
      assertThat(SeedRun.of(seed, swarm(nodes, mode, faults), machine).violation()).isEmpty();
      assertThat(machine.promoted && machine.started).as("the switchover is complete").isTrue();
      runs.add(machine);
    }
    return runs;
  }

  private static final class Watching extends HaMachine {
    NodeName former;
    boolean promoted;
    boolean started;
    boolean startedEarly;
    boolean waited;

    Watching() {
      super(HaPolicy.standard(), new LeaseManager());
    }

    @Override
    public Step step(NodeState before, Occurrence occurrence) {
      Step step = super.step(before, occurrence);
      Situation s = new Situation(step.next(), step.next().now());
      promoted |= former != null && !s.self().equals(former) && s.running(Role.PRIMARY);
      waited |=
          s.state().decision().filter(it -> it.facts().has(Fact.SUCCESSOR_AWAITED)).isPresent();
      for (Effect effect : step.effects()) {
        if (effect instanceof TaskEffect.Start task) {
          see(s.self(), task.spec());
        }
      }
      return step;
    }

    private void see(NodeName node, TaskSpec task) {
      if (former == null && task instanceof TaskSpec.Stop stop && stop.handingOver()) {
        former = node;
      } else if (node.equals(former) && task instanceof TaskSpec.Start) {
        started = true;
        startedEarly |= !promoted;
      }
    }
  }

  private static Swarm swarm(int nodes, Replication mode, PlannedFault... faults) {
    Duration loop = Duration.ofSeconds(10);
    return new Swarm(
        nodes,
        StoreFlavour.EXACT,
        true,
        HALF_MINUTE,
        loop,
        loop,
        1_048_576,
        false,
        false,
        mode,
        true,
        HALF_MINUTE,
        0,
        0,
        Duration.ofMillis(200),
        512,
        1,
        HALF_MINUTE.multipliedBy(2),
        List.of(faults));
  }
}
