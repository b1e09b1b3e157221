package io.matriarch.core.internal.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Term;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Searches every state of a small model, with the real {@link FailsafePromises} and {@link
 * ReleaseNote}: a restarted member must not take a release as proof while a leader still counts on
 * the promise that it has forgotten.
 *
 * <p>Two other members claim, release and lose the lock, and ask for promises. Time passes in ticks
 * of the longest lag of a read, and a read shows any state that the store had in the present tick.
 */
class ReleaseSearchTest {
  private static final List<NodeName> LEADERS = List.of(NodeName.of("a"), NodeName.of("c"));
  private static final int TTL_TICKS = 2;
  private static final int LAST_TICK = 3;
  private static final int LAST_TERM = 3;

  enum Bug {
    NONE,
    LEADER_KEEPS_ITS_RIGHT,
    EARLY_READS_COUNT,
    ANY_TERM_COUNTS
  }

  private record Store(Optional<NodeName> holder, long term, LeaderBeacon status) {}

  /** A leader's right to go on without the store, until a tick. */
  private record Right(NodeName leader, int until) {}

  /** The process of the member that restarts. */
  private record Member(FailsafePromises promises, int promisedUntil) {}

  private record State(
      int tick, Store store, Set<Store> readable, Optional<Right> right, Member member) {
    State with(Store next, Optional<Right> nextRight) {
      Set<Store> all = new HashSet<>(readable);
      all.add(next);
      return new State(tick, next, all, nextRight, member);
    }

    State with(Member next) {
      return new State(tick, store, readable, right, next);
    }

    MonoTime now() {
      return new MonoTime(0).plus(StoreState.LONGEST_LAG.multipliedBy(tick));
    }

    boolean isFreedByRelease() {
      return member.promisedUntil() <= tick
          && readable.stream()
              .anyMatch(
                  seen ->
                      seen.holder().isEmpty()
                          && member.promises().lastPrimaryHasReleased(seen.status()));
    }

    boolean breaksPromise() {
      return isFreedByRelease() && right.isPresent();
    }
  }

  @Test
  void aReleaseFreesNoMemberWhileALeaderCountsOnIt() {
    assertThat(reachable(Bug.NONE))
        .anyMatch(State::isFreedByRelease)
        .noneMatch(State::breaksPromise);
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void eachConditionIsNeeded(Bug bug) {
    assertThat(reachable(bug).stream().anyMatch(State::breaksPromise)).isTrue();
  }

  private static Set<State> reachable(Bug bug) {
    Store empty = new Store(Optional.empty(), 0, LeaderBeacon.EMPTY);
    Member member = new Member(FailsafePromises.initial(new MonoTime(0)), 0);
    State first = new State(0, empty, Set.of(empty), Optional.empty(), member);
    Set<State> seen = new HashSet<>(Set.of(first));
    Deque<State> open = new ArrayDeque<>(seen);
    while (!open.isEmpty() && !open.peek().breaksPromise()) {
      State state = open.remove();
      List<State> next = new ArrayList<>(ofLeaders(state, bug));
      next.addAll(ofMember(state, bug));
      if (state.tick() < LAST_TICK) {
        int tick = state.tick() + 1;
        Optional<Right> right = state.right().filter(it -> it.until() > tick);
        next.add(new State(tick, state.store(), Set.of(state.store()), right, state.member()));
      }
      next.stream().filter(seen::add).forEach(open::add);
    }
    return seen;
  }

  private static List<State> ofLeaders(State state, Bug bug) {
    List<State> next = new ArrayList<>();
    Store store = state.store();
    for (NodeName leader : LEADERS) {
      boolean holds = store.holder().equals(Optional.of(leader));
      boolean hasRight = state.right().filter(it -> it.leader().equals(leader)).isPresent();
      // The other leader keeps its own promise, or has the same proof as the member.
      if (store.holder().isEmpty()
          && store.term() < LAST_TERM
          && (state.right().isEmpty() || hasRight)) {
        Store claimed = new Store(Optional.of(leader), store.term() + 1, store.status());
        next.add(state.with(claimed, Optional.empty()));
      }
      if (holds || hasRight) {
        int until = state.tick() + TTL_TICKS;
        next.add(
            state
                .with(store, Optional.of(new Right(leader, until)))
                .with(new Member(state.member().promises(), until)));
      }
      if (holds) {
        // The lock expires, or somebody deletes it.
        next.add(
            state.with(new Store(Optional.empty(), store.term(), store.status()), state.right()));
        LeaderBeacon noted = ReleaseNote.addTo(store.status(), leader, term(store, bug));
        next.add(
            state.with(
                new Store(Optional.empty(), store.term(), noted),
                state.right().filter(any -> bug == Bug.LEADER_KEEPS_ITS_RIGHT)));
      }
    }
    return next;
  }

  private static List<State> ofMember(State state, Bug bug) {
    List<State> next = new ArrayList<>();
    next.add(state.with(new Member(FailsafePromises.initial(state.now()), 0)));
    MonoTime sentAt = bug == Bug.EARLY_READS_COUNT ? MonoTime.MAX : state.now();
    for (Store read : state.readable()) {
      if (read.holder().isPresent()) {
        FailsafePromises promises =
            state.member().promises().sawPrimary(read.holder().get(), term(read, bug), sentAt);
        next.add(state.with(new Member(promises, state.member().promisedUntil())));
      }
    }
    return next;
  }

  private static Term term(Store store, Bug bug) {
    return new Term(bug == Bug.ANY_TERM_COUNTS ? 1 : store.term());
  }
}
