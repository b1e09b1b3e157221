package io.matriarch.core.internal.election;

import io.matriarch.core.model.Role;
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

  /** The same as far as the store tells, so each look asks the source itself. */
  public static boolean isSuspected(Situation s) {
    if (s.state().leadership().leaderGuarded()
        || s.state().leadership().leaderlessSince().isEmpty()
        || s.state().config().paused()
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
