package io.matriarch.core.internal.election;

import static io.matriarch.core.internal.election.Candidacy.ahead;
import static io.matriarch.core.internal.election.Candidacy.outranksMe;
import static io.matriarch.core.internal.election.Candidacy.own;
import static io.matriarch.core.internal.election.Candidacy.ranked;
import static io.matriarch.core.internal.election.Candidacy.tellsItsCopy;
import static io.matriarch.core.internal.election.Candidacy.theirs;

import io.matriarch.core.internal.state.Fetched;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Epochs.Opening;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Signal;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.List;
import java.util.Optional;

/**
 * What another member's copy shows against a candidate. The votes prove a candidate complete only
 * if no disk and no sync document was restored, so members that may not lead count here too.
 */
final class Evidence {
  private Evidence() {}

  /** Why this member keeps the candidate from claiming the lock. */
  static Optional<String> objection(Situation s, PeerStatus peer) {
    if (wasGivenUp(s, peer)) {
      return Optional.empty();
    }
    String what;
    if (isEvidence(s, peer)) {
      what = " is ahead of me" + whyNotFetched(s, peer);
    } else if (mayHaveWhatILeft(s, peer) && !cameThroughTwin(s, peer)) {
      what = " has more of an earlier timeline";
    } else if (mayHaveTheTwin(s, peer)) {
      what = " has a timeline with the number of the one that I fetched" + whyNotFetched(s, peer);
    } else if (mayHaveFirstVersion(s, peer)) {
      what = " may have another version of my timeline";
    } else {
      return Optional.empty();
    }
    return Optional.of("I may lack acknowledged commits: " + peer.name() + what);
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
    boolean elsewhere = hasDiverged(s, peer);
    if (ranked
        && elsewhere
        && !mayBeOnTwinOfLastLeader(s, peer)
        && (!outranksMe(s, peer)
            || hasBegunAnew(s, peer)
            || wasPromotedWithout(s, peer)
            || isOnUnconfirmedTwin(s, peer))) {
      return false;
    }
    if (elsewhere ? agreesUpToItsFork(s, peer) : lacksOnlyItsNote(s, peer)) {
      return false;
    }
    return SyncMembers.heedsEverybody(s)
        || (!ranked && theirs(peer, own(s)).epoch() > own(s).epoch())
        || restsOnRestartedVoter(s);
  }

  /**
   * An operator named this copy as it is now, and so gave up the member's other history. Nobody has
   * led since: that would show as a higher epoch or, for this copy's own term, a later timeline.
   */
  private static boolean wasGivenUp(Situation s, PeerStatus peer) {
    Sync sync = s.epoch().orElse(null);
    if (sync == null
        || !RequiredPosition.wasElectedSince(s, sync)
        || s.position().isEmpty()
        || !sync.epoch().orElseThrow().forced().equals(s.position())) {
      return false;
    }
    return ranked(s, peer)
        .filter(copy -> copy.epochs().orElseThrow().seen() <= sync.number())
        .map(copy -> copy.position().epoch())
        .filter(
            timeline ->
                timeline < own(s).epoch() || (timeline == own(s).epoch() && hasDiverged(s, peer)))
        .isPresent();
  }

  /**
   * The last leader needs no vote. But if it was restored and started by hand, its longer WAL lacks
   * what this synchronous standby has confirmed.
   */
  static boolean mayHaveFirstVersion(Situation s, PeerStatus peer) {
    return s.epoch()
            .filter(sync -> sync.epoch().orElseThrow().open())
            .filter(sync -> sync.leader().equalsIgnoreCase(s.self().value()))
            .flatMap(sync -> ranked(s, peer).filter(copy -> copy.isListedIn(sync)))
            .isPresent()
        && Fetching.doubtsLeadOver(s, peer);
  }

  static boolean hasDiverged(Situation s, PeerStatus peer) {
    return Fetching.result(s, peer)
        .filter(last -> last.outcome() == Divergence.DIVERGED)
        .isPresent();
  }

  /** This copy may be an old one, and the member has WAL of the leaders that it has turned from. */
  static boolean mayHaveWhatILeft(Situation s, PeerStatus peer) {
    return SyncMembers.heedsEverybody(s)
        && tellsItsCopy(peer)
        && peer.position()
            .filter(end -> end.epoch() < own(s).epoch())
            .filter(
                end -> RequiredPosition.strayedBefore(s, end) || leftLastLeaderBefore(s, peer, end))
            .isPresent();
  }

  private static boolean agreesUpToItsFork(Situation s, PeerStatus peer) {
    Optional<Fetched> result = Fetching.result(s, peer);
    return ranked(s, peer).isPresent()
        && s.copy().orElseThrow().agreesUpToForkOf(peer, s.epoch().orElseThrow(), result);
  }

  /**
   * The member's WAL differs at the last leader's opening, so it has none of that leader's commits.
   * A later difference shows nothing: a restored primary can write a second version.
   */
  private static boolean cameThroughTwin(Situation s, PeerStatus peer) {
    return openingToCompare(s, peer)
        .flatMap(start -> Fetching.result(s, peer).filter(last -> last.differsBefore(start)))
        .isPresent();
  }

  /**
   * Where the last leader has opened, if this copy has noted that and the member has only the
   * numbers. No later leader came through a twin: nobody has been elected, or this copy, by votes.
   */
  static Optional<Position> openingToCompare(Situation s, PeerStatus peer) {
    Optional<Position> end =
        ranked(s, peer)
            .filter(copy -> copy.noted() < s.copy().orElseThrow().noted())
            .map(copy -> Copy.unnotedForkOf(peer).orElse(copy.position()));
    return s.epoch()
        .filter(sync -> end.isPresent() && s.copy().orElseThrow().fork().isPresent())
        .filter(sync -> sync.opening().equals(s.epochs().joined()))
        .filter(sync -> sync.epoch().orElseThrow().open() || hasWonByVotes(s, sync))
        .flatMap(Sync::opening)
        .map(Opening::start)
        .filter(start -> start.epoch() == end.get().epoch() && start.compareTo(end.get()) <= 0);
  }

  private static boolean hasWonByVotes(Situation s, Sync sync) {
    return RequiredPosition.wasElectedSince(s, sync)
        && sync.epoch().orElseThrow().forced().isEmpty();
  }

  /** No election explains this copy's fork, and the member has no rank that would show it ahead. */
  private static boolean leftLastLeaderBefore(Situation s, PeerStatus peer, Position end) {
    return s.epoch()
            .filter(sync -> sync.epoch().orElseThrow().open() || forksBeforeWinner(s, sync))
            .flatMap(Sync::opening)
            .map(Opening::start)
            .filter(start -> start.epoch() == end.epoch() && hasPassed(s, start))
            .isPresent()
        && ranked(s, peer)
            .filter(copy -> copy.rank().compareTo(s.copy().orElseThrow().rank()) <= 0)
            .isPresent()
        && !hasPassed(s, end);
  }

  /** The last election's winner had more of the opened timeline, so this copy's fork is not its. */
  private static boolean forksBeforeWinner(Situation s, Sync sync) {
    // The document is newer than all WAL of that timeline, so only a restored disk can mislead.
    if (s.state().sync().continuity().keptRunning()
        && !SyncMembers.passedOver(s, s.self())
        && !restsOnRestartedVoter(s)) {
      return false;
    }
    Opening last = sync.opening().orElse(Opening.NONE);
    return sync.epoch()
            .orElseThrow()
            .elected()
            .filter(won -> won.epoch() == last.epoch())
            .filter(
                won ->
                    s.copy().isPresent()
                        && !hasPassed(s, new Position(last.start().epoch(), won.offset())))
            .isPresent()
        && !hasWhatWasElected(s);
  }

  /** This copy has left that timeline, at that LSN or later. */
  private static boolean hasPassed(Situation s, Position at) {
    return s.report().orElseThrow().history().stream()
        .anyMatch(fork -> fork.epoch() == at.epoch() && fork.offset() >= at.offset());
  }

  /**
   * This candidate has a timeline from a member or the archive that no opening explains, and a copy
   * that its proof rests on may be an old one. The member has or had the same number. If the two
   * differ, nothing tells which was the leader's.
   */
  static boolean mayHaveTheTwin(Situation s, PeerStatus peer) {
    return !Fetching.succeeded(s, peer)
        && !cameThroughTwin(s, peer)
        && peer.position().filter(end -> RequiredPosition.rulesOut(s, end)).isEmpty()
        && !RequiredPosition.rulesOutFork(s, peer)
        && (!SyncMembers.wasLastPrimary(s) || hasFetchedItsTimeline(s))
        && !SyncMembers.ledUnopenedTimeline(s)
        && ranked(s, peer)
            .filter(copy -> s.copy().orElseThrow().hasTailLike(copy, s.epoch().orElseThrow()))
            .filter(copy -> sharesUnnotedTimeline(s, peer, copy.position()))
            .isPresent()
        && passedForkOf(s, peer)
            .flatMap(fork -> Fetching.result(s, peer).filter(last -> last.agreesUpTo(fork)))
            .isEmpty()
        && ((SyncMembers.heedsEverybody(s) && !SyncMembers.passedOver(s, s.self()))
            || restsOnRestartedVoter(s));
  }

  /** A timeline can be a twin although this copy, or both, have gone on to a later one. */
  private static boolean sharesUnnotedTimeline(Situation s, PeerStatus peer, Position end) {
    if (end.epoch() == own(s).epoch()) {
      return true;
    }
    Sync sync = s.epoch().orElseThrow();
    Opening noted = s.epochs().joined().orElse(Opening.NONE);
    Opening newest = sync.opening().orElse(Opening.NONE);
    boolean open = sync.epoch().orElseThrow().open();
    if (open && Copy.unnotedForkOf(peer).isPresent()) {
      return own(s).epoch() > newest.start().epoch()
          && (!noted.equals(newest) || passedForkOf(s, peer).isEmpty());
    }
    boolean lacksOpening = open && s.copy().orElseThrow().rank().epoch() < newest.epoch();
    return end.epoch() < own(s).epoch()
        && end.epoch() > noted.start().epoch()
        && (lacksOpening || hasPassed(s, end));
  }

  /**
   * Where the member has left the last leader's timeline unnoted, if this copy has left it no
   * earlier and nobody has been elected since. WAL that agrees up to there clears this copy. WAL
   * that differs does not, note or not: a restored primary can write a second version.
   */
  static Optional<Position> passedForkOf(Situation s, PeerStatus peer) {
    return Copy.unnotedForkOf(peer)
        .filter(left -> s.epoch().orElseThrow().epoch().orElseThrow().open() && hasPassed(s, left));
  }

  private static boolean hasFetchedItsTimeline(Situation s) {
    return s.state().sync().fetched().values().stream()
        .anyMatch(
            last -> last.outcome() == Divergence.IN_LINE && last.upTo().epoch() == own(s).epoch());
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
}
