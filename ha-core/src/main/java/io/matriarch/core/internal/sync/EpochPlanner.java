package io.matriarch.core.internal.sync;

import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.election.CandidateData;
import io.matriarch.core.internal.election.EarlyStream;
import io.matriarch.core.internal.election.RenamedLeader;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.Timeline;
import io.matriarch.core.internal.state.SyncState;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Epochs.Opening;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.core.wire.SyncCodec.Epoch;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Computes the epoch data that the leader writes into the sync document, and the epoch data that
 * each member records in its data directory.
 */
public final class EpochPlanner {
  /**
   * Limits the size of the document. A resource that cannot stamp its timelines adds one adopted
   * timeline with each promotion.
   */
  private static final int MOST_ADOPTED = 4;

  private EpochPlanner() {}

  /**
   * Returns the document without the standbys whose data directory has been replaced since it was
   * listed. The new copy may lack commits, so it is listed again only after it has confirmed them.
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
   * Whether the confirmations under this name can come from the copy in the member's record. The
   * primary may still show the connection of a machine that is gone, and a new copy with the same
   * name must not get credit for that machine's confirmations.
   */
  static boolean hasStreamed(Situation s, String name) {
    return member(s, name)
        .filter(member -> member.epochs().filter(own -> own.joined().isEmpty()).isPresent())
        .map(member -> member.replicationState().equals(Optional.of("streaming")))
        .orElse(true);
  }

  /**
   * Whether this member has yet to publish its copy ID. Failovers are slower until the document
   * contains that ID.
   */
  static boolean isUnnamed(Situation s, String name) {
    return member(s, name)
        .flatMap(MemberRecord::epochs)
        .filter(own -> own.copy().isEmpty())
        .isPresent();
  }

  /**
   * Returns the next document, with an epoch above every epoch that this node has seen.
   *
   * @param before the previous document; members that stay listed keep their copy IDs
   */
  static Sync numbered(Situation s, Optional<Sync> before, Sync next) {
    if (!s.state().capabilities().epochs()) {
      return new Sync(next.leader(), next.standbys(), next.quorum());
    }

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
    return new Sync(
        next.leader(), next.standbys(), next.quorum(), Optional.of(epoch(s, before, copies)));
  }

  /**
   * Builds the next epoch. A primary adopts its timeline if the timeline has no rank. If no
   * election connects the previous document with this leader, a new series begins, which makes all
   * other timelines foreign.
   */
  private static Epoch epoch(Situation s, Optional<Sync> before, SortedMap<String, String> copies) {
    long number = s.state().sync().seenEpoch() + 1;
    boolean primary = s.running(Role.PRIMARY);
    Optional<Timeline> own = s.copy().flatMap(CandidateData::timeline);
    Epoch last =
        before
            .filter(sync -> !primary || sync.leader().equalsIgnoreCase(s.self().value()))
            .flatMap(Sync::epoch)
            .filter(epoch -> !epoch.series().isEmpty())
            .orElse(null);
    if (last == null) {
      // The adopted timeline gets the first new epoch. The document gets the second one, so that a
      // promotion can stamp a higher rank.
      return own.isEmpty() || s.epochs().copy().isEmpty()
          ? new Epoch(number, copies, "", Map.of())
          : new Epoch(
              number + 1,
              copies,
              s.epochs().copy() + "-" + number,
              Map.of(own.get().name(), number));
    }
    Map<String, Long> adopted = new TreeMap<>(last.adopted());
    own.filter(it -> primary && it.isForeign(before.get()))
        .ifPresent(it -> adopted.put(it.name(), number));
    if (adopted.size() > MOST_ADOPTED) {
      adopted.values().remove(Collections.min(adopted.values()));
    }
    return new Epoch(number, copies, last.series(), adopted).withEnd(EarlyStream.end(s));
  }

  /**
   * Whether an election could order all listed members by rank. Before a promotion, the same must
   * hold for the members that the winner wants to list.
   */
  static boolean ranksAll(Situation s, Sync sync, Collection<String> wanted) {
    return sync.epoch()
        .filter(epoch -> !epoch.copies().containsValue(""))
        .filter(
            epoch ->
                s.running(Role.PRIMARY)
                    || (!epoch.series().isEmpty()
                        && wanted.stream().noneMatch(name -> published(s, name).isEmpty())))
        .isPresent();
  }

  /** Whether this leader must write a new epoch although its standbys stay the same. */
  static boolean isOutdated(Situation s, Sync sync) {
    Epoch next = numbered(s, Optional.of(sync), sync).epoch().orElse(null);
    if (next == null) {
      return false;
    }
    // Two promotions with the same epoch would create two timelines with the same rank.
    boolean spent =
        s.running(Role.REPLICA)
            && s.copy().flatMap(own -> own.rank(sync)).orElse(0L) >= sync.number();
    return spent
        || RenamedLeader.formerName(s).isPresent()
        || sync.epoch().isEmpty()
        || !sync.epoch()
            .equals(
                sync.epoch()
                    .map(
                        last ->
                            new Epoch(last.number(), next.copies(), next.series(), next.adopted())
                                .withEnd(last.end())))
        || remembered(s).anyMatch(epochs -> epochs.closed() >= sync.number());
  }

  /**
   * {@return the epoch data that this node should record in its data directory, or empty if the
   * record is current} No decision waits for that write.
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

  /** Returns the rank of this node's timeline, once the node writes or streams that timeline. */
  private static Optional<Opening> joined(Situation s) {
    boolean takesPart =
        s.running(Role.PRIMARY) ? s.lease().isPresent() : s.report().orElseThrow().streaming();
    return s.copy()
        .flatMap(CandidateData::timeline)
        .filter(any -> takesPart)
        .flatMap(
            own ->
                s.epoch()
                    .flatMap(own::rank)
                    .map(rank -> new Opening(rank, new Position(own.number(), own.fork() + 1))));
  }

  /**
   * Tells an unlisted replica that has missed a promotion to forget the rank that it has joined.
   * Such a replica proves nothing in an election. While there is no leader, forgetting the rank
   * allows the replica to fetch the newer timeline from the archive.
   */
  private static Optional<Opening> leftBehind(Situation s) {
    return s.epoch()
        .filter(sync -> s.leader().isEmpty() && s.running(Role.REPLICA) && !sync.lists(s.self()))
        .filter(any -> s.position().filter(own -> own.epoch() < s.clusterTimeline()).isPresent())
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
    return Stream.concat(
            s.view().orElseThrow().members().values().stream(),
            s.state().sync().unattended().values().stream().map(SyncState.Unattended::last))
        .filter(member -> member.name().value().equalsIgnoreCase(name))
        .findFirst();
  }
}
