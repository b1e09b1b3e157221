package io.matriarch.testkit.sim.check;

import io.matriarch.core.internal.event.Event;
import io.matriarch.core.internal.event.PeerEvent;
import io.matriarch.core.internal.machine.Step;
import io.matriarch.core.model.Signal;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.testkit.sim.node.SimNode;
import io.matriarch.testkit.sim.postgres.Reporter;
import io.matriarch.testkit.sim.postgres.ServerPhase;
import io.matriarch.testkit.sim.postgres.SimPostgres;
import java.time.Duration;

/**
 * S17: a replica that has restarted vouches for no candidate with less than it has on disk. Such a
 * vote is wrong even where the position that the leader published keeps the candidate back.
 */
public final class VoteChecker implements Checker {
  /** Longer than an answer travels, so that it is one of the present server. */
  private static final Duration STEADY = Duration.ofSeconds(8);

  private final Findings findings;
  private final ClusterFacts facts;

  public VoteChecker(Findings findings, ClusterFacts facts) {
    this.findings = findings;
    this.facts = facts;
  }

  @Override
  public void stepped(SimNode node, Event event, Step step) {
    // An agent that was frozen takes up answers of any age, after their survey has ended.
    if (event instanceof PeerEvent.Answered answered && facts.answers(node, STEADY)) {
      PeerStatus answer = answered.status();
      facts.nodes().stream()
          .filter(voter -> voter.name().equals(answer.name()) && facts.answers(voter, STEADY))
          .filter(voter -> understates(voter.server(), answer))
          .forEach(
              voter ->
                  findings.violated("S17", voter + " tells " + node + " of less WAL than it has"));
    }
  }

  private static boolean understates(SimPostgres server, PeerStatus answer) {
    return server.phase() == ServerPhase.RUNNING
        && server.standby()
        && !answer.signals().has(Signal.STALE)
        && Reporter.report(server, true).received().isEmpty()
        && answer
            .position()
            .filter(told -> told.offset() < server.wal().orElseThrow().end())
            .isPresent();
  }
}
