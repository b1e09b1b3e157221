package io.matriarch.core.internal.election;

import io.matriarch.core.config.Json;
import io.matriarch.core.internal.state.Fetched;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Epochs.Opening;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Signal;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.ResourceReport.HistoryEntry;
import io.matriarch.core.wire.EpochsCodec;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A member's data, as an election compares it.
 *
 * <p>A copy notes an opening only after it has received it, so it may have more than its rank says.
 * That rest is its <em>tail</em>: WAL on a timeline that no noted opening explains. A tail can hold
 * acknowledged commits of a newer leader, or come from a promotion by hand. Numbers cannot tell the
 * two apart, so a candidate compares the WAL itself where that matters.
 *
 * @param name the member
 * @param position timeline and end of its WAL
 * @param epochs what it remembers; empty if its agent knows nothing of epochs
 * @param rank the newest opening that it is known to contain, and how far it has that leader's WAL
 */
public record Copy(NodeName name, Position position, Optional<Epochs> epochs, Position rank) {

  private static final String RANK = "rank";
  private static final String LEFT = "left";
  private static final Position NO_RANK = new Position(0, 0);

  /**
   * The own copy.
   *
   * @param history where each of its earlier timelines ended
   * @param sync the current document
   */
  public static Copy of(
      NodeName name,
      Position position,
      List<HistoryEntry> history,
      Epochs epochs,
      Optional<Sync> sync) {
    Position noted = epochs.joined().map(at -> rank(at, position, history)).orElse(NO_RANK);
    // The document's leader may have fallen after each of several promotions, before any note.
    boolean wroteIt =
        sync.filter(
                it ->
                    it.leader().equalsIgnoreCase(name.value())
                        && it.copyOf(name.value()).equals(epochs.copy()))
            .isPresent();
    Position rank =
        sync.flatMap(Sync::opening)
            .filter(at -> at.epoch() > noted.epoch() && forksAt(at.start(), position, history))
            .filter(
                at ->
                    wroteIt
                        || epochs.joined().isEmpty()
                        || noted.offset() + 1 == at.start().offset())
            .map(at -> new Position(at.epoch(), at.start().offset()))
            .or(() -> sync.filter(any -> wroteIt).flatMap(it -> reopened(it, epochs, position)))
            .orElse(noted);
    return new Copy(name, position, Optional.of(epochs), rank);
  }

  /** The rank of a leader that has opened again on its own timeline, and fell before the note. */
  private static Optional<Position> reopened(Sync sync, Epochs epochs, Position end) {
    Opening noted = epochs.joined().orElse(Opening.NONE);
    long elected = sync.epoch().flatMap(it -> it.elected()).map(Position::epoch).orElse(0L);
    return sync.opening()
        .filter(at -> at.epoch() > noted.epoch())
        .filter(at -> sync.epoch().orElseThrow().open() || at.epoch() == elected)
        .filter(at -> noted.start().epoch() == end.epoch())
        .filter(at -> noted.start().compareTo(at.start()) < 0 && at.start().compareTo(end) <= 0)
        .map(at -> new Position(at.epoch(), end.offset()));
  }

  /** Empty if the answer tells of no usable WAL. */
  public static Optional<Copy> of(PeerStatus peer, Position own) {
    Object tag = peer.signals().values().get(Signal.EPOCHS);
    Optional<Epochs> epochs = EpochsCodec.decode(tag);
    return peer.position()
        .filter(position -> Candidacy.tellsItsCopy(peer) && position.offset() > 0)
        .map(position -> Candidacy.comparable(position, own))
        .map(position -> new Copy(peer.name(), position, epochs, rank(tag)));
  }

  private static Position rank(Object tag) {
    return Json.asObject(tag).flatMap(t -> EpochsCodec.rank(t.get(RANK))).orElse(NO_RANK);
  }

  private static Position rank(Opening joined, Position position, List<HistoryEntry> history) {
    long timeline = joined.start().epoch();
    long end =
        position.epoch() == timeline
            ? position.offset()
            : history.stream()
                .filter(fork -> fork.epoch() == timeline)
                .mapToLong(HistoryEntry::offset)
                .findFirst()
                .orElse(0);
    return end >= joined.start().offset() ? new Position(joined.epoch(), end) : NO_RANK;
  }

  /** A copy that branches off where a leader did has all that this leader began with. */
  private static boolean forksAt(Position start, Position position, List<HistoryEntry> history) {
    for (int i = 0; i < history.size(); i++) {
      long next = i + 1 < history.size() ? history.get(i + 1).epoch() : position.epoch();
      if (next == start.epoch() && history.get(i).offset() + 1 == start.offset()) {
        return true;
      }
    }
    return false;
  }

  /** The value of {@link Signal#EPOCHS}. */
  public Map<String, Object> tag() {
    Map<String, Object> fields = EpochsCodec.encode(epochs.orElseThrow());
    fields.put(RANK, List.of(rank.epoch(), rank.offset()));
    return fields;
  }

  /** The document names this member, and no other copy under its name. */
  public boolean isListedIn(Sync sync) {
    return sync.lists(name) && epochs.map(own -> names(sync, name, own)).orElse(true);
  }

  public static boolean names(Sync sync, NodeName member, Epochs epochs) {
    String listed = sync.copyOf(member.value());
    return listed.isEmpty() || listed.equals(epochs.copy());
  }

  /** It confirms nothing more to the document's leader, whatever happens to its agent. */
  boolean hasClosed(Sync sync) {
    return epochs.filter(own -> own.closed() >= sync.number()).isPresent();
  }

  /** Both have a rank that this document gives a meaning. */
  boolean ranksWith(Copy other, Sync sync) {
    return sync.epoch().isPresent() && epochs.isPresent() && other.epochs.isPresent();
  }

  boolean outranks(Copy other, Sync sync) {
    return ranksWith(other, sync)
        ? rank.compareTo(other.rank) > 0
        : position.compareTo(other.position) > 0;
  }

  /** Both contain the same opening, and by the numbers this one has all of the other and more. */
  boolean extendsByLsn(Copy other) {
    return !other.hasTail()
        && rank.epoch() == other.rank.epoch()
        && rank.offset() > other.rank.offset();
  }

  /** The other copy may continue this one, with commits that were acknowledged. */
  boolean isBehind(Copy other, Sync sync) {
    boolean further = other.position.compareTo(position) > 0;
    return other.outranks(this, sync)
        || (further && other.position.epoch() == position.epoch())
        || (further && other.hasTail() && !isCurrent(sync));
  }

  /** The numbers alone prove that this copy has every acknowledged commit of the other one. */
  boolean covers(Copy other, Sync sync) {
    if (isBehind(other, sync) || !ranksWith(other, sync)) {
      return !isBehind(other, sync);
    }
    if (!other.hasTail()) {
      // A rank that only a fork suggests may be a twin's, and outranks no opening that was noted.
      return other.noted() <= noted();
    }
    // A copy that has left the newest timeline unnoted may have had more of it than this one.
    return isCurrent(sync)
        && (other.position.epoch() <= position.epoch()
            || other.epochs.orElseThrow().joined().equals(sync.opening()));
  }

  /**
   * This member has left the history that epochs order, and has then written a document that
   * follows no other, as when a standby cluster is promoted. The other's rank is from before that.
   * A former primary that is still on its own timeline has only missed the newer leader, and a copy
   * below the elected rank was restored.
   */
  boolean hasGivenUp(Copy other, Sync sync) {
    return hasTail()
        && sync.opening().isEmpty()
        && sync.epoch().flatMap(it -> it.elected()).filter(won -> won.compareTo(rank) > 0).isEmpty()
        && sync.leader().equalsIgnoreCase(name.value())
        && other.rank.epoch() < sync.number();
  }

  /** Both contain the same opening, and only this one has branched off since. */
  boolean hasLeftTimelineOf(Copy other) {
    return hasTail() && !other.hasTail() && rank.epoch() == other.rank.epoch();
  }

  /**
   * The other copy forks where the last leader did, and this one has gone on along the timeline
   * before. It has confirmed nothing to that leader, and nobody was told of its further WAL.
   */
  boolean hasMissedForkOf(Copy other, Sync sync) {
    Position end = fork().orElse(position);
    return (!hasTail() || fork().isPresent())
        && sync.epoch().orElseThrow().open()
        && sync.opening()
            .filter(at -> at.epoch() == other.rank.epoch() && noted() < at.epoch())
            .map(Opening::start)
            .filter(at -> end.epoch() < at.epoch() && end.offset() >= at.offset())
            .isPresent();
  }

  /**
   * This copy is beyond the other one, on a later timeline, and has not noted the newest opening.
   * Its rank then does not tell how much of the last leader's WAL it has, say from the archive.
   */
  boolean mayHavePassedUnnoted(Copy other, Sync sync) {
    return hasTail()
        && position.epoch() > other.position.epoch()
        && position.offset() > other.position.offset()
        && sync.opening().filter(newest -> noted() < newest.epoch()).isPresent()
        && !hasMissedForkOf(other, sync);
  }

  /**
   * The field of an answer that tells where this copy has left the last leader's timeline unnoted.
   */
  Map<String, Object> unnotedFork(List<HistoryEntry> history, Sync sync) {
    return sync.opening()
        .filter(newest -> noted() < newest.epoch())
        .flatMap(
            newest ->
                history.stream().filter(fork -> fork.epoch() == newest.start().epoch()).findFirst())
        .map(fork -> Map.<String, Object>of(LEFT, List.of(fork.epoch(), fork.offset())))
        .orElse(Map.of());
  }

  /**
   * This copy has all that the member has of the last leader's timeline. No leader wrote the rest.
   */
  boolean reachesUnnotedForkOf(PeerStatus member) {
    return unnotedForkOf(member)
        .filter(fork -> fork.epoch() == position.epoch() && fork.offset() <= position.offset())
        .isPresent();
  }

  /** Where the member has left the last leader's timeline, if it has not noted that opening. */
  static Optional<Position> unnotedForkOf(PeerStatus member) {
    return EpochsCodec.rank(member.signals().object(Signal.EPOCHS).get(LEFT));
  }

  /** Where this copy has left the timeline of the opening that it has noted. */
  Optional<Position> fork() {
    return epochs
        .flatMap(Epochs::joined)
        .filter(at -> at.epoch() == rank.epoch() && at.start().epoch() < position.epoch())
        .map(at -> new Position(at.start().epoch(), rank.offset()));
  }

  /**
   * Where this copy has left the last leader's timeline, if the other copy goes on under that
   * number and has never noted the leader's opening.
   */
  private Optional<Position> forkFromUnnoted(Copy other, Sync sync) {
    return fork()
        .filter(any -> forksBefore(other.position) && other.noted() < noted())
        .filter(any -> isOnStrangersTimeline(sync));
  }

  /**
   * Where the member has left the last leader's timeline number, if this copy goes on under it and
   * one of the two lacks that leader's note. No leader wrote the member's WAL after the fork.
   */
  Optional<Position> uncomparedForkOf(PeerStatus member, Sync sync) {
    long opened = sync.opening().orElse(Opening.NONE).start().epoch();
    return of(member, position)
        .flatMap(other -> other.forkFromUnnoted(this, sync))
        .or(
            () ->
                unnotedForkOf(member)
                    .filter(fork -> fork.epoch() == opened && sync.epoch().orElseThrow().open())
                    .filter(any -> reachesUnnotedForkOf(member)));
  }

  /** The comparison has shown that this copy has all that the member has of the last leader. */
  boolean agreesUpToForkOf(PeerStatus member, Sync sync, Optional<Fetched> result) {
    return uncomparedForkOf(member, sync)
        .flatMap(fork -> result.filter(it -> it.agreesUpTo(fork)))
        .isPresent();
  }

  /** This copy has left that timeline before that LSN. */
  boolean forksBefore(Position end) {
    return fork().filter(at -> at.epoch() == end.epoch() && at.offset() < end.offset()).isPresent();
  }

  /** Both have a tail, and the newest opening does not tell which of them a leader wrote. */
  boolean hasTailLike(Copy other, Sync sync) {
    long newest = sync.opening().map(Opening::epoch).orElse(0L);
    return hasTail()
        && other.hasTail()
        && (rank.epoch() == other.rank.epoch()
            || Math.max(rank.epoch(), other.rank.epoch()) < newest)
        && !(isOnStrangersTimeline(sync) && other.isOnStrangersTimeline(sync));
  }

  /** This copy has left the last leader's timeline, and no election has followed that leader. */
  private boolean isOnStrangersTimeline(Sync sync) {
    return fork().isPresent()
        && sync.epoch().orElseThrow().open()
        && sync.opening().equals(epochs.flatMap(Epochs::joined));
  }

  /**
   * A later leader has begun this copy's timeline a second time, at the same LSN. No rewind leads
   * from one twin to the other, so this copy has never confirmed anything on the other one.
   */
  boolean hasYoungerTwin(Sync sync) {
    Epochs own = epochs.orElseThrow();
    return !hasTail()
        && sync.opening()
            .filter(newest -> noted() < newest.epoch() && newest.epoch() <= own.seen())
            .flatMap(newest -> own.joined().filter(at -> at.start().equals(newest.start())))
            .isPresent();
  }

  long noted() {
    return epochs.flatMap(Epochs::joined).map(Opening::epoch).orElse(0L);
  }

  /**
   * This copy is on the history of the last leader that acknowledged commits. Until a new leader
   * has published its opening, its commits wait for all listed members.
   */
  boolean isCurrent(Sync sync) {
    return !hasTail()
        && sync.opening().filter(newest -> rank.epoch() >= newest.epoch()).isPresent()
        && (sync.epoch().orElseThrow().open() || isListedIn(sync));
  }

  /** It has WAL that its rank does not explain. */
  public boolean hasTail() {
    return rank.offset() != position.offset();
  }
}
