package io.matriarch.testkit.sim;

import static io.matriarch.testkit.sim.fault.PlannedFault.LEADER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.matriarch.core.internal.machine.HaMachine;
import io.matriarch.testkit.sim.Mutant.Edit;
import io.matriarch.testkit.sim.fault.Fault;
import io.matriarch.testkit.sim.fault.PlannedFault;
import io.matriarch.testkit.sim.fault.Replication;
import io.matriarch.testkit.sim.fault.Swarm;
import io.matriarch.testkit.sim.run.RunResult;
import io.matriarch.testkit.sim.run.StartupScenario;
import io.matriarch.testkit.sim.shrink.SimCase;
import io.matriarch.testkit.store.StoreFlavour;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongToDoubleFunction;
import java.util.function.ToDoubleFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The outage budget: after one small disturbance and then one fault, writes resume within 12 s. Two
 * nodes stand for two databases with a witness, since the model's store is on no node.
 *
 * <p>The model's servers now and then take many seconds for a reload or a crash recovery, which no
 * decision can shorten. If a run is over the budget, the median of five seeds is therefore judged.
 */
class OutageBudgetTest {
  private static final double BUDGET = 12;
  private static final int TTL_OF_INIT = 10;

  /** With this ttl, no run stays within the budget by waiting for the lease. */
  private static final int LONG_TTL = 30;

  private static final int FAULT_LASTS = 14;
  private static final int NEXT = PlannedFault.afterLeader(1);
  private static final int LAST = PlannedFault.afterLeader(2);

  record Trouble(Fault fault, int node, double lasts) {
    @Override
    public String toString() {
      String whom = node == LEADER ? "the leader" : "replica " + (LEADER - node);
      return "%s of %s for %s s".formatted(fault, whom, lasts);
    }
  }

  /**
   * The fault comes {@code gap} seconds after the disturbance has ended and writes have resumed.
   */
  record Trial(
      int nodes, int ttl, Trouble disturbance, double gap, Trouble fault, Replication mode) {
    Trial(int nodes, int ttl, Trouble disturbance, double gap, Trouble fault) {
      this(nodes, ttl, disturbance, gap, fault, Replication.SYNC);
    }

    SimCase withSeed(long seed) {
      PlannedFault first = Calm.of(disturbance.node(), disturbance.fault(), 0, disturbance.lasts());
      double ended = disturbance.lasts();
      if (disturbance.fault() == Fault.SWITCHOVER || disturbance.fault() == Fault.SHUTDOWN) {
        ended = Math.max(ended, Outages.untilWritesResume(run(of(seed, first))));
      }
      return of(seed, first, Calm.of(fault.node(), fault.fault(), ended + gap, FAULT_LASTS));
    }

    private SimCase of(long seed, PlannedFault... faults) {
      return new SimCase(
          seed,
          StartupScenario.SMOOTH,
          new Swarm(
              nodes,
              StoreFlavour.EXACT,
              true,
              Duration.ofSeconds(ttl),
              Duration.ofSeconds(2),
              Duration.ofSeconds(3),
              1_048_576,
              false,
              true,
              mode,
              true,
              Duration.ofSeconds(300),
              0,
              0,
              Duration.ofMillis(100),
              1024,
              1,
              faults[faults.length - 1].at().plusSeconds(FAULT_LASTS),
              List.of(faults)));
    }
  }

  /** A former wait, as the edit that puts it back, and trials of which one cost a whole ttl. */
  record OldWait(String title, Edit edit, List<Trial> trials) {
    OldWait(String title, Edit edit, Trial trial) {
      this(title, edit, List.of(trial));
    }

    double outage(ToDoubleFunction<SimCase> judge) {
      return median(
          seed ->
              trials.stream().map(it -> it.withSeed(seed)).mapToDouble(judge).max().orElseThrow());
    }

    @Override
    public String toString() {
      return title;
    }
  }

  private static List<Integer> members(int nodes) {
    return List.of(LEADER, NEXT, LAST).subList(0, nodes);
  }

  private static List<Trouble> disturbances(int nodes) {
    List<Trouble> all = new ArrayList<>();
    all.add(new Trouble(Fault.LATE_LEASH, LEADER, 0.4));
    all.add(new Trouble(Fault.STORE_OUTAGE, LEADER, 3));
    all.add(new Trouble(Fault.STORE_OUTAGE, LEADER, 20));
    all.add(new Trouble(Fault.SWITCHOVER, NEXT, 1));
    for (int node : members(nodes)) {
      all.add(new Trouble(Fault.MACHINE_PAUSE, node, 0.4));
      all.add(new Trouble(Fault.MACHINE_PAUSE, node, 3));
      all.add(new Trouble(Fault.AGENT_PAUSE, node, 3));
      all.add(new Trouble(Fault.AGENT_CRASH, node, 2));
      all.add(new Trouble(Fault.SHUTDOWN, node, 1));
      all.add(new Trouble(Fault.STORE_CUT, node, 3));
      all.add(new Trouble(Fault.CUT_OFF, node, 1));
      all.add(new Trouble(Fault.CUT_OFF, node, 20));
    }
    return all;
  }

  /**
   * Either replica may be the standby. Its machine is cut off instead of crashed, because a crash
   * in the model closes the stream at once. A partition cuts the link to the following node.
   */
  private static List<Trouble> faults(int nodes) {
    List<Trouble> all = new ArrayList<>();
    all.add(fault(Fault.SERVER_CRASH, LEADER));
    all.add(fault(Fault.NODE_CRASH, LEADER));
    members(nodes).stream().skip(1).forEach(node -> all.add(fault(Fault.CUT_OFF, node)));
    all.add(fault(Fault.PARTITION, LEADER));
    if (nodes == 3) {
      all.add(fault(Fault.PARTITION, LAST));
    }
    return all;
  }

  private static Trouble fault(Fault fault, int node) {
    return new Trouble(fault, node, FAULT_LASTS);
  }

  static Stream<Arguments> layoutsAndDisturbances() {
    return Stream.of(2, 3)
        .flatMap(nodes -> disturbances(nodes).stream().map(it -> arguments(nodes, it)));
  }

  @ParameterizedTest(name = "{0} databases, {1}")
  @MethodSource("layoutsAndDisturbances")
  @Tag("faults")
  void holdsForEveryPairWithTheSettingsOfInit(int nodes, Trouble disturbance) {
    for (Trouble fault : faults(nodes)) {
      // A stopped member stays away for up to 40 s. With a second member down, a majority waits.
      boolean away = nodes == 3 && disturbance.fault() == Fault.SHUTDOWN;
      assertWithinBudget(
          new Trial(nodes, TTL_OF_INIT, disturbance, away ? 50 : 1, fault, Replication.MAJORITY));
      if (away) {
        assertWithinBudget(new Trial(nodes, TTL_OF_INIT, disturbance, 1, fault));
      }
    }
  }

  /**
   * A leader that has missed the store asks for the promises of failsafe mode, and these last for a
   * ttl. Nothing may end them early, so only a short ttl keeps the budget there.
   */
  static Stream<Arguments> withoutPromises() {
    return layoutsAndDisturbances()
        .filter(
            it ->
                it.get()[1] instanceof Trouble trouble
                    && !(trouble.node() == LEADER
                        && List.of(Fault.STORE_CUT, Fault.STORE_OUTAGE).contains(trouble.fault())));
  }

  @ParameterizedTest(name = "{0} databases, {1}")
  @MethodSource("withoutPromises")
  @Tag("faults")
  void holdsWithALongTtlIfTheFaultComesSomeSecondsLater(int nodes, Trouble disturbance) {
    for (Trouble fault : faults(nodes)) {
      assertWithinBudget(new Trial(nodes, LONG_TTL, disturbance, 8, fault));
    }
  }

  static Stream<Arguments> shortStalls() {
    return Stream.of(
        arguments(3, new Trouble(Fault.LATE_LEASH, LEADER, 0.4)),
        arguments(3, new Trouble(Fault.AGENT_PAUSE, LEADER, 3)),
        arguments(2, new Trouble(Fault.AGENT_PAUSE, NEXT, 3)),
        arguments(2, new Trouble(Fault.MACHINE_PAUSE, NEXT, 3)));
  }

  @ParameterizedTest(name = "{0} databases, {1}")
  @MethodSource("shortStalls")
  void fastFailoverIsBackHalfASecondAfterAStall(int nodes, Trouble stall) {
    Trial trial =
        new Trial(
            nodes, TTL_OF_INIT, stall, 0.5, fault(Fault.NODE_CRASH, LEADER), Replication.MAJORITY);

    assertThat(median(seed -> outage(trial, seed))).isLessThanOrEqualTo(4.5);
  }

  /** In these runs the leader is back in the store before its replicas, whose records expired. */
  @ParameterizedTest
  @CsvSource({"2, 4", "2, 5", "3, 4"})
  void theStandbyStaysListedAfterAStoreOutage(int nodes, long seed) {
    Trouble outage = new Trouble(Fault.STORE_OUTAGE, LEADER, 20);
    Trial trial = new Trial(nodes, TTL_OF_INIT, outage, 1, fault(Fault.NODE_CRASH, LEADER));

    RunResult run = run(trial.withSeed(seed));

    assertThat(Outages.hadNoStandby(run)).isFalse();
    assertThat(Outages.afterLastFault(run)).isLessThan(FAULT_LASTS);
  }

  static Stream<OldWait> oldWaits() {
    Trouble primaryDies = fault(Fault.NODE_CRASH, LEADER);
    Trouble blip = new Trouble(Fault.MACHINE_PAUSE, NEXT, 0.4);
    Edit waitsForStandby = new Edit("Standbys", "admitted.stream().allMatch(useless)", "!BUG && @");
    return Stream.of(
        new OldWait(
            "a ttl after one late wake-up of the leash",
            new Edit(
                "SuspenderTrust",
                "if (now.isBefore(stretchedUntil))",
                "if (BUG || now.isBefore(stretchedUntil))"),
            new Trial(3, LONG_TTL, new Trouble(Fault.LATE_LEASH, LEADER, 0.4), 0.5, primaryDies)),
        new OldWait(
            "a ttl while the standby is no voter",
            new Edit("TakeOverAttempt", "otherStandbys(s).findAny().isPresent()", "!BUG && @"),
            Stream.of(NEXT, LAST)
                .map(
                    node ->
                        new Trial(
                            3, LONG_TTL, new Trouble(Fault.AGENT_PAUSE, node, 2), 0, primaryDies))
                .toList()),
        new OldWait(
            "a ttl for an only standby that has died",
            waitsForStandby,
            new Trial(2, LONG_TTL, blip, 8, fault(Fault.CUT_OFF, NEXT))),
        new OldWait(
            "wal_sender_timeout for an only standby that is cut off",
            waitsForStandby,
            new Trial(2, LONG_TTL, blip, 8, fault(Fault.PARTITION, LEADER))),
        new OldWait(
            "a ttl after the standby's restart, although the leader has released its lock",
            new Edit("FailsafeFacts", "!wasReleased(s)", "(BUG || @)"),
            new Trial(
                2,
                LONG_TTL,
                new Trouble(Fault.AGENT_CRASH, NEXT, 1),
                6,
                fault(Fault.MEMBER_REPLACED, LEADER))));
  }

  @ParameterizedTest
  @MethodSource("oldWaits")
  void evidenceEndsTheWait(OldWait wait) {
    assertThat(wait.outage(planned -> Outages.afterLastFault(run(planned))))
        .isLessThan(BUDGET * 2 / 3);
  }

  @Test
  @Tag("faults")
  void failsIfAnOldWaitIsPutBack(@TempDir Path folder) throws IOException {
    Mutant mutant =
        Mutant.compile(oldWaits().map(wait -> List.of(wait.edit())).distinct().toList(), folder);

    for (OldWait wait : oldWaits().toList()) {
      assertThat(wait.outage(planned -> mutant.outage(List.of(wait.edit()), planned)))
          .as(wait.title())
          .isGreaterThan(BUDGET);
    }
  }

  private static void assertWithinBudget(Trial trial) {
    if (outage(trial, 1) > BUDGET) {
      assertThat(median(seed -> outage(trial, seed))).as("%s", trial).isLessThanOrEqualTo(BUDGET);
    }
  }

  /**
   * The budget needs a living member that has every commit. With two databases there is none if the
   * primary dies while the other one is still away, or rejoining.
   */
  private static double outage(Trial trial, long seed) {
    RunResult run = run(trial.withSeed(seed));
    Trouble disturbance = trial.disturbance();
    int primary = Outages.lastNode(run, "WRITABLE ");
    if (trial.fault().node() == LEADER && Outages.lastNode(run, "FAULT ") != primary) {
      // Nobody held the lock at that moment, so the fault has hit the first node instead.
      Trouble aimed = fault(trial.fault().fault(), primary);
      run =
          run(
              new Trial(trial.nodes(), trial.ttl(), disturbance, trial.gap(), aimed)
                  .withSeed(seed));
    }
    boolean mayBeAlone =
        List.of(Fault.SWITCHOVER, Fault.SHUTDOWN).contains(disturbance.fault())
            || disturbance.equals(new Trouble(Fault.CUT_OFF, disturbance.node(), 20))
            || disturbance.equals(new Trouble(Fault.MACHINE_PAUSE, LEADER, 3));
    boolean lastCopyDies =
        trial.nodes() == 2
            && mayBeAlone
            && trial.fault().equals(fault(Fault.NODE_CRASH, LEADER))
            && Outages.hadNoStandby(run);
    return lastCopyDies ? 0 : Outages.afterLastFault(run);
  }

  private static double median(LongToDoubleFunction outage) {
    return LongStream.rangeClosed(1, 5).mapToDouble(outage).sorted().toArray()[2];
  }

  private static RunResult run(SimCase planned) {
    RunResult run = planned.run(HaMachine.standard());
    assertThat(run.violation()).as("%s", planned).isEmpty();
    return run;
  }
}
