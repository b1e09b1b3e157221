package io.matriarch.testkit.sim.check;

import io.matriarch.testkit.sim.node.SimNode;
import io.matriarch.testkit.sim.postgres.Wal;

/**
 * S14: in strict mode a leader acknowledges no commit that is on its own disk alone. The promise
 * begins when a leader's commits first wait, and ends with the mode. S28 judges whether a leader
 * may end the mode under the majority rule.
 */
public final class StrictChecker implements Checker {
  private final Findings findings;
  private final ClusterFacts facts;

  private boolean inForce;

  public StrictChecker(Findings findings, ClusterFacts facts) {
    this.findings = findings;
    this.facts = facts;
  }

  private boolean strict() {
    return facts.synchronous() && facts.config().synchronous().strict();
  }

  @Override
  public void configured() {
    inForce = inForce && strict();
  }

  @Override
  public void secondPassed() {
    inForce =
        strict()
            && (inForce
                || (facts.nodes().stream().anyMatch(this::waits)
                    && facts.synchronousForAllReaders()));
    if (strict()) {
      findings.second(Invariant.S14, inForce);
    }
  }

  private boolean waits(SimNode node) {
    return facts.holdsLock(node)
        && node.server().writable()
        && node.server().standbys().filter(order -> order.count() > 0).isPresent()
        && node.agent()
            .filter(agent -> agent.state().config().text().equals(facts.config().text()))
            .isPresent();
  }

  @Override
  public void acknowledged(SimNode node, Wal commit) {
    if (inForce
        && strict()
        && SyncChecker.leads(node, facts)
        && facts.nodes().stream().filter(each -> SyncChecker.has(each, commit)).count() < 2) {
      findings.violated(
          Invariant.S14, node + " acknowledges a commit in strict mode that no standby has");
    }
  }
}
