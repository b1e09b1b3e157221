package io.matriarch.postgres.backup;

import io.matriarch.core.backup.BackupSchedule;
import io.matriarch.core.backup.BackupTool;
import io.matriarch.core.backup.Catalog;
import io.matriarch.core.backup.RestorePoint;
import io.matriarch.core.config.ChangeReview;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.postgres.archive.ArchiveCommand;
import io.matriarch.postgres.control.DataPlace;
import io.matriarch.postgres.control.Disk;
import io.matriarch.postgres.control.NodeFiles;
import io.matriarch.postgres.control.PostmasterFile;
import io.matriarch.postgres.instance.Instance;
import io.matriarch.postgres.os.Poll;
import io.matriarch.postgres.os.ProgressMonitor;
import io.matriarch.postgres.os.Signals;
import io.matriarch.postgres.parameters.BackupParameters;
import io.matriarch.postgres.parameters.EffectiveSettings;
import io.matriarch.postgres.sql.AdminConnection;
import io.matriarch.postgres.tasks.data.Directories;
import io.matriarch.postgres.tasks.data.FreeSpace;
import io.matriarch.postgres.tasks.data.Replacement;
import io.matriarch.postgres.wal.Lineage;
import io.matriarch.postgres.wal.LocalHistory;
import io.matriarch.postgres.wal.Segments;
import io.matriarch.postgres.wal.TimelineHistory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This member's work with the repository of pgBackRest. Thread safe. */
public final class Repository implements BackupTool {
  private static final Logger LOG = LoggerFactory.getLogger(Repository.class);
  private static final Duration ASKING = Duration.ofSeconds(15);
  private static final long LARGEST_RESERVE = 8L << 30;

  private final Instance instance;

  public Repository(Instance instance) {
    this.instance = instance;
  }

  static PgBackRest tool(Instance instance) throws ResourceException {
    return new PgBackRest(
        instance,
        BackupParameters.stanza(
            BackupSchedule.of(instance.settings().clusterConfig())
                .orElseThrow(() -> new ResourceException(BackupSchedule.OFF)),
            instance.config()));
  }

  /**
   * Why this member could not carry out the backups of a proposed configuration.
   *
   * @param sources the file from which the running server has each parameter that is not blank
   */
  public List<String> refusals(
      String stored, String proposed, List<MemberRecord> members, Map<String, String> sources)
      throws InterruptedException {
    Optional<BackupSchedule> before = BackupSchedule.of(stored);
    BackupSchedule wanted = BackupSchedule.of(proposed).orElse(null);
    if (wanted == null) {
      return List.of();
    }
    String stanza = BackupParameters.stanza(wanted, instance.config());
    boolean fresh = before.filter(old -> old.stanza().equals(wanted.stanza())).isEmpty();
    try {
      Optional<String> objection = objection(proposed, stanza, sources);
      if (objection.isPresent() && (fresh || objection(stored, stanza, sources).isEmpty())) {
        return List.of("backup: " + objection.get());
      }
      if (!wanted.copyDir().equals(before.flatMap(BackupSchedule::copyDir))
          && wanted.copyDir().filter(folder -> !Files.isWritable(Path.of(folder))).isPresent()) {
        return List.of(
            "backup.copy_dir: "
                + wanted.copyDir().get()
                + " is missing or not writable; create it");
      }
      if (fresh) {
        for (MemberRecord member : members) {
          if (!member.native_() && !member.connUrl().isEmpty()) {
            return List.of(
                "backup: " + member.name() + " runs Patroni; replace it with Matriarch first");
          }
        }
        if (instance.postmaster().acceptsConnections()
            && instance.postmaster().address().flatMap(PostmasterFile::socket).isEmpty()) {
          return List.of(
              "backup: pgBackRest needs a Unix socket; set unix_socket_directories, and restart");
        }
        // A review that comes too late would refuse nothing.
        PgBackRest tool = new PgBackRest(instance, stanza, ChangeReview.WITHIN.dividedBy(2));
        PgBackRest.Info info = read(tool);
        if (instance.data().holdsData()) {
          requireOurs(tool, info);
        }
      }
      return List.of();
    } catch (IOException | ResourceException e) {
      return List.of("backup: " + e.getMessage());
    }
  }

  private Optional<String> objection(String config, String stanza, Map<String, String> sources)
      throws ResourceException {
    EffectiveSettings settings = EffectiveSettings.merge(instance.config(), config);
    for (String name : BackupParameters.unconfigured(settings, instance.config())) {
      Optional<Path> file =
          instance
              .files()
              .baseThatSets(name, settings)
              .or(() -> Optional.ofNullable(sources.get(name)).map(Path::of))
              .filter(it -> !it.equals(instance.files().main()));
      if (file.isPresent()) {
        return Optional.of(
            "%s is set in %s; remove it there, and reload".formatted(name, file.get()));
      }
    }
    return BackupParameters.objection(settings, stanza);
  }

  private static PgBackRest.Info read(PgBackRest tool)
      throws IOException, ResourceException, InterruptedException {
    PgBackRest.Info info = tool.info();
    if (info.systemId().isEmpty()) {
      tool.requireFolder();
    }
    return info;
  }

  private void requireOurs(PgBackRest tool, PgBackRest.Info info)
      throws ResourceException, InterruptedException {
    if (!info.systemId().isEmpty() && !info.systemId().equals(segments().systemId())) {
      throw new ResourceException(
          "the stanza %s holds another cluster; set backup.stanza to a new name, or run pgbackrest stanza-upgrade after an upgrade by hand"
              .formatted(tool.stanza()));
    }
  }

  private Segments segments() throws ResourceException, InterruptedException {
    return instance.control().segments(instance.in(ASKING));
  }

  @Override
  public List<String> check() throws ResourceException, TaskCancelled {
    return call(
        () -> {
          PgBackRest tool = tool(instance);
          if (read(tool).systemId().isEmpty()) {
            throw new ResourceException(
                "its repository lacks the stanza %s, which the leader creates; all members need the same repository"
                    .formatted(tool.stanza()));
          }
          return tool
              .option("archive-push-queue-max")
              .map(
                  size ->
                      "archive-push-queue-max lets pgBackRest drop WAL beyond "
                          + size
                          + " and report success")
              .stream()
              .toList();
        });
  }

  @Override
  public void prepare(Predicate<String> wasOurs) throws ResourceException, TaskCancelled {
    call(
        () -> {
          PgBackRest tool = tool(instance);
          PgBackRest.Info info = read(tool);
          if (info.systemId().isEmpty()
              || (wasOurs.test(info.systemId())
                  && !info.systemId().equals(segments().systemId()))) {
            if (!info.systemId().isEmpty()) {
              // A restored copy has no archive_command, and must leave the stanza to its original.
              requireArchiving();
            }
            tool.onServer(
                List.of(info.systemId().isEmpty() ? "stanza-create" : "stanza-upgrade"),
                share -> {});
            // After three failures the archiver sleeps for a minute.
            instance.postmaster().signal(Signals.Signal.HUP);
          }
          return null;
        });
  }

  @Override
  public Catalog catalog(long timeline, long archived) throws ResourceException, TaskCancelled {
    return call(
        () -> {
          PgBackRest tool = tool(instance);
          PgBackRest.Info info = read(tool);
          requireOurs(tool, info);
          if (info.backups().isEmpty()) {
            return new Catalog(
                timeline, List.of(), Optional.empty(), List.of(), List.of(), false, false);
          }
          Optional<TimelineHistory> local =
              new LocalHistory(instance.data().path())
                  .of(timeline)
                  .filter(history -> timeline == 1 || !history.branches().isEmpty());
          if (local.isEmpty() && tool.archivedAt(info, Segments.history(timeline)).isEmpty()) {
            throw new ResourceException(
                "the archive has no timeline " + timeline + "; see matriarchctl backups");
          }
          Inventory inventory =
              new Inventory(
                  segments(),
                  new Lineage(
                      timeline,
                      local.isPresent()
                          ? local.get()
                          : TimelineHistory.parse(tool.history(info, timeline))));
          tool.segments(info, inventory::add);
          return inventory.catalog(info.backups(), archived, file -> tool.archivedAt(info, file));
        });
  }

  @Override
  public void backUp(boolean full, Consumer<String> progress)
      throws ResourceException, TaskCancelled {
    call(
        () -> {
          requireArchiving();
          tool(instance)
              .onServer(
                  List.of("backup", "--start-fast", full ? "--type=full" : "--type=incr"),
                  share -> progress.accept("backing up: " + share));
          return null;
        });
  }

  private void requireArchiving() throws SQLException, ResourceException {
    if (ask("SHOW archive_mode").equals("off")) {
      throw new ResourceException(
          "archive_mode is still off; run: matriarchctl restart "
              + instance.config().scope()
              + " --rolling");
    }
    if (ask("SHOW archive_command").isBlank()) {
      throw new ResourceException("the server has no archive_command; see matriarchctl list");
    }
  }

  @Override
  public long seal() throws ResourceException, TaskCancelled {
    return call(
        () -> {
          read(tool(instance));
          requireArchiving();
          ask("SELECT pg_current_xact_id()");
          Segments segments = segments();
          long end =
              segments.start(Lsn.parse(ask("SELECT pg_switch_wal()")).bytes() - 1)
                  + segments.bytes();
          MonoTime limit = instance.in(instance.settings().archive().patience());
          for (Path ready : ArchiveCommand.ready(instance)) {
            String name = ready.getFileName().toString();
            Path status =
                instance.data().path().resolve("pg_wal/archive_status/" + name + ".ready");
            if (Segments.isSegment(name)
                && segments.start(name) < end
                && !Poll.until(() -> Files.notExists(status), limit, instance.ticker())) {
              throw new ResourceException(
                  "the newest WAL has not reached the archive within archive_patience; see matriarchctl check");
            }
          }
          return end;
        });
  }

  private String ask(String query) throws SQLException {
    try (AdminConnection session = new AdminConnection(instance.connections(), instance.ticker())) {
      return session.query(instance.in(ASKING), query, row -> row.getString(1)).get(0);
    }
  }

  @Override
  public void review(RestorePoint point, Use use) throws ResourceException, TaskCancelled {
    call(
        () -> {
          PgBackRest tool = tool(instance);
          read(tool);
          List<String> ofBackup = tool.tablespaces(point.backup());
          Path data = Replacement.of(instance).directory();
          Map<String, Path> tablespaces = tablespaces(data);
          Path folder = copy(use).folder();
          long room = Disk.freeBytes(folder) + Directories.bytes(folder);
          Path drill = copy(Use.DRILL).folder();
          if (use != Use.DRILL && drill.getParent().equals(folder.getParent())) {
            // A drill gives way.
            room += Directories.bytes(drill);
          }
          if (use == Use.IN_PLACE) {
            Path wal = data.resolve("pg_wal");
            if (Files.isSymbolicLink(wal)
                ? !Files.readSymbolicLink(wal).isAbsolute()
                : Disk.isMountPoint(wal)) {
              throw new ResourceException(
                  "pg_wal is a mount point or a relative link; make it an absolute link");
            }
            room += Directories.bytes(data);
            for (Path tablespace : tablespaces.values()) {
              room +=
                  Directories.bytes(tablespace)
                      + (Files.getFileStore(tablespace).equals(Files.getFileStore(data))
                          ? 0
                          : Disk.freeBytes(tablespace));
            }
          } else if (!ofBackup.containsAll(tablespaces.keySet())
              && instance.programs().major(instance.in(ASKING)) < 14) {
            // Early releases of 13 empty the location before they fail to link to it.
            throw new ResourceException(RestoredCopy.NEW_TABLESPACE);
          }
          FreeSpace space =
              new FreeSpace(
                  folder.getParent(),
                  room,
                  OptionalLong.of(
                      point.bytes()
                          + (use == Use.IN_PLACE ? FreeSpace.BESIDE : 2 * reserve(folder))));
          if (space.isShort()) {
            throw new ResourceException(
                space.objection(OptionalLong.empty()).orElseThrow()
                    + (use == Use.IN_PLACE ? "" : ", or set backup.copy_dir"));
          }
          return null;
        });
  }

  /** Where the tablespaces of a data directory are, by OID. */
  static Map<String, Path> tablespaces(Path data) throws IOException {
    Map<String, Path> places = new TreeMap<>();
    try (DirectoryStream<Path> links =
        Files.newDirectoryStream(data.resolve("pg_tblspc"), Files::isSymbolicLink)) {
      for (Path link : links) {
        places.put(
            link.getFileName().toString(), link.resolveSibling(Files.readSymbolicLink(link)));
      }
    }
    return places;
  }

  /** The room that a copy leaves to the member's own server. */
  private static long reserve(Path folder) {
    return Math.max(
        FreeSpace.BESIDE,
        Math.min(LARGEST_RESERVE, folder.getParent().toFile().getTotalSpace() / 20));
  }

  /** Ends the work that calls it before the disk is full. */
  private static Runnable roomGuard(RestoredCopy copy) {
    return () -> {
      if (copy.folder().toFile().getUsableSpace() < reserve(copy.folder())) {
        throw new UncheckedIOException(
            new IOException(
                "the copy would fill the disk of "
                    + copy.folder().getParent()
                    + "; make room, or set backup.copy_dir"));
      }
    };
  }

  @Override
  public String drill(RestorePoint point, Consumer<String> progress)
      throws ResourceException, TaskCancelled {
    return call(
        () -> {
          RestoredCopy copy = prepared(Use.DRILL);
          try {
            copy.remove();
            MonoTime begin = instance.ticker().now();
            copy.promoteAt(point, roomGuard(copy), progress);
            Duration took = instance.ticker().now().since(begin).plusSeconds(1);
            progress.accept("running pg_amcheck");
            return "restoring %s (%s) and replaying to %s took %s, and %s"
                .formatted(
                    point.backup(),
                    FreeSpace.text(point.bytes()),
                    RestorePoint.text(point.time().truncatedTo(ChronoUnit.SECONDS)),
                    ProgressMonitor.text(took),
                    copy.check(roomGuard(copy)));
          } finally {
            copy.remove();
          }
        });
  }

  @Override
  public void restoreBeside(RestorePoint point, Consumer<String> progress)
      throws ResourceException, TaskCancelled {
    call(
        () -> {
          RestoredCopy copy = prepared(Use.BESIDE);
          boolean done = false;
          try {
            progress.accept(copy.pauseAt(point, roomGuard(copy), progress));
            done = true;
            return null;
          } finally {
            if (!done) {
              copy.remove();
            }
          }
        });
  }

  /** Notes the copy's folder, since {@code backup.copy_dir} may change before it is removed. */
  private RestoredCopy prepared(Use use) throws IOException, ResourceException {
    DataPlace.of(Replacement.of(instance).directory()).prepare();
    RestoredCopy copy = copy(use);
    instance.data().write(note(name(use)), copy.folder().getParent().toString());
    return copy;
  }

  /** Touches nothing. */
  public RestoredCopy copy(Use use) throws IOException, ResourceException {
    Path usual = DataPlace.of(Replacement.of(instance).directory()).name(name(use));
    if (use == Use.IN_PLACE || Files.exists(usual)) {
      return new RestoredCopy(instance, usual, use == Use.IN_PLACE);
    }
    String own =
        (instance.config().scope() + "-" + instance.config().name() + "." + name(use))
            .replaceAll("[^\\w.-]", "-");
    Path noted = note(name(use));
    return new RestoredCopy(
        instance,
        Optional.ofNullable(Files.exists(noted) ? Path.of(Files.readString(noted), own) : null)
            .filter(Files::exists)
            .or(
                () ->
                    BackupSchedule.of(instance.settings().clusterConfig())
                        .flatMap(BackupSchedule::copyDir)
                        .map(folder -> Path.of(folder, own)))
            .orElse(usual),
        false);
  }

  private static String name(Use use) {
    return "matriarch-" + (use == Use.IN_PLACE ? "restore" : use.name().toLowerCase(Locale.ROOT));
  }

  @Override
  public Optional<String> address(Use use) {
    try {
      return copy(use).address();
    } catch (IOException | ResourceException noPlace) {
      return Optional.empty();
    }
  }

  @Override
  public void remove(Use use) throws ResourceException, TaskCancelled {
    call(
        () -> {
          copy(use).remove();
          return null;
        });
  }

  @Override
  public String kept() {
    try {
      return Files.readString(note("backups"));
    } catch (IOException none) {
      return "";
    }
  }

  @Override
  public void keep(String text) {
    try {
      instance.data().write(note("backups"), text);
    } catch (IOException e) {
      LOG.warn("the next agent will not know of the last drill: {}", Disk.reason(e));
    }
  }

  private Path note(String name) {
    return NodeFiles.of(
        instance.data().path(), "." + instance.data().path().getFileName() + "." + name);
  }

  private interface Work<T> {
    T run()
        throws IOException, SQLException, ResourceException, TaskCancelled, InterruptedException;
  }

  private static <T> T call(Work<T> work) throws ResourceException, TaskCancelled {
    try {
      return work.run();
    } catch (UncheckedIOException e) {
      throw new ResourceException(Disk.reason(e.getCause()), e);
    } catch (IOException | SQLException e) {
      throw new ResourceException(Disk.reason(e).replaceAll("\\s+", " "), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TaskCancelled("interrupted");
    }
  }
}
