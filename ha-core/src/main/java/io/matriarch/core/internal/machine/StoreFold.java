package io.matriarch.core.internal.machine;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.StandbyCluster;
import io.matriarch.core.internal.election.ContinuityTracker;
import io.matriarch.core.internal.election.PausedPrimaryGuard;
import io.matriarch.core.internal.event.Failure;
import io.matriarch.core.internal.event.StoreEvent;
import io.matriarch.core.internal.state.Creation;
import io.matriarch.core.internal.state.InFlight;
import io.matriarch.core.internal.state.LeadershipState.Deposed;
import io.matriarch.core.internal.state.LeaseState;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.internal.state.StoreState;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.settings.LastGoodConfig;
import io.matriarch.core.store.WriteResult;
import io.matriarch.core.wire.PeerLeaseCodec.PeerLease;
import io.matriarch.core.wire.SyncCodec;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Takes in what the store lane brings. */
final class StoreFold {

  /** How long members get to write their keys again when the store is back. */
  private static final Duration ANNOUNCING = Duration.ofSeconds(5);

  private StoreFold() {}

  static void fold(Draft draft, StoreEvent event, LeaseManager leases) {
    CommandHandlers.written(draft, event);
    if (event instanceof StoreEvent.Hint) {
      draft.storeDirty();
    } else if (event instanceof StoreEvent.Read read) {
      if (awaited(draft.store.reading(), read.id())) {
        if (hasOlderConfig(draft, read.view())) {
          draft.store = draft.store.failed("it answered with an older configuration", draft.now);
        } else {
          seen(draft, read.view(), leases);
        }
      }
    } else if (event instanceof StoreEvent.ReadFailed failed) {
      if (awaited(draft.store.reading(), failed.id())) {
        StoreCalls.readFailed(draft);
        draft.store = draft.store.failed(failed.failure().message(), draft.now);
      }
    } else if (event instanceof StoreEvent.Written written) {
      if (written.id() == draft.sync.openWrite()
          && written.result() instanceof WriteResult.Applied) {
        draft.sync = draft.sync.withOpenWrite(0);
      }
      if (awaited(writing(draft), written.id())) {
        StoreCalls.writeAnswered(draft);
        written(draft, written.result());
      }
    } else if (event instanceof StoreEvent.WriteFailed failed
        && awaited(writing(draft), failed.id())) {
      StoreCalls.writeFailed(draft);
      // A read at once would be followed by the same write, and so on without a pause.
      boolean rejected = failed.failure().knowledge() == Failure.Knowledge.REJECTED;
      draft.store =
          rejected
              ? draft.store.writeEnded(draft.now).withReadAt(draft.store.readAt())
              : draft.store.writeFailed(draft.now);
      draft.maintenance = draft.maintenance.announced(Optional.empty(), draft.now);
      if (failed.failure().unknown()) {
        draft.storeDirty();
      }
    }
  }

  private static boolean awaited(Optional<InFlight> request, long id) {
    return request.filter(r -> r.id() == id).isPresent();
  }

  /**
   * Such a read would rewind a site that was just promoted, promote one that was demoted, or let a
   * primary acknowledge commits without its listed standbys. A harmless one is refused too, because
   * the next lagging read would look newer than it.
   */
  private static boolean hasOlderConfig(Draft draft, ClusterView view) {
    return draft
        .store
        .view()
        .filter(last -> draft.now.isBefore(last.sentAt().plus(StoreState.LONGEST_LAG)))
        .filter(last -> !last.config().equals(view.config()))
        .filter(last -> ContinuityTracker.isOlder(view.config(), last.config()))
        .isPresent();
  }

  private static boolean lacksStandby(ClusterView view, NodeName self) {
    return view.sync().map(Versioned::value).flatMap(SyncCodec::decode).stream()
        .flatMap(sync -> sync.standbys().stream())
        .anyMatch(
            name ->
                !name.equalsIgnoreCase(self.value())
                    && view.members().keySet().stream()
                        .map(NodeName::value)
                        .noneMatch(name::equalsIgnoreCase));
  }

  private static void seen(Draft draft, ClusterView view, LeaseManager leases) {
    if (draft.sync.mark().isPresent() && showsNewCopy(draft.store.view().orElse(view), view)) {
      // The former copy may have confirmed commits beyond the mark, unseen.
      draft.sync = draft.sync.withMark(Optional.empty()).withOrderedAt(draft.now);
      draft.resourceDirty();
    }
    if (draft.store.view().isEmpty()
        && (draft.store.failure().isPresent() || lacksStandby(view, draft.settings.name()))) {
      draft.isolation = draft.isolation.withMembersKnownAt(draft.now.plus(ANNOUNCING));
    }

    draft.store.view().ifPresent(last -> draft.sync = draft.sync.read(last, view, draft.now));
    Optional<PeerLease> before = draft.store.documents().peerLease();
    draft.store = draft.store.seen(view, draft.now, draft.wallClock);
    Optional<PeerLease> peerLease = draft.store.documents().peerLease();
    if (!peerLease.equals(before) && !peerLease.map(PeerLease::takenOverBy).orElse("").isEmpty()) {
      Deposed deposed =
          new Deposed(peerLease.get().leader(), draft.now.plus(StoreState.LONGEST_LAG));
      draft.leadership = draft.leadership.withDeposed(Optional.of(deposed));
    }
    draft.leader = draft.leader.seen(view, draft.now);
    draft
        .store
        .documents()
        .sync()
        .ifPresent(sync -> draft.sync = draft.sync.heardOf(sync.number()));
    for (MemberRecord member : view.members().values()) {
      member.epochs().ifPresent(epochs -> draft.sync = draft.sync.heardOf(epochs.seen()));
    }
    readConfig(draft, view);
    if (view.failover().isEmpty()) {
      draft.switchover = draft.switchover.withAnsweredRequest(Optional.empty());
    }
    draft.bootstrap =
        draft.bootstrap.withCreation(
            draft.bootstrap.creation().map(creation -> creation.seenIn(view)));
    draft.promises = draft.promises.withMissingSince(missingSince(draft, view));
    leases.seen(draft, view);
    DetachManager.seen(draft, view);
    view.leader()
        .ifPresent(
            leader -> draft.leadership = draft.leadership.sawLeader(leader.term(), draft.now));
    draft.leadership =
        draft.leadership.withWitnesses(ContinuityTracker.others(draft.situation(), view));
    // An expired record stays in some stores, and must not make an election forget members.
    if (draft.situation().leader().isPresent()) {
      draft.leadership =
          draft
              .leadership
              .withLastViewWithLeader(Optional.of(view))
              .withPausedLeader(
                  PausedPrimaryGuard.pausedLeader(draft.leadership.pausedLeader(), view));
      Optional<NodeName> primary =
          view.leader()
              .flatMap(leader -> view.member(leader.holder()))
              .filter(member -> member.role() == Role.PRIMARY)
              .map(MemberRecord::name);
      if (primary.isPresent() && view.sentAt().hasReached(draft.promises.readsCountAt())) {
        draft.promises =
            draft.promises.sawPrimary(
                primary.get(), view.leader().orElseThrow().term(), view.sentAt());
        if (peerLease
            .filter(it -> it.writtenBy(primary.get()) && !it.voters().isEmpty())
            .isPresent()) {
          draft.promises = draft.promises.withLastPeerLease(peerLease.map(PeerLease::id));
        }
      }
    }
  }

  private static boolean showsNewCopy(ClusterView before, ClusterView view) {
    return view.members().values().stream()
        .anyMatch(
            member ->
                !copy(Optional.of(member)).isEmpty()
                    && !copy(Optional.of(member)).equals(copy(before.member(member.name()))));
  }

  private static String copy(Optional<MemberRecord> member) {
    return member.flatMap(MemberRecord::epochs).map(Epochs::copy).orElse("");
  }

  private static SortedMap<NodeName, MonoTime> missingSince(Draft draft, ClusterView view) {
    SortedMap<NodeName, MonoTime> missing = new TreeMap<>();
    for (NodeName name : draft.store.documents().failsafe().keySet()) {
      if (!view.members().containsKey(name)) {
        missing.put(name, draft.promises.missingSince().getOrDefault(name, draft.now));
      }
    }
    return missing;
  }

  private static void readConfig(Draft draft, ClusterView view) {
    Optional<StandbyCluster> followed = draft.config.standbyCluster();
    boolean wasPaused = draft.config.paused();
    boolean wasFailsafe = draft.config.failsafeMode();
    Duration ttl = draft.config.timing().ttl();
    draft.promises = draft.promises.hadTtl(ttl);
    String text =
        view.config()
            .map(Versioned::value)
            .filter(any -> draft.store.documents().configUsable())
            .orElse(draft.config.text());
    // The value that stands in for an unusable one depends on the other members too.
    boolean keeps =
        draft.store.documents().configUsable() && !LastGoodConfig.unusable(draft.config).isEmpty();
    if (keeps || !text.equals(draft.config.text()) || view.isMixed() != draft.config.mixed()) {
      ClusterConfig read =
          LastGoodConfig.of(text, view, draft.settings.name(), draft.config.text());
      draft.config =
          draft.election.map(policy -> policy.over(read)).orElse(draft.capabilities.over(read));
    }
    if (draft.config.timing().ttl().compareTo(ttl) > 0) {
      // The member record has the former lifetime, and would expire before its next renewal.
      draft.maintenance = draft.maintenance.withAnnounced(Optional.empty());
    }
    if (draft.capabilities.standbyCluster() && !followed.equals(draft.config.standbyCluster())) {
      // The same leader goes on with another history.
      draft.resource = draft.resource.judged(Optional.empty());
    }
    if (wasFailsafe && !draft.config.failsafeMode()) {
      draft.promises = draft.promises.withFailsafeOffAt(draft.now);
    }
    if (wasPaused && !draft.config.paused()) {
      // A primary that went on without the lock gets the time to take it up again.
      draft.leadership =
          draft.leadership.withAdoptedUntil(draft.now.plus(NodeState.ADOPTION_WINDOW));
      draft.lease =
          draft.lease instanceof LeaseState.None none
              ? new LeaseState.None(none.noClaimBefore(), Optional.empty())
              : draft.lease;
    }
  }

  /** A conflict means that what we thought of the store is wrong. */
  private static void written(Draft draft, WriteResult result) {
    Optional<Creation> won =
        draft
            .store
            .writing()
            .filter(any -> result instanceof WriteResult.Applied)
            .flatMap(writing -> creation(writing, draft.now));
    draft.store = draft.store.writeEnded(draft.now);
    draft.bootstrap = draft.bootstrap.withCreation(won.or(draft.bootstrap::creation));
    if (won.isPresent() || result instanceof WriteResult.Conflict) {
      draft.storeDirty();
    }
  }

  private static Optional<Creation> creation(StoreState.Writing writing, MonoTime now) {
    return switch (writing.purpose()) {
      case CREATION_CLAIM -> Optional.of(Creation.won(now));
      case CREATION_TAKE_OVER ->
          writing.abandoned().map(replaced -> Creation.takenOver(now, replaced));
      case ANNOUNCEMENT, DOCUMENT -> Optional.empty();
    };
  }

  private static Optional<InFlight> writing(Draft draft) {
    return draft.store.writing().map(StoreState.Writing::request);
  }
}
