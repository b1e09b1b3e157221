package io.matriarch.core.internal.sync;

import static io.matriarch.core.internal.sync.Replicas.isPreferred;
import static io.matriarch.core.internal.sync.Replicas.rule;

import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.SynchronousReplication.CrossSite;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.election.FailoverRequests;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.UpgradeStanding;
import io.matriarch.core.internal.state.CatchUp;
import io.matriarch.core.internal.state.StandbyProgress;
import io.matriarch.core.internal.state.SurveyState;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.Confirmations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The leader's choice of the replicas that commits should wait for. {@link SyncSet} plans the safe
 * steps towards this choice.
 *
 * @param active all replicas that are suitable as synchronous standbys
 * @param chosen the best of the active replicas, as many as a commit waits for
 * @param misplaced awaited or listed members whose site does not allow them to confirm a commit
 *     alone
 */
record Standbys(SortedSet<String> active, SortedSet<String> chosen, SortedSet<String> misplaced) {

  /**
   * For this long after a promotion, commits wait for running replicas that do not stream yet.
   * Otherwise the new primary would acknowledge commits that no other member has.
   */
  static final Duration GRACE = Duration.ofSeconds(5);

  /**
   * The grace period for a replica in another site, which needs dozens of round trips to start
   * streaming.
   */
  private static final Duration REMOTE_GRACE = Duration.ofSeconds(10);

  /**
   * A replica that could become a synchronous standby.
   *
   * @param mayLead the replica could take over, or vote, as far as its tags and its agent go
   * @param streams the replica streams now; if false, it is expected to stream soon
   * @param awaited the server's setting names the replica
   * @param listed the document names the replica, and this node has not been promoted yet
   * @param confirmed the LSN up to which the replica has confirmed, in bytes
   * @param silent the replica streams but confirms nothing
   * @param suspect the replica was recently replaced for being silent. A replica that confirms
   *     again before it is replaced keeps its place, because its replacement may be far behind.
   */
  private record Candidate(
      MemberRecord member,
      boolean mayLead,
      boolean streams,
      boolean awaited,
      boolean listed,
      long confirmed,
      boolean silent,
      boolean suspect) {
    String name() {
      return member.name().value();
    }
  }

  private static Comparator<Candidate> bestFirst() {
    return Comparator.comparing((Candidate c) -> !c.streams())
        .thenComparing(c -> !c.mayLead())
        .thenComparing(Candidate::suspect)
        .thenComparingLong(c -> -c.member().tags().syncPriority())
        .thenComparing(c -> !c.awaited())
        .thenComparing(c -> !c.listed())
        .thenComparingLong(c -> -c.confirmed())
        .thenComparing(c -> c.member().name());
  }

  static Standbys of(Situation s, Confirmations seen) {
    SynchronousReplication wanted = s.state().config().synchronous();
    SortedSet<String> awaited = seen.standbys().orElse(SyncStandbys.NONE).names();
    boolean opening = !s.running(Role.PRIMARY);
    StandbyProgress progress = s.state().sync().progress();
    List<Candidate> candidates = new ArrayList<>();
    for (MemberRecord member : Replicas.all(s, seen)) {
      String name = member.name().value();
      boolean streams = seen.confirmed().containsKey(name);
      boolean expected =
          isThere(s, member)
              && (opening || inGrace(s, name) && awaited.contains(name) && mayFollow(s, member));
      expected |= awaited.contains(name) && UpgradeStanding.awaitsFirstStream(s, member.name());
      if (Replicas.mayConfirm(s, member) && (streams && !opening || expected)) {
        long confirmed = seen.confirmed().getOrDefault(name, 0L);
        candidates.add(
            new Candidate(
                member,
                !member.tags().nofailover()
                    && Replicas.hasAgent(s, member.name(), awaited.contains(name)),
                streams,
                awaited.contains(name),
                opening && s.sync().filter(sync -> sync.lists(member.name())).isPresent(),
                confirmed,
                streams && progress.isSilent(name),
                !awaited.contains(name) && !s.reached(progress.suspectUntil(name))));
      }
    }
    int fewest = s.state().config().fewestConfirmations();
    if (wanted.maximumLag() > 0) {
      List<Candidate> all = admitted(s, candidates);
      candidates.removeIf(
          c -> c.streams() && ahead(all, c, wanted.maximumLag()) >= Math.max(1, fewest));
    }
    if (!opening) {
      dropUseless(s, candidates, awaited, fewest);
    }
    candidates.sort(bestFirst());
    List<String> active =
        new ArrayList<>(
            active(heedsSites(s) ? bySite(s, candidates) : candidates, wanted.standbys()));
    if (active.size() < fewest) {
      active.clear();
    }
    List<String> chosen =
        new ArrayList<>(active.subList(0, Math.min(active.size(), wanted.standbys())));
    Consumer<String> add =
        name -> {
          active.add(name);
          chosen.add(name);
        };
    // A possible successor is added to the chosen standbys instead of replacing one. Commits then
    // keep their protection, whichever site the successor is in.
    localCandidate(s, candidates, chosen).ifPresent(add);
    successor(s, candidates, wanted.mode() == Mode.QUORUM ? active : chosen)
        .filter(any -> !chosen.isEmpty() || !wanted.strict())
        .ifPresent(add);
    return new Standbys(
        SyncStandbys.names(active), SyncStandbys.names(chosen), misplaced(s, seen, active));
  }

  /** Returns how many replicas have confirmed more than this many bytes beyond the candidate. */
  private static long ahead(List<Candidate> all, Candidate candidate, long bytes) {
    return all.stream().filter(c -> c.confirmed() - bytes > candidate.confirmed()).count();
  }

  /**
   * Removes the replicas that commits should not wait for. Protected commits wait for any replica
   * that makes progress, however far behind it is, unless better replicas are enough. A primary
   * that already commits alone lets a replica nearly catch up first.
   */
  private static void dropUseless(
      Situation s, List<Candidate> candidates, SortedSet<String> awaited, int fewest) {
    List<Candidate> admitted = admitted(s, candidates);
    StandbyProgress progress = s.state().sync().progress();
    Predicate<Candidate> useless =
        c -> awaited.isEmpty() ? holdsUp(s, c) : c.streams() && progress.isLost(c.name());
    List<Candidate> sound =
        admitted.stream().filter(c -> !isFarBehind(s, c) && !c.silent()).toList();
    if (fewest == 0 && admitted.stream().allMatch(useless)) {
      candidates.removeIf(useless);
    } else if (sound.size() >= Math.max(1, fewest)) {
      // An election, and the consumers of failover slots, wait for every standby of a quorum.
      SynchronousReplication wanted = s.state().config().synchronous();
      boolean spare =
          wanted.mode() == Mode.QUORUM
              && sound.stream().filter(Candidate::mayLead).count() >= wanted.standbys();
      candidates.removeIf(
          c -> isFarBehind(s, c) || (spare && c.streams() && progress.isLost(c.name())));
    }
  }

  private static List<Candidate> admitted(Situation s, List<Candidate> candidates) {
    return candidates.stream().filter(c -> Replicas.isAdmitted(s, c.member())).toList();
  }

  private static boolean heedsSites(Situation s) {
    return rule(s) != CrossSite.ANY && s.site().isPresent();
  }

  /**
   * Returns the replicas of the preferred sites, and only as many other replicas as are needed. The
   * other replicas then cannot confirm a commit by themselves. The site matters more than whether a
   * replica streams already, so a new leader waits for a remote replica even if a local one
   * connects sooner.
   */
  private static List<Candidate> bySite(Situation s, List<Candidate> bestFirst) {
    Predicate<Candidate> holdsUp = c -> holdsUp(s, c);
    List<Candidate> sound = bestFirst.stream().filter(holdsUp.negate()).toList();
    List<Candidate> ordered =
        admitted(s, bestFirst).stream()
            .sorted(
                Comparator.comparing(Candidate::silent)
                    .thenComparing(holdsUp::test)
                    .thenComparingLong(c -> rule(s) == CrossSite.BALANCED ? turn(c, sound) : 0)
                    .thenComparing(c -> !isPreferred(s, c.member()))
                    .thenComparing(
                        c -> !c.awaited() && inSiteOf(c, bestFirst).anyMatch(Candidate::silent)))
            .toList();
    int wanted = s.state().config().synchronous().standbys();
    return sound.stream().noneMatch(c -> isPreferred(s, c.member()))
        ? ordered
        : Stream.concat(
                ordered.stream().limit(wanted),
                ordered.stream().skip(wanted).filter(c -> isPreferred(s, c.member())))
            .toList();
  }

  /**
   * Whether waiting for this replica would block commits. After an outage between sites, for
   * example, commits should not wait until a remote replica has received the whole backlog.
   */
  private static boolean holdsUp(Situation s, Candidate replica) {
    boolean unproven =
        replica.suspect()
            && s.state().sync().progress().backlog(replica.name()) != CatchUp.Verdict.SHORT;
    return replica.silent() || isFarBehind(s, replica) || (unproven && exceedsLag(s, replica));
  }

  /** Whether commits do not wait for this replica yet, and would then wait long for its backlog. */
  private static boolean isFarBehind(Situation s, Candidate replica) {
    return !replica.awaited()
        && s.state().sync().progress().backlog(replica.name()) == CatchUp.Verdict.LONG
        && exceedsLag(s, replica);
  }

  private static boolean exceedsLag(Situation s, Candidate replica) {
    return replica.confirmed()
        < s.position().map(Position::offset).orElse(0L)
            - s.state().config().failover().maximumLag();
  }

  /**
   * Returns a local replica to add if none of the chosen standbys may lead. Only a listed member
   * can take over without delay, and a local replica adds no long round trip to a commit.
   */
  private static Optional<String> localCandidate(
      Situation s, List<Candidate> bestFirst, List<String> chosen) {
    if (!heedsSites(s)
        || !s.running(Role.PRIMARY)
        || chosen.isEmpty()
        || bestFirst.stream().anyMatch(c -> c.mayLead() && chosen.contains(c.name()))) {
      return Optional.empty();
    }
    return bestFirst.stream()
        .filter(
            c -> c.mayLead() && c.streams() && !holdsUp(s, c) && c.member().site().equals(s.site()))
        .map(Candidate::name)
        .findFirst();
  }

  /**
   * Returns how many replicas in the candidate's site are better than the candidate. Replicas
   * without a site sort last.
   */
  private static long turn(Candidate candidate, List<Candidate> bestFirst) {
    return candidate.member().site().isEmpty()
        ? Long.MAX_VALUE
        : inSiteOf(candidate, bestFirst).takeWhile(c -> !c.equals(candidate)).count();
  }

  private static Stream<Candidate> inSiteOf(Candidate candidate, List<Candidate> all) {
    return all.stream().filter(c -> c.member().site().equals(candidate.member().site()));
  }

  private static SortedSet<String> misplaced(Situation s, Confirmations seen, List<String> active) {
    if (!heedsSites(s)) {
      return SyncStandbys.NONE.names();
    }
    SortedSet<String> names = new TreeSet<>(SyncPlanner.awaited(seen).names());
    s.sync().ifPresent(sync -> names.addAll(sync.standbys()));
    active.forEach(name -> names.remove(name));
    for (MemberRecord member : Replicas.all(s, seen)) {
      if (isPreferred(s, member)) {
        names.remove(member.name().value());
      }
    }
    // If no replica is available and the site rule is only a preference, commits may wait for
    // whichever replica returns first.
    return active.isEmpty() && rule(s).admits(s.site(), Optional.empty())
        ? SyncStandbys.NONE.names()
        : names;
  }

  /**
   * Returns the replica that must become a standby so that the pending switchover has a listed
   * candidate.
   */
  private static Optional<String> successor(
      Situation s, List<Candidate> bestFirst, List<String> standbys) {
    if (!s.running(Role.PRIMARY)
        || !FailoverRequests.due(s)
        || !FailoverRequests.widensSet(s.state().config(), s.site(), s.move().orElseThrow())) {
      return Optional.empty();
    }
    List<String> fit =
        bestFirst.stream()
            .filter(
                c ->
                    c.streams()
                        && !c.silent()
                        && FailoverRequests.mayJoinSet(s, c.member(), c.awaited()))
            .map(Candidate::name)
            .toList();
    return fit.stream().findFirst().filter(any -> Collections.disjoint(fit, standbys));
  }

  /**
   * Whether standbys outside the preferred sites are substituting for a preferred member, which may
   * start streaming at any time.
   */
  static boolean standsIn(Situation s, Confirmations seen) {
    if (!heedsSites(s)) {
      return false;
    }
    SortedSet<String> awaited = seen.standbys().orElse(SyncStandbys.NONE).names();
    List<MemberRecord> replicas =
        s.view().orElseThrow().members().values().stream()
            .filter(m -> Replicas.mayConfirm(s, m))
            .toList();
    return replicas.stream().anyMatch(m -> isPreferred(s, m))
        && replicas.stream()
                .filter(m -> !isPreferred(s, m) && awaited.contains(m.name().value()))
                .count()
            >= seen.standbys().orElse(SyncStandbys.NONE).count();
  }

  /**
   * Returns the names of the suitable replicas, best first. Silent replicas come last, so they are
   * chosen only if no other replica can replace them. They remain in the result, because the
   * planner keeps a silent standby listed until its replacement has confirmed.
   */
  private static List<String> active(List<Candidate> bestFirst, int wanted) {
    List<Candidate> confirming = bestFirst.stream().filter(c -> !c.silent()).toList();
    long mayLead = confirming.stream().filter(Candidate::mayLead).count();
    // Use as few nofailover replicas as possible: they could confirm a commit that no candidate
    // has.
    Stream<Candidate> first =
        confirming.stream()
            .filter(c -> c.mayLead() || mayLead < wanted)
            .limit(Math.max(mayLead, wanted));
    Stream<Candidate> last =
        bestFirst.stream()
            .filter(c -> c.silent() && (c.mayLead() || confirming.size() < wanted))
            .sorted(Comparator.comparing(c -> !c.awaited()));
    return Stream.concat(first, last).map(Candidate::name).toList();
  }

  /** Whether this node's server became the primary less than {@link #GRACE} ago. */
  static boolean inGrace(Situation s) {
    return openedWithin(s, GRACE);
  }

  /** Whether this replica's grace period for connecting to the new primary is still running. */
  static boolean inGrace(Situation s, String replica) {
    return inGrace(s) || (openedWithin(s, REMOTE_GRACE) && isRemote(s, replica));
  }

  private static boolean isRemote(Situation s, String replica) {
    return s.site().isPresent()
        && s.view().stream()
            .flatMap(view -> view.members().values().stream())
            .filter(member -> member.name().value().equalsIgnoreCase(replica))
            .anyMatch(member -> member.site().isPresent() && !member.site().equals(s.site()));
  }

  private static boolean openedWithin(Situation s, Duration time) {
    return s.state().sync().openedAt().filter(since -> !s.reached(since.plus(time))).isPresent();
  }

  /**
   * Whether the member can be expected to stream from this newly promoted primary. A member that
   * has the new timeline's number without streaming got that timeline from another promotion. The
   * member's record can show the stream before this node's server does.
   */
  private static boolean mayFollow(Situation s, MemberRecord member) {
    long own = s.position().map(Position::epoch).orElse(0L);
    return !s.state().sync().promoted()
        || member.timeline().orElse(0) < own
        || member.replicationState().equals(Optional.of("streaming"));
  }

  /**
   * Whether the member runs as a replica and has not failed to answer the last survey. While
   * another member leads, that survey belongs to a past election, and its silence is ignored. The
   * next election discards the survey, so a setting that relied on it would have to be changed
   * while nobody can write.
   */
  private static boolean isThere(Situation s, MemberRecord member) {
    SurveyState survey = s.survey();
    PeerStatus answer = survey.answers().get(member.name());
    boolean silent =
        s.otherLeader().isEmpty()
            && survey.id() != 0
            && !survey.running()
            && survey.asked().contains(member.name())
            && (answer == null || !answer.reachable());
    return s.member(member.name()).isPresent()
        && member.state() == RunState.RUNNING
        && member.role() == Role.REPLICA
        && !silent;
  }
}
