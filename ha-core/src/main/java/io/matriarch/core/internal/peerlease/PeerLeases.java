package io.matriarch.core.internal.peerlease;

import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.peerlease.PeerMessage.Kind;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.internal.state.Suspension;
import io.matriarch.core.internal.state.WakeTime;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.resource.Suspender;
import io.matriarch.core.wire.PeerLeaseCodec.PeerLease;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Runs one node's part in fast failover, both as the leader and as a voter.
 *
 * <p>The runtime calls {@link #step} after each step of the node, after each result, and at the
 * wake-up time that the previous call returned. No two calls run at the same time. If the {@link
 * Suspension} has changed, the runtime must deliver it as the node's very next event.
 */
public final class PeerLeases {
  private final List<PeerLeaseEffect> effects = new ArrayList<>();
  private final boolean stored;
  private final boolean complete;
  private final Voter voter;
  private final PeerLeaseLeader leader;
  private final VoterLinks links = new VoterLinks(effects);
  private Optional<TakeOverAttempt> attempt = Optional.empty();

  /** The end of the grant for which the leader's silence has already caused a read of the store. */
  private MonoTime readFor = MonoTime.MAX;

  /**
   * The result of a step: the effects to perform, the state of the suspension, and when to call
   * again.
   */
  public record Step(List<PeerLeaseEffect> effects, Suspension suspension, MonoTime wakeAt) {}

  /**
   * Creates the state of a node that has no peer lease yet.
   *
   * @param random the seed for peer lease IDs and sessions, so that no other process uses the same
   *     numbers
   * @param stored whether the store supports peer leases
   * @param incapable why this node cannot hold a peer lease, if there is another reason; the node
   *     can still vote
   */
  public PeerLeases(long random, boolean stored, Optional<String> incapable) {
    long first = (random >>> 2) + 1;
    this.stored = stored;
    this.complete = stored && incapable.isEmpty();
    this.voter = new Voter(first);
    this.leader = new PeerLeaseLeader(first, incapable, effects);
  }

  /**
   * Takes over the order that an earlier agent process left with the suspender. Must be called
   * before this process gives its first order.
   */
  public void inherit(MonoTime suspendAt) {
    leader.inherit(suspendAt);
  }

  public Step step(NodeState state, MonoTime now) {
    WakeTime wake = new WakeTime(now);
    Situation s = new Situation(state, now, wake);
    if (stored) {
      leader.step(s);
    }
    if (complete && now.isBefore(voter.grantedUntil())) {
      voter.times().ifPresent(times -> links.step(s, times));
    }
    attempt = attempt.filter(TakeOverAttempt::isCurrent);
    // The silent machine may also host this node's server of the store. An early read makes the
    // client switch to another server before the take-over needs it.
    if (complete
        && !readFor.equals(voter.grantedUntil())
        && voter
            .times()
            .filter(times -> s.reached(voter.grantedUntil().minus(times.length())))
            .isPresent()) {
      readFor = voter.grantedUntil();
      effects.add(new PeerLeaseEffect.Refresh(false));
    }
    // Start early enough that the probe ends when the grant ends.
    voter
        .times()
        .filter(times -> complete && s.reached(voter.grantedUntil().minus(times.probe())))
        .ifPresent(
            times -> {
              attempt = attempt.or(() -> Optional.of(new TakeOverAttempt(voter, effects)));
              attempt.get().step(s, times);
            });
    Step step = new Step(List.copyOf(effects), leader.suspension(), wake.next());
    effects.clear();
    return step;
  }

  /**
   * Returns the instant from which no promotion may pass its point of no return, as of the last
   * step.
   */
  public MonoTime writesUntil() {
    return leader.confirmed();
  }

  /**
   * Returns this leader's voters while each round of heartbeats only postpones the suspension, and
   * otherwise an empty list. In that steady state, the runtime may batch results that repeat the
   * previous ones. Only the answer that completes the {@linkplain #grantsNeeded required grants}
   * needs a step at once.
   */
  public List<NodeName> steadyVoters() {
    return leader.steadyVoters();
  }

  /** Whether this voter's leader has just fallen silent, so that a take-over may follow. */
  public boolean missesLeader(MonoTime now) {
    return voter
        .times()
        .filter(times -> now.hasReached(voter.grantedUntil().minus(times.length())))
        .filter(times -> now.isBefore(voter.grantedUntil().plus(times.retry())))
        .isPresent();
  }

  /**
   * Whether a step must follow the answer to this heartbeat. Must be asked before {@link #answer}.
   * A heartbeat that comes in time only postpones this voter's deadlines, so the wake-up time of
   * the last step is early enough.
   */
  public boolean needsStepAfter(PeerMessage heartbeat, MonoTime now) {
    return !voter.times().equals(Optional.of(new PeerLeaseTimes(heartbeat.length())))
        || now.hasReached(voter.grantedUntil().minus(heartbeat.length()))
        || links.isDue(now);
  }

  /** Answers another member's message. */
  public PeerMessage answer(PeerMessage question, NodeState state, MonoTime now) {
    return voter.answer(question, state, complete, links.unreached(), now);
  }

  /** Processes a member's answer. The text is empty if the member did not answer. */
  public void answered(PeerLeaseEffect.Send send, Optional<String> text, MonoTime now) {
    if (send.message().kind() == Kind.TAKE_OVER) {
      Optional<PeerMessage> answer =
          text.flatMap(PeerMessage::parse)
              .filter(it -> it.lease().equals(send.message().lease()))
              .filter(it -> it.names().answer(send.message().names()));
      attempt.ifPresent(it -> it.answered(send, answer, now));
    } else if (send.message().lease().equals(VoterLinks.ID)) {
      text.flatMap(PeerMessage::parse).ifPresent(answer -> links.answered(send, answer));
    } else {
      text.ifPresent(answer -> leader.answered(send, answer, now));
    }
  }

  /**
   * Processes the result of a {@link PeerLeaseEffect.Put}. The caller reports an unknown outcome as
   * not applied.
   */
  public void written(boolean applied, MonoTime now) {
    leader.written(applied, now);
  }

  /**
   * Processes the result of a {@link PeerLeaseEffect.TakeOver}. If the lock was removed, the usual
   * election follows.
   */
  public void tookOver(boolean applied) {
    attempt.ifPresent(TakeOverAttempt::written);
    effects.add(new PeerLeaseEffect.Refresh(false));
    if (applied) {
      effects.add(new PeerLeaseEffect.Note("fast failover: removed the key of the silent leader"));
    }
  }

  /** Processes the suspender's confirmation of an order, or the reason why the order failed. */
  public void ordered(PeerLeaseEffect.SuspendAt order, Optional<String> problem, MonoTime now) {
    leader.ordered(order.instant(), problem, now);
  }

  /** Processes an order that has failed only because the suspender has woken late. */
  public void wokeLate(PeerLeaseEffect.SuspendAt order, String problem, MonoTime now) {
    leader.wokeLate(order.instant(), problem, now);
  }

  public void probed(PeerLeaseEffect.Probe probe, Suspender.Probe found, MonoTime now) {
    leader.probed(probe, found);
    attempt.ifPresent(it -> it.probed(probe, found, now));
  }

  /**
   * Returns how many grants the leader needs: half of the voters, rounded up. A take-over needs
   * promises from more than half of the voters, so the two groups always overlap.
   */
  public static int grantsNeeded(int voters) {
    return (voters + 1) / 2;
  }

  static Optional<PeerLease> document(Situation s) {
    return s.view().flatMap(any -> s.state().store().documents().peerLease());
  }
}
