package io.matriarch.postgres.internal.tasks.rewind;

import io.matriarch.core.internal.shared.rewind.RewindCheck;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.StopMode;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.core.resource.TaskContext;
import io.matriarch.core.resource.TaskStage;
import io.matriarch.postgres.ReplicaMethod;
import io.matriarch.postgres.ServerRole;
import io.matriarch.postgres.internal.archive.Receipts;
import io.matriarch.postgres.internal.archive.SpareWal;
import io.matriarch.postgres.internal.control.WorkMark.Work;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.os.CommandResult;
import io.matriarch.postgres.internal.parameters.EffectiveSettings;
import io.matriarch.postgres.internal.tasks.clone.CopyPreflight;
import io.matriarch.postgres.internal.tasks.clone.RejoinPlan;
import io.matriarch.postgres.internal.tasks.data.InterruptedWork;
import io.matriarch.postgres.internal.tasks.data.Replacement;
import io.matriarch.postgres.internal.tasks.lifecycle.StopTask;
import io.matriarch.postgres.internal.tasks.lifecycle.UnarchivedWal;
import io.matriarch.postgres.internal.timeline.Comparison;
import io.matriarch.postgres.internal.timeline.Finding;
import io.matriarch.postgres.internal.timeline.ForeignTimelines;
import io.matriarch.postgres.internal.wal.Lineage;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Undoes with {@code pg_rewind} what the local copy has and the source has not. Where that cannot
 * be done it says so before anything is touched, and a fresh copy is the next step.
 */
public final class RewindTask {
  private static final Logger LOG = LoggerFactory.getLogger(RewindTask.class);
  private static final Duration REFUSED_FOR = Duration.ofMinutes(1);
  private static final Duration CONNECT = Duration.ofSeconds(3);
  private static final Duration AWAY_FOR = Duration.ofMinutes(5);
  private static final int MOST_RUNS = 10;

  private final Instance instance;
  private final InterruptedWork interrupted;
  private final StopTask stop;
  private final Comparison comparison;

  public RewindTask(
      Instance instance, InterruptedWork interrupted, StopTask stop, Comparison comparison) {
    this.instance = instance;
    this.interrupted = interrupted;
    this.stop = stop;
    this.comparison = comparison;
  }

  public void run(FollowRequest request, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    task.checkCancelled();
    interrupted.recover();
    if (instance.workMark().forbidsUse()) {
      throw new ResourceException(instance.workMark().complaint());
    }
    EffectiveSettings settings = instance.configure(request.clusterConfig());
    int major = instance.programs().major(task.deadline());
    instance.passFile().write(request.source());
    Set<String> theirWal = plan(request.source(), settings, task);
    stop.run(StopMode.FAST, instance.in(settings.copying().patience()), task);
    instance.epochs().forgetIfRestored();
    if (!instance.control().read(task.deadline()).isShutDown()
        && !new CrashRecovery(instance).run(task)) {
      throw refused("crash recovery failed");
    }
    // Only now does the control file tell for sure on which timeline a crashed primary was.
    Finding finding = comparison.examine(request.source(), instance.limit(task));
    refuseUnsoundRewind(finding, request.source(), major);
    List<Path> unarchived = new UnarchivedWal(instance).archive(task);
    Receipts receipts = new Receipts(instance);
    // pg_rewind removes their file, or brings the source's.
    Set<String> archived = receipts.collect(task.deadline());
    ForeignTimelines foreign = new ForeignTimelines(instance, comparison);
    if (foreign.removeFromWal(finding)) {
      becomeReplica(request, settings, major);
    } else {
      RewindCheck check = finding.rewindCheck(isRemote(request.source()));
      if (instance.state().lastRewind().filter(check::repeats).isPresent()) {
        throw refused("the last rewind from " + request.source().name() + " did not help");
      }
      makeRoom(theirWal, task);
      requireSourceAsFound(finding, request.source(), major, instance.limit(task));
      boolean changed =
          rewind(request, settings, major, finding.source(), unarchived, theirWal, task);
      instance.state().lastRewind(Optional.of(check));
      receipts.add(archived);
      if (!changed && !finding.dataAreInLine()) {
        throw refused("pg_rewind did not see the difference to " + request.source().name());
      }
    }
    instance.state().diverged(false);
    foreign.keepOut(request.source(), task);
  }

  private Set<String> plan(ReplicationSource source, EffectiveSettings settings, TaskContext task)
      throws ResourceException, InterruptedException {
    RewindPreflight.Finding rewind =
        new RewindPreflight(instance, comparison)
            .look(source, settings.restores(), instance.limit(task));
    Replacement place = Replacement.of(instance);
    ReplicaMethod method = instance.settings().copying().methods().get(0);
    CopyPreflight copies = new CopyPreflight(instance);
    CopyPreflight.Finding copy =
        method.isBaseBackup()
            ? copies.look(rewind.there(), source, place)
            : copies.look(method, source, place);
    String then = RejoinPlan.copy(method, source, copy);
    if (rewind.objection().isPresent()) {
      task.stage(TaskStage.plan("no rewind, since " + rewind.objection().get() + "; " + then));
      throw refused(rewind.objection().get());
    }
    task.stage(
        TaskStage.plan(
            "rewind from "
                + source.name()
                + RejoinPlan.bound(instance.settings().copying().patience())
                + "; if that fails "
                + then));
    return rewind.there().walFiles();
  }

  private void makeRoom(Set<String> theirWal, TaskContext task)
      throws ResourceException, InterruptedException {
    Optional<String> noRoom =
        OwnWal.makeRoom(instance, instance.control().read(task.deadline()), theirWal);
    if (noRoom.isPresent()) {
      // A copy may make room, or else names the operator's command.
      throw refused(noRoom.get());
    }
  }

  private void refuseUnsoundRewind(Finding finding, ReplicationSource source, int major)
      throws ResourceException {
    if (finding.twins()) {
      // Once it has run as a replica only its WAL tells it from a copy, and that may be gone.
      instance.workMark().set(Work.CHANGING);
    }
    if (instance.state().holdsLostCommits()) {
      throw refused("this member may have commits that a manual failover has lost");
    }
    Replacement place = Replacement.of(instance);
    if (place.isFixed() && !place.withLostCommits().isEmpty()) {
      throw refused("pg_rewind would delete the lost commits in " + place.withLostCommits());
    }
    Optional<String> objection = finding.objectionToRewind(major, isRemote(source));
    if (objection.isPresent()) {
      throw refused(
          "pg_rewind cannot undo the difference to " + source.name() + ": " + objection.get());
    }
  }

  private static boolean isRemote(ReplicationSource source) {
    return source.kind() == ReplicationSource.Kind.REMOTE;
  }

  /** {@code pg_rewind} must see the history that was judged. A later attempt may find it so. */
  private void requireSourceAsFound(
      Finding finding, ReplicationSource source, int major, MonoTime limit)
      throws ResourceException {
    if (!comparison.lineage(source, limit).equals(finding.source())) {
      throw new ResourceException("not rewound yet: " + source.name() + " has changed timeline");
    }
    if (!finding.dataAreInLine()
        && !finding.showsFork(comparison.timelineForRewind(source, major, limit))) {
      throw new ResourceException(
          "not rewound yet: %s has no checkpoint on timeline %s; wait, or run CHECKPOINT there"
              .formatted(source.name(), finding.source().timeline()));
    }
  }

  /**
   * For a while the copy is one that cannot be realigned: it is as it was, and is copied afresh.
   */
  private ResourceException refused(String why) {
    instance.state().rewindRefused(why, instance.in(REFUSED_FOR));
    return new ResourceException("not rewound: " + why);
  }

  /** False if {@code pg_rewind} found nothing to do. */
  private boolean rewind(
      FollowRequest request,
      EffectiveSettings settings,
      int major,
      Lineage timeline,
      List<Path> unarchived,
      Set<String> theirWal,
      TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    MonoTime limit = instance.limit(task);
    Optional<OwnWal> own =
        OwnWal.save(
            instance,
            comparison.fork(request.source(), limit),
            instance.control().read(limit),
            theirWal);
    Replacement place = Replacement.of(instance);
    Rewind rewind = new Rewind(instance);
    boolean ran = false;
    try {
      CommandResult result = rewind.run(request, settings, major, task);
      for (int run = 1; run < MOST_RUNS && Rewind.lostConnection(result); run++) {
        if (rewind.hasChangedNothing()
            || own.isEmpty()
            || !returns(request.source(), timeline, own.get(), task)) {
          break;
        }
        result = rewind.run(request, settings, major, task);
      }
      ran = result.succeeded();
      if (!ran && rewind.hasChangedNothing() && !Rewind.lostConnection(result)) {
        throw refused("pg_rewind failed: " + result.complaint());
      }
      if (!ran) {
        throw new ResourceException("pg_rewind failed: " + result.complaint());
      }
      own.ifPresent(wal -> wal.rescue(unarchived, SpareWal.ofGap(instance)));
    } finally {
      own.ifPresent(wal -> interrupted.remove(place, wal.saved()));
      if (ran || instance.workMark().forbidsUse()) {
        // The source's files may have replaced ours, and whatever happened, this is no primary now.
        becomeReplica(request, settings, major);
      }
    }
    if (!rewind.hasChangedNothing()) {
      instance.epochs().forget();
    }
    instance.workMark().remove();
    instance.state().rewindUndecided();
    return !rewind.hasChangedNothing();
  }

  /**
   * Waits for the source, and makes the data ready for another run. On another timeline the source
   * may have lost what was already copied from it: nothing would undo that here.
   */
  private boolean returns(ReplicationSource source, Lineage timeline, OwnWal own, TaskContext task)
      throws TaskCancelled, InterruptedException {
    task.stage(
        TaskStage.progress(
            "connection lost; pg_rewind goes on when " + source.name() + " is back"));
    MonoTime limit = MonoTime.earlier(task.deadline(), instance.in(AWAY_FOR));
    while (!instance.ticker().now().hasReached(limit)) {
      task.checkCancelled();
      try (Connection connection = instance.connections().remote(source, CONNECT)) {
        if (!comparison.lineage(source, limit).equals(timeline)) {
          return false;
        }
        own.putBack(connection);
        return true;
      } catch (SQLException | ResourceException notYet) {
        TimeUnit.SECONDS.sleep(1);
      } catch (IOException e) {
        LOG.warn("pg_rewind cannot go on: {}", e.toString());
        return false;
      }
    }
    return false;
  }

  private void becomeReplica(FollowRequest request, EffectiveSettings settings, int major)
      throws ResourceException, InterruptedException {
    try {
      instance.data().createStandbySignal();
    } catch (IOException e) {
      throw new ResourceException("cannot write standby.signal: " + e.getMessage(), e);
    }
    instance.files().write(settings, ServerRole.REPLICA, Optional.of(request.source()), major);
  }
}
