package io.matriarch.operations.internal.check;

import io.matriarch.core.internal.shared.node.Succession;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.settings.ValueText;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Predicts what would happen if the leader were lost now. An empty {@code Optional<Boolean>} means
 * that the answer is unknown.
 */
final class Forecast {
  /**
   * Whether one member could take over.
   *
   * @param reason why it could not, or why that is unknown, as a phrase that follows the member's
   *     name; empty if it could
   */
  record Chance(MemberFacts member, Optional<Boolean> can, String reason) {
    boolean is(boolean wanted) {
      return can.equals(Optional.of(wanted));
    }
  }

  private final Observations seen;
  private final FailoverPrerequisites needs;
  private final Optional<Succession> election;
  private final List<Chance> chances;
  private final List<MemberFacts> candidates;

  Forecast(Observations seen, FailoverPrerequisites needs) {
    this.seen = seen;
    this.needs = needs;
    election = seen.view().map(any -> election(member -> true));
    List<NodeName> winners = election.map(Succession::winners).orElse(List.of());
    chances =
        seen.replicas().stream()
            .map(
                member ->
                    election
                        .map(held -> chance(member, held))
                        .orElseGet(() -> withoutStore(member)))
            .toList();
    candidates =
        chances.stream()
            .filter(chance -> chance.is(true))
            .map(Chance::member)
            .sorted(Comparator.comparing(member -> !winners.contains(member.name())))
            .toList();
  }

  private Succession election(Predicate<MemberFacts> heard) {
    List<PeerStatus> answers =
        seen.members().stream()
            .map(one -> heard.test(one) ? one.peer() : PeerStatus.unreachable(one.name()))
            .toList();
    return Succession.of(seen.view().orElseThrow(), seen.config(), answers);
  }

  /**
   * Whether the election may choose this member, even if the member lacks another prerequisite of a
   * failover.
   */
  boolean mayBeElected(MemberFacts member) {
    return !seen.leads(member)
        && election.filter(held -> !held.objections().containsKey(member.name())).isPresent();
  }

  private Chance withoutStore(MemberFacts member) {
    return seen.storeLost() && member.answers()
        ? cannot(member, "cannot read the store")
        : unknown(member, "cannot be judged without the store");
  }

  private Chance chance(MemberFacts member, Succession election) {
    Optional<String> objection = Optional.ofNullable(election.objections().get(member.name()));
    if (seen.config().paused()) {
      return cannot(member, "is paused");
    }
    if (seen.standsStillForRestore()) {
      return cannot(member, "waits for the restore");
    }
    if (seen.storeFull()) {
      return cannot(member, "cannot write to the store, which is full");
    }
    if (!member.answers()) {
      return member.mayLead()
          ? unknown(member, "does not answer")
          : cannot(member, FitnessRisks.unfit(member).orElse("has the tag nofailover"));
    }
    if (!member.serverRuns()) {
      return cannot(member, "has no PostgreSQL that answers");
    }
    if (member.runsPatroni() && !member.peer().tags().nofailover()) {
      return unknown(member, "runs Patroni, which decides by its own rules");
    }
    if (member.lacksStore()) {
      return cannot(member, "cannot read the store");
    }
    return objection
        .or(() -> needs.reason(member, FailoverPrerequisites.Effect.PREVENTS))
        .or(() -> withFewerAnswers(member))
        .or(
            () ->
                Optional.of("has not taken over for a minute or more")
                    .filter(any -> seen.leaderName().isEmpty() && member.stuck()))
        .map(why -> cannot(member, why))
        .or(
            () ->
                needs
                    .reason(member, FailoverPrerequisites.Effect.MAY_PREVENT)
                    .map(why -> unknown(member, why)))
        .or(
            () ->
                seen.closedPorts().stream()
                    .filter(link -> link.mattersWithout(seen.leaderName()))
                    .map(
                        link ->
                            unknown(
                                member, "may lose access to the store because of a closed port"))
                    .findFirst())
        .orElseGet(() -> fit(member, election));
  }

  /**
   * Repeats the election with only the answers that this member itself would get, and returns the
   * objection to the member, if any. The member may be unable to reach some members that answered
   * the check.
   */
  private Optional<String> withFewerAnswers(MemberFacts member) {
    Predicate<MemberFacts> heard = other -> needs.hears(member, other);
    return seen.replicas().stream().allMatch(heard)
        ? Optional.empty()
        : Optional.ofNullable(election(heard).objections().get(member.name()));
  }

  /**
   * Returns the chance of a member to which nothing objects. Such a member still yields to the
   * election's winners, even to a winner that will never acquire the lock.
   */
  private Chance fit(MemberFacts member, Succession election) {
    List<MemberFacts> winners =
        seen.replicas().stream().filter(one -> election.winners().contains(one.name())).toList();
    List<MemberFacts> inVain =
        winners.stream()
            .filter(one -> needs.reason(one, FailoverPrerequisites.Effect.PREVENTS).isPresent())
            .toList();
    if (!inVain.isEmpty()) {
      return unknown(member, "may lose the election to " + Words.names(inVain, "or"));
    }
    if (winners.stream().anyMatch(one -> !one.lacksStore() && !one.runsPatroni())) {
      return new Chance(member, Optional.of(true), "");
    }
    String yields = "yields to " + Words.names(winners, "and");
    return winners.stream().anyMatch(MemberFacts::runsPatroni)
        ? unknown(member, yields)
        : cannot(member, yields);
  }

  private static Chance cannot(MemberFacts member, String reason) {
    return new Chance(member, Optional.of(false), reason);
  }

  private static Chance unknown(MemberFacts member, String reason) {
    return new Chance(member, Optional.empty(), reason);
  }

  List<Chance> chances() {
    return chances;
  }

  /** Returns the members that could take over, the most likely one first. */
  List<MemberFacts> candidates() {
    return candidates;
  }

  /** {@return whether a member would take over} */
  Optional<Boolean> survives() {
    if (!candidates.isEmpty()) {
      return Optional.of(true);
    }
    if (seen.storeLost()) {
      return Optional.of(false);
    }
    boolean open =
        chances.stream().anyMatch(chance -> chance.can().isEmpty()) || mayLackOnlyAVote();
    return seen.view().isEmpty() || open ? Optional.empty() : Optional.of(false);
  }

  private boolean mayLackOnlyAVote() {
    return seen.synchronous()
        && !seen.config().paused()
        && !seen.storeFull()
        && seen.replicas().stream().anyMatch(member -> member.mayLead() && member.serverRuns())
        && seen.replicas().stream().anyMatch(member -> !member.answers() || member.answersLate());
  }

  /** {@return whether the member that takes over may lack acknowledged commits} */
  Optional<Boolean> losesCommits() {
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    return seen.synchronous()
        ? seen.leader().flatMap(Forecast::acknowledgesAlone)
        : Optional.of(seen.config().standbyCluster().isEmpty());
  }

  private static Optional<Boolean> acknowledgesAlone(MemberFacts leader) {
    return commitsAlone(leader)
        .map(all -> all || leader.someCommitAlone())
        .filter(alone -> alone || leader.hasSynchronousStandby());
  }

  /**
   * Whether the member's {@code synchronous_commit} is {@code off} or {@code local}. Its commits
   * then wait for no standby, regardless of the synchronous mode.
   */
  static Optional<Boolean> commitsAlone(MemberFacts member) {
    return member.setting("synchronous_commit").map(Set.of("off", "local")::contains);
  }

  /** {@return the bytes of the leader's WAL that the likeliest candidate lacks} */
  Optional<Long> lagBytes() {
    Optional<Position> best = candidates.stream().findFirst().flatMap(one -> one.peer().position());
    return seen.leader()
        .flatMap(leader -> leader.peer().position())
        .flatMap(end -> best.map(own -> Math.max(0, end.offset() - own.offset())));
  }

  /** Returns the forecast as text for the operator. */
  String verdict() {
    return new NoPrimaryDiagnosis(seen, this).verdict().orElseGet(this::prospect);
  }

  private String prospect() {
    if (seen.storeLost()) {
      List<MemberFacts> primaries =
          seen.members().stream().filter(m -> m.peer().primary()).toList();
      String until =
          seen.config().paused()
              ? "because the cluster is paused"
              : seen.config().failsafeMode()
                  ? "as long as it can reach all members"
                  : "only until its lease ends";
      return "The members cannot read the store, so no failover is possible."
          + (primaries.isEmpty()
              ? ""
              : " %s stays the primary %s.".formatted(Words.names(primaries, "and"), until));
    }
    if (seen.view().isEmpty()) {
      return "The store does not answer %s, so it is not known who leads or could take over."
          .formatted(seen.node());
    }
    String opening =
        seen.leaderSeemsGone()
            ? "The leader %s seems to be gone. When its lock expires, "
            : "If %s is lost now, ";
    String premise =
        seen.leaderName()
            .map(name -> opening.replace("%s", name.value()))
            .orElse("Nobody leads, and ");
    // If members are missing, as after a failover, begin by naming the working primary, because the
    // reader needs to know that first.
    String present =
        seen.leader()
            .filter(m -> m.peer().primary() && !m.commitsBlocked() && !seen.missing().isEmpty())
            .map(
                m ->
                    "%s is the primary, without %s. "
                        .formatted(
                            m.name(),
                            Words.list(
                                seen.missing().stream().map(NodeName::value).sorted().toList(),
                                "and")))
            .orElse("");
    return present + premise + outcome() + ".";
  }

  /** Returns the second half of the verdict, which says who takes over and what is lost. */
  String outcome() {
    if (candidates.isEmpty()) {
      // The election does not check the failover prerequisites, so it may promote a member that
      // cannot serve clients.
      boolean inVain =
          seen.replicas().stream()
              .anyMatch(
                  one ->
                      mayBeElected(one)
                          && needs.reason(one, FailoverPrerequisites.Effect.PREVENTS).isPresent());
      String none = inVain ? "clients get no working primary" : "no member takes over";
      String outcome = survives().isPresent() ? none : "it is not known who takes over";
      return outcome + ": " + obstacles();
    }
    return Words.names(candidates, "or") + " takes over" + loss();
  }

  /** Returns the reasons why no member can take over. */
  String obstacles() {
    if (seen.config().paused()) {
      return "the cluster is paused";
    }
    return chances.isEmpty()
        ? "there is no replica"
        : chances.stream()
            .map(chance -> chance.member().name() + " " + chance.reason())
            .collect(Collectors.joining("; "));
  }

  private String loss() {
    if (seen.config().standbyCluster().isPresent()) {
      return " as standby leader";
    }
    if (losesCommits().isEmpty()) {
      return "; whether commits are lost is not known";
    }
    if (seen.synchronous()
        && seen.leader()
            .filter(m -> m.someCommitAlone() && !commitsAlone(m).orElseThrow())
            .isPresent()) {
      return ", and commits of roles, databases or subscriptions that turn synchronous_commit off may be lost";
    }
    return losesCommits().orElseThrow()
        ? ", and commits that it has not received are lost"
            + lagBytes()
                .map(
                    lag ->
                        seen.ownResource()
                            ? " (its offset is " + lag + " behind at present)"
                            : " (" + ValueText.size(lag) + " of WAL at present)")
                .orElse("")
        : ", and no acknowledged commit is lost";
  }
}
