package io.matriarch.agent.check;

import static io.matriarch.agent.client.Assessment.Status.UNKNOWN;
import static io.matriarch.agent.client.Assessment.Status.WARNING;

import io.matriarch.core.model.Signal;
import java.util.List;
import java.util.Map;

/** The findings about agents that are stuck, unguarded, open or silent. */
final class AgentRisks extends Risks {
  AgentRisks(Basis basis) {
    super(basis);
  }

  @Override
  void find() {
    for (MemberFacts member : seen.members()) {
      Map<String, Object> stuck = member.signals().object(Signal.STUCK);
      if (!stuck.isEmpty()) {
        add(
            "member-stuck",
            WARNING,
            List.of(member),
            "%s makes no progress: %s.".formatted(member.name(), stuck.get("reason")),
            String.valueOf(stuck.get("remedy")));
      }
    }
    members(
        "no-leash",
        WARNING,
        m -> !seen.ownResource() && m.unguarded() && (m.mayLead() || seen.leads(m)),
        "No leash guards %s: if the agent dies or freezes, its primary stays writable beside the next one.",
        "Set leash to on and restart the agent; if it is on, the agent's log names the cause.");
    members(
        "no-leash",
        WARNING,
        m -> seen.ownResource() && m.unguarded() && (m.mayLead() || seen.leads(m)),
        "No leash guards %s: a server outside the JVM stays writable beside the next primary if the JVM dies or freezes.",
        "Call HaNodeBuilder.leash; if you do, the node's log names the cause. A resource inside the JVM must check writableUntil instead.");
    members(
        "open-api",
        WARNING,
        MemberFacts::apiOpen,
        "Anybody who reaches the REST API of %s can reconfigure the cluster.",
        "Set restapi.authentication, allowlist or verify_client, and reload.");
    cluster(
        "leader-unlisted",
        UNKNOWN,
        seen.leaderName().isPresent() && seen.leader().isEmpty(),
        "The leader has no member record, so it cannot be asked.",
        "Check that its agent runs; if not, its lock expires within ttl.");
    members(
        "member-silent",
        UNKNOWN,
        m -> !m.answers(),
        "No answer came from %s.",
        "Check that the agent runs, and that the others reach its restapi.connect_address.");
    members(
        "member-late",
        UNKNOWN,
        m -> forecast.survives().isEmpty() && m.answersLate(),
        "PostgreSQL did not tell its LSN in time on %s.",
        "Check that machine's load, and ask again.");
    members(
        "member-patroni",
        UNKNOWN,
        m -> m.answers() && m.runsPatroni(),
        "Patroni runs on %s, and tells nothing of watchdog, slots, archiving or certificates.",
        "Check these by hand, or finish the migration.");
    members(
        "member-unchecked",
        UNKNOWN,
        m -> m.answers() && !m.runsPatroni() && !m.inspected(),
        "Not all that a take-over needs is known for %s.",
        "Ask again if its machine is busy. Upgrade an older agent; otherwise check that it can connect to PostgreSQL.");
  }
}
