package io.matriarch.postgres.internal.resource;

import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.ParameterChange;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.Confirmations;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.DataState;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.core.resource.ResourceReportBuilder;
import io.matriarch.postgres.internal.archive.ArchiveGate;
import io.matriarch.postgres.internal.archive.ArchiveKeeper;
import io.matriarch.postgres.internal.control.ControlFile;
import io.matriarch.postgres.internal.control.DataDirectory.Finding;
import io.matriarch.postgres.internal.control.Disk;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.live.CertificateWatch;
import io.matriarch.postgres.internal.live.PendingRestarts;
import io.matriarch.postgres.internal.os.ProcessFiles;
import io.matriarch.postgres.internal.os.Signals.Signal;
import io.matriarch.postgres.internal.parameters.ConnInfo;
import io.matriarch.postgres.internal.parameters.LastGoodSettings.Failure;
import io.matriarch.postgres.internal.parameters.SlotNames;
import io.matriarch.postgres.internal.process.ExitWatch;
import io.matriarch.postgres.internal.process.SenderWatch;
import io.matriarch.postgres.internal.slots.ReplicationSlots;
import io.matriarch.postgres.internal.sql.ReplayConflicts;
import io.matriarch.postgres.internal.sql.ServerStatus;
import io.matriarch.postgres.internal.sql.SqlFailure;
import io.matriarch.postgres.internal.tasks.data.InterruptedWork;
import io.matriarch.postgres.internal.tasks.lifecycle.Checkpoints;
import io.matriarch.postgres.internal.tasks.lifecycle.PromotionMark;
import io.matriarch.postgres.internal.tasks.lifecycle.RecoveryProgress;
import io.matriarch.postgres.internal.tasks.upgrade.MarkFile;
import io.matriarch.postgres.internal.timeline.LocalPosition;
import io.matriarch.postgres.internal.timeline.LocalTimeline;
import io.matriarch.postgres.internal.timeline.TornRecord;
import io.matriarch.postgres.internal.wal.LocalHistory;
import io.matriarch.postgres.internal.wal.Segments;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns one look at the instance into a report. Used by one thread at a time. */
final class PostgresReporter {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresReporter.class);
  private static final Duration CONTROL_RESERVE = Duration.ofMillis(500);

  /** Less is replayed in a moment once a promotion has ended the queries. */
  private static final long MUCH_TO_REPLAY_BYTES = 64L << 20;

  /** Less is recovered in about the time of a failover, and needs no rewind afterwards. */
  private static final long MUCH_TO_RECOVER_BYTES = 64L << 20;

  private static final String GONE =
      "PostgreSQL runs, and its data directory is empty or gone: it may write to files that nobody"
          + " can see any more";

  private final Instance instance;
  private final InterruptedWork interrupted;
  private final Checkpoints checkpoints;
  private final LocalTimeline timeline;
  private final LocalHistory history;
  private final LocalPosition localPosition;
  private final ExitWatch exitWatch;
  private final ReplicationSlots replicationSlots;
  private final SenderWatch senderWatch;
  private final StreamWatch streamWatch;
  private final ReplayWatch replayWatch;
  private final ReplacedPrograms replaced;
  private final RecoveryProgress recovery;
  private final PendingRestarts pendingRestarts;
  private final CertificateWatch certificates;
  private final UnconfirmedCommits unconfirmed;
  private final WaitsInForce waits;

  private final ArchiveKeeper keeper;
  private final ArchiveGate gate;
  private final Reconnector reconnector;
  private final TornRecord tornRecord;
  private final MarkFile upgradeMark;
  private final PromotionMark promotion;
  private String lastProblem = "";
  private boolean hasAnswered;

  PostgresReporter(
      Instance instance,
      InterruptedWork interrupted,
      Checkpoints checkpoints,
      LocalTimeline timeline,
      ExitWatch exitWatch,
      ReplicationSlots replicationSlots,
      SenderWatch senderWatch,
      ArchiveKeeper keeper,
      ArchiveGate gate,
      Reconnector reconnector,
      TornRecord tornRecord,
      MarkFile upgradeMark) {
    this.tornRecord = tornRecord;
    this.reconnector = reconnector;
    this.upgradeMark = upgradeMark;
    this.promotion = new PromotionMark(instance);
    this.keeper = keeper;
    this.gate = gate;
    this.instance = instance;
    this.interrupted = interrupted;
    this.checkpoints = checkpoints;
    this.timeline = timeline;
    this.history = new LocalHistory(instance.config().dataDir());
    this.localPosition = new LocalPosition(instance);
    this.exitWatch = exitWatch;
    this.replicationSlots = replicationSlots;
    this.senderWatch = senderWatch;
    this.streamWatch = new StreamWatch(instance.ticker(), instance.postmaster());
    this.replayWatch = new ReplayWatch(instance, MUCH_TO_REPLAY_BYTES);
    this.replaced = new ReplacedPrograms(instance);
    this.recovery = new RecoveryProgress(instance);
    this.pendingRestarts = new PendingRestarts(instance.admin());
    this.unconfirmed = new UnconfirmedCommits(instance);

    this.waits = new WaitsInForce(instance);
    this.certificates = new CertificateWatch(instance.admin(), instance.files().tls());
  }

  ResourceReport look(Call call) {
    instance.postmaster().boundLog();
    Optional<String> blind = ProcessFiles.problem();
    if (blind.isPresent()) {
      return failed(blind.get());
    }
    try {
      if (upgradeMark.isActivating() && !serves()) {
        return blind(RunPhase.STOPPED, "the upgraded data are being put in place");
      }
      interrupted.recover();
      Finding found = instance.data().inspect(instance.programs().major(call.deadline()));
      if (found.state() == DataState.PRESENT) {
        Epochs epochs = instance.epochs().read();
        ResourceReport report = present(call);
        // A task may have put another copy in place during the look.
        return epochs.copy().equals(instance.epochs().read().copy())
            ? report.withEpochs(epochs)
            : report;
      }
      if (instance.state().isFilling() || found.state() == DataState.EMPTY && !serves()) {
        return absent(Finding.of(DataState.EMPTY));
      }
      if (found.state() == DataState.EMPTY) {
        return bare(DataState.EMPTY, Optional.of(GONE), RunPhase.UNRESPONSIVE, Role.PRIMARY);
      }
      return failed(found.problem().orElse("the data directory cannot be used"));
    } catch (ResourceException e) {
      return failed(e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return failed("interrupted");
    }
  }

  /** What cannot be looked at may run and write all the same: it is not taken for stopped. */
  private ResourceReport failed(String problem) {
    return serves()
        ? blind(RunPhase.UNRESPONSIVE, problem).withEpochs(instance.epochs().read())
        : absent(Finding.inaccessible(problem));
  }

  private boolean serves() {
    return instance.postmaster().alive() && !instance.postmaster().isStandAlone();
  }

  private ResourceReport present(Call call) throws ResourceException, InterruptedException {
    OptionalLong pid = instance.postmaster().pid();
    if (pid.isEmpty() || instance.postmaster().isStandAlone()) {
      return fromControl(RunPhase.STOPPED, Optional.empty(), call.deadline());
    }
    if (!instance.postmaster().isOwnChild()) {
      exitWatch.watch(pid.getAsLong());
    }
    // A restarted agent has only seconds to adopt its key before the voters take over.
    if (!hasAnswered && instance.postmaster().isSuspended()) {
      return fromControl(
          RunPhase.UNRESPONSIVE, Optional.of("PostgreSQL is suspended"), call.deadline());
    }
    try {
      WaitsInForce.Answer answer = waits.ask(call.deadline().minus(CONTROL_RESERVE));
      hasAnswered = true;
      complain("");
      return running(answer.status(), answer.confirmations(), call);
    } catch (SQLException e) {
      return unanswered(e, call);
    }
  }

  private ResourceReport unanswered(SQLException e, Call call)
      throws ResourceException, InterruptedException {
    MonoTime deadline = call.deadline();
    if (!instance.postmaster().alive()) {
      return fromControl(RunPhase.STOPPED, Optional.empty(), deadline);
    }
    SqlFailure failure = SqlFailure.of(e);
    boolean starting =
        failure == SqlFailure.REJECTING || !instance.postmaster().acceptsConnections();
    if (starting) {
      return fromControl(RunPhase.STARTING, Optional.empty(), deadline);
    }
    String problem =
        failure == SqlFailure.NO_CONNECTION_LEFT
            ? "all connections are taken, the reserved ones for superusers as well:"
                + " end some, or raise superuser_reserved_connections"
            : "PostgreSQL runs but cannot be asked: " + e.getMessage();
    complain(problem);
    return fromControl(RunPhase.UNRESPONSIVE, Optional.of(problem), deadline);
  }

  private void complain(String problem) {
    if (!problem.equals(lastProblem) && !problem.isEmpty()) {
      LOG.warn("{}", problem);
    }
    lastProblem = problem;
  }

  private ResourceReport running(
      ServerStatus status, Optional<Confirmations> confirmations, Call call)
      throws InterruptedException {
    boolean primary = !status.inRecovery();
    long epoch = timeline.of(status, call.remaining(instance.ticker().now()));
    MonoTime deadline = call.deadline().minus(CONTROL_RESERVE);
    Optional<Position> position =
        primary
            ? Optional.of(new Position(epoch, status.flushLsn().bytes()))
            : localPosition.ofReplica(status, epoch, deadline);
    Lsn lsn = position.map(end -> new Lsn(end.offset())).orElse(status.replayLsn());
    boolean checkpointPending = primary && status.checkpointTimeline() != status.timeline();
    if (checkpointPending) {
      checkpoints.inBackground();
    }
    streamWatch.look(status);
    reloadCertificates(status, deadline);
    SortedMap<String, ParameterChange> tooLow = tooLow(status, deadline);
    SortedMap<String, ParameterChange> pending =
        new TreeMap<>(pendingRestarts.find(status, deadline));
    pending.putAll(tooLow);
    Optional<ParameterChange> upgrade = replaced.find(status, deadline);
    upgrade.ifPresent(change -> pending.put(ReplacedPrograms.PARAMETER, change));
    boolean awaits =
        primary
            && confirmations
                .map(seen -> seen.standbys().filter(named -> named.count() > 0).isPresent())
                .orElse(true);
    senderWatch.watch(awaits ? instance.postmaster().pid().orElse(0) : 0, status.streamingTo());
    ResourceReportBuilder report =
        ResourceReport.builder(
            DataState.PRESENT, RunPhase.RUNNING, primary ? Role.PRIMARY : Role.REPLICA);
    report
        .attributes(attributes(status))
        .skipsStandbys(primary && !status.standbyNames().isEmpty() && !status.commitsWait())
        .attributes(recovery.ofRunning(primary ? lsn : status.replayLsn(), lsn))
        .attributes(unconfirmed.seen(status, awaits));
    List<ResourceReport.HistoryEntry> forks =
        history.upTo(Math.max(epoch, position.map(Position::epoch).orElse(epoch)));
    report
        .attribute("abandoned_slots", replicationSlots.abandoned())
        .diskFull(Disk.isFull(instance.data().path().resolve("pg_wal")));
    addUnusedSettings(report, true);
    report.attributes(
        replicationSlots.consumers().seen(status, primary ? forks : List.of(), deadline));
    SortedMap<String, Long> slots = slots(status, lsn);
    report.attributes(keeper.seen(status, position.map(Position::epoch).orElse(epoch), lsn, slots));
    addArchiveWait(report);
    if (!primary) {
      addReplication(report, status, position, deadline);
    }
    boolean needsClone =
        !primary && !status.streaming() && reconnector.lacksWalAt(status.replayLsn());
    unconfirmed.hindrance().or(streamWatch::problem).ifPresent(report::problem);
    position.ifPresent(report::position);
    confirmations.ifPresent(report::confirmations);
    return report
        .identity(Optional.of(status.systemId()))
        .needsClone(needsClone)
        .checkpointPending(checkpointPending)
        .realignPossible(!needsClone && rewindPossible(status.hintsLogged()))
        .spoiled(instance.workMark().forbidsUse())
        .slots(slots)
        .history(forks)
        .pendingRestart(pending)
        .version(status.version())
        .startedAt(status.startedAt())
        .restartNeeded(
            tornRecord.strands(status, position)
                || !tooLow.isEmpty()
                || (upgrade.isPresent() && streamWatch.mayLackWalReceiver())
                || (status.streaming() && replicationSlots.logical().needsRestart()))
        .build();
  }

  /** Adds what only a running replica reports. */
  private void addReplication(
      ResourceReportBuilder report, ServerStatus status, Optional<Position> end, MonoTime deadline)
      throws InterruptedException {
    long replayed = status.replayLsn().bytes();
    OptionalLong received = end.stream().mapToLong(Position::offset).findFirst();
    report
        .received(received, OptionalLong.of(replayed))
        .promoting(promotion.isSet())
        .replayBlocked(
            received.orElse(replayed) - replayed > MUCH_TO_REPLAY_BYTES
                && ReplayConflicts.exist(instance.admin(), deadline))
        .atEnd(end.filter(at -> isAtEnd(status, at)).isPresent());
    ConnInfo.address(status.primaryConnInfo())
        .or(() -> instance.files().followed().filter(ReplicationSource.ARCHIVE.address()::equals))
        .ifPresent(address -> report.following(address, status.streaming()));
    report.streaming(status.streaming());
    replicationState(status).ifPresent(report::replicationState);
    replayWatch.obstacle(status, deadline).ifPresent(report::replayStuck);
  }

  /** The start of a record that lacks its end would be streamed and confirmed beyond the fork. */
  private boolean isAtEnd(ServerStatus status, Position end) {
    try {
      return status.primaryConnInfo().isEmpty()
          && !status.streaming()
          && status.replayLsn().bytes() >= Math.max(end.offset(), status.receiveLsn().bytes())
          && history.highest() <= end.epoch();
    } catch (IOException unknown) {
      return false;
    }
  }

  private void addArchiveWait(ResourceReportBuilder report) {
    if (gate.waits()) {
      report.recovery(ArchiveGate.WAITS);
    }
  }

  private SortedMap<String, ParameterChange> tooLow(ServerStatus status, MonoTime deadline)
      throws InterruptedException {
    if (status.replayPaused()) {
      try {
        return pendingRestarts.tooLow(instance.control().read(deadline).limits(), deadline);
      } catch (SQLException | ResourceException e) {
        LOG.warn("cannot see why replay stands still: {}", e.getMessage());
      }
    }
    return new TreeMap<>();
  }

  private void reloadCertificates(ServerStatus status, MonoTime deadline) {
    try {
      if (certificates.haveChanged(status, deadline)) {
        LOG.info("the server's certificates have changed on disk: it reads them again");
        instance.postmaster().signal(Signal.HUP);
      }
    } catch (SQLException e) {
      LOG.warn("cannot see where the server's certificates are: {}", e.getMessage());
    }
  }

  private boolean rewindPossible(boolean hintsLogged) {
    return instance.settings().useRewind()
        && hintsLogged
        && !instance.state().holdsLostCommits()
        && !instance.state().rewindRefused(instance.ticker().now());
  }

  private static Optional<String> replicationState(ServerStatus status) {
    if (status.streaming()) {
      return Optional.of("streaming");
    }
    return status.restoreCommand().isEmpty()
        ? Optional.empty()
        : Optional.of("in archive recovery");
  }

  /**
   * Members' and permanent slots; other people's are nobody's business. Followers keep a slot for
   * this node too, so that they are ready when it follows them.
   */
  private SortedMap<String, Long> slots(ServerStatus status, Lsn lsn) {
    SortedMap<String, Long> slots = new TreeMap<>(status.slots());
    slots.keySet().retainAll(replicationSlots.names());
    slots.remove(ArchiveKeeper.SLOT);
    if (!status.inRecovery() || instance.kind() == Role.STANDBY_LEADER) {
      slots.put(SlotNames.of(instance.config().name()), lsn.bytes());
    }
    return slots;
  }

  /** A server that runs without a fall-back was started by other means since the failure. */
  private void addUnusedSettings(ResourceReportBuilder report, boolean runs) {
    List<String> ignored = new ArrayList<>(instance.state().ignored());
    ignored.addAll(instance.files().ignored());
    if (!ignored.isEmpty()) {
      report.attribute(ResourceReport.IGNORED_SETTINGS, List.copyOf(ignored));
    }
    Optional<Failure> failure = instance.files().lastGood().failure();
    if (failure.isPresent() && !failure.get().names().isEmpty()) {
      report.failedStart(failure.get().line());
      report.attribute(ResourceReport.FAILED_START_PARAMETERS, failure.get().names());
    } else if (failure.isPresent() && !runs) {
      report.failedStart(failure.get().line());
    } else {
      instance.postmaster().crashLoop().complaint().ifPresent(report::failedStart);
    }
  }

  private Map<String, Object> attributes(ServerStatus status) {
    Map<String, Object> attributes = new LinkedHashMap<>();
    attributes.put("server_version", status.version());
    attributes.put("postmaster_start_time", status.startedAt());
    // A promoted server still knows the former primary's last commit.
    String lastCommit = status.inRecovery() ? "replayed_timestamp" : "last_replayed_commit";
    status.replayedAt().ifPresent(at -> attributes.put(lastCommit, at));
    if (status.inRecovery()) {
      attributes.put("replay_paused", status.replayPaused());
      if (!status.replayDelay().isZero()) {
        attributes.put("replay_delay_ms", status.replayDelay().toMillis());
      }
      if (status.latestEndLsn().bytes() != 0) {
        attributes.put("latest_end_lsn", status.latestEndLsn().bytes());
      }
    }
    // Outside strict mode, the leader drops a missing standby only if a commit waits for it.
    SynchronousReplication wanted = instance.settings().synchronous();
    boolean lasting = wanted.strict() || wanted.mode() == SynchronousReplication.Mode.OFF;
    if (status.commitsBlocked() && (lasting || status.waiting())) {
      attributes.put("commits_blocked", true);
    }
    if (!status.logicalSlots().isEmpty()) {
      attributes.put("logical_slots", status.logicalSlots());
    }
    if (!status.replication().isEmpty()) {
      attributes.put("replication", status.replication());
    }
    return attributes;
  }

  private ResourceReport fromControl(RunPhase phase, Optional<String> problem, MonoTime deadline)
      throws ResourceException, InterruptedException {
    if (phase != RunPhase.UNRESPONSIVE) {
      unconfirmed.stopped();
    }
    ControlFile control;
    try {
      control = instance.control().read(deadline);
    } catch (ResourceException e) {
      if (phase == RunPhase.STOPPED) {
        throw e;
      }
      // A server that runs is never reported as stopped because a file cannot be read in time.
      return blind(phase, problem.orElse(e.getMessage()));
    }
    Role role = role(control, phase);
    ResourceReportBuilder report =
        ResourceReport.builder(DataState.PRESENT, phase, role)
            .attributes(recovery.ofFiles(control, phase == RunPhase.STARTING));
    addUnusedSettings(report, phase == RunPhase.UNRESPONSIVE);
    addArchiveWait(report);
    boolean stopping = phase.alive() && instance.postmaster().isInFastShutdown();
    report.stopping(stopping).promoting(!control.isInProduction() && promotion.isSet());
    if (phase != RunPhase.UNRESPONSIVE
        && (control.isInProduction() || control.isInCrashRecovery())
        && role == Role.PRIMARY
        && !stopping) {
      report.longRecovery(hasMuchToRecover(control));
    }
    localPosition
        .ofFiles(control)
        .ifPresent(end -> report.position(end).history(history.upTo(end.epoch())));
    if (phase.alive() && role == Role.REPLICA) {
      instance.files().followed().ifPresent(address -> report.following(address, false));
    }
    problem.ifPresent(report::problem);
    return report
        .identity(Optional.of(control.systemId()))
        .cleanShutdown(phase == RunPhase.STOPPED && control.isShutDown())
        .realignPossible(rewindPossible(control.hintsLogged()))
        .spoiled(instance.workMark().forbidsUse())
        .build();
  }

  private boolean hasMuchToRecover(ControlFile control) {
    try {
      return new Segments(control.systemId(), control.segmentBytes())
          .hasAfter(
              instance.data().path().resolve("pg_wal"),
              new Position(control.checkpointTimeline(), control.redo().bytes()),
              MUCH_TO_RECOVER_BYTES);
    } catch (IOException unknown) {
      return false;
    }
  }

  /** A server that runs cannot be asked: a signal file says what it is to be, not what it is. */
  private Role role(ControlFile control, RunPhase phase) {
    if (phase == RunPhase.UNRESPONSIVE && control.isInProduction()) {
      return Role.PRIMARY;
    }
    return instance.data().hasStandbySignal() || control.isReplica() ? Role.REPLICA : Role.PRIMARY;
  }

  private ResourceReport blind(RunPhase phase, String problem) {
    return bare(
        DataState.PRESENT,
        Optional.of(problem),
        phase,
        instance.data().hasStandbySignal() ? Role.REPLICA : Role.PRIMARY);
  }

  private ResourceReport absent(Finding found) {
    return bare(found.state(), found.problem(), RunPhase.STOPPED, Role.UNINITIALIZED);
  }

  private ResourceReport bare(
      DataState state, Optional<String> problem, RunPhase phase, Role role) {
    ResourceReportBuilder report =
        ResourceReport.builder(state, phase, role)
            .identity(Optional.empty())
            .spoiled(instance.workMark().forbidsUse())
            .restorable(
                state == DataState.EMPTY
                    && !instance.settings().copying().withoutLeader().isEmpty());
    problem.ifPresent(report::problem);
    if (state == DataState.INACCESSIBLE && instance.data().isDamaged()) {
      report.failedStart("global/pg_control or PG_VERSION is missing or blank");
    } else if (role == Role.REPLICA && promotion.isSet()) {
      report.promoting(true);
    } else {
      report.stopping(phase.alive() && instance.postmaster().isInFastShutdown());
    }
    return report.build();
  }
}
