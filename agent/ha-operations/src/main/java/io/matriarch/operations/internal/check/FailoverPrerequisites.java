package io.matriarch.operations.internal.check;

import io.matriarch.core.model.Signal;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.store.StoreServers;
import io.matriarch.core.wire.PrerequisiteResult;
import io.matriarch.core.wire.PrerequisiteResult.Need;
import io.matriarch.core.wire.PrerequisiteResult.Outcome;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Evaluates what a failover needs in addition to a won election, from access to the store up to the
 * first acknowledged commit. Each member tests these prerequisites itself (the <em>trials</em>);
 * this class works out the consequences of the results.
 */
final class FailoverPrerequisites {
  /**
   * The free disk space that a promotion needs, in WAL segments. A promotion copies the last
   * segment, and the first commits may need the next one.
   */
  private static final int SEGMENTS_TO_PROMOTE = 2;

  /** The effect of an unmet prerequisite on a failover to the member. */
  enum Effect {
    /** After a failover to the member, clients would get no commit acknowledged. */
    PREVENTS,
    /** The member is already the leader, and its clients get no commit acknowledged. */
    PREVENTS_NOW,
    /** It is unknown whether clients would get their commits acknowledged after the failover. */
    MAY_PREVENT,
    /** The failover would succeed, but something else would not work. */
    HARMS,
    /** The test of the prerequisite gave no result. */
    UNKNOWN
  }

  /**
   * One prerequisite that a member does not meet.
   *
   * @param id the id of the resulting finding
   * @param reason a phrase that follows the member's name in a sentence
   */
  record Lack(String id, MemberFacts member, Effect effect, String reason, String remedy) {}

  private final Observations seen;
  private final List<Lack> lacks = new ArrayList<>();
  private final Map<String, SortedSet<String>> skipped = new LinkedHashMap<>();

  FailoverPrerequisites(Observations seen) {
    this.seen = seen;
    for (MemberFacts member : seen.members()) {
      if (!member.serverRuns() || !member.madeTrials()) {
        skip(
            "the requirements for a failover on %s, because no test results were received from there",
            member);
      }
      if (member.serverRuns() && seen.leaderName().isPresent()) {
        election(member);
        promotion(member);
        following(member);
        firstCommit(member);
      }
    }
  }

  List<Lack> lacks() {
    return lacks;
  }

  Optional<String> reason(MemberFacts member, Effect effect) {
    return lacks.stream()
        .filter(lack -> lack.member().equals(member) && lack.effect() == effect)
        .map(Lack::reason)
        .findFirst();
  }

  /**
   * Returns the reason, if there is one, why the candidate would not work as the primary after a
   * switchover. The former primary and its machine stay available in a switchover, so problems that
   * arise only from their loss are ignored.
   */
  Optional<String> againstSwitchover(MemberFacts candidate) {
    boolean readOnlyNow = seen.leader().filter(leader -> leader.failed(Need.WRITES)).isPresent();
    List<PrerequisiteResult> logins =
        followers(candidate).stream().flatMap(one -> link(one, candidate).stream()).toList();
    boolean nobodyFollows =
        !logins.isEmpty() && logins.stream().allMatch(trial -> trial.outcome() == Outcome.FAILED);
    return lacks.stream()
        .filter(lack -> lack.member().equals(candidate))
        .filter(
            lack ->
                switch (lack.id()) {
                  case "store-on-primary", "no-standby-left" -> false;
                  case "read-only-default" -> !readOnlyNow;
                  case "cannot-follow" -> nobodyFollows;
                  default -> lack.effect() == Effect.PREVENTS;
                })
        .map(Lack::reason)
        .findFirst();
  }

  /** Returns one line for each prerequisite that cannot be tested in this cluster. */
  List<String> notChecked() {
    return skipped.entrySet().stream()
        .map(line -> line.getKey().replace("%s", Words.list(List.copyOf(line.getValue()), "and")))
        .toList();
  }

  /** Whether {@code member} would get a usable answer from {@code other} during an election. */
  boolean hears(MemberFacts member, MemberFacts other) {
    boolean closesEpoch =
        !other.failed(Need.RELOAD) && !other.failed(Need.FILES) && !losesStore(other);
    return member.equals(other)
        || (!failed(member.trial(Need.API, other)) && (closesEpoch || !seen.synchronous()));
  }

  private boolean stands(MemberFacts member) {
    return !seen.leads(member) && member.mayLead() && member.serverRuns();
  }

  private void election(MemberFacts member) {
    if (!seen.leads(member)) {
      store(member);
    }
    for (MemberFacts other : seen.members()) {
      if (other.answers() && !other.equals(member)) {
        judge(
            "api-unreachable",
            member,
            member.trial(Need.API, other),
            Effect.HARMS,
            "cannot reach the REST API of " + other.name() + " during an election",
            "Correct restapi.connect_address, the firewall or the certificates.");
      }
    }
    judge(
        "reload-fails",
        member,
        member.trial(Need.RELOAD),
        seen.synchronous() ? Effect.PREVENTS : Effect.HARMS,
        "cannot reload PostgreSQL's configuration, which is required to vote in an election or to follow a new primary",
        "Correct the invalid line in the configuration. The view pg_file_settings shows the error.");
    judge(
        "reload-fails",
        member,
        member.trial(Need.ACCESS_RULES),
        Effect.HARMS,
        "cannot load its pg_hba.conf, so it still uses the previous rules and would fail to restart",
        "Correct pg_hba.conf. The view pg_hba_file_rules shows the error.");
  }

  private void store(MemberFacts member) {
    if (losesStore(member)) {
      add(
          "store-on-primary",
          member,
          Effect.PREVENTS,
          "would lose access to the store if the primary's machine failed",
          seen.store().filter(store -> !store.silent().isEmpty()).isPresent()
              ? "Start the store servers that do not answer."
              : storeSize() == 1
                  ? "Run the store on three servers."
                  : "Run a majority of the store's servers on machines other than the primary's, and list all servers in that member's configuration file.");
    } else if (sharesPrimarysMachine(member)) {
      skip("the loss of the primary's whole machine, which also runs %s", member);
    } else if (member.madeTrials()
        && (member.storeServers().size() < storeSize() || primarysMachine().isEmpty())) {
      skip("whether %s would reach the store without the primary's machine", member);
    }
  }

  private boolean losesStore(MemberFacts member) {
    List<List<String>> servers = member.storeServers();
    long lost = servers.stream().filter(primarysMachine()::containsAll).count();
    // A member lists only the store servers that answer, so add the silent ones to the count.
    int silent = seen.store().map(store -> store.silent().size()).orElse(0);
    boolean allKnown = servers.size() == storeSize() || servers.size() + silent == storeSize();
    boolean majority = allKnown && 2 * (servers.size() - lost) <= storeSize();
    return lost > 0 && (lost == servers.size() || majority) && !sharesPrimarysMachine(member);
  }

  private int storeSize() {
    return seen.store().map(StoreServers::count).orElse(0);
  }

  private List<String> primarysMachine() {
    return seen.leader().map(MemberFacts::machine).orElse(List.of());
  }

  private boolean sharesPrimarysMachine(MemberFacts member) {
    return !Collections.disjoint(member.machine(), primarysMachine());
  }

  private void promotion(MemberFacts member) {
    judge(
        "not-writable",
        member,
        member.trial(Need.FILES),
        Effect.PREVENTS,
        "cannot write its files",
        "Correct the directory's owner and permissions, free disk space, or mount the file system read-write.");
    // If the member reports no disks, rely on its disk-full signal. A server with a full disk may
    // refuse the connection that would query its disks.
    if (member.disks().isEmpty()
        ? member.peer().signals().has(Signal.DISK_FULL)
        : member.disks().stream()
            .anyMatch(disk -> disk.freeBytes() < SEGMENTS_TO_PROMOTE * member.segmentBytes())) {
      add(
          "disk-full",
          member,
          Effect.PREVENTS,
          "has no disk space for two more WAL segments",
          "Free space on that disk, but do not delete files in pg_wal.");
    }
    String install =
        "Install the program on that member, and make it executable for the user that runs PostgreSQL.";
    if (member.mayLead()) {
      judge(
          "program-missing",
          member,
          member.trial(Need.PRE_PROMOTE),
          seen.standbyCluster() ? Effect.HARMS : Effect.PREVENTS,
          "would not be promoted",
          install);
    }
    judge(
        "program-missing",
        member,
        member.trial(Need.PROGRAMS),
        Effect.HARMS,
        "cannot run a program",
        install);
  }

  private void following(MemberFacts member) {
    judge(
        "not-writable",
        member,
        member.trial(Need.PASSWORD_FILE),
        Effect.HARMS,
        "cannot follow another primary",
        "Set postgresql.pgpass to a file in a directory that the agent's user owns, on a disk with free space.");
    if (!stands(member)) {
      return;
    }
    Map<PrerequisiteResult, List<MemberFacts>> alike = new LinkedHashMap<>();
    for (MemberFacts follower : followers(member)) {
      link(follower, member)
          .ifPresent(
              trial ->
                  alike
                      .computeIfAbsent(trial.with(member.name()), any -> new ArrayList<>())
                      .add(follower));
    }
    alike.forEach(
        (trial, followers) ->
            judge(
                "cannot-follow",
                member,
                Optional.of(trial),
                Effect.HARMS,
                "cannot be used as a replication source by " + Words.names(followers, "and"),
                trial.need() == Need.ADDRESS
                    ? "Correct the member's postgresql.connect_address, postgresql.listen or certificate, or the firewall."
                    : trial.need() == Need.PASSWORD
                        ? "Configure the current password of the replication role on the other members, and reload their agents."
                        : "Correct the member's pg_hba, or the replication password on the other members. The member's server log shows which is wrong."));
    judge(
        "too-few-senders-or-slots",
        member,
        member.trial(Need.CAPACITY),
        Effect.HARMS,
        "has too few WAL senders or replication slots for all other members",
        "Drop unused slots, or raise max_wal_senders or max_replication_slots with matriarchctl edit-config and restart PostgreSQL.");
  }

  private List<MemberFacts> followers(MemberFacts candidate) {
    return seen.members().stream()
        .filter(
            member ->
                PrerequisiteResult.wouldFollow(
                    member.published(), candidate.name(), seen.view().orElseThrow()))
        .toList();
  }

  /** Returns the test result that shows whether the follower could stream from the candidate. */
  private static Optional<PrerequisiteResult> link(MemberFacts follower, MemberFacts candidate) {
    Optional<PrerequisiteResult> login = follower.trial(Need.LOGIN, candidate);
    PrerequisiteResult untried =
        candidate.published().asSource().isEmpty()
            ? PrerequisiteResult.of(Need.ADDRESS, Optional.of("no address is published"))
            : new PrerequisiteResult(Need.LOGIN, "", Outcome.UNKNOWN, "it was not tried yet");
    return follower
        .trial(Need.ADDRESS, candidate)
        .or(() -> follower.trial(Need.PASSWORD, candidate))
        .or(
            () ->
                candidate
                    .trial(Need.ADMISSION, follower)
                    .filter(read -> read.outcome() != Outcome.PASSED))
        .or(() -> login)
        .or(() -> Optional.of(untried).filter(any -> follower.madeTrials()));
  }

  private void firstCommit(MemberFacts member) {
    if (stands(member)) {
      judge(
          "clients-refused",
          member,
          member.trial(Need.CLIENTS),
          Effect.PREVENTS,
          "would refuse clients",
          "Give the member the same pg_hba rules as the primary. If the agent's configuration has a pg_hba section, change the rules there. The agent's log names one of the affected clients.");
    }
    if (seen.standbyCluster() || !(stands(member) || seen.leads(member))) {
      return;
    }
    judge(
        "read-only-default",
        member,
        member.trial(Need.WRITES),
        seen.leads(member) ? Effect.PREVENTS_NOW : Effect.PREVENTS,
        "refuses writes as primary",
        "Remove default_transaction_read_only from the server's configuration, including postgresql.auto.conf. Set it only for individual read-only roles.");
    if (stands(member) && !Forecast.commitsAlone(member).orElse(false)) {
      standbys(member);
    }
  }

  /**
   * Checks that the candidate would have enough synchronous standbys after a failover. With {@code
   * synchronous_mode}, only strict mode needs one, because the agent otherwise lets commits proceed
   * without a standby. A {@code synchronous_standby_names} that the operator has set always blocks
   * commits if its standbys are missing.
   */
  private void standbys(MemberFacts candidate) {
    List<MemberFacts> left = followers(candidate).stream().filter(one -> !seen.leads(one)).toList();
    if (seen.synchronous()) {
      require(
          candidate,
          seen.config().fewestConfirmations(),
          left.stream().filter(one -> !one.published().tags().nosync()).toList(),
          seen.upgrade().isPresent()
              ? "Run matriarchctl %s --finish, so that the replica that was kept for a rollback can replicate again."
                  .formatted(seen.upgrade().get().command())
              : "Start, repair or add a member that can replicate from the new primary and does not have the tag nosync. Otherwise strict mode blocks commits after a failover.");
      return;
    }
    SyncStandbys named = candidate.standbysAsPrimary();
    Predicate<String> counts = name -> named.names().contains("*") || named.names().contains(name);
    Set<String> members =
        SyncStandbys.names(seen.members().stream().map(one -> one.name().value()).toList());
    long outsiders =
        seen.leader().stream()
            .flatMap(leader -> leader.streamsTo().stream())
            .filter(counts.and(name -> !members.contains(name)))
            .count();
    if (outsiders > 0) {
      skip("whether synchronous standbys that are not cluster members would follow %s", candidate);
    }
    require(
        candidate,
        named.count() - outsiders,
        left.stream().filter(one -> counts.test(one.name().value())).toList(),
        "Correct the member's synchronous_standby_names, or enable synchronous_mode, which manages that parameter.");
  }

  private void require(
      MemberFacts candidate, long count, List<MemberFacts> standbys, String remedy) {
    List<MemberFacts> possible =
        standbys.stream()
            .filter(
                one ->
                    (one.serverRuns() || !one.answers()) && !one.lacksStore() && !losesStore(one))
            .filter(
                one ->
                    Stream.of(Need.RELOAD, Need.FILES, Need.PASSWORD_FILE).noneMatch(one::failed))
            .filter(one -> !failed(link(one, candidate)))
            .toList();
    long certain =
        possible.stream()
            .filter(
                one ->
                    link(one, candidate)
                        .filter(trial -> trial.outcome() != Outcome.UNKNOWN)
                        .isPresent())
            .filter(one -> one.streams() && !one.replayBehind() && !candidate.failed(Need.CAPACITY))
            .count();
    if (possible.size() < count) {
      add(
          "no-standby-left",
          candidate,
          Effect.PREVENTS,
          "would lack a synchronous standby, so every commit would wait",
          remedy);
    } else if (certain < count) {
      add(
          "no-standby-left",
          candidate,
          Effect.MAY_PREVENT,
          "may lack a synchronous standby",
          remedy);
    }
  }

  private static boolean failed(Optional<PrerequisiteResult> trial) {
    return trial.filter(one -> one.outcome() == Outcome.FAILED).isPresent();
  }

  private void judge(
      String id,
      MemberFacts member,
      Optional<PrerequisiteResult> tried,
      Effect effect,
      String failure,
      String remedy) {
    if (tried.isEmpty()) {
      return;
    }
    String reason = failure + " (" + tried.get().detail() + ")";
    switch (tried.get().outcome()) {
      case FAILED -> add(id, member, effect, reason, remedy);
      case UNKNOWN ->
          add(
              "not-tried",
              member,
              Effect.UNKNOWN,
              "could not be tested, so this problem is not ruled out: it " + reason,
              "Run the check again. If the finding remains, check the firewall and the load on the machines involved.");
      case SKIPPED ->
          skip(
              "whether %s would admit "
                  + (tried.get().need() == Need.CLIENTS ? "clients" : "replicas")
                  + ", since "
                  + tried.get().detail(),
              member);
      case PASSED -> {}
    }
  }

  private void add(String id, MemberFacts member, Effect effect, String reason, String remedy) {
    lacks.add(new Lack(id, member, effect, reason, remedy));
  }

  private void skip(String line, MemberFacts member) {
    skipped.computeIfAbsent(line, any -> new TreeSet<>()).add(member.name().value());
  }
}
