package io.matriarch.server.setup;

import static io.matriarch.server.setup.NewNode.below;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.ConfigChange;
import io.matriarch.core.config.Json;
import io.matriarch.core.internal.shared.backup.BackupSchedule;
import io.matriarch.core.internal.shared.backup.RestorePoint;
import io.matriarch.core.internal.shared.backup.RestoreTarget;
import io.matriarch.core.internal.shared.config.BlockedCommits;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import io.matriarch.core.internal.shared.config.Values;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.core.settings.Section;
import io.matriarch.operations.internal.backup.Catalog;
import io.matriarch.operations.internal.backup.pgbackrest.FirstRestore;
import io.matriarch.postgres.internal.parameters.CopyLimits;
import io.matriarch.postgres.internal.tasks.data.Directories;
import io.matriarch.server.store.Disk;
import io.matriarch.server.store.Refusal;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/**
 * The options and the steps of {@code init --from-backup}, which creates a cluster from the backups
 * of another cluster, called the original.
 */
final class FromBackup {
  private static final String REPLACEMENT = "replacement";
  private static final String COPY = "copy";
  private static final String NOTE = "# Restored by init --from-backup: ";

  /**
   * The cap on the original's {@code archive_timeout} when the archive is watched for signs that
   * the original still runs.
   */
  private static final long QUIET_SECONDS = 120;

  /** The time allowed for the original to archive a WAL segment after finishing it. */
  private static final long ARCHIVING_SECONDS = 10;

  @Option(
      names = "--from-backup",
      description =
          "Restore the data and the dynamic configuration from a pgBackRest repository "
              + "(disaster recovery). The repository must be configured in /etc/pgbackrest.conf.")
  boolean wanted;

  @Option(
      names = "--to",
      paramLabel = "TARGET",
      description =
          "With --from-backup: the recovery target. Give a time with its zone, an LSN, "
              + "name:RESTORE_POINT, a backup label, or latest. Default: latest.")
  Optional<String> to = Optional.empty();

  @Option(
      names = "--as",
      paramLabel = "replacement|copy",
      description =
          "With --from-backup: the purpose of the new cluster. A replacement takes over the"
              + " archive and the backups of the original cluster, which must never run again. A "
              + "copy never writes to the original's archive. Without this option, the command "
              + "asks.")
  Optional<String> purpose = Optional.empty();

  @Option(
      names = "--stanza",
      paramLabel = "NAME",
      description =
          "With --from-backup: the pgBackRest stanza of the original cluster. Required if "
              + "the repository has several stanzas, or if pgbackrest.conf has its settings in "
              + "the stanza's own section.")
  Optional<String> stanza = Optional.empty();

  @Option(
      names = "--backup",
      paramLabel = "LABEL",
      description =
          "With --from-backup: start from the backup with this label. Default: the newest "
              + "usable backup before the target.")
  Optional<String> backup = Optional.empty();

  @Option(
      names = "--timeline",
      paramLabel = "N",
      description =
          "With --from-backup: recover along this timeline. Default: the timeline that was "
              + "archived last. Required if the archive has two histories that could both be the cluster's.")
  Optional<Long> timeline = Optional.empty();

  @Option(
      names = "--superuser",
      paramLabel = "ROLE",
      description =
          "With --from-backup: the name of the superuser role in the backup. Needed only if"
              + " the original cluster was not created by init. Default: postgres.")
  Optional<String> superuser = Optional.empty();

  /** The options that were given. */
  private Map<String, String> given() {
    Map<String, String> all = new LinkedHashMap<>();
    stanza.ifPresent(value -> all.put("--stanza", value));
    purpose.ifPresent(value -> all.put("--as", value));
    to.ifPresent(value -> all.put("--to", target().toString()));
    backup.ifPresent(value -> all.put("--backup", value));
    timeline.ifPresent(value -> all.put("--timeline", value.toString()));
    superuser.ifPresent(value -> all.put("--superuser", value));
    return all;
  }

  private RestoreTarget target() {
    try {
      return to.map(RestoreTarget::parse).orElse(RestoreTarget.LATEST);
    } catch (IllegalArgumentException e) {
      throw new Refusal("--to: " + e.getMessage());
    }
  }

  void check(boolean adopt) {
    for (String option : given().keySet()) {
      if (!wanted) {
        throw new Refusal(
            option + ": is valid only with --from-backup; add --from-backup, or omit the option");
      }
    }
    if (wanted && adopt) {
      throw new Refusal("--adopt and --from-backup exclude each other; give one of them");
    }
    if (purpose.filter(it -> !it.equals(REPLACEMENT) && !it.equals(COPY)).isPresent()) {
      throw new Refusal("--as: '" + purpose.get() + "' cannot be used; write replacement or copy");
    }
    if (timeline.filter(number -> number < 1 || number >> 32 > 0).isPresent()) {
      throw new Refusal(
          "--timeline: "
              + timeline.get()
              + " is not a valid timeline; timelines are numbered from 1");
    }
    superuser.ifPresent(role -> NewNode.requireName("--superuser", role));
  }

  /**
   * Refuses a repeated command whose options differ from those of the first run. Otherwise the
   * command would appear to have restored something that it has not.
   */
  void requireSame(Path file) throws IOException {
    Optional<Map<String, Object>> done =
        Disk.read(file)
            .lines()
            .filter(line -> line.startsWith(NOTE))
            .findFirst()
            .flatMap(line -> Json.object(line.substring(NOTE.length())));
    if (wanted && !done.map(it -> it.entrySet().containsAll(given().entrySet())).orElse(false)) {
      throw new Refusal(
          "--from-backup: this node was set up %s; run matriarch reset first, or use matriarchctl restore"
              .formatted(done.isPresent() ? "with other options" : "without it"));
    }
  }

  /**
   * Reads the backup repository, chooses the restore point, and asks the operator whether the
   * cluster is a replacement or a copy. Changes nothing.
   */
  Run plan(NewNode node, Path data, Optional<String> cluster)
      throws IOException, InterruptedException {
    Console.say("Reading the backup repository");
    Stanzas found = Stanzas.read(node.pgPort, stanza);
    String name = found.choose(stanza, cluster);
    if (found.problems().containsKey(name)) {
      Console.say(
          "Warning: %s. The list below is from the other repositories, which may lack the newest data. If the repository is lost, remove it from /etc/pgbackrest.conf and repeat this command, because otherwise pgBackRest tries it again for each WAL file."
              .formatted(found.problems().get(name)));
    }
    stanza = Optional.of(name);
    to = Optional.of(target().toString());
    Path programs = Programs.postgres(node.binDir, OptionalInt.of(found.versions().get(name)));
    try {
      return new Run(node, data, programs);
    } catch (ResourceException e) {
      throw new Refusal(e.getMessage());
    }
  }

  /** Deletes the files of a restore that was never completed. */
  static void discard(Path folder) throws IOException, InterruptedException {
    try {
      FirstRestore.discard(folder);
    } catch (ResourceException | TaskCancelled e) {
      throw new Refusal(e.getMessage());
    }
  }

  /**
   * Derives the new cluster's dynamic configuration from the original's. Keys that describe the
   * original's state, such as a pause, are removed. A copy also loses the settings that act on
   * external systems, such as backups and callbacks.
   */
  static Map<String, Object> configuration(
      Map<String, Object> found, String original, String cluster, String stanza, boolean replaces) {
    Map<String, Object> dynamic = MajorityKeys.reset(found);
    // Without this key, the new cluster would get the default instead of the original's mode.
    dynamic.putIfAbsent("synchronous_mode", false);
    Stream.of("pause", "archive_gap_dismissed", ConfigChange.RUN_KEY, ConfigChange.UPGRADE_KEY)
        .forEach(dynamic::remove);
    boolean owned = original.equals(dynamic.remove("archive_owner"));
    if (replaces) {
      if (owned) {
        dynamic.put("archive_owner", cluster);
      }
      if (!cluster.equals(stanza) && BackupSchedule.of(Json.compact(found)).isPresent()) {
        below(dynamic, "backup").put("stanza", stanza);
      }
      return dynamic;
    }
    dynamic.remove("backup");
    Map<String, Object> server = below(dynamic, "postgresql");
    server
        .keySet()
        .removeIf(key -> key.matches("callbacks|pre_promote|before_stop|create_replica_methods?"));
    for (String key : List.copyOf(server.keySet())) {
      if (key.matches("parameters.*|recovery_conf")) {
        below(server, key)
            .keySet()
            .removeIf(name -> name.matches("(?i)" + FirstRestore.NOT_IN_A_COPY));
      }
    }
    // Disable logical replication workers, because a subscription in the copy would consume changes
    // that the publisher holds for the original.
    below(server, "parameters").put(CopyLimits.WORKERS, 0);
    return dynamic;
  }

  /** One restore, from the chosen restore point to a data directory that is ready to start. */
  final class Run {
    final Path programs;
    final Path folder;
    private final NewNode node;
    private final Path data;
    private final String source = stanza.orElseThrow();
    private final Sizes sizes;
    private final Catalog catalog;
    private final Catalog archive;
    private final long seenNanos;
    private final RestorePoint point;
    private final Consumer<String> progress = Console.progress();
    private volatile FirstRestore restore;
    private Map<String, String> before = Map.of();
    private Map<String, Object> found = Map.of();

    private Run(NewNode node, Path data, Path programs)
        throws IOException, ResourceException, InterruptedException {
      this.node = node;
      this.data = data;
      this.programs = programs;
      this.folder = FirstRestore.folderFor(data, source);
      this.restore = new FirstRestore(folder, source, programs);
      this.sizes = Sizes.of(node.machine, data);
      this.archive = restore.catalog(0);
      this.seenNanos = System.nanoTime();
      this.catalog = timeline.isEmpty() ? archive : restore.catalog(timeline.get());
      describe();
      try {
        this.point = catalog.pointAt(target(), backup, Optional.empty());
      } catch (ResourceException e) {
        throw new Refusal(e.getMessage().replace("see matriarchctl backups", "see the list above"));
      }
      long lack = (point.bytes() - Directories.bytes(folder)) / (1 << 20) - sizes.room();
      if (lack > 0 && !restore.hasTablespaces(point)) {
        throw new Refusal(
            "--data-dir: its volume needs %d MB more for the backup; free some space, or choose another directory"
                .formatted(lack));
      }
      Console.say("Restoring to %s, from %s.".formatted(point.target().words(), point.backup()));
      if (purpose.isEmpty()) {
        purpose = Optional.of(ask());
      }
    }

    private void describe() {
      Console.say("The stanza %s, on timeline %d:".formatted(source, catalog.timeline()));
      for (Catalog.Backup each : catalog.backups()) {
        Console.say(
            "  Backup "
                + each.label()
                + (each.hasFailed() ? ", which has failed its drill" : "")
                + (each.damaged() ? ", with damaged pages" : ""));
      }
      for (Catalog.Span span : catalog.spans()) {
        Console.say(
            "  Restorable: %s to %s"
                .formatted(RestorePoint.text(span.from()), RestorePoint.text(span.to())));
      }
      catalog.gaps().forEach(gap -> Console.say("  But " + gap + "."));
    }

    private String ask() throws IOException {
      String answer =
          Console.ask(
              """
              A replacement takes over the original's archive and backups, so the original must never run again.
              A copy does not change them, and has no backups until you set them up.
              Is this cluster a replacement or a copy? [replacement/copy]\
              """);
      if (!answer.equals(REPLACEMENT) && !answer.equals(COPY)) {
        throw new Refusal(
            "nothing was changed; answer replacement or copy, or give that word with --as");
      }
      return answer;
    }

    private boolean replaces() {
      return purpose.orElseThrow().equals(REPLACEMENT);
    }

    /** Restores the backup's files, and reads the original's configuration from them. */
    void fetch() throws IOException, InterruptedException {
      Console.say("If this is interrupted, repeat the command. It keeps the restored files.");
      // Stop the restore's temporary server when this process ends, also after a failure or Ctrl-C.
      Runtime.getRuntime().addShutdownHook(new Thread(this::endServer, "end-restore"));
      try {
        restore.fetch(point, data, progress);
        before = restore.parameters();
      } catch (ResourceException | TaskCancelled e) {
        throw failed(e);
      }
      found =
          restore
              .clusterConfig()
              .orElseThrow(
                  () ->
                      new Refusal(
                          "the backup holds no configuration of a cluster; run matriarch reset, restore and start it with pgBackRest, and run init --adopt"));
    }

    private String original() {
      return before.getOrDefault("cluster_name", source);
    }

    /**
     * Returns the default name of the new cluster: the original's name, with {@code -copy} appended
     * for a copy.
     */
    String cluster() {
      return original().replaceAll("[^\\w.-]", "-") + (replaces() ? "" : "-copy");
    }

    /**
     * Returns the original's {@code pg_hba} rules, from its dynamic configuration or else from the
     * restored {@code pg_hba.conf}.
     */
    List<String> rules() throws IOException {
      List<String> configured = Section.ofYaml(found).section("postgresql").lines("pg_hba");
      return !configured.isEmpty()
          ? configured
          : restore.lines("pg_hba.conf").stream().filter(it -> !it.matches("\\s*(#.*)?")).toList();
    }

    Map<String, Object> configuration(String cluster) {
      return FromBackup.configuration(found, original(), cluster, source, replaces());
    }

    /**
     * Replays the WAL up to the restore point, and prepares the restored files as the node's data.
     *
     * @param server the node's {@code postgresql} section, to which lower memory and WAL sizes are
     *     added if this machine is too small for the original's
     */
    void finish(Map<String, Object> dynamic, Map<String, Object> server, boolean force)
        throws IOException, InterruptedException {
      String config = Json.compact(dynamic);
      Map<String, Object> local = below(server, "parameters");
      Join.fit(local, Section.ofYaml(Map.of("config", config)), sizes);
      Map<String, String> parameters = new TreeMap<>();
      Stream.of(Section.ofJson(config).section("postgresql").section("parameters").all(), local)
          .flatMap(each -> each.entrySet().stream())
          .filter(each -> each.getValue() != null)
          .forEach(each -> parameters.put(each.getKey(), each.getValue().toString()));
      restore = restore.with(below(server, "authentication"));
      boolean watches = replaces() && !force;
      try {
        if (watches) {
          requireSilentServer();
          requireSameArchive();
        }
        restore.replay(point, parameters, progress).lines().forEach(Console::say);
        if (watches) {
          awaitQuiet();
          requireSameArchive();
        }
      } catch (ResourceException | TaskCancelled e) {
        throw failed(e);
      } catch (SQLException e) {
        throw new Refusal(
            "the restored server refuses the superuser (%s); fix that or give --superuser, and repeat this command"
                .formatted(e.getMessage()));
      }
      restore.settle(config, replaces(), unfitting());
      tell(dynamic, server);
    }

    /**
     * Returns a regular expression for the {@code ALTER SYSTEM} settings that must be removed,
     * because they are machine-specific or too large here. They would otherwise override the node's
     * configuration file.
     */
    private String unfitting() {
      Map<String, Object> altered = new TreeMap<>();
      for (String line : restore.altered()) {
        String[] words = line.replace("'", "").split(" = ", 2);
        altered.put(words[0], words[words.length - 1]);
      }
      Set<String> tooLarge = new TreeSet<>(sizes.below(altered).keySet());
      tooLarge.forEach(
          name -> Console.say("ALTER SYSTEM's " + name + " is too large here, and is left out."));
      tooLarge.add(NewNode.OF_THE_MACHINE);
      return String.join("|", tooLarge);
    }

    /**
     * Refuses the restore if PostgreSQL answers at the original's address. Watching the archive is
     * not enough, because an idle original archives nothing. Only the address of the member that
     * took the backup is known.
     */
    private void requireSilentServer() throws IOException, InterruptedException {
      String host = before.getOrDefault("listen_addresses", "").replaceFirst(",.*", "").strip();
      String port = before.getOrDefault("port", "5432");
      if (!host.matches("|\\*|0\\.0\\.0\\.0|::")
          && Programs.run(
                  "sh",
                  "-c",
                  "\"$0\" -q -U postgres --host=\"$1\" --port=\"$2\"; echo $?",
                  programs.resolve("pg_isready").toString(),
                  host,
                  port)
              .matches("[01]")) {
        throw alive("a PostgreSQL answers at its address %s, port %s".formatted(host, port));
      }
    }

    /**
     * Waits long enough for a running original to show itself in the archive. An original with any
     * commits archives a WAL segment at least once per {@code archive_timeout}.
     */
    private void awaitQuiet() throws InterruptedException {
      long timeout = Values.integer(before.get("archive_timeout"), "s").orElse(0);
      Duration quiet = Duration.ofSeconds(Math.min(QUIET_SECONDS, timeout) + ARCHIVING_SECONDS);
      // Cap the wait by the time elapsed on this machine, because the repository's timestamps may
      // come from a different clock.
      long left =
          Math.min(
              quiet.minusNanos(System.nanoTime() - seenNanos).toSeconds(),
              end(archive)
                  .map(span -> Duration.between(Instant.now(), span.to().plus(quiet)).toSeconds())
                  .orElse(0L));
      if (left > 0) {
        Console.say("Watching the archive for " + left + " s, in case the original still runs");
        Thread.sleep(left * 1000);
      }
    }

    private void requireSameArchive() throws IOException, ResourceException, InterruptedException {
      Catalog now = restore.catalog(0);
      if (now.timeline() != archive.timeline()
          || !end(now).map(Catalog.Span::end).equals(end(archive).map(Catalog.Span::end))) {
        throw alive("its archive has received new WAL during the restore");
      }
    }

    private Optional<Catalog.Span> end(Catalog read) {
      return read.spans().stream().reduce((older, newer) -> newer);
    }

    private Refusal alive(String sign) {
      return new Refusal(
          "the original seems to run, since %s; stop all its nodes, or give --as copy; if you are sure that it is gone, add --force"
              .formatted(sign));
    }

    private void tell(Map<String, Object> dynamic, Map<String, Object> server) {
      Section logins = Section.ofYaml(server).section("authentication");
      List<String> lines = new ArrayList<>();
      lines.add(
          "The configuration is that of the backup %s. Repeat later changes with edit-config."
              .formatted(point.backup()));
      lines.add(
          "The roles %s have new passwords, which are in %s."
              .formatted(
                  logins.keys().stream()
                      .map(role -> logins.section(role).text("username").orElseThrow())
                      .collect(Collectors.joining(" and ")),
                  node.machine.file()));
      lines.add("Clients need the new " + node.machine.keysDir().resolve("ca.crt") + ".");
      if (replaces()) {
        lines.add(
            "If applications use matriarch connect, run matriarch invite NAME again, and run the command that it prints on their machines.");
      }
      BlockedCommits.warning(
              ClusterConfig.parse(Json.compact(dynamic)), 0, "until a second node has joined")
          .ifPresent(lines::add);
      lines.add(
          !replaces()
              ? "The copy has no backups, callbacks or running subscriptions. For backups, set backup.stanza to a new name."
              : BackupSchedule.of(Json.compact(dynamic)).isPresent()
                  ? "The primary begins with a backup; see " + node.machine.ctl() + " backups."
                  : "The configuration has no schedule, so take a backup once the primary runs.");
      lines.forEach(Console::say);
    }

    /** Returns a comment for the configuration file that records the options of this restore. */
    String note() {
      return NOTE + Json.compact(given()) + "\n";
    }

    private Refusal failed(Exception e) {
      return new Refusal(
          e.getMessage().replace("see matriarchctl backups, and ", "")
              + ". Fix that and repeat this command, or begin with an older --backup. matriarch reset deletes the restored files.");
    }

    private void endServer() {
      try {
        restore.end();
      } catch (IOException | ResourceException | TaskCancelled | InterruptedException e) {
        Console.say("The restored server may still run; matriarch reset stops it.");
      }
    }
  }
}
