package io.matriarch.postgres.internal.tasks.clone;

import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.StopMode;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.core.resource.TaskContext;
import io.matriarch.core.resource.TaskStage;
import io.matriarch.postgres.CopySettings;
import io.matriarch.postgres.ReplicaMethod;
import io.matriarch.postgres.ServerRole;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.os.ProgramFolders;
import io.matriarch.postgres.internal.tasks.data.FreeSpace;
import io.matriarch.postgres.internal.tasks.data.InterruptedWork;
import io.matriarch.postgres.internal.tasks.data.Replacement;
import io.matriarch.postgres.internal.tasks.lifecycle.StopTask;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the data directory by a fresh copy, by the first of the configured methods that
 * succeeds. What was there is removed, or put aside for good, only when there is another copy.
 * {@link RoomMaker} has the exception.
 */
public final class ReinitializeTask {
  private static final Logger LOG = LoggerFactory.getLogger(ReinitializeTask.class);

  private final Instance instance;
  private final InterruptedWork interrupted;
  private final StopTask stop;

  public ReinitializeTask(Instance instance, InterruptedWork interrupted, StopTask stop) {
    this.instance = instance;
    this.interrupted = interrupted;
    this.stop = stop;
  }

  public void run(FollowRequest request, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    task.checkCancelled();
    interrupted.recover();
    Replacement place = Replacement.of(instance);
    List<ReplicaMethod> methods = methodsFor(request);
    instance.passFile().write(request.source());
    if (methods.get(0).isBaseBackup()) {
      new BaseBackup(instance, interrupted).refuseIfNotLetIn(request.source());
    }
    // An interrupted copy or deletion may still hold room.
    interrupted.remove(place, place.copy());
    Optional<String> worthKeeping = worthKeeping();
    List<Path> formerOnes = place.former();
    OptionalInt version = ProgramFolders.versionOf(place.directory());
    Optional<Path> old = make(methods, request, place, task);
    if (version.isPresent() && !version.equals(ProgramFolders.versionOf(place.directory()))) {
      instance.epochs().forgetCluster();
    }
    complete(Optional.of(request.source()), request.clusterConfig(), task);
    // There is another copy now: what earlier ones had put aside has had its time.
    formerOnes.forEach(place::remove);
    old.ifPresent(former -> retire(place, former, worthKeeping));
  }

  private List<ReplicaMethod> methodsFor(FollowRequest request) throws ResourceException {
    List<ReplicaMethod> methods =
        new ArrayList<>(instance.configure(request.clusterConfig()).copying().methods());
    methods.removeIf(method -> method.isBaseBackup() && request.source().servers().isEmpty());
    if (instance.state().holdsLostCommits()) {
      // A method with keep_data would overwrite the data, so it gets an empty directory instead.
      methods.replaceAll(
          m ->
              new ReplicaMethod(
                  m.name(), m.command(), false, m.noLeader(), m.noParams(), m.options()));
    }
    if (methods.isEmpty()) {
      throw new ResourceException(
          "standby_cluster has no host to copy from; name one, or a method in standby_cluster.create_replica_methods");
    }
    return methods;
  }

  /** Makes the first copy by the first method that succeeds without anybody to copy from. */
  public void restore(String clusterConfig, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    task.checkCancelled();
    interrupted.recover();
    Replacement place = Replacement.of(instance);
    Iterator<ReplicaMethod> methods =
        instance.configure(clusterConfig).copying().withoutLeader().iterator();
    if (!methods.hasNext()) {
      throw new ResourceException("no replica method has no_leader any more");
    }
    for (boolean done = false; !done; ) {
      ReplicaMethod method = methods.next();
      try {
        new CustomCopy(instance).make(method, Optional.empty(), place, task);
        done = true;
      } catch (ResourceException e) {
        if (!methods.hasNext()) {
          throw e;
        }
        LOG.warn("{}; the next replica method is tried", e.getMessage());
      }
    }
    complete(Optional.empty(), clusterConfig, task);
  }

  private void complete(Optional<ReplicationSource> source, String clusterConfig, TaskContext task)
      throws ResourceException, InterruptedException {
    instance
        .files()
        .write(
            instance.configure(clusterConfig),
            ServerRole.REPLICA,
            source,
            instance.programs().major(task.deadline()));
    instance.epochs().forget();
    instance.workMark().remove();
    instance.state().diverged(false);
    instance.state().rewindUndecided();
    instance.state().lastRewind(Optional.empty());
    instance.state().ranOutWith(OptionalLong.empty());
  }

  /** Nothing is touched, and a server that runs goes on, until a method can begin. */
  private Optional<Path> make(
      List<ReplicaMethod> methods, FollowRequest request, Replacement place, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    RoomMaker room = new RoomMaker(instance, stop, place, request.source(), task);
    for (int i = 0; ; i++) {
      ReplicaMethod method = methods.get(i);
      boolean last = i + 1 == methods.size();
      task.checkCancelled();
      try {
        CopyPreflight.Finding found = room.prepare(method);
        task.stage(
            TaskStage.plan(
                RejoinPlan.copy(method, request.source(), found)
                    + RejoinPlan.bound(instance.settings().copying().patience())
                    + (last ? "" : "; if that fails by " + methods.get(i + 1).name())
                    + (instance.data().holdsData()
                        ? "; the former data stay until it is complete"
                        : "")));
        return copy(method, request, place, found, task);
      } catch (ResourceException e) {
        if (last) {
          throw e;
        }
        LOG.warn("{}; the next replica method is tried", e.getMessage());
      }
    }
  }

  private Optional<Path> copy(
      ReplicaMethod method,
      FollowRequest request,
      Replacement place,
      CopyPreflight.Finding found,
      TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    if (found.objection().isPresent()) {
      throw new ResourceException(
          "cannot copy from " + request.source().name() + ": " + found.objection().get());
    }
    stop.run(StopMode.IMMEDIATE, task);
    try {
      return method.isBaseBackup()
          ? new BaseBackup(instance, interrupted).make(request, place, found.options(), task)
          : new CustomCopy(instance).make(method, Optional.of(request.source()), place, task);
    } catch (ResourceException e) {
      if (FreeSpace.ranOut(String.valueOf(e.getMessage()))) {
        instance.state().ranOutWith(OptionalLong.of(found.room().free()));
      }
      throw e;
    }
  }

  /** The setting that would allow to remove the data that are there, if it does not. */
  private Optional<String> worthKeeping() {
    CopySettings settings = instance.settings().copying();
    if (instance.workMark().forbidsUse()) {
      return settings.removeOnRewindFailure()
          ? Optional.empty()
          : Optional.of("remove_data_directory_on_rewind_failure");
    }
    return settings.removeOnDivergedTimelines() || !instance.state().hasDiverged()
        ? Optional.empty()
        : Optional.of("remove_data_directory_on_diverged_timelines");
  }

  private static void retire(Replacement place, Path old, Optional<String> worthKeeping) {
    if (place.withLostCommits().contains(old)) {
      LOG.warn(
          "the former data directory may have acknowledged commits that a manual failover has lost,"
              + " and is kept as {}; rescue those commits, and then delete the directory",
          old);
    } else if (worthKeeping.isEmpty()) {
      place.remove(old);
    } else {
      LOG.warn(
          "the former data are kept as {} until the next reinitialize: remove them when nothing of"
              + " them is needed; postgresql.{} would have them removed",
          old,
          worthKeeping.get());
    }
  }
}
