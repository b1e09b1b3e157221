package io.matriarch.operations.internal.restart;

import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.SynchronousReplication.CrossSite;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.shared.config.BlockedCommits;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Signal;
import io.matriarch.core.wire.StateNames;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Chooses the next step of a rolling restart: the replicas restart one by one, and then the leader
 * switches over. The planner is pure. It derives each step from the cluster's current state, so a
 * failover or a lost answer needs no special handling.
 *
 * <p>The order differs when a limit such as {@code max_connections} is lowered. A replica cannot
 * start with a lower value than its primary has, and a promoted replica keeps the value that it
 * started with. The primary therefore restarts in place first, and each replica restarts once it
 * has replayed the primary's restart.
 */
public final class Planner {
  /**
   * The maximum number of restarts per member. A change that raises one limit and lowers another
   * needs two restarts; a third would not help.
   */
  private static final int MOST_RESTARTS = 2;

  private static final Step PAUSED = new Step.Wait("the end of the pause");
  static final Step.Wait NO_LEADER = new Step.Wait("a leader");
  static final Step.Wait CONFIGURING = new Step.Wait("members to apply the configuration");

  /**
   * The steps that a rolling restart would take if nothing failed.
   *
   * @param warnings one line for each drawback or omission that the operator should know beforehand
   */
  public record Preview(List<Step> steps, List<String> warnings) {}

  private final Snapshot cluster;
  private final SynchronousReplication sync;
  private final Candidates candidates;

  private Planner(Snapshot cluster) {
    this.cluster = cluster;
    this.sync = cluster.synchronous();
    this.candidates = new Candidates(cluster);
  }

  /**
   * The next step of {@code restart --rolling}.
   *
   * @param refused the candidates to which the leader has refused a switchover
   */
  static Step next(Snapshot cluster, Run run, Set<NodeName> refused) {
    Planner planner = new Planner(cluster);
    return run.attempt().flatMap(planner::outcome).orElseGet(() -> planner.plan(run, refused));
  }

  /**
   * Returns the next step for a deployment in which a restart replaces the whole member, as with a
   * Kubernetes pod.
   */
  public static Step replacing(Snapshot cluster, Set<NodeName> outdated) {
    return new Planner(cluster).replace(outdated);
  }

  /**
   * The steps and warnings of a run that has yet to begin.
   *
   * @param missing the members that the store no longer lists
   */
  public static Preview preview(Snapshot cluster, Run.Request request, Set<NodeName> missing) {
    Planner planner = new Planner(cluster);
    Run run = Run.of("", request);
    List<Step> steps = planner.forecast(run);
    List<String> warnings = new ArrayList<>();
    missing.stream()
        .filter(request::covers)
        .sorted()
        .forEach(name -> warnings.add(name + " is down and will not be restarted"));
    warnings.addAll(planner.warnings(run, steps));
    return new Preview(steps, warnings);
  }

  /**
   * Returns the order in which to restart the chosen members without a switchover. A replica may
   * appear twice.
   */
  public static List<Server> inPlace(Snapshot cluster, Predicate<Server> chosen) {
    Planner planner = new Planner(cluster);
    List<Server> replicas = planner.replicas(chosen);
    Optional<Server> leader = cluster.leader().filter(chosen);
    boolean lowers = leader.filter(planner::goesFirst).isPresent();
    List<Server> order =
        new ArrayList<>(lowers ? planner.before(leader.get(), replicas) : replicas);
    leader.ifPresent(order::add);
    order.addAll(lowers ? replicas : List.of());
    return order;
  }

  /**
   * Returns the step that follows from the result of the attempt. Returns empty while the member
   * still runs the same postmaster, because the command may not have arrived.
   */
  private Optional<Step> outcome(Run.Attempt attempt) {
    Server server = cluster.server(attempt.member()).orElse(null);
    if (server == null) {
      return Optional.of(new Step.Wait(attempt.member() + " to come back"));
    }
    if (server.running() && server.startedAt().equals(attempt.startedAt())) {
      return Optional.empty();
    }
    boolean down =
        server.state() == RunState.START_FAILED || server.state() == RunState.RESTART_FAILED;
    if (down || (server.running() && server.failedStart().isPresent())) {
      String reason = server.failedStart().orElse("PostgreSQL did not start; see its log");
      List<String> changed = server.signals().list(Signal.FAILED_START_PARAMETERS);
      return Optional.of(new Step.TakeBack(server.name(), reason, changed));
    }
    return Optional.of(server.settled() ? new Step.Restarted(server) : waitFor(server));
  }

  private Step plan(Run run, Set<NodeName> refused) {
    Optional<Step> obstacle = obstacle(run::covers).or(() -> absent(run));
    if (obstacle.isPresent()) {
      return obstacle.get();
    }
    Server leader = cluster.leader().orElseThrow();
    // Stay with the replica whose restart has begun: the command may be in progress, and the member
    // may already be leaving the synchronous set.
    Optional<Server> begun =
        run.attempt().flatMap(each -> cluster.server(each.member())).filter(s -> !s.leader());
    if (begun.isPresent()) {
      return restart(begun.get(), false);
    }
    Predicate<Server> due = server -> run.covers(server) && isDue(server, run);
    Optional<Step> futile =
        cluster.servers().stream().filter(due).flatMap(s -> futile(s, run).stream()).findFirst();
    if (futile.isPresent()) {
      return futile.get();
    }
    List<Server> replicas = replicas(due);
    boolean first = due.test(leader) && goesFirst(leader);
    if (due.test(leader) && !first && cluster.move().isPresent()) {
      return new Step.Fail("a switchover is scheduled; flush it, or wait until it is over");
    }
    Optional<Server> replica = (first ? before(leader, replicas) : replicas).stream().findFirst();
    if (replica.isPresent()) {
      Server next = replica.get();
      return next.lowersLimit() && !next.delayed() && next.lsn().compareTo(run.mark()) < 0
          ? new Step.Wait(next.name() + " to replay the restart of the primary")
          : restart(next, false);
    }
    Optional<Step> lost = lostCandidate(leader, run);
    if (lost.isPresent()) {
      return lost.get();
    }
    if (!due.test(leader)) {
      return unsettled().orElseGet(Step.Done::new);
    }
    List<Server> lower = replicas(server -> server.raisesLimit() && leader.raisesLimit());
    if (!lower.isEmpty()) {
      return new Step.Fail(
          "%s needs the raised limits before the primary; restart it too"
              .formatted(lower.get(0).name()));
    }
    if (first) {
      return unsettled().orElse(new Step.Restart(leader.name()));
    }
    // Prefer the stored candidate for as long as it is eligible, because under load the ranking of
    // the candidates changes all the time.
    Optional<NodeName> chosen = run.attempt().flatMap(Run.Attempt::candidate);
    return switchOver(
        leader,
        candidates::bar,
        Comparator.comparing((Server server) -> refused.contains(server.name()))
            .thenComparing(server -> !chosen.equals(Optional.of(server.name()))));
  }

  /**
   * Returns a wait step if a member that the operator named is missing, even if its record in the
   * store has expired.
   */
  private Optional<Step> absent(Run run) {
    return run.request().members().stream()
        .sorted()
        .filter(name -> cluster.server(name).isEmpty())
        .findFirst()
        .map(name -> new Step.Wait(name + " to come back"));
  }

  /**
   * Returns a wait step if a member has disappeared since its restart and no other replica could
   * take over.
   */
  private Optional<Step> lostCandidate(Server leader, Run run) {
    return run.restarted().stream()
        .filter(name -> cluster.server(name).isEmpty() && candidates.of(leader).isEmpty())
        .findFirst()
        .map(name -> new Step.Wait(name + " to come back"));
  }

  private Step replace(Set<NodeName> outdated) {
    if (cluster.config().paused() && !outdated.isEmpty()) {
      return PAUSED;
    }
    // Replace a broken member first: it serves no client, and the replacement may fix it.
    Optional<NodeName> broken =
        outdated.stream()
            .sorted()
            .filter(name -> cluster.server(name).filter(this::serves).isEmpty())
            .findFirst();
    if (broken.isPresent()) {
      return new Step.Restart(broken.get());
    }
    Optional<Step> obstacle =
        obstacle(any -> true).filter(step -> !step.equals(PAUSED) || !outdated.isEmpty());
    if (obstacle.isPresent()) {
      return obstacle.get();
    }
    List<Server> replicas = replicas(server -> outdated.contains(server.name()));
    if (!replicas.isEmpty()) {
      return restart(replicas.get(0), true);
    }
    // A leader that is replaced loses the lock in any case. Skipping the switchover would not save
    // its logical slots, so lost slots only make a candidate less preferred.
    return outdated.isEmpty()
        ? new Step.Done()
        : switchOver(
            cluster.leader().orElseThrow(),
            candidates::lastingObjection,
            Comparator.comparing(server -> candidates.lostSlots(server).isPresent()));
  }

  /**
   * Whether the cluster needs this member in its current state. During an election no replica
   * streams, but every running replica is needed.
   */
  private boolean serves(Server server) {
    return server.settled()
        || server.leader()
        || (server.running() && cluster.leader().filter(Server::ready).isEmpty());
  }

  private List<Step> forecast(Run run) {
    Predicate<Server> due = server -> run.covers(server) && isDue(server, run);
    List<Step> steps = new ArrayList<>();
    for (Server server : inPlace(cluster, due)) {
      if (!server.leader() && isIndispensable(server)) {
        steps.add(indispensable(server));
        break;
      }
      steps.add(
          server.leader() && !goesFirst(server)
              ? lastStep(server, due)
              : new Step.Restart(server.name()));
    }
    return steps;
  }

  /**
   * Predicts the leader's step after the due replicas have restarted. Temporary objections to a
   * candidate are ignored, because they may be gone by then.
   */
  private Step lastStep(Server leader, Predicate<Server> due) {
    // In priority-based synchronous mode, a synchronous standby loses that role to another replica
    // when it restarts.
    boolean displaced = sync.mode() == Mode.ON && !replicas(due.and(Server::synchronous)).isEmpty();
    List<Server> all = candidates.of(leader);
    List<Server> standbys = all.stream().filter(each -> each.synchronous() != displaced).toList();
    List<Server> offered = standbys.isEmpty() ? all : standbys;
    return offered.stream()
        .filter(each -> candidates.bar(each).isEmpty())
        .findFirst()
        .<Step>map(best -> new Step.Switchover(leader.name(), best.name()))
        .orElseGet(() -> new Step.Restart(leader.name(), lines(offered, candidates::bar)));
  }

  private List<String> warnings(Run run, List<Step> steps) {
    List<String> warnings = new ArrayList<>();
    for (Server replica : replicas(run::covers)) {
      if (!replica.settled()) {
        warnings.add(
            "the run will begin by "
                + waitFor(replica)
                + "; name the other members to leave it out");
      } else if (replica.delayed() && cluster.leader().filter(this::goesFirst).isPresent()) {
        warnings.add(keepsLimits(replica));
      }
    }
    for (Step step : steps) {
      if (step instanceof Step.Fail) {
        warnings.add("the run will fail: " + step);
      } else if (step instanceof Step.Restart restart
          && cluster.server(restart.member()).orElseThrow().leader()) {
        warnings.addAll(restart.obstacles());
        warnings.add(
            "the leader "
                + restart.member()
                + " will restart in place, and serves no client meanwhile");
      }
    }
    return warnings;
  }

  static String keepsLimits(Server delayed) {
    return delayed.name() + " keeps its higher limits; restart it when its replay delay has passed";
  }

  /** Returns a wait step if no member may be restarted at the moment. */
  private Optional<Step> obstacle(Predicate<Server> watched) {
    if (cluster.leader().filter(Server::ready).isEmpty()) {
      return Optional.of(NO_LEADER);
    }
    if (cluster.move().filter(move -> move.scheduledAt().isEmpty()).isPresent()) {
      return Optional.of(new Step.Wait("the end of the switchover"));
    }
    List<Server> unwell = replicas(watched.and(server -> !server.settled()));
    if (!unwell.isEmpty()) {
      return Optional.of(waitFor(unwell.get(0)));
    }
    if (cluster.configuring()) {
      return Optional.of(CONFIGURING);
    }
    return cluster.config().paused() ? Optional.of(PAUSED) : Optional.empty();
  }

  private static Step waitFor(Server server) {
    String goal = server.leader() ? " to run" : " to stream";
    return new Step.Wait(
        server.name()
            + (server.state() == RunState.UNKNOWN
                ? " to answer"
                : server.running() ? goal : goal + " (" + StateNames.text(server.state()) + ")"));
  }

  private boolean isDue(Server server, Run run) {
    boolean restarted = run.restartsOf(server) > 0;
    // A delayed replica learns of a lowered limit only long after the rolling restart, so that
    // limit is no reason to restart it yet.
    boolean tooEarly =
        server.delayed()
            && (restarted
                || cluster.leader().filter(Server::lowersLimit).isPresent()
                || server.lsn().compareTo(run.mark()) < 0);
    return server.pending().keySet().stream().anyMatch(name -> !(tooEarly && server.lowers(name)))
        || (!run.request().onlyPending() && !restarted);
  }

  /**
   * Returns a failure step if another restart of this member would still leave its parameters
   * pending.
   */
  private Optional<Step> futile(Server server, Run run) {
    int restarts = run.restartsOf(server);
    Server leader = cluster.leader().orElseThrow();
    boolean primaryStays =
        cluster.isStandby()
            ? restarts > 0
            : leader.lowersLimit()
                && !run.covers(leader)
                && (restarts > 0 || run.request().onlyPending());
    boolean held = primaryStays && server.pending().keySet().stream().allMatch(server::lowers);
    if (!held && restarts < MOST_RESTARTS) {
      return Optional.empty();
    }
    return Optional.of(
        new Step.Fail(
            "%s still has a pending restart for %s; %s"
                .formatted(
                    server.name(),
                    String.join(", ", server.pending().keySet()),
                    held ? "lower the limit on the primary first" : "see its log")));
  }

  private boolean goesFirst(Server leader) {
    return leader.lowersLimit() && !cluster.isStandby();
  }

  /**
   * Returns the replicas that must restart before a primary that lowers a limit. These are the
   * replicas that need a raised limit. If there are none, one replica restarts first to test the
   * other changed parameters, unless a replica already runs with them.
   */
  private List<Server> before(Server leader, List<Server> due) {
    List<Server> raising = due.stream().filter(Server::raisesLimit).toList();
    List<String> rest = leader.pending().keySet().stream().filter(n -> !leader.lowers(n)).toList();
    boolean tried =
        cluster.replicas().stream()
            .anyMatch(s -> rest.stream().noneMatch(s.pending()::containsKey));
    return raising.isEmpty() && !tried ? due.stream().limit(1).toList() : raising;
  }

  /**
   * Returns the wanted replicas in restart order, the least disruptive first. Members with a
   * Matriarch agent come before those with Patroni, because Matriarch reports the error of a server
   * that does not start, and starts that server with its last good settings. A delayed replica
   * comes last, because it confirms no commit for a long time after its start.
   */
  private List<Server> replicas(Predicate<Server> wanted) {
    return cluster.replicas().stream()
        .filter(wanted)
        .sorted(
            Comparator.comparing(Server::delayed)
                .thenComparing(server -> !server.ours())
                .thenComparing(Server::synchronous)
                .thenComparing(server -> !cluster.cascades(server))
                .thenComparing(Server::name))
        .toList();
  }

  /**
   * Returns the step that restarts the replica, or a wait or failure if the restart would block
   * commits.
   *
   * @param atAnyCost restart even the only standby of strict mode, which blocks commits; for a
   *     caller that has no alternative
   */
  private Step restart(Server replica, boolean atAnyCost) {
    if (isIndispensable(replica) && !atAnyCost) {
      return indispensable(replica);
    }
    List<Server> others = otherStandbys(replica);
    List<Server> unready = others.stream().filter(other -> !other.ready()).toList();
    if (replica.synchronous()
        && !unready.isEmpty()
        && others.size() - unready.size() < Math.max(1, cluster.config().fewestConfirmations())) {
      return waitFor(unready.get(0));
    }
    return unsettled().orElse(new Step.Restart(replica.name()));
  }

  private boolean isIndispensable(Server replica) {
    return sync.mode() != Mode.OFF
        && (replica.synchronous() || cluster.mayConfirm(replica))
        && otherStandbys(replica).size() < cluster.config().fewestConfirmations();
  }

  private Step indispensable(Server replica) {
    String when = "during the restart of " + replica.name();
    return new Step.Fail(
        BlockedCommits.warning(cluster.config(), 0, when).orElseThrow()
            + ". Otherwise start or add a member, or restart without --rolling");
  }

  private List<Server> otherStandbys(Server replica) {
    return replicas(other -> cluster.mayConfirm(other) && !other.name().equals(replica.name()));
  }

  /**
   * Returns a wait step while the synchronous set has fewer standbys than it should and could have.
   */
  private Optional<Step> unsettled() {
    int possible = replicas(server -> server.ready() && cluster.mayConfirm(server)).size();
    // Do not count a synchronous standby whose {@code replicatefrom} source runs again. It is about
    // to cascade from that source, and will then leave the synchronous set.
    int listed =
        replicas(
                server ->
                    server.ready()
                        && server.synchronous()
                        && cluster.source(server).filter(Server::running).isEmpty())
            .size();
    int wanted = sync.mode() == Mode.OFF ? 0 : Math.min(sync.standbys(), possible);
    return listed < wanted ? Optional.of(new Step.Wait("a synchronous standby")) : Optional.empty();
  }

  /**
   * Returns a switchover to a candidate that the election would accept, or a wait for one. If all
   * candidates are ruled out, the leader restarts in place instead.
   */
  private Step switchOver(
      Server leader, Function<Server, Optional<String>> bar, Comparator<Server> preference) {
    List<Server> all = candidates.of(leader);
    if (all.isEmpty()) {
      return new Step.Restart(leader.name());
    }
    // The leader switches over only to a synchronous standby, although other replicas may win an
    // election. If the cross-site setting keeps all candidates out of the synchronous set, the
    // leader first adds the named candidate to the set.
    boolean takesIn =
        sync.mode() != Mode.OFF
            && sync.crossSite() != CrossSite.ANY
            && leader.site().isPresent()
            && all.stream().noneMatch(Server::synchronous);
    List<Server> offered =
        all.stream()
            .filter(each -> sync.mode() == Mode.OFF || each.synchronous() || takesIn)
            .toList();
    List<Server> free = offered.stream().filter(each -> bar.apply(each).isEmpty()).toList();
    if (free.isEmpty() && !offered.isEmpty()) {
      return unsettled().orElse(new Step.Restart(leader.name(), lines(offered, bar)));
    }
    Optional<Server> best =
        free.stream()
            .filter(each -> each.ready() && (takesIn || candidates.objection(each).isEmpty()))
            .sorted(preference)
            .findFirst();
    String objections = String.join("; ", lines(free, candidates::objection));
    return unsettled()
        .or(() -> best.map(server -> new Step.Switchover(leader.name(), server.name())))
        .orElse(
            new Step.Wait(
                "a replica that can take over"
                    + (objections.isEmpty() ? "" : " (" + objections + ")")));
  }

  private static List<String> lines(List<Server> servers, Function<Server, Optional<String>> line) {
    return servers.stream().flatMap(server -> line.apply(server).stream()).toList();
  }
}
