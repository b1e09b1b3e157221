package io.matriarch.testkit.sim.check;

import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.effect.LeaseEffect;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.SyncMembers;
import io.matriarch.core.internal.event.Event;
import io.matriarch.core.internal.machine.Step;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Signal;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.wire.FailsafeCodec;
import io.matriarch.testkit.sim.node.SimNode;
import io.matriarch.testkit.sim.postgres.Wal;
import io.matriarch.testkit.sim.store.SimStore;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The other part of S2: the most advanced replica wins. No replica claims leadership just after
 * another one has told it to be ahead, or to be primary.
 */
public final class ElectionChecker implements Checker {
  private static final Duration JUST = Duration.ofSeconds(1);

  private final Findings findings;
  private final SimStore store;
  private final long maximumLag;
  private final Answers answers = new Answers();

  /**
   * @param maximumLag who lacks more than that of what was last published does not count
   */
  public ElectionChecker(Findings findings, SimStore store, long maximumLag) {
    this.findings = findings;
    this.store = store;
    this.maximumLag = maximumLag;
  }

  @Override
  public void asleep(SimNode node) {
    answers.forget(node);
  }

  @Override
  public void stepped(SimNode node, Event event, Step step) {
    answers.hear(node, event);
    boolean claims = Orders.include(step, LeaseEffect.Acquire.class);
    if (claims
        && node.server().standby()
        && !resumes(step)
        && !named(node, step)
        && !goesOnInPause(step)) {
      Situation known = new Situation(step.next(), step.next().now());
      // Under a document with an epoch a higher timeline means nothing, and S13 judges the data.
      judge(
          node,
          known.epoch().isPresent() ? name -> false : listed(step),
          name ->
              stoodBack(step, name)
                  || unheardOf(step, name)
                  || deposed(step, name)
                  || SyncMembers.passedOver(known, name));
    }
  }

  /** In pause a standby leader takes a free lock without an election, as a primary does. */
  private static boolean goesOnInPause(Step step) {
    return step.next().config().paused() && step.next().inStandbyCluster();
  }

  /** In failsafe mode only those may lead whom the topology lists. */
  private static Predicate<NodeName> listed(Step step) {
    Set<NodeName> listed =
        step.next().config().failsafeMode()
            ? FailsafeCodec.decode(
                    step.next().store().view().flatMap(ClusterView::failsafe).orElse(""))
                .keySet()
            : Set.of();
    return name -> listed.isEmpty() || listed.contains(name);
  }

  /**
   * A key that this process has won is taken up again without asking anybody: nobody else has led
   * since. The key of an earlier process may be newer than the disk, which matters only where the
   * cluster has commits of its own.
   */
  private static boolean resumes(Step step) {
    Situation situation = new Situation(step.next(), step.next().now());
    boolean promotes = !step.next().inStandbyCluster();
    return situation
        .leader()
        .filter(
            record ->
                record.holder().equals(situation.self())
                    && (record.heldByThisSession() || !promotes))
        .isPresent();
  }

  /**
   * A failover by hand is no election. Neither is a switchover whose candidate has all that the
   * leader published, or one in a synchronous mode or a standby cluster: S13 and S15 judge those.
   */
  private boolean named(SimNode node, Step step) {
    boolean requested =
        step.next().decision().filter(made -> made.facts().has(Fact.REQUEST_NAMES_ME)).isPresent();
    return ClusterFacts.byHand(
            step.next().store().view().flatMap(ClusterView::failover), node.name())
        || (requested
            && (step.next().config().synchronous().mode() != Mode.OFF
                || step.next().inStandbyCluster()
                || node.server()
                    .wal()
                    .filter(wal -> wal.end() >= store.image().status().position())
                    .isPresent()));
  }

  /** The voters removed its key a moment ago, so nobody asks it. S18 checks that it is fenced. */
  private static boolean deposed(Step step, NodeName name) {
    return step.next()
        .leadership()
        .deposed()
        .filter(
            last -> last.name().equals(name.value()) && step.next().now().isBefore(last.until()))
        .isPresent();
  }

  /** By its own word it is no primary any more and must not lead: nobody asks it again. */
  private static boolean stoodBack(Step step, NodeName name) {
    return step.next()
        .store()
        .view()
        .flatMap(view -> view.member(name))
        .filter(member -> member.tags().nofailover() && member.role() != Role.PRIMARY)
        .isPresent();
  }

  /**
   * No member any more, nor one when somebody last led: it was asked for its place in a failsafe
   * topology that is no longer in force, and nobody would ask it again.
   */
  private static boolean unheardOf(Step step, NodeName name) {
    return Stream.concat(
            step.next().store().view().stream(),
            step.next().leadership().lastViewWithLeader().stream())
        .noneMatch(view -> view.members().containsKey(name));
  }

  private void judge(SimNode node, Predicate<NodeName> listed, Predicate<NodeName> notAsked) {
    Optional<Position> own = node.server().wal().map(Wal::position);
    answers
        .within(node, JUST)
        .filter(status -> !status.tags().nofailover() && !notAsked.test(status.name()))
        .filter(
            status ->
                status.primary()
                    || listed.test(status.name()) && mayLead(status) && isAhead(status, own))
        .findFirst()
        .ifPresent(
            status ->
                findings.violated("S2", node + " claims to lead although it just heard " + status));
  }

  private boolean mayLead(PeerStatus status) {
    long published = store.image().status().position();
    return !status.signals().has(Signal.ABANDONED_TIMELINE)
        && status.position().filter(p -> published - p.offset() <= maximumLag).isPresent();
  }

  private static boolean isAhead(PeerStatus status, Optional<Position> own) {
    return own.filter(p -> p.compareTo(status.position().orElseThrow()) >= 0).isEmpty();
  }
}
