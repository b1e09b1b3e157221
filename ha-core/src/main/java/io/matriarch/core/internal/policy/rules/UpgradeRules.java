package io.matriarch.core.internal.policy.rules;

import static io.matriarch.core.internal.policy.Rule.row;

import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.internal.plan.LeaseGoal;
import io.matriarch.core.internal.plan.Plan;
import io.matriarch.core.internal.policy.Rule;
import io.matriarch.core.internal.policy.UpgradeTasks;
import java.util.List;

/** 230: a major upgrade needs this node's data, so no other rule starts, rewinds or clones it. */
final class UpgradeRules {

  private UpgradeRules() {}

  static final List<Rule> ROWS =
      List.of(
          row(
                  "230.10",
                  "Take the upgrade's next step, but leave the lock to a leader in failsafe mode")
              .when(Fact.FAILSAFE_STANDSTILL)
              .then(UpgradeRules::withoutClaim),
          row("230.90", "Take the upgrade's next step")
              .then(
                  s ->
                      UpgradeTasks.next(s)
                          .orElse(Plan.hold(LeaseGoal.KEEP, "major upgrade: its next step"))));

  private static Plan withoutClaim(Situation s) {
    return UpgradeTasks.next(s)
        .filter(plan -> plan.lease() != LeaseGoal.CLAIM)
        .orElse(Plan.hold(LeaseGoal.NONE, "failsafe: a leader may be alive without the DCS"));
  }
}
