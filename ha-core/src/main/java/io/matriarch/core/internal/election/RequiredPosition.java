package io.matriarch.core.internal.election;

import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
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

  static boolean lacksOwn(Situation s) {
    return lacks(s, s.position()) || isOnTwinOfConfirmed(s);
  }

  /**
   * Standbys have confirmed WAL of the last leader's timeline, and this copy has a twin of it that
   * begins elsewhere. The store's history may be a twin's too, so the leader's own stamp prevails.
   */
  private static boolean isOnTwinOfConfirmed(Situation s) {
    Position confirmed = required(s).filter(any -> SyncMembers.inForce(s)).orElse(null);
    if (confirmed == null || s.epoch().isEmpty() || s.copy().isEmpty()) {
      return false;
    }
    Sync sync = s.epoch().orElseThrow();
    ClusterView view = s.view().orElseThrow();
    return s.copy().flatMap(Copy::timeline).filter(own -> own.isStampedByAnother(sync)).isPresent()
        && StoredHistory.promotedTo(view, confirmed.epoch())
            .filter(sync.leader()::equalsIgnoreCase)
            .isPresent()
        && StoredHistory.fork(view, new Position(confirmed.epoch() - 1, 0))
            .filter(fork -> fork < confirmed.offset())
            .isPresent()
        && StoredHistory.forksElsewhere(s, confirmed.epoch());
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
