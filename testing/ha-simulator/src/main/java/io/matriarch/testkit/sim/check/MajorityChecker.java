package io.matriarch.testkit.sim.check;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Majority;
import io.matriarch.core.model.Tags;
import io.matriarch.testkit.sim.node.SimNode;
import io.matriarch.testkit.sim.postgres.Wal;

/**
 * S28: under the majority rule, no server acknowledges a commit before a majority of the databases
 * has it. The promise begins when the leader's commits first wait for a majority. Only an operator
 * ends it, so the checker does not follow the leader if that lowers the stored number by itself.
 */
public final class MajorityChecker implements Checker {
  private final Findings findings;
  private final ClusterFacts facts;

  /** How many servers must have each commit; 0 before the promise begins. */
  private int copies;

  public MajorityChecker(Findings findings, ClusterFacts facts) {
    this.findings = findings;
    this.facts = facts;
  }

  @Override
  public void configured() {
    // A count that the operator has set wins, but never allows a single copy.
    copies = Math.min(copies, facts.config().synchronous().standbys() + 1);
    endIfDisabled();
  }

  private void endIfDisabled() {
    if (!applies()) {
      copies = 0;
    }
  }

  /** The operator has brought back the settings of an earlier time. */
  @Override
  public void storeRestored() {
    copies = 0;
  }

  @Override
  public void secondPassed() {
    endIfDisabled();
    if (facts.config().majority().isEmpty()) {
      return;
    }
    int confirmations = facts.config().majority().map(Majority::confirmations).orElseThrow();
    if (confirmations >= Math.max(1, copies) && applies() && hasBegun(confirmations)) {
      copies = confirmations + 1;
    }
    findings.second(Invariant.S28, copies > 0);
  }

  /** The operator has enabled the rule, and lets every member confirm commits. */
  private boolean applies() {
    ClusterConfig config = facts.config();
    return config.majority().isPresent()
        && facts.synchronous()
        && facts.nodes().stream()
            .allMatch(
                node ->
                    isCounted(node.tags())
                        && facts.nodes().stream()
                            .filter(other -> other.index() != node.index())
                            .allMatch(
                                other ->
                                    ClusterFacts.mayBeStandby(config, node.site(), other.site())));
  }

  private static boolean isCounted(Tags tags) {
    return !tags.nosync() && !tags.nostream() && tags.replicatefrom().isEmpty();
  }

  /** The leader's commits wait for a majority, and no server is left from the time before. */
  private boolean hasBegun(int confirmations) {
    return facts.leader().filter(node -> node.server().writable()).isPresent()
        && facts.synchronousForAllReaders()
        && facts.nodes().stream()
            .filter(node -> node.server().onTheWayToWritable())
            .allMatch(node -> waits(node, confirmations));
  }

  private boolean waits(SimNode node, int confirmations) {
    return node.server().standbys().filter(order -> order.count() >= confirmations).isPresent()
        && node.agent()
            .filter(agent -> agent.state().config().text().equals(facts.config().text()))
            .isPresent();
  }

  @Override
  public void acknowledged(SimNode node, Wal commit) {
    endIfDisabled();
    long found = facts.nodes().stream().filter(each -> SyncChecker.has(each, commit)).count();
    if (found < copies) {
      findings.violated(
          Invariant.S28,
          "%s acknowledges a commit with %d of %d copies".formatted(node, found, copies));
    }
  }
}
