package io.matriarch.testkit.sim.check;

import io.matriarch.testkit.sim.node.Agent;
import io.matriarch.testkit.sim.node.SimNode;
import java.time.Duration;
import java.util.Optional;

/** L3: outside of strict mode, commits do not go on waiting for a replica whose host is gone. */
public final class StallChecker implements Checker {
  /** Besides the ttl, after which the replica is no member any more. */
  private static final Duration NOTICING = Duration.ofSeconds(45);

  private final Findings findings;
  private final ClusterFacts facts;
  private final RecentFaults unrest;
  private Duration flowedAt = Duration.ZERO;

  public StallChecker(Findings findings, ClusterFacts facts, RecentFaults unrest) {
    this.findings = findings;
    this.facts = facts;
    this.unrest = unrest;
  }

  @Override
  public void secondPassed() {
    Optional<SimNode> waiting = facts.leader().filter(node -> node.server().stalls());
    boolean stalled =
        waiting.filter(this::waitsInVain).isPresent()
            && unrest.onlyOf(LivenessChecker.TOLERATED)
            && !facts.config().synchronous().strict();
    waiting.ifPresent(any -> findings.second(Invariant.L3, stalled));
    if (!stalled) {
      flowedAt = facts.now();
    } else if (isLongAgo(flowedAt)) {
      findings.violated(Invariant.L3, "commits still wait for a replica that is gone");
    }
  }

  private boolean isLongAgo(Duration time) {
    return facts.now().minus(time).compareTo(facts.config().timing().ttl().plus(NOTICING)) > 0;
  }

  private boolean waitsInVain(SimNode leader) {
    return facts.reachesStore(leader)
        && leader.agent().filter(Agent::running).isPresent()
        && (tooFewAreLeft(leader) || allOthersKeepUp(leader));
  }

  private boolean keepsUp(SimNode leader, SimNode other) {
    return other.server().streaming()
        && !other.server().pace().lags()
        && facts.linked(leader, other, Duration.ofSeconds(1));
  }

  /** The standbys that it waits for and still reaches cannot confirm a commit. */
  private boolean tooFewAreLeft(SimNode leader) {
    return !leader.server().halted()
        && leader
            .server()
            .standbys()
            .filter(
                order ->
                    facts.nodes().stream()
                            .filter(
                                other ->
                                    order.names().contains(other.name().value())
                                        && other.up()
                                        && facts.linked(leader, other, Duration.ofSeconds(1)))
                            .count()
                        < order.count())
            .isPresent();
  }

  /** Every other node is gone, or streams and keeps up. */
  private boolean allOthersKeepUp(SimNode leader) {
    return facts.nodes().stream()
        .filter(other -> other.index() != leader.index() && other.up())
        .allMatch(other -> keepsUp(leader, other));
  }
}
