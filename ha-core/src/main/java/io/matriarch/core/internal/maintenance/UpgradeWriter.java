package io.matriarch.core.internal.maintenance;

import static io.matriarch.core.internal.election.UpgradeStanding.isAt;

import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.election.Identity;
import io.matriarch.core.internal.election.PausedPrimaryGuard;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.UpgradeStanding;
import io.matriarch.core.internal.shared.upgrade.Restore;
import io.matriarch.core.internal.shared.upgrade.RunCodec;
import io.matriarch.core.internal.shared.upgrade.UnleashedPrimary;
import io.matriarch.core.internal.shared.upgrade.Upgrade;
import io.matriarch.core.internal.shared.upgrade.UpgradeRequest;
import io.matriarch.core.internal.shared.upgrade.UpgradeRun;
import io.matriarch.core.internal.shared.upgrade.UpgradeRun.Phase;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.UpgradeMark;
import io.matriarch.core.resource.UpgradeMark.Stage;
import io.matriarch.core.store.Expected;
import io.matriarch.core.store.StoreDocument;
import io.matriarch.core.wire.SyncCodec;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Decides what this node writes into the store for a major upgrade or a restore. Each write expects
 * the version that was read, and only a later read tells what became of it.
 */
public final class UpgradeWriter implements WritePlanner {

  private static final String NO_HISTORY = "[]";

  @Override
  public Optional<Write> plan(Situation s) {
    if (s.view().isEmpty() || !s.state().store().documents().configUsable()) {
      return Optional.empty();
    }
    if (UpgradeStanding.mayDismiss(s)) {
      long id = UpgradeStanding.mark(s).orElseThrow().run();
      return Optional.of(
          store(
              s,
              UpgradeRun.begun(id, Upgrade.of(0, 0, s.self()), s.view().orElseThrow())
                  .abandoned("it was removed from the dynamic configuration")));
    }
    UpgradeRun run = UpgradeStanding.run(s).filter(it -> it.phase().standsStill()).orElse(null);
    if (run == null || Identity.nameIsTaken(s)) {
      return Optional.empty();
    }
    if (run.phase().isBeforeCommit()) {
      return beforeCommit(s, run).map(next -> store(s, next));
    }
    if (UpgradeStanding.hasOpened(s, run)) {
      return Optional.of(store(s, run.withPhase(Phase.OPEN)));
    }
    if (run.phase() == Phase.RETURNING && run.voided().isEmpty()) {
      return s.view()
          .flatMap(ClusterView::initialize)
          .filter(any -> s.lease().isPresent() && UpgradeStanding.maySettle(s, run))
          .map(identity -> store(s, run.withVoided(identity.version())));
    }
    return beacon(s).isPresent() && isIdle(s) ? settle(s, run) : Optional.empty();
  }

  private static Optional<UpgradeRun> beforeCommit(Situation s, UpgradeRun run) {
    // An upgrade needs its primary until the commit, and a restore only until that has stopped.
    if ((run.kind() instanceof Upgrade || (run.phase() == Phase.STOPPING && !run.isAlone()))
        && (run.primary().equals(s.self())
            ? s.lease().isEmpty()
            : s.leader().filter(lock -> lock.holder().equals(run.primary())).isEmpty())) {
      return Optional.of(
          run.abandoned(run.primary() + " lost the leader lock, or its agent was restarted"));
    }
    if (!isIdle(s)) {
      return Optional.empty();
    }
    if (!s.self()
        .equals(run.phase() == Phase.STOPPING && !run.isAlone() ? run.primary() : run.leader())) {
      return run.upgrade().flatMap(upgrade -> follow(s, run, upgrade));
    }
    return UpgradeStanding.failure(s)
        .map(why -> run.abandoned(s.self() + ": " + why))
        .or(() -> run.upgrade().flatMap(upgrade -> upgrade(s, run, upgrade)))
        .or(() -> run.restore().flatMap(restore -> restore(s, run, restore)));
  }

  /** What a replica or the spare reports of its part in an upgrade. */
  private static Optional<UpgradeRun> follow(Situation s, UpgradeRun run, Upgrade upgrade) {
    if (!upgrade.awaited().contains(s.self())) {
      return Optional.empty();
    }
    Optional<String> failure = UpgradeStanding.failure(s);
    if (run.keepsSpare(s.self())) {
      return isAt(s, run, Stage.HELD)
          ? Optional.of(run.withKind(upgrade.readyOn(s.self())))
          : failure.map(why -> run.abandoned("the spare " + s.self() + " failed: " + why));
    }
    return UpgradeStanding.mark(s)
            .equals(Optional.of(new UpgradeMark(run.id(), Stage.CONVERTED, run.newSystemId())))
        ? Optional.of(run.withKind(upgrade.readyOn(s.self())))
        : failure.map(why -> run.withKind(upgrade.failedOn(s.self(), why)));
  }

  private static Optional<UpgradeRun> restore(Situation s, UpgradeRun run, Restore restore) {
    return switch (run.phase()) {
      case STOPPING ->
          restore.isAlone()
              ? stoppedAlone(s, run)
              : isAt(s, run, Stage.HELD) ? stopped(s, run, Phase.REPLAYING) : Optional.empty();
      case REPLAYING ->
          Optional.of(run.withKind(restore.at(restore.point(), true)))
              .filter(any -> !restore.reached() && UpgradeStanding.isAtTarget(s, run));
      default ->
          UpgradeStanding.mark(s)
              .filter(any -> isAt(s, run, Stage.CONVERTED))
              .flatMap(RunCodec::branch)
              .map(start -> run.withKind(restore.branched(start)).withPhase(Phase.COMMITTED));
    };
  }

  /** Unless the leader has stopped cleanly, the end is its last published LSN, on no timeline. */
  private static Optional<UpgradeRun> stoppedAlone(Situation s, UpgradeRun run) {
    ResourceReport report = s.report().orElseThrow();
    if (report.running().alive() || s.otherLeader().isPresent()) {
      return Optional.empty();
    }
    Restore restore = run.restore().orElseThrow();
    ClusterView view = s.view().orElseThrow();
    if (!UnleashedPrimary.awaitedBy(restore, view).isEmpty()) {
      // An agent that was still listed when the restore began may have died since.
      return UnleashedPrimary.refusal(restore, view).map(run::abandoned);
    }
    Position end =
        report
            .position()
            .filter(
                any ->
                    s.lease().isPresent()
                        && report.cleanShutdown()
                        && report.role() == Role.PRIMARY)
            .orElse(new Position(0, view.status().position()));
    return Optional.of(run.withEnd(end).withPhase(Phase.REPLAYING));
  }

  private static Optional<UpgradeRun> stopped(Situation s, UpgradeRun run, Phase next) {
    return s.report()
        .filter(report -> !report.running().alive())
        .map(
            report ->
                report
                    .position()
                    .filter(any -> report.cleanShutdown() && report.role() == Role.PRIMARY)
                    .map(end -> run.withEnd(end).withPhase(next))
                    .orElseGet(() -> run.abandoned(s.self() + " did not stop cleanly")));
  }

  private static Optional<UpgradeRun> upgrade(Situation s, UpgradeRun run, Upgrade upgrade) {
    if (run.phase() == Phase.STOPPING) {
      return stopped(s, run, Phase.CONVERTING);
    }
    if (s.report().orElseThrow().running().alive()) {
      return Optional.of(run.abandoned(s.self() + " was started meanwhile"));
    }
    if (!isAt(s, run, Stage.CONVERTED)) {
      return Optional.of(run.abandoned(s.self() + " has lost its new copy"))
          .filter(any -> run.phase() == Phase.LINKING);
    }
    if (run.phase() == Phase.CONVERTING) {
      return Optional.of(
          run.withKind(upgrade.withNewSystemId(UpgradeStanding.mark(s).orElseThrow().systemId()))
              .withPhase(Phase.LINKING));
    }
    return upgrade.awaited().isEmpty() || UpgradeStanding.hasLasted(s, upgrade.patience())
        ? Optional.of(commit(s, run, upgrade))
        : Optional.empty();
  }

  private static UpgradeRun commit(Situation s, UpgradeRun linking, Upgrade linked) {
    String silent = "did not report within " + linked.patience().toSeconds() + " s";
    Upgrade upgrade = linked;
    for (NodeName late : linked.awaited()) {
      if (linking.keepsSpare(late)) {
        return linking.withKind(upgrade).abandoned("the spare " + late + " " + silent);
      }
      upgrade = upgrade.failedOn(late, silent);
    }
    UpgradeRun run = linking.withKind(upgrade);
    SynchronousReplication wanted = s.state().config().synchronous();
    Optional<String> home = s.member(s.self()).flatMap(MemberRecord::site);
    List<NodeName> standbys =
        upgrade.replicas().stream()
            .filter(upgrade::hasNewCopy)
            .flatMap(name -> s.member(name).stream())
            .filter(UpgradeRequest::mayConfirm)
            .sorted(
                Comparator.comparing(
                        (MemberRecord member) ->
                            s.sync().filter(sync -> sync.lists(member.name())).isEmpty())
                    .thenComparing(member -> !wanted.crossSite().prefers(home, member.site()))
                    .thenComparing(member -> member.tags().replicatefrom().isPresent())
                    .thenComparing(member -> member.tags().nofailover()))
            .limit(wanted.mode() == Mode.OFF ? 0 : wanted.standbys())
            .map(MemberRecord::name)
            .toList();
    String reasons =
        upgrade.failed().entrySet().stream()
            .map(each -> "; " + each.getKey() + ": " + each.getValue())
            .collect(Collectors.joining());
    if (standbys.isEmpty() && upgrade.needsStandby(s.state().config())) {
      return run.abandoned("no synchronous standby was upgraded" + reasons);
    }
    if (standbys.size() < s.state().config().fewestConfirmations()) {
      return run.abandoned("too few synchronous standbys were upgraded" + reasons);
    }
    if (!upgrade.allowNoReplica()
        && !upgrade.replicas().isEmpty()
        && upgrade.replicas().stream().noneMatch(upgrade::hasNewCopy)) {
      return run.abandoned(
          "no replica was upgraded, and --allow-no-replica was not given" + reasons);
    }
    return run.withKind(upgrade.withSynchronous(standbys)).withPhase(Phase.COMMITTED);
  }

  /**
   * What this leader publishes in place of the other version's LSNs, while it rewrites the store.
   */
  private static Optional<LeaderBeacon> beacon(Situation s) {
    return UpgradeStanding.run(s)
        .filter(run -> UpgradeStanding.maySettle(s, run) && s.lease().isPresent())
        .filter(run -> run.isNewInForce() || !run.voided().isEmpty())
        .map(
            run ->
                LeaderBeacon.EMPTY
                    .withPosition(
                        run.restore()
                            .filter(it -> run.isNewInForce() || !it.isAlone())
                            .flatMap(any -> s.position())
                            .orElse(run.end())
                            .offset())
                    .withRequired(
                        Optional.of(
                            run.isNewInForce() || !run.hasCleanEnd()
                                ? new Position(0, 0)
                                : run.end()),
                        List.of()));
  }

  /**
   * The beacon of a leader that an upgrade has stopped. Before the commit it names the end of that
   * stop, so that an asynchronous failover loses nothing.
   */
  public static Optional<LeaderBeacon> toPublish(Situation s, LeaderBeacon before) {
    return UpgradeStanding.run(s)
        .filter(run -> run.phase() != Phase.STOPPING && run.phase().isBeforeCommit())
        .filter(
            run ->
                run.primary().equals(s.self())
                    && run.hasCleanEnd()
                    && s.state().config().synchronous().mode() == Mode.OFF)
        .map(
            run ->
                before
                    .withPosition(run.end().offset())
                    .withRequired(Optional.of(run.end()), List.of()))
        .or(() -> beacon(s).map(fresh -> fresh.withFailsafe(before.failsafe())))
        .map(next -> PausedPrimaryGuard.withNote(s, next, PausedPrimaryGuard.namesMe(s, before)))
        .map(
            next ->
                UnleashedPrimary.withNote(
                    next, s.self(), UnleashedPrimary.isNoted(before, s.self())));
  }

  /** The store does not show that beacon yet. This leader's notes about its leash are ignored. */
  public static boolean awaitsBeacon(Situation s) {
    return beacon(s)
        .flatMap(
            wanted ->
                s.view()
                    .filter(
                        view ->
                            !UnleashedPrimary.withNote(
                                    PausedPrimaryGuard.withNote(s, view.status(), false),
                                    s.self(),
                                    false)
                                .withFailsafe(Optional.empty())
                                .withFailsafeMode(false)
                                .equals(wanted)))
        .isPresent();
  }

  /** The next document that still speaks of the other version, and at last the next phase. */
  private static Optional<Write> settle(Situation s, UpgradeRun run) {
    ClusterView view = s.view().orElseThrow();
    if (view.history().filter(history -> !history.value().equals(NO_HISTORY)).isPresent()) {
      return Optional.of(
          new Write.Document(new StoreDocument.History(NO_HISTORY), as(view.history())));
    }
    Optional<Sync> sync = firstSync(s, run);
    if (s.state().capabilities().synchronous()
        && !sync.equals(s.state().store().documents().sync())) {
      return Optional.of(new Write.Sync(sync.map(SyncCodec::encode), as(view.sync())));
    }
    Versioned identity = view.initialize().orElseThrow();
    if (!identity.value().equals(run.systemIdInForce())
        || identity.version().equals(run.voided())) {
      return Optional.of(
          new Write.Document(
              new StoreDocument.Initialize(run.systemIdInForce()), as(view.initialize())));
    }
    Lsn opening = new Lsn(s.position().orElse(run.end()).offset());
    return awaitsBeacon(s)
        ? Optional.empty()
        : Optional.of(
            store(
                s,
                run.isNewInForce()
                    ? run.withPhase(Phase.OPEN).withOpening(opening)
                    : run.withPhase(Phase.RETURNED)));
  }

  /** It has no epoch, since new copies have no names yet. The leader adds one once it runs. */
  private static Optional<Sync> firstSync(Situation s, UpgradeRun run) {
    List<String> standbys =
        run.upgrade().map(Upgrade::synchronous).orElse(List.of()).stream()
            .filter(name -> run.isNewInForce() && !name.equals(s.self()))
            .map(NodeName::value)
            .sorted()
            .toList();
    NodeName leader = run.isAlone() && !run.isNewInForce() ? run.primary() : s.self();
    return Optional.of(new Sync(leader.value(), standbys, 0))
        .filter(any -> s.state().config().synchronous().mode() != Mode.OFF);
  }

  /** The report shows what the last task has left. */
  private static boolean isIdle(Situation s) {
    return s.report().isPresent()
        && s.state().tasks().running().isEmpty()
        && s.state().resource().barrier().isEmpty();
  }

  private static Write store(Situation s, UpgradeRun run) {
    Optional<Versioned> config = s.view().orElseThrow().config();
    return new Write.Document(
        new StoreDocument.Config(run.into(config.orElseThrow().value())), as(config));
  }

  private static Expected as(Optional<Versioned> read) {
    return read.<Expected>map(document -> new Expected.Version(document.version()))
        .orElse(Expected.ABSENT);
  }
}
