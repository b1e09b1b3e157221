package io.matriarch.postgres.live;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.StandbyCluster;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.Role;
import io.matriarch.core.net.OwnThread;
import io.matriarch.postgres.instance.Instance;
import io.matriarch.postgres.sql.Connections;
import io.matriarch.postgres.sql.ReplicationProtocol;
import io.matriarch.postgres.sql.ReplicationProtocol.Identity;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Refuses to promote a standby cluster while a server of the primary cluster accepts writes, or has
 * WAL that the standby leader lacks. A server that does not answer prevents nothing, because a
 * standby cluster exists for the day on which the other site is lost.
 */
record ClusterPromotion(Instance instance) {
  /** All servers are asked at once, because a review that comes too late refuses nothing. */
  private static final Duration WITHIN = Duration.ofSeconds(3);

  private static final String OVERRIDE =
      "run matriarchctl edit-config --no-check -s standby_cluster=null";

  private record Remote(String address, boolean writable, Identity identity) {}

  /** Blocks for a few seconds if this change promotes the cluster and this member is its leader. */
  Optional<String> refusal(String stored, String proposed, List<MemberRecord> members) {
    Optional<StandbyCluster> followed = ClusterConfig.parse(stored).standbyCluster();
    boolean leads =
        members.stream()
            .anyMatch(
                it ->
                    it.name().equals(instance.config().name()) && it.role() == Role.STANDBY_LEADER);
    if (followed.isEmpty()
        || !leads
        || ClusterConfig.parse(proposed).standbyCluster().isPresent()) {
      return Optional.empty();
    }
    List<CompletableFuture<Optional<Remote>>> asked =
        followed.get().source().servers().stream().map(this::ask).toList();
    List<Remote> remotes = asked.stream().flatMap(answer -> answer.join().stream()).toList();
    try (Connection here = instance.connections().localReplication(WITHIN)) {
      return judge(ReplicationProtocol.identify(here), remotes);
    } catch (SQLException e) {
      return remotes.stream()
          .findFirst()
          .map(
              remote ->
                  "standby_cluster: the standby leader's server does not answer, so it cannot be compared with %s; try again, or %s"
                      .formatted(remote.address(), OVERRIDE));
    }
  }

  private static Optional<String> judge(Identity own, List<Remote> remotes) {
    List<Remote> related =
        remotes.stream().filter(it -> it.identity().systemId().equals(own.systemId())).toList();
    Optional<Remote> primary = related.stream().filter(Remote::writable).findFirst();
    if (primary.isPresent()) {
      return Optional.of(
          "standby_cluster: %s still accepts writes, so there would be two primaries; run matriarchctl demote-cluster there first, or stop that cluster. To make this cluster an independent copy, %s"
              .formatted(primary.get().address(), OVERRIDE));
    }
    return related.stream()
        .filter(it -> it.identity().timeline() >= own.timeline())
        .filter(it -> it.identity().flushed().bytes() > own.flushed().bytes())
        .max(Comparator.comparingLong(it -> it.identity().flushed().bytes()))
        .map(
            ahead ->
                "standby_cluster: %s has WAL up to %s, but the standby leader only up to %s, so commits would be lost; let this cluster catch up first, if necessary by promoting the other cluster again. To accept the loss, %s"
                    .formatted(
                        ahead.address(), ahead.identity().flushed(), own.flushed(), OVERRIDE));
  }

  private CompletableFuture<Optional<Remote>> ask(ReplicationSource server) {
    return OwnThread.call("matriarch-review", () -> look(server))
        .toCompletableFuture()
        .completeOnTimeout(Optional.empty(), WITHIN.toMillis(), TimeUnit.MILLISECONDS);
  }

  private Optional<Remote> look(ReplicationSource server) {
    try (Connection there = instance.connections().replication(server, WITHIN)) {
      return Optional.of(
          new Remote(
              server.address(),
              Connections.isWritable(there),
              ReplicationProtocol.identify(there)));
    } catch (SQLException unreachable) {
      return Optional.empty();
    }
  }
}
