package io.matriarch.postgres.internal.tasks.clone;

import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.StopMode;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.core.resource.TaskContext;
import io.matriarch.core.resource.TaskStage;
import io.matriarch.postgres.CopySettings;
import io.matriarch.postgres.ReplicaMethod;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.os.Poll;
import io.matriarch.postgres.internal.os.ProgramFolders;
import io.matriarch.postgres.internal.sql.Connections;
import io.matriarch.postgres.internal.sql.ReplicationProtocol;
import io.matriarch.postgres.internal.tasks.clone.CopyPreflight.Finding;
import io.matriarch.postgres.internal.tasks.data.Directories;
import io.matriarch.postgres.internal.tasks.data.FreeSpace;
import io.matriarch.postgres.internal.tasks.data.Replacement;
import io.matriarch.postgres.internal.tasks.lifecycle.StopTask;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees disk space for a clone that does not fit. Leftover directories of earlier copies are
 * deleted first. The current data is deleted only if the operator allows that, the clone then fits,
 * and the source is available. The core never starts a clone on a member of the synchronous set, or
 * on the replica that an upgrade keeps for a rollback. Each instance serves one task.
 */
final class RoomMaker {
  private static final Logger LOG = LoggerFactory.getLogger(RoomMaker.class);
  private static final Duration ASKING = Duration.ofSeconds(3);

  private final Instance instance;
  private final StopTask stop;
  private final Replacement place;
  private final ReplicationSource source;
  private final TaskContext task;
  private final boolean allowed;

  RoomMaker(
      Instance instance,
      StopTask stop,
      Replacement place,
      ReplicationSource source,
      TaskContext task) {
    this.instance = instance;
    this.stop = stop;
    this.place = place;
    this.source = source;
    this.task = task;
    this.allowed = task.mayDeleteFirst() || settingsAllow(instance);
  }

  private static boolean settingsAllow(Instance instance) {
    CopySettings settings = instance.settings().copying();
    if (instance.state().holdsLostCommits()) {
      return false;
    }
    if (instance.workMark().forbidsUse()) {
      return settings.removeOnRewindFailure();
    }
    return instance.state().hasDiverged()
        && (settings.removeOnDivergedTimelines()
            || (settings.removeOnRewindFailure()
                && instance.state().rewindRefused(instance.ticker().now())));
  }

  /**
   * Checks whether the clone method can start, and first deletes data if that is necessary and
   * allowed.
   */
  Finding prepare(ReplicaMethod method)
      throws ResourceException, TaskCancelled, InterruptedException {
    CopyPreflight preflight = new CopyPreflight(instance);
    Finding found = preflight.look(method, source, place);
    // If the current data is unusable, a leftover may be this member's last usable copy, so
    // deleting it needs the operator's permission.
    if (found.lacksRoom()
        && !place.leftovers().isEmpty()
        && (allowed || (!instance.workMark().forbidsUse() && fitsWithoutLeftovers(found.room())))) {
      requireSource();
      LOG.warn("no room for a new copy ({}): deleting {}", found.room(), place.leftovers());
      place.leftovers().forEach(place::remove);
      found = preflight.look(method, source, place);
    }
    if (!found.lacksRoom()
        || method.keepData()
        || !Files.exists(place.directory().resolve("base"))) {
      return found;
    }
    FreeSpace cleared = place.room(found.databases(), true);
    if (cleared.isShort()) {
      throw refused(
          "no room even without the present data: %s at %s; enlarge that volume%s"
              .formatted(
                  cleared,
                  cleared.place(),
                  place.withLostCommits().isEmpty()
                      ? ""
                      : ", or move away " + place.withLostCommits()));
    }
    if (!allowed) {
      throw refused(
          "%s, or have the present data deleted first%s: %s"
              .formatted(
                  found.objection().orElseThrow(),
                  instance.state().hasDiverged()
                      ? ", with any commits that only this member has"
                      : "",
                  reinit()));
    }
    delete(found.room());
    found = preflight.look(method, source, place);
    // Trust the calculated free space, because some file systems report freed space with a delay.
    return found.lacksRoom()
        ? new Finding(cleared, found.databases(), found.options(), Optional.empty())
        : found;
  }

  /**
   * Whether deleting the leftovers would free enough space. They must not be deleted in vain,
   * because they may contain commits that a failover has lost.
   */
  private boolean fitsWithoutLeftovers(FreeSpace room) {
    return room.free() + place.leftovers().stream().mapToLong(Directories::bytes).sum()
        >= room.needed().orElse(0);
  }

  private void delete(FreeSpace room)
      throws ResourceException, TaskCancelled, InterruptedException {
    requireSource();
    OptionalInt version = instance.connections().majorOf(source);
    if (version.isPresent()) {
      // Before deleting anything, fail if the programs for the source's major version are missing.
      instance.programs().of(version.getAsInt(), task.deadline());
    }
    stop.run(StopMode.IMMEDIATE, task);
    requireSource();
    task.checkCancelled();
    LOG.warn("no room for a second copy ({}): deleting {} first", room, place.directory());
    task.stage(TaskStage.progress("deleting the former data"));
    OptionalInt own = ProgramFolders.versionOf(place.directory());
    if (version.isPresent() && own.isPresent() && !version.equals(own)) {
      // Discard the closed epoch now. After an interrupted clone, nothing would show that it
      // belongs to another major version's cluster.
      instance.epochs().forgetCluster();
    }
    place.clear();
    instance.state().ranOutWith(OptionalLong.empty());
  }

  /**
   * Throws unless the source can be cloned right now. The leader lock can outlive the leader's
   * server, so the source itself must accept two connections, as for a base backup. An archive is
   * not checked: it cannot be queried, and a standby cluster that follows it has no commits of its
   * own.
   */
  private void requireSource() throws ResourceException, TaskCancelled, InterruptedException {
    if (source.servers().isEmpty()) {
      return;
    }
    try (Connection first = instance.connections().replication(source, ASKING);
        Connection second = instance.connections().replication(source, ASKING)) {
      long own = Connections.isWritable(first) || instance.state().hasDiverged() ? 0 : received();
      if (!Poll.until(() -> flushed(second) >= own, instance.in(ASKING), instance.ticker())) {
        throw refused(
            "no room for a second copy, and the source lacks WAL that this member has; use "
                + reinit()
                + " --from-leader");
      }
    } catch (SQLException e) {
      throw refused(
          "no room for a second copy, and nothing is deleted until the source answers: "
              + e.getMessage().replaceAll("\\s+", " "));
    }
  }

  private long received() {
    try (Connection own = instance.connections().localReplication(ASKING)) {
      return Math.max(0, flushed(own));
    } catch (SQLException stopped) {
      return 0;
    }
  }

  /**
   * Returns the LSN, in bytes, up to which a server has flushed WAL. Negative if the server does
   * not answer.
   */
  private static long flushed(Connection connection) {
    try {
      connection.setNetworkTimeout(Runnable::run, (int) ASKING.toMillis());
      return ReplicationProtocol.identify(connection).flushed().bytes();
    } catch (SQLException silent) {
      return -1;
    }
  }

  private String reinit() {
    return "matriarchctl reinit " + instance.config().scope() + " " + instance.config().name();
  }

  private ResourceException refused(String why) {
    return new ResourceException("cannot copy from " + source.name() + ": " + why);
  }
}
