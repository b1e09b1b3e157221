package io.matriarch.system.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.matriarch.system.cluster.BuiltInStore;
import io.matriarch.system.cluster.DataOwner;
import io.matriarch.system.cluster.Launcher;
import io.matriarch.system.cluster.NodeFile;
import io.matriarch.system.cluster.ServerPrograms;
import io.matriarch.system.cluster.Wait;
import io.matriarch.system.cluster.WorkDirectory;
import io.matriarch.system.interop.Neighbours;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Clusters of {@code init} and {@code join}, with the newest pgBackRest and a repository in S3. */
@Timeout(1200)
@Tag("agents")
class FromBackupEndToEnd {
  private static final Duration SOON = Duration.ofMinutes(4);
  private static final String ORDERS = "SELECT string_agg(id::text, ',' ORDER BY id) FROM orders";
  private static final String SETTINGS =
      "SELECT string_agg(setting, ' ' ORDER BY name) FROM pg_settings"
          + " WHERE name IN ('lock_timeout', 'max_connections', 'work_mem')";

  private final String secret = UUID.randomUUID().toString();
  private final List<Node> nodes = new ArrayList<>();
  private Path pgbackrest;
  private ServerPrograms programs;
  private Path root;
  private int s3Port;
  private Process s3;

  @BeforeEach
  void startS3() throws Exception {
    pgbackrest = Neighbours.newestPgbackrest();
    Path minio = Neighbours.minio();
    Optional<ServerPrograms> found =
        RunningCluster.named("MATRIARCH_NEWEST_POSTGRES_BIN").or(ServerPrograms::find);
    assumeTrue(found.isPresent(), "no PostgreSQL server found");
    programs = found.orElseThrow();
    root = WorkDirectory.create().path();
    Files.createDirectories(root.resolve("s3/backups"));
    s3Port = BuiltInStore.freePorts(1);
    ProcessBuilder builder =
        new ProcessBuilder(minio.toString(), "server", "--address=127.0.0.1:" + s3Port, "s3");
    builder.environment().put("HOME", root.toString());
    builder.environment().put("MINIO_ROOT_USER", "test");
    builder.environment().put("MINIO_ROOT_PASSWORD", secret);
    builder.environment().put("MINIO_UPDATE", "off");
    builder.environment().put("MINIO_BROWSER", "off");
    Path log = root.resolve("s3.log");
    s3 =
        builder
            .directory(root.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    Wait.until("MinIO", SOON, () -> Files.readString(log).contains("API:"));
  }

  @AfterEach
  void stop() throws Exception {
    for (Node node : nodes) {
      node.kill();
    }
    if (s3 != null) {
      s3.destroyForcibly().waitFor(SOON.toSeconds(), TimeUnit.SECONDS);
      new WorkDirectory(root).delete();
    }
  }

  @Test
  void aCopyLeavesTheArchiveAloneAndAReplacementTakesItOver() throws Exception {
    Node first = new Node("first");
    first.refuses("finds no stanza", "--as=copy");
    first.setUp(
        "init",
        "--cluster=demo",
        "--set=backup.full=weekly",
        "--set=fast_failover=false",
        "--set=postgresql.parameters.archive_timeout=10",
        "--set=postgresql.parameters.max_connections=150");
    first.start();
    first.await("SELECT pg_is_in_recovery()", "f");
    first.awaitBackups(1);
    first.sql("ALTER SYSTEM SET lock_timeout = '77s'");
    first.sql("ALTER SYSTEM SET max_logical_replication_workers = 6");
    first.ctl("edit-config", "--force", "-p", "work_mem=7MB");
    first.await(SETTINGS, "77000 150 7168");
    first.sql("CREATE TABLE orders AS SELECT 1 AS id");
    first.backUp();
    assertThat(first.ctl("drill")).contains("replaying to");
    String between = first.sql("SELECT now()");
    first.sql("INSERT INTO orders VALUES (2)");
    assertThat(first.ordersAt(between)).isEqualTo("1");

    copyBesideTheOriginal(between);

    first.sql("CREATE DATABASE abroad");
    first.sql("UPDATE pg_database SET datcollate = 'xx_XX.UTF-8' WHERE datname = 'abroad'");
    first.sql("INSERT INTO orders VALUES (3)");
    String segment = first.sql("SELECT pg_walfile_name(pg_switch_wal())");
    first.await("SELECT last_archived_wal >= '" + segment + "' FROM pg_stat_archiver", "t");
    first.kill();
    new WorkDirectory(first.home).delete();

    Node heir = new Node("heir");
    String said = heir.setUp("init", "--from-backup", "--as=replacement");
    assertThat(said).contains("abroad cannot be opened", "install the missing locale");
    heir.start();
    heir.await(ORDERS, "1,2,3");
    assertThat(heir.sql(SETTINGS)).isEqualTo("77000 150 7168");
    assertThat(heir.sql("SHOW cluster_name")).isEqualTo("demo");
    assertThat(heir.run("matriarch", "init", "--from-backup", "--dir=" + heir.home))
        .contains("nothing was changed");
    heir.refuses("with other options", "--as=copy");
    heir.awaitBackups(3);
    assertThat(archivedHistories()).contains("00000002.history");

    Node second = new Node("second");
    second.setUp(BuiltInStore.joinArguments(said));
    second.start();
    heir.await("SELECT sync_state FROM pg_stat_replication WHERE replay_lsn IS NOT NULL", "quorum");
    heir.sql("INSERT INTO orders VALUES (4)");
    second.await(ORDERS, "1,2,3,4");
    assertThat(heir.ordersAt("latest")).isEqualTo("1,2,3,4");
    assertThat(heir.ordersAt(between)).isEqualTo("1");

    second.kill();
    aSecondAttemptLeavesTheTablespaceOf(heir);
  }

  private void aSecondAttemptLeavesTheTablespaceOf(Node original) throws Exception {
    Node copy = new Node("late");
    Files.writeString(copy.settings, Files.readString(copy.settings).replace("[global]", "[demo]"));
    DataOwner.ofThisProcess().create(root.resolve("far"));
    original.sql("CREATE TABLESPACE far LOCATION '" + root.resolve("far") + "'");
    copy.refuses("has tablespaces", "--as=copy", "--stanza=demo");
    original.backUp();
    original.sql("CREATE TABLE newer TABLESPACE far AS SELECT 1");
    Path file = Path.of(original.sql("SELECT pg_relation_filepath('newer')"));
    copy.refuses("contains files", "--as=copy", "--stanza=demo");
    assertThat(original.home.resolve("data").resolve(file)).exists();
  }

  /** The copy has the original's name, and so its stanza as soon as it gets a schedule. */
  private void copyBesideTheOriginal(String time) throws Exception {
    Node copy = new Node("copy");
    copy.refuses("answer replacement or copy");
    copy.refuses("the repository has demo", "--stanza=other");
    copy.refuses("before the end of the first backup", "--as=copy", "--to=2001-01-01 00:00+00");
    copy.refuses("after the end of the archive", "--as=copy", "--to=2201-01-01 00:00+00");
    copy.refuses("the original seems to run", "--as=replacement");
    assertThatThrownBy(() -> copy.setUp("init")).hasMessageContaining("a restore is unfinished");
    copy.setUp("init", "--from-backup", "--as=copy", "--cluster=demo", "--to=" + time);
    copy.start();
    copy.await(ORDERS, "1");
    assertThat(copy.sql(SETTINGS)).isEqualTo("77000 150 7168");
    assertThat(copy.sql("SHOW max_logical_replication_workers")).isEqualTo("0");
    Wait.until(
        "the schedule",
        SOON,
        () -> !copy.ctl("edit-config", "--force", "-s", "backup.full=weekly").isEmpty());
    copy.await("SELECT pending_restart FROM pg_settings WHERE name = 'archive_mode'", "t");
    copy.ctl("restart", "demo", "copy", "--force");
    copy.await("SHOW archive_mode", "on");
    assertThatThrownBy(copy::backUp).hasMessageContaining("no archive_command");
    copy.kill();
    assertThat(archivedHistories()).isEmpty();
  }

  /** MinIO has a folder for each object. */
  private List<String> archivedHistories() throws IOException {
    try (Stream<Path> systems = Files.list(root.resolve("s3/backups/repository/archive/demo"))) {
      return systems
          .flatMap(system -> Stream.ofNullable(system.toFile().list()).flatMap(Stream::of))
          .filter(name -> name.endsWith(".history"))
          .toList();
    }
  }

  private static String find(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().findFirst().orElseThrow().group(1);
  }

  /** One machine. */
  private final class Node {
    final Path home;
    private final String name;
    private final int port = BuiltInStore.freePorts(6);
    private final Path settings;
    private final List<Process> services = new ArrayList<>();

    Node(String name) throws IOException {
      this.name = name;
      this.home = root.resolve(name);
      this.settings = root.resolve(name + ".conf");
      Path own = root.resolve(name + "-pgbackrest");
      DataOwner.ofThisProcess().create(own);
      Files.writeString(
          settings,
          """
          [global]
          repo1-type=s3
          repo1-s3-endpoint=http://127.0.0.1:%d
          repo1-s3-uri-style=path
          repo1-s3-region=local
          repo1-s3-bucket=backups
          repo1-s3-key=test
          repo1-s3-key-secret=%s
          repo1-path=/repository
          repo1-bundle=y
          repo1-retention-full=2
          compress-type=lz4
          log-level-file=off
          lock-path=%s
          spool-path=%s
          """
              .formatted(s3Port, secret, own, own));
      DataOwner.ofThisProcess().give(settings);
      nodes.add(this);
    }

    private Path file() {
      return home.resolve("matriarch.yml");
    }

    String setUp(String... command) throws IOException, InterruptedException {
      List<String> all = new ArrayList<>(List.of(command));
      all.addAll(
          List.of(
              "--no-start",
              "--dir=" + home,
              "--name=" + name,
              "--address=127.0.0.1",
              "--bin-dir=" + programs.directory(),
              "--pg-port=" + port,
              "--api-port=" + (port + 1),
              "--store-port=" + (port + 2)));
      return run("matriarch", all.toArray(String[]::new));
    }

    void refuses(String why, String... options) {
      String[] command =
          Stream.concat(Stream.of("init", "--from-backup"), Stream.of(options))
              .toArray(String[]::new);
      assertThatThrownBy(() -> setUp(command)).hasMessageContaining(why);
    }

    void start() throws IOException {
      Files.writeString(file(), NodeFile.NO_WATCHDOG, StandardOpenOption.APPEND);
      services.add(launch(home.resolve("store.log"), "matriarch", "store", "run", "--dir=" + home));
      services.add(launch(home.resolve("agent.log"), "matriarch", file().toString()));
    }

    String ctl(String... arguments) throws IOException, InterruptedException {
      return run(
          "matriarchctl",
          Stream.concat(Stream.of("-c", file().toString()), Stream.of(arguments))
              .toArray(String[]::new));
    }

    String run(String program, String... arguments) throws IOException, InterruptedException {
      Path output = root.resolve("command.log");
      Process process = launch(output, program, arguments);
      try {
        boolean ended = process.waitFor(SOON.toSeconds(), TimeUnit.SECONDS);
        String said = Files.readString(output).strip();
        if (!ended || process.exitValue() != 0) {
          throw new IOException(program + " failed on " + name + ": " + said);
        }
        return said;
      } finally {
        process.destroy();
      }
    }

    private Process launch(Path output, String program, String... arguments) throws IOException {
      ProcessBuilder builder =
          new ProcessBuilder(Launcher.find().resolveSibling(program).toString());
      builder.command().addAll(List.of(arguments));
      builder.environment().put("PATH", pgbackrest.getParent() + ":" + System.getenv("PATH"));
      builder.environment().put("PGBACKREST_CMD", pgbackrest.toString());
      builder.environment().put("PGBACKREST_CONFIG", settings.toString());
      return builder
          .redirectInput(new File("/dev/null"))
          .redirectErrorStream(true)
          .redirectOutput(output.toFile())
          .start();
    }

    /** The schedule may be taking or trying a backup of its own, which refuses this one. */
    void backUp() throws IOException, InterruptedException {
      AtomicReference<IOException> failure = new AtomicReference<>();
      Wait.until(
          "the end of the scheduled backup",
          SOON,
          () -> {
            try {
              ctl("backup");
              return true;
            } catch (IOException e) {
              if (e.getMessage().contains("a backup is running")) {
                return false;
              }
              failure.set(e);
              return true;
            }
          });
      if (failure.get() != null) {
        throw failure.get();
      }
    }

    void awaitBackups(int count) throws InterruptedException {
      Wait.until(
          count + " backups",
          SOON,
          () -> ctl("backups").lines().filter(line -> line.startsWith("Backup:")).count() == count);
    }

    String ordersAt(String target) throws IOException, InterruptedException {
      String said = ctl("restore", "demo", "--beside", "--to", target);
      String orders =
          run(
              programs.path("psql"),
              "-XAt",
              "--host=" + find("-h (/\\S+)", said),
              "--port=" + find("-p (\\d+)", said),
              "--username=postgres",
              "--command=" + ORDERS);
      ctl("restore", "demo", "--beside", "--remove");
      return orders;
    }

    void await(String query, String wanted) throws InterruptedException {
      Wait.until(name + ": " + query + " = " + wanted, SOON, () -> sql(query).equals(wanted));
    }

    /** The first value that the statement returns; empty if it is no query. */
    String sql(String text) throws IOException, SQLException {
      String password = find("(?s) superuser:.*?([0-9a-f]{32})", Files.readString(file()));
      try (Connection connection =
              DriverManager.getConnection(
                  "jdbc:postgresql://127.0.0.1:" + port + "/postgres?socketTimeout=120",
                  "postgres",
                  password);
          Statement statement = connection.createStatement()) {
        if (!statement.execute(text)) {
          return "";
        }
        try (ResultSet row = statement.getResultSet()) {
          return row.next() ? row.getString(1) : "";
        }
      }
    }

    /** As a power cut. A restored copy's server is no child of the services. */
    void kill() throws IOException, InterruptedException {
      List<ProcessHandle> roots = new ArrayList<>();
      services.forEach(service -> roots.add(service.toHandle()));
      for (String data : List.of("data", "data.matriarch-beside/data")) {
        Path lock = home.resolve(data).resolve("postmaster.pid");
        if (!services.isEmpty() && Files.exists(lock)) {
          ProcessHandle.of(Long.parseLong(Files.readAllLines(lock).get(0))).ifPresent(roots::add);
        }
      }
      List<ProcessHandle> all =
          roots.stream().flatMap(one -> Stream.concat(Stream.of(one), one.descendants())).toList();
      all.forEach(ProcessHandle::destroyForcibly);
      services.clear();
      Wait.until(
          "the end of " + name,
          SOON,
          () -> all.stream().allMatch(one -> one.info().command().isEmpty()));
    }
  }
}
