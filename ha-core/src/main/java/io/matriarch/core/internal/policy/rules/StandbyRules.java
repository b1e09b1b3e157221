package io.matriarch.core.internal.policy.rules;

import static io.matriarch.core.internal.plan.LeaseGoal.CLAIM;
import static io.matriarch.core.internal.plan.LeaseGoal.KEEP;
import static io.matriarch.core.internal.plan.LeaseGoal.NONE;
import static io.matriarch.core.internal.plan.LeaseGoal.RELEASE;
import static io.matriarch.core.internal.policy.Rule.row;

import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.internal.plan.Intent;
import io.matriarch.core.internal.plan.Plan;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.policy.Rule;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.StopMode;
import java.util.List;
import java.util.Optional;

/**
 * 730 to 760: the leader of a standby cluster. It holds the lock and follows the remote cluster.
 * The other members elect it and follow it by the usual rules.
 */
final class StandbyRules {
  private StandbyRules() {}

  /**
   * The lock decides which member makes the first copy, so a copy that is cut off blocks no other.
   */
  static final List<Rule> FIRST_COPY =
      List.of(
          row("730.90", "Race to clone the remote cluster")
              .then(s -> Plan.hold(CLAIM, "trying to bootstrap a new standby leader")));

  static final List<Rule> BECOMING =
      List.of(
          row("740.10", "A standby cluster has no primary")
              .when(Fact.PRIMARY)
              .then(
                  s ->
                      Plan.of(
                          KEEP,
                          new Intent.Run(new TaskSpec.Stop(StopMode.FAST)),
                          "demoting self: the cluster is a standby cluster now")),
          row("740.20", "Repeating cannot help: leave the lead to others")
              .when(Fact.TASK_HOPELESS)
              .then(s -> Plan.hold(RELEASE, "released leader key: " + RecoveryRules.failure(s))),
          row("740.25", "Other members have the data")
              .when(Fact.DATA_EMPTY, Fact.INITIALIZED)
              .unless(Fact.FIRST_MEMBER)
              .then(s -> Plan.hold(RELEASE, "released leader key: the data directory is empty")),
          row("740.30", "Clone the remote cluster").when(Fact.DATA_EMPTY).then(StandbyRules::copy),
          row("740.33", "Neither rewind nor clone succeeds here: leave the lead to others")
              .when(Fact.REALIGN_FAILED, Fact.CLONE_BLOCKS_CANDIDATE)
              .then(s -> Plan.hold(RELEASE, "released leader key: " + RecoveryRules.failure(s))),
          row("740.35", "The rewind failed: reinitialize")
              .when(Fact.REALIGN_FAILED)
              .then(StandbyRules::copy),
          row("740.40", "Has the timeline diverged from the remote cluster's?")
              .unless(Fact.ALIVE, Fact.REMOTE_COMPARED)
              .then(StandbyRules::compare),
          row("740.45", "The timelines diverged: rewind from the remote primary")
              .when(Fact.REMOTE_DIVERGED, Fact.REALIGN_POSSIBLE)
              .then(StandbyRules::rewind),
          row("740.50", "Reinitialize, and keep the old data")
              .when(Fact.REMOTE_DIVERGED)
              .then(StandbyRules::copy),
          row("740.60", "It does not start, and another member could lead")
              .when(Fact.START_GIVEN_UP, Fact.FAILOVER_FEASIBLE)
              .then(
                  s ->
                      Plan.hold(
                          RELEASE,
                          "released leader key: postgres did not start within primary_start_timeout")),
          row("740.65", "It does not start: could another member lead?")
              .when(Fact.START_GIVEN_UP)
              .unless(Fact.SURVEY_DONE)
              .then(
                  s ->
                      Plan.of(
                          KEEP,
                          Intent.SURVEY,
                          "postgres did not start within primary_start_timeout: asking the other members")),
          row("740.70", "Start and follow the remote cluster")
              .unless(Fact.ALIVE)
              .then(
                  s ->
                      Plan.of(
                          KEEP,
                          RecoveryRules.start(s, Optional.empty(), s.remote()),
                          "starting as a standby leader")),
          row("740.90", "It is starting")
              .then(s -> Plan.hold(KEEP, "waiting for postgres to accept connections")));

  static final List<Rule> LEADING =
      List.of(
          row("750.05", "Compare first: a stream would overwrite the WAL that shows a difference")
              .unless(Fact.FOLLOWS_REMOTE, Fact.REMOTE_COMPARED)
              .then(StandbyRules::compare),
          row("750.10", "Follow the remote cluster")
              .unless(Fact.FOLLOWS_REMOTE, Fact.REMOTE_DIVERGED)
              .then(
                  s ->
                      Plan.of(
                          KEEP,
                          new Intent.Run(new TaskSpec.Follow(s.primaryRequest())),
                          "promoted self to a standby leader by acquiring session lock")),
          row("750.20", "Step aside as requested; nothing has to stop for that")
              .when(Fact.MOVE_DUE, Fact.MOVE_FEASIBLE)
              .then(s -> Plan.hold(RELEASE, "switchover: leadership handed over")),
          row("750.25", "No member could take over: the request is withdrawn")
              .when(Fact.MOVE_IN_VAIN)
              .then(s -> Plan.hold(KEEP, LeadingRules.withdrawal(s))),
          row("750.30", "Could a member take over as requested?")
              .when(Fact.MOVE_DUE)
              .then(s -> Plan.of(KEEP, Intent.SURVEY, "switchover: asking the candidates")),
          row("750.40", "The stream is new, or does not come: has the remote history changed?")
              .unless(Fact.REMOTE_COMPARED)
              .then(StandbyRules::compare),
          row("750.50", "The timelines diverged: stop, to rewind or reinitialize")
              .when(Fact.REMOTE_DIVERGED)
              .unless(Fact.PAUSED)
              .then(
                  s ->
                      Plan.of(
                          KEEP,
                          new Intent.Run(new TaskSpec.Stop(StopMode.FAST)),
                          "my history diverged from that of the remote primary: stopping")),
          row("750.55", "The timelines diverged, and in pause nothing is done")
              .when(Fact.REMOTE_DIVERGED)
              .then(
                  s ->
                      Plan.hold(
                          KEEP, "PAUSE: my history diverged from that of the remote primary")),
          row("750.60", "The stream does not come")
              .when(Fact.STALLED)
              .then(
                  s ->
                      Plan.hold(
                          KEEP,
                          "I am ("
                              + s.self()
                              + "), the standby leader, and do not receive WAL from "
                              + source(s).address()
                              + ": see the server log")),
          row("750.90", "All is well")
              .then(
                  s ->
                      Plan.hold(
                          KEEP,
                          "no action. I am (" + s.self() + "), the standby leader with the lock")));

  static final List<Rule> PAUSED =
      List.of(
          row("760.05", "A leader may go on in failsafe mode")
              .when(Fact.FAILSAFE_STANDSTILL)
              .unless(Fact.LEADER_KNOWN)
              .then(s -> Plan.hold(NONE, "PAUSE: no action. A leader may go on in failsafe mode")),
          row("760.10", "The member that follows the remote cluster takes the free lock")
              .unless(Fact.LEADER_KNOWN)
              .then(s -> Plan.hold(CLAIM, "PAUSE: acquiring the leader lock as standby leader")),
          row("760.20", "The lock was left by an earlier process of this node")
              .when(Fact.KEY_ADOPTABLE)
              .unless(Fact.FAILSAFE_STANDSTILL)
              .then(s -> Plan.hold(CLAIM, "PAUSE: adopting the leader lock of my earlier process")),
          row("760.90", "The lock is taken")
              .then(
                  s ->
                      Plan.hold(
                          NONE,
                          "PAUSE: no action. I am ("
                              + s.self()
                              + "), leader is ("
                              + s.leaderName()
                              + ")")));

  private static ReplicationSource source(Situation s) {
    return s.primaryRequest().source();
  }

  private static Plan compare(Situation s) {
    return Plan.of(
        KEEP,
        new Intent.Compare(source(s)),
        "comparing my history with that of " + source(s).name());
  }

  private static Plan rewind(Situation s) {
    return Plan.of(
        KEEP,
        new Intent.Run(new TaskSpec.Rewind(s.primaryRequest())),
        "running pg_rewind from " + source(s).name());
  }

  private static Plan copy(Situation s) {
    return Plan.of(
        KEEP,
        new Intent.Run(new TaskSpec.Reinitialize(s.primaryRequest())),
        "copying the standby leader's data from " + source(s).name());
  }
}
