package io.matriarch.testkit.sim.check;

import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.effect.StoreEffect;
import io.matriarch.core.internal.effect.TaskEffect;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.event.Event;
import io.matriarch.core.internal.event.ResourceEvent;
import io.matriarch.core.internal.machine.Step;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.shared.upgrade.UpgradeRun;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.wire.SyncCodec;
import io.matriarch.core.wire.SyncCodec.Sync;
import io.matriarch.testkit.sim.node.SimNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * S19: a proof is not given up before its replacement exists. A leader does not empty the list of
 * standbys while it knows of a successor, and a member does not discard a copy that is listed. A
 * replica is no successor if the leader has seen it stay behind at one LSN for over three seconds,
 * including any time in which it was disconnected.
 */
public final class ProofChecker implements Checker {
  private static final Duration SILENT_AFTER = Duration.ofMillis(3500);

  /** For each node, what each replica has confirmed, and since when it has made no progress. */
  private final Map<Integer, Map<String, Behind>> behind = new HashMap<>();

  private record Behind(long offset, MonoTime since) {}

  private final Findings findings;
  private final ClusterFacts facts;
  private final SyncChecker commits;

  public ProofChecker(Findings findings, ClusterFacts facts, SyncChecker commits) {
    this.findings = findings;
    this.facts = facts;
    this.commits = commits;
  }

  @Override
  public void stepped(SimNode node, Event event, Step step) {
    if (event instanceof ResourceEvent.Reported) {
      step.next().resource().report().ifPresent(it -> noteBehind(node, it, step.next().now()));
    }
    if (step.effects().isEmpty() || !facts.synchronous()) {
      return;
    }
    Sync sync = facts.sync().filter(it -> commits.isCurrent(it) && isRead(it, step)).orElse(null);
    if (sync == null) {
      return;
    }
    for (TaskEffect.Start start : Orders.of(step, TaskEffect.Start.class)) {
      if (start.spec() instanceof TaskSpec.Promote && !sync.leader().equals(node.name().value())) {
        findings.violated(Invariant.S19, node + " is promoted, and the store says " + sync);
      }
      if (start.spec() instanceof TaskSpec.Reinitialize
          && facts.hasWholeCopy(node)
          && SyncChecker.isTheListedCopy(node, sync)) {
        findings.violated(Invariant.S19, node + " discards its data, and the store says " + sync);
      }
    }
    for (StoreEffect.PutSync put : Orders.of(step, StoreEffect.PutSync.class)) {
      Optional<Sync> next = put.text().flatMap(SyncCodec::decode);
      Optional<UpgradeRun> returning =
          UpgradeRun.stored(facts.view())
              .filter(run -> run.isAlone() && run.phase() == UpgradeRun.Phase.RETURNING);
      if (returning.isPresent()) {
        // The document of the history that is given up goes, and the last leader's comes back.
        if (next.filter(it -> !it.leader().equals(returning.get().primary().value())).isPresent()) {
          findings.violated(Invariant.S19, node + " passes over the last leader after an abort");
        }
      } else if (node.server().standby()
          && next.filter(it -> !it.lists(NodeName.of(sync.leader()))).isPresent()) {
        findings.violated(
            Invariant.S19, node + " unlists the former leader before its own promotion");
      }
      Situation known = new Situation(step.next(), step.next().now());
      if (known.running(Role.PRIMARY)
          && next.filter(it -> it.number() > sync.number())
              .flatMap(it -> known.copy().filter(own -> own.isForeign(it)))
              .isPresent()) {
        findings.violated(
            Invariant.S19, node + " leads on a timeline that its document calls foreign");
      }
      boolean empties = next.filter(it -> it.standbys().isEmpty()).isPresent();
      // A document that returns after the mode was off is no proof: the server has not waited.
      if (empties
          && (node.server().standbys().isPresent() || !commits.documentRestored())
          && sync.leader().equals(node.name().value())
          && isWhole(sync)
          && hasSuccessor(node, step, sync)) {
        findings.violated(
            Invariant.S19, node + " lists nobody although a replica streams, after " + sync);
      }
    }
  }

  private void noteBehind(SimNode node, ResourceReport report, MonoTime now) {
    if (report.confirmations().isEmpty() || report.position().isEmpty()) {
      return;
    }
    Map<String, Behind> known = behind.computeIfAbsent(node.index(), _ -> new HashMap<>());
    Map<String, Long> confirmed = report.confirmations().get().confirmed();
    known.replaceAll(
        (name, old) ->
            confirmed.containsKey(name)
                ? old
                : new Behind(old.offset(), MonoTime.earlier(old.since(), now)));
    confirmed.forEach(
        (name, offset) -> {
          Behind old = known.get(name);
          MonoTime since =
              old != null && old.offset() == offset ? MonoTime.earlier(old.since(), now) : now;
          known.put(
              name,
              new Behind(offset, offset < report.position().get().offset() ? since : MonoTime.MAX));
        });
  }

  private boolean isSilent(SimNode leader, NodeName replica, MonoTime now) {
    Behind seen = behind.getOrDefault(leader.index(), Map.of()).get(replica.value());
    return seen != null
        && seen.since().isFinite()
        && now.hasReached(seen.since().plus(SILENT_AFTER));
  }

  private static boolean isRead(Sync sync, Step step) {
    return step.next().config().synchronous().mode() != Mode.OFF
        && step.next().store().documents().sync().equals(Optional.of(sync));
  }

  /** It lists standbys, and each of them has every commit. */
  private boolean isWhole(Sync sync) {
    List<SimNode> listed =
        facts.nodes().stream().filter(n -> sync.standbys().contains(n.name().value())).toList();
    return !listed.isEmpty()
        && listed.stream().allMatch(n -> SyncChecker.isTheListedCopy(n, sync))
        && listed.stream().allMatch(commits::complete);
  }

  /** A restored standby that the leader has seen behind is unlisted in any case. */
  private boolean hasSuccessor(SimNode leader, Step step, Sync sync) {
    ClusterView view = step.next().store().view().orElseThrow();
    return step.next().resource().report().flatMap(ResourceReport::confirmations).stream()
        .filter(
            seen -> step.next().sync().behind(seen).stream().noneMatch(sync.standbys()::contains))
        .anyMatch(
            seen ->
                view.members().values().stream()
                    .filter(
                        member ->
                            !member.tags().nosync()
                                && !member.tags().nostream()
                                && member.tags().replicatefrom().isEmpty())
                    .filter(
                        member ->
                            ClusterFacts.mayBeStandby(
                                step.next().config(), step.next().settings().site(), member.site()))
                    .map(MemberRecord::name)
                    .filter(
                        name ->
                            step.next().config().synchronous().strict()
                                || !isSilent(leader, name, step.next().now()))
                    .anyMatch(name -> seen.confirmed().containsKey(name.value())));
  }
}
