package io.matriarch.core.internal.election;

import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.FailoverRequest;
import io.matriarch.core.model.LeaderRecord;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Signal;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.ResourceReport;
import java.util.Optional;

/**
 * In pause no leash guards a primary. If its agent ends then, the primary outlives its lock and the
 * pause, and only the streams of its replicas show that it is there.
 */
public final class UnledPrimary {

  private UnledPrimary() {}

  /** Whether a leader has been seen at work outside of a pause, and no pause can have followed. */
  public static boolean leaderGuarded(Situation s) {
    return !s.state().config().paused()
        && (s.state().leadership().leaderGuarded() || !mayStreamFromAnother(s))
        && (s.lease().isPresent()
            || s.leaderMember()
                .map(leader -> !leader.paused())
                .orElse(s.state().leadership().leaderGuarded()));
  }

  /**
   * A new holder of the lock says nothing about the former primary, until it leads and this replica
   * has left that server. A stream that has broken can return, and a server that does not answer
   * names no source.
   */
  private static boolean mayStreamFromAnother(Situation s) {
    Optional<String> leader =
        s.leaderMember()
            .filter(member -> member.role() == Role.PRIMARY)
            .flatMap(UnledPrimary::address);
    return !s.state().inStandbyCluster()
        && (leader.isEmpty() || Upstream.feedingReplica(s).isEmpty())
        && s.report()
            .filter(own -> leader.isPresent() || own.running() == ResourceReport.RunPhase.RUNNING)
            .map(
                own ->
                    own.role() != Role.PRIMARY
                        && own.sourceAddress().isPresent()
                        && !own.sourceAddress().equals(leader))
            .orElse(true);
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
                        .map(it -> it.role() != Role.REPLICA && it.role() != Role.DEMOTED)
                        .orElse(true))
            .isPresent();
  }

  /** As {@link #feedsThisNode}, as far as the store tells, so each look asks the source itself. */
  public static boolean isSuspected(Situation s) {
    return mayExist(s) && streamsDirectly(s);
  }

  /**
   * The leader that feeds this replica, and would go on if its lock were gone by now. Once another
   * member has taken the lock, only the source's address is known.
   */
  public static Optional<String> unguardedSource(Situation s) {
    if (s.state().leadership().leaderGuarded() || mayExist(s) || !streamsDirectly(s)) {
      return Optional.empty();
    }
    String source = s.report().orElseThrow().sourceAddress().orElseThrow();
    Optional<ClusterView> last = s.state().leadership().lastViewWithLeader();
    return last.flatMap(ClusterView::leader)
        .map(LeaderRecord::holder)
        .map(
            holder ->
                address(last, holder).orElse(source).equals(source) ? holder.value() : source);
  }

  /** The member's answer may be the only sign of such a primary. */
  public static boolean mayFeed(Situation s, MemberRecord member) {
    return mayExist(s) && member.role() == Role.REPLICA;
  }

  /**
   * The member streams from such a primary. If it has not read yet that the lock is free, it tells
   * only whom it streams from. That source counts unless it answers for itself.
   */
  static boolean feeds(Situation s, PeerStatus peer) {
    return peer.signals().has(Signal.STREAMS_FROM_PRIMARY)
        || peer.signals()
            .text(Signal.UNGUARDED_SOURCE)
            .filter(source -> mayExist(s) && !isCalled(s, s.self(), source))
            .filter(
                source ->
                    s.survey().answers().values().stream()
                        .noneMatch(it -> it.reachable() && isCalled(s, it.name(), source)))
            .isPresent();
  }

  private static boolean isCalled(Situation s, NodeName member, String source) {
    return member.value().equals(source) || address(s.view(), member).equals(Optional.of(source));
  }

  private static Optional<String> address(Optional<ClusterView> view, NodeName member) {
    return view.flatMap(it -> it.member(member)).flatMap(UnledPrimary::address);
  }

  private static Optional<String> address(MemberRecord member) {
    return member.asSource().map(ReplicationSource::address);
  }

  private static boolean mayExist(Situation s) {
    return !s.state().leadership().leaderGuarded()
        && s.state().leadership().leaderlessSince().isPresent()
        && (!s.state().config().paused() || mayHaveMissedSwitchover(s))
        && !s.state().inStandbyCluster();
  }

  private static boolean streamsDirectly(Situation s) {
    return s.report()
        .filter(report -> report.role() == Role.REPLICA && report.streaming())
        .filter(report -> report.sourceAddress().isPresent())
        .filter(any -> Upstream.feedingReplica(s).isEmpty())
        .isPresent();
  }
}
