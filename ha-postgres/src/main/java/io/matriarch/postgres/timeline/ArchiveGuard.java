package io.matriarch.postgres.timeline;

import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.StartRequest;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.core.resource.TaskContext;
import io.matriarch.postgres.control.DataDirectory;
import io.matriarch.postgres.control.Disk;
import io.matriarch.postgres.instance.Instance;
import io.matriarch.postgres.os.Poll;
import io.matriarch.postgres.parameters.ConfigurationFiles;
import io.matriarch.postgres.parameters.EffectiveSettings;
import io.matriarch.postgres.wal.LocalHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a copy that has joined an epoch from following a timeline in the archive: anybody who
 * promotes a server can put one there, and it lacks acknowledged commits. Such a copy gets history
 * files only from its source. Failures are only logged. Thread safe.
 */
public final class ArchiveGuard {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveGuard.class);
  private static final Duration ASKING = Duration.ofSeconds(2);
  private static final Duration CONNECT = Duration.ofSeconds(1);
  private static final Duration REPLAY_ENDS_WITHIN = Duration.ofSeconds(1);

  /**
   * Stands for the history file of a foreign timeline. Recovery refuses a timeline without parents,
   * a promotion skips its number, and a WAL receiver needs a file for each number that was skipped.
   */
  private static final String PLACEHOLDER =
      "# Matriarch: another server has used the number of this timeline.\n";

  private static final String REPLAY_STANDS =
      """
      SELECT 1 FROM pg_stat_activity
       WHERE backend_type = 'startup'
         AND wait_event IN ('RecoveryWalStream', 'RecoveryRetrieveRetryInterval',
                            'RecoveryPause', 'RecoveryApplyDelay')
      """;

  private final Instance instance;
  private final Comparison comparison;
  private final ForeignTimelines foreign;
  private final LocalHistory history;
  private volatile boolean nostream;

  public ArchiveGuard(Instance instance, Comparison comparison) {
    this.instance = instance;
    this.comparison = comparison;
    this.foreign = new ForeignTimelines(instance, comparison);
    this.history = new LocalHistory(instance.data().path());
  }

  /** A member with this tag has nothing but the archive. */
  public void nostream(boolean tagged) {
    nostream = tagged;
  }

  private boolean applies() {
    EffectiveSettings settings = instance.settings();
    return settings.restores()
        && settings.synchronous().mode() != SynchronousReplication.Mode.OFF
        && settings.standby().isEmpty()
        && !nostream
        && instance.epochs().read().joined().isPresent();
  }

  /** To be called when the configuration, the epochs or the data may have changed. */
  public synchronized void update() {
    boolean guarded = applies();
    mark(ConfigurationFiles.NO_ARCHIVED_HISTORY, guarded);
    if (!guarded) {
      open();
    }
  }

  /** Lets recovery restore segments again, and tells whether it could not. */
  public synchronized boolean open() {
    return mark(ConfigurationFiles.NO_ARCHIVE, false);
  }

  /** Whether anything has changed. */
  private boolean mark(String name, boolean present) {
    Path file = instance.data().path().resolve(name);
    try {
      if (present == Files.exists(file)) {
        return false;
      }
      if (present) {
        instance.data().writeForServer(file, new byte[0]);
      } else {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      LOG.warn("cannot change {}: {}", file, Disk.reason(e));
    }
    return true;
  }

  /** Takes three seconds at most for a copy that is guarded. */
  public void beforeStart(StartRequest request, TaskContext task) throws InterruptedException {
    instance.configure(request.clusterConfig());
    synchronized (this) {
      update();
      mark(
          ConfigurationFiles.NO_ARCHIVE,
          applies() && request.source().isEmpty() && request.permit().isEmpty());
    }
    removeUnusedPlaceholders();
    if (!applies()) {
      foreign.checkArchiveAgain(request, task);
    } else if (request.source().isPresent() && takeHistory(request.source().get())) {
      foreign.checkArchive(request.source().get(), true, instance.in(ASKING));
    }
  }

  /**
   * Copies the history files of a source that the data can follow. Recovery can then restore the
   * segments of its newer timelines.
   *
   * @return whether the source has answered a guarded copy
   */
  public boolean takeHistory(ReplicationSource source) throws InterruptedException {
    if (!applies() || source.kind() != ReplicationSource.Kind.MEMBER) {
      return false;
    }
    MonoTime limit = instance.in(CONNECT);
    try {
      long theirs = comparison.lineage(source, limit).timeline();
      if (theirs <= history.highest()) {
        return true;
      }
      Finding finding = comparison.examine(source, limit);
      if (!finding.dataAreInLine() || finding.isMisled()) {
        return true;
      }
      // Recovery follows files in a row, so it sees none of them before the last one is written.
      for (long number = theirs; number > finding.lastSharedTimeline(); number--) {
        Optional<String> text = comparison.historyFile(source, number, limit);
        write(number, text.orElse(PLACEHOLDER));
      }
      return true;
    } catch (IOException | ResourceException e) {
      LOG.info("cannot get the history files of {}: {}", source.name(), e.getMessage());
      return false;
    }
  }

  /**
   * Lets the promotion replay the archive's WAL of its own timeline, and skip the numbers that the
   * archive has.
   *
   * @return false if the archive does not answer
   */
  public boolean beforePromotion(TaskContext task) throws TaskCancelled, InterruptedException {
    if (!applies()) {
      return true;
    }
    try {
      long own = history.highest();
      boolean wasClosed = open();
      wasClosed |= forgetForeign(own);
      for (long number = own + 1;
          foreign.restore(number, instance.in(ASKING)).isPresent();
          number++) {
        task.checkCancelled();
        LOG.warn(
            "the archive has a timeline {} that this member never had: its number is skipped",
            number);
        write(number, PLACEHOLDER);
      }
      if (wasClosed) {
        // Recovery that is promoted in a segment from pg_wal does not ask the archive for it again.
        Poll.until(this::replayStands, instance.in(REPLAY_ENDS_WITHIN), instance.ticker());
      }
      return true;
    } catch (IOException e) {
      LOG.warn("cannot compare the archive's timelines: {}", Disk.reason(e));
      return true;
    } catch (ResourceException hangs) {
      return false;
    }
  }

  /** A foreign timeline does no harm to a guarded copy unless the copy has one of that number. */
  private boolean forgetForeign(long own) throws IOException {
    List<String> named = DataDirectory.lines(foreign.mark());
    return !named.isEmpty()
        && history
            .lineage(own)
            .filter(
                lineage ->
                    lineage.spans().stream()
                        .noneMatch(span -> named.contains(Long.toString(span.timeline()))))
            .isPresent()
        && Files.deleteIfExists(foreign.mark());
  }

  private boolean replayStands() {
    try {
      return !instance.admin().query(instance.in(CONNECT), REPLAY_STANDS, row -> 1).isEmpty();
    } catch (SQLException cannotTell) {
      return true;
    }
  }

  /** After a promotion that did not come about: no server starts on a timeline without parents. */
  public void removeUnusedPlaceholders() {
    try {
      Path file = history.file(history.highest());
      while (DataDirectory.lines(file).equals(PLACEHOLDER.lines().toList())) {
        Files.delete(file);
        file = history.file(history.highest());
      }
    } catch (IOException e) {
      LOG.debug("cannot look for placeholders in pg_wal: {}", Disk.reason(e));
    }
  }

  private void write(long timeline, String text) throws IOException {
    instance.data().writeSynced(history.file(timeline), text);
  }
}
