package io.matriarch.core.internal.sync;

import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.election.EpochClosing;
import io.matriarch.core.internal.election.FailoverRequests;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.SyncMembers;
import io.matriarch.core.internal.state.LeaseState;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.internal.state.StandbyProgress;
import io.matriarch.core.internal.state.StoreState;
import io.matriarch.core.internal.state.SyncState;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.resource.Confirmations;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.core.store.Expected;
import io.matriarch.core.wire.SyncCodec;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Predicate;

/**
 * Plans the next step of synchronous replication on this node. Each step is safe by itself. After a
 * step, the caller reads the store and the server again, and asks for the next step.
 */
public final class SyncPlanner {
  /** How long after a promotion commits wait for replicas that do not stream yet. */
  public static final Duration GRACE = Standbys.GRACE;

  private SyncPlanner() {}

  /**
   * {@return the step to take now, or empty if nothing needs to change or the leader must wait for
   * a replica}
   */
  public static Optional<SyncStep> next(Situation s) {
    Optional<Confirmations> seen = confirmations(s);
    if (seen.isEmpty() || s.view().isEmpty()) {
      return Optional.empty();
    }
    if (s.state().config().synchronous().mode() == Mode.OFF) {
      if (s.running(Role.PRIMARY) && s.lease().isEmpty()) {
        // A primary without a lease may have been replaced. Removing its setting would acknowledge
        // the commits that are waiting, and the new primary lacks those.
        return Optional.empty();
      }
      return s.lease().isPresent() && s.state().store().documents().sync().isPresent()
          ? Optional.of(put(s, Optional.empty()))
          : seen.get()
              .standbys()
              .filter(any -> !mayHaveMissedMode(s))
              .map(any -> new SyncStep.Order(Optional.empty()));
    }
    if (s.lease().isPresent()) {
      return leading(s, seen.get());
    }
    return s.running(Role.REPLICA) ? following(s, seen.get()) : Optional.empty();
  }

  /**
   * Whether synchronous mode may be on although this process has read that it is off. The first
   * reads of a new process can lag, and show the time before the mode was turned on. The primary
   * keeps waiting for its standbys until a lagging read is ruled out, or until this process has
   * removed the sync document itself.
   */
  public static boolean mayHaveMissedMode(Situation s) {
    SyncState own = s.state().sync();
    MonoTime read = s.view().map(ClusterView::sentAt).orElse(MonoTime.MAX);
    return s.state().config().synchronous().mode() == Mode.OFF
        && confirmations(s).filter(seen -> awaited(seen).count() > 0).isPresent()
        && own.openWrite() != 0
        && !own.promoted()
        && own.openedAt()
            .filter(since -> read.isBefore(since.plus(StoreState.LONGEST_LAG)))
            .isPresent();
  }

  /**
   * Plans the setting of a replica, which takes effect when the replica is promoted. A setting left
   * over from a time as primary, or from a clone, must not survive until then.
   *
   * <p>A replica that is listed, has no leader, or is named in a switchover prepares the setting
   * for its own promotion, which saves time later. A listed replica, and every replica in strict
   * mode, always has a setting that waits for some standby, because PostgreSQL can be slow to turn
   * waiting on.
   */
  private static Optional<SyncStep> following(Situation s, Confirmations seen) {
    boolean named = FailoverRequests.namesMe(s);
    // A promotion that an earlier agent process started must keep the setting that matches its
    // document.
    if ((!named && isTurningToNewLeader(s)) || s.report().orElseThrow().promoting()) {
      return Optional.empty();
    }
    // In a pause, a promotion is still possible if the lock names this node, because an earlier
    // agent process may have started one.
    boolean mayBePromoted =
        !s.state().config().paused() || (s.leader().isPresent() && s.otherLeader().isEmpty());
    boolean listed = mayBePromoted && s.sync().filter(sync -> sync.lists(s.self())).isPresent();
    SyncStandbys idle =
        s.state().config().synchronous().strict() || listed
            ? new SyncStandbys(false, 1, SyncStandbys.NONE.names())
            : SyncStandbys.NONE;
    return order(
        seen,
        s.sync()
            .filter(
                sync ->
                    s.leader().isEmpty()
                        ? s.eligibility().yes()
                        : named || (listed && sync.epoch().isPresent()))
            .map(sync -> set(s, sync, seen).opening())
            .orElse(idle));
  }

  /**
   * Whether this replica is about to connect to a new leader. That leader's commits wait for the
   * connection, and a reload of the setting would delay it.
   */
  private static boolean isTurningToNewLeader(Situation s) {
    return s.otherLeader().isPresent()
        && !s.state().config().paused()
        && !s.state().config().synchronous().strict()
        && s.report().filter(ResourceReport::streaming).isEmpty();
  }

  private static Optional<SyncStep> leading(Situation s, Confirmations seen) {
    boolean primary = s.running(Role.PRIMARY);
    if (primary ? SyncMembers.superseded(s) : SyncMembers.excluded(s) || EpochClosing.isDue(s)) {
      return Optional.empty();
    }
    if (s.sync().isEmpty()) {
      return Optional.of(change(s, Optional.empty(), new Sync(s.self().value(), List.of(), 0)));
    }
    Sync listed = primary ? EpochPlanner.withoutReplaced(s, s.sync().get()) : s.sync().get();
    SyncSet set = set(s, listed, seen);
    SyncSet.Write write = (primary ? set.next() : set.beforePromotion()).orElse(null);
    if (write instanceof SyncSet.Document document) {
      return Optional.of(change(s, Optional.of(listed), document.sync()));
    }
    if (!listed.equals(s.sync().get()) || EpochPlanner.isOutdated(s, listed)) {
      return Optional.of(change(s, Optional.of(listed), listed));
    }
    if ((write != null || !primary) && !documentIsCertain(s)) {
      // A replica needs a new epoch here, because an earlier agent process may already have stamped
      // a timeline with the current one.
      return Optional.of(primary ? put(s, s.sync()) : change(s, Optional.of(listed), listed));
    }
    // Send the setting even if it is unchanged, so that a resource which still uses its own
    // configuration switches to the agent's.
    return order(
        seen, write instanceof SyncSet.Setting setting ? setting.standbys() : awaited(seen));
  }

  /**
   * Whether the document that was read is certain to be the current one. A read can lag, and a
   * write without an answer can still be applied. In both cases the real document could list a
   * replica that commits no longer wait for. A successful write over the version that was read
   * rules out both.
   */
  private static boolean documentIsCertain(Situation s) {
    return s.state().sync().openWrite() == 0
        && s.state().sync().written().flatMap(SyncCodec::decode).equals(s.sync());
  }

  private static Optional<SyncStep> order(Confirmations seen, SyncStandbys standbys) {
    return seen.standbys().isPresent() && awaited(seen).equals(standbys)
        ? Optional.empty()
        : Optional.of(new SyncStep.Order(Optional.of(standbys)));
  }

  /**
   * {@return whether this node may start accepting writes} The document must name this node as the
   * leader, and the server's setting must wait for the required standbys.
   */
  public static boolean mayOpen(Situation s) {
    if (!s.state().capabilities().synchronous()) {
      return true;
    }
    if (s.state().config().synchronous().mode() == Mode.OFF) {
      // A leftover document would list standbys that lack the new commits, and an election would
      // trust it if the mode were turned on again.
      return s.state().store().documents().sync().isEmpty();
    }
    return confirmations(s).isPresent()
        && s.sync().filter(sync -> sync.leader().equalsIgnoreCase(s.self().value())).isPresent()
        && seesOwnSteps(s.state())
        && next(s).isEmpty();
  }

  /**
   * {@return whether the latest view of the store and the latest report on the server both reflect
   * the previous step}
   */
  public static boolean seesOwnSteps(NodeState state) {
    return state.store().showsOwnWrites()
        && state.sync().ordering().isEmpty()
        && !state.resource().askedAt().isBefore(state.sync().orderedAt());
  }

  /**
   * {@return whether this replica has claimed the lock, and has neither read nor written the store
   * since} The replica can write its document without reading the store first, because the write
   * replaces only the version under which the votes were counted. A takeover that only an
   * operator's request allows does need a new read, because the operator may have withdrawn the
   * request.
   */
  public static boolean isWinning(Situation s) {
    StoreState store = s.state().store();
    return (s.lease().isPresent() || s.state().lease() instanceof LeaseState.Claiming)
        && s.epoch().isPresent()
        && s.running(Role.REPLICA)
        && s.leader().isEmpty()
        && store.showsOwnWrites()
        && !s.state().config().paused()
        && !FailoverRequests.decidedFor(s, s.self());
  }

  /**
   * {@return whether the leader is waiting for a replica to confirm the mark} No event reports that
   * confirmation, so the caller must poll the server.
   */
  public static boolean awaits(Situation s) {
    return s.lease().isPresent()
        && s.running(Role.PRIMARY)
        && confirmations(s)
            .filter(
                seen ->
                    awaited(seen).names().stream()
                        .filter(
                            name -> seen.confirmed().containsKey(name) || Standbys.inGrace(s, name))
                        .anyMatch(name -> !s.state().sync().reachedMark(name, seen)))
            .isPresent();
  }

  /** {@return whether this node is a new leader whose first commits are about to be confirmed} */
  public static boolean isOpening(Situation s) {
    return isOrdering(s) || (s.lease().isPresent() && Standbys.inGrace(s) && awaits(s));
  }

  /**
   * {@return whether this node leads, and its promotion or a change of its setting is in progress}
   */
  public static boolean isOrdering(Situation s) {
    return s.lease().isPresent()
        && (s.running(Role.REPLICA) || s.state().sync().ordering().isPresent());
  }

  /**
   * {@return whether the leader has fewer usable standbys than it wants, and could get more} No
   * event reports that a replica has connected, so the caller must poll the server.
   */
  public static boolean lacksSome(Situation s) {
    SynchronousReplication wanted = s.state().config().synchronous();
    return wanted.mode() != Mode.OFF
        && s.lease().isPresent()
        && s.running(Role.PRIMARY)
        && s.view()
            .filter(view -> wanted.strict() || view.members().size() > wanted.standbys())
            .isPresent()
        && confirmations(s)
            .filter(
                seen ->
                    those(awaited(seen).names(), name -> s.state().sync().reachedMark(name, seen))
                                .size()
                            < wanted.standbys()
                        || Standbys.standsIn(s, seen)
                        || awaited(seen).names().stream()
                            .anyMatch(
                                name ->
                                    !EpochPlanner.hasStreamed(s, name)
                                        || EpochPlanner.isUnnamed(s, name)))
            .isPresent();
  }

  /** {@return when to inspect the server again because stalled standbys could be dropped} */
  public static MonoTime stuckLookDue(Situation s) {
    Confirmations seen = confirmations(s).filter(any -> s.lease().isPresent()).orElse(null);
    int wanted = s.state().config().synchronous().standbys();
    boolean strict = s.state().config().synchronous().strict();
    if (seen == null
        || (strict && seen.confirmed().size() <= Math.min(wanted, awaited(seen).count()))) {
      return MonoTime.MAX;
    }
    StandbyProgress progress = s.state().sync().progress();
    return those(awaited(seen).names(), name -> seen.confirmed().containsKey(name)).stream()
        .map(name -> progress.lookDue(name, s.state().resource().endedAt()))
        .reduce(LastStandby.lookDue(s, seen), MonoTime::earlier);
  }

  /** {@return why no commit is acknowledged, if strict mode is on and too few standbys stream} */
  public static Optional<String> blocked(Situation s) {
    return confirmations(s)
        .filter(
            seen ->
                s.running(Role.PRIMARY)
                    && s.state().config().synchronous().strict()
                    && s.state().config().synchronous().mode() != Mode.OFF
                    && !Standbys.inGrace(s))
        .filter(
            seen ->
                awaited(seen).count() > 0
                    && those(awaited(seen).names(), name -> seen.confirmed().containsKey(name))
                            .size()
                        < s.state().config().fewestConfirmations())
        // The message begins like Patroni's, because operators search for it.
        .map(
            seen ->
                "No active replication connections from Matriarch members and synchronous_mode_strict is requested: no write is acknowledged until there is one");
  }

  static Optional<Confirmations> confirmations(Situation s) {
    return s.report()
        .filter(
            report ->
                s.state().capabilities().synchronous() && report.running() == RunPhase.RUNNING)
        .flatMap(ResourceReport::confirmations);
  }

  static SyncStandbys awaited(Confirmations seen) {
    return seen.standbys().filter(standbys -> standbys.count() > 0).orElse(SyncStandbys.NONE);
  }

  private static SyncStep change(Situation s, Optional<Sync> before, Sync next) {
    return put(s, Optional.of(EpochPlanner.numbered(s, before, next)));
  }

  private static SyncStep put(Situation s, Optional<Sync> sync) {
    Expected expected =
        s.view()
            .flatMap(ClusterView::sync)
            .map(Versioned::version)
            .<Expected>map(Expected.Version::new)
            .orElse(Expected.ABSENT);
    return new SyncStep.Put(
        sync.map(it -> SyncCodec.encode(it, s.state().config().synchronous().crossSite())),
        expected);
  }

  static SyncSet set(Situation s, Sync listed, Confirmations seen) {
    SynchronousReplication config = s.state().config().synchronous();
    Standbys standbys = Standbys.of(s, seen);
    boolean quorum = config.mode() == Mode.QUORUM;

    return new SyncSet(
        s.self().value(),
        listed,
        awaited(seen),
        new SyncStandbys(
            quorum, standbys.chosen().size(), quorum ? standbys.active() : standbys.chosen()),
        those(s.state().sync().complete(seen), name -> EpochPlanner.hasStreamed(s, name)),
        s.state().sync().behind(seen),
        those(suitable(s, seen, standbys), name -> seen.confirmed().containsKey(name)),
        SyncStandbys.names(
            s.view().orElseThrow().members().values().stream()
                .filter(SyncPlanner::leaves)
                .map(member -> member.name().value())
                .toList()),
        standbys.misplaced(),
        LastStandby.isKept(s, listed.standbys(), seen, standbys)
            ? 1
            : s.state().config().fewestConfirmations(),
        // With too few standbys, a higher quorum would leave no member that could be elected after
        // a failed promotion.
        EpochPlanner.ranksAll(s, listed, standbys.active())
            && (s.running(Role.PRIMARY) || standbys.chosen().size() >= config.standbys()));
  }

  /** Returns the replicas that the leader has chosen from, or would if they were enough. */
  private static Collection<String> suitable(Situation s, Confirmations seen, Standbys standbys) {
    if (!standbys.active().isEmpty() || s.state().config().fewestConfirmations() < 2) {
      return standbys.active();
    }
    return Replicas.all(s, seen).stream()
        .filter(member -> Replicas.mayConfirm(s, member) && Replicas.isAdmitted(s, member))
        .map(member -> member.name().value())
        .toList();
  }

  /**
   * Whether the member is about to discard its data. A member that runs Patroni only sets the tag
   * {@code nosync}, which does not distinguish a stop from a reinitialization.
   */
  static boolean leaves(MemberRecord member) {
    return member.state() == RunState.CREATING_REPLICA
        || member.signals().has(Signal.DISCARDING)
        || (member.epochs().isEmpty()
            && member.tags().nosync()
            && !member.signals().has(Signal.TEMPORARY_NOSYNC));
  }

  private static SortedSet<String> those(Collection<String> names, Predicate<String> wanted) {
    return SyncStandbys.names(names.stream().filter(wanted).toList());
  }
}
