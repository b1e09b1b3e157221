package io.matriarch.core.internal.policy.rules;

import static io.matriarch.core.internal.plan.LeaseGoal.CLAIM;
import static io.matriarch.core.internal.plan.LeaseGoal.KEEP;
import static io.matriarch.core.internal.plan.LeaseGoal.NONE;
import static io.matriarch.core.internal.plan.LeaseGoal.RELEASE;
import static io.matriarch.core.internal.policy.Rule.row;

import io.matriarch.core.api.ExitReason;
import io.matriarch.core.internal.election.CrashedPrimary;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.internal.plan.Intent;
import io.matriarch.core.internal.plan.LeaseGoal;
import io.matriarch.core.internal.plan.Plan;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.policy.Rule;
import io.matriarch.core.internal.state.TaskSlot;
import io.matriarch.core.model.Permit;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.StartRequest;
import java.util.List;
import java.util.Optional;

/** 500: there is data and nothing runs. */
final class RecoveryRules {
  private RecoveryRules() {}

  static final List<Rule> ROWS =
      List.of(
          row("500.01", "Stopped so that another member may lead, and it has everything")
              .when(Fact.LEASE_HELD, Fact.HANDING_OVER, Fact.SUCCESSOR_HAS_ALL)
              .then(s -> Plan.hold(RELEASE, "switchover: leadership handed over")),
          row("500.02", "Stopped so that another member may lead: does it have everything?")
              .when(Fact.LEASE_HELD, Fact.HANDING_OVER)
              .unless(Fact.SURVEY_RUNNING)
              .then(s -> Plan.of(KEEP, Intent.SURVEY, "switchover: looking for the candidate")),
          row("500.03", "The candidate has not answered yet")
              .when(Fact.LEASE_HELD, Fact.HANDING_OVER)
              .then(s -> Plan.hold(KEEP, "switchover: looking for the candidate")),
          row("500.04", "A leadership that has ended is not begun again")
              .when(Fact.LEASE_HELD, Fact.TERM_SPENT)
              .then(s -> Plan.hold(RELEASE, LeadingRules.SPENT)),
          row("500.05", "The promotion does not succeed here: leave the lead to others")
              .when(Fact.LEASE_HELD, Fact.PROMOTE_FAILED)
              .unless(Fact.DATA_OF_PRIMARY)
              .then(s -> Plan.hold(RELEASE, "released leader key: promotion failed repeatedly")),
          row("500.06", "Another node had taken over before this primary got the lock")
              .when(Fact.LEASE_HELD, Fact.SYNC_SUPERSEDED)
              .then(s -> Plan.hold(RELEASE, "released leader key: another node has taken over")),
          row("500.07", "It must not lead without a watchdog: leave the lead to others")
              .when(Fact.LEASE_HELD, Fact.WATCHDOG_MISSING)
              .then(s -> Plan.hold(RELEASE, "released leader key: " + LeadingRules.noWatchdog(s))),
          row("500.08", "The standby cluster was promoted while its leader had no usable data")
              .when(Fact.LEASE_HELD, Fact.REALIGN_FAILED)
              .then(s -> Plan.hold(RELEASE, "released leader key: the rewind failed")),
          row("500.10", "It can never start: leave the lead to others")
              .when(Fact.TASK_HOPELESS, Fact.LEASE_HELD)
              .then(s -> Plan.hold(RELEASE, "released leader key: " + failure(s))),
          row("500.15", "It can never start")
              .when(Fact.TASK_HOPELESS)
              .then(s -> Plan.of(NONE, new Intent.Exit(new ExitReason(1, failure(s))), failure(s))),
          row("500.20", "It was given time to start, and somebody else could lead")
              .when(Fact.LEASE_HELD, Fact.START_GIVEN_UP, Fact.FAILOVER_FEASIBLE)
              .then(s -> Plan.hold(RELEASE, "released leader key: " + CrashedPrimary.why(s))),
          row("500.22", "It has crashed, and a standby has answered a heartbeat as ready")
              .when(Fact.LEASE_HELD, Fact.START_GIVEN_UP, Fact.SUCCESSOR_READY)
              .then(s -> Plan.hold(RELEASE, "released leader key: " + CrashedPrimary.why(s))),
          row("500.23", "It has crashed, and the answer to a heartbeat is quicker than a survey")
              .when(Fact.LEASE_HELD, Fact.START_GIVEN_UP, Fact.HEARTBEAT_AWAITED)
              .then(s -> Plan.hold(KEEP, CrashedPrimary.why(s) + ": looking for a candidate")),
          row("500.25", "It was given time to start: could somebody else lead?")
              .when(Fact.LEASE_HELD, Fact.START_GIVEN_UP)
              .unless(Fact.SURVEY_DONE, Fact.SURVEY_RUNNING)
              .then(
                  s ->
                      Plan.of(
                          KEEP,
                          Intent.SURVEY,
                          CrashedPrimary.why(s) + ": looking for a candidate")),
          row("500.27", "The others have not answered yet")
              .when(Fact.LEASE_HELD, Fact.START_GIVEN_UP, Fact.SURVEY_RUNNING)
              .then(s -> Plan.hold(KEEP, CrashedPrimary.why(s) + ": looking for a candidate")),
          row("500.28", "The watchdog first")
              .when(Fact.LEASE_HELD, Fact.PERMIT_VALID, Fact.DATA_OF_PRIMARY, Fact.WATCHDOG_PENDING)
              .then(s -> Plan.hold(KEEP, "arming the leash or watchdog before starting")),
          row("500.30", "Restart the leader's primary in place")
              .when(Fact.LEASE_HELD, Fact.PERMIT_VALID, Fact.DATA_OF_PRIMARY)
              .then(
                  s ->
                      Plan.of(
                          KEEP,
                          start(s, s.permit(), Optional.empty()),
                          "starting primary after failure")),
          row("500.35", "Start, to be promoted then")
              .when(Fact.LEASE_HELD, Fact.PERMIT_VALID)
              .then(
                  s ->
                      Plan.of(
                          KEEP,
                          start(s, Optional.empty(), Optional.empty()),
                          "starting as readonly because i had the session lock")),
          row("500.38", "Stepped down for lack of the store: serve reads while the lease runs out")
              .when(Fact.LEASE_HELD, Fact.STEP_DOWN_DUE, Fact.CLUSTER_SEEN)
              .unless(Fact.STATELESS)
              .then(
                  s ->
                      Plan.of(
                          KEEP,
                          start(s, Optional.empty(), Optional.empty()),
                          "the lease cannot be renewed: starting as a replica without a replication source")),
          row("500.40", "The lease needs to be renewed first")
              .when(Fact.LEASE_HELD)
              .then(s -> Plan.hold(KEEP, "waiting for the lease to be renewed before starting")),
          row("500.45", "The rewind failed: reinitialize")
              .when(Fact.SOURCE_KNOWN, Fact.REALIGN_FAILED)
              .then(s -> rebuild(s)),
          row("500.47", "The rewind failed, and only the remote cluster can be cloned")
              .when(Fact.REALIGN_FAILED, Fact.ONLY_REMOTE_LEFT)
              .unless(Fact.MODE_NOT_BUILT)
              .then(
                  s ->
                      Plan.hold(
                          CLAIM,
                          "the rewind failed and no other member can lead: acquiring the leader lock to clone the remote cluster")),
          row("500.50", "Has the timeline diverged from the leader's?")
              .when(Fact.SOURCE_KNOWN)
              .unless(Fact.DIVERGENCE_KNOWN)
              .then(s -> compare(s, NONE)),
          row("500.55", "The rewind must wait for the leader's first checkpoint")
              .when(Fact.SOURCE_KNOWN, Fact.DIVERGED, Fact.REALIGN_POSSIBLE)
              .unless(Fact.SOURCE_CHECKPOINTED)
              .then(
                  s ->
                      Plan.hold(
                          NONE, "waiting for checkpoint on " + s.leaderName() + " before rewind")),
          row("500.60", "The timelines diverged: rewind")
              .when(Fact.SOURCE_KNOWN, Fact.DIVERGED, Fact.REALIGN_POSSIBLE)
              .then(s -> realign(s)),
          row("500.63", "A listed member keeps its data")
              .when(Fact.SOURCE_KNOWN, Fact.DIVERGED, Fact.COPY_LISTED)
              .then(OrderRules::keepData),
          row("500.65", "Reinitialize, and keep the old data until it is done")
              .when(Fact.SOURCE_KNOWN, Fact.DIVERGED)
              .then(s -> rebuild(s)),
          row("500.70", "Start and follow the leader")
              .when(Fact.SOURCE_KNOWN)
              .then(
                  s ->
                      Plan.of(
                          NONE,
                          start(s, Optional.empty(), s.upstream()),
                          "starting as a secondary")),
          row("500.72", "A primary's data, and no cluster yet: it is to become this one's")
              .when(Fact.VIEW_KNOWN, Fact.DATA_OF_PRIMARY)
              .unless(
                  Fact.LEADER_KNOWN, Fact.INITIALIZED, Fact.INITIALIZE_CLAIMED, Fact.MODE_NOT_BUILT)
              .then(s -> Plan.hold(NONE, BootstrapRules.ADOPTING)),
          row("500.73", "A primary's data, and nobody uses the claim to create the cluster")
              .when(
                  Fact.VIEW_KNOWN,
                  Fact.DATA_OF_PRIMARY,
                  Fact.INITIALIZE_CLAIMED,
                  Fact.INITIALIZE_STALE)
              .unless(Fact.LEADER_KNOWN, Fact.MODE_NOT_BUILT)
              .then(s -> BootstrapRules.takeOver("adopting existing data")),
          row("500.74", "A primary's data, and whose the cluster will be is not decided")
              .when(Fact.VIEW_KNOWN, Fact.DATA_OF_PRIMARY)
              .unless(Fact.INITIALIZED)
              .then(
                  s ->
                      Plan.hold(
                          NONE,
                          "there is data of a primary, and the cluster has no system identifier in"
                              + " the DCS yet: waiting")),
          row("500.75", "The rewind failed: do not start the server")
              .when(Fact.REALIGN_FAILED)
              .then(
                  s ->
                      Plan.hold(
                          NONE, "the rewind failed: waiting for a leader to reinitialize from")),
          row("500.77", "Without data: take part in the next election")
              .when(Fact.STATELESS)
              .then(
                  s ->
                      Plan.of(
                          NONE,
                          start(s, Optional.empty(), Optional.empty()),
                          "taking part in the election again")),
          row("500.79", "Handed over a moment ago: the successor's promotion comes first")
              .when(Fact.SUCCESSOR_AWAITED)
              .then(
                  s -> Plan.hold(NONE, "switchover: waiting for the new primary before starting")),
          row("500.80", "Start, to be there for an election")
              .then(
                  s ->
                      Plan.of(
                          NONE,
                          start(s, Optional.empty(), Optional.empty()),
                          "starting as a secondary without a replication source")));

  static Plan compare(Situation s, LeaseGoal goal) {
    return Plan.of(
        goal,
        new Intent.Compare(s.source().orElseThrow()),
        "comparing my history with that of " + s.leaderName());
  }

  static Plan realign(Situation s) {
    return Plan.of(
        NONE,
        new Intent.Run(new TaskSpec.Rewind(s.primaryRequest())),
        "running pg_rewind from " + s.primaryRequest().source().name());
  }

  static Plan rebuild(Situation s) {
    return Plan.of(
        NONE,
        new Intent.Run(new TaskSpec.Reinitialize(s.leaderRequest())),
        (s.report().filter(ResourceReport::needsClone).isPresent()
                ? "the WAL that I need is gone from "
                : "my history diverged from that of ")
            + s.leaderName()
            + ": reinitializing");
  }

  static Intent start(Situation s, Optional<Permit> permit, Optional<ReplicationSource> source) {
    return new Intent.Run(
        new TaskSpec.Start(new StartRequest(permit, source, s.state().config().text())));
  }

  static String failure(Situation s) {
    return s.state().tasks().failures().map(TaskSlot.Failures::message).orElse("unknown cause");
  }
}
