package io.matriarch.core.peer;

import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.tls.ClusterKey;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Asks other members: for their status, and whether a leader without store may go on. Thread safe.
 */
public interface PeerGateway extends AutoCloseable {

  /**
   * Asks one member, without blocking and without retrying. The stage always completes normally, at
   * the latest a moment after the timeout; it may complete on any thread. Idempotent.
   *
   * @param member whom to ask, with its address
   * @param timeout for the whole of it
   * @return what it said, or that it could not be reached
   */
  CompletionStage<PeerStatus> ask(MemberRecord member, Duration timeout);

  /**
   * Asks one member whether the leader may go on without the store; retried once inside the
   * timeout. The stage always completes normally, as {@link #ask} does; it may complete on any
   * thread. Idempotent.
   *
   * @param member its name
   * @param apiUrl its address, as the failsafe topology has it
   * @param ping the question
   * @param timeout for the whole of it, both tries
   * @return its vote; silence is a vote of its own
   */
  CompletionStage<FailsafeVote> mayGoOn(
      NodeName member, String apiUrl, FailsafePing ping, Duration timeout);

  /**
   * Asks whether another process runs at a member's address, whatever the state of its resource. A
   * node asks this about the record under its own name before it starts, so an answer of its own
   * does not count. The stage completes as that of {@link #ask} does. By default the member runs if
   * {@link #ask} reaches it.
   *
   * @param member whom to ask, with its address
   * @param timeout for the whole of it
   * @return false also if nothing answers in time
   */
  default CompletionStage<Boolean> isRunning(MemberRecord member, Duration timeout) {
    return ask(member, timeout).thenApply(PeerStatus::reachable);
  }

  /**
   * Hears that a {@code PostgresNode} has started, and may open connections or load classes now
   * rather than in a failover. Does not block and does not fail. By default it does nothing.
   *
   * @param ownApiUrl the address that this node publishes; may be empty
   */
  default void nodeStarted(String ownApiUrl) {}

  /**
   * Hears for whom it asks, before the first question. A gateway should let a member refuse a
   * question that is meant for another one: addresses can be wrong. Does not block and does not
   * fail. By default it does nothing.
   *
   * @param cluster the node's cluster
   * @param self the node's name
   */
  default void asksFor(ClusterId cluster, NodeName self) {}

  /**
   * Receives what a gateway needs to authenticate its requests, before the first question. Does not
   * block and does not fail. By default it does nothing. Both suppliers are thread safe, and do not
   * block.
   *
   * @param key the key that the members share, if the node has one
   * @param members the members as the store last listed them, also while the store is unreachable
   */
  default void authenticateWith(
      Supplier<Optional<ClusterKey>> key, Supplier<Map<NodeName, MemberRecord>> members) {}

  /** Abandons what is in flight. Idempotent. */
  @Override
  void close();
}
