package io.matriarch.core.internal.election;

import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Epochs.Opening;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.time.Duration;
import java.util.Optional;

/**
 * What the last leader has published that a candidate must have: in synchronous replication the
 * confirmed commits, otherwise the end of a planned stop.
 */
public final class RequiredPosition {
  /** At most this much WAL follows a stop's published end: the shutdown checkpoint and headers. */
  private static final long SHUTDOWN_RECORD_BYTES = 512;

  private RequiredPosition() {}

  /** The position is known, and before the required one. A later timeline has left that behind. */
  public static boolean lacks(Situation s, Optional<Position> position) {
    return required(s)
        .flatMap(
            required ->
                position.filter(own -> Candidacy.comparable(own, required).compareTo(required) < 0))
        .isPresent();
  }

  /** The same of the own copy. A timeline that no leader has opened leaves nothing behind. */
  static boolean lacksOwn(Situation s) {
    Optional<Position> required = required(s);
    Optional<Opening> opening =
        s.epoch()
            .flatMap(Sync::opening)
            .filter(at -> required.map(Position::epoch).equals(Optional.of(at.start().epoch())));
    Position rank = s.copy().map(Copy::rank).orElse(new Position(0, 0));
    long timeline = s.position().map(Position::epoch).orElse(0L);
    boolean leftEarly =
        opening.isPresent()
            && timeline > opening.get().start().epoch()
            && rank.epoch() > 0
            && rank.epoch() <= opening.get().epoch()
            // A failover by hand has given up what lay beyond the fork.
            && !(wasElectedSince(s, s.epoch().orElseThrow()) && Evidence.hasWhatWasElected(s))
            && s.report().orElseThrow().history().stream()
                .noneMatch(
                    fork ->
                        fork.epoch() == required.get().epoch()
                            && fork.offset() >= required.get().offset());
    return leftEarly
        || required.filter(end -> strayedBefore(s, end)).isPresent()
        || lacks(s, s.position());
  }

  /**
   * The own copy has left the leaders' history before this position. Its timeline is then a
   * stranger's, even if it has the number of the last leader's.
   */
  static boolean strayedBefore(Situation s, Position end) {
    Opening newest = s.epoch().flatMap(Sync::opening).orElse(null);
    if (newest == null
        || s.copy().filter(own -> own.rank().epoch() < newest.epoch()).isEmpty()
        || wasElectedSince(s, s.epoch().orElseThrow())) {
      return false;
    }
    long opened = newest.start().offset() - 1;
    // A leader writes its opening before its history.
    long unwritten =
        Math.max(s.clusterTimeline(), end.epoch()) < newest.start().epoch() ? opened : 0;
    // Each fork before a noted opening was a leader's.
    long noted = s.epochs().joined().map(at -> at.start().epoch()).orElse(0L);
    return s.report().orElseThrow().history().stream()
        .filter(own -> own.epoch() >= noted && own.epoch() <= end.epoch())
        .map(own -> new Position(own.epoch(), own.offset()))
        .max(Position::compareTo)
        .filter(left -> left.offset() < Math.min(end.offset(), opened))
        .filter(
            left -> {
              long fork = StoredHistory.fork(s.view().orElseThrow(), left).orElse(unwritten);
              // The store may still have a twin's fork, unless the opening agrees with it.
              return left.offset() < fork && (left.epoch() == end.epoch() || fork == opened);
            })
        .isPresent();
  }

  /**
   * No elected leader began this later timeline: it ends before what was confirmed on an earlier
   * one.
   */
  static boolean rulesOut(Situation s, Position end) {
    // A failover by hand may begin earlier, so the document must show that none has followed.
    Optional<Long> newest =
        s.epoch()
            .filter(sync -> sync.epoch().orElseThrow().open())
            .flatMap(Sync::opening)
            .map(at -> at.start().epoch());
    return required(s)
        .filter(last -> newest.equals(Optional.of(last.epoch())))
        .filter(last -> last.epoch() < end.epoch() && end.offset() < last.offset())
        .isPresent();
  }

  /** No elected leader began the member's timeline: it forks before what standbys had confirmed. */
  static boolean rulesOutFork(Situation s, PeerStatus peer) {
    Sync sync = s.epoch().orElse(null);
    Position last = required(s).orElse(null);
    Opening opening = s.epoch().flatMap(Sync::opening).orElse(null);
    if (opening == null || last == null || opening.start().epoch() != last.epoch()) {
      return false;
    }
    // A failover by hand may fork earlier, and so may a promotion that drops half a record.
    boolean winnerHadIt =
        sync.epoch()
                .orElseThrow()
                .elected()
                .filter(won -> won.epoch() == opening.epoch() && won.offset() >= last.offset())
                .isPresent()
            && !sync.leader().equalsIgnoreCase(peer.name().value())
            && s.copy().isPresent()
            && Evidence.hasWhatWasElected(s);
    return (sync.epoch().orElseThrow().open() || winnerHadIt)
        && Copy.unnotedForkOf(peer)
            .or(() -> Candidacy.ranked(s, peer).flatMap(Copy::fork))
            .filter(fork -> fork.epoch() == last.epoch() && fork.offset() < last.offset())
            .isPresent();
  }

  /** The document still has an earlier leader's opening, whose commits a failover may give up. */
  static boolean wasElectedSince(Situation s, Sync sync) {
    return !sync.epoch().orElseThrow().open()
        && sync.leader().equalsIgnoreCase(s.self().value())
        && Copy.names(sync, s.self(), s.epochs());
  }

  /** Confirmed commits are what counts, however much more the leader had written. */
  static boolean replacesLagLimit(Situation s) {
    return s.sync().isPresent() && required(s).isPresent();
  }

  /** The leader has stopped as planned in asynchronous replication, and this node has its end. */
  static boolean hasEndOfPlannedStop(Situation s) {
    return plannedStop(s)
        .flatMap(end -> s.position().filter(own -> own.epoch() == end.epoch()))
        .filter(own -> !lacks(s, Optional.of(own)) && !isOnAbandonedTimeline(s))
        .isPresent();
  }

  static Optional<String> objection(Situation s) {
    if (!lacksOwn(s) && !isOnAbandonedTimeline(s)) {
      return Optional.empty();
    }
    String gap =
        "I am at "
            + s.position().orElseThrow()
            + (lacks(s, s.position()) ? "" : " on another history");
    if (SyncMembers.inForce(s)) {
      return Optional.of(
          "I lack acknowledged commits: %s, standbys had confirmed %s"
              .formatted(gap, required(s).orElseThrow()));
    }
    Duration wait = s.state().config().failover().primaryStartTimeout();
    return plannedStop(s).isEmpty() || s.leaderlessFor(wait)
        ? Optional.empty()
        : Optional.of(
            ("I lack the last commits of a planned stop: %s, the leader stopped at %s; waiting for"
                    + " its return for primary_start_timeout (%d s)")
                .formatted(gap, required(s).orElseThrow(), wait.toSeconds()));
  }

  /** This replica waits for the former leader, which must not take it for the more advanced one. */
  public static boolean waitsOnAbandonedTimeline(Situation s) {
    return s.running(Role.REPLICA) && isOnAbandonedTimeline(s) && objection(s).isPresent();
  }

  /**
   * By the store nobody has led since the planned stop. A higher timeline is then an older one,
   * unless it branches off at the stop's end: its primary fell before it could publish anything.
   */
  private static boolean isOnAbandonedTimeline(Situation s) {
    return !SyncMembers.inForce(s)
        && plannedStop(s)
            .filter(end -> end.epoch() == s.clusterTimeline() && !continues(s, end))
            .flatMap(
                end ->
                    s.position().filter(own -> own.epoch() > end.epoch() || isOnTwin(s, own, end)))
            .isPresent();
  }

  /**
   * The own timeline only shares its number with the stopped leader's: it is longer, and began
   * elsewhere. Neither sign is enough alone, because the store may lack that leader's last writes.
   */
  private static boolean isOnTwin(Situation s, Position own, Position end) {
    return own.epoch() == end.epoch()
        && own.offset() - end.offset() > SHUTDOWN_RECORD_BYTES
        && StoredHistory.forksElsewhere(s, end.epoch());
  }

  /** A fork beyond the stop's end is from another timeline that had the same number. */
  private static boolean continues(Situation s, Position end) {
    return !wasAheadOfLeader(s, end.epoch())
        && s.report().stream()
            .flatMap(report -> report.history().stream())
            .filter(fork -> fork.epoch() == end.epoch() && fork.offset() >= end.offset())
            .anyMatch(fork -> fork.offset() - end.offset() <= SHUTDOWN_RECORD_BYTES);
  }

  /** This member already had a higher timeline while the primary of this one led. */
  private static boolean wasAheadOfLeader(Situation s, long timeline) {
    return s.state()
        .leadership()
        .lastViewWithLeader()
        .filter(
            view ->
                view.member(s.self())
                    .filter(own -> own.timeline().orElse(0) > timeline)
                    .isPresent())
        .flatMap(view -> view.leader().flatMap(lock -> view.member(lock.holder())))
        .filter(
            leader ->
                leader.role() == Role.PRIMARY && leader.timeline().orElse(timeline) == timeline)
        .isPresent();
  }

  /** The leader saw this node stream on the timeline that it is on, so the two have one history. */
  static boolean streamedLastTimeline(Situation s) {
    return required(s)
            .flatMap(last -> s.position().filter(own -> own.epoch() == last.epoch()))
            .isPresent()
        && s.view().orElseThrow().status().streaming().stream()
            .anyMatch(s.self().value()::equalsIgnoreCase);
  }

  /** Not what synchronous replication has left behind when it was switched off. */
  private static Optional<Position> plannedStop(Situation s) {
    return required(s)
        .filter(
            end ->
                end.offset() == s.view().orElseThrow().status().position()
                    && s.view().orElseThrow().status().streaming().isEmpty());
  }

  private static Optional<Position> required(Situation s) {
    return s.view()
        .filter(any -> !s.state().inStandbyCluster())
        .map(ClusterView::status)
        .flatMap(LeaderBeacon::required);
  }
}
