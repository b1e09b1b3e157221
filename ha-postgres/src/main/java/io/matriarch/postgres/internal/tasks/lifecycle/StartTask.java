package io.matriarch.postgres.internal.tasks.lifecycle;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Permit;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.ResourceReport.DataState;
import io.matriarch.core.resource.StartFailed;
import io.matriarch.core.resource.StartRequest;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.core.resource.TaskContext;
import io.matriarch.core.resource.TaskStage;
import io.matriarch.core.settings.ValueText;
import io.matriarch.postgres.ServerRole;
import io.matriarch.postgres.internal.control.ControlFile;
import io.matriarch.postgres.internal.control.DataDirectory;
import io.matriarch.postgres.internal.control.Disk;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.os.Poll;
import io.matriarch.postgres.internal.os.Signals.Signal;
import io.matriarch.postgres.internal.parameters.ConfigurationFiles.Restoration;
import io.matriarch.postgres.internal.parameters.EffectiveSettings;
import io.matriarch.postgres.internal.parameters.LastGoodSettings;
import io.matriarch.postgres.internal.parameters.LastGoodSettings.Failure;
import io.matriarch.postgres.internal.parameters.LastGoodSettings.FallBack;
import io.matriarch.postgres.internal.parameters.PreloadLibraries;
import io.matriarch.postgres.internal.parameters.SourceArchive;
import io.matriarch.postgres.internal.process.CrashLoop;
import io.matriarch.postgres.internal.process.Postmaster;
import io.matriarch.postgres.internal.tasks.data.InterruptedWork;
import io.matriarch.postgres.internal.version.ServerTexts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts the server, as replica or as primary. */
public final class StartTask {
  private static final Logger LOG = LoggerFactory.getLogger(StartTask.class);
  private static final String DID_NOT_START = "PostgreSQL did not start";
  private static final Duration STRAYS_END = Duration.ofSeconds(5);

  /** What a start needs after its server was watched, for example for a promotion. */
  private static final Duration BEFORE_DEADLINE = Duration.ofSeconds(5);

  /** Such a fault may pass by itself, and a launch with other settings would get the credit. */
  private static final Pattern IN_USE =
      Pattern.compile(
          String.join(
              "|",
              ServerTexts.NO_SOCKETS,
              ServerTexts.LOCK_FILE + " .* already exists",
              ServerTexts.SHARED_MEMORY_IN_USE));

  private final Instance instance;
  private final InterruptedWork interrupted;
  private final PromoteTask promote;

  public StartTask(Instance instance, InterruptedWork interrupted, PromoteTask promote) {
    this.instance = instance;
    this.interrupted = interrupted;
    this.promote = promote;
  }

  /**
   * Data of a replica is never started writable as it is: it starts as replica and is promoted, so
   * that its history branches off.
   */
  public void run(StartRequest request, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    instance.callbacks().started(start(request, instance.postmaster().fences(), task));
  }

  /**
   * The same; whoever calls says what it is to callbacks.
   *
   * @param fences how many there were when the task began that this start belongs to
   * @return what it is now
   */
  Role start(StartRequest request, long fences, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    instance.callbacks().taskBegins();
    try {
      perform(request, fences, task);
      return request.permit().isPresent() ? Role.PRIMARY : instance.kind();
    } catch (ResourceException e) {
      if (request.permit().isPresent()) {
        instance.callbacks().changed(Role.DEMOTED);
      }
      throw e;
    }
  }

  private void perform(StartRequest request, long fences, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    interrupted.recover();
    refuseUnusableData(task);
    endFormerServer(task);
    instance.postmaster().crashLoop().ended();
    instance.epochs().forgetIfRestored();
    new PendingStamp(instance).clear();
    ControlFile control = instance.control().read(task.deadline());
    EffectiveSettings settings = instance.configure(request.clusterConfig());
    if (request.source().isEmpty() && instance.data().isUnusedBackup()) {
      noteCopy(settings);
      settings = instance.configure(request.clusterConfig());
    }
    boolean replicaData =
        instance.data().hasStandbySignal()
            || control.isReplica()
            || instance.data().isUnusedBackup();
    boolean asReplica = request.permit().isEmpty() || replicaData;

    int major = instance.programs().major(task.deadline());
    instance.files().libraries().tryAll();
    instance.files().write(settings, ServerRole.of(asReplica), request.source(), major);
    instance.files().detachFromOldPackage(major);
    if (!asReplica
        && settings.hideUnconfirmed()
        && !instance.files().standbyNames(settings).orElse("").isEmpty()) {
      // A stop of any kind ends the waits of commits that no replica has confirmed.
      instance.files().keepApplicationsOut(true);
    }
    signalFile(asReplica);
    if (!replicaData
        && control.isShutDownAsPrimary()
        && instance.role() == ServerRole.STANDBY_LEADER) {
      new UnarchivedWal(instance).archiveUpTo(control, task);
    }
    Optional<Permit> permit = request.permit();
    if (permit.isPresent()) {
      task.passPointOfNoReturn(permit.get());
    }
    Map<String, String> controlled =
        asReplica ? settings.controlledForReplica(control.limits()) : settings.controlled();
    LastGoodSettings lastGood = instance.files().lastGood();
    Optional<Failure> failure = Optional.empty();
    while (true) {
      Optional<String> complaint = tryLaunch(controlled, fences, task);
      if (complaint.isPresent()
          && instance
              .postmaster()
              .removeStaleSocketLocks(commandLine(controlled), instance.limit(task))) {
        beforeRelaunch(permit, task);
        complaint = tryLaunch(controlled, fences, task);
      }
      if (complaint.isEmpty()) {
        break;
      }
      Map<String, Integer> least = asReplica ? control.limits() : Map.of();
      failure = fallBack(complaint.get(), controlled, least, permit, fences, task);
      if (failure.isPresent()) {
        break;
      }
      if (!instance.files().libraries().leaveOut(complaint.get())) {
        throw new StartFailed(DID_NOT_START + ": " + complaint.get());
      }
      failure = Optional.of(failure(complaint.get(), List.of(PreloadLibraries.PARAMETER)));
      instance.files().write(settings, ServerRole.of(asReplica), request.source(), major);
      beforeRelaunch(permit, task);
    }
    lastGood.failure(failure);
    requireStaysUp(task);
    if (permit.isPresent() && asReplica) {
      promote.promote(permit.get(), "", task);
    }
    failure.ifPresent(fell -> task.stage(TaskStage.fellBack(fell.line())));
  }

  /** After servers that have ended soon after their start, this start must first prove itself. */
  private void requireStaysUp(TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    CrashLoop loop = instance.postmaster().crashLoop();
    Duration watch = loop.opened();
    if (watch.isZero()) {
      return;
    }
    Poll.Condition hasEnded =
        () -> {
          task.checkCancelled();
          return !instance.postmaster().alive();
        };
    MonoTime end = MonoTime.earlier(instance.in(watch), task.deadline().minus(BEFORE_DEADLINE));
    if (Poll.until(hasEnded, end, instance.ticker())) {
      loop.ended();
      throw new StartFailed(
          loop.complaint()
              .orElseGet(() -> DID_NOT_START + ": " + instance.postmaster().complaint()));
    }
  }

  /** A backup of another cluster may have been restored by hand. */
  private void noteCopy(EffectiveSettings settings) throws ResourceException {
    try {
      new SourceArchive(instance.data().path()).noteUnlessOwn(settings, instance.data());
    } catch (IOException e) {
      throw new ResourceException("cannot mark the data as a restored copy: " + Disk.reason(e), e);
    }
  }

  /**
   * Launches with the last good values. The configured ones then return to the file, where they
   * wait for a restart as they did before.
   */
  private Optional<Failure> fallBack(
      String complaint,
      Map<String, String> controlled,
      Map<String, Integer> least,
      Optional<Permit> permit,
      long fences,
      TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    LastGoodSettings lastGood = instance.files().lastGood();
    List<FallBack> steps =
        IN_USE.matcher(complaint).find()
            ? List.of()
            : lastGood.fallBacks(given(controlled), least, instance.limit(task));
    try {
      for (FallBack back : steps) {
        Failure failure = failure(complaint, back.names());
        beforeRelaunch(permit, task);
        Restoration configured = instance.files().fallBack(back);
        try (configured) {
          if (tryLaunch(back.over(controlled), fences, task).isEmpty()) {
            LOG.warn("{}", failure.line());
            return Optional.of(failure);
          }
        }
      }
      return Optional.empty();
    } finally {
      // Also for a server that is still recovering when the task ends.
      if (instance.postmaster().canReload()) {
        instance.postmaster().signal(Signal.HUP);
      } else {
        String line = DID_NOT_START + ": " + ValueText.withoutPasswords(complaint);
        lastGood.failure(Optional.of(new Failure(line, List.of())));
      }
    }
  }

  /** Recorded before the next launch, so that no report shows its server without the failure. */
  private Failure failure(String complaint, List<String> names) {
    String line =
        "%s with the changed %s: %s; it runs with its last good settings"
            .formatted(
                DID_NOT_START, String.join(", ", names), ValueText.withoutPasswords(complaint));
    Failure failure = new Failure(line, names);
    instance.files().lastGood().failure(Optional.of(failure));
    return failure;
  }

  private void beforeRelaunch(Optional<Permit> permit, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    instance.postmaster().endStrays(instance.in(STRAYS_END));
    if (permit.isPresent()) {
      task.passPointOfNoReturn(permit.get());
    }
  }

  private Map<String, String> given(Map<String, String> controlled) throws ResourceException {
    Map<String, String> given = new TreeMap<>(instance.files().written());
    given.putAll(controlled);
    return given;
  }

  /** Launches with these values on the command line and waits until connections are accepted. */
  public void launch(Map<String, String> controlled, long fencesSeen, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    Optional<String> complaint = tryLaunch(controlled, fencesSeen, task);
    if (complaint.isPresent()) {
      throw new StartFailed(DID_NOT_START + ": " + complaint.get());
    }
  }

  /** The server's complaint if it has ended; empty once it accepts connections. */
  private Optional<String> tryLaunch(
      Map<String, String> controlled, long fencesSeen, TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    task.checkCancelled();
    Map<String, String> given = given(controlled);
    instance.postmaster().launch(commandLine(controlled), fencesSeen);
    instance.hint().run();
    RecoveryLimit limit = new RecoveryLimit(instance, task, instance.data().hasStandbySignal());
    boolean ready;
    try {
      Poll.until(
          () -> acceptsConnections(task) || !instance.postmaster().alive() || limit.isOver(),
          MonoTime.MAX,
          instance.ticker());
      ready = acceptsConnections(task);
    } catch (TaskCancelled | InterruptedException e) {
      instance.postmaster().fence();
      throw e;
    }
    if (!ready && !instance.postmaster().alive()) {
      if (instance.postmaster().wasStoppedAtOnce()) {
        // No setting is to blame, so none is taken back.
        throw new ResourceException(Postmaster.STOPPED_AT_ONCE);
      }
      return Optional.of(complaint());
    }
    if (!ready) {
      throw new ResourceException(
          "PostgreSQL is still starting, with " + limit.complaint() + ": " + complaint());
    }
    task.stage(TaskStage.progress("accepts connections"));
    instance.files().keepCopies();
    instance.files().libraries().started(given);
    instance.files().lastGood().ranWith(given, instance.postmaster().pid());
    return Optional.empty();
  }

  private List<String> commandLine(Map<String, String> controlled) throws ResourceException {
    return instance.files().commandLine(instance.programs().path("postgres"), controlled);
  }

  private boolean acceptsConnections(TaskContext task) throws TaskCancelled {
    task.checkCancelled();
    return instance.postmaster().acceptsConnections();
  }

  private String complaint() {
    return instance.postmaster().startComplaint();
  }

  private void refuseUnusableData(TaskContext task) throws ResourceException, InterruptedException {
    DataDirectory.Finding found =
        instance.data().inspect(instance.programs().major(task.deadline()));
    if (found.state() != DataState.PRESENT) {
      String nothing = "data directory " + instance.data().path() + " is empty";
      throw new ResourceException(found.problem().orElse(nothing), null, true);
    }
    if (instance.workMark().forbidsUse()) {
      throw new ResourceException(instance.workMark().complaint());
    }
  }

  private void endFormerServer(TaskContext task)
      throws ResourceException, TaskCancelled, InterruptedException {
    if (instance.postmaster().isStopping()) {
      if (instance.control().read(task.deadline()).isShutDown()) {
        // All is saved; only its archiver is still busy, and goes on after the start.
        instance.postmaster().signal(Signal.QUIT);
      }
      instance.postmaster().awaitEnd(instance.limit(task));
    }
    if (instance.postmaster().alive()) {
      throw new ResourceException("PostgreSQL is running already");
    }
    instance.postmaster().endStrays(instance.in(STRAYS_END));
  }

  private void signalFile(boolean asReplica) throws ResourceException {
    try {
      if (asReplica) {
        instance.data().createStandbySignal();
      } else {
        instance.data().removeStandbySignal();
      }
    } catch (IOException e) {
      throw new ResourceException("cannot write standby.signal: " + Disk.reason(e), e);
    }
  }
}
