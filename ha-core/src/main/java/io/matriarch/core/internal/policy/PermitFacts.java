package io.matriarch.core.internal.policy;

import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.internal.plan.FactSet;
import io.matriarch.core.internal.state.LeaseState;
import io.matriarch.core.internal.state.LeaseTimes;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.internal.state.Suspension;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/** Facts about the node's own lease and what it allows. */
public final class PermitFacts implements FactFinder {

  @Override
  public FactSet find(Situation s) {
    LeaseState lease = s.state().lease();

    boolean agreed = agreed(s, LeaseTimes::validUntil);
    return FactSet.found()
        .with(Fact.LEASE_HELD, s.lease().isPresent())
        .with(
            Fact.LEASE_LOST,
            // While all others stand still, nobody can have taken what was lost.
            lease instanceof LeaseState.None none && none.lost().isPresent() && !agreed)
        .with(Fact.PERMIT_VALID, s.permit().isPresent())
        .with(Fact.PERMIT_BY_FAILSAFE, agreed(s, LeaseTimes::stepDownAt))
        .with(Fact.FAILSAFE_CHECK_DUE, failsafeCheckDue(s))
        .with(Fact.STEP_DOWN_DUE, stepDownDue(s))
        .with(
            Fact.CLAIM_BACKOFF,
            lease instanceof LeaseState.None none
                && (!s.reached(none.noClaimBefore()) || roleInDoubt(s)))
        .with(Fact.CLAIM_OPEN, claimOpen(lease))
        .with(Fact.PEER_LEASE_BINDS, s.state().suspension().bound())
        .with(Fact.WRITES_SUSPENDED, s.state().suspension().suspended())
        .with(Fact.SUCCESSORS_GONE, s.state().suspension().successorsGone())
        .with(Fact.PEER_LEASE_FORFEITED, forfeited(s))
        .with(Fact.RELEASE_OPEN, lease instanceof LeaseState.Releasing)
        .toSet();
  }

  /** A replica that may still be writable must not take the free lock by a primary's right. */
  private static boolean roleInDoubt(Situation s) {
    return s.state().resource().mayWrite() && s.running(Role.REPLICA) && s.leader().isEmpty();
  }

  private static boolean forfeited(Situation s) {
    Suspension suspension = s.state().suspension();
    // An agent that is ending adopts no lock, so nothing would resume the server for its stop.
    if (suspension.suspended()
        && s.state().requests().shutdownRequested()
        && s.state().lease() instanceof LeaseState.None
        && !s.state().leadership().hasLed()
        && !s.state().config().paused()) {
      return true;
    }
    return suspension.forfeited()
        || s.lease()
            .filter(held -> suspension.spentTerm().equals(Optional.of(held.token().term())))
            .isPresent();
  }

  /** Neither the lease nor the others' agreement leaves time to spare. */
  private static boolean stepDownDue(Situation s) {

    boolean agreed = agreed(s, LeaseTimes::validUntil);
    boolean ending = s.lease().map(held -> s.reached(held.times().stepDownAt())).orElse(agreed);
    return ending && !agreed(s, LeaseTimes::stepDownAt);
  }

  private static boolean failsafeCheckDue(Situation s) {
    NodeState state = s.state();
    boolean mayAsk =
        state.config().failsafeMode()
            && !state.config().paused()
            // All would stand still for a primary that cannot write.
            && !state.suspension().suspended()
            && s.report().filter(r -> r.running() == RunPhase.RUNNING).isPresent()
            && ResourceFacts.mayBeWritable(state)
            && !state.failsafe().running()
            && s.reached(state.failsafe().askAgainAt(state.config().timing()));
    return mayAsk
        && storeInTrouble(s)
        && (s.lease().isPresent() || agreed(s, LeaseTimes::stepDownAt));
  }

  /**
   * Unreachable for long, or soon for too long; or it can be read and does not answer the claim
   * with which this leader wants to come back. A definite loss is none of this.
   */
  private static boolean storeInTrouble(Situation s) {
    boolean lasting =
        s.state()
            .isolation()
            .storeFailingSince()
            .map(since -> since.plus(s.state().config().timing().retryTimeout()))
            .filter(s::reached)
            .isPresent();
    return s.lease()
        .map(held -> lasting || unrenewedForLong(s) || s.reached(held.times().askAt()))
        .orElse(s.view().isEmpty() || claimOpen(s.state().lease()) || refusesFreeKey(s));
  }

  /**
   * A renewal leaves within loop_wait of an outage. The members are asked a little before its
   * retry_timeout ends, so that failsafe mode holds within the sum of the two.
   */
  private static boolean unrenewedForLong(Situation s) {
    Duration patience = s.state().config().timing().retryTimeout().multipliedBy(3).dividedBy(4);
    return s.state()
        .isolation()
        .unrenewedSince()
        .filter(since -> s.reached(since.plus(patience)))
        .isPresent();
  }

  /** Consul does so during a lock delay. */
  private static boolean refusesFreeKey(Situation s) {
    return s.leader().isEmpty()
        && s.state().lease() instanceof LeaseState.None none
        && !s.reached(none.noClaimBefore());
  }

  private static boolean claimOpen(LeaseState lease) {
    return lease instanceof LeaseState.Claiming || lease instanceof LeaseState.Doubtful;
  }

  /** The others have agreed to failsafe mode, and this end of their agreement has not come. */
  private static boolean agreed(Situation s, Function<LeaseTimes, MonoTime> end) {
    return !s.reached(s.state().failsafe().times().map(end).orElse(MonoTime.MIN));
  }
}
