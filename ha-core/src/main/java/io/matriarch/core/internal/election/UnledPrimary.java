package io.matriarch.core.internal.election;

import io.matriarch.core.model.FailoverRequest;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.resource.ResourceReport;

/**
 * In pause no leash guards a primary. If its agent ends then, the primary outlives its lock and the
 * pause, and only the streams of its replicas show that it is there.
 */
public final class UnledPrimary {

  private UnledPrimary() {}

  /** Whether a leader has been seen at work outside of a pause, and no pause since. */
  public static boolean leaderGuarded(Situation s) {
    return !s.state().config().paused()
        && (s.state().leadership().leaderGuarded()
            || s.lease().isPresent()
            || s.leaderMember().filter(leader -> !leader.paused()).isPresent());
  }

  /** Nobody holds the lock, and this replica streams from a server that nothing may stop. */
  public static boolean feedsThisNode(Situation s) {
    return isSuspected(s)
        && !s.report().orElseThrow().attributes().containsKey(ResourceReport.SOURCE_IS_NO_LEADER);
  }

  /**
   * This replica neither votes nor takes over. A failover by hand overrules that for its candidate.
   */
  public static boolean holdsThisNodeBack(Situation s) {
    return feedsThisNode(s) && (!FailoverRequests.namesMe(s) || mayHaveMissedSwitchover(s));
  }

  /** A switchover is requested, and its unguarded leader is not seen to have stopped its server. */
  static boolean mayHaveMissedSwitchover(Situation s) {
    return !s.state().leadership().leaderGuarded()
        && s.move()
            .flatMap(FailoverRequest::leader)
            .filter(
                name ->
                    s.view()
                        .flatMap(view -> view.member(name))
                        .map(it -> it.role() == Role.PRIMARY && it.state() == RunState.RUNNING)
                        .orElse(true))
            .isPresent();
  }

  /** As {@link #feedsThisNode}, as far as the store tells, so each look asks the source itself. */
  public static boolean isSuspected(Situation s) {
    if (s.state().leadership().leaderGuarded()
        || s.state().leadership().leaderlessSince().isEmpty()
        || (s.state().config().paused() && !mayHaveMissedSwitchover(s))
        || s.state().inStandbyCluster()) {
      return false;
    }
    return s.report()
        .filter(report -> report.role() == Role.REPLICA && report.streaming())
        .filter(report -> report.sourceAddress().isPresent())
        .filter(any -> Upstream.feedingReplica(s).isEmpty())
        .isPresent();
  }
}
