package io.matriarch.core.internal.sync;

import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.election.Copy;
import io.matriarch.core.internal.election.FailoverRequests;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.SyncMembers;
import io.matriarch.core.internal.state.SyncState;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Epochs.Opening;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.HistoryEntry;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.core.wire.SyncCodec;
import io.matriarch.core.wire.SyncCodec.Epoch;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** What the leader writes of epochs into the sync document, and what each copy notes of that. */
public final class EpochPlanner {
  private EpochPlanner() {}

  /**
   * The document without the standbys whose listed copies have been replaced. A new copy under the
   * same name is listed as any other replica is, once it has confirmed.
   */
  static Sync withoutReplaced(Situation s, Sync sync) {
    List<String> kept =
        sync.standbys().stream()
            .filter(
                name ->
                    sync.copyOf(name).isEmpty()
                        || published(s, name).isEmpty()
                        || published(s, name).equals(sync.copyOf(name)))
            .toList();
    return new Sync(sync.leader(), kept, sync.quorum(), sync.epoch());
  }

  /**
   * The confirmations under this name can be those of the copy in the member's record. A primary
   * may still show the connection of a machine that is gone.
   */
  static boolean hasStreamed(Situation s, String name) {
    return member(s, name)
        .filter(member -> member.epochs().filter(own -> own.joined().isEmpty()).isPresent())
        .map(member -> member.replicationState().equals(Optional.of("streaming")))
        .orElse(true);
  }

  /**
   * The next document, with an epoch above all that this node has heard of.
   *
   * @param before the document that it follows; members that stay listed keep their copies
   */
  static Sync stamped(Situation s, Optional<Sync> before, Sync next) {
    if (!s.state().capabilities().epochs()) {
      return new Sync(next.leader(), next.standbys(), next.quorum());
    }
    long number = s.state().sync().seenEpoch() + 1;
    SortedMap<String, String> copies = new TreeMap<>();
    for (String name : next.standbys()) {
      boolean stays =
          before.stream()
              .flatMap(sync -> Stream.concat(Stream.of(sync.leader()), sync.standbys().stream()))
              .anyMatch(name::equalsIgnoreCase);
      String listed = stays ? before.get().copyOf(name) : "";
      copies.put(name, listed.isEmpty() ? published(s, name) : listed);
    }
    copies.put(next.leader(), s.epochs().copy());
    boolean open = s.running(Role.PRIMARY) && s.position().isPresent();
    Optional<Opening> opening =
        open ? Optional.of(opening(s, before, number)) : before.flatMap(Sync::opening);
    return new Sync(
        next.leader(),
        next.standbys(),
        next.quorum(),
        Optional.of(
            new Epoch(
                number,
                opening,
                open,
                copies,
                open ? Optional.empty() : elected(s, before),
                open ? Optional.empty() : forced(s, before),
                open ? Optional.empty() : led(s, before))));
  }

  /**
   * The rank at the first write after the election. WAL that arrives later causes no other. A copy
   * with a tail has more than its rank says, and names none.
   */
  private static Optional<Position> elected(Situation s, Optional<Sync> before) {
    return unopened(s, before)
        .map(Epoch::elected)
        .orElseGet(() -> s.copy().filter(own -> !own.hasTail()).map(Copy::rank));
  }

  /**
   * The failover request is deleted soon, and its candidate may fall before it is promoted. The
   * next winner keeps the operator's choice if it has just the candidate's WAL.
   */
  private static Optional<Position> forced(Situation s, Optional<Sync> before) {
    Optional<Position> named = s.position().filter(any -> FailoverRequests.decidedFor(s, s.self()));
    return unopened(s, before)
        .flatMap(Epoch::forced)
        .filter(end -> named.isEmpty() || named.get().epoch() == end.epoch())
        .or(() -> named)
        .or(
            () ->
                before
                    .flatMap(Sync::epoch)
                    .flatMap(Epoch::forced)
                    .filter(end -> s.position().equals(Optional.of(end))));
  }

  /** The winner may fall before it is promoted, and its next agent has not seen it lead. */
  private static Optional<Position> led(Situation s, Optional<Sync> before) {
    return unopened(s, before)
        .flatMap(Epoch::led)
        .or(
            () ->
                s.position()
                    .filter(any -> s.running(Role.REPLICA) && SyncMembers.ledUnopenedTimeline(s)));
  }

  private static Optional<Epoch> unopened(Situation s, Optional<Sync> before) {
    return before
        .filter(sync -> sync.leader().equalsIgnoreCase(s.self().value()))
        .flatMap(Sync::epoch)
        .filter(epoch -> !epoch.open());
  }

  /** This leader's document needs a new epoch, though its standbys stay the same. */
  static boolean isOutdated(Situation s, Sync sync) {
    Optional<Epoch> next = stamped(s, Optional.of(sync), sync).epoch();
    return next.isPresent()
        && (sync.epoch().isEmpty()
            || !sync.epoch().get().equals(numbered(next.get(), sync.number()))
            || remembered(s).anyMatch(epochs -> epochs.closed() >= sync.number()));
  }

  private static Epoch numbered(Epoch epoch, long number) {
    return new Epoch(
        number,
        epoch.opening(),
        epoch.open(),
        epoch.copies(),
        epoch.elected(),
        epoch.forced(),
        epoch.led());
  }

  /** A promotion opens at its fork. A primary that was not promoted opens where it is now. */
  private static Opening opening(Situation s, Optional<Sync> before, long number) {
    Position own = s.position().orElseThrow();
    Optional<Epoch> mine =
        before
            .filter(sync -> sync.leader().equalsIgnoreCase(s.self().value()))
            .flatMap(Sync::epoch);
    List<HistoryEntry> history = s.report().orElseThrow().history();
    if (mine.or(() -> vanished(s)).filter(epoch -> !epoch.open()).isPresent()
        && !history.isEmpty()) {
      long fork = history.get(history.size() - 1).offset();
      return new Opening(number, new Position(own.epoch(), fork + 1));
    }
    long highest =
        remembered(s).flatMap(e -> e.joined().stream()).mapToLong(Opening::epoch).max().orElse(0);
    return mine.filter(Epoch::open)
        .flatMap(Epoch::opening)
        .filter(kept -> kept.start().epoch() == own.epoch() && kept.epoch() >= highest)
        .orElse(new Opening(number, own));
  }

  /** The epoch that this node wrote last, if its document was deleted while the mode stayed on. */
  private static Optional<Epoch> vanished(Situation s) {
    SyncState own = s.state().sync();
    return own.written()
        .filter(any -> s.view().orElseThrow().sync().isEmpty())
        .filter(any -> own.promoted() && !own.continuity().asynchronous())
        .flatMap(SyncCodec::decode)
        .flatMap(Sync::epoch)
        .filter(epoch -> epoch.number() == own.seenEpoch());
  }

  /**
   * {@return what this node's copy is to remember, if it does not yet} Nothing waits for that: a
   * copy that has noted too little is compared by its WAL.
   */
  public static Optional<Epochs> toRemember(Situation s) {
    if (!s.state().capabilities().epochs()
        || s.state().config().synchronous().mode() == Mode.OFF
        || s.report().filter(r -> r.running() == RunPhase.RUNNING && !r.spoiled()).isEmpty()
        || !s.dataOfThisCluster()) {
      return Optional.empty();
    }
    Epochs own = s.epochs();
    Epochs told =
        new Epochs(
            own.copy(),
            Math.max(own.seen(), s.state().sync().seenEpoch()),
            own.closed(),
            joined(s).or(() -> leftBehind(s)).or(own::joined));
    return Optional.of(told).filter(any -> own.copy().isEmpty() || !own.and(told).equals(own));
  }

  /**
   * A replica notes an opening only if the store called its source a primary after the stream was
   * seen. A restored leader returns as a replica, and may serve a twin from the archive.
   */
  public static boolean needsNewerView(Situation s, Epochs note) {
    return s.running(Role.REPLICA)
        && joined(s).isPresent()
        && !note.joined().equals(s.epochs().joined())
        && s.view().orElseThrow().sentAt().isBefore(s.state().resource().askedAt());
  }

  /**
   * This copy is more than one timeline beyond the opening that it has noted. Its fork no longer
   * shows its rank, so the note must not be put off.
   */
  public static boolean hasSkippedOpening(Situation s) {
    long timeline = s.position().map(Position::epoch).orElse(0L);
    return s.epochs().joined().filter(at -> at.start().epoch() + 1 < timeline).isPresent();
  }

  /** The document's opening, if this copy is its leader's or has that leader's WAL beyond it. */
  private static Optional<Opening> joined(Situation s) {
    Sync sync = s.epoch().filter(it -> it.epoch().orElseThrow().open()).orElse(null);
    if (sync == null || s.position().isEmpty()) {
      return Optional.empty();
    }
    Position own = s.position().get();
    ResourceReport report = s.report().orElseThrow();
    boolean onItsHistory =
        report.role() == Role.PRIMARY
            ? s.lease().isPresent() && sync.leader().equalsIgnoreCase(s.self().value())
            : report.streaming()
                && s.source().isPresent()
                && report.sourceAddress().equals(s.source().map(ReplicationSource::address))
                && s.isInLineWith(s.otherLeader().orElseThrow());
    return sync.opening()
        .filter(at -> at.start().epoch() == own.epoch() && at.start().offset() <= own.offset())
        .filter(any -> onItsHistory || SyncMembers.openedWithoutNote(s));
  }

  /**
   * An unlisted copy that has missed a promotion proves nothing. While nobody leads it leaves its
   * epoch, so that it may take the newer timeline from an archive.
   */
  private static Optional<Opening> leftBehind(Situation s) {
    return s.epoch()
        .filter(sync -> s.leader().isEmpty() && s.running(Role.REPLICA) && !sync.lists(s.self()))
        .flatMap(Sync::opening)
        .filter(
            newest -> s.position().filter(own -> own.epoch() < newest.start().epoch()).isPresent())
        .map(any -> Opening.NONE);
  }

  private static Stream<Epochs> remembered(Situation s) {
    return Stream.concat(
        Stream.of(s.epochs()),
        s.view().orElseThrow().members().values().stream()
            .flatMap(member -> member.epochs().stream()));
  }

  private static String published(Situation s, String name) {
    return member(s, name).flatMap(MemberRecord::epochs).map(Epochs::copy).orElse("");
  }

  private static Optional<MemberRecord> member(Situation s, String name) {
    return s.view().orElseThrow().members().values().stream()
        .filter(member -> member.name().value().equalsIgnoreCase(name))
        .findFirst();
  }
}
