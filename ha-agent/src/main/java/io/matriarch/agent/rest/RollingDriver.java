package io.matriarch.agent.rest;

import io.matriarch.agent.client.ClusterClient;
import io.matriarch.agent.client.ClusterClientBuilder;
import io.matriarch.agent.client.ClusterException;
import io.matriarch.agent.client.ClusterState;
import io.matriarch.agent.client.Member;
import io.matriarch.agent.client.Outcome;
import io.matriarch.agent.client.RollingRestart.State;
import io.matriarch.agent.peers.Caller;
import io.matriarch.agent.peers.Peers;
import io.matriarch.agent.rolling.Blame;
import io.matriarch.agent.rolling.Planner;
import io.matriarch.agent.rolling.Run;
import io.matriarch.agent.rolling.Server;
import io.matriarch.agent.rolling.Snapshot;
import io.matriarch.agent.rolling.Step;
import io.matriarch.core.api.Command;
import io.matriarch.core.api.CommandResult;
import io.matriarch.core.api.ConfigHistory;
import io.matriarch.core.config.ConfigMerge;
import io.matriarch.core.config.Json;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.RestartConditions;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Ticker;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the rolling restart that the store holds, with the members' restart and switchover
 * commands. Every agent has a thread while there is a run, and the leader's acts. It stores each
 * step with compare-and-set before it sends the command, so another agent can go on at any point.
 */
final class RollingDriver implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RollingDriver.class);

  /** Between two looks at the members, whose states cause no event. */
  private static final Duration PAUSE = Duration.ofMillis(250);

  private static final Duration BEFORE_REPEATING = Duration.ofSeconds(2);
  private static final Duration STORE_CALL = Duration.ofMinutes(1);

  /** For a changed configuration to reach the members' watches. */
  private static final Duration SETTLING = Duration.ofSeconds(1);

  /** Beyond the timeout, for clocks that differ. An older run has come back from a backup. */
  private static final Duration EXPIRY = Duration.ofHours(1);

  private static final String RESTART_FAILED = "restart failed";
  private static final Set<Integer> NOT_ALLOWED = Set.of(400, 401, 403);
  private static final RestartConditions AS_REPLICA =
      new RestartConditions(Optional.of(Role.REPLICA), Optional.empty(), false, Optional.empty());

  /** The command for the attempt of this run. */
  private record Call(Run run, MonoTime sentAt, CompletableFuture<Outcome> answer) {}

  private final NodeView node;
  private final Ticker ticker;
  private final Peers peers;
  private volatile String waiting = "";

  // Guarded by this.
  private Optional<Run> stored = Optional.empty();
  private Optional<Run> ended = Optional.empty();
  private Map<String, Object> settings = Map.of();
  private MonoTime runSince = MonoTime.MIN;
  private MonoTime settingsSince = MonoTime.MIN;
  private Optional<Thread> thread = Optional.empty();
  private boolean closed;

  RollingDriver(NodeView node, Ticker ticker, Peers peers) {
    this.peers = peers;
    this.node = node;
    this.ticker = ticker;
  }

  /** Follows the stored configuration until {@link #close}. */
  synchronized void watch() {
    if (!closed) {
      CompletionStage<?> change = node.nextConfigChange();
      notice();
      change.whenComplete((any, failure) -> watch());
    }
  }

  private synchronized void notice() {
    StoredRun now = StoredRun.of(node.status()).orElse(null);
    if (now == null || closed) {
      return;
    }
    Map<String, Object> others = new HashMap<>(now.config());
    others.remove(Run.KEY);
    if (!others.equals(settings)) {
      settings = others;
      settingsSince = ticker.now();
    }
    if (!now.run().equals(stored)) {
      stored = now.run();
      runSince = ticker.now();
      waiting = "";
      if (stored.isPresent()) {
        ended = stored.filter(run -> run.state() != State.RUNNING);
      }
    }
    if (isActive() && thread.isEmpty()) {
      thread = Optional.of(new Thread(new Worker()::work, "rolling-restart"));
      thread.get().setDaemon(true);
      thread.get().start();
    }
  }

  /** A failed run stays in the store for the operator to see. */
  private synchronized boolean isActive() {
    return !closed && stored.filter(run -> run.state() != State.FAILED).isPresent();
  }

  /** The stored run, or else the last one whose end this agent has seen. */
  synchronized Optional<Map<String, Object>> progress(Optional<Run> inStore) {
    notice();
    return inStore.or(() -> ended).map(run -> run.progress(waiting));
  }

  /**
   * Replaces or removes the run, unless the configuration has changed since the read.
   *
   * @param parameters a patch of {@code postgresql.parameters}, for the same write
   */
  CompletionStage<CommandResult> write(
      StoredRun read, Optional<Run> run, Map<String, Object> parameters) {
    Map<String, Object> config =
        new LinkedHashMap<>(
            parameters.isEmpty()
                ? read.config()
                : ConfigMerge.merge(
                    read.config(), Map.of("postgresql", Map.of("parameters", parameters))));
    config.compute(Run.KEY, (key, old) -> run.map(r -> r.encode(ticker.wallClock())).orElse(null));
    return node.submit(new Command.SwapConfig(read.version(), Json.compact(config)));
  }

  @Override
  public synchronized void close() {
    closed = true;
    thread.ifPresent(Thread::interrupt);
  }

  /** False once there is nothing to do; the thread must end then. */
  private synchronized boolean goesOn() {
    notice();
    if (!isActive()) {
      thread = Optional.empty();
    }
    return isActive();
  }

  private synchronized boolean isOverdue(Run run) {
    return stored.equals(Optional.of(run))
        && ticker.now().hasReached(runSince.plus(run.request().timeout()));
  }

  /** Patroni reads the configuration once in a loop_wait. */
  private synchronized boolean isSettled(ClusterState cluster) {
    Duration loop = cluster.config().mixed() ? cluster.config().timing().loopWait() : Duration.ZERO;
    return ticker.now().hasReached(settingsSince.plus(SETTLING).plus(loop));
  }

  private synchronized void remember(Run run) {
    ended = Optional.of(run);
  }

  /** The state of the thread. A write that fails is planned again from the next read. */
  private final class Worker {
    private final Map<NodeName, Boolean> capable = new HashMap<>();
    private Optional<Map.Entry<Caller, ClusterClient>> client = Optional.empty();
    private Optional<Call> call = Optional.empty();
    private String lastProblem = "";
    private String refusal = "";

    /**
     * The call's answer from before the last look; a newer one may be of a restart not yet seen.
     */
    private Optional<Outcome> answered = Optional.empty();

    void work() {
      try {
        while (goesOn()) {
          try {
            round();
          } catch (ExecutionException | TimeoutException | RuntimeException e) {
            if (!e.toString().equals(lastProblem)) {
              lastProblem = e.toString();
              LOG.warn("rolling restart: {}; trying again", lastProblem);
            }
          }
          Thread.sleep(PAUSE.toMillis());
        }
      } catch (InterruptedException closing) {
        Thread.currentThread().interrupt();
      }
    }

    private void round() throws InterruptedException, ExecutionException, TimeoutException {
      StoredRun read = StoredRun.of(node.status()).orElse(null);
      if (read == null) {
        return;
      }
      // Without a leader every agent watches the deadline, and none disturbs the election.
      boolean led = read.cluster().leader().isPresent();
      if (led) {
        read = drives(read.cluster()) ? StoredRun.of(await(node.reread())).orElse(null) : null;
      }
      Run run = read == null ? null : read.run().orElse(null);
      if (run == null || run.state() == State.FAILED) {
        return;
      }
      notice();
      Instant expiry = Run.updatedAt(read.config()).plus(run.request().timeout()).plus(EXPIRY);
      if (run.state() != State.RUNNING) {
        end(read, run, Map.of());
      } else if (ticker.wallClock().isAfter(expiry)) {
        fail(read, run, "no agent has worked on it for too long");
      } else if (!led) {
        hold(read, run, new Step.Wait("a leader"));
      } else if (!isSettled(read.cluster())) {
        hold(read, run, new Step.Wait("members to apply the configuration"));
      } else {
        answered = call.filter(sent -> sent.run().equals(run)).map(c -> c.answer().getNow(null));
        Snapshot cluster = Snapshot.look(client(read.cluster()), read.cluster());
        take(read, run, cluster, failure(run).orElseGet(() -> Planner.next(cluster, run)));
      }
    }

    /** Under a leader that is Patroni or an older agent, the first other member drives. */
    private boolean drives(ClusterState cluster) {
      NodeName self = node.status().name();
      Member leader = cluster.leader().orElseThrow();
      if (leader.name().equals(self) || isCapable(cluster, leader).orElse(true)) {
        return leader.name().equals(self);
      }
      return cluster.members().stream()
          .filter(member -> member.name().compareTo(self) < 0)
          .noneMatch(member -> isCapable(cluster, member).orElse(false));
    }

    /** Empty if the member does not answer. The others take the path for a health check. */
    private Optional<Boolean> isCapable(ClusterState cluster, Member member) {
      if (!capable.containsKey(member.name())) {
        String body;
        try {
          body = client(cluster).get(member, RollingRoutes.PATH, BEFORE_REPEATING);
        } catch (ClusterException failure) {
          body = failure.body();
        }
        Json.object(body).ifPresent(json -> capable.put(member.name(), json.containsKey("steps")));
      }
      return Optional.ofNullable(capable.get(member.name()));
    }

    private void take(StoredRun read, Run run, Snapshot cluster, Step step)
        throws InterruptedException, ExecutionException, TimeoutException {
      if (step instanceof Step.Restart restart) {
        Member member = read.cluster().member(restart.member().value()).orElseThrow();
        // The condition keeps a replica that has just been promoted from restarting.
        RestartConditions role = member.isLeader() ? RestartConditions.NONE : AS_REPLICA;
        ClusterClient rest = client(read.cluster());
        attempt(
            read, run, cluster, step, member, () -> rest.restart(member, role, Optional.empty()));
      } else if (step instanceof Step.Switchover move) {
        Member leader = read.cluster().leader().orElseThrow();
        ClusterClient rest = client(read.cluster()).via(leader);
        attempt(
            read,
            run,
            cluster,
            step,
            leader,
            () -> rest.switchover(move.from(), Optional.of(move.to()), Optional.empty()));
      } else if (step instanceof Step.Restarted back) {
        await(write(read, Optional.of(run.back(back.server())), Map.of()));
      } else if (step instanceof Step.TakeBack failure) {
        takeBack(read, run, cluster, failure);
      } else if (step instanceof Step.Wait wait) {
        hold(read, run, wait);
      } else if (step instanceof Step.Fail failure) {
        fail(read, run, failure.reason());
      } else {
        List<String> names = run.restarted().stream().distinct().map(NodeName::value).toList();
        String summary =
            names.isEmpty() ? "no restart is pending" : "restarted " + String.join(", ", names);
        end(read, run.ended(State.DONE, summary), Map.of());
      }
    }

    /** One round stores the attempt. The next sends the command, if the plan is still the same. */
    private void attempt(
        StoredRun read, Run run, Snapshot cluster, Step step, Member of, Supplier<Outcome> command)
        throws InterruptedException, ExecutionException, TimeoutException {
      Server server = cluster.server(of.name()).orElseThrow();
      if (server.startedAt().isEmpty()) {
        fail(read, run, of.name() + " reports no postmaster_start_time; restart it by itself");
        return;
      }
      Run begun = run.beginning(step, server, read.config());
      if (!begun.equals(run)) {
        await(write(read, Optional.of(begun), Map.of()));
        return;
      }
      Optional<Call> last = call.filter(sent -> sent.run().equals(run));
      Optional<Outcome> notDone = answered.filter(answer -> !answer.isDone());
      if (last.isEmpty()
          || (notDone.isPresent()
              && ticker.now().hasReached(last.get().sentAt().plus(BEFORE_REPEATING)))) {
        if (last.isEmpty()) {
          LOG.info("rolling restart: {}", step);
          refusal = "";
        }
        call =
            Optional.of(
                new Call(
                    run,
                    ticker.now(),
                    CompletableFuture.supplyAsync(command, Snapshot::inNewThread)));
      }
      notDone.ifPresent(answer -> refusal = " (" + String.join("; ", answer.reasons()) + ")");
      hold(read, run, new Step.Wait(of.name() + " to stop" + refusal));
    }

    /** The step that a member's answer demands. Refusals pass, and lost answers say nothing. */
    private Optional<Step> failure(Run run) {
      Outcome answer = answered.orElse(null);
      if (answer == null || answer.httpStatus().isEmpty()) {
        return Optional.empty();
      }
      NodeName member = run.attempt().orElseThrow().member();
      String text = answer.message();
      if (text.equals(RESTART_FAILED) || text.contains("PostgreSQL did not start")) {
        return Optional.of(new Step.TakeBack(member, text.replace(RESTART_FAILED + ": ", "")));
      }
      if (text.startsWith(RESTART_FAILED) || text.startsWith("Switchover failed")) {
        String reasons = String.join("; ", answer.reasons());
        return Optional.of(
            new Step.Fail(member + ": " + text + (reasons.equals(text) ? "" : ": " + reasons)));
      }
      return NOT_ALLOWED.contains(answer.httpStatus().getAsInt())
          ? Optional.of(
              new Step.Fail(
                  "%s refuses the agent of %s: %s; members must be allowed to call each other"
                      .formatted(member, node.status().name(), text)))
          : Optional.empty();
    }

    private void takeBack(StoredRun read, Run run, Snapshot cluster, Step.TakeBack failure)
        throws InterruptedException, ExecutionException, TimeoutException {
      Map<String, Object> patch =
          Blame.patch(
              cluster, run.attempt().orElseThrow(), failure.reason(), read.config(), history());
      String message =
          "%s: %s; %s"
              .formatted(
                  failure.member(),
                  failure.reason(),
                  patch.isEmpty()
                      ? "the configuration is left as it is"
                      : "the change of " + String.join(", ", patch.keySet()) + " is taken back");
      end(read, run.ended(State.FAILED, message), patch);
    }

    private List<Map<String, Object>> history() {
      return node.configHistory().versions().stream().map(ConfigHistory.Version::document).toList();
    }

    private void hold(StoredRun read, Run run, Step.Wait wait)
        throws InterruptedException, ExecutionException, TimeoutException {
      waiting = wait.toString();
      if (isOverdue(run)) {
        long seconds = run.request().timeout().toSeconds();
        fail(read, run, "waited %d s for %s".formatted(seconds, wait.reason()));
      }
    }

    private void fail(StoredRun read, Run run, String reason)
        throws InterruptedException, ExecutionException, TimeoutException {
      end(read, run.ended(State.FAILED, reason), Map.of());
    }

    private void end(StoredRun read, Run run, Map<String, Object> patch)
        throws InterruptedException, ExecutionException, TimeoutException {
      remember(run);
      boolean failed = run.state() == State.FAILED;
      CommandResult result = await(write(read, Optional.of(run).filter(any -> failed), patch));
      if (result.outcome() != CommandResult.Outcome.DONE) {
        return;
      }
      if (failed) {
        LOG.error("rolling restart failed: {}", run.message());
      } else {
        LOG.info("rolling restart has ended: {}", run.message());
      }
    }

    /** Reads the cluster, where a command needs that, from any member that was listed at first. */
    private ClusterClient client(ClusterState cluster) {
      Caller now = peers.caller();
      if (client.filter(made -> made.getKey().equals(now)).isEmpty()) {
        String[] addresses =
            cluster.members().stream()
                .map(Member::apiUrl)
                .filter(address -> address.startsWith("http"))
                .toArray(String[]::new);
        ClusterClientBuilder builder = ClusterClient.builder().members(addresses);
        now.tls().ifPresent(builder::tls);
        now.credentials()
            .ifPresent(login -> builder.credentials(login.username(), login.password()));
        client = Optional.of(Map.entry(now, builder.build()));
      }
      return client.orElseThrow().getValue();
    }

    private <T> T await(CompletionStage<T> stage)
        throws InterruptedException, ExecutionException, TimeoutException {
      return stage.toCompletableFuture().get(STORE_CALL.toMillis(), TimeUnit.MILLISECONDS);
    }
  }
}
