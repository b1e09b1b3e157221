package io.matriarch.postgres.tasks.lifecycle;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Permit;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.core.resource.TaskContext;
import io.matriarch.core.resource.TaskStage;
import io.matriarch.postgres.instance.Instance;
import io.matriarch.postgres.os.Poll;
import io.matriarch.postgres.os.Signals.Signal;
import io.matriarch.postgres.parameters.ConfigurationFiles;
import io.matriarch.postgres.parameters.ServerRole;
import io.matriarch.postgres.process.RestoreCommands;
import io.matriarch.postgres.slots.LogicalConsumers;
import io.matriarch.postgres.slots.WalSkip;
import io.matriarch.postgres.timeline.ArchiveGuard;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes a running replica writable. Works without a connection, too. */
public final class PromoteTask {
  private static final Logger LOG = LoggerFactory.getLogger(PromoteTask.class);
  private static final Duration ARCHIVE_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration LOOK_FOR_HANGING = Duration.ofMillis(250);

  private final Instance instance;
  private final Checkpoints checkpoints;
  private final LogicalConsumers consumers;
  private final ArchiveGuard archive;
  private final RestoreCommands restoreCommands;

  public PromoteTask(
      Instance instance,
      Checkpoints checkpoints,
      LogicalConsumers consumers,
      ArchiveGuard archive) {
    this.archive = archive;
    this.instance = instance;
    this.checkpoints = checkpoints;
    this.consumers = consumers;
    this.restoreCommands = new RestoreCommands(instance.ticker());
  }

  public void run(Permit permit, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    boolean replica = instance.data().hasStandbySignal();
    promote(permit, task);
    if (replica) {
      instance.callbacks().changed(Role.PRIMARY);
    }
  }

  /** The same, of which nobody is told. */
  void promote(Permit permit, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    if (!instance.postmaster().alive()) {
      throw new ResourceException("cannot promote: PostgreSQL does not run");
    }
    Path givenUp = instance.data().path().resolve(ConfigurationFiles.ARCHIVE_GIVEN_UP);
    try (WalSkip skip = consumers.beforePromotion()) {
      Files.deleteIfExists(givenUp);
      PromotionRequest request = new PromotionRequest(instance);
      if (instance.data().hasStandbySignal()) {
        instance.asking().beforePromotion(task);
        send(request, permit, givenUp, task);
      }
      instance.state().promoting(true);
      awaitWritable(request, givenUp, task);
      skip.run();
    } catch (IOException e) {
      throw new ResourceException("cannot promote: " + e.getMessage(), e);
    } finally {
      instance.state().promoting(false);
      deleteQuietly(givenUp);
    }
    checkpoints.inBackground();
    takeRole(task);
  }

  private void send(PromotionRequest request, Permit permit, Path givenUp, TaskContext task)
      throws IOException, TaskCancelled, InterruptedException {
    try {
      if (!archive.beforePromotion(task)) {
        giveUpArchive(givenUp, task);
      }
      task.passPointOfNoReturn(permit);
    } catch (IOException | TaskCancelled | InterruptedException e) {
      archive.removeUnusedPlaceholders();
      throw e;
    }
    request.send();
  }

  private void giveUpArchive(Path givenUp, TaskContext task) throws IOException {
    task.stage(TaskStage.progress("restore_command hangs; promoting without the archive"));
    instance.data().write(givenUp, "");
  }

  /** What is configured for a primary only counts from here on; it is writable whatever happens. */
  private void takeRole(TaskContext task) throws InterruptedException {
    try {
      boolean changed =
          instance
              .files()
              .rewrite(
                  instance.settings(),
                  ServerRole.PRIMARY,
                  instance.programs().major(task.deadline()),
                  false);
      if (changed) {
        instance.postmaster().signal(Signal.HUP);
      }
    } catch (ResourceException e) {
      LOG.warn("promoted, but its configuration is still a replica's: {}", e.getMessage());
    }
  }

  private void awaitWritable(PromotionRequest request, Path givenUp, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    RecoveryLimit replay = new RecoveryLimit(instance, task, false);
    ControlWatch control = new ControlWatch(instance);
    HangingCommands hanging = new HangingCommands(givenUp, task);
    Poll.until(
        () -> {
          task.checkCancelled();
          if (!instance.postmaster().alive()) {
            throw new ResourceException(
                "PostgreSQL ended while it was promoted: " + instance.postmaster().complaint());
          }
          hanging.end();
          request.keepAwake();
          return control.look(false).isInProduction() || replay.isOver();
        },
        MonoTime.MAX,
        instance.ticker());
    if (!control.look(false).isInProduction()) {
      throw new ResourceException(
          "PostgreSQL is still not writable after the promotion, with " + replay.complaint());
    }
    task.stage(TaskStage.progress("writable"));
  }

  /** Keeps an archive that does not answer from blocking the promotion. */
  private final class HangingCommands {
    private final Path givenUp;
    private final TaskContext task;
    private MonoTime nextLook = instance.in(LOOK_FOR_HANGING);

    HangingCommands(Path givenUp, TaskContext task) {
      this.givenUp = givenUp;
      this.task = task;
    }

    void end() throws ResourceException {
      OptionalLong postmaster = instance.postmaster().pid();
      if (postmaster.isEmpty() || !instance.ticker().now().hasReached(nextLook)) {
        return;
      }
      nextLook = instance.in(LOOK_FOR_HANGING);
      List<ProcessHandle> hanging =
          restoreCommands.hanging(postmaster.getAsLong(), ARCHIVE_TIMEOUT);
      if (!hanging.isEmpty()) {
        try {
          // First the mark, so that the command counts as "not found" and is not begun again.
          giveUpArchive(givenUp, task);
        } catch (IOException e) {
          throw new ResourceException("cannot end the restore_command: " + e.getMessage(), e);
        }
        hanging.forEach(ProcessHandle::destroyForcibly);
      }
    }
  }

  private static void deleteQuietly(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      // The next promotion removes it; until then only the archive is not asked.
    }
  }
}
