package io.matriarch.agent.check;

import static io.matriarch.agent.client.Assessment.Status.WARNING;

import io.matriarch.agent.client.Assessment.Finding;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Signal;
import java.util.List;
import java.util.function.Predicate;

/** The findings about replicas that are missing, behind or unfit. */
final class ReplicaRisks extends Risks {
  ReplicaRisks(Basis basis) {
    super(basis);
  }

  @Override
  void find() {
    List<String> missing = seen.missing().stream().map(NodeName::value).sorted().toList();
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
                  ? "Start each missing agent, or replace its machine. If a node has left for good, run matriarch store remove with its name."
                  : "Start each missing agent. If a member has left for good, run matriarchctl reload "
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
        "No WAL streams to %s.",
        seen.members().stream().anyMatch(follows.and(MemberFacts::cannotStart))
            ? "Run matriarchctl why, which names the cause. If a member's data are damaged, run matriarchctl reinit "
                + seen.cluster()
                + " with its name."
            : "Run matriarchctl why, which names the cause.");
    members(
        "needs-clone",
        WARNING,
        m -> m.signals().has(Signal.NEEDS_CLONE),
        "Only a new copy lets %s catch up, so no slot keeps WAL for it.",
        "Unless its archive is only away, run matriarchctl reinit "
            + seen.cluster()
            + " with its name.");
    members(
        "cannot-rewind",
        WARNING,
        MemberFacts::cannotRewind,
        "Neither wal_log_hints nor data checksums are on for %s, so a former primary cannot be rewound, and needs a whole new copy.",
        "Run matriarchctl edit-config -p wal_log_hints=on, and then matriarchctl restart "
            + seen.cluster()
            + " --rolling --pending.");
    members(
        "replay-behind",
        WARNING,
        m -> m.mayLead() && m.replayBehind(),
        "Replay is paused or far behind on %s: a promotion would wait for it.",
        "Call pg_wal_replay_resume(), or check the disk and long queries there.");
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
            "Mend it, or give it the tag nofailover if it is not meant to lead.");
      }
    }
  }
}
