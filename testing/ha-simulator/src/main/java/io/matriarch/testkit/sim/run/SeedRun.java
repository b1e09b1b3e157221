package io.matriarch.testkit.sim.run;

import io.matriarch.core.internal.machine.HaMachine;
import io.matriarch.testkit.sim.check.AgreementChecker;
import io.matriarch.testkit.sim.check.ClaimChecker;
import io.matriarch.testkit.sim.check.Claims;
import io.matriarch.testkit.sim.check.ClusterFacts;
import io.matriarch.testkit.sim.check.CommandChecker;
import io.matriarch.testkit.sim.check.ElectionChecker;
import io.matriarch.testkit.sim.check.Exemption;
import io.matriarch.testkit.sim.check.FactChecker;
import io.matriarch.testkit.sim.check.FalseAlarmChecker;
import io.matriarch.testkit.sim.check.Findings;
import io.matriarch.testkit.sim.check.Forecaster;
import io.matriarch.testkit.sim.check.InForceChecker;
import io.matriarch.testkit.sim.check.Invariant;
import io.matriarch.testkit.sim.check.LeaseChecker;
import io.matriarch.testkit.sim.check.LivenessChecker;
import io.matriarch.testkit.sim.check.LossChecker;
import io.matriarch.testkit.sim.check.MajorityChecker;
import io.matriarch.testkit.sim.check.PauseChecker;
import io.matriarch.testkit.sim.check.PeerLeaseChecker;
import io.matriarch.testkit.sim.check.PermitChecker;
import io.matriarch.testkit.sim.check.PlannedStopChecker;
import io.matriarch.testkit.sim.check.ProofChecker;
import io.matriarch.testkit.sim.check.RecentFaults;
import io.matriarch.testkit.sim.check.ReplicaDataChecker;
import io.matriarch.testkit.sim.check.RestoreChecker;
import io.matriarch.testkit.sim.check.RollingChecker;
import io.matriarch.testkit.sim.check.RowCoverage;
import io.matriarch.testkit.sim.check.SingleWriterChecker;
import io.matriarch.testkit.sim.check.SiteChecker;
import io.matriarch.testkit.sim.check.Stalemates;
import io.matriarch.testkit.sim.check.StallChecker;
import io.matriarch.testkit.sim.check.StepChecker;
import io.matriarch.testkit.sim.check.StrictChecker;
import io.matriarch.testkit.sim.check.SuccessionChecker;
import io.matriarch.testkit.sim.check.SwitchoverChecker;
import io.matriarch.testkit.sim.check.SyncChecker;
import io.matriarch.testkit.sim.check.TimelineChecker;
import io.matriarch.testkit.sim.fault.Fault;
import io.matriarch.testkit.sim.fault.FaultInjector;
import io.matriarch.testkit.sim.fault.Swarm;
import io.matriarch.testkit.sim.node.RollingRestarts;
import io.matriarch.testkit.sim.world.Trace;
import io.matriarch.testkit.sim.world.TraceLine;
import io.matriarch.testkit.sim.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** One seed from beginning to end: set up, disturb, heal, judge. */
public final class SeedRun {
  private static final Duration SET_UP = Duration.ofMinutes(8);
  private static final Duration STABLE = Duration.ofSeconds(5);
  private static final Duration LOOK = Duration.ofMillis(500);

  private final long seed;
  private final StartupScenario beginning;
  private final Swarm swarm;
  private final World world;
  private final Findings findings;
  private final SimCluster cluster;
  private final SingleWriterChecker writers;
  private final TimelineChecker timelines;
  private final RecentFaults unrest;
  private final RowCoverage rows;
  private final Stalemates stalemates;
  private final SuccessionChecker succession;
  private final SiteChecker sites;
  private final RestoreChecker restores;

  private SeedRun(
      long seed, Swarm swarm, StartupScenario beginning, HaMachine machine, boolean aloud) {
    this.seed = seed;
    this.beginning = beginning;
    this.swarm = swarm;
    this.world = new World(seed, new Trace(aloud));
    this.findings = new Findings(world);
    this.unrest = new RecentFaults(world, Fault.values().length, swarm.ttl());
    this.rows = new RowCoverage(unrest);
    this.cluster =
        new SimCluster(
            world,
            swarm,
            machine,
            (node, failure) ->
                findings.violated(
                    Invariant.S0, node + "'s machine threw " + failure + origin(failure)));
    this.writers = new SingleWriterChecker(world, findings, swarm.guarded(), swarm.longestTtl());
    this.timelines = new TimelineChecker(findings, swarm.timelinesChecked());
    ClusterFacts facts =
        new ClusterFacts(
            world, cluster.store(), cluster.network(), cluster.nodes(), cluster::standbyCluster);
    Claims claims = new Claims(facts);
    SyncChecker commits = new SyncChecker(findings, facts, claims);
    this.stalemates = new Stalemates(facts, commits);
    Forecaster check = machine instanceof Forecaster planted ? planted : new Forecaster() {};
    this.succession = new SuccessionChecker(findings, facts, unrest, check);
    this.sites = new SiteChecker(findings, facts, unrest, check);
    this.restores = new RestoreChecker(findings, facts, claims, cluster::historyReplaced);
    if (swarm.restores()) {
      cluster.check(restores);
    }
    List.of(
            facts,
            claims,
            rows,
            new FactChecker(findings),
            writers,
            timelines,
            new PermitChecker(findings, swarm.guarded()),
            new LeaseChecker(findings, cluster.nodes(), cluster.store()),
            new PeerLeaseChecker(world, findings, facts, unrest),
            new InForceChecker(findings, facts, unrest, cluster.network(), swarm.slowShare() > 0),
            new PauseChecker(findings),
            new ElectionChecker(findings, cluster.store(), swarm.maximumLag()),
            new LossChecker(findings, cluster.store(), swarm.maximumLag()),
            commits,
            new ProofChecker(findings, facts, commits),
            new ReplicaDataChecker(findings, cluster.nodes()),
            new MajorityChecker(findings, facts),
            new StrictChecker(findings, facts),
            succession,
            sites,
            new RollingChecker(findings, facts, unrest),
            new PlannedStopChecker(findings, facts, claims, commits),
            new StallChecker(findings, facts, unrest),
            new FalseAlarmChecker(findings, facts, unrest),
            new LivenessChecker(findings, facts, commits, unrest),
            new AgreementChecker(findings, cluster.nodes()),
            new SwitchoverChecker(findings, unrest),
            new ClaimChecker(findings),
            new CommandChecker(findings),
            new StepChecker(world, findings))
        .forEach(cluster::check);
  }

  /** Runs a seed quietly. */
  public static RunResult quietly(long seed, HaMachine machine) {
    return quietly(seed, Swarm.of(seed), StartupScenario.of(seed), machine);
  }

  /** Runs a seed and keeps the last lines of its trace. */
  public static RunResult aloud(long seed, HaMachine machine) {
    return aloud(seed, Swarm.of(seed), StartupScenario.of(seed), machine);
  }

  /** Runs a make-up of one's own. */
  public static RunResult of(long seed, Swarm swarm, HaMachine machine) {
    return aloud(seed, swarm, StartupScenario.SMOOTH, machine);
  }

  public static RunResult quietly(
      long seed, Swarm swarm, StartupScenario beginning, HaMachine machine) {
    return new SeedRun(seed, swarm, beginning, machine, false).run();
  }

  public static RunResult aloud(
      long seed, Swarm swarm, StartupScenario beginning, HaMachine machine) {
    return new SeedRun(seed, swarm, beginning, machine, true).run();
  }

  /** Runs quietly, until one of those invariants breaks. */
  public static RunResult hunting(
      long seed,
      Swarm swarm,
      StartupScenario beginning,
      HaMachine machine,
      Set<String> invariants) {
    SeedRun run = new SeedRun(seed, swarm, beginning, machine, false);
    run.findings.heedOnly(invariants);
    return run.run();
  }

  private RunResult run() {
    FaultInjector faults = new FaultInjector(world, cluster, unrest);
    cluster.check(faults);
    beginning.trouble(world, cluster, unrest);
    cluster.start();
    converge(SET_UP, "the cluster was not created");
    note("DISTURB");
    if (!world.halted()) {
      faults.begin(swarm.faults());
      world.runUntil(world.now().plus(swarm.disturbance()));
    }
    while (!world.halted() && (succession.waits() || sites.waits())) {
      world.runUntil(world.now().plus(LOOK));
    }
    note("HEAL ALL");
    Duration healedAt = world.now();
    if (!world.halted()) {
      faults.healAll();
      awaitRollingRestart();
      awaitRestore();
      converge(cluster.longestRecovery(), "the cluster did not become whole");
    }
    return result(world.now().minus(healedAt));
  }

  /** L7: each member's restart and the wait before it may take the run's timeout. */
  private void awaitRollingRestart() {
    Duration end = world.now().plus(RollingRestarts.TIMEOUT.multipliedBy(2L * swarm.nodes() + 1));
    while (!world.halted() && cluster.rolls()) {
      world.runUntil(world.now().plus(LOOK));
      if (world.now().compareTo(end) > 0) {
        findings.violated(Invariant.L7, "the rolling restart does not end");
      }
    }
  }

  /** L1: a restore that is still open can be promoted and finished. */
  private void awaitRestore() {
    Duration end = world.now().plus(cluster.longestRecovery());
    while (!world.halted() && cluster.endsRestore()) {
      world.runUntil(world.now().plus(LOOK));
      if (world.now().compareTo(end) > 0) {
        findings.violated(Invariant.L1, "the restore does not end");
      }
    }
  }

  private static String origin(RuntimeException failure) {
    return Stream.of(failure.getStackTrace())
        .filter(frame -> frame.getClassName().startsWith("io.matriarch"))
        .findFirst()
        .map(frame -> " at " + frame)
        .orElse("");
  }

  private void note(String what) {
    world.note(TraceLine.WORLD, what, 0, () -> "");
  }

  /** L1: after a bounded time there is one primary, and all others stream from it. */
  private void converge(Duration bound, String complaint) {
    Duration end = world.now().plus(bound);
    Duration timeout = end.minus(bound.dividedBy(2));
    Duration wholeSince = world.now();
    while (!world.halted() && world.now().minus(wholeSince).compareTo(STABLE) < 0) {
      world.runUntil(world.now().plus(LOOK));
      wholeSince = cluster.converged() ? wholeSince : world.now();
      if (world.now().compareTo(timeout) > 0) {
        cluster.nameALeaderIfNobodyMayLead(stalemates, findings);
        cluster.removeForeignCopies(findings);
      }
      if (world.now().compareTo(end) > 0) {
        findings.violated(Invariant.L1, complaint + " within " + bound.toSeconds() + " s");
      }
    }
    if (!world.halted() && cluster.stalls()) {
      findings.excused(Invariant.L1, Exemption.STRICT_MODE);
    }
  }

  private RunResult result(Duration recovery) {
    Optional<Long> lost =
        cluster
            .leader()
            .flatMap(leader -> leader.server().wal())
            .map(cluster.ledger()::missingFrom);
    return new RunResult(
        seed,
        swarm,
        findings.first(),
        world.now(),
        recovery,
        world.trace().hash(),
        world.trace().count(),
        rows.rows(),
        findings.counts(),
        writers.longestOverlap(),
        timelines.twins(),
        cluster.ledger().acknowledged(),
        lost.orElse(0L),
        restores.phases(),
        world.trace().lines());
  }
}
