package io.matriarch.core.internal.election;

import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Epochs.Opening;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Signals;
import io.matriarch.core.model.Tags;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Is this node the best of those that answered? Members that do not answer, must not lead, are too
 * far behind the last leader to do so, or are not listed where a list says who may, do not count:
 * else one that is ahead and may not lead itself would keep everybody from it. The own position is
 * one taken after the answers came in: otherwise two replicas that still receive from a dying
 * primary would each see the other ahead. Equals may both claim: the store lets one of them win.
 */
public final class Candidacy {

  private static final Duration READING_WAL = Duration.ofSeconds(5);

  private Candidacy() {}

  /** The tags of a replica that answers from a look which is older than the question. */
  public static Tags stale(Tags tags) {
    return Signals.of(tags).with(Signal.STALE).addTo(tags);
  }

  public static Verdict judge(Situation s) {
    List<String> objections = new ArrayList<>();
    for (PeerStatus peer : s.survey().answers().values()) {
      Optional<String> better = better(s, peer);
      if (better.isPresent()) {
        objections.add(better.get());
      } else if (isEvidence(s, peer)) {
        objections.add(
            "I may lack acknowledged commits: "
                + peer.name()
                + " is ahead of me"
                + whyNotFetched(s, peer));
      } else if (hasWhatILeft(s, peer)) {
        objections.add(
            "I may lack acknowledged commits: " + peer.name() + " has more of an earlier timeline");
      } else if (mayHaveTheTwin(s, peer)) {
        objections.add(
            "I may lack acknowledged commits: "
                + peer.name()
                + " has a timeline with the number of the one that I fetched"
                + whyNotFetched(s, peer));
      } else if (readsItsWal(s, peer)) {
        objections.add(peer.name() + " does not know yet how far it is");
      }
    }
    SyncMembers.missingVotes(s).ifPresent(objections::add);
    return Verdict.of(objections);
  }

  /** Another member is primary, or is to take over rather than this one. */
  static boolean yields(Situation s) {
    return s.survey().answers().values().stream().anyMatch(peer -> better(s, peer).isPresent());
  }

  private static String whyNotFetched(Situation s, PeerStatus peer) {
    return Fetching.result(s, peer)
        .map(
            last ->
                last.outcome() == Divergence.DIVERGED
                    ? ", on another history"
                    : ", and its WAL cannot be fetched")
        .orElse("");
  }

  /**
   * This replica could claim without an election, and nothing shows yet that it lacks nothing. The
   * leader of a switchover may have died before it handed over. A lock with this node's name may be
   * newer than its disk.
   *
   * @param surveyed a survey has ended, and the own position was taken after it
   */
  public static boolean unproven(Situation s, boolean surveyed) {
    if (s.state().stateless()
        || s.state().inStandbyCluster()
        || s.lease().isPresent()
        || !isReplica(s)
        || FailoverRequests.decidedFor(s, s.self())) {
      return false;
    }
    if (s.leader().isPresent()) {
      return s.otherLeader().isEmpty()
          && !(surveyed
              && SyncMembers.objection(s).isEmpty()
              && Eligibility.isFarEnough(s)
              && s.candidacy().yes());
    }
    return FailoverRequests.namesMe(s)
        && s.state().config().unbuiltModes().isEmpty()
        && !(SyncMembers.inForce(s)
            ? SyncMembers.proven(s) && s.candidacy().yes()
            : RequiredPosition.hasEndOfPlannedStop(s))
        && !(surveyed && s.eligibility().yes() && s.candidacy().yes());
  }

  /**
   * A replica that cannot be asked any more may be reported as a primary, to be on the safe side.
   */
  private static boolean isReplica(Situation s) {
    return s.running(Role.REPLICA)
        || s.state().sync().promoted()
            && s.report().filter(report -> report.running() == RunPhase.UNRESPONSIVE).isPresent()
            && s.position().isEmpty();
  }

  /** This copy may be an old one, and the member has WAL of the leaders that it has turned from. */
  private static boolean hasWhatILeft(Situation s, PeerStatus peer) {
    return SyncMembers.heedsEverybody(s)
        && tellsItsCopy(peer)
        && peer.position()
            .filter(end -> end.epoch() < own(s).epoch())
            .filter(
                end -> RequiredPosition.strayedBefore(s, end) || leftLastLeaderBefore(s, peer, end))
            .isPresent();
  }

  /** No election explains this copy's fork, and the member has no rank that would show it ahead. */
  private static boolean leftLastLeaderBefore(Situation s, PeerStatus peer, Position end) {
    return s.epoch()
            .filter(sync -> sync.epoch().orElseThrow().open())
            .flatMap(Sync::opening)
            .map(Opening::start)
            .filter(start -> start.epoch() == end.epoch() && hasPassed(s, start))
            .isPresent()
        && ranked(s, peer)
            .filter(copy -> copy.rank().compareTo(s.copy().orElseThrow().rank()) <= 0)
            .isPresent()
        && !hasPassed(s, end);
  }

  /** This copy has left that timeline, at that LSN or later. */
  private static boolean hasPassed(Situation s, Position at) {
    return s.report().orElseThrow().history().stream()
        .anyMatch(fork -> fork.epoch() == at.epoch() && fork.offset() >= at.offset());
  }

  /**
   * This candidate has fetched a timeline that no opening explains, and a copy that its proof rests
   * on may be an old one. The member's timeline has the same number. If the two differ, nothing
   * tells which was the leader's.
   */
  static boolean mayHaveTheTwin(Situation s, PeerStatus peer) {
    return !Fetching.succeeded(s, peer)
        && peer.position().filter(end -> RequiredPosition.rulesOut(s, end)).isEmpty()
        && s.state().sync().fetched().values().stream()
            .anyMatch(
                last ->
                    last.outcome() == Divergence.IN_LINE && last.upTo().epoch() == own(s).epoch())
        && ranked(s, peer).filter(copy -> s.copy().orElseThrow().mayBeTwinOf(copy)).isPresent()
        && ((SyncMembers.heedsEverybody(s) && !SyncMembers.passedOver(s, s.self()))
            || restsOnRestartedVoter(s));
  }

  /** A member that has just started needs a moment to find the end of its WAL. */
  private static boolean readsItsWal(Situation s, PeerStatus peer) {
    boolean matters =
        SyncMembers.heedsEverybody(s)
            ? tellsItsCopy(peer)
            : counts(peer) && !SyncMembers.inForce(s);
    return matters
        && peer.position().isEmpty()
        && s.leader().isEmpty()
        && !s.leaderlessFor(READING_WAL);
  }

  /**
   * It is ahead by WAL that this node has not fetched, and this copy or the sync document may be an
   * old one. Otherwise the votes prove that nobody was told of that WAL.
   */
  static boolean isEvidence(Situation s, PeerStatus peer) {
    if (!SyncMembers.inForce(s) || !isAhead(s, peer) || Fetching.succeeded(s, peer)) {
      return false;
    }
    boolean ranked = ranked(s, peer).isPresent();
    boolean elsewhere =
        Fetching.result(s, peer).filter(last -> last.outcome() == Divergence.DIVERGED).isPresent();
    if (ranked
        && elsewhere
        && !mayBeOnTwinOfLastLeader(s, peer)
        && (!outranksMe(s, peer)
            || hasBegunAnew(s, peer)
            || wasPromotedWithout(s, peer)
            || isOnUnconfirmedTwin(s, peer))) {
      return false;
    }
    if (!elsewhere && lacksOnlyItsNote(s, peer)) {
      return false;
    }
    return SyncMembers.heedsEverybody(s)
        || (!ranked && theirs(peer, own(s)).epoch() > own(s).epoch())
        || restsOnRestartedVoter(s);
  }

  /**
   * The member has passed through the last leader's timeline, and nothing shows that this copy has
   * more than its number.
   */
  private static boolean mayBeOnTwinOfLastLeader(Situation s, PeerStatus peer) {
    return s.copy().orElseThrow().reachesUnnotedForkOf(peer)
        && !s.epoch().flatMap(Sync::opening).equals(s.epochs().joined())
        && !SyncMembers.wasLastPrimary(s);
  }

  /** This new copy was listed before it had noted any opening, and ends where the member's does. */
  private static boolean lacksOnlyItsNote(Situation s, PeerStatus peer) {
    return s.epochs().joined().isEmpty()
        && !SyncMembers.passedOver(s, s.self())
        && peer.position().equals(s.position());
  }

  /** Every commit of the last leader waited for this copy, which could not follow it. */
  private static boolean isOnUnconfirmedTwin(Situation s, PeerStatus peer) {
    Copy own = s.copy().orElseThrow();
    Sync sync = s.epoch().orElseThrow();
    return own.isListedIn(sync)
        && sync.quorum() == 0
        && !sync.leader().equalsIgnoreCase(s.self().value())
        && own.hasYoungerTwin(sync)
        && theirs(peer, own(s)).epoch() == own(s).epoch();
  }

  private static boolean hasBegunAnew(Situation s, PeerStatus peer) {
    return s.copy()
        .orElseThrow()
        .hasGivenUp(ranked(s, peer).orElseThrow(), s.epoch().orElseThrow());
  }

  /**
   * This copy won the last election and was promoted, but fell before it wrote its opening. That
   * election has shown that nobody was told of the member's further WAL.
   */
  private static boolean wasPromotedWithout(Situation s, PeerStatus peer) {
    return RequiredPosition.wasElectedSince(s, s.epoch().orElseThrow())
        && hasWhatWasElected(s)
        && s.copy().orElseThrow().hasLeftTimelineOf(ranked(s, peer).orElseThrow());
  }

  /**
   * This is no restored disk that was promoted by hand. The document's rank shows that, or this
   * agent's own claim: a promotion drops half a record at the end, and so lowers the rank.
   */
  static boolean hasWhatWasElected(Situation s) {
    Position rank = s.copy().orElseThrow().rank();
    return s.epoch()
            .flatMap(sync -> sync.epoch().orElseThrow().elected())
            .filter(won -> won.epoch() == rank.epoch() && won.offset() <= rank.offset())
            .isPresent()
        || (SyncMembers.wasLastPrimary(s)
            && s.state()
                .leadership()
                .promotion()
                .filter(claim -> claim.timeline() + 1 == own(s).epoch())
                .isPresent());
  }

  /** A voter that was restored has forgotten what it had confirmed. */
  static boolean restsOnRestartedVoter(Situation s) {
    List<PeerStatus> sure =
        s.survey().answers().values().stream()
            .filter(peer -> !peer.signals().has(Signal.RESTARTED))
            .toList();
    return SyncMembers.votes(s, sure).filter(votes -> votes.missing() > 0).isPresent();
  }

  /** The member's copy, if epochs order it and this one. */
  private static Optional<Copy> ranked(Situation s, PeerStatus peer) {
    return s.epoch()
        .flatMap(
            sync ->
                s.copy()
                    .flatMap(
                        own ->
                            Copy.of(peer, own.position())
                                .filter(copy -> own.ranksWith(copy, sync))));
  }

  /** It may have WAL that continues the own. */
  static boolean isAhead(Situation s, PeerStatus peer) {
    return ranked(s, peer)
        .map(
            copy ->
                s.copy().orElseThrow().isBehind(copy, s.epoch().orElseThrow())
                    || mayHaveUnopenedTimeline(s, copy)
                    || (SyncMembers.heedsEverybody(s)
                        && !s.copy().orElseThrow().reachesUnnotedForkOf(peer)
                        && copy.mayHavePassedUnnoted(
                            s.copy().orElseThrow(), s.epoch().orElseThrow())))
        .orElseGet(() -> tellsItsCopy(peer) && (ahead(peer, own(s)) || hadNewerLeader(s, peer)));
  }

  /** A leader can commit before its opening is written, and this copy may have forgotten that. */
  private static boolean mayHaveUnopenedTimeline(Situation s, Copy copy) {
    return SyncMembers.heedsEverybody(s)
        && !s.epoch().orElseThrow().epoch().orElseThrow().open()
        && copy.hasTail()
        && copy.position().compareTo(own(s)) > 0;
  }

  /** Without a current document, what the copies remember still shows who has led last. */
  private static boolean hadNewerLeader(Situation s, PeerStatus peer) {
    return SyncMembers.inForce(s)
        && s.sync().isEmpty()
        && s.copy()
            .filter(own -> own.rank().epoch() > 0)
            .flatMap(
                own ->
                    Copy.of(peer, own.position())
                        .filter(copy -> copy.rank().epoch() > own.rank().epoch()))
            .isPresent();
  }

  /** A member has noted a newer opening, on a timeline that this copy has left before it. */
  static boolean hasMissedOpening(Situation s) {
    long noted = s.epochs().joined().map(Opening::epoch).orElse(0L);
    return s.survey().answers().values().stream()
        .flatMap(
            peer -> Copy.of(peer, own(s)).flatMap(Copy::epochs).flatMap(Epochs::joined).stream())
        .filter(opening -> opening.epoch() > noted)
        .map(Opening::start)
        .anyMatch(start -> start.epoch() < own(s).epoch() && !hasPassed(s, start));
  }

  private static boolean outranksMe(Situation s, PeerStatus peer) {
    return ranked(s, peer)
        .map(copy -> copy.outranks(s.copy().orElseThrow(), s.epoch().orElseThrow()))
        .orElseGet(() -> ahead(peer, own(s)));
  }

  /** The position of a copy that work has spoiled says nothing about commits. */
  static boolean tellsItsCopy(PeerStatus peer) {
    return peer.reachable() && !peer.signals().has(Signal.SPOILED);
  }

  static boolean isBehindMe(Situation s, PeerStatus peer) {
    return peer.position().isPresent() && theirs(peer, own(s)).compareTo(own(s)) < 0;
  }

  /** Who is ahead and does not count, one sentence each that says why. */
  public static List<String> passedOver(Situation s) {
    return s.survey().answers().values().stream()
        .filter(peer -> peer.reachable() && !peer.primary() && outranksMe(s, peer))
        .filter(peer -> !(counts(peer) && couldLead(s, peer)))
        .map(peer -> peer.name() + ", which is ahead, " + whyNot(s, peer))
        .toList();
  }

  private static String whyNot(Situation s, PeerStatus peer) {
    if (peer.signals().has(Signal.ABANDONED_TIMELINE)) {
      return "is on an abandoned timeline";
    }
    if (SyncMembers.passedOver(s, peer.name())) {
      return "is no synchronous member";
    }
    return Eligibility.excludedByFailsafe(s, peer.name())
        ? "is not listed in the failsafe topology"
        : SwitchoverPreflight.objection(s, peer, true).orElse("cannot lead");
  }

  private static Position own(Situation s) {
    return s.position().orElse(new Position(0, 0));
  }

  private static boolean couldLead(Situation s, PeerStatus peer) {
    return OtherCandidates.farEnough(s, peer)
        && !peer.signals().has(Signal.ABANDONED_TIMELINE)
        && !SyncMembers.passedOver(s, peer.name())
        && !Eligibility.excludedByFailsafe(s, peer.name());
  }

  static boolean counts(PeerStatus peer) {
    return peer.reachable() && !peer.tags().nofailover() && !peer.watchdogFailed();
  }

  /** Why this node leaves the lock to the member. */
  private static Optional<String> better(Situation s, PeerStatus peer) {
    if (peer.reachable() && peer.primary()) {
      return Optional.of(peer.name() + " is still alive as primary");
    }
    if (peer.signals().has(Signal.STREAMS_FROM_PRIMARY)) {
      return Optional.of(peer.name() + " still streams from a primary");
    }
    if (!counts(peer) || !couldLead(s, peer)) {
      return Optional.empty();
    }
    // A member that is ahead and has not taken over by then is fetched from.
    boolean hadItsTurn = s.epoch().isPresent() && s.leaderlessFor(SyncMembers.LISTED_FIRST);
    if (outranksMe(s, peer) && !hadItsTurn) {
      return Optional.of("Wal position of " + peer.name() + " is ahead of my wal position");
    }
    boolean tied =
        theirs(peer, own(s)).equals(own(s)) && s.leader().isEmpty() && !FailoverRequests.namesMe(s);
    return tied && !isFormerLeader(s, peer) ? winsTie(s, peer) : Optional.empty();
  }

  /**
   * The site counts before the priority, as in Patroni. A member never yields to one in a worse
   * site, so no circle forms with agents that know only priorities. The better site is not waited
   * for long: it may have lost the store, as its leader did.
   */
  private static Optional<String> winsTie(Situation s, PeerStatus peer) {
    Optional<String> site = s.siteOf(peer.name());
    int order = Integer.compare(rank(s, site), rank(s, s.site()));
    if (order > 0 && !s.leaderlessFor(SyncMembers.LISTED_FIRST)) {
      return Optional.of(
          "%s has the same WAL position and is in the preferred site %s"
              .formatted(peer.name(), site.orElseThrow()));
    }
    long priority = s.state().settings().tags().priority();
    return order >= 0 && peer.tags().priority() > priority
        ? Optional.of(
            "%s has equally tolerable WAL position and priority %d, while this node has priority %d"
                .formatted(peer.name(), peer.tags().priority(), priority))
        : Optional.empty();
  }

  private static boolean ahead(PeerStatus peer, Position own) {
    return theirs(peer, own).compareTo(own) > 0;
  }

  private static Position theirs(PeerStatus peer, Position own) {
    return peer.position().map(p -> comparable(p, own)).orElse(new Position(0, 0));
  }

  /** The last leader's site is best. After a switchover to another site, it is worst. */
  private static int rank(Situation s, Optional<String> site) {
    Optional<String> last = s.view().flatMap(view -> view.status().site());
    Optional<String> wanted = FailoverRequests.site(s).or(() -> last);
    if (site.isEmpty()) {
      return 0;
    }
    if (site.equals(wanted)) {
      return 2;
    }
    return wanted.equals(last) || site.equals(last) ? 0 : 1;
  }

  /** The former leader wins no tie: it is the one that is to be replaced. */
  private static boolean isFormerLeader(Situation s, PeerStatus peer) {
    return s.state()
        .leadership()
        .lastViewWithLeader()
        .flatMap(ClusterView::leader)
        .filter(leader -> leader.holder().equals(peer.name()))
        .isPresent();
  }

  /** A peer that does not tell its timeline is compared by offset alone. */
  static Position comparable(Position theirs, Position own) {
    return theirs.epoch() == 0 ? new Position(own.epoch(), theirs.offset()) : theirs;
  }
}
