package io.matriarch.operations.internal.check;

import static io.matriarch.agent.client.Assessment.Status.WARNING;

import io.matriarch.agent.client.Assessment.Finding;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.Majority;
import io.matriarch.core.internal.shared.config.BlockedCommits;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import io.matriarch.core.internal.shared.config.Values;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Signal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The findings about replicas that are missing, lag behind or cannot take over. */
final class ReplicaRisks extends Risks {
  ReplicaRisks(Basis basis) {
    super(basis);
  }

  /** Reports three or more databases that may still acknowledge a commit with one copy. */
  private void oneDisk() {
    MemberFacts leader = seen.leader().orElse(null);
    ClusterConfig config = seen.config();
    Map<String, Object> keys = Json.object(config.text()).orElse(Map.of());
    if (leader == null
        || config.fewestConfirmations() > 0
        || seen.standbyCluster()
        || seen.ownResource()
        || !Values.bool(keys.get(MajorityKeys.ENABLED)).orElse(true)
        || (!seen.synchronous() && leader.standbysAsPrimary().count() > 0)
        || !seen.members().stream().allMatch(m -> m.published().native_())) {
      return;
    }
    List<MemberRecord> replicas = seen.replicas().stream().map(MemberFacts::published).toList();
    List<String> settings = new ArrayList<>();
    if (config.majority().isEmpty()) {
      settings.addAll(List.of("synchronous_mode=quorum", MajorityKeys.ENABLED + "=true"));
    }
    Stream.of(MajorityKeys.STRICT, MajorityKeys.COUNT)
        .filter(key -> MajorityKeys.isExplicit(keys, key))
        .forEach(key -> settings.add(key + "=null"));
    replicas.stream()
        .map(replica -> replica.name().value())
        .filter(name -> config.majority().orElse(Majority.NONE).removed().contains(name))
        .forEach(name -> settings.add("majority.members." + name + "=null"));
    cluster(
        "commits-on-one-disk",
        WARNING,
        !settings.isEmpty()
            && BlockedCommits.confirmers(config, leader.published().site(), replicas) >= 2,
        "The cluster has three or more databases, but may acknowledge a commit that is only on the primary's disk.",
        "To commit on a majority, run matriarchctl edit-config -s SETTINGS. To accept the risk instead, set synchronous_majority to false."
            .replace("SETTINGS", String.join(" -s ", settings)));
  }

  @Override
  void find() {
    oneDisk();
    // The majority rule remembers its members, also after the agents have forgotten them.
    SortedSet<String> counted =
        new TreeSet<>(seen.config().majority().orElse(Majority.NONE).members());
    seen.view().stream()
        .flatMap(view -> view.members().keySet().stream())
        .forEach(name -> counted.remove(name.value()));
    List<String> missing =
        Stream.concat(
                seen.missing().stream().map(NodeName::value),
                counted.stream().filter(_ -> seen.view().isPresent()))
            .distinct()
            .sorted()
            .toList();
    if (!missing.isEmpty()) {
      boolean builtIn = seen.storeNodes().filter(nodes -> !nodes.members().isEmpty()).isPresent();
      findings.add(
          new Finding(
              "member-missing",
              WARNING,
              missing,
              Words.list(missing, "and")
                  + (missing.size() == 1 ? " is" : " are")
                  + " down, or cut off from the store.",
              builtIn
                  ? "Start each missing agent, or replace its machine. If a node is permanently gone, run matriarch store remove with its name."
                  : !counted.isEmpty()
                      ? "Start each missing agent. If a member that counts for the majority rule is permanently gone, run matriarchctl edit-config -s majority.members.NAME=false, and then matriarchctl reload %s."
                          .formatted(seen.cluster())
                          .replace("NAME=", counted.first() + "=")
                      : "Start each missing agent. If a member is permanently gone, clear this finding with matriarchctl reload "
                          + seen.cluster()
                          + "."));
    }
    Predicate<MemberFacts> follows =
        m ->
            seen.leaderName().isPresent()
                && !seen.leads(m)
                && m.answers()
                && !m.peer().primary()
                && !seen.standsStillForRestore();
    Predicate<MemberFacts> cutOffStandbyLeader =
        m -> seen.standbyCluster() && seen.leads(m) && m.serverRuns() && !m.receivesWal();
    members(
        "not-streaming",
        WARNING,
        follows
            .and(m -> !m.serverRuns() || (!m.streams() && !m.published().tags().nostream()))
            .or(cutOffStandbyLeader),
        "Streaming replication is not running on %s.",
        seen.members().stream().anyMatch(follows.and(MemberFacts::cannotStart))
            ? "Run matriarchctl why to see the cause. If a member's data are damaged, run matriarchctl reinit "
                + seen.cluster()
                + " with the name of the member."
            : "Run matriarchctl why to see the cause.");
    each(
        "start-fails",
        WARNING,
        m ->
            m.signals().has(Signal.FAILED_START_PARAMETERS)
                ? Stream.empty()
                : m.signals().text(Signal.FAILED_START).stream(),
        (cause, on) ->
            "The last start has failed on %s: %s.".formatted(Words.names(on, "and"), cause),
        "Fix the cause that the message names. The server's log has the details.");
    members(
        "needs-clone",
        WARNING,
        m -> m.signals().has(Signal.NEEDS_CLONE),
        "A new clone is needed before %s can catch up. Until then, no replication slot keeps WAL for such a member.",
        "If the WAL archive is temporarily unavailable, restore access to it. Otherwise, run matriarchctl reinit "
            + seen.cluster()
            + " with the name of the member.");
    members(
        "cannot-rewind",
        WARNING,
        MemberFacts::cannotRewind,
        "Neither wal_log_hints nor data checksums are on for %s, so pg_rewind cannot run. After a failover, the former primary needs a full clone.",
        "Run matriarchctl edit-config -p wal_log_hints=on, and then matriarchctl restart "
            + seen.cluster()
            + " --rolling --pending.");
    members(
        "replay-behind",
        WARNING,
        m -> m.mayLead() && m.replayBehind(),
        "WAL replay is paused or far behind on %s. A promotion would have to wait until replay has finished.",
        "If replay is paused, call pg_wal_replay_resume(). Otherwise, look for a slow disk or long-running queries on that replica.");
    for (Forecast.Chance chance : forecast.chances()) {
      MemberFacts member = chance.member();
      boolean meantTo = member.mayLead() && (!seen.synchronous() || isListed(member));
      if (chance.is(false)
          && meantTo
          && member.streams()
          && !member.lacksStore()
          && !forecast.mayBeElected(member)
          && !forecast.candidates().isEmpty()) {
        add(
            "unfit-replica",
            WARNING,
            List.of(member),
            "%s cannot take over: it %s.".formatted(member.name(), chance.reason()),
            "Fix the cause. If the member should never become the primary, give it the tag nofailover.");
      }
    }
  }
}
