package io.matriarch.operations.internal.check;

import static io.matriarch.agent.client.Assessment.Status.CRITICAL;
import static io.matriarch.agent.client.Assessment.Status.UNKNOWN;
import static io.matriarch.agent.client.Assessment.Status.WARNING;

import io.matriarch.agent.client.Assessment.Status;
import io.matriarch.core.api.FastFailover;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.wire.SyncCodec;
import java.util.List;
import java.util.Optional;

/** The findings about the leader, and about what keeps another member from taking over. */
final class TakeOverRisks extends Risks {
  TakeOverRisks(Basis basis) {
    super(basis);
  }

  @Override
  void find() {
    members(
        "second-primary",
        CRITICAL,
        m -> seen.leaderName().isPresent() && !seen.leads(m) && m.peer().primary(),
        "PostgreSQL runs as a primary without the leader lock on %s.",
        "Prevent clients from connecting to that server, and run matriarchctl why.");
    // Skip these checks during a restore, which stops the servers on purpose and has its own
    // finding.
    if (!seen.standsStillForRestore()) {
      takeOver();
      basis.needs().lacks().forEach(this::lack);
    }
    grouped(MemberFacts::addresses)
        .forEach(
            (address, on) -> {
              if (on.size() > 1) {
                add(
                    "same-address",
                    CRITICAL,
                    on,
                    "%s publish the same address, %s.".formatted(Words.names(on, "and"), address),
                    "Give each member a unique connect_address that the other members can reach.");
              }
            });
  }

  private void takeOver() {
    boolean known = seen.view().isPresent();
    boolean paused = known && seen.config().paused();
    cluster(
        "no-leader",
        CRITICAL,
        known && seen.leaderName().isEmpty(),
        "No member holds the leader lock.",
        "Run matriarchctl why to see what each member is waiting for.");
    members(
        "leader-down",
        CRITICAL,
        m -> seen.leads(m) && m.answers() && !m.serverRuns(),
        "PostgreSQL does not answer on the leader %s.",
        "Run matriarchctl why, and read the server's log.");
    cluster(
        "leader-gone",
        CRITICAL,
        seen.leaderSeemsGone(),
        "The leader does not answer, and no replica streams from it.",
        "Check the leader's machine. If the machine is down, the leader lock expires within ttl.");
    members(
        "leader-read-only",
        CRITICAL,
        m -> seen.leads(m) && m.serverRuns() && !m.peer().primary() && !seen.standbyCluster(),
        "The leader %s accepts no writes, because PostgreSQL is in recovery.",
        "If a promotion is in progress, wait. Otherwise, run matriarchctl why.");
    members(
        "commits-wait",
        CRITICAL,
        m -> seen.leads(m) && m.commitsBlocked(),
        "Commits on %s wait for a synchronous standby that does not stream.",
        seen.synchronous()
            ? "Start or repair a replica. Run matriarchctl why to see what each replica is waiting for. To go on with one copy, run matriarchctl edit-config -s synchronous_mode_strict=false."
            : "Correct synchronous_standby_names, or start the standby that it names.");

    cluster(
        "paused",
        CRITICAL,
        paused,
        "The cluster is paused, so no member takes over.",
        "Run matriarchctl resume when the maintenance is over.");
    cluster(
        "no-candidate",
        CRITICAL,
        known && forecast.survives().equals(Optional.of(false)) && !paused && !seen.storeFull(),
        "No member can take over: " + obstacles() + ".",
        seen.leaderName().isEmpty()
            ? "Start any members that are down. If there is still no leader after that, run a manual failover."
            : seen.replicas().isEmpty() && seen.missing().isEmpty()
                ? "Add a replica."
                : "Fix the other findings first. Run matriarchctl why to see what each replica is waiting for.");
    members(
        "commits-do-not-wait",
        WARNING,
        m -> seen.synchronous() && seen.leads(m) && Forecast.commitsAlone(m).orElse(false),
        "Commits on %s do not wait for a standby although synchronous_mode is on, so a failover can lose them.",
        "Set synchronous_commit to on.");
    FastFailover fast = FastFailover.of(seen.view(), seen.config());
    cluster(
        "fast-failover-off",
        WARNING,
        seen.leaderName().isPresent() && !paused && fast.wanted() && !fast.inForce(),
        "Fast failover is not active: " + fast.reason() + ".",
        "Fix the cause. Until then, a failover takes up to ttl.");
  }

  private String obstacles() {
    boolean unprotected =
        seen.synchronous()
            && seen.leaderName().isPresent()
            && !seen.config().synchronous().strict()
            && seen.view()
                .flatMap(ClusterView::sync)
                .flatMap(stored -> SyncCodec.decode(stored.value()))
                .filter(sync -> sync.standbys().isEmpty())
                .isPresent();
    return forecast.obstacles()
        + (unprotected ? ". Commits are unprotected: they are only on the primary's disk" : "");
  }

  /**
   * Adds the finding for an unmet failover prerequisite. One that prevents a failover is critical
   * if the election may choose that member, because the election does not check prerequisites.
   */
  private void lack(FailoverPrerequisites.Lack lack) {
    MemberFacts member = lack.member();
    Status status =
        switch (lack.effect()) {
          case PREVENTS -> forecast.mayBeElected(member) ? CRITICAL : WARNING;
          case PREVENTS_NOW -> CRITICAL;
          case HARMS -> WARNING;
          case MAY_PREVENT, UNKNOWN -> UNKNOWN;
        };
    add(
        lack.id(),
        status,
        List.of(member),
        member.name() + " " + lack.reason() + ".",
        lack.remedy());
  }
}
