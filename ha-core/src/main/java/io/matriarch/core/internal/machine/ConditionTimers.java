package io.matriarch.core.internal.machine;

import io.matriarch.core.internal.election.ContinuityTracker;
import io.matriarch.core.internal.election.CrashedPrimary;
import io.matriarch.core.internal.election.FailoverRequests;
import io.matriarch.core.internal.election.FormerPrimary;
import io.matriarch.core.internal.election.Hangs;
import io.matriarch.core.internal.election.Identity;
import io.matriarch.core.internal.election.LostData;
import io.matriarch.core.internal.election.RequiredPosition;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.SyncMembers;
import io.matriarch.core.internal.election.TwinTimeline;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.internal.policy.ResourceFacts;
import io.matriarch.core.internal.state.Continuity;
import io.matriarch.core.internal.state.Creation;
import io.matriarch.core.internal.state.HealthState;
import io.matriarch.core.internal.state.LeaseState;
import io.matriarch.core.internal.state.Returning;
import io.matriarch.core.internal.state.StandingClaim;
import io.matriarch.core.internal.state.SurveyState;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Keeps the "since when" of conditions that matter only if they last. */
final class ConditionTimers {
  private static final Duration ASK_AGAIN = Duration.ofSeconds(30);

  private static final Duration CANDIDATE_TIMEOUT = Duration.ofSeconds(10);

  private ConditionTimers() {}

  static void update(Draft draft) {
    Epochs own = draft.situation().epochs();
    draft.sync = draft.sync.heardOf(Math.max(own.seen(), own.closed()));
    Continuity continuity = ContinuityTracker.next(draft.situation());
    if (!continuity.equals(draft.sync.continuity())) {
      draft.sync = draft.sync.withContinuity(continuity);
    }
    draft.leadership = TwinTimeline.noted(draft.situation());
    Situation situation = draft.situation();
    HealthState healthBefore = draft.health;
    // A primary that waits for a switchover's candidate has not been asked to start yet.
    boolean down =
        situation.lease().isPresent()
            && draft.switchover.returning().filter(Returning::handingOver).isEmpty()
            && situation.report().filter(report -> isDown(report.running(), draft)).isPresent();
    boolean stalled =
        expectsStream(situation)
            && situation
                .report()
                .filter(report -> report.running().alive() && report.role() == Role.REPLICA)
                // Whether a replica streams is unknown while it lets the agent not in.
                .filter(report -> !report.streaming() && report.running() != RunPhase.UNRESPONSIVE)
                .isPresent();
    boolean hung = Hangs.hung(situation) && !draft.suspension.suspended();
    boolean leaderKnown = situation.leader().isPresent();
    boolean leaderless = situation.view().isPresent() && !leaderKnown;
    boolean storeFailing = !draft.store.reachable();
    boolean due = FailoverRequests.due(situation);
    boolean newlyLeaderless = leaderless && draft.leadership.leaderlessSince().isEmpty();
    boolean downAfterElection =
        down
            && draft.health.startFailingSince().isEmpty()
            && draft
                .leadership
                .lastElection()
                .filter(won -> draft.survey.doneAt().isBefore(won.at()))
                .isPresent();
    if (newlyLeaderless || downAfterElection || due && draft.switchover.moveDueSince().isEmpty()) {
      // What was said about an earlier question does not answer this one.
      draft.survey = SurveyState.NONE;
    }
    if (!draft.sync.fetched().isEmpty()
        && (newlyLeaderless || situation.otherLeader().isPresent())) {
      draft.sync = draft.sync.withFetched(Map.of());
    }
    MonoTime now = draft.now;
    draft.leadership =
        ifChanged(
            draft.leadership,
            old -> old.withLeaderlessSince(since(old.leaderlessSince(), leaderless, now)));
    draft.isolation =
        ifChanged(
            draft.isolation,
            old -> old.withStoreFailingSince(since(old.storeFailingSince(), storeFailing, now)));
    draft.health =
        ifChanged(
            draft.health,
            old ->
                old.with()
                    .startFailingSince(since(old.startFailingSince(), down, now))
                    .hungSince(since(old.hungSince(), hung, now))
                    .hangFenced(Hangs.fenced(situation))
                    .mayHaveCrashed(LostData.mayHaveCrashed(situation))
                    .crashSeriesEnd(CrashedPrimary.nextSeriesEnd(situation))
                    .stalledSince(since(old.stalledSince(), stalled, now))
                    .sourceAwayAt(sourceAwayAt(old.sourceAwayAt(), situation))
                    .build());
    draft.switchover =
        ifChanged(
            draft.switchover,
            old ->
                old.with()
                    .moveDueSince(since(old.moveDueSince(), due, now))
                    .handover(FormerPrimary.nextHandover(situation))
                    .build());
    draft.bootstrap =
        ifChanged(
            draft.bootstrap,
            old ->
                old.with()
                    .standingClaim(standingClaim(old.standingClaim(), situation))
                    .creation(old.creation().filter(creation -> lasts(creation, situation)))
                    .build());
    updateIdentity(draft, situation);
    giveUpPromotion(draft);
    draft.sync =
        draft.sync.leaving(SyncMembers.isToLeave(situation) || staysUnlisted(situation), draft.now);
    if (draft.watchdog.inherited()
        && situation.report().filter(ConditionTimers::tells).isPresent()) {
      draft.watchdog = draft.watchdog.settled();
    }
    boolean looksBehind =
        newlyLeaderless && RequiredPosition.lacks(situation, situation.position());
    if (looksBehind || seesSourceReturn(healthBefore, situation)) {
      draft.resource = draft.resource.dirty(draft.now);
    }
    if (situation.state().inStandbyCluster()
        && situation.lease().isEmpty()
        && situation.otherLeader().isPresent()
        && situation.source().isEmpty()) {
      // A standby leader keeps its term while it is rewound or copied to another history.
      draft.resource = draft.resource.judged(Optional.empty());
    }
    if (ResourceFacts.stalled(situation)) {
      forgetOldVerdict(draft);
    }
    if (draft.suspension.successorsGone() && FailoverRequests.due(situation)) {
      draft.switchover =
          draft.switchover.withAnsweredRequest(situation.view().flatMap(ClusterView::failover));
    }
    draft.switchover.returning().ifPresent(returning -> mayEnd(draft, returning));
  }

  /**
   * A winner needs the store before it promotes. If only its renewals get through, it leaves the
   * lead to others after a ttl.
   */
  private static void giveUpPromotion(Draft draft) {
    boolean waits =
        draft.lease instanceof LeaseState.Held
            && draft.decision.filter(last -> last.facts().has(Fact.SYNC_PENDING)).isPresent()
            && !draft.freeze().inStandbyCluster();
    if (!waits) {
      return;
    }
    Duration ttl = draft.config.timing().ttl();
    boolean readsFail =
        draft
            .isolation
            .storeFailingSince()
            .filter(since -> draft.reached(since.plus(ttl)))
            .isPresent();
    boolean writesFail =
        draft.store.writtenAt().equals(draft.now)
            && draft.store.writesFailedFor().compareTo(ttl) >= 0;
    if (readsFail || writesFail) {
      draft.leadership =
          draft.leadership.withRefusedUntil(
              MonoTime.later(draft.leadership.refusedUntil(), draft.now.plus(ttl)));
    }
  }

  private static void updateIdentity(Draft draft, Situation s) {
    if (draft.leadership.ordersFound().isPresent()
        && s.report().isPresent()
        && s.dataOfThisCluster()) {
      draft.leadership = draft.leadership.withOrdersFound(Optional.empty());
    }
    boolean taken = Identity.nameIsTaken(s);
    draft.maintenance =
        ifChanged(
            draft.maintenance,
            old -> old.withNameTakenSince(since(old.nameTakenSince(), taken, draft.now)));
  }

  /** Keeps the old object if the new one is equal, so the draft keeps its cached situation. */
  private static <T> T ifChanged(T old, UnaryOperator<T> change) {
    T next = change.apply(old);
    return next.equals(old) ? old : next;
  }

  private static boolean expectsStream(Situation s) {
    return s.upstream()
            .filter(source -> source.kind() != ReplicationSource.Kind.ARCHIVE)
            .isPresent()
        && (ResourceFacts.followsLeader(s) || s.lease().isPresent() && s.followsRemote());
  }

  private static Optional<StandingClaim> standingClaim(
      Optional<StandingClaim> before, Situation s) {
    return StandingClaim.next(
        before,
        s.view().filter(view -> s.leader().isEmpty()),
        s.self(),
        s.report().filter(report -> report.role() == Role.PRIMARY).isPresent()
            || s.running(Role.REPLICA),
        s.now());
  }

  /** While the leader is away: now; after that, until a look shows that the stream is back. */
  private static Optional<MonoTime> sourceAwayAt(Optional<MonoTime> before, Situation s) {
    boolean replica = s.running(Role.REPLICA) && !s.state().settings().tags().nostream();
    if (!replica || s.otherLeader().isEmpty()) {
      return Optional.empty();
    }
    if (s.source().isEmpty() && !s.state().stateless()) {
      return Optional.of(s.now());
    }
    boolean streams = s.report().filter(ResourceReport::streaming).isPresent();
    return before.filter(away -> !(streams && s.state().resource().askedAt().isAfter(away)));
  }

  /** What was seen of the own stream before the leader was away says nothing about it now. */
  private static boolean seesSourceReturn(HealthState before, Situation s) {
    return before
        .sourceAwayAt()
        .filter(away -> ResourceFacts.followsLeader(s))
        .filter(away -> !s.state().resource().askedAt().isAfter(away))
        .filter(away -> s.state().resource().dirtySince().filter(away::isBefore).isEmpty())
        .isPresent();
  }

  /** A replica's report does not show whether it is being promoted. */
  private static boolean tells(ResourceReport report) {
    return !WatchdogManager.isBlind(report)
        && (report.role() != Role.REPLICA || report.running() == RunPhase.STOPPED);
  }

  /** Until the cluster exists, or somebody else may have taken the right over. */
  private static boolean lasts(Creation creation, Situation situation) {
    boolean elsewhere = situation.view().filter(view -> !creation.standsIn(view)).isPresent();
    return !situation.initialized()
        && !situation.state().inStandbyCluster()
        && !(elsewhere && situation.reached(creation.doubtfulAt()));
  }

  /** It is back, or nobody is there to hand over to: then the request has had its chance. */
  private static void mayEnd(Draft draft, Returning returning) {
    Situation s = draft.situation();
    boolean looked = draft.resource.askedAt().isAfter(returning.since());
    boolean mayLead = s.lease().isPresent() && !draft.config.paused();
    boolean back = looked && s.running(Role.REPLICA) && !mayLead;
    boolean primary = looked && ResourceFacts.mayBeWritable(draft.freeze());
    boolean inVain =
        returning.handingOver()
            && s.lease().isPresent()
            && (draft.suspension.successorsGone()
                || draft.reached(returning.since().plus(CANDIDATE_TIMEOUT)));
    if (back || primary) {
      draft.switchover = draft.switchover.withReturning(Optional.empty());
    } else if (inVain) {
      // It comes back as what it was: in pause, too.
      draft.switchover =
          draft
              .switchover
              .withAnsweredRequest(s.view().flatMap(ClusterView::failover))
              .withReturning(Optional.of(returning.inVain()));
    }
  }

  /** A primary that was seen running and cannot be asked is busy, as far as anybody knows. */
  private static boolean isDown(RunPhase phase, Draft draft) {
    return switch (phase) {
      case RUNNING -> false;
      case STOPPED, STARTING -> true;
      case UNRESPONSIVE -> !ResourceFacts.mayBeWritable(draft.freeze());
    };
  }

  private static Optional<MonoTime> since(Optional<MonoTime> before, boolean holds, MonoTime now) {
    if (!holds) {
      return Optional.empty();
    }
    return before.isPresent() ? before : Optional.of(now);
  }

  /**
   * A stream that does not come may mean that the histories have parted after all. A verdict from
   * before the stall is old too: a replica that starts replays WAL that was not compared.
   */
  private static void forgetOldVerdict(Draft draft) {
    draft.resource =
        draft.resource.judgedBefore(draft.now.minus(ASK_AGAIN))
                || draft.health.stalledSince().filter(draft.resource::judgedBefore).isPresent()
            ? draft.resource.judged(Optional.empty())
            : draft.resource;
  }

  /**
   * Whether this replica has left the synchronous set to be reinitialized, and may still stream.
   * Without its tag {@code nosync}, the leader would list and unlist it in a loop.
   */
  private static boolean staysUnlisted(Situation s) {
    return s.state().sync().leavingSince().isPresent()
        && s.state().requests().rebuild().isPresent()
        && s.running(Role.REPLICA);
  }
}
