package io.matriarch.core.internal.election;

import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.time.Duration;
import java.util.Optional;

/**
 * Tracks since when this replica has expected a promotion, so that its resource can do slow
 * preparations while clients still write to the old primary.
 *
 * <p>The preparations become invalid once another member may have been promoted. Only synchronous
 * replication can rule that out, because every winner writes a new epoch before it promotes. The
 * exception is a leader that has kept its lock and promotes its own server again, so any sign of
 * that ends the notice too. The class reads no clock, and is used by one thread.
 */
public final class PromotionNotice {
  /**
   * How often the notice is repeated. A switchover may begin with a long checkpoint, and the
   * preparations must still be recent when the primary stops.
   */
  private static final Duration REPEAT = Duration.ofSeconds(10);

  private static final Duration SHORT_ELECTION = Duration.ofSeconds(5);

  /** The epoch whose leader was seen as the primary of this replica's timeline, or 0. */
  private long followed;

  private Optional<MonoTime> since = Optional.empty();
  private MonoTime givenAt = MonoTime.MIN;

  /**
   * Returns the instant since which preparations are valid, or empty if no promotion is expected.
   */
  public Optional<MonoTime> since() {
    return since;
  }

  /**
   * Updates the notice. Must be called before each step of the node.
   *
   * @param leaderSilent whether the heartbeats of fast failover have just stopped
   * @return whether the resource must be notified now
   */
  public boolean update(NodeState state, boolean leaderSilent, MonoTime now) {
    Situation s = new Situation(state, now);
    Sync sync = s.epoch().filter(any -> s.running(Role.REPLICA)).orElse(null);
    if (sync != null && isOnLeadersTimeline(s, sync)) {
      since = since.filter(any -> followed == sync.number());
      followed = sync.number();
    }
    if (leaderMayPromoteAgain(s)) {
      followed = 0;
      since = Optional.empty();
    }
    if (sync == null
        || !isUnchanged(s, sync)
        || !isCandidate(s, sync)
        || !isLikely(s, leaderSilent)) {
      since = Optional.empty();
      return false;
    }
    if (since.isPresent() && now.isBefore(givenAt.plus(REPEAT))) {
      return false;
    }
    since = Optional.of(since.isPresent() ? givenAt : now);
    givenAt = now;
    return true;
  }

  /**
   * Whether the leader runs as a replica or is being promoted, or the store shows a timeline after
   * this replica's. The leader then begins a timeline, possibly without a new epoch.
   */
  private static boolean leaderMayPromoteAgain(Situation s) {
    Optional<MemberRecord> leader = s.leaderMember();
    long newest =
        Math.max(s.clusterTimeline(), leader.map(it -> it.timeline().orElse(0)).orElse(0L));
    return leader
            .filter(it -> it.role() == Role.REPLICA || it.role() == Role.PROMOTED)
            .filter(it -> it.state() == RunState.RUNNING)
            .isPresent()
        || s.position().filter(own -> own.epoch() > 0 && own.epoch() < newest).isPresent();
  }

  private static boolean isOnLeadersTimeline(Situation s, Sync sync) {
    return s.leaderMember()
        .filter(leader -> leader.name().value().equalsIgnoreCase(sync.leader()))
        .filter(leader -> leader.role() == Role.PRIMARY && leader.state() == RunState.RUNNING)
        .flatMap(leader -> s.position().filter(own -> own.epoch() == leader.timeline().orElse(-1)))
        .isPresent();
  }

  /**
   * Whether no other member can have been promoted: the epoch is still the followed one, or this
   * node has won the election and written the new epoch itself.
   */
  private boolean isUnchanged(Situation s, Sync sync) {
    return sync.number() == followed
        || (since.isPresent()
            && s.lease().isPresent()
            && sync.leader().equalsIgnoreCase(s.self().value()));
  }

  /**
   * Whether the epoch lists this node, or a request names it. Another replica rarely wins, and its
   * preparations would compete with the winner's. If it does win, its promotion does that work.
   */
  private boolean isCandidate(Situation s, Sync sync) {
    return since.isPresent()
        || sync.lists(s.self())
        || s.move().flatMap(move -> move.candidate()).filter(s.self()::equals).isPresent();
  }

  private static boolean isLikely(Situation s, boolean leaderSilent) {
    if (s.otherLeader().isEmpty()) {
      return !s.leaderlessFor(SHORT_ELECTION);
    }
    return leaderSilent
        || s.leaderMember().filter(leader -> leader.state() != RunState.RUNNING).isPresent()
        || s.move()
            .filter(move -> FailoverRequests.timeHasCome(s, move))
            .filter(move -> move.candidate().map(s.self()::equals).orElse(true))
            .isPresent();
  }
}
