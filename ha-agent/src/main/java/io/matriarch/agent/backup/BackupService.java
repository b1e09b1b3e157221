package io.matriarch.agent.backup;

import io.matriarch.agent.peers.Peers;
import io.matriarch.agent.status.StatusJson;
import io.matriarch.agent.upgrade.Upgrades;
import io.matriarch.core.api.NodeStatus;
import io.matriarch.core.backup.BackupSchedule;
import io.matriarch.core.backup.BackupTool.Use;
import io.matriarch.core.backup.Catalog;
import io.matriarch.core.backup.Job;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.core.upgrade.UpgradeRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the schedule on the leader, takes the backups, and reports on them. The repository tells
 * what is due, so a failover neither skips nor repeats a backup. Thread safe; a method that throws
 * blocks.
 */
public final class BackupService implements AutoCloseable {
  public static final String ROUTE = "ha/backups";

  private static final Logger LOG = LoggerFactory.getLogger(BackupService.class);
  private static final Duration TICK = Duration.ofSeconds(1);
  private static final Duration FIRST_RETRY = Duration.ofSeconds(5);
  private static final Duration READ_AGAIN = Duration.ofMinutes(1);
  private static final Duration BETWEEN_READS = Duration.ofMinutes(15);

  private final Upgrades.Node node;
  private final LocalMember self;
  private final Copies copies;
  private final CopyOrders orders;
  private final Ticker ticker;
  private final ScheduledThreadPoolExecutor threads =
      new ScheduledThreadPoolExecutor(
          2,
          work -> {
            Thread thread = new Thread(work, "backup-schedule");
            thread.setDaemon(true);
            return thread;
          });
  private final List<Future<?>> ticks = new ArrayList<>();

  private volatile Optional<Catalog> catalog = Optional.empty();
  private volatile Optional<String> unreadable = Optional.empty();
  private volatile Optional<String> failure = Optional.empty();
  private volatile List<String> warnings = List.of();

  /** The gap that the last backup has followed. Reports show it until the next look. */
  private volatile Optional<Object> passedGap = Optional.empty();

  // Only the schedule's tick uses these.
  private List<Object> circumstances = List.of();
  private MonoTime readAt = MonoTime.MIN;
  private MonoTime tryAt = MonoTime.MIN;
  private Duration retry = FIRST_RETRY;

  public BackupService(Upgrades.Node node, Peers peers, Ticker ticker) {
    this.node = node;
    this.ticker = ticker;
    this.self = new LocalMember(node, peers);
    this.copies = new Copies(self, ticker);
    this.orders = new CopyOrders(self, ticker);
  }

  LocalMember self() {
    return self;
  }

  public Copies copies() {
    return copies;
  }

  public CopyOrders orders() {
    return orders;
  }

  /** Keeps the schedule until {@link #close}. A cluster that never had one costs no thread. */
  public synchronized void watch() {
    if (threads.isShutdown()) {
      return;
    }
    CompletionStage<?> change = node.nextConfigChange().get();
    if (self.schedule().isEmpty()) {
      change.whenComplete((any, failed) -> watch());
    } else if (ticks.isEmpty()) {
      // The node announces no change of its status, so each tick looks at that snapshot.
      // A slow repository must not delay the end of a former leader's backup.
      for (Runnable tick : List.<Runnable>of(this::tick, this::endOutdatedJobs)) {
        ticks.add(threads.scheduleWithFixedDelay(tick, 0, TICK.toMillis(), TimeUnit.MILLISECONDS));
      }
    }
  }

  private void endOutdatedJobs() {
    self.loaded()
        .ifPresent(
            jobs -> {
              if (!self.status().leading()) {
                jobs.cancel(Job.BACKUP, "this member no longer leads");
              }
              copies.endOutdatedDrill(jobs);
            });
  }

  private void tick() {
    BackupSchedule schedule = self.schedule().orElse(null);
    NodeStatus status = self.status();
    if (!status.leading()) {
      catalog = Optional.empty();
      failure = Optional.empty();
    }
    if (schedule == null
        || status.state() != RunState.RUNNING
        || status.configuring()
        || status.config().standbyCluster().isPresent()) {
      return;
    }
    List<Object> now =
        List.of(
            schedule,
            self.leads(),
            self.attribute(StatusJson.POSTMASTER_START_TIME),
            self.attribute("archive_gap"));
    if (!now.equals(circumstances)) {
      if (catalog.filter(known -> known.backups().isEmpty()).isPresent()) {
        // The first backup has usually waited for this restart.
        failure = Optional.empty();
      }
      circumstances = now;
      readAt = MonoTime.MIN;
      tryAt = MonoTime.MIN;
      retry = FIRST_RETRY;
    }
    try {
      copies.tidy();
      if (self.jobs().runs(Job.BACKUP) || !ticker.now().hasReached(tryAt)) {
        return;
      }
      if (ticker.now().hasReached(readAt) || unreadable.isPresent() || isDue(schedule)) {
        if (self.leads()) {
          self.tool()
              .prepare(
                  id ->
                      status
                          .view()
                          .flatMap(UpgradeRun::of)
                          .filter(run -> run.knows(id))
                          .isPresent());
        }
        orders.gather();
        refresh();
        readAt = ticker.now().plus(BETWEEN_READS);
      }
      if (isDue(schedule)) {
        backOff();
        backUp(false);
      } else {
        retry = FIRST_RETRY;
        if (self.leads() && catalog.isPresent()) {
          orders.drillIfDue(schedule);
        }
      }
    } catch (ResourceException | TaskCancelled e) {
      if (!unreadable.equals(Optional.of(e.getMessage())) && self.leads()) {
        LOG.warn("backup: {}", e.getMessage());
      }
      unreadable = Optional.of(e.getMessage());
      backOff();
    } catch (RuntimeException e) {
      LOG.error("the schedule of backups failed unexpectedly", e);
      unreadable = Optional.of("the schedule failed unexpectedly; see the agent's log");
      backOff();
    }
  }

  private void backOff() {
    tryAt = ticker.now().plus(retry);
    retry =
        Collections.min(
            List.of(unreadable.isPresent() ? READ_AGAIN : BETWEEN_READS, retry.multipliedBy(2)));
  }

  private boolean isDue(BackupSchedule schedule) {
    return self.leads()
        && catalog
            .filter(
                known ->
                    failure.isPresent()
                        || self.attribute("archive_gap")
                            .filter(gap -> !passedGap.equals(Optional.of(gap)))
                            .isPresent()
                        || !ticker.wallClock().isBefore(schedule.dueAt(known)))
            .isPresent();
  }

  /**
   * Reads the repository, and notes what {@link #health} tells. Only the leader reads the catalog.
   */
  private Optional<Catalog> refresh() throws ResourceException, TaskCancelled {
    try {
      warnings = self.tool().check();
      Optional<Catalog> read = self.leads() ? Optional.of(read()) : Optional.empty();
      unreadable = Optional.empty();
      return read;
    } catch (ResourceException e) {
      unreadable = Optional.of(e.getMessage());
      throw e;
    }
  }

  /** The {@link #document}, with the repository's content and all members' drills and copies. */
  public Map<String, Object> list() throws ResourceException, TaskCancelled {
    self.requireSchedule();
    Optional<Catalog> read = refresh();
    List<Job> found = orders.gather();
    Map<String, Object> json = document();
    json.put("copies", found.stream().map(Job::encode).toList());
    json.compute(
        Job.DRILL,
        (key, own) -> orders.runningDrill().or(orders::lastDrill).map(Job::encode).orElse(null));
    describe(read.isPresent() ? read.get() : self.tool().catalog(self.timeline(), 0), json);
    return json;
  }

  private static void describe(Catalog read, Map<String, Object> json) {
    json.put(
        "backups",
        read.backups().stream()
            .map(
                backup ->
                    Map.of(
                        "label",
                        backup.label(),
                        "type",
                        backup.type(),
                        "start",
                        backup.start(),
                        "stop",
                        backup.stop(),
                        "bytes",
                        backup.bytes()))
            .toList());
    json.put(
        "spans",
        read.spans().stream().map(span -> Map.of("from", span.from(), "to", span.to())).toList());
    json.put("gaps", read.gaps());
  }

  private Catalog read() throws ResourceException, TaskCancelled {
    Catalog read = self.catalog();
    catalog = Optional.of(read);
    return read;
  }

  /** This member's jobs and {@link #health}. */
  public Map<String, Object> document() {
    Map<String, Object> json = new TreeMap<>(health());
    self.loaded().ifPresent(jobs -> json.putAll(jobs.encode()));
    if (json.containsKey(Job.BESIDE)) {
      self.steps()
          .flatMap(steps -> steps.backups().address(Use.BESIDE))
          .ifPresent(address -> json.put("address", address));
    }
    return json;
  }

  /** What {@code check} and the metrics tell; empty without a schedule. Never blocks. */
  public Map<String, Object> health() {
    Map<String, Object> json = new TreeMap<>();
    boolean underWay = self.loaded().filter(jobs -> jobs.runs(Job.BACKUP)).isPresent();
    self.schedule()
        .ifPresent(
            schedule -> {
              unreadable.or(() -> failure).ifPresent(why -> json.put("failure", why));
              json.put("warnings", warnings);
              catalog.ifPresent(
                  known -> {
                    json.put("late", schedule.isLate(known, ticker.wallClock(), underWay));
                    json.put(
                        "last_backup",
                        known.newest().map(backup -> backup.stop().getEpochSecond()).orElse(0L));
                    orders
                        .lastDrill()
                        .filter(job -> job.state() == Job.State.FAILED)
                        .ifPresent(job -> json.put("drill_failure", job.message()));
                  });
            });
    return json;
  }

  /** On the leader: begins a backup. It is a full one also if one is due. */
  public Job backUp(boolean full) throws ResourceException {
    BackupSchedule schedule = self.requireLeader();
    if (self.jobs().runs(Job.BACKUP)) {
      throw new ResourceException("a backup is running; see matriarchctl backups");
    }
    return self.jobs()
        .start(
            Job.BACKUP,
            ticker.wallClock(),
            self.status().name(),
            progress -> {
              try {
                Optional<Object> gap = self.attribute("archive_gap");
                self.tool()
                    .backUp(full || schedule.isFullDue(read(), ticker.wallClock()), progress);
                Catalog.Backup made =
                    read()
                        .newest()
                        .orElseThrow(
                            () ->
                                new ResourceException(
                                    "the archive lacks the WAL of the new backup"));
                failure = Optional.empty();
                passedGap = gap;
                return "the backup " + made.label() + " is complete";
              } catch (ResourceException e) {
                failure = Optional.of(e.getMessage());
                throw e;
              }
            });
  }

  @Override
  public synchronized void close() {
    threads.shutdownNow();
    self.loaded()
        .ifPresent(
            jobs ->
                List.of(Job.BACKUP, Job.DRILL, Job.BESIDE)
                    .forEach(kind -> jobs.cancel(kind, "the agent was stopped")));
  }
}
