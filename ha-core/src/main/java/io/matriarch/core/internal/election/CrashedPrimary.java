package io.matriarch.core.internal.election;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import io.matriarch.core.internal.state.LeadershipState;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides whether a crashed primary hands over to a synchronous standby instead of waiting for its
 * own crash recovery. It hands over if fast failover is enabled, unless the operator has set {@code
 * primary_start_timeout}.
 */
public final class CrashedPrimary {
  /**
   * How long a recovery may take that was expected to be short, before the leader hands over after
   * all.
   */
  private static final Duration SHORT_RECOVERY = Duration.ofSeconds(10);

  /**
   * The leader does not hand over after a crash within this time of a failover, or of another such
   * crash. The cause may be a query that crashes every server, and the leadership would only move
   * from member to member.
   */
  private static final Duration SERIES = Duration.ofMinutes(5);

  /** How long the leader waits for a ready standby after a crash, before it begins a survey. */
  private static final Duration HEARTBEAT_WAIT = Duration.ofMillis(300);

  private CrashedPrimary() {}

  /** Whether this leader should release the lock, provided that another member can take over. */
  public static boolean makesWay(Situation s) {
    Optional<Boolean> slow = recoversLong(s);
    return slow.isPresent()
        && SyncMembers.inForce(s)
        && s.state().config().failover().peerLease().isPresent()
        && !s.state().config().paused()
        && !hasStartTimeout(s.state().config())
        && s.now().hasReached(seriesEnd(s))
        // No member would take over while it is bound by a promise of failsafe mode.
        && s.reached(s.state().promises().othersStandUntil())
        && s.state()
            .health()
            .startFailingSince()
            .filter(since -> slow.get() || s.reached(since.plus(SHORT_RECOVERY)))
            .isPresent();
  }

  /**
   * Whether this leader can release the lock without a survey, because enough standbys for an
   * election have answered a heartbeat since the crash as {@linkplain #isReadyToSucceed ready}. An
   * earlier answer does not count: the standby may have died together with the primary, and a
   * leader that has released the lock does not claim it again for many seconds.
   *
   * <p>Safety does not depend on this answer, because the election proves that its winner has every
   * commit.
   */
  public static boolean hasReadySuccessor(Situation s) {
    if (unsurveyedCrash(s).isEmpty()) {
      return false;
    }
    long listed =
        s.state().suspension().readyMembers().stream()
            .filter(member -> !SyncMembers.passedOver(s, member))
            .count();
    return s.epoch().filter(sync -> listed > sync.quorum()).isPresent();
  }

  /** Whether this leader postpones its survey, because its voters may still answer as ready. */
  public static boolean awaitsHeartbeat(Situation s) {
    return s.state().suspension().bound()
        && unsurveyedCrash(s).filter(at -> !s.reached(at.plus(HEARTBEAT_WAIT))).isPresent();
  }

  /**
   * Returns when this leader noticed a crash after which it makes way at once. The result is empty
   * if a survey has begun since then, because a survey knows more than a heartbeat.
   */
  public static Optional<MonoTime> unsurveyedCrash(Situation s) {
    return s.state()
        .health()
        .startFailingSince()
        .filter(since -> s.survey().doneAt().isBefore(since))
        .filter(any -> recoversLong(s).orElse(false) && makesWay(s));
  }

  /**
   * Whether this replica knows of nothing that would prevent or delay its promotion. The test is
   * stricter than an election's, because a negative answer only makes a crashed leader survey the
   * members.
   */
  public static boolean isReadyToSucceed(Situation s) {
    NodeState state = s.state();
    return s.report()
            .filter(it -> it.running() == RunPhase.RUNNING && it.role() == Role.REPLICA)
            .filter(it -> !it.diskFull() && !it.needsClone() && !it.stopping())
            .filter(it -> !it.replayBlocked() && it.replayStuck().isEmpty())
            .isPresent()
        // The server may have just ended, and the inspection that shows it is not finished.
        && state.resource().dirtySince().isEmpty()
        && state.resource().observing().isEmpty()
        && state.tasks().running().isEmpty()
        && !state.requests().shutdownRequested()
        && state.sync().leavingSince().isEmpty()
        && state.sync().continuity().intact()
        && s.now().hasReached(state.leadership().refusedUntil())
        && !UpgradeStanding.hasOtherVersion(s)
        && !UpgradeStanding.isSetAside(s)
        && Eligibility.holdsAfterFetching(s);
  }

  /** Returns the next value of {@code HealthState.crashSeriesEnd}. */
  public static MonoTime nextSeriesEnd(Situation s) {
    if (s.lease().isEmpty()) {
      return MonoTime.MIN;
    }
    return recoversLong(s).isPresent() && s.now().isBefore(seriesEnd(s))
        ? s.now().plus(SERIES)
        : s.state().health().crashSeriesEnd();
  }

  private static MonoTime seriesEnd(Situation s) {
    LeadershipState past = s.state().leadership();
    return MonoTime.later(
        s.state().health().crashSeriesEnd(),
        past.promotion()
            .filter(PromotionCause::wasFailure)
            .flatMap(any -> past.lastElection())
            .map(won -> won.at().plus(SERIES))
            .orElse(MonoTime.MIN));
  }

  private static Optional<Boolean> recoversLong(Situation s) {
    return s.report().flatMap(ResourceReport::longRecovery);
  }

  private static boolean hasStartTimeout(ClusterConfig config) {
    return Json.object(config.text())
        .filter(
            keys ->
                keys.get("primary_start_timeout") != null
                    || keys.get("master_start_timeout") != null)
        .isPresent();
  }

  /** Returns the log text that explains why the leader abandons the start of its server. */
  public static String why(Situation s) {
    return makesWay(s)
        ? "postgres has crashed, and a failover is quicker than its recovery"
        : "postgres did not start within primary_start_timeout";
  }
}
