package io.matriarch.agent.rest;

import io.matriarch.core.api.Command;
import io.matriarch.core.api.CommandResult;
import io.matriarch.core.api.ConfigHistory;
import io.matriarch.core.api.FailsafeAnswer;
import io.matriarch.core.api.HaNode;
import io.matriarch.core.api.JournalEntry;
import io.matriarch.core.api.NodeStatus;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.resource.UpgradableResource;
import io.matriarch.core.store.StoreServers;
import io.matriarch.core.tls.ClusterKey;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The node as the REST API sees it. Called by several threads; must not block unless a method says
 * so.
 */
public interface NodeView {

  /**
   * What the node itself answers. It has no configuration file.
   *
   * @param node a node of this program
   * @return the view of it
   */
  static NodeView of(HaNode node) {
    return of(node, () -> false);
  }

  /**
   * The same for a program that can read the node's local configuration again.
   *
   * @param node a node of this program
   * @param reload answers {@link #reload}
   * @return the view of it
   */
  static NodeView of(HaNode node, BooleanSupplier reload) {
    return new NodeView() {
      @Override
      public NodeStatus status() {
        return node.status();
      }

      @Override
      public CompletionStage<NodeStatus> refresh() {
        return node.refresh();
      }

      @Override
      public CompletionStage<NodeStatus> reread() {
        return node.reread();
      }

      @Override
      public CompletionStage<CommandResult> submit(Command command) {
        return node.submit(command);
      }

      @Override
      public CompletionStage<Void> nextConfigChange() {
        return node.nextConfigChange();
      }

      @Override
      public CompletionStage<Void> nextStatusChange() {
        return node.nextStatusChange();
      }

      @Override
      public List<JournalEntry> journal() {
        return node.journal();
      }

      @Override
      public List<String> recording() {
        return node.recording();
      }

      @Override
      public ConfigHistory configHistory() {
        return node.configHistory();
      }

      @Override
      public Optional<ClusterKey> clusterKey() {
        return node.clusterKey();
      }

      @Override
      public Map<String, Object> inspect(Duration within) {
        return node.inspect(within);
      }

      @Override
      public Optional<StoreServers> storeServers(Duration within) {
        return node.storeServers(within);
      }

      @Override
      public Optional<UpgradableResource.Steps> upgradeSteps() {
        return node.upgradeSteps();
      }

      @Override
      public long suspensions() {
        return node.counters().suspensions();
      }

      @Override
      public boolean reload() {
        return reload.getAsBoolean();
      }

      @Override
      public CompletionStage<FailsafeAnswer> failsafePing(NodeName leader, Optional<Duration> ttl) {
        return node.failsafePing(leader, ttl, Map.of());
      }

      @Override
      public CompletionStage<FailsafeAnswer> failsafePing(
          NodeName leader, Optional<Duration> ttl, Map<String, Long> slots) {
        return node.failsafePing(leader, ttl, slots);
      }

      @Override
      public CompletionStage<String> answerPeerLease(String message) {
        return node.answerPeerLease(message);
      }
    };
  }

  /** {@return the latest snapshot} */
  NodeStatus status();

  /**
   * A snapshot with a new look at the resource; see {@link io.matriarch.core.api.HaNode#refresh}.
   *
   * @return the snapshot to come
   */
  CompletionStage<NodeStatus> refresh();

  /**
   * A snapshot with a new read of the store; see {@link io.matriarch.core.api.HaNode#reread}.
   *
   * @return the snapshot to come
   */
  CompletionStage<NodeStatus> reread();

  /**
   * Tells of the next change; see {@link io.matriarch.core.api.HaNode#nextConfigChange}. By default
   * it never does, and the node takes a rolling restart up only when it is asked about one.
   *
   * @return the change to come
   */
  default CompletionStage<Void> nextConfigChange() {
    return new CompletableFuture<>();
  }

  /**
   * Tells of the next snapshot; see {@link io.matriarch.core.api.HaNode#nextStatusChange}. By
   * default it completes after a second, so the status is polled while an operation needs it.
   *
   * @return the change to come
   */
  default CompletionStage<Void> nextStatusChange() {
    return new CompletableFuture<Void>().completeOnTimeout(null, 1, TimeUnit.SECONDS);
  }

  /**
   * Asks the node for something; see {@link io.matriarch.core.api.HaNode#submit}.
   *
   * @param command what to do
   * @return how it ended
   */
  CompletionStage<CommandResult> submit(Command command);

  /**
   * {@return what the node decided and did last; see {@link io.matriarch.core.api.HaNode#journal}}
   */
  List<JournalEntry> journal();

  /** {@return what it took up and decided; see {@link io.matriarch.core.api.HaNode#recording}} */
  List<String> recording();

  /** {@return {@link io.matriarch.core.api.HaNode#configHistory}; by default an empty one} */
  default ConfigHistory configHistory() {
    return ConfigHistory.empty();
  }

  /**
   * {@return the key with which the members sign their requests while their REST API has no
   * credentials} A PostgreSQL member derives it from the replication password. Does not block.
   */
  default Optional<ClusterKey> clusterKey() {
    return Optional.empty();
  }

  /** {@return {@link io.matriarch.core.api.HaCounters#suspensions}; by default 0} */
  default long suspensions() {
    return 0;
  }

  /**
   * Has the local configuration read again, soon.
   *
   * @return false if this node has no configuration file to read
   */
  boolean reload();

  /**
   * Passes on a leader's question; see {@link io.matriarch.core.api.HaNode#failsafePing}.
   *
   * @param leader who asks
   * @param ttl for how long it counts on an acceptance, if it says so
   * @return the node's answer
   */
  CompletionStage<FailsafeAnswer> failsafePing(NodeName leader, Optional<Duration> ttl);

  /**
   * The same from a leader that sends its slots, by which this node advances its copies. By default
   * the slots are ignored.
   *
   * @param leader who asks
   * @param ttl for how long it counts on an acceptance, if it says so
   * @param slots the LSN of each slot, in bytes
   * @return this node's answer
   */
  default CompletionStage<FailsafeAnswer> failsafePing(
      NodeName leader, Optional<Duration> ttl, Map<String, Long> slots) {
    return failsafePing(leader, ttl);
  }

  /**
   * Passes on a message of fast failover; see {@link io.matriarch.core.api.HaNode#answerPeerLease}.
   * By default the node takes no part.
   *
   * @param message as it was sent
   * @return the node's answer
   */
  default CompletionStage<String> answerPeerLease(String message) {
    return CompletableFuture.completedStage("{}");
  }

  /**
   * See {@link io.matriarch.core.api.HaNode#inspect}. May block.
   *
   * @param within how long at most
   * @return the node's facts; by default none
   */
  default Map<String, Object> inspect(Duration within) {
    return Map.of();
  }

  /**
   * See {@link io.matriarch.core.api.HaNode#storeServers}. May block.
   *
   * @param within how long at most
   * @return empty if the store did not answer; by default {@link StoreServers#UNTOLD}
   */
  default Optional<StoreServers> storeServers(Duration within) {
    return Optional.of(StoreServers.UNTOLD);
  }

  /**
   * Asks the servers of the built-in store for its nodes, and for the ports that they reach. May
   * block.
   *
   * @return facts whose fields may change; empty if no server answered; by default no facts
   */
  default Optional<Map<String, Object>> builtInStore() {
    return Optional.of(Map.of());
  }

  /** {@return the resource's part in a major upgrade; see {@link HaNode#upgradeSteps}} */
  default Optional<UpgradableResource.Steps> upgradeSteps() {
    return Optional.empty();
  }

  /** {@return the certificates that the node shows as a client, by setting; by default none} */
  default Map<String, Path> clientCertificates() {
    return Map.of();
  }
}
