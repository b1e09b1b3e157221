package io.matriarch.testkit.sim.node;

import io.matriarch.core.internal.peerlease.PeerLeaseEffect;
import io.matriarch.core.internal.peerlease.PeerLeases;
import io.matriarch.core.internal.peerlease.PeerMessage;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.store.WriteResult;
import io.matriarch.testkit.store.StoreKeys;
import java.util.Optional;

/**
 * What stands between {@link PeerLeases} and the world. A planted machine that implements this
 * interface is asked instead of {@link #HONEST}, which plants a bug in the protocol.
 */
public interface PeerLeaseWiring {
  PeerLeaseWiring HONEST = new PeerLeaseWiring() {};

  /** The order that a new agent finds at its leash. */
  default MonoTime inherited(SimSuspender suspender) {
    return suspender.order();
  }

  /** Gives the leash an order that the agent will take for confirmed. */
  default void order(SimSuspender suspender, MonoTime instant, NodeState state) {
    suspender.suspendAt(instant);
  }

  /** A voter's answer. */
  default PeerMessage answer(
      PeerLeases voter, PeerMessage question, NodeState state, MonoTime now) {
    return voter.answer(question, state, now);
  }

  /** The message that an answer is taken to belong to. */
  default PeerLeaseEffect.Send answered(PeerLeaseEffect.Send send, MonoTime now) {
    return send;
  }

  /** What the leader makes of a write; without a result its outcome is unknown. */
  default boolean applied(Optional<WriteResult> result) {
    return result.equals(Optional.of(WriteResult.APPLIED));
  }

  /** A voter's write arrives at the store. */
  default WriteResult takeOver(StoreKeys keys, PeerLeaseEffect.TakeOver write) {
    return keys.takeOver(write.version(), write.text());
  }
}
