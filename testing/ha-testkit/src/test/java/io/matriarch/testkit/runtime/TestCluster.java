package io.matriarch.testkit.runtime;

import io.matriarch.core.api.FailsafeAnswer;
import io.matriarch.core.api.HaNode;
import io.matriarch.core.api.NodeListener;
import io.matriarch.core.api.NodeSettings;
import io.matriarch.core.api.NodeStatus;
import io.matriarch.core.api.SystemTicker;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.FailoverPolicy;
import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.Timing;
import io.matriarch.core.internal.runtime.NodeRuntime;
import io.matriarch.core.internal.runtime.Plugins;
import io.matriarch.core.internal.runtime.ThreadPools;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Tags;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.peer.FailsafePing;
import io.matriarch.core.peer.FailsafeVote;
import io.matriarch.core.peer.PeerGateway;
import io.matriarch.core.peer.PeerLeaseGateway;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.Watchdog;
import io.matriarch.core.store.ClusterStore;
import io.matriarch.testkit.store.InMemoryStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.UnaryOperator;

/**
 * One cluster of a few real nodes in this JVM: real threads and clocks, a store and resources in
 * memory.
 */
final class TestCluster implements AutoCloseable {
  /** For tests that wait for a lease to expire. A leader survives a stall of 3 s. */
  static final Timing SHORT_LEASE =
      new Timing(Duration.ofSeconds(6), Duration.ofSeconds(1), Duration.ofSeconds(2));

  final Ticker ticker = new SystemTicker();
  final InMemoryStore store = new InMemoryStore(ticker);
  final Map<NodeName, HaNode> nodes = new ConcurrentHashMap<>();
  final Map<NodeName, FakeResource> resources = new ConcurrentSkipListMap<>();

  /** Messages of fast failover reach these nodes in neither direction. */
  final Set<NodeName> isolated = ConcurrentHashMap.newKeySet();

  /** Applies to the nodes that are added from now on. No busy machine lets this lease expire. */
  Timing timing = new Timing(Duration.ofSeconds(60), Duration.ofSeconds(1), Duration.ofSeconds(5));

  /** The watchdog of the nodes that are added from now on. */
  Optional<Watchdog> watchdog = Optional.empty();

  /** Wraps the store clients of the nodes that are added from now on. */
  UnaryOperator<ClusterStore> clients = UnaryOperator.identity();

  private final String scope;
  private final Optional<ThreadPools> shared;
  private Ticker nextTicker = ticker;
  private Optional<NodeListener> nextListener = Optional.empty();

  /** Each node has threads of its own. */
  TestCluster() {
    this("herd", Optional.empty());
  }

  TestCluster(String scope, Optional<ThreadPools> shared) {
    this.scope = scope;
    this.shared = shared;
  }

  /** The next node has this clock, which must show what {@link #ticker} does. */
  TestCluster with(Ticker other) {
    nextTicker = other;
    return this;
  }

  /** The next node has this listener. */
  TestCluster with(NodeListener listener) {
    nextListener = Optional.of(listener);
    return this;
  }

  HaNode add(String name) {
    HaNode node = prepare(name);
    node.start();
    return node;
  }

  /** A node that is not started. */
  HaNode prepare(String name) {
    NodeName node = NodeName.of(name);
    FakeResource resource = new FakeResource();
    resources.put(node, resource);
    HaNode ha = make(node, resource);
    nodes.put(node, ha);
    nextTicker = ticker;
    nextListener = Optional.empty();
    return ha;
  }

  private HaNode make(NodeName node, FakeResource resource) {
    NodeSettings settings =
        new NodeSettings(
            new ClusterId("service", scope),
            node,
            "postgres://" + node + ":5432/postgres",
            "",
            "http://" + node + ":8008/patroni",
            Tags.NONE,
            Optional.of("{}"),
            false,
            Optional.empty());
    ClusterConfig config =
        new ClusterConfig(
            "{}",
            false,
            timing,
            FailoverPolicy.DEFAULT,
            false,
            false,
            SynchronousReplication.OFF,
            Optional.empty(),
            Optional.empty(),
            List.of(),
            List.of());
    return new NodeRuntime(
        settings,
        config,
        new Plugins(
            clients.apply(store.client(node)),
            resource,
            new Neighbours(node),
            watchdog,
            false,
            Optional.empty(),
            nextTicker),
        shared.orElseGet(() -> ThreadPools.own(settings, ThreadPools.DAEMONS)),
        nextListener);
  }

  FakeResource resource(String name) {
    return resources.get(NodeName.of(name));
  }

  /** The one node whose resource is writable, if exactly one is. */
  Optional<NodeName> primary() {
    List<NodeName> all =
        resources.entrySet().stream()
            .filter(entry -> entry.getValue().writable())
            .map(Map.Entry::getKey)
            .toList();
    return all.size() == 1 ? Optional.of(all.get(0)) : Optional.empty();
  }

  @Override
  public void close() {
    resources.values().forEach(FakeResource::releaseObserve);
    nodes.values().forEach(HaNode::close);
    store.close();
  }

  /** The gateway of a node that a test builds itself. */
  PeerGateway neighbours(NodeName self) {
    return new Neighbours(self);
  }

  /** Asks the other nodes of this JVM as the REST API would. */
  private final class Neighbours implements PeerLeaseGateway {
    private final NodeName self;

    Neighbours(NodeName self) {
      this.self = self;
    }

    @Override
    public CompletionStage<Optional<String>> exchange(
        MemberRecord member, String message, Duration timeout) {
      return isolated.contains(self) || isolated.contains(member.name())
          ? CompletableFuture.completedFuture(Optional.empty())
          : nodes
              .get(member.name())
              .answerPeerLease(message)
              .handle((answer, failure) -> Optional.ofNullable(answer));
    }

    @Override
    public CompletionStage<PeerStatus> ask(MemberRecord member, Duration timeout) {
      HaNode node = nodes.get(member.name());
      if (node == null || node.ended().toCompletableFuture().isDone()) {
        return CompletableFuture.completedFuture(PeerStatus.unreachable(member.name()));
      }
      return node.refresh().thenApply(Neighbours::answer);
    }

    @Override
    public CompletionStage<FailsafeVote> mayGoOn(
        NodeName member, String apiUrl, FailsafePing ping, Duration timeout) {
      HaNode node = nodes.get(member);
      if (node == null || node.ended().toCompletableFuture().isDone()) {
        return CompletableFuture.completedFuture(vote(member, false, "gone"));
      }
      return node.failsafePing(ping.leader(), Optional.of(ping.ttl()), Map.of())
          .handle(
              (answer, failure) ->
                  vote(member, answer instanceof FailsafeAnswer.Accepted, String.valueOf(answer)));
    }

    private static FailsafeVote vote(NodeName member, boolean accepted, String detail) {
      return new FailsafeVote(member, accepted, OptionalLong.empty(), detail);
    }

    private static PeerStatus answer(NodeStatus status) {
      Optional<ResourceReport> report = status.report().filter(r -> r.running().alive());
      return report
          .map(
              r ->
                  new PeerStatus(
                      status.name(),
                      true,
                      r.role() == Role.PRIMARY,
                      r.position(),
                      status.tags(),
                      false,
                      Optional.of(r.streaming())))
          .orElseGet(() -> PeerStatus.unreachable(status.name()));
    }

    @Override
    public void close() {
      // Nothing is kept open.
    }
  }
}
