package io.matriarch.cli.internal.cluster;

import io.matriarch.agent.client.Assessment;
import io.matriarch.agent.client.ClusterClient;
import io.matriarch.agent.client.ClusterException;
import io.matriarch.agent.client.ClusterState;
import io.matriarch.agent.client.Member;
import io.matriarch.cli.CtlException;
import io.matriarch.core.api.ConfigHistory;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.shared.config.BlockedCommits;
import io.matriarch.core.internal.shared.config.Values;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.wire.SyncCodec;
import io.matriarch.core.wire.Vocabulary;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * One cluster, or one group of a Citus cluster, at one moment.
 *
 * @param name its scope
 * @param group its group, if one was asked for
 * @param client operates it
 * @param state as the client read it from the store
 */
public record Cluster(String name, OptionalInt group, ClusterClient client, ClusterState state) {

  private static final Duration SOON = Duration.ofSeconds(10);

  /** Who holds the leader key, whether or not a member of that name is listed. */
  public Optional<String> leaderName() {
    return state.leaderName().map(NodeName::value);
  }

  public Optional<Member> leader() {
    return state.leader();
  }

  /** Whether the members manage something else than PostgreSQL. */
  public boolean ownResource() {
    return members().stream()
        .flatMap(member -> member.published().stream())
        .anyMatch(member -> Vocabulary.isOwnResource(member.connUrl()));
  }

  /** By name. */
  public List<Member> members() {
    return state.members();
  }

  public Optional<Member> member(String memberName) {
    return state.member(memberName);
  }

  /** The store's keys, for output that quotes them. */
  public ClusterView view() {
    return state.view().orElseThrow();
  }

  /** The member's record; commands always read the store, so there is one. */
  public static MemberRecord published(Member member) {
    return member.published().orElseThrow();
  }

  /** The member's answer to a GET; empty if that is an error, as from an older version. */
  public Map<String, Object> document(Member member, String path) throws ClusterException {
    try {
      return Json.object(client.get(member, path, SOON)).orElse(Map.of());
    } catch (ClusterException failure) {
      if (failure.httpStatus().isPresent()) {
        return Map.of();
      }
      throw failure;
    }
  }

  /** The leader, if it is listed, then the others by name: who knows most is asked first. */
  public List<Member> leaderFirst() {
    return members().stream()
        .sorted((a, b) -> Boolean.compare(b.isLeader(), a.isLeader()))
        .toList();
  }

  /**
   * @throws CtlException no member answers with one
   */
  public ConfigHistory configHistory() {
    try {
      return client.configHistory();
    } catch (ClusterException e) {
      throw new CtlException(e.getMessage());
    }
  }

  /**
   * What to wait for and how to go on, if no leader can start and no member is about to lead. Asks
   * the members only then.
   */
  public Optional<String> impasse() {
    if ((leaderName().isPresent() && !leaderIsDown())
        || members().stream().noneMatch(member -> published(member).native_())) {
      return Optional.empty();
    }
    try {
      return Optional.of(client.assess(state))
          .filter(
              report ->
                  (report.leader().isEmpty() || leaderIsDown()) && report.candidates().isEmpty())
          .map(Assessment::verdict);
    } catch (ClusterException noReport) {
      return Optional.empty();
    }
  }

  private boolean leaderIsDown() {
    return leader()
        .filter(it -> it.failedStart().isPresent() && published(it).state() != RunState.RUNNING)
        .isPresent();
  }

  /** The store has nothing under this name. */
  public boolean isUnknown() {
    return members().isEmpty() && view().config().isEmpty() && view().initialize().isEmpty();
  }

  public boolean isPaused() {
    return state.isPaused();
  }

  /** Seconds between two looks of a member at the cluster. */
  public long loopWait() {
    return Values.integer(state.configDocument().get("loop_wait"), "s").orElse(10);
  }

  public boolean isStandbyCluster() {
    return state.config().standbyCluster().isPresent();
  }

  /** The system identifier, or the word that stands for its absence. */
  public String systemId() {
    return view()
        .initialize()
        .map(Versioned::value)
        .map(id -> id.isEmpty() ? "initializing" : id)
        .orElse("uninitialized");
  }

  /** The role to print. A former leader counts as synchronous while the state names it. */
  public Member.Role role(Member member) {
    if (member.isLeader() || !isSynchronous() || !inSync(member)) {
      return member.role();
    }
    return state.config().synchronous().mode() == Mode.QUORUM
        ? Member.Role.QUORUM_STANDBY
        : Member.Role.SYNC_STANDBY;
  }

  /**
   * True if the member's record still says that it runs as the primary, although it has lost the
   * leader lock. The record of a dead machine stays like that until it expires. In a pause, a
   * primary may really run without the lock.
   */
  public boolean isDeposed(Member member) {
    MemberRecord record = published(member);
    return !member.isLeader()
        && !isPaused()
        && record.native_()
        && record.role() == Role.PRIMARY
        && record.state() == RunState.RUNNING;
  }

  /** Returns a warning if commits would wait because these replicas stop streaming. */
  public Optional<String> blockedWithout(List<Member> away) {
    List<String> names =
        away.stream().filter(Member::isStreaming).map(it -> it.name().value()).toList();
    return leader()
        .filter(_ -> !names.isEmpty())
        .flatMap(
            it -> blocked(it, names, "until " + String.join(" or ", names) + " streams again"));
  }

  /** Returns a warning if commits would wait after this member has become the primary. */
  public Optional<String> blockedOn(Member primary) {
    return blocked(primary, List.of(), "on " + primary.name() + " until more replicas stream");
  }

  private Optional<String> blocked(Member primary, List<String> away, String when) {
    List<MemberRecord> replicas =
        members().stream()
            .filter(it -> !it.name().equals(primary.name()) && !away.contains(it.name().value()))
            .filter(it -> it.state() == RunState.RUNNING && !isDeposed(it))
            .filter(it -> it.isStreaming() || it.isLeader() || leaderName().isEmpty())
            .map(Cluster::published)
            .toList();
    long confirmers = BlockedCommits.confirmers(state.config(), primary.site(), replicas);
    return BlockedCommits.warning(state.config(), confirmers, when).map("Warning: "::concat);
  }

  public boolean isSynchronous() {
    return state.config().synchronous().mode() != Mode.OFF;
  }

  /**
   * True if the synchronous state names the member, as its leader or as a standby. In mode {@code
   * on}, the quorum around a promotion vouches for no standby.
   */
  public boolean inSync(Member member) {
    return view()
        .sync()
        .flatMap(stored -> SyncCodec.decode(stored.value()))
        .filter(sync -> sync.lists(member.name()))
        .filter(
            sync ->
                state.config().synchronous().mode() == Mode.QUORUM
                    || sync.epoch().isEmpty()
                    || sync.provesComplete(member.name()))
        .isPresent();
  }
}
