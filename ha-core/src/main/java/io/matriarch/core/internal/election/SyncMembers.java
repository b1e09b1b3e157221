package io.matriarch.core.internal.election;

import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.state.Continuity;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Who may take over in synchronous replication: whoever provably has every commit that was
 * acknowledged. A listed member proves it by its {@link Votes}. One that is not listed must also
 * have streamed from the last leader, since how far it is proves nothing where two primaries have
 * begun the same timeline. Without a document only the last primary has proof.
 */
public final class SyncMembers {
  /** How long a member that is not listed leaves the election to those that are. */
  static final Duration LISTED_FIRST = Duration.ofSeconds(5);

  private static final String MAY_LACK = "I may lack acknowledged commits: ";

  private SyncMembers() {}

  /** The mode is on, and has been or may have been while commits were acknowledged. */
  public static boolean inForce(Situation s) {
    return s.view().isPresent()
        && !s.state().stateless()
        && s.state().config().synchronous().mode() != Mode.OFF
        && !continuity(s).asynchronous();
  }

  /** The mode is on, and the member is not among those that have what was acknowledged. */
  public static boolean passedOver(Situation s, NodeName member) {
    return inForce(s) && s.sync().filter(sync -> sync.lists(member)).isEmpty();
  }

  /**
   * This node holds the lease and must not be promoted. Votes count only for the document that they
   * were given under: a claim may be applied after another member has led.
   */
  public static boolean excluded(Situation s) {
    boolean elected =
        s.sync().isPresent() && continuity(s).electedUnder().equals(continuity(s).document());
    return s.lease().isPresent()
        && !needsNoVotes(s)
        && !elected
        && !FailoverRequests.decidedFor(s, s.self());
  }

  private static boolean needsNoVotes(Situation s) {
    return !inForce(s)
        || s.sync().map(sync -> sync.provesComplete(s.self())).orElseGet(() -> wasLastPrimary(s));
  }

  /**
   * The timeline that this node ends by an operator's order without proof that it has all; or 0.
   */
  public static long forcedTimeline(Situation s) {
    boolean forced =
        FailoverRequests.decidedFor(s, s.self())
            && (!needsNoVotes(s) || RequiredPosition.lacks(s, s.position()));
    return forced ? s.position().map(Position::epoch).orElse(0L) : 0;
  }

  /** A primary that runs: another node has begun to lead since, and may have been written to. */
  public static boolean replaced(Situation s) {
    return s.sync().filter(sync -> !sync.leader().equalsIgnoreCase(s.self().value())).isPresent();
  }

  /**
   * This primary asks the members before it claims a free lock: it has been without one for so long
   * that another node may have led, which a restored store does not show. Nobody has led while the
   * members stood still for failsafe mode.
   */
  public static boolean asksBeforeClaim(Situation s) {
    return inForce(s)
        && s.running(Role.PRIMARY)
        && s.lease().isEmpty()
        && s.leader().isEmpty()
        && !s.state().failsafe().validAt(s.now())
        && s.state()
            .leadership()
            .lastViewWithLeader()
            .filter(view -> !s.reached(view.sentAt().plus(s.ttl())))
            .flatMap(ClusterView::leader)
            .filter(leader -> leader.holder().equals(s.self()))
            .isEmpty();
  }

  /** This primary has asked, and a member is on a newer timeline. */
  public static boolean outlived(Situation s) {
    return asksBeforeClaim(s)
        && s.surveyDone()
        && s.survey().answers().values().stream()
            .filter(Candidacy::tellsItsCopy)
            .flatMap(peer -> peer.position().stream())
            .anyMatch(
                theirs ->
                    s.position()
                        .filter(own -> own.epoch() > 0 && theirs.epoch() > own.epoch())
                        .isPresent());
  }

  /**
   * This replica is to stop, and its leader's commits wait for it, by the store: it would hold them
   * up.
   */
  public static boolean isToLeave(Situation s) {
    boolean stops =
        s.state().requests().shutdownRequested()
            || s.state().requests().restart().isPresent()
            || s.state().requests().rebuild().isPresent();
    return stops
        && s.running(Role.REPLICA)
        && s.otherLeader().isPresent()
        && !s.state().config().paused()
        && !s.state().settings().tags().nosync()
        && s.sync().filter(sync -> sync.lists(s.self())).isPresent();
  }

  /** When it stops all the same. */
  public static MonoTime leavesAt(NodeState state) {
    return state
        .sync()
        .leavingSince()
        .map(since -> since.plus(state.config().timing().loopWait().multipliedBy(2)))
        .orElse(MonoTime.MIN);
  }

  /**
   * Every member that is ahead holds this node back, listed or not: the document may speak of a
   * copy that this node no longer has. Otherwise an unlisted member is ahead only by commits that
   * nobody was told of.
   */
  public static boolean heedsEverybody(Situation s) {
    return inForce(s) && (!continuity(s).intact() || passedOver(s, s.self()));
  }

  /** The answers so far prove that this node has every acknowledged commit. */
  static boolean proven(Situation s) {
    return !heedsEverybody(s)
        && s.position()
            .filter(own -> !RequiredPosition.lacks(s, Optional.of(own)))
            .filter(own -> missingVotes(s, own).isEmpty())
            .isPresent();
  }

  static Optional<String> objection(Situation s) {
    if (!passedOver(s, s.self()) || needsNoVotes(s) || mayStandUnlisted(s)) {
      return Optional.empty();
    }
    return Optional.of(
        s.sync()
            .map(sync -> waitingForOne(s, sync))
            .orElse(
                MAY_LACK
                    + "the sync document is gone or was restored; waiting for the last primary or"
                    + " a failover by hand"));
  }

  /** Who still has to say how far it is before this node may lead. */
  static Optional<String> missingVotes(Situation s, Position own) {
    return s.sync()
        .flatMap(
            sync ->
                Optional.of(Votes.count(sync, s.self(), own, TakeOverVotes.counted(s)))
                    .filter(votes -> votes.missing() > 0)
                    .map(
                        votes ->
                            sync.lists(s.self())
                                ? MAY_LACK
                                    + "waiting for %d of the synchronous members %s"
                                        .formatted(
                                            votes.missing(), String.join(", ", votes.awaited()))
                                : waitingForOne(s, sync)));
  }

  private static String waitingForOne(Situation s, Sync sync) {
    List<String> listed = Votes.count(sync, s.self(), new Position(0, 0), List.of()).awaited();
    return MAY_LACK + "waiting for one of the synchronous members " + String.join(", ", listed);
  }

  private static boolean mayStandUnlisted(Situation s) {
    return s.sync().isPresent()
        && RequiredPosition.streamedLastTimeline(s)
        && !s.state().settings().tags().nosync()
        && s.leaderlessFor(LISTED_FIRST);
  }

  private static boolean wasLastPrimary(Situation s) {
    long written = continuity(s).writtenTimeline();
    return written > 0
        && written >= s.clusterTimeline()
        && s.position().filter(own -> own.epoch() == written).isPresent();
  }

  private static Continuity continuity(Situation s) {
    return s.state().sync().continuity();
  }
}
