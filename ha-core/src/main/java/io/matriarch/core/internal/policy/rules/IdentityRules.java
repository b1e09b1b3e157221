package io.matriarch.core.internal.policy.rules;

import static io.matriarch.core.internal.plan.LeaseGoal.KEEP;
import static io.matriarch.core.internal.plan.LeaseGoal.NONE;
import static io.matriarch.core.internal.plan.LeaseGoal.RELEASE;
import static io.matriarch.core.internal.policy.Rule.row;

import io.matriarch.core.api.ExitReason;
import io.matriarch.core.internal.election.Identity;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.internal.plan.Intent;
import io.matriarch.core.internal.plan.Plan;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.policy.Rule;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.StopMode;
import java.util.List;

/** 300: data that cannot be used, or that belongs elsewhere, is never touched. */
final class IdentityRules {
  private IdentityRules() {}

  static final List<Rule> INACCESSIBLE =
      List.of(
          row("300.05", "Whatever may still write is stopped first")
              .when(Fact.PRIMARY)
              .then(
                  s -> Plan.of(KEEP, new Intent.Fence(problem(s)), "demoting self: " + problem(s))),
          row("300.10", "Nobody leads with data that cannot be used")
              .when(Fact.LEASE_HELD)
              .then(s -> Plan.hold(RELEASE, "releasing the leader key: " + problem(s))),
          row("300.90", "Wait for an operator").then(s -> Plan.hold(NONE, problem(s))));

  static final List<Rule> FOREIGN =
      List.of(
          row("310.05", "Stop before the lead is left to others")
              .when(Fact.LEASE_HELD, Fact.PRIMARY)
              .then(
                  s ->
                      Plan.of(KEEP, new Intent.Run(new TaskSpec.Stop(StopMode.FAST)), mismatch(s))),
          row("310.10", "Nobody leads a cluster with another cluster's data")
              .when(Fact.LEASE_HELD)
              .then(s -> Plan.hold(RELEASE, mismatch(s))),
          row("310.90", "This node does not belong here").then(IdentityRules::leave));

  static final List<Rule> NAMESAKE =
      List.of(
          row("320.10", "Another node renews the record of this name: end")
              .when(Fact.NAMESAKE_LIVES)
              .unless(Fact.PRIMARY, Fact.PAUSED)
              .then(s -> exit(namesake(s) + "; stop it, or rename this node")),
          row(
                  "320.90",
                  "Another node has this name, or had it: neither overwrite its record nor act for it")
              .then(s -> Plan.hold(NONE, namesake(s) + ": waiting for its record to expire")));

  static Plan leave(Situation s) {
    return exit(mismatch(s));
  }

  private static Plan exit(String message) {
    return Plan.of(NONE, new Intent.Exit(new ExitReason(1, message)), message);
  }

  private static String namesake(Situation s) {
    return "there is already a node named '"
        + s.self()
        + "' at "
        + Identity.namesake(s).map(MemberRecord::connUrl).orElse("another address");
  }

  private static String problem(Situation s) {
    return s.report().flatMap(ResourceReport::problem).orElse("the data cannot be accessed");
  }

  private static String mismatch(Situation s) {
    return "system ID mismatch, node "
        + s.self()
        + " belongs to a different cluster: "
        + s.view().flatMap(ClusterView::initialize).map(Versioned::value).orElse("?")
        + " != "
        + s.report().flatMap(ResourceReport::systemId).orElse("?");
  }
}
