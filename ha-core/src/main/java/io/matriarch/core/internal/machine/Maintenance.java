package io.matriarch.core.internal.machine;

import io.matriarch.core.internal.effect.ResourceEffect;
import io.matriarch.core.internal.effect.StoreEffect;
import io.matriarch.core.internal.election.Identity;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.SyncMembers;
import io.matriarch.core.internal.election.UpgradeStanding;
import io.matriarch.core.internal.maintenance.ConfigPublisher;
import io.matriarch.core.internal.maintenance.FailoverKeyCleaner;
import io.matriarch.core.internal.maintenance.FollowerPlanner;
import io.matriarch.core.internal.maintenance.HistoryWriter;
import io.matriarch.core.internal.maintenance.InitializeWriter;
import io.matriarch.core.internal.maintenance.MajorityWriter;
import io.matriarch.core.internal.maintenance.MemberAnnouncer;
import io.matriarch.core.internal.maintenance.UpgradeWriter;
import io.matriarch.core.internal.maintenance.Write;
import io.matriarch.core.internal.maintenance.WritePlanner;
import io.matriarch.core.internal.policy.UpgradeTasks;
import io.matriarch.core.internal.state.InFlight;
import io.matriarch.core.internal.state.ResourceState;
import io.matriarch.core.internal.state.Returning;
import io.matriarch.core.internal.state.StoreState;
import io.matriarch.core.internal.state.StoreState.Purpose;
import io.matriarch.core.internal.sync.EpochPlanner;
import io.matriarch.core.internal.sync.SyncPlanner;
import io.matriarch.core.internal.sync.SyncStep;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.Retention;
import io.matriarch.core.store.Expected;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Turns what the planners want into effects, one store write at a time, in order of weight. */
final class Maintenance {
  private static final WritePlanner INITIALIZE = new InitializeWriter();
  private static final List<WritePlanner> PLANNERS =
      List.of(
          new UpgradeWriter(),
          INITIALIZE,
          new ConfigPublisher(),
          new MemberAnnouncer(),
          new FailoverKeyCleaner(),
          new HistoryWriter(),
          new MajorityWriter());
  private static final Duration MAINTENANCE_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration LONGEST_CONFIGURING = Duration.ofSeconds(10);

  private static final Duration USUAL_ELECTION = Duration.ofSeconds(1);

  private Maintenance() {}

  static void plan(Draft draft, Function<Situation, Optional<SyncStep>> synchronizing) {
    if (draft.requests.exiting() || Identity.serverIsForeign(draft.situation())) {
      return;
    }
    boolean later = canWait(draft);
    StoreState store = draft.store;
    boolean current = store.dirtySince().isEmpty();
    if (store.reachable()
        && store.writing().isEmpty()
        && (current || SyncPlanner.isWinning(draft.situation()))) {
      boolean documents = store.showsOwnWrites() && draft.reached(store.noDocumentBefore());
      // Without the system identifier in the store, no replica could succeed the first leader.
      boolean first =
          current
              && !later
              && store.view().flatMap(ClusterView::initialize).isPresent()
              && INITIALIZE.plan(draft.situation()).isPresent();
      (documents && !first ? synchronize(draft, synchronizing) : Optional.<Write>empty())
          .or(() -> later || !current ? Optional.empty() : firstWrite(draft.situation(), documents))
          .ifPresent(write -> emit(draft, write));
    }
    configure(draft);
    if (draft.election.isEmpty() && !later) {
      remember(draft);
      FollowerPlanner.plan(draft.situation()).ifPresent(retention -> retain(draft, retention));
    }
  }

  /** A replica's bookkeeping comes after the next leader's first commit, unless that takes long. */
  private static boolean canWait(Draft draft) {
    Situation s = draft.situation();
    if (s.epoch().isEmpty()
        || !s.running(Role.REPLICA)
        || s.source().isPresent()
        || draft
            .maintenance
            .announced()
            .filter(told -> told.role() == Role.REPLICA && told.state() == RunState.RUNNING)
            .isEmpty()) {
      return false;
    }
    return draft
        .leadership
        .leaderlessSince()
        .or(() -> draft.leadership.lastElection().map(won -> won.at()))
        .filter(since -> !draft.reached(since.plus(USUAL_ELECTION)))
        .isPresent();
  }

  /**
   * One step at a time, and none before the effect of the last one was seen, in the store and at
   * the resource. While the resource is no primary its orders have no effect.
   */
  private static Optional<Write> synchronize(
      Draft draft, Function<Situation, Optional<SyncStep>> planner) {
    if (!draft.capabilities.synchronous()
        // A write after a take-over would void the votes of the next leader.
        || draft.suspension.suspended()
        || UpgradeStanding.standsStill(draft.situation())
        || draft.resource.barrier().isPresent()
        || draft.tasks.running().isPresent()) {
      return Optional.empty();
    }
    Optional<Write> news = news(draft);
    if (news.isPresent()) {
      return news;
    }
    Situation s = draft.situation();
    boolean seen = SyncPlanner.seesOwnSteps(s.state());
    Optional<SyncStep> step = seen || s.running(Role.REPLICA) ? planner.apply(s) : Optional.empty();
    if (step.isPresent() && step.get() instanceof SyncStep.Put put) {
      if (SyncMembers.replaced(s)
          || (s.running(Role.REPLICA)
              && (s.sync().isEmpty() || SyncMembers.forcedTimeline(s) > 0))) {
        // After this write the document no longer shows what the node may lack.
        draft.sync = draft.sync.withForcedTimeline(SyncMembers.forcedTimeline(s));
      }
      return Optional.of(new Write.Sync(put.text(), put.expected()));
    }
    if (step.isPresent()
        && step.get() instanceof SyncStep.Order order
        && seen
        && (s.otherLeader().isEmpty() || !canWait(draft))
        && draft.reached(draft.sync.orderAt())) {
      Call call = draft.call(MAINTENANCE_TIMEOUT);
      long id = draft.newId();
      draft.sync = draft.sync.withOrdering(Optional.of(draft.inFlight(id, call)));
      draft.emit(new ResourceEffect.WaitFor(id, order.standbys(), call));
    }
    return Optional.empty();
  }

  /**
   * Member records give no hints, and the sync document does: written again as it is, it has the
   * others look now and not within loop_wait. That matters where commits wait for them: when this
   * node's record says that its primary is gone or there again, or that a replica leaves.
   */
  private static Optional<Write> news(Draft draft) {
    Optional<MemberRecord> announced = draft.maintenance.announced();
    Situation s = draft.situation();
    // A write that lands after a hand-over would void the votes of the next leader.
    boolean leads =
        s.lease().isPresent()
            && draft.switchover.returning().filter(Returning::handingOver).isEmpty()
            && !draft.requests.shutdownRequested()
            && announced
                .map(MemberRecord::role)
                .filter(role -> role != Role.REPLICA && role != Role.PROMOTED)
                .isPresent();
    boolean leaves =
        draft.sync.leavingSince().isPresent()
            && announced.filter(record -> record.tags().nosync()).isPresent();
    if (s.sync().isEmpty() || !leads && !leaves) {
      return Optional.empty();
    }
    String news = announced.get().role() + " " + announced.get().state() + " " + leaves;
    if (news.equals(draft.sync.told())) {
      return Optional.empty();
    }
    draft.sync = draft.sync.withTold(news);
    return s.view()
        .flatMap(ClusterView::sync)
        .map(
            sync ->
                new Write.Sync(Optional.of(sync.value()), new Expected.Version(sync.version())));
  }

  private static Optional<Write> firstWrite(Situation situation, boolean documents) {
    for (WritePlanner planner : PLANNERS) {
      Optional<Write> write = planner.plan(situation);
      if (write.isPresent() && (documents || write.get() instanceof Write.Announcement)) {
        return write;
      }
    }
    return Optional.empty();
  }

  private static void emit(Draft draft, Write write) {
    Call call = StoreCalls.write(draft);
    long id = draft.newId();
    InFlight request = draft.inFlight(id, call);
    if (write instanceof Write.Document document) {
      draft.store = draft.store.writing(request, Purpose.DOCUMENT);
      draft.emit(new StoreEffect.Put(id, document.document(), document.expected(), call));
    } else if (write instanceof Write.Sync sync) {
      draft.store = draft.store.writing(request, Purpose.DOCUMENT);
      draft.sync = draft.sync.withOpenWrite(id).withWritten(sync.text());
      draft.emit(new StoreEffect.PutSync(id, sync.text(), sync.expected(), call));
    } else if (write instanceof Write.Announcement announcement) {
      draft.store = draft.store.writing(request, Purpose.ANNOUNCEMENT);
      draft.maintenance =
          draft.maintenance.announced(Optional.of(announcement.record()), draft.now);
      draft.emit(new StoreEffect.Announce(id, announcement.record(), call));
    }
  }

  /** Not while a new leader's commits wait for orders, which take the same lane. */
  private static void remember(Draft draft) {
    if (draft.tasks.running().isPresent() || draft.resource.barrier().isPresent()) {
      return;
    }
    EpochPlanner.toRemember(draft.situation())
        .filter(
            epochs ->
                !epochs.equals(draft.sync.remembering()) || draft.reached(draft.sync.rememberAt()))
        .filter(any -> !SyncPlanner.isOrdering(draft.situation()))
        .ifPresent(
            epochs -> {
              Call call = draft.call(MAINTENANCE_TIMEOUT);
              draft.sync = draft.sync.withRemembering(epochs).withRememberAt(call.deadline());
              draft.wakeAt(call.deadline());
              draft.emit(new ResourceEffect.Remember(epochs, call));
            });
  }

  /** A changed configuration is applied to what runs; what is started brings its own along. */
  private static void configure(Draft draft) {
    ResourceState resource = draft.resource;

    boolean changed =
        !resource.configured().equals(Optional.of(draft.config.text()))
            || resource
                .report()
                .filter(report -> report.attributes().containsKey(ResourceReport.CONFIGURATION_DUE))
                .isPresent();
    if (!changed
        || UpgradeTasks.next(draft.situation()).isPresent()
        || !draft.situation().dataOfThisCluster()
        || !resource.report().filter(report -> takesConfiguration(report, draft)).isPresent()
        || draft.tasks.running().isPresent()
        || resource.configuring().isPresent()
        || !draft.reached(resource.configureAt())) {
      return;
    }
    Call call = draft.call(LONGEST_CONFIGURING);
    long id = draft.newId();
    boolean always = resource.configured().isEmpty();
    draft.resource = resource.configuring(draft.inFlight(id, call), draft.config.text());
    draft.emit(new ResourceEffect.Configure(id, draft.config.text(), always, call));
  }

  /** Before anything else is asked of a stopped resource. */
  static void configureStopped(Draft draft) {
    if (draft.resource.report().filter(report -> !report.running().alive()).isPresent()) {
      configure(draft);
    }
  }

  private static boolean takesConfiguration(ResourceReport report, Draft draft) {
    boolean standby = draft.freeze().inStandbyCluster();
    if (report.isHung()) {
      return false;
    }
    // Also a resource that lets nobody in: the configuration may be the cause, and the cure.
    if (report.running().alive()) {
      // A standby leader keeps its archive until the promotion has replayed all of it.
      return standby || report.role() != Role.REPLICA || draft.situation().lease().isEmpty();
    }
    // The configuration also says how a copy is made, and what it is compared with.
    return !draft.config.paused() && draft.capabilities.standbyCluster();
  }

  private static void retain(Draft draft, Retention retention) {
    Call call = draft.call(MAINTENANCE_TIMEOUT);
    long id = draft.newId();
    draft.maintenance =
        draft.maintenance.withRetainedFor(FollowerPlanner.names(retention.followers()));
    draft.resource =
        draft.resource.retaining(
            Optional.of(draft.inFlight(id, call)),
            draft.now.plus(draft.config.timing().loopWait()));
    draft.emit(new ResourceEffect.Retain(id, retention, call));
  }
}
