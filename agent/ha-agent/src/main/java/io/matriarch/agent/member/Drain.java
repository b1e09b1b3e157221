package io.matriarch.agent.member;

import io.matriarch.agent.client.ClusterClient;
import io.matriarch.agent.client.ClusterException;
import io.matriarch.agent.client.ClusterState;
import io.matriarch.agent.client.Member;
import io.matriarch.agent.client.Outcome;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.internal.shared.config.BlockedCommits;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Tags;
import io.matriarch.postgres.PostgresNode;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/** Takes the roles of primary and synchronous standby from a member, and keeps them away. */
record Drain(PostgresNode node, ClusterClient client) {
  private static final Duration ASK_EVERY = Duration.ofMillis(500);

  void run(Duration within) throws InterruptedException, TimeoutException {
    long begun = System.nanoTime();
    AtomicReference<Tags> before = new AtomicReference<>();
    boolean drained = false;
    try {
      while (true) {
        Optional<String> obstacle = step(before);
        drained = obstacle.isEmpty();
        if (drained) {
          return;
        }
        if (within.minusNanos(System.nanoTime() - begun).isNegative()) {
          throw new TimeoutException(
              "%s is not drained after %s: %s"
                  .formatted(node.status().name(), within, obstacle.get()));
        }
        TimeUnit.NANOSECONDS.sleep(ASK_EVERY.toNanos());
      }
    } finally {
      if (!drained && before.get() != null) {
        node.changeTags(_ -> before.get());
      }
    }
  }

  /**
   * Returns what is still missing.
   *
   * @param before receives the former tags when this method changes them
   */
  private Optional<String> step(AtomicReference<Tags> before) {
    NodeName self = node.status().name();
    ClusterState cluster;
    try {
      cluster = client.read();
    } catch (ClusterException unread) {
      return Optional.of(unread.getMessage());
    }
    if (before.get() == null) {
      long others =
          cluster.members().stream()
              .filter(it -> !it.name().equals(self) && (it.isLeader() || it.isStreaming()))
              .count();
      if (others == 0) {
        return Optional.of("no other member leads or streams; add a member first");
      }
      // A drain may lower the majority, but must not leave a strict cluster with a single database.
      ClusterConfig after =
          others == 1 ? cluster.config() : MajorityKeys.without(cluster.config(), self.value());
      Optional<String> blocked =
          BlockedCommits.warning(after, others - 1, "until you start or add a member");
      if (blocked.isPresent()) {
        return blocked;
      }
      node.changeTags(
          tags -> {
            before.set(tags);
            return tags.withNofailover(true).withNosync(true);
          });
    }
    if (cluster.leaderName().equals(Optional.of(self))) {
      Outcome outcome = client.switchover(self, Optional.empty(), Optional.empty());
      return Optional.of("the switchover is " + outcome);
    }
    if (cluster.leaderName().isEmpty()) {
      return Optional.of("the cluster has no leader");
    }
    if (cluster.member(self.value()).map(Member::tags).filter(Tags::nosync).isEmpty()) {
      return Optional.of("the store does not show the member's new tags yet");
    }
    return cluster.synchronousSet().contains(self)
        ? Optional.of("the leader still has it as a synchronous standby")
        : Optional.empty();
  }
}
