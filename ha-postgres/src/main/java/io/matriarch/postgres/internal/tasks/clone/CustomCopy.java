package io.matriarch.postgres.internal.tasks.clone;

import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.core.resource.TaskContext;
import io.matriarch.core.resource.TaskStage;
import io.matriarch.postgres.ReplicaMethod;
import io.matriarch.postgres.internal.control.WorkMark;
import io.matriarch.postgres.internal.control.WorkMark.Work;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.os.CommandResult;
import io.matriarch.postgres.internal.os.ProgramFolders;
import io.matriarch.postgres.internal.os.ProgressMonitor;
import io.matriarch.postgres.internal.parameters.ConnInfo;
import io.matriarch.postgres.internal.parameters.HomePassFile;
import io.matriarch.postgres.internal.parameters.SourceArchive;
import io.matriarch.postgres.internal.tasks.data.Replacement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Lets a program of the operator's make the data. It works in the data directory's own place, since
 * a tool for backups may know that place only; what was there is put aside until it has succeeded,
 * unless it wants to work on it.
 */
final class CustomCopy {
  private final Instance instance;

  CustomCopy(Instance instance) {
    this.instance = instance;
  }

  /** What was there before, by its new name, if it was put aside. */
  Optional<Path> make(
      ReplicaMethod method, Optional<ReplicationSource> source, Replacement place, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    Optional<WorkMark.Entry> before = instance.workMark().read();
    boolean done = false;
    Path aside = place.nameAside();
    // Should this process end meanwhile, nobody must take for whole what is there then.
    instance.workMark().set(mark(method, place, aside));
    Optional<Path> old = Optional.empty();
    try {
      old = method.keepData() ? Optional.empty() : place.putAside(aside);
      place.tidy();
      instance.data().prepareForScript(place.directory());
      task.stage(TaskStage.progress("creating the replica by " + method.name()));
      try (var _ =
          HomePassFile.open(
              instance.config(), instance.data(), instance.config().replication(), source)) {
        run(method, source, task);
      }
      if (source.isPresent()) {
        refuseOtherVersion(method, source.get());
      }
      instance.files().keepRestoreCommand();
      new SourceArchive(instance.data().path())
          .noteForReplica(
              source.flatMap(from -> instance.connections().show(from, SourceArchive.PARAMETER)),
              instance.settings(),
              instance.data());
      instance.data().createStandbySignal();
      done = true;
      return old;
    } catch (IOException e) {
      throw place.failed(e);
    } finally {
      if (!done && !method.keepData()) {
        undo(place, old, before);
      }
    }
  }

  private WorkMark.Entry mark(ReplicaMethod method, Replacement place, Path aside) {
    if (method.keepData()) {
      return new WorkMark.Entry(Work.CHANGING, Optional.empty(), false);
    }
    Optional<Path> former = Optional.of(aside).filter(name -> Files.exists(place.directory()));
    return new WorkMark.Entry(Work.REPLACING, former, !instance.workMark().forbidsUse());
  }

  private void undo(Replacement place, Optional<Path> old, Optional<WorkMark.Entry> before)
      throws ResourceException {
    try {
      place.putBack(old);
    } catch (IOException e) {
      throw place.failed(e);
    }
    if (before.isPresent()) {
      instance.workMark().set(before.get());
    } else {
      instance.workMark().remove();
    }
  }

  private void run(ReplicaMethod method, Optional<ReplicationSource> source, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    List<String> words = new ArrayList<>(method.command().words());
    parameters(method, source, task).forEach((key, value) -> words.add("--" + key + "=" + value));
    CommandResult result =
        instance
            .scripts()
            .run(
                words,
                environment(),
                ProgressMonitor.ofUnknown(
                    instance.settings().copying().patience(), instance.ticker()),
                task.deadline(),
                () -> {
                  task.checkCancelled();
                  return false;
                });
    if (!result.succeeded()) {
      throw new ResourceException(
          "replica method %s (%s) ended with %d: %s"
              .formatted(method.name(), method.command(), result.exitCode(), result.complaint()));
    }
    if (!instance.data().holdsData()) {
      throw new ResourceException(
          "replica method %s (%s) succeeded and left no data in %s"
              .formatted(method.name(), method.command(), instance.data().path()));
    }
  }

  /** The newest backup may be older than a major upgrade. */
  private void refuseOtherVersion(ReplicaMethod method, ReplicationSource source)
      throws ResourceException {
    OptionalInt restored = ProgramFolders.versionOf(instance.data().path());
    OptionalInt wanted = instance.connections().majorOf(source);
    if (restored.isPresent() && wanted.isPresent() && !restored.equals(wanted)) {
      throw new ResourceException(
          "replica method %s restored PostgreSQL %d, but %s runs %d; take a new backup"
              .formatted(method.name(), restored.getAsInt(), source.name(), wanted.getAsInt()));
    }
  }

  private Map<String, String> environment() {
    Map<String, String> environment =
        new HashMap<>(ConnInfo.environment(instance.config(), instance.config().replication()));
    environment.putAll(instance.workers().environment());
    return environment;
  }

  private Map<String, String> parameters(
      ReplicaMethod method, Optional<ReplicationSource> source, TaskContext task)
      throws ResourceException, InterruptedException {
    Map<String, String> parameters = new LinkedHashMap<>(method.options());
    if (!method.noParams()) {
      if (method.keepData()) {
        parameters.put("keep_data", "True");
      }
      if (method.noLeader()) {
        parameters.put("no_leader", "True");
      }
      int major = instance.programs().major(task.deadline());
      parameters.put("scope", instance.config().scope());
      parameters.put("role", "replica");
      parameters.put("datadir", instance.data().path().toString());
      parameters.put(
          "connstring",
          source
              .filter(from -> !from.servers().isEmpty())
              .map(from -> ConnInfo.copy(instance.config(), instance.tls(), from, major))
              .orElse(""));
    }
    return parameters;
  }
}
