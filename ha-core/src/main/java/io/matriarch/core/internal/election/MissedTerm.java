package io.matriarch.core.internal.election;

import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.LeaderRecord;
import io.matriarch.core.model.Role;
import java.util.Optional;

/**
 * A claim can be under way while another member leads and stops. In asynchronous mode no epoch
 * shows that, so the winner reads the store once more before it promotes.
 */
public final class MissedTerm {
  private MissedTerm() {}

  /** This replica has won the lock, and no read has shown the store as it was by then. */
  public static boolean isUnchecked(Situation s) {
    return isUnread(s) && s.running(Role.REPLICA);
  }

  /** The same, whatever became of the server. The winner must not overwrite the status yet. */
  public static boolean isUnread(Situation s) {
    return isWinner(s) && s.leader().filter(LeaderRecord::heldByThisSession).isEmpty();
  }

  /** The status, if it tells of a planned stop that the winner did not know when it claimed. */
  public static Optional<LeaderBeacon> stop(Situation s) {
    if (!isWinner(s)) {
      return Optional.empty();
    }
    LeaderBeacon known = s.state().leadership().claimedUnder().orElseThrow();
    return s.view()
        .map(ClusterView::status)
        .filter(status -> !status.required().equals(known.required()));
  }

  /** The winner lacks the commits of that stop, and no operator has given them up. */
  public static boolean losesCommits(Situation s) {
    return stop(s).isPresent()
        && s.running(Role.REPLICA)
        && RequiredPosition.objection(s).isPresent()
        && !FailoverRequests.decidedFor(s, s.self());
  }

  private static boolean isWinner(Situation s) {
    return s.state().leadership().claimedUnder().isPresent()
        && s.state().config().synchronous().mode() == Mode.OFF
        && !s.state().inStandbyCluster()
        && !s.running(Role.PRIMARY)
        && s.lease().isPresent();
  }
}
