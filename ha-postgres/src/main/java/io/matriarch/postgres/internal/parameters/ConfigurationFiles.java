package io.matriarch.postgres.internal.parameters;

import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.postgres.PostgresConfig;
import io.matriarch.postgres.ServerRole;
import io.matriarch.postgres.internal.control.DataDirectory;
import io.matriarch.postgres.internal.control.Disk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the server's configuration files, and the passwords for whom it follows. The {@code
 * postgresql.conf} that was found becomes {@code postgresql.base.conf} once and is included by the
 * one that is written. Thread safe.
 */
public final class ConfigurationFiles {
  private static final Logger LOG = LoggerFactory.getLogger(ConfigurationFiles.class);

  /** The cluster's configuration as last seen. */
  public static final String CLUSTER_CONFIG = "patroni.dynamic.json";

  /** Present in the data directory while recovery does without the archive. */
  public static final String ARCHIVE_GIVEN_UP = "matriarch.archive_given_up";

  /** Present in the data directory while the archive has a timeline that would mislead recovery. */
  public static final String ARCHIVE_FOREIGN = "matriarch.archive_foreign";

  /** Present in the data directory while recovery gets no history files from the archive. */
  public static final String NO_ARCHIVED_HISTORY = "pgsql_tmp.matriarch.no_archived_history";

  /**
   * Present in the data directory while recovery gets nothing from the archive. It is a regular
   * file for a replica that was started without a source, and a symbolic link for one that streams.
   */
  public static final String NO_ARCHIVE = "pgsql_tmp.matriarch.no_archive";

  /**
   * Which member has {@code synchronous_standby_names} set, by its slot's name; unset if they are
   * the operator's. A parameter, so that the server tells at once with them whose they are.
   */
  public static final String STANDBY_NAMES_OF = "matriarch.standby_names_of";

  /** Has the {@code restore_command} that a replica method brought along. */
  private static final String METHODS_RESTORE_COMMAND = "pgsql_tmp.matriarch.restore_command";

  /** PostgreSQL's default of {@link CopyLimits#WORKERS}. */
  private static final String DEFAULT_WORKERS = "4";

  private static final String STANDBY_NAMES = "synchronous_standby_names";
  private static final String BY_PATRONI = "# It will be overwritten by Patroni!";
  private static final String SETTING = "\\s*%s\\s*=?\\s*'([^']*+(?:''[^']*+)*+)'.*";

  private static final String AUTO_CONF = "postgresql.auto.conf";
  private static final Pattern MAY_SET_TLS = Pattern.compile("(?i)^\\s*(ssl\\b|include)");
  private static final Pattern MAY_SET_VALIDATOR =
      Pattern.compile("(?i)^\\s*(oauth_validator|include)");

  private final Supplier<PostgresConfig> local;
  private final DataDirectory data;
  private final PassFile passFile;
  private final UsableSettings check;
  private final LastGoodSettings lastGood;
  private final BooleanSupplier services;
  private final BooleanSupplier adoptedPrimary;
  private final PreloadLibraries libraries;
  private final SourceFiles sourceFiles;
  private final TlsSettings tls;
  private Optional<ReplicationSource> fetch = Optional.empty();

  /**
   * @param services whether the server that runs, or the next one, knows the service file
   * @param adoptedPrimary whether a primary runs that this agent has not started
   */
  public ConfigurationFiles(
      Supplier<PostgresConfig> local,
      DataDirectory data,
      PassFile passFile,
      UsableSettings check,
      LastGoodSettings lastGood,
      BooleanSupplier services,
      BooleanSupplier adoptedPrimary,
      TlsSettings tls) {
    this.tls = tls;
    this.adoptedPrimary = adoptedPrimary;
    this.local = local;
    this.data = data;
    this.passFile = passFile;
    this.check = check;
    this.lastGood = lastGood;
    this.services = services;
    this.libraries = new PreloadLibraries(data);
    this.sourceFiles = new SourceFiles(data);
  }

  /** Which of {@code shared_preload_libraries} are written. */
  public PreloadLibraries libraries() {
    return libraries;
  }

  public TlsSettings tls() {
    return tls;
  }

  public LastGoodSettings lastGood() {
    return lastGood;
  }

  /** The configured values that were left out of the files, one line each. */
  public List<String> ignored() {
    return check.ignored();
  }

  /** Throws if a change was left out only because the server did not judge it in time. */
  public void requireChecked() throws ResourceException {
    if (check.hasPostponed()) {
      throw new ResourceException("a change " + UsableSettings.NOT_CHECKED);
    }
  }

  /** The parameters in the server's file; none unless an agent or Patroni wrote it. */
  public Map<String, String> written() throws ResourceException {
    List<String> conf = lines(Files.exists(main()) ? main() : copyOf(main()));
    boolean managed =
        conf.contains(BY_PATRONI) || conf.containsAll(ServerConf.HEADER.lines().toList());
    return ServerConf.parameters(managed ? conf : List.of());
  }

  /** Puts the configured values back into the server's file. */
  public interface Restoration extends AutoCloseable {
    @Override
    void close() throws ResourceException;
  }

  /** Puts last good values into the server's file. All its other lines stay as they are. */
  public synchronized Restoration fallBack(LastGoodSettings.FallBack back)
      throws ResourceException {
    List<String> configured = lines(main());
    List<String> good = new ArrayList<>(configured);
    good.removeIf(
        line -> back.names().stream().anyMatch(ServerConf.parameters(List.of(line))::containsKey));
    good.addAll(DataDirectory.line(ServerConf.lines(back.values())).lines().toList());
    swap(configured, good);
    return () -> swap(good, configured);
  }

  /** A file that was written anew meanwhile has the newer configuration, and stays. */
  private synchronized void swap(List<String> expected, List<String> fresh)
      throws ResourceException {
    try {
      if (lines(main()).equals(expected)) {
        data.writeForServer(main(), DataDirectory.raw(fresh));
      }
    } catch (IOException e) {
      throw new ResourceException("cannot write the server's configuration: " + Disk.reason(e), e);
    }
  }

  /** What the server reads. */
  public Path main() {
    return DebianClusters.located(usualMain());
  }

  private Path usualMain() {
    return file(local.get().files().baseName() + ".conf");
  }

  /** Keeps the package of another version from deleting the data. The server must be stopped. */
  public synchronized void detachFromOldPackage(int major) {
    DebianClusters.detach(DebianClusters.ROOT, local.get().configDir(), data.path(), major);
  }

  /** What was there before; included by {@link #main}. */
  private Path base() {
    return file(local.get().files().baseName() + ".base.conf");
  }

  private Path included(EffectiveSettings settings) {
    return settings.customConf().map(this::file).orElse(base());
  }

  /** Whether the agent writes this file of parameters, which the server names as a source. */
  public boolean isOwn(String file) {
    return file.equals(main().toString()) || file.endsWith(SourceFiles.SUFFIX);
  }

  /** Who may connect. */
  public Path hba() {
    return file("pg_hba.conf");
  }

  /** Who may connect as whom. */
  private Path ident() {
    return file("pg_ident.conf");
  }

  private Path file(String name) {
    return local.get().configDir().resolve(name);
  }

  /** What a server in this role is given of the parameters, those of recovery included. */
  public Map<String, String> usable(EffectiveSettings settings, ServerRole role)
      throws ResourceException, InterruptedException {
    return usable(settings, role, standbyNames(settings));
  }

  private Map<String, String> usable(
      EffectiveSettings settings, ServerRole role, Optional<String> standbyNames)
      throws ResourceException, InterruptedException {
    Map<String, String> parameters = new TreeMap<>(settings.parameters(role));
    parameters.putAll(settings.recovery());
    if (BackupParameters.impliesCommand(parameters, settings, local.get())
        && baseThatSets("archive_command", settings).isPresent()) {
      // The operator's archive goes on, and a backup fails if that is not pgBackRest's.
      parameters.remove("archive_command");
    }
    Map<String, String> usable = check.parameters(parameters, settings, role, found(settings));
    libraries.removeMissing(usable);
    OldArchive oldArchive = new OldArchive(data.path());
    usable.replaceAll((name, value) -> oldArchive.withholds(name, value) ? "" : value);
    new SourceArchive(data.path()).withhold(usable, settings);
    if (!settings.restores()) {
      restoreCommand(settings).ifPresent(command -> usable.put("restore_command", command));
    }

    if (standbyNames.isPresent()) {
      usable.put(STANDBY_NAMES, standbyNames.get());
      usable.put(STANDBY_NAMES_OF, self());
    }
    return usable;
  }

  /** The included file, if it gives the parameter a value that is not blank. */
  public Optional<Path> baseThatSets(String parameter, EffectiveSettings settings)
      throws ResourceException {
    Path file = included(settings);
    return value(lines(file), parameter).filter(text -> !text.isBlank()).map(any -> file);
  }

  private UsableSettings.Found found(EffectiveSettings settings) throws ResourceException {
    Map<String, String> written = written();
    List<String> others = new ArrayList<>(lines(included(settings)));
    others.addAll(lines(data.path().resolve(AUTO_CONF)));
    others.removeIf(line -> line.isEmpty() || line.trim().startsWith("#"));
    return new UsableSettings.Found(
        written,
        written.isEmpty() ? List.of() : HbaGate.opened(lines(hba())),
        value(others, UsableSettings.LIBRARY_PATH),
        tls.isActive() || others.stream().anyMatch(MAY_SET_TLS.asPredicate()),
        others.stream().anyMatch(MAY_SET_VALIDATOR.asPredicate()));
  }

  /** The configured {@code restore_command}, or else the one of the method that made the data. */
  public Optional<String> restoreCommand(EffectiveSettings settings) {
    try {
      return Optional.of(
              settings.restores()
                  ? settings.recovery().get("restore_command")
                  : Files.readString(data.path().resolve(METHODS_RESTORE_COMMAND)))
          .filter(command -> !command.isBlank());
    } catch (IOException none) {
      return Optional.empty();
    }
  }

  /** Keeps the {@code restore_command} that a replica method has just left in the data. */
  public void keepRestoreCommand() throws IOException {
    Optional<String> command = value(data.lines(AUTO_CONF), "restore_command");
    if (command.isPresent()) {
      byte[] written = command.get().getBytes(StandardCharsets.ISO_8859_1);
      data.writeSynced(
          data.path().resolve(METHODS_RESTORE_COMMAND),
          new String(written, StandardCharsets.UTF_8));
    }
  }

  /** Data that stream or take writes need their method's {@code restore_command} no longer. */
  public void forgetRestoreCommand() throws IOException {
    Files.deleteIfExists(data.path().resolve(METHODS_RESTORE_COMMAND));
  }

  /** How this member calls itself in {@link #STANDBY_NAMES_OF}. */
  public String self() {
    return SlotNames.of(local.get().name());
  }

  /**
   * For whom commits wait by order of this member, or of a Patroni that was here before, according
   * to the file that is there; empty: by the operator's. A backup brings the order of another one
   * along. A running primary keeps its order also after the member was renamed.
   */
  public Optional<String> standbyNames(EffectiveSettings settings) throws ResourceException {
    List<String> conf = lines(Files.exists(main()) ? main() : copyOf(main()));
    boolean ours =
        value(conf, STANDBY_NAMES_OF)
                .filter(of -> of.equals(self()) || adoptedPrimary.getAsBoolean())
                .isPresent()
            || conf.contains(BY_PATRONI) && settings.synchronous().mode() != Mode.OFF;
    return ours && !data.isUnusedBackup()
        ? value(conf, STANDBY_NAMES).or(() -> Optional.of(""))
        : Optional.empty();
  }

  /**
   * Writes the files, as far as they differ.
   *
   * @param source whom to follow; empty: nobody
   * @return whether anything that the server reads is different now
   */
  public synchronized boolean write(
      EffectiveSettings settings, ServerRole role, Optional<ReplicationSource> source, int major)
      throws ResourceException, InterruptedException {
    return write(
        settings,
        role == ServerRole.PRIMARY ? role : ServerRole.following(source),
        source,
        major,
        false,
        firstStandbyNames(settings));
  }

  /**
   * In strict mode a server waits for somebody from its start on, a replica too: switching that on
   * later takes the checkpointer, which may be busy just when the replica is promoted.
   */
  private Optional<String> firstStandbyNames(EffectiveSettings settings) throws ResourceException {
    Optional<String> ordered = standbyNames(settings);
    Mode mode = settings.synchronous().mode();
    if (mode == Mode.OFF || !settings.synchronous().strict() || !ordered.orElse("").isEmpty()) {
      return ordered;
    }
    return Optional.of(
        StandbyNames.text(new SyncStandbys(mode == Mode.QUORUM, 1, SyncStandbys.NONE.names())));
  }

  /**
   * Writes the files for a server that goes on following whom it follows.
   *
   * @param always write also what does not differ
   * @return whether anything that the server reads is different now
   */
  public synchronized boolean rewrite(
      EffectiveSettings settings, ServerRole role, int major, boolean always)
      throws ResourceException, InterruptedException {
    return rewrite(settings, role, major, always, standbyNames(settings));
  }

  /**
   * Likewise, and with these {@code synchronous_standby_names} from now on.
   *
   * @param standbyNames empty: those that are configured
   */
  public synchronized boolean rewrite(
      EffectiveSettings settings,
      ServerRole role,
      int major,
      boolean always,
      Optional<String> standbyNames)
      throws ResourceException, InterruptedException {
    Optional<ReplicationSource> source =
        role == ServerRole.PRIMARY ? Optional.empty() : writtenSource(settings);

    return write(settings, role, source, major, always, standbyNames);
  }

  private boolean write(
      EffectiveSettings settings,
      ServerRole role,
      Optional<ReplicationSource> source,
      int major,
      boolean always,
      Optional<String> standbyNames)
      throws ResourceException, InterruptedException {
    Map<String, String> parameters = usable(settings, role, standbyNames);
    StandbySlots.addTo(parameters, standbyNames, settings, role, major);
    try {
      if (!data.logicalSlots().isEmpty()) {
        // The primary must keep the catalog rows that this server's copies of the slots need.
        parameters.put("hot_standby_feedback", "on");
      }
    } catch (IOException e) {
      throw new ResourceException("cannot read the list of logical slots: " + e.getMessage(), e);
    }
    Map<String, String> configured = new TreeMap<>(settings.parameters(role));
    configured.putAll(settings.controlled());
    lastGood.configured(configured);
    UsableSettings.Found found = found(settings);
    ServerConf conf =
        new ServerConf(local.get(), settings, parameters, source, fetch, services.getAsBoolean());
    if (source.isPresent()) {
      passFile.write(source.get());
    }
    try {
      restoreMissing();
      keepBase(settings);
      boolean changed = false;
      String workers =
          IncludedFiles.value(included(settings), CopyLimits.WORKERS).orElse(DEFAULT_WORKERS);
      tls.follow(source);
      String own =
          conf.ofMember(major, workers, tls.asWritten())
              + tls.lines(role, parameters, included(settings), data.path().resolve(AUTO_CONF));
      for (Map.Entry<Path, String> file : sourceFiles.files(own).entrySet()) {
        changed |= replace(file.getKey(), file.getValue(), always);
      }
      if (replace(main(), conf.text(), always)) {
        changed = true;
        if (Files.exists(copyOf(main()))) {
          // Patroni or an earlier version may have made that copy.
          keepCopy(main(), SourceFiles.removedFrom(lines(copyOf(main()))));
        }
      }
      if (conf.file("hba_file", "pg_hba.conf").equals(hba())) {

        changed |=
            writeHba(
                check.pgHba(parameters, settings, role, found),
                role == ServerRole.PRIMARY && keepsApplicationsOut(),
                always);
      }
      if (conf.file("ident_file", "pg_ident.conf").equals(ident())) {
        changed |= replace(ident(), settings.pgIdent(role), always);
      }
      changed |= cleanAutoConf(standbyNames.isPresent());
      replace(data.path().resolve(CLUSTER_CONFIG), settings.clusterConfig(), always);
      return changed;
    } catch (IOException e) {
      throw new ResourceException("cannot write the server's configuration: " + Disk.reason(e), e);
    }
  }

  /** Whether {@code pg_hba.conf} has the temporary rules that keep applications out. */
  public boolean keepsApplicationsOut() throws ResourceException {
    return HbaGate.isClosed(lines(hba()));
  }

  /** Adds or removes those rules; a server that runs needs a reload. */
  public synchronized void keepApplicationsOut(boolean out) throws ResourceException {
    if (out
        && !value(lines(main()), "hba_file")
            .equals(Optional.of(DataDirectory.line(hba().toString())))) {
      LOG.warn("unconfirmed commits are not hidden: hba_file names a file of your own");
      return;
    }
    try {
      writeHba(List.of(), out, false);
    } catch (IOException e) {
      throw new ResourceException("cannot write pg_hba.conf: " + Disk.reason(e), e);
    }
  }

  private boolean writeHba(List<String> configured, boolean closed, boolean always)
      throws IOException {
    List<String> found = DataDirectory.lines(hba());
    List<String> own = configured.isEmpty() ? found : ServerConf.hbaLines(configured);
    List<String> agentRoles =
        Stream.of(local.get().superuser(), local.get().rewind())
            .map(role -> DataDirectory.line(role.user()))
            .distinct()
            .toList();
    List<String> wanted = closed ? HbaGate.closed(own, agentRoles) : HbaGate.opened(own);
    boolean differs = !wanted.equals(found);
    if (differs || always && !configured.isEmpty()) {
      data.writeForServer(hba(), DataDirectory.raw(wanted));
    }
    return differs;
  }

  private void keepBase(EffectiveSettings settings) throws IOException, ResourceException {
    if (settings.customConf().isEmpty()) {
      if (!Files.exists(base())) {
        data.writeForServer(
            base(), Files.exists(main()) ? Files.readAllBytes(main()) : new byte[0]);
      }
      return;
    }
    Path custom = file(settings.customConf().get());
    if (!Files.exists(custom)) {
      throw new ResourceException(
          "postgresql.custom_conf: '"
              + custom
              + "' does not exist; create it, or remove the key to include "
              + base().getFileName());
    }
  }

  /** Lines that are not configured stay as they are. */
  private boolean replace(Path file, List<String> lines, boolean always) throws IOException {
    return !lines.isEmpty()
        && replace(file, ServerConf.HEADER + String.join("\n", lines) + "\n", always);
  }

  /** Whether the content is another one now. */
  private boolean replace(Path file, String content, boolean always) throws IOException {
    byte[] wanted = DataDirectory.bytes(content);
    boolean differs = differs(file, wanted);
    if (differs || always) {
      data.writeForServer(file, wanted);
    }
    return differs;
  }

  private static boolean differs(Path file, byte[] wanted) throws IOException {
    return !Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), wanted);
  }

  /**
   * Removes what {@code ALTER SYSTEM} or another tool left of recovery, and of where other files
   * are, in the file that overrides ours.
   *
   * @param standbyNames also for whom commits wait
   */
  private boolean cleanAutoConf(boolean standbyNames) throws IOException {
    List<String> lines = data.lines(AUTO_CONF);
    List<String> kept =
        lines.stream()
            .filter(l -> !overridesOurs(l))
            .filter(l -> !standbyNames || value(List.of(l), STANDBY_NAMES).isEmpty())
            .toList();
    if (kept.size() == lines.size()) {
      return false;
    }
    data.writeForServer(data.path().resolve(AUTO_CONF), DataDirectory.raw(kept));
    return true;
  }

  private static boolean overridesOurs(String line) {
    String name = line.strip().split("[\\s=']", 2)[0].toLowerCase(Locale.ROOT);
    return name.equals("hba_file")
        || name.equals("ident_file")
        || EffectiveSettings.isOfRecovery(name);
  }

  /**
   * Keeps copies in the data directory of the files with which the server has started; failing is
   * only logged. They come along with a backup that leaves the files themselves out, or when those
   * are kept elsewhere.
   */
  public synchronized void keepCopies() {
    try {
      for (Path file : List.of(main(), base(), hba(), ident())) {
        if (Files.exists(file)) {
          keepCopy(
              file,
              file.equals(main())
                  ? SourceFiles.removedFrom(DataDirectory.lines(file))
                  : Files.readAllBytes(file));
        }
      }
    } catch (IOException e) {
      LOG.warn("cannot keep copies of the configuration files: {}", Disk.reason(e));
    }
  }

  private void keepCopy(Path file, byte[] content) throws IOException {
    if (differs(copyOf(file), content)) {
      data.write(copyOf(file), content);
    }
  }

  /** What was never copied may lie in the data directory itself. */
  private void restoreMissing() throws IOException {
    for (Path file : List.of(main(), base(), hba(), ident())) {
      Path inData = data.path().resolve(file.getFileName());
      if (Files.exists(file)) {
        continue;
      }
      if (Files.exists(copyOf(file))) {
        data.writeForServer(file, Files.readAllBytes(copyOf(file)));
      } else if (Files.exists(inData)) {
        data.writeForServer(file, Files.readAllBytes(inData));
      } else if (file.equals(ident())) {
        data.writeForServer(file, new byte[0]);
      }
    }
  }

  private Path copyOf(Path file) {
    Path usual = file.equals(main()) ? usualMain() : file;
    return data.path().resolve(usual.getFileName() + ".backup");
  }

  /**
   * Files that are written from now on name this source of a fetch. Only the running agent knows
   * it, so the next agent's first write ends a fetch that was left behind.
   */
  public synchronized void fetchFrom(Optional<ReplicationSource> source) {
    fetch = source;
  }

  /** Whether the files tell the server to fetch. */
  public synchronized boolean namesFetch() throws ResourceException {
    return value(mainWithSource(), "primary_conninfo").filter(ConnInfo::isFetch).isPresent();
  }

  /** Whom the server follows gets the passwords that count now, when it connects next. */
  public synchronized void renewPasswords() throws ResourceException {
    Optional<ReplicationSource> source = writtenSource();
    if (source.isPresent()) {
      passFile.write(source.get());
    }
  }

  /** Whom the server is told to follow, as {@code host:port}; empty: nobody, or not one. */
  public synchronized Optional<String> followed() {
    try {
      return writtenSource().map(ReplicationSource::address);
    } catch (ResourceException notReadable) {
      return Optional.empty();
    }
  }

  /** How the server that runs connects to this source. */
  public String connInfo(ReplicationSource source, int major) {
    return source.servers().isEmpty()
        ? ""
        : ConnInfo.replication(
            local.get(), tls.asWritten(), source, major, services.getAsBoolean());
  }

  /** Whom the file that is there tells the server to follow, whoever wrote it. */
  public synchronized Optional<ReplicationSource> writtenSource() throws ResourceException {
    return source(mainWithSource());
  }

  /** Likewise, and a remote primary is told from a member by its address. */
  public Optional<ReplicationSource> writtenSource(EffectiveSettings settings)
      throws ResourceException {
    return source(mainWithSource())
        .map(
            written ->
                settings
                    .standby()
                    .map(StandbySettings::source)
                    .filter(remote -> remote.address().equals(written.address()))
                    .orElse(written));
  }

  private List<String> mainWithSource() throws ResourceException {
    try {
      return sourceFiles.addedTo(lines(main()));
    } catch (IOException e) {
      throw new ResourceException("cannot read the server's configuration: " + Disk.reason(e), e);
    }
  }

  private static List<String> lines(Path file) throws ResourceException {
    try {
      return DataDirectory.lines(file);
    } catch (IOException e) {
      throw new ResourceException("cannot read the server's configuration: " + Disk.reason(e), e);
    }
  }

  static Optional<ReplicationSource> source(List<String> conf) {
    return conf.contains(ServerConf.FOLLOWS_ARCHIVE)
        ? Optional.of(ReplicationSource.ARCHIVE)
        : value(conf, "primary_conninfo")
            .filter(text -> !ConnInfo.isFetch(text))
            .flatMap(ConnInfo::source);
  }

  /** The last line counts. */
  static Optional<String> value(List<String> conf, String parameter) {
    Pattern setting = Pattern.compile(SETTING.formatted(Pattern.quote(parameter)));
    return conf.stream()
        .filter(line -> line.contains(parameter))
        .map(setting::matcher)
        .filter(Matcher::matches)
        .reduce((first, last) -> last)
        .map(m -> m.group(1).replace("''", "'").replace("\\\\", "\\"));
  }

  /** The server's command line: what no file shall override. */
  public List<String> commandLine(String postgres, Map<String, String> values) {
    List<String> command = new ArrayList<>(List.of(postgres, "-D", data.path().toString()));
    command.add("--data_directory=" + data.path());
    command.add("--config-file=" + main());
    values.forEach(
        (name, value) -> {
          if (!name.equals(ControlledParameters.FILE_ONLY)) {
            command.add("--" + name + "=" + value);
          }
        });
    return command;
  }
}
