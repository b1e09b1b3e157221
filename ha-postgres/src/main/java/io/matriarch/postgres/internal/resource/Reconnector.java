package io.matriarch.postgres.internal.resource;

import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.Role;
import io.matriarch.core.net.OwnThread;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.os.Signals;
import io.matriarch.postgres.internal.os.Signals.Signal;
import io.matriarch.postgres.internal.parameters.SlotNames;
import io.matriarch.postgres.internal.parameters.StandbyNames;
import io.matriarch.postgres.internal.slots.SlotHolder;
import io.matriarch.postgres.internal.sql.ReplayConflicts;
import io.matriarch.postgres.internal.sql.SqlFailure;
import io.matriarch.postgres.internal.timeline.ArchiveGuard;
import io.matriarch.postgres.internal.timeline.StandbyComparison;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restarts a replica's streaming as soon as its source accepts connections. PostgreSQL by itself
 * retries only every {@code wal_retrieve_retry_interval}, and fails while a dead walsender holds
 * the replica's slot. If all attempts fail, this class checks whether the source has removed the
 * WAL that the replica needs. While the replica streams, the only cost is a periodic check that the
 * WAL receiver is alive. Thread safe.
 */
final class Reconnector implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Reconnector.class);
  private static final Duration PERIOD = Duration.ofMillis(250);
  private static final Duration ASK_WITHIN = Duration.ofSeconds(2);

  /**
   * The number of attempts to stream from a reachable source. If all of them fail, further retries
   * would not fix the cause.
   */
  private static final int ATTEMPTS = 5;

  /** After this many failed probes, an unreachable source is probed less often. */
  private static final int QUICK_PROBES = 12;

  private static final int PERIODS_BETWEEN_DIAGNOSES = 20;

  private static final String RECEIVER =
      """
      SELECT (SELECT pid FROM pg_stat_wal_receiver WHERE status = 'streaming')
           , pid, current_setting('primary_slot_name')
        FROM pg_stat_activity WHERE backend_type = 'startup'
      """;

  /**
   * The process ids of the local WAL receiver and startup process, and the name of the slot on the
   * source. {@code receiver} is 0 while the replica does not stream.
   */
  private record Local(long receiver, long startup, String slot) {}

  private final Instance instance;
  private final Supplier<Set<String>> memberSlots;
  private final ArchiveGuard archive;
  private Optional<String> followed = Optional.empty();
  private Optional<Watch> watch = Optional.empty();
  private boolean closed;
  private boolean clonedWithoutStream;

  /**
   * The LSN from which the replica needs more WAL. Present only while the replica has replayed all
   * local WAL and does not stream.
   */
  private volatile Optional<Lsn> awaited = Optional.empty();

  Reconnector(Instance instance, Supplier<Set<String>> memberSlots, ArchiveGuard archive) {
    this.archive = archive;
    this.instance = instance;
    this.memberSlots = memberSlots;
  }

  /**
   * Processes the latest report about the server, and starts or stops watching the stream. Does not
   * block.
   */
  synchronized void seen(ResourceReport report) {
    clonedWithoutStream &= !report.streaming();
    watch.ifPresent(running -> running.streams = report.streaming());
    awaited =
        report
            .position()
            .filter(end -> !report.streaming() && report.replayed().orElse(0) >= end.offset())
            .map(end -> new Lsn(end.offset()));
    Optional<String> source =
        report
            .sourceAddress()
            .filter(any -> !closed && report.running() == RunPhase.RUNNING)
            .filter(address -> !address.equals(ReplicationSource.ARCHIVE.address()));
    if (source.equals(followed) && watch.filter(old -> old.isToBeRenewed(report)).isEmpty()) {
      return;
    }
    followed = source;
    watch.ifPresent(Watch::end);
    watch = source.map(any -> new Watch(report.streaming()));
    watch.ifPresent(started -> started.thread.start());
  }

  /** Whether neither the source nor the archive has the WAL that follows this LSN. */
  synchronized boolean lacksWalAt(Lsn replayed) {
    return watch.flatMap(running -> running.removed).equals(Optional.of(replayed));
  }

  /**
   * Whether the replica should be cloned from this leader automatically, because the WAL that it
   * needs is gone. False if an archive is configured, because the archive may be only temporarily
   * unavailable. Also false if the replica has not streamed since the last clone, which prevents
   * endless cloning.
   */
  synchronized boolean isToClone(ReplicationSource leader) {
    return awaited.filter(this::lacksWalAt).isPresent()
        && followed.equals(Optional.of(leader.address()))
        && instance.files().restoreCommand(instance.settings()).isEmpty()
        && !clonedWithoutStream;
  }

  synchronized void cloned() {
    clonedWithoutStream = true;
  }

  @Override
  public synchronized void close() {
    closed = true;
    watch.ifPresent(Watch::end);
  }

  /** Watches the stream from one source. */
  private final class Watch {
    private final Thread thread = OwnThread.create("postgres-receiver", this::run);
    private final CountDownLatch ended = new CountDownLatch(1);
    private boolean hasStreamed;
    private int attempts;
    private volatile boolean diagnosing;

    /**
     * Whether the last report showed streaming. Checking the process is not enough, because a WAL
     * receiver keeps running after it has reached the end of a timeline.
     */
    private volatile boolean streams;

    private volatile Optional<Lsn> removed = Optional.empty();
    private int probes;

    Watch(boolean streaming) {
      hasStreamed = streaming;
    }

    void end() {
      ended.countDown();
    }

    /**
     * Whether this watch must be replaced by a new one. A watch that has used up its attempts is
     * replaced only after the replica has streamed again.
     */
    boolean isToBeRenewed(ResourceReport report) {
      return !thread.isAlive() || (diagnosing && report.streaming());
    }

    private void run() {
      try {
        while (attempts < ATTEMPTS && pause(probes > QUICK_PROBES ? 4 : 1 << attempts)) {
          Optional<Local> local = local();
          if (local.isEmpty()) {
            return;
          }
          if (local.get().receiver() != 0) {
            awaitEnd(local.get().receiver());
          } else {
            archive.streamEnded();
            attempt(local.get());
          }
        }
        diagnose();
      } catch (SQLException | ResourceException e) {
        LOG.debug("the stream is no longer watched: {}", e.getMessage());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    /**
     * Checks periodically, until the watch ends, whether the source has removed the WAL that the
     * replica needs. A configured archive first gets {@code archive_patience} to deliver that WAL.
     */
    private void diagnose() throws ResourceException, InterruptedException {
      diagnosing = true;
      Optional<Lsn> before = Optional.empty();
      MonoTime askAt = MonoTime.MAX;
      for (int periods = 0; pause(periods); periods = PERIODS_BETWEEN_DIAGNOSES) {
        Optional<Lsn> lsn = awaited;
        if (!lsn.equals(before)) {
          before = lsn;
          boolean archived = instance.files().restoreCommand(instance.settings()).isPresent();
          askAt = instance.in(archived ? instance.settings().archive().patience() : Duration.ZERO);
        }
        if (lsn.isPresent()
            && !lsn.equals(removed)
            && instance.ticker().now().hasReached(askAt)
            && sourceHasRemoved(lsn.get())) {
          removed = lsn;
          instance.hint().run();
        }
      }
    }

    private boolean sourceHasRemoved(Lsn lsn) throws ResourceException {
      Optional<ReplicationSource> source = instance.files().writtenSource(instance.settings());
      if (source.isEmpty()) {
        return false;
      }
      try (Connection there = instance.connections().replication(source.get(), ASK_WITHIN)) {
        there.setNetworkTimeout(Runnable::run, (int) ASK_WITHIN.toMillis());
        return StandbyComparison.hasRemoved(there, lsn);
      } catch (SQLException unknown) {
        return false;
      }
    }

    private boolean pause(int periods) throws InterruptedException {
      return !ended.await(PERIOD.toMillis() * periods, TimeUnit.MILLISECONDS);
    }

    private void awaitEnd(long receiver) throws InterruptedException {
      if (attempts > 0) {
        instance.hint().run();
      }
      hasStreamed = true;
      attempts = 0;
      probes = 0;
      Optional<ProcessHandle> process = ProcessHandle.of(receiver);
      streams = true;
      while (streams && process.filter(ProcessHandle::isAlive).isPresent()) {
        if (!pause(1)) {
          return;
        }
      }
    }

    private Optional<Local> local() throws SQLException {
      return instance
          .admin()
          .query(
              instance.in(ASK_WITHIN),
              RECEIVER,
              row -> new Local(row.getLong(1), row.getLong(2), row.getString(3)))
          .stream()
          .findFirst();
    }

    private void attempt(Local local) throws SQLException, ResourceException, InterruptedException {
      Optional<ReplicationSource> source = instance.files().writtenSource(instance.settings());
      if (source.isEmpty() || !answers(source.get())) {
        probes++;
        return;
      }
      probes = 0;
      if (endReaders()) {
        attempts = 0;
      }
      if (attempts > 0 && ended.getCount() > 0) {
        // Copy the source's timeline history, because the WAL receiver fails permanently if the
        // source lacks the history file of a skipped timeline.
        archive.takeHistory(source.get());
      }
      if (attempts++ > 0 && !local.slot().isEmpty()) {
        freeSlot(source.get(), local.slot());
      }
      if (ended.getCount() > 0 && local().equals(Optional.of(local))) {
        // During a pause, the stream may have ended because an operator is promoting the server.
        // PostgreSQL must then see the archive's timelines, or it reuses one of their numbers.
        if (!instance.settings().slots().paused()) {
          archive.bypass();
        }
        // SIGHUP wakes the startup process from its wait between two connection attempts.
        Signals.send(Signal.HUP, local.startup());
      }
    }

    /**
     * In strict synchronous mode, terminates the queries that block WAL replay, and returns whether
     * there were any. Blocked replay starts no WAL receiver, and the primary's commits may be
     * waiting for this replica.
     */
    private boolean endReaders() {
      SynchronousReplication synchronous = instance.settings().synchronous();
      if (synchronous.mode() == SynchronousReplication.Mode.OFF || !synchronous.strict()) {
        return false;
      }
      List<Long> sessions = ReplayConflicts.end(instance.admin(), instance.in(ASK_WITHIN));
      if (!sessions.isEmpty()) {
        LOG.warn(
            "ended the sessions {}: their queries held up replay, and so the stream", sessions);
      }
      return !sessions.isEmpty();
    }

    private boolean answers(ReplicationSource source) {
      try {
        instance.connections().replication(source, ASK_WITHIN).close();
        return true;
      } catch (SQLException e) {
        SqlFailure failure = SqlFailure.of(e);
        return failure != SqlFailure.REJECTING && failure != SqlFailure.UNREACHABLE;
      }
    }

    private void freeSlot(ReplicationSource source, String slot) {
      try (Connection there = instance.connections().toEndWalSenders(source, ASK_WITHIN)) {
        Optional<SlotHolder> holder = SlotHolder.of(there, slot).filter(this::isDead);
        // Check the local WAL receiver after reading the slot's holder. If streaming has started
        // meanwhile, the holder is this replica's live walsender.
        if (holder.isPresent()
            && ended.getCount() > 0
            && local().filter(now -> now.receiver() == 0).isPresent()) {
          LOG.info(
              "slot {} on {} is held by a dead walsender of {}: ending it",
              slot,
              source.address(),
              holder.get().client());
          holder.get().end(there);
        }
      } catch (SQLException e) {
        LOG.debug("cannot see who holds slot {}: {}", slot, e.getMessage());
      }
    }

    /**
     * Whether the slot's holder is a leftover walsender that may be terminated. That is the case
     * for a walsender with this member's name. A new standby leader also terminates the former
     * standby leader's walsender, but only before it has streamed itself: otherwise two members
     * could take the slot from each other forever.
     */
    private boolean isDead(SlotHolder holder) {
      String member = StandbyNames.member(holder.client());
      return member.equals(instance.config().name().value())
          || !hasStreamed
              && instance.kind() == Role.STANDBY_LEADER
              && memberSlots.get().contains(SlotNames.of(member));
    }
  }
}
