package io.matriarch.core.internal.sync;

import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Role;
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
import java.util.TreeSet;

/**
 * Names the next step that synchronous replication needs on this node. Each one is safe by itself:
 * after it the world is looked at again, and this is asked anew.
 */
public final class SyncPlanner {
  /** How long replicas that do not stream yet are waited for after a promotion. */
  public static final Duration GRACE = Standbys.GRACE;

  private SyncPlanner() {}

  /** {@return what is to be done now; absent if all is as it should be, or somebody is awaited} */
  public static Optional<SyncStep> next(Situation s) {
    Optional<Confirmations> seen = confirmations(s);
    if (seen.isEmpty() || s.view().isEmpty()) {
      return Optional.empty();
    }
    Optional<SyncStandbys> inForce = seen.get().standbys();
    SynchronousReplication wanted = s.state().config().synchronous();
    if (wanted.mode() == Mode.OFF) {
      return s.lease().isPresent() && s.state().store().documents().sync().isPresent()
          ? Optional.of(put(s, Optional.empty()))
          : inForce.map(any -> new SyncStep.Order(Optional.empty()));
    }
    if (s.lease().isPresent()) {
      return leading(s, seen.get(), wanted);
    }
    return s.running(Role.REPLICA) ? following(s, seen.get(), wanted) : Optional.empty();
  }

  /**
   * What a former primary waited for, or a copy brought along, is not to hold after a promotion.
   * While nobody leads a replica prepares for its own, so that it does not take time then.
   */
  private static Optional<SyncStep> following(
      Situation s, Confirmations seen, SynchronousReplication wanted) {
    SyncStandbys order = SyncStandbys.NONE;
    if (wanted.mode() == Mode.ON && s.leader().isEmpty() && s.eligibility().yes()) {
      SortedSet<String> chosen = Standbys.of(s, seen).chosen();
      order = new SyncStandbys(false, atLeast(wanted, chosen.size()), chosen);
    }
    boolean same = seen.standbys().equals(Optional.of(order));
    return same ? Optional.empty() : Optional.of(new SyncStep.Order(Optional.of(order)));
  }

  /** In strict mode a commit waits for somebody, whoever is there. */
  private static int atLeast(SynchronousReplication wanted, int count) {
    return wanted.strict() ? Math.max(1, count) : count;
  }

  /**
   * {@return whether this node may open for writes: the document says that it leads, and the
   * resource waits for whom it has to}
   */
  public static boolean mayOpen(Situation s) {
    if (!s.state().capabilities().synchronous()) {
      return true;
    }
    if (s.state().config().synchronous().mode() == Mode.OFF) {
      // What it says would be wrong from now on, and somebody may switch the mode on again.
      return s.state().store().documents().sync().isEmpty();
    }
    Optional<Confirmations> seen = confirmations(s);
    Optional<Sync> own = s.sync().filter(sync -> sync.leader().equalsIgnoreCase(s.self().value()));
    return seen.isPresent()
        && own.isPresent()
        && seesOwnSteps(s.state())
        && (next(s).isEmpty()
            || awaited(seen.get()).count() > 0
                && byQuorum(own.get(), seen.get(), s)
                && quorum(s, seen.get()).safe());
  }

  /** {@return whether the effect of the last step was seen, in the store and at the resource} */
  public static boolean seesOwnSteps(NodeState state) {
    return state.store().showsOwnWrites()
        && state.sync().ordering().isEmpty()
        && !state.resource().askedAt().isBefore(state.sync().orderedAt());
  }

  /** {@return whether a replica is awaited: nothing else tells when it has confirmed} */
  public static boolean awaits(Situation s) {
    return s.lease().isPresent()
        && s.running(Role.PRIMARY)
        && confirmations(s)
            .filter(
                seen ->
                    awaited(seen).names().stream()
                        .filter(name -> seen.confirmed().containsKey(name) || Standbys.inGrace(s))
                        .anyMatch(name -> !s.state().sync().confirmed(name, seen)))
            .isPresent();
  }

  /**
   * {@return whether fewer replicas than wanted have confirmed, and there are others} One that
   * comes gives no hint.
   */
  public static boolean lacksSome(Situation s) {
    SynchronousReplication wanted = s.state().config().synchronous();
    return wanted.mode() != Mode.OFF
        && s.lease().isPresent()
        && s.running(Role.PRIMARY)
        && s.view().filter(view -> view.members().size() > wanted.standbys()).isPresent()
        && confirmations(s)
            .filter(seen -> confirmed(s, seen).size() < wanted.standbys())
            .isPresent();
  }

  private static Optional<Confirmations> confirmations(Situation s) {
    return s.report()
        .filter(
            report ->
                s.state().capabilities().synchronous() && report.running() == RunPhase.RUNNING)
        .flatMap(ResourceReport::confirmations);
  }

  private static SyncStandbys awaited(Confirmations seen) {
    return seen.standbys().orElse(SyncStandbys.NONE);
  }

  private static Optional<SyncStep> leading(
      Situation s, Confirmations seen, SynchronousReplication wanted) {
    Optional<Sync> listed = s.sync();
    if (listed.isEmpty()) {
      return Optional.of(put(s, document(s.self().value(), 0, List.of())));
    }
    boolean quorum = byQuorum(listed.get(), seen, s);
    Optional<SyncWrite> write =
        quorum
            ? QuorumPlanner.plan(quorum(s, seen)).stream().findFirst()
            : PriorityPlanner.next(priority(s, listed.get(), seen));
    return write.flatMap(next -> step(s, next)).or(() -> settled(seen, wanted));
  }

  /**
   * Also when the mode was a quorum until now: first everybody who votes has to have everything.
   */
  private static boolean byQuorum(Sync listed, Confirmations seen, Situation s) {
    SyncStandbys inForce = awaited(seen);
    return s.state().config().synchronous().mode() == Mode.QUORUM
        || listed.quorum() > 0
        || inForce.count() < inForce.names().size();
  }

  /**
   * Nobody else is to be named; the form may be that of the other mode, or nobody is waited for.
   */
  private static Optional<SyncStep> settled(Confirmations seen, SynchronousReplication wanted) {
    SyncStandbys inForce = awaited(seen);
    boolean quorum = wanted.mode() == Mode.QUORUM;
    int count = atLeast(wanted, inForce.count());
    boolean blocked = inForce.count() > inForce.names().size() && !wanted.strict();
    SyncStandbys right =
        blocked ? SyncStandbys.NONE : new SyncStandbys(quorum, count, inForce.names());
    boolean same = right.equals(inForce) || right.count() == 0 && inForce.count() == 0;
    return same && seen.standbys().isPresent()
        ? Optional.empty()
        : Optional.of(new SyncStep.Order(Optional.of(right)));
  }

  private static Optional<SyncStep> step(Situation s, SyncWrite write) {
    SynchronousReplication wanted = s.state().config().synchronous();
    if (write instanceof SyncWrite.Document document) {
      return Optional.of(put(s, document(document.leader(), document.quorum(), document.voters())));
    }
    if (write instanceof SyncWrite.Standbys standbys) {
      int count = atLeast(wanted, standbys.count());
      return Optional.of(
          new SyncStep.Order(
              Optional.of(
                  new SyncStandbys(wanted.mode() == Mode.QUORUM, count, standbys.names()))));
    }
    return Optional.empty();
  }

  private static SyncStep put(Situation s, Optional<String> text) {
    Expected expected =
        s.view()
            .flatMap(ClusterView::sync)
            .map(Versioned::version)
            .<Expected>map(Expected.Version::new)
            .orElse(Expected.ABSENT);
    return new SyncStep.Put(text, expected);
  }

  private static Optional<String> document(
      String leader, long quorum, Collection<String> standbys) {
    return Optional.of(SyncCodec.encode(new Sync(leader, List.copyOf(standbys), quorum)));
  }

  private static PriorityState priority(Situation s, Sync listed, Confirmations seen) {
    SortedSet<String> awaited = awaited(seen).names();
    Standbys standbys = Standbys.of(s, seen);
    SortedSet<String> confirmed = confirmed(s, seen);
    if (listed.leader().equalsIgnoreCase(s.self().value())) {
      // Who is listed has everything, though this process may not have seen how that came about.
      for (String name : listed.standbys()) {
        if (awaited.contains(name)) {
          confirmed.add(name);
        }
      }
    }
    return new PriorityState(
        s.self().value(),
        listed.leader(),
        SyncStandbys.names(listed.standbys()),
        awaited,
        confirmed,
        standbys.active(),
        standbys.chosen(),
        s.state().config().synchronous().strict());
  }

  private static QuorumState quorum(Situation s, Confirmations seen) {
    SyncStandbys inForce = awaited(seen);
    Sync listed = s.sync().orElseThrow();
    SortedSet<String> active = Standbys.of(s, seen).active();
    boolean all = s.state().config().synchronous().mode() == Mode.ON;
    return new QuorumState(
        s.self().value(),
        listed.leader(),
        Math.toIntExact(Math.min(listed.quorum(), Integer.MAX_VALUE)),
        SyncStandbys.names(listed.standbys()),
        inForce.count(),
        inForce.names(),
        confirmed(s, seen).size(),
        active,
        all ? Math.max(1, active.size()) : s.state().config().synchronous().standbys());
  }

  private static SortedSet<String> confirmed(Situation s, Confirmations seen) {
    SortedSet<String> confirmed = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    for (String name : awaited(seen).names()) {
      if (s.state().sync().confirmed(name, seen)) {
        confirmed.add(name);
      }
    }
    return confirmed;
  }
}
