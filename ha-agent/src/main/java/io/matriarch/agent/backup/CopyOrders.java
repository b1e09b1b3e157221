package io.matriarch.agent.backup;

import io.matriarch.agent.operations.Driver;
import io.matriarch.agent.status.SyncMembership;
import io.matriarch.core.backup.BackupTool.Use;
import io.matriarch.core.backup.Catalog;
import io.matriarch.core.backup.Job;
import io.matriarch.core.backup.RestorePoint;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.TaskCancelled;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the member that restores, and keeps track of the cluster's drills. Thread safe; a method
 * that throws blocks.
 */
public final class CopyOrders {
  private static final Logger LOG = LoggerFactory.getLogger(CopyOrders.class);
  private static final String LAST_DRILL = "last_drill";

  private final LocalMember self;
  private final Driver driver;
  private final Ticker ticker;
  private volatile Optional<Job> runningDrill = Optional.empty();
  private volatile boolean copyRuns;

  CopyOrders(LocalMember self, Driver driver, Ticker ticker) {
    this.self = self;
    this.driver = driver;
    this.ticker = ticker;
  }

  Optional<Job> runningDrill() {
    return runningDrill;
  }

  /** The last drill that came to a result. */
  Optional<Job> lastDrill() {
    return self.loaded().flatMap(jobs -> jobs.get(LAST_DRILL));
  }

  /** Some member was restoring a copy at the last {@link #gather}. */
  boolean copyRuns() {
    return copyRuns;
  }

  boolean canDrill() {
    return !self.status().config().paused()
        && self.status().view().filter(view -> !candidates(view, Use.DRILL).isEmpty()).isPresent();
  }

  /** Nobody waits for the answer, so a drill that cannot begin counts as a failed one. */
  void drillOnSchedule() throws ResourceException, TaskCancelled {
    long id = ticker.wallClock().toEpochMilli();
    try {
      drill(Optional.empty());
    } catch (ResourceException e) {
      LOG.warn("drill failed: {}", e.getMessage());
      Job failed = new Job(id, self.status().name().value(), Job.State.FAILED, e.getMessage());
      self.jobs().put(LAST_DRILL, Optional.of(failed));
    }
  }

  /** Notes the newest drill of any member, and returns the copies. */
  public synchronized List<Job> gather() throws ResourceException {
    List<Map<String, Object>> answers = self.askAll();
    List<Job> drills =
        Stream.concat(
                self.jobs().get(LAST_DRILL).stream(),
                answers.stream()
                    .flatMap(
                        json ->
                            Stream.of(Job.DRILL, LAST_DRILL)
                                .flatMap(kind -> Job.decode(json.get(kind)).stream())))
            .toList();
    self.jobs()
        .put(
            LAST_DRILL,
            drills.stream()
                .filter(job -> job.state() == Job.State.DONE || job.state() == Job.State.FAILED)
                .max(Comparator.comparingLong(Job::id)));
    runningDrill = drills.stream().filter(job -> job.state() == Job.State.RUNNING).findFirst();
    List<Job> copies =
        answers.stream()
            .flatMap(json -> Job.decode(json.get(Job.BESIDE)).stream())
            .filter(job -> !job.isUnfinished())
            .toList();
    copyRuns = copies.stream().anyMatch(copy -> copy.state() == Job.State.RUNNING);
    driver.wake();
    return copies;
  }

  /** On the leader: has a member restore the newest backup up to now. */
  public Job drill(Optional<NodeName> member) throws ResourceException, TaskCancelled {
    self.requireLeader();
    gather();
    Optional<Job> running = runningDrill;
    if (running.isPresent()) {
      return running.get();
    }
    // The backup is chosen first, so that it has ended before the target.
    Catalog.Backup newest =
        self.catalog()
            .newest()
            .orElseThrow(
                () ->
                    new ResourceException(
                        "there is no backup to restore; see matriarchctl backups"));
    RestorePoint point =
        new RestorePoint(ticker.wallClock(), self.timeline(), newest.label(), newest.bytes());
    self.tool().seal();
    Job job = order(choose(point, Use.DRILL, member), Job.DRILL, point);
    gather();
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
    self.requireLeader();
    long own = self.timeline();
    long archived = self.tool().seal();
    return timeline.orElse(own) == own
        ? self.tool().catalog(own, archived).pointAt(time, Optional.of(now))
        : self.tool().catalog(timeline.getAsLong(), 0).pointAt(time, Optional.empty());
  }

  /** The members that could restore, the one that is missed least first. */
  private List<MemberRecord> candidates(ClusterView view, Use use) {
    NodeName own = self.status().name();
    Optional<String> home = view.member(own).flatMap(MemberRecord::site);
    String drilling = runningDrill.map(Job::member).orElse("");
    return view.members().values().stream()
        .filter(member -> member.native_() && member.state() == RunState.RUNNING)
        .filter(
            member ->
                use == Use.IN_PLACE
                    ? !member.name().equals(own) && !member.tags().nofailover()
                    : !member.name().equals(own) || view.members().size() == 1)
        .sorted(
            Comparator.comparing(
                    (MemberRecord member) -> use == Use.IN_PLACE && !member.site().equals(home))
                .thenComparing(member -> member.name().value().equals(drilling))
                .thenComparing(
                    member ->
                        SyncMembership.of(view, self.status().config(), member.name())
                            != SyncMembership.NONE))
        .toList();
  }

  /** The first member whose review passes. */
  MemberRecord choose(RestorePoint point, Use use, Optional<NodeName> named)
      throws ResourceException {
    ClusterView view = self.view();
    List<MemberRecord> members =
        named.isPresent() && use != Use.IN_PLACE
            ? view.member(named.get()).stream().toList()
            : candidates(view, use).stream()
                .filter(member -> named.map(member.name()::equals).orElse(true))
                .toList();
    List<String> refusals = new ArrayList<>();
    for (MemberRecord member : members) {
      try {
        self.call(member, Map.of("action", "review", "use", use.name(), "point", point.encode()));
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
    return Job.decode(self.call(member, Map.of("action", kind, "point", point.encode())))
        .orElseThrow(() -> new ResourceException(member.name() + " has begun nothing"));
  }
}
