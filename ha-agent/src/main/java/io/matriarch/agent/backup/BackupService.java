package io.matriarch.agent.backup;

import io.matriarch.agent.peers.Peers;
import io.matriarch.agent.peers.Reply;
import io.matriarch.agent.status.StatusJson;
import io.matriarch.agent.status.SyncMembership;
import io.matriarch.agent.upgrade.Upgrades;
import io.matriarch.core.api.NodeStatus;
import io.matriarch.core.backup.BackupSchedule;
import io.matriarch.core.backup.BackupTool;
import io.matriarch.core.backup.BackupTool.Use;
import io.matriarch.core.backup.Catalog;
import io.matriarch.core.backup.Job;
import io.matriarch.core.backup.RestorePoint;
import io.matriarch.core.config.Json;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.core.upgrade.RestoreSteps;
import io.matriarch.core.upgrade.UpgradeRun;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the schedule of backups and drills on the leader, and does each member's part. The
 * repository tells what is due, so a failover neither skips nor repeats a backup. Thread safe; a
 * method that throws blocks.
 */
public final class BackupService implements AutoCloseable {
  public static final String ROUTE = "ha/backups";
  public static final String MEMBER_ROUTE = "ha/backup-work";

  private static final Logger LOG = LoggerFactory.getLogger(BackupService.class);
  private static final String LAST_DRILL = "last_drill";
  private static final Duration TICK = Duration.ofSeconds(1);
  private static final Duration FIRST_RETRY = Duration.ofSeconds(5);
  private static final Duration READ_AGAIN = Duration.ofMinutes(1);
  private static final Duration BETWEEN_READS = Duration.ofMinutes(15);
  private static final Duration DRILL_AGAIN = Duration.ofHours(6);
  private static final Duration MEMBER_CALL = Duration.ofSeconds(3);
  private static final Duration REVIEW = Duration.ofMinutes(2);

  private final Upgrades.Node node;
  private final Peers peers;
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

  private volatile Optional<Jobs> loaded = Optional.empty();
  private volatile Optional<Catalog> catalog = Optional.empty();
  private volatile Optional<String> unreadable = Optional.empty();
  private volatile Optional<String> failure = Optional.empty();
  private volatile List<String> warnings = List.of();
  private volatile Optional<Job> runningDrill = Optional.empty();
  private volatile boolean copiesAsLeader;

  /** The gap that the last backup has followed. Reports show it until the next look. */
  private volatile Optional<Object> passedGap = Optional.empty();

  // Only the schedule's tick uses these.
  private List<Object> circumstances = List.of();
  private MonoTime readAt = MonoTime.MIN;
  private MonoTime tryAt = MonoTime.MIN;
  private Duration retry = FIRST_RETRY;
  private boolean tidied;

  public BackupService(Upgrades.Node node, Peers peers, Ticker ticker) {
    this.node = node;
    this.peers = peers;
    this.ticker = ticker;
  }

  /** Keeps the schedule until {@link #close}. A cluster that never had one costs no thread. */
  public synchronized void watch() {
    if (threads.isShutdown()) {
      return;
    }
    CompletionStage<?> change = node.nextConfigChange().get();
    if (schedule().isEmpty()) {
      change.whenComplete((any, failed) -> watch());
    } else if (ticks.isEmpty()) {
      // A slow repository must not delay the end of a former leader's backup.
      for (Runnable tick : List.<Runnable>of(this::tick, this::endOutdatedJobs)) {
        ticks.add(threads.scheduleWithFixedDelay(tick, 0, TICK.toMillis(), TimeUnit.MILLISECONDS));
      }
    }
  }

  private void endOutdatedJobs() {
    loaded.ifPresent(
        jobs -> {
          if (!status().leading()) {
            jobs.cancel(Job.BACKUP, "this member no longer leads");
          } else if (!copiesAsLeader) {
            jobs.cancel(Job.DRILL, "this member became the leader");
          }
        });
  }

  private void tick() {
    BackupSchedule schedule = schedule().orElse(null);
    NodeStatus status = status();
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
            leads(),
            attribute(StatusJson.POSTMASTER_START_TIME),
            attribute("archive_gap"));
    if (!now.equals(circumstances)) {
      circumstances = now;
      readAt = MonoTime.MIN;
      tryAt = MonoTime.MIN;
      retry = FIRST_RETRY;
    }
    try {
      tidy();
      if (jobs().runs(Job.BACKUP) || !ticker.now().hasReached(tryAt)) {
        return;
      }
      if (ticker.now().hasReached(readAt) || unreadable.isPresent() || isDue(schedule)) {
        if (leads()) {
          tool()
              .prepare(
                  id ->
                      status
                          .view()
                          .flatMap(UpgradeRun::of)
                          .filter(run -> run.knows(id))
                          .isPresent());
        }
        refresh();
        readAt = ticker.now().plus(BETWEEN_READS);
      }
      if (isDue(schedule)) {
        backOff();
        backUp(false);
      } else {
        retry = FIRST_RETRY;
        drillIfDue(schedule);
      }
    } catch (ResourceException | TaskCancelled e) {
      if (!unreadable.equals(Optional.of(e.getMessage())) && leads()) {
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

  /** Removes the unfinished copies of a former agent. */
  private void tidy() throws ResourceException, TaskCancelled {
    Jobs jobs = jobs();
    synchronized (jobs) {
      for (Use use : tidied ? List.<Use>of() : List.of(Use.DRILL, Use.BESIDE)) {
        if (jobs.get(kind(use)).filter(job -> job.state() == Job.State.FAILED).isPresent()) {
          tool().remove(use);
        }
      }
    }
    tidied = true;
  }

  private void backOff() {
    tryAt = ticker.now().plus(retry);
    retry =
        Collections.min(
            List.of(unreadable.isPresent() ? READ_AGAIN : BETWEEN_READS, retry.multipliedBy(2)));
  }

  private boolean isDue(BackupSchedule schedule) {
    return leads()
        && catalog
            .filter(
                known ->
                    failure.isPresent()
                        || attribute("archive_gap")
                            .filter(gap -> !passedGap.equals(Optional.of(gap)))
                            .isPresent()
                        || schedule.isDue(known, ticker.wallClock()))
            .isPresent();
  }

  private void drillIfDue(BackupSchedule schedule) throws ResourceException, TaskCancelled {
    if (!leads() || catalog.isEmpty()) {
      return;
    }
    if (runningDrill.isPresent()) {
      gather();
      return;
    }
    Instant now = ticker.wallClock();
    Optional<Job> last = jobs().get(LAST_DRILL);
    boolean due =
        last.map(
                job ->
                    !now.isBefore(schedule.next(job.began(), schedule.drill()))
                        || (job.state() == Job.State.FAILED
                            && now.isAfter(job.began().plus(DRILL_AGAIN))))
            .orElse(true);
    ClusterView view = status().view().orElse(null);
    if (due
        && schedule.drill().isPresent()
        && view != null
        && !status().config().paused()
        && !candidates(view, Use.DRILL).isEmpty()
        && UpgradeRun.of(view).filter(run -> !run.phase().hasEnded()).isEmpty()) {
      try {
        drill(Optional.empty());
      } catch (ResourceException e) {
        LOG.warn("drill failed: {}", e.getMessage());
        jobs()
            .put(
                LAST_DRILL,
                Optional.of(
                    new Job(
                        now.toEpochMilli(),
                        status().name().value(),
                        Job.State.FAILED,
                        e.getMessage())));
      }
    }
  }

  /** Reads the repository, and asks the members for their drills and copies. */
  public Map<String, Object> refresh() throws ResourceException, TaskCancelled {
    requireSchedule();
    Catalog read = null;
    try {
      warnings = tool().check();
      if (leads()) {
        read = read();
      }
      unreadable = Optional.empty();
    } catch (ResourceException e) {
      unreadable = Optional.of(e.getMessage());
      throw e;
    }
    List<Job> copies = gather();
    Map<String, Object> json = document();
    json.put("copies", copies.stream().map(Job::encode).toList());
    runningDrill
        .or(() -> loaded.flatMap(jobs -> jobs.get(LAST_DRILL)))
        .ifPresent(job -> json.put(Job.DRILL, job.encode()));
    if (read != null) {
      describe(read, json);
    }
    return json;
  }

  /** As {@link #refresh}, with the backups also on a member that does not lead. */
  public Map<String, Object> list() throws ResourceException, TaskCancelled {
    Map<String, Object> json = refresh();
    if (!json.containsKey("backups")) {
      describe(tool().catalog(timeline(), 0), json);
    }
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
    Catalog read =
        tool()
            .catalog(
                timeline(),
                status()
                    .report()
                    .map(report -> report.slots().get(ResourceReport.ARCHIVE_SLOTS + "lsn"))
                    .orElse(0L));
    catalog = Optional.of(read);
    return read;
  }

  /** Notes the newest drill of any member, and returns the copies. */
  private List<Job> gather() throws ResourceException {
    List<Map<String, Object>> answers =
        peers
            .callAll(
                status().view().map(view -> view.members().values()).orElse(List.of()),
                Peers.Request.get(ROUTE, MEMBER_CALL))
            .join()
            .values()
            .stream()
            .map(Reply::document)
            .toList();
    List<Job> drills =
        Stream.concat(
                jobs().get(LAST_DRILL).stream(),
                answers.stream()
                    .flatMap(
                        json ->
                            Stream.of(Job.DRILL, LAST_DRILL)
                                .flatMap(kind -> Job.decode(json.get(kind)).stream())))
            .toList();
    jobs()
        .put(
            LAST_DRILL,
            drills.stream()
                .filter(job -> job.state() != Job.State.RUNNING)
                .max(Comparator.comparingLong(Job::id)));
    runningDrill = drills.stream().filter(job -> job.state() == Job.State.RUNNING).findFirst();
    return answers.stream()
        .flatMap(json -> Job.decode(json.get(Job.BESIDE)).stream())
        .filter(job -> job.state() != Job.State.FAILED)
        .toList();
  }

  /** This member's jobs and {@link #health}. */
  public Map<String, Object> document() {
    Map<String, Object> json = new TreeMap<>(health());
    loaded.ifPresent(jobs -> json.putAll(jobs.encode()));
    if (json.containsKey(Job.BESIDE)) {
      steps()
          .flatMap(steps -> steps.backups().address(Use.BESIDE))
          .ifPresent(address -> json.put("address", address));
    }
    return json;
  }

  /** What {@code check} and the metrics tell; empty without a schedule. Never blocks. */
  public Map<String, Object> health() {
    Map<String, Object> json = new TreeMap<>();
    schedule()
        .ifPresent(
            schedule -> {
              unreadable.or(() -> failure).ifPresent(why -> json.put("failure", why));
              json.put("warnings", warnings);
              catalog.ifPresent(
                  known -> {
                    json.put("late", schedule.isLate(known, ticker.wallClock()));
                    json.put(
                        "last_backup",
                        known.newest().map(backup -> backup.stop().getEpochSecond()).orElse(0L));
                    loaded
                        .flatMap(jobs -> jobs.get(LAST_DRILL))
                        .filter(job -> job.state() == Job.State.FAILED)
                        .ifPresent(job -> json.put("drill_failure", job.message()));
                  });
            });
    return json;
  }

  /** On the leader: begins a backup. It is a full one also if one is due. */
  public Job backUp(boolean full) throws ResourceException {
    BackupSchedule schedule = requireLeader();
    if (jobs().runs(Job.BACKUP)) {
      throw new ResourceException("a backup is running; see matriarchctl backups");
    }
    return jobs()
        .start(
            Job.BACKUP,
            ticker.wallClock(),
            status().name(),
            progress -> {
              try {
                Optional<Object> gap = attribute("archive_gap");
                tool().backUp(full || schedule.isFullDue(read(), ticker.wallClock()), progress);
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

  /** On the leader: has a member restore the newest backup up to now. */
  public Job drill(Optional<NodeName> member) throws ResourceException, TaskCancelled {
    requireLeader();
    gather();
    if (runningDrill.isPresent()) {
      return runningDrill.get();
    }
    // The backup is chosen first, so that it has ended before the target.
    Catalog.Backup newest =
        read()
            .newest()
            .orElseThrow(
                () ->
                    new ResourceException(
                        "there is no backup to restore; see matriarchctl backups"));
    RestorePoint point =
        new RestorePoint(ticker.wallClock(), timeline(), newest.label(), newest.bytes());
    tool().seal();
    Job job = order(choose(point, Use.DRILL, member), Job.DRILL, point);
    runningDrill = Optional.of(job);
    return job;
  }

  /** On the leader: has a member restore a read-only copy; by default the one that has a copy. */
  public Job beside(Instant time, OptionalLong timeline, Optional<NodeName> member)
      throws ResourceException, TaskCancelled {
    RestorePoint point = locate(time, timeline, ticker.wallClock());
    Optional<NodeName> holder = gather().stream().map(job -> NodeName.of(job.member())).findFirst();
    return order(choose(point, Use.BESIDE, member.or(() -> holder)), Job.BESIDE, point);
  }

  /** On the leader: archives all commits until now, and finds the point among them. */
  RestorePoint locate(Instant time, OptionalLong timeline, Instant now)
      throws ResourceException, TaskCancelled {
    requireLeader();
    long own = timeline();
    long archived = tool().seal();
    return timeline.orElse(own) == own
        ? tool().catalog(own, archived).pointAt(time, Optional.of(now))
        : tool().catalog(timeline.getAsLong(), 0).pointAt(time, Optional.empty());
  }

  /** The members that could restore, the one that is missed least first. */
  private List<MemberRecord> candidates(ClusterView view, Use use) {
    NodeName self = status().name();
    Optional<String> home = view.member(self).flatMap(MemberRecord::site);
    return view.members().values().stream()
        .filter(member -> member.native_() && member.state() == RunState.RUNNING)
        .filter(
            member ->
                use == Use.IN_PLACE
                    ? !member.name().equals(self) && !member.tags().nofailover()
                    : !member.name().equals(self) || view.members().size() == 1)
        .sorted(
            Comparator.comparing(
                    (MemberRecord member) -> use == Use.IN_PLACE && !member.site().equals(home))
                .thenComparing(
                    member ->
                        SyncMembership.of(view, status().config(), member.name())
                            != SyncMembership.NONE))
        .toList();
  }

  /** The first member whose review passes. */
  MemberRecord choose(RestorePoint point, Use use, Optional<NodeName> named)
      throws ResourceException {
    ClusterView view = view();
    List<MemberRecord> members =
        named.isPresent() && use != Use.IN_PLACE
            ? view.member(named.get()).stream().toList()
            : candidates(view, use).stream()
                .filter(member -> named.map(member.name()::equals).orElse(true))
                .toList();
    List<String> refusals = new ArrayList<>();
    for (MemberRecord member : members) {
      try {
        call(member, Map.of("action", "review", "use", use.name(), "point", point.encode()));
        return member;
      } catch (ResourceException e) {
        refusals.add(e.getMessage());
      }
    }
    throw new ResourceException(
        !refusals.isEmpty()
            ? refusals.get(0)
            : named.isPresent()
                ? named.get() + " is no running replica that may lead; see matriarchctl list"
                : use == Use.IN_PLACE
                    ? "a restore needs a running replica that may lead, while the primary keeps the old data; add one, or give --beside"
                    : "no replica runs; name the leader with --member");
  }

  private Job order(MemberRecord member, String kind, RestorePoint point) throws ResourceException {
    return Job.decode(call(member, Map.of("action", kind, "point", point.encode())))
        .orElseThrow(() -> new ResourceException(member.name() + " has begun nothing"));
  }

  Map<String, Object> call(MemberRecord member, Map<String, Object> body) throws ResourceException {
    Reply reply =
        peers.call(member, Peers.Request.post(MEMBER_ROUTE, Json.compact(body), REVIEW)).join();
    int code = reply.code().orElse(0);
    if (code != 200) {
      throw new ResourceException(
          member.name()
              + ": "
              + switch (code) {
                case 0 ->
                    reply.failure() + "; try again when it is back, or has left matriarchctl list";
                case 409, 503 -> reply.body();
                case 404, 405, 501 -> "it runs Patroni or an older agent; update it first";
                default ->
                    "it answers the leader with HTTP "
                        + code
                        + "; check restapi's authentication and allowlist";
              });
    }
    return reply.document();
  }

  /** Throws if this member cannot restore the point. A drill gives way to an operator's restore. */
  public void review(RestorePoint point, Use use) throws ResourceException, TaskCancelled {
    if (jobs().runs(Job.BESIDE)) {
      throw new ResourceException(
          "it is restoring a copy; wait, or run matriarchctl restore --beside --remove");
    }
    if (use != Use.DRILL) {
      jobs().cancel(Job.DRILL, "it gave way to a restore");
      jobs().awaitEnd(Job.DRILL);
    }
    tool().review(point, use);
  }

  /** Begins a drill or a copy on this member. */
  public Job begin(Use use, RestorePoint point) throws ResourceException, TaskCancelled {
    review(point, use);
    copiesAsLeader = status().leading();
    return jobs()
        .start(
            kind(use),
            ticker.wallClock(),
            status().name(),
            progress -> {
              if (use == Use.DRILL) {
                return tool().drill(point, progress);
              }
              tool().restoreBeside(point, progress);
              return "a read-only copy shows the data as of " + RestorePoint.text(point.time());
            });
  }

  /** Ends this member's copy and deletes it; true if there was one. */
  public boolean removeCopy() throws ResourceException, TaskCancelled {
    boolean known = jobs().get(Job.BESIDE).isPresent();
    jobs().cancel(Job.BESIDE, "an operator has removed it");
    jobs().awaitEnd(Job.BESIDE);
    tool().remove(Use.BESIDE);
    jobs().put(Job.BESIDE, Optional.empty());
    return known;
  }

  private static String kind(Use use) {
    return use == Use.DRILL ? Job.DRILL : Job.BESIDE;
  }

  private BackupSchedule requireLeader() throws ResourceException {
    BackupSchedule schedule = requireSchedule();
    if (!leads()) {
      throw new ResourceException(
          status().name() + " is not the running primary; see matriarchctl list");
    }
    return schedule;
  }

  private BackupSchedule requireSchedule() throws ResourceException {
    return schedule().orElseThrow(() -> new ResourceException(BackupSchedule.OFF));
  }

  private Optional<BackupSchedule> schedule() {
    return BackupSchedule.of(status().config().text());
  }

  private boolean leads() {
    NodeStatus status = status();
    return status.leading() && status.role() == Role.PRIMARY && status.state() == RunState.RUNNING;
  }

  private long timeline() throws ResourceException {
    return status()
        .report()
        .flatMap(ResourceReport::position)
        .map(Position::epoch)
        .filter(number -> number > 0)
        .orElseThrow(
            () ->
                new ResourceException(status().name() + " does not know its timeline; try again"));
  }

  Optional<Object> attribute(String name) {
    return status().report().flatMap(report -> StatusJson.value(report, name));
  }

  NodeStatus status() {
    return node.status().get();
  }

  ClusterView view() throws ResourceException {
    return node.reread()
        .get()
        .toCompletableFuture()
        .join()
        .view()
        .orElseThrow(() -> new ResourceException("DCS is not accessible"));
  }

  Optional<RestoreSteps> steps() {
    return node.upgradeSteps()
        .get()
        .filter(RestoreSteps.class::isInstance)
        .map(RestoreSteps.class::cast);
  }

  BackupTool tool() throws ResourceException {
    return steps()
        .orElseThrow(() -> new ResourceException("its resource has no backups"))
        .backups();
  }

  private synchronized Jobs jobs() throws ResourceException {
    if (loaded.isEmpty()) {
      loaded = Optional.of(new Jobs(tool()));
    }
    return loaded.get();
  }

  @Override
  public synchronized void close() {
    threads.shutdownNow();
    loaded.ifPresent(
        jobs ->
            List.of(Job.BACKUP, Job.DRILL, Job.BESIDE)
                .forEach(kind -> jobs.cancel(kind, "the agent was stopped")));
  }
}
