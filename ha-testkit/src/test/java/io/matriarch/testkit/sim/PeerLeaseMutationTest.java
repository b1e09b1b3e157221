package io.matriarch.testkit.sim;

import static io.matriarch.testkit.sim.Calm.ofLeader;
import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.machine.HaMachine;
import io.matriarch.core.internal.machine.LeaseManager;
import io.matriarch.core.internal.peerlease.PeerLeaseEffect;
import io.matriarch.core.internal.peerlease.PeerLeases;
import io.matriarch.core.internal.peerlease.PeerMessage;
import io.matriarch.core.internal.peerlease.PeerMessage.Kind;
import io.matriarch.core.internal.policy.rules.HaPolicy;
import io.matriarch.core.internal.state.LeaseState;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.store.WriteResult;
import io.matriarch.testkit.sim.check.Violation;
import io.matriarch.testkit.sim.fault.Fault;
import io.matriarch.testkit.sim.fault.Moment;
import io.matriarch.testkit.sim.fault.PlannedFault;
import io.matriarch.testkit.sim.fault.Replication;
import io.matriarch.testkit.sim.fault.Swarm;
import io.matriarch.testkit.sim.node.PeerLeaseWiring;
import io.matriarch.testkit.sim.node.SimSuspender;
import io.matriarch.testkit.sim.planted.PlantedBugs;
import io.matriarch.testkit.sim.run.SeedRun;
import io.matriarch.testkit.sim.run.StartupScenario;
import io.matriarch.testkit.store.StoreKeys;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each rule of fast failover is needed, and the simulator sees it broken. The bugs are planted in
 * the wiring. Most need a rare order of faults, so each comes with its own.
 */
class PeerLeaseMutationTest {
  private static final int NEXT = PlannedFault.afterLeader(1);
  private static final int SEEDS = 100;

  private record Mutation(
      String title,
      int firstSeed,
      Swarm swarm,
      Supplier<HaMachine> machine,
      Set<String> invariants) {
    @Override
    public String toString() {
      return title;
    }
  }

  private abstract static class Miswired extends HaMachine implements PeerLeaseWiring {
    Miswired() {
      super(HaPolicy.standard(), new LeaseManager());
    }
  }

  static Stream<Mutation> mutations() {
    PlannedFault cutOff = ofLeader(Fault.CUT_OFF, 0, 15);
    PlannedFault noStore = ofLeader(Fault.STORE_CUT, 0, 30);
    PlannedFault isolated = ofLeader(Fault.ISOLATION, 0, 5);
    PlannedFault slowStore = ofLeader(Fault.SLOW_STORE, 0, 10);
    return Stream.of(
        twoWriters(
            "one promise too few",
            1,
            3,
            0,
            () -> agreeing((question, answer) -> question.kind() == Kind.TAKE_OVER),
            noStore,
            ofLeader(Fault.PARTITION, 0, 5)),
        twoWriters(
            "a voter grants for a session that it has forgotten",
            19,
            2,
            0,
            () ->
                agreeing(
                    (question, answer) ->
                        question.kind() != Kind.TAKE_OVER
                            && question.session() != answer.session()),
            noStore,
            isolated,
            Calm.of(NEXT, Fault.AGENT_CRASH, 1.9, 1)),
        twoWriters(
            "a voter grants after its promise",
            1,
            2,
            0,
            () -> agreeing((question, answer) -> question.session() == answer.session()),
            noStore,
            isolated),
        twoWriters(
            "a grant counts from its arrival",
            4,
            3,
            0.2,
            CountsFromArrival::new,
            ofLeader(Fault.AGENT_PAUSE, 0, 4),
            ofLeader(Fault.CUT_OFF, 0.4, 8)),
        twoWriters(
            "a voter promises after its waiver",
            1,
            2,
            0,
            ForgetsWaiver::new,
            noStore,
            ofLeader(Fault.ISOLATION, 22, 8)),
        twoWriters(
            "the peer lease is written before the leash has its instant",
            20,
            2,
            0,
            SkipsFirstOrder::new,
            Calm.of(NEXT, Fault.OLDER_AGENT, 0, 1),
            new PlannedFault(
                ofLeader(Fault.CUT_OFF, 1, 0).at(),
                Duration.ofSeconds(8),
                Fault.CUT_OFF,
                PlannedFault.LEADER,
                Moment.PEER_LEASE)),
        twoWriters(
            "nobody compares names",
            1,
            3,
            0,
            IgnoresNames::new,
            Calm.of(NEXT, Fault.WRONG_ADDRESS, -8, 40),
            ofLeader(Fault.CUT_OFF, 8, 15)),
        new Mutation(
            "a voter hides that it has lost the store",
            1,
            Calm.fast(
                2,
                Replication.ASYNC,
                false,
                0,
                List.of(Calm.of(NEXT, Fault.STORE_CUT, 0, 45), ofLeader(Fault.NODE_CRASH, 25, 15))),
            IgnoresNames::new,
            Set.of("L5")),
        twoWriters(
            "an unknown outcome frees the leader",
            1,
            2,
            0,
            () -> succeeding(Optional::isEmpty),
            ofLeader(Fault.ISOLATION, 0, 15),
            new PlannedFault(
                cutOff.at(),
                Duration.ofSeconds(15),
                Fault.STORE_CUT,
                PlannedFault.LEADER,
                Moment.PEER_LEASE)),
        twoWriters(
            "a conflict frees the leader",
            37,
            2,
            0,
            () -> succeeding(Optional::isPresent),
            slowStore,
            isolated),
        new Mutation(
            "the store's lease delays the suspension",
            1,
            Calm.fast(2, Replication.ASYNC, false, 0, List.of(cutOff)),
            SuspendsWithTheLease::new,
            Set.of("S18")),
        twoWriters(
            "a restarted agent resumes its server",
            1,
            2,
            0,
            ResumesAtStart::new,
            cutOff,
            ofLeader(Fault.AGENT_CRASH, 0, 3)),
        twoWriters(
            "a take-over ignores the document's version",
            6,
            2,
            0,
            IgnoresVersion::new,
            slowStore,
            isolated),
        new Mutation(
            "a suspended server is never resumed",
            1,
            Calm.fast(2, Replication.ASYNC, false, 0, List.of(ofLeader(Fault.ISOLATION, 0, 15))),
            NeverFreesTheLeash::new,
            Set.of("L4")),
        new Mutation(
            "a replica votes while it streams",
            4,
            Calm.fast(
                3, Replication.QUORUM, false, 0, List.of(ofLeader(Fault.MACHINE_PAUSE, 0, 2))),
            PeerLeaseMutationTest::votesWhileStreaming,
            Set.of("S13")));
  }

  /**
   * The first seed is the one that is known to show the bug; the others are for when it no longer
   * does.
   */
  @ParameterizedTest
  @MethodSource("mutations")
  void isFoundWhereTheHonestCodeHolds(Mutation bug) {
    OptionalLong found =
        LongStream.range(bug.firstSeed(), bug.firstSeed() + SEEDS)
            .filter(
                seed ->
                    broken(seed, bug, bug.machine().get())
                        .filter(bug.invariants()::contains)
                        .isPresent())
            .findFirst();

    assertThat(found).isPresent();
    assertThat(broken(found.getAsLong(), bug, HaMachine.standard())).isEmpty();
  }

  private static Optional<String> broken(long seed, Mutation bug, HaMachine machine) {
    return SeedRun.quietly(seed, bug.swarm(), StartupScenario.SMOOTH, machine)
        .violation()
        .map(Violation::invariant);
  }

  private static Mutation twoWriters(
      String title,
      int firstSeed,
      int nodes,
      double slowShare,
      Supplier<HaMachine> machine,
      PlannedFault... faults) {
    return new Mutation(
        title,
        firstSeed,
        Calm.fast(nodes, Replication.ASYNC, false, slowShare, List.of(faults)),
        machine,
        Set.of("S1", "S18"));
  }

  private static HaMachine agreeing(BiPredicate<PeerMessage, PeerMessage> wrongly) {
    return new Miswired() {
      @Override
      public PeerMessage answer(
          PeerLeases voter, PeerMessage question, NodeState state, MonoTime now) {
        PeerMessage answer = voter.answer(question, state, now);
        return wrongly.test(question, answer)
            ? new PeerMessage(Kind.YES, answer.lease(), answer.session(), answer.length())
            : answer;
      }
    };
  }

  private static HaMachine succeeding(Predicate<Optional<WriteResult>> wrongly) {
    return new Miswired() {
      @Override
      public boolean applied(Optional<WriteResult> result) {
        return HONEST.applied(result) || wrongly.test(result);
      }
    };
  }

  private static final class CountsFromArrival extends Miswired {
    @Override
    public PeerLeaseEffect.Send answered(PeerLeaseEffect.Send send, MonoTime now) {
      return new PeerLeaseEffect.Send(send.member(), send.message(), now, send.timeout());
    }
  }

  private static final class ForgetsWaiver extends Miswired {
    @Override
    public PeerMessage answer(
        PeerLeases voter, PeerMessage question, NodeState state, MonoTime now) {
      Kind kind = question.kind() == Kind.WAIVER ? Kind.HEARTBEAT : question.kind();
      return voter.answer(
          new PeerMessage(
              kind, question.lease(), question.session(), question.length(), question.names(), ""),
          state,
          now);
    }
  }

  /** Hears and answers as an older agent does: without names, and always fit. */
  private static final class IgnoresNames extends Miswired {
    @Override
    public PeerMessage answer(
        PeerLeases voter, PeerMessage question, NodeState state, MonoTime now) {
      return bare(voter.answer(bare(question), state, now));
    }

    private static PeerMessage bare(PeerMessage message) {
      return new PeerMessage(message.kind(), message.lease(), message.session(), message.length());
    }
  }

  private static final class SkipsFirstOrder extends Miswired {
    @Override
    public void order(SimSuspender suspender, MonoTime instant, NodeState state) {
      if (!state.store().documents().peerLease().orElseThrow().voters().isEmpty()
          || !suspender.order().equals(MonoTime.MAX)) {
        suspender.suspendAt(instant);
      }
    }
  }

  private static final class SuspendsWithTheLease extends Miswired {
    @Override
    public void order(SimSuspender suspender, MonoTime instant, NodeState state) {
      suspender.suspendAt(
          state.lease() instanceof LeaseState.Held held
              ? MonoTime.later(instant, held.times().validUntil())
              : instant);
    }
  }

  private static final class NeverFreesTheLeash extends Miswired {
    @Override
    public void order(SimSuspender suspender, MonoTime instant, NodeState state) {
      if (instant.isFinite()) {
        suspender.suspendAt(instant);
      }
    }
  }

  private static final class ResumesAtStart extends Miswired {
    @Override
    public MonoTime inherited(SimSuspender suspender) {
      suspender.suspendAt(MonoTime.MAX);
      return MonoTime.MAX;
    }
  }

  private static final class IgnoresVersion extends Miswired {
    @Override
    public WriteResult takeOver(StoreKeys keys, PeerLeaseEffect.TakeOver write) {
      return keys.takeOver(
          keys.image().document(StoreKeys.PEER_LEASE).orElseThrow().version(), write.text());
    }
  }

  /** No replica ends its stream: each takes its epoch for closed. */
  private static HaMachine votesWhileStreaming() {
    return PlantedBugs.all().stream()
        .filter(bug -> bug.title().equals("a voter goes on confirming for the former leader"))
        .findFirst()
        .orElseThrow()
        .machine()
        .get();
  }
}
