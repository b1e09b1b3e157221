package io.matriarch.core.internal.policy.rules;

import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.plan.Decision;
import io.matriarch.core.internal.plan.Decision.Row;
import io.matriarch.core.internal.plan.FactSet;
import io.matriarch.core.internal.plan.Plan;
import io.matriarch.core.internal.policy.ElectionFacts;
import io.matriarch.core.internal.policy.FactFinder;
import io.matriarch.core.internal.policy.FailsafeFacts;
import io.matriarch.core.internal.policy.PermitFacts;
import io.matriarch.core.internal.policy.ResourceFacts;
import io.matriarch.core.internal.policy.Rule;
import io.matriarch.core.internal.policy.Section;
import io.matriarch.core.internal.policy.StandbyFacts;
import io.matriarch.core.internal.policy.StatelessFacts;
import io.matriarch.core.internal.policy.SyncFacts;
import io.matriarch.core.internal.policy.TaskFacts;
import io.matriarch.core.internal.policy.ViewFacts;
import io.matriarch.core.internal.policy.WatchdogFacts;
import java.util.List;
import java.util.Optional;

/**
 * Decides: facts first, then the fencing rows, then exactly one section, the first match in order.
 *
 * @param finders who computes the facts
 * @param fencing rows that are looked at in every situation; the only section that may not match
 * @param sections in the router's order; the last one takes whatever is left
 */
public record HaPolicy(List<FactFinder> finders, Section fencing, List<Section> sections) {

  public HaPolicy {
    finders = List.copyOf(finders);
    sections = List.copyOf(sections);
  }

  public static HaPolicy standard() {
    return new HaPolicy(
        List.of(
            new ViewFacts(),
            new PermitFacts(),
            new FailsafeFacts(),
            new ResourceFacts(),
            new TaskFacts(),
            new WatchdogFacts(),
            new ElectionFacts(),
            new SyncFacts(),
            new StandbyFacts(),
            new StatelessFacts()),
        RuleTable.FENCING,
        RuleTable.SECTIONS);
  }

  public FactSet facts(Situation situation) {
    FactSet facts = FactSet.EMPTY;
    for (FactFinder finder : finders) {
      facts = facts.union(finder.find(situation));
    }
    return facts;
  }

  /** The complete decision. */
  public Decision decide(Situation situation) {
    return decide(situation, facts(situation)).orElseThrow();
  }

  /** Only what must not wait for a fresh look at the world; empty if nothing of that is due. */
  public Optional<Decision> decideFencing(Situation situation) {
    return decide(situation, facts(situation), fencing, List.of(fencing.rows()));
  }

  private Optional<Decision> decide(Situation situation, FactSet facts) {
    Optional<Decision> fence = decide(situation, facts, fencing, List.of(fencing.rows()));
    if (fence.isPresent()) {
      return fence;
    }
    Section section = sectionFor(facts);
    return decide(situation, facts, section, List.of(fencing.rows(), section.rows()));
  }

  private Section sectionFor(FactSet facts) {
    for (Section section : sections) {
      if (section.takes(facts)) {
        return section;
      }
    }
    throw new IllegalStateException("no section takes " + facts.toList());
  }

  /** By the first row of the section that matches. */
  private static Optional<Decision> decide(
      Situation situation, FactSet facts, Section section, List<List<? extends Row>> looked) {
    for (Rule rule : section.rows()) {
      if (rule.matches(facts)) {
        Plan plan = rule.plan().apply(situation);
        return Optional.of(new Decision(rule, plan, facts, looked, situation.verdict().reasons()));
      }
    }
    return Optional.empty();
  }
}
