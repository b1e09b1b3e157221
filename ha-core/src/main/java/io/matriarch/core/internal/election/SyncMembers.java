package io.matriarch.core.internal.election;

import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.shared.config.BlockedCommits;
import io.matriarch.core.internal.state.Continuity;
import io.matriarch.core.internal.state.LeaseTimes;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Epochs.Opening;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Signal;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Decides which members may take over with synchronous replication. A member may take over if its
 * {@link Votes} prove that it has every acknowledged commit. Listed members get the first chance.
 * Without a current sync document, only the last primary is known to have every commit.
 */
public final class SyncMembers {
  /** How long an unlisted member leaves the election to the listed members. */
  static final Duration LISTED_FIRST = Duration.ofSeconds(5);

  /** Shorter than the time within which a requested restart must begin. */
  private static final Duration LONGEST_LEAVING = Duration.ofSeconds(5);

  static final String MAY_LACK = "I may lack acknowledged commits: ";

  private SyncMembers() {}

  /** Whether a synchronous mode is on, and commits may have been acknowledged under it. */
  public static boolean inForce(Situation s) {
    return s.view().isPresent()
        && !s.state().stateless()
        && s.state().config().synchronous().mode() != Mode.OFF
        && !continuity(s).asynchronous();
  }

  /**
   * Whether synchronous replication is in force and the member is not listed, so that it may lack
   * acknowledged commits.
   */
  public static boolean passedOver(Situation s, NodeName member) {
    return inForce(s) && !isListed(s, member);
  }

  /**
   * Whether the document lists the member, and does so with the ID of the member's current copy.
   */
  private static boolean isListed(Situation s, NodeName member) {
    Optional<Epochs> epochs =
        member.equals(s.self())
            ? Optional.of(s.epochs())
            : s.member(member).flatMap(MemberRecord::epochs);
    return s.sync()
        .filter(sync -> sync.lists(member))
        .filter(sync -> epochs.map(own -> CandidateData.names(sync, member, own)).orElse(true))
        .isPresent();
  }

  /**
   * Whether this node holds the lease but must not be promoted. Votes are valid only for the
   * document under which they were counted, and a delayed claim can succeed after another member
   * has led.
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
        || s.sync()
            .map(sync -> isListed(s, s.self()) && sync.provesComplete(s.self()))
            .orElseGet(() -> wasLastPrimary(s));
  }

  /**
   * Returns the timeline that a manual failover to this node ends without proof that the node has
   * every acknowledged commit. Returns 0 if there is no such failover.
   */
  public static long forcedTimeline(Situation s) {
    boolean forced =
        FailoverRequests.decidedFor(s, s.self())
            && (!needsNoVotes(s) || RequiredPosition.lacksOwn(s) || heedsEverybody(s));
    return forced ? s.position().map(Position::epoch).orElse(0L) : 0;
  }

  /**
   * Whether the sync document names another leader. For a running primary, this means that another
   * node has taken over and may have accepted writes.
   */
  public static boolean replaced(Situation s) {
    return s.sync().filter(sync -> !sync.leader().equalsIgnoreCase(s.self().value())).isPresent();
  }

  /**
   * Whether an election has replaced this primary, which must therefore not lead again with its
   * current data, not even in a pause. This does not apply to a member that an operator has
   * promoted by hand or named in a failover. Nor does it apply to a new cluster that finds the
   * document of a former cluster.
   */
  public static boolean superseded(Situation s) {
    if (!s.state().capabilities().epochs()
        || !s.initialized()
        || s.report().filter(report -> report.role() == Role.PRIMARY).isEmpty()
        || FailoverRequests.decidedFor(s, s.self())) {
      return false;
    }
    return (s.epoch().isPresent() && replaced(s) && !wasPromotedByHand(s))
        || (s.sync().isEmpty() && outlived(s));
  }

  /**
   * Whether somebody promoted this primary by hand: no leader is known to have been on its timeline
   * or on a later one.
   */
  private static boolean wasPromotedByHand(Situation s) {
    long timeline = Candidacy.own(s).epoch();
    return s.copy().flatMap(own -> own.rank(s.epoch().orElseThrow())).isEmpty()
        && timeline > s.epochs().joined().map(at -> at.start().epoch()).orElse(1L)
        && timeline >= s.clusterTimeline()
        && !StoredHistory.anotherBegan(s, timeline);
  }

  /**
   * Whether this primary must ask the other members before it claims a free lock. The primary has
   * been without the lock for so long that another node may have led, and a restored store would
   * not show that. The survey is unnecessary while failsafe mode protects the primary, because no
   * other member can have led then.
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

  /**
   * Whether this primary has neither the lock nor a current epoch, and another member has followed
   * a newer leader.
   */
  public static boolean outlived(Situation s) {
    CandidateData own =
        s.copy().filter(any -> s.running(Role.PRIMARY) && s.lease().isEmpty()).orElse(null);
    if (own == null || s.epoch().isPresent() || !inForce(s)) {
      return false;
    }
    long joined = s.epochs().joined().map(Opening::epoch).orElse(Long.MAX_VALUE);
    boolean byRecords =
        s.view().orElseThrow().members().values().stream()
            .flatMap(member -> member.epochs().flatMap(Epochs::joined).stream())
            .anyMatch(theirs -> theirs.epoch() > joined && s.sync().isEmpty());
    return byRecords
        || (asksBeforeClaim(s)
            && s.surveyDone()
            && s.survey().answers().values().stream()
                .flatMap(peer -> CandidateData.of(peer, own.position()).stream())
                .anyMatch(
                    theirs ->
                        theirs.joined() > joined
                            || (own.position().epoch() > 0
                                && theirs.position().epoch() > own.position().epoch())));
  }

  /**
   * Whether this replica should ask the leader to unlist it. The replica is about to stop or to
   * discard its data, and the leader's commits would wait for it in vain.
   */
  public static boolean isToLeave(Situation s) {
    boolean stops =
        s.state().requests().shutdownRequested()
            || s.state().requests().restart().isPresent()
            || s.state().requests().rebuild().isPresent();
    return waitsToDiscard(s)
        || (stops
            && !staysListed(s)
            && s.running(Role.REPLICA)
            && s.otherLeader().isPresent()
            && !s.state().config().paused()
            && !s.state().settings().tags().nosync()
            && s.sync().filter(sync -> sync.lists(s.self())).isPresent());
  }

  /**
   * Whether the leader would keep this standby listed anyway, because too few other replicas could
   * confirm commits.
   */
  private static boolean staysListed(Situation s) {
    if (s.epoch().isEmpty()) {
      return false;
    }
    List<MemberRecord> others =
        s.view().orElseThrow().members().values().stream()
            .filter(member -> member.role() == Role.REPLICA && member.state() == RunState.RUNNING)
            .filter(member -> !member.name().equals(s.self()))
            .toList();
    Optional<String> site = s.leaderMember().flatMap(MemberRecord::site);
    return BlockedCommits.confirmers(s.state().config(), site, others)
        < Math.max(1, s.state().config().fewestConfirmations());
  }

  /**
   * Whether this node needs a new clone while the document still lists its current copy. The node
   * must keep that copy, which may be the only one with an acknowledged commit.
   */
  public static boolean waitsToDiscard(Situation s) {
    ResourceReport report = s.report().orElse(null);
    if (report == null || s.epoch().isEmpty() || s.otherLeader().isEmpty()) {
      return false;
    }
    boolean diverged =
        !report.realignPossible()
            && s.state()
                .resource()
                .verdict()
                .filter(verdict -> verdict.divergence() == Divergence.DIVERGED)
                .isPresent();
    return (diverged || s.state().requests().rebuild().isPresent())
        && report.data() == ResourceReport.DataState.PRESENT
        && !report.spoiled()
        && isListed(s, s.self());
  }

  /**
   * Returns when this replica stops even if the leader has not unlisted it. Patroni reacts only in
   * its next loop. Our own leader reacts at once, unless the replacement is far behind.
   */
  public static MonoTime leavesAt(Situation s) {
    Duration loops = s.state().config().timing().loopWait().multipliedBy(2);
    Duration wait = s.epoch().isPresent() ? LeaseTimes.shorter(loops, LONGEST_LEAVING) : loops;
    return s.state().sync().leavingSince().map(since -> since.plus(wait)).orElse(MonoTime.MIN);
  }

  /**
   * Whether every member that is ahead, listed or not, keeps this node from claiming the lock. That
   * is the case if this node is unlisted, or if its data may have been replaced since it was
   * listed. Otherwise an unlisted member can be ahead only by commits that were never acknowledged.
   */
  public static boolean heedsEverybody(Situation s) {
    return inForce(s) && (!continuity(s).intact() || passedOver(s, s.self()));
  }

  /**
   * Whether this node's data may be outdated, and a read or survey at that time may have missed the
   * member that could reveal it. A process that starts during an outage of the store does not know
   * the other members' addresses yet.
   */
  public static boolean mayMissMemberAhead(Situation s, MonoTime at) {
    return at.isBefore(s.state().isolation().membersKnownAt())
        && heedsEverybody(s)
        && s.lease().isEmpty()
        && s.otherLeader().isEmpty();
  }

  /** Whether the answers so far prove that this node has every acknowledged commit. */
  static boolean proven(Situation s) {
    return !heedsEverybody(s)
        && s.position().isPresent()
        && !RequiredPosition.lacksOwn(s)
        && !s.isForeign()
        && missingVotes(s).isEmpty()
        && !MissingWalCheck.restsOnRestartedVoter(s);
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
                    + "the sync document is gone or was restored; waiting for the last primary or a manual failover"));
  }

  /** Counts the votes among the answers so far. Returns empty without a current document. */
  static Optional<Votes> votes(Situation s) {
    return votes(s, TakeOverVotes.counted(s));
  }

  static Optional<Votes> votes(Situation s, List<PeerStatus> answers) {
    CandidateData own = s.copy().orElse(new CandidateData(s.self(), new Position(0, 0)));
    return s.sync()
        .map(
            sync ->
                Votes.count(
                    sync,
                    own,
                    answers.stream()
                        .filter(
                            peer ->
                                tellsEpochs(s, sync, peer)
                                    && !WalFetchPlanner.doubtsLeadOver(s, peer))
                        .toList(),
                    s.state().sync().fetched()));
  }

  /**
   * Whether this member's answer may be counted. A member that supports epochs but has not yet read
   * that synchronous mode is on reports no epochs. It has not closed the epoch, and must not be
   * counted like a Patroni member.
   */
  private static boolean tellsEpochs(Situation s, Sync sync, PeerStatus peer) {
    return sync.copyOf(peer.name().value()).isEmpty()
        || peer.signals().has(Signal.EPOCHS)
        || s.member(peer.name()).filter(member -> member.epochs().isEmpty()).isPresent();
  }

  /** Returns a message that names the members whose votes this node still needs. */
  static Optional<String> missingVotes(Situation s) {
    return votes(s)
        .filter(votes -> votes.missing() > 0)
        .map(
            votes ->
                isListed(s, s.self())
                    ? MAY_LACK
                        + "waiting for %d of the synchronous members %s"
                            .formatted(votes.missing(), String.join(", ", votes.awaited()))
                    : waitingForOne(s, s.sync().orElseThrow()));
  }

  private static String waitingForOne(Situation s, Sync sync) {
    List<String> listed = Votes.count(sync, s.self(), new Position(0, 0), List.of()).awaited();
    return MAY_LACK
        + (sync.lists(s.self())
            ? "my data was replaced after the leader listed me as synchronous; "
            : "")
        + "waiting for one of the synchronous members "
        + String.join(", ", listed);
  }

  /**
   * Whether this unlisted node may be a candidate now. Without epochs, its position proves nothing
   * unless it streamed from the last leader.
   */
  private static boolean mayStandUnlisted(Situation s) {
    return s.sync().isPresent()
        && (s.epoch().isPresent() || RequiredPosition.streamedLastTimeline(s))
        && !s.state().settings().tags().nosync()
        && s.leaderlessFor(LISTED_FIRST);
  }

  static boolean wasLastPrimary(Situation s) {
    long written = continuity(s).writtenTimeline();
    return written > 0
        && written >= s.clusterTimeline()
        && (s.sync().isPresent()
            || !(StoredHistory.anotherBegan(s, written) || missedEveryEpoch(s)))
        && s.position().filter(own -> own.epoch() == written).isPresent();
  }

  /**
   * Whether there has been a sync document, but this copy has no record of leading or following
   * under any epoch.
   */
  private static boolean missedEveryEpoch(Situation s) {
    return s.state().sync().seenEpoch() > 0 && s.epochs().joined().isEmpty();
  }

  private static Continuity continuity(Situation s) {
    return s.state().sync().continuity();
  }
}
