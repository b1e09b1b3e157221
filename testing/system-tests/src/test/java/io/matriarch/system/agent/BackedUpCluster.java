package io.matriarch.system.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.agent.client.internal.backup.Job;
import io.matriarch.core.config.Json;
import io.matriarch.core.model.NodeName;
import io.matriarch.system.cluster.BuiltInStore;
import io.matriarch.system.cluster.DataOwner;
import io.matriarch.system.cluster.DemoCluster;
import io.matriarch.system.cluster.DemoNode;
import io.matriarch.system.cluster.Launcher;
import io.matriarch.system.cluster.NodeFile;
import io.matriarch.system.cluster.PeerLeaseStatus;
import io.matriarch.system.cluster.ServerPrograms;
import io.matriarch.system.cluster.StoreKind;
import io.matriarch.system.cluster.Timing;
import io.matriarch.system.cluster.Wait;
import io.matriarch.system.interop.Neighbours;
import io.matriarch.system.load.Acknowledged;
import io.matriarch.system.load.Losses;
import io.matriarch.system.load.Writer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * A synchronous cluster with fast failover and a real pgBackRest, whose commands a test can hold
 * up. {@code -Dbackup.pgbackrest} names another program, {@code -Dbackup.store} another store, and
 * {@code -Dbackup.mode} the {@code synchronous_mode}.
 */
final class BackedUpCluster {
  static final Duration SOON = Duration.ofSeconds(Long.getLong("backup.seconds", 150));
  static final Duration TTL = Duration.ofSeconds(10);

  private static final String FAILED = "the command has failed";

  private static final String WRAPPER =
      """
      #!/bin/sh
      case "$*" in
        *" help "*) step=other ;;
        *--no-archive-async*) step=replay ;;
        *" restore "*) step=restore ;;
        *" backup "*) step=backup ;;
        *) step=other ;;
      esac
      while [ -e HOLDS/$step ]; do : >>HOLDS/$step.reached; sleep 0.2; done
      exec PROGRAM "$@"
      """;

  final DemoCluster cluster;
  final Path root;
  String walLevel = "replica";

  /** {@link #awaitBackup} waits for the drill of a first backup too. */
  boolean roomToDrill = true;

  /** Further lines of each node's section {@code postgresql}. */
  String local = "";

  /** Further top-level lines of each node's configuration file. */
  String topLevel = "";

  /** Further environment variables of each agent. */
  Map<String, String> agentEnvironment = Map.of();

  private final RunningCluster running;
  private final DataOwner owner = DataOwner.ofThisProcess();
  private final long begun = System.nanoTime();
  private boolean broken;

  BackedUpCluster(int nodes) throws Exception {
    this(nodes, program());
  }

  BackedUpCluster(int nodes, String program) throws Exception {
    this(
        program,
        RunningCluster.prepare(
            new Timing((int) TTL.toSeconds(), 1, 4),
            nodes,
            StoreKind.valueOf(System.getProperty("backup.store", "ZOOKEEPER")),
            postgres()));
  }

  private BackedUpCluster(String program, RunningCluster running) throws IOException {
    this.running = running;
    cluster = running.cluster();
    root = running.work().path();
    installPgBackRest(program);
    Files.writeString(
        root.resolve("pgbackrest.conf"),
        RootShell.localize(page("Set it up").next(), root, cluster.nodes().get(0).spec())
            + "compress-type=lz4\nrepo1-bundle=y\nlog-level-file=off\njob-retry=0\n");
  }

  /** Makes this program the {@code pgbackrest} of all nodes. */
  void installPgBackRest(String program) throws IOException {
    Path wrapper =
        Files.writeString(
            folder("bin").resolve("next"),
            WRAPPER.replace("HOLDS", folder("holds").toString()).replace("PROGRAM", program));
    assertThat(wrapper.toFile().setExecutable(true, false)).isTrue();
    Files.move(wrapper, wrapper.resolveSibling("pgbackrest"), StandardCopyOption.ATOMIC_MOVE);
  }

  /** Three nodes that {@code init} and {@code join} make, with these keys for {@code --set}. */
  static BackedUpCluster init(Timing timing, String... settings) throws Exception {
    return new BackedUpCluster(program(), RunningCluster.init(timing, postgres(), settings));
  }

  /** Such a cluster on these programs, without a schedule of backups. */
  static BackedUpCluster initWithoutBackups(Optional<ServerPrograms> programs, String... settings)
      throws Exception {
    // At twice the times, a busy machine is not taken for a lost one.
    String[] all =
        Stream.concat(Stream.of("fast_failover_scale=2"), Stream.of(settings))
            .toArray(String[]::new);
    return new BackedUpCluster("false", RunningCluster.init(new Timing(20, 2, 6), programs, all));
  }

  /** Starts the first node of {@link #init}, joins the others, and waits for a whole cluster. */
  void install() throws Exception {
    BuiltInStore store = cluster.builtInStore().orElseThrow();
    List<DemoNode> nodes = cluster.nodes();
    store.start(nodes.get(0).spec());
    startWithSocket(nodes.get(0));
    primary();
    for (DemoNode node : nodes.subList(1, 3)) {
      store.join(node.spec());
      startWithSocket(node);
    }
    awaitWhole();
  }

  /** With {@code --dir} a node has no Unix socket, and pgBackRest needs one. */
  private void startWithSocket(DemoNode node) throws IOException {
    Path file = node.spec().configuration();
    String text =
        Files.readString(file).replace("directories: ''", "directories: " + node.spec().home());
    // Only under root do the servers run as the user postgres.
    boolean root = !DataOwner.ofThisProcess().prefix().isEmpty();
    Files.writeString(file, root ? text : text.replace("all all peer", "all all scram-sha-256"));
    start(node);
  }

  /**
   * On an overloaded machine the command's first TLS handshake can outlast its wait for the store.
   * It has then done nothing, and gets two more attempts.
   */
  String ctl(String arguments) throws IOException, InterruptedException {
    String command = "matriarchctl " + arguments + " || echo " + FAILED;
    String said = run(command);
    for (int left = 2; left > 0 && said.startsWith("Error: no connection to zookeeper"); left--) {
      said = run(command);
    }
    assertThat(said).doesNotContain(FAILED);
    return said;
  }

  /** All servers of the store vote, and it shows both streams and a synchronous standby. */
  void awaitWhole() throws InterruptedException {
    Wait.until(
        "a whole cluster",
        SOON,
        () ->
            cluster.builtInStore().orElseThrow().allVote()
                && cluster.isHealthy()
                && primary()
                    .rest()
                    .send("GET", "/cluster", "")
                    .body()
                    .matches("(?s)(?=.*quorum_standby)(.*\"streaming\"){2}.*"));
  }

  /** Waits until {@code check} finds nothing to warn about. */
  void awaitCheckWithoutFindings() throws InterruptedException {
    Wait.until(
        "a check without findings",
        SOON,
        () -> run("matriarchctl check || true").startsWith("MATRIARCH OK"));
  }

  private static String program() {
    return System.getProperty("backup.pgbackrest", Neighbours.pgbackrest().toString());
  }

  private static Optional<ServerPrograms> postgres() {
    return RunningCluster.named(
        System.getProperty("backup.postgres", "MATRIARCH_UPGRADED_POSTGRES_BIN"));
  }

  static Procedure page(String heading) throws IOException {
    return new Procedure("backups.md", heading);
  }

  Path folder(String name) throws IOException {
    owner.give(Files.createDirectories(root.resolve(name)));
    return root.resolve(name);
  }

  void begin(String dynamic) throws Exception {
    begin(dynamic, false);
  }

  /**
   * @param linked the replicas have their WAL elsewhere, and all have the tablespace {@code far}
   */
  void begin(String dynamic, boolean linked) throws Exception {
    for (DemoNode node : cluster.nodes()) {
      NodeFile.write(
          node.spec().configuration(),
          topLevel
              + NodeFile.withDynamic(
                      cluster.file().text(node.spec()),
                      "synchronous_mode: "
                          + System.getProperty("backup.mode", "true")
                          + "\nfast_failover: true\nfast_failover_scale: 2\n"
                          + dynamic)
                  .replace(
                      "use_pg_rewind: true",
                      "use_pg_rewind: true\n      parameters: {wal_keep_size: 16MB, min_wal_size: 2MB, max_wal_size: 16MB, wal_level: "
                          + walLevel
                          + "}")
                  .replace("- data-checksums", "- data-checksums\n    - wal-segsize: '1'")
                  .replace(
                      "  data_dir:",
                      (linked ? "  basebackup: [{waldir: " + node.spec().home() + "/wal}]\n" : "")
                          + local
                          + "  data_dir:")
                  .replace("directories: ''", "directories: " + node.spec().home())
                  .replace("  pg_hba:\n", "  pg_hba:\n    - local all all scram-sha-256\n"));
      owner.give(node.spec().configuration());
      start(node);
      if (primary().equals(node) && linked) {
        sql("CREATE TABLESPACE far LOCATION '" + folder("far") + "'");
      }
    }
    cluster.awaitHealthy(SOON);
  }

  void start(DemoNode node) {
    start(node, agentEnvironment);
  }

  void start(DemoNode node, Map<String, String> more) {
    Map<String, String> environment = new HashMap<>(more);
    environment.put("PATH", root.resolve("bin") + ":" + System.getenv("PATH"));
    environment.put("PGBACKREST_CONFIG", root.resolve("pgbackrest.conf").toString());
    environment.put("PGBACKREST_LOCK_PATH", node.spec().home().toString());
    environment.put("PGBACKREST_SPOOL_PATH", node.spec().home().toString());
    node.start(environment);
  }

  /** Ends the agent with all that it has started. */
  void kill(DemoNode node) throws InterruptedException {
    List<ProcessHandle> programs =
        node.isAgentAlive()
            ? ProcessHandle.of(node.agentPid()).stream()
                .flatMap(ProcessHandle::descendants)
                .toList()
            : List.of();
    node.kill();
    programs.forEach(ProcessHandle::destroyForcibly);
  }

  void hold(String step) throws IOException {
    Files.deleteIfExists(root.resolve("holds/" + step + ".reached"));
    Files.writeString(root.resolve("holds/" + step), "");
  }

  void awaitHeld(String step) throws InterruptedException {
    Wait.until("the " + step, SOON, () -> Files.exists(root.resolve("holds/" + step + ".reached")));
  }

  /** Lets a step go on once it has lasted three leases, during which nothing else may happen. */
  void releaseLate(String step, Wait.Condition forbidden) throws Exception {
    awaitHeld(step);
    Instant reached =
        Files.getLastModifiedTime(root.resolve("holds/" + step + ".reached")).toInstant();
    assertThat(
            Wait.within(
                Duration.between(Instant.now(), reached.plus(TTL.multipliedBy(3))), forbidden))
        .isFalse();
    release(step);
  }

  void awaitFastFailover() throws InterruptedException {
    Wait.until("fast failover", SOON, () -> PeerLeaseStatus.of(primary()).voters() > 0);
  }

  void release(String step) throws IOException {
    Files.delete(root.resolve("holds/" + step));
  }

  /** Runs a command of the manual, and answers its question with yes. */
  String run(String command) throws IOException, InterruptedException {
    return run(command, true);
  }

  /** The output of a command that must fail. */
  String refused(String command) throws IOException, InterruptedException {
    return run(command, false);
  }

  private String run(String command, boolean succeeds) throws IOException, InterruptedException {
    Path output = root.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder(
                "bash",
                "-o",
                "pipefail",
                "-ec",
                command.replaceAll("\\bdemo\\b", DemoCluster.SCOPE))
            .directory(root.toFile())
            .redirectInput(Files.writeString(root.resolve("input"), "y\n").toFile())
            .redirectOutput(output.toFile())
            .redirectErrorStream(true);
    builder
        .environment()
        .putAll(
            Map.of(
                "PATH",
                Launcher.find().getParent()
                    + ":"
                    + cluster.file().programs().directory()
                    + ":"
                    + System.getenv("PATH"),
                "PATRONICTL_CONFIG_FILE",
                cluster.nodes().get(0).spec().configuration().toString(),
                "PGPASSWORD",
                cluster.file().passwords().superuser()));
    Process shell = builder.start();
    try {
      boolean ended = shell.waitFor(2 * SOON.toSeconds(), TimeUnit.SECONDS);
      String said = Files.readString(output);
      note("$ " + command + "\n" + said.strip());
      assertThat(ended && (shell.exitValue() == 0) == succeeds)
          .as("%s: %s", command, said)
          .isTrue();
      return said;
    } finally {
      shell.descendants().forEach(ProcessHandle::destroyForcibly);
      shell.destroyForcibly();
    }
  }

  void note(String line) {
    System.out.printf("%d s: %s%n", Duration.ofNanos(System.nanoTime() - begun).toSeconds(), line);
  }

  DemoNode primary() throws InterruptedException {
    List<DemoNode> found = new ArrayList<>();
    Wait.until("a running primary", SOON, () -> found.addAll(runningPrimary().stream().toList()));
    return found.get(0);
  }

  /** A stopped leader passes {@code /primary} too. */
  Optional<DemoNode> runningPrimary() throws InterruptedException {
    Optional<DemoNode> leader = cluster.primary();
    return leader.isPresent() && leader.get().rest().isOk("/health") ? leader : Optional.empty();
  }

  DemoNode node(NodeName name) {
    return cluster.nodes().stream()
        .filter(node -> node.name().equals(name.value()))
        .findFirst()
        .orElseThrow();
  }

  /**
   * Waits until the leader has a backup that leads to the present, and returns a time that it
   * restores.
   */
  String awaitBackup() throws Exception {
    DemoNode leader = primary();
    Wait.until(
        "a backup",
        SOON,
        () ->
            leader
                .rest()
                .document("/ha/backups")
                .filter(
                    json ->
                        Boolean.FALSE.equals(json.get("late"))
                            && !json.containsKey("failure")
                            && !(roomToDrill && json.containsKey("unproven"))
                            && Job.decode(json.get(Job.BACKUP))
                                .filter(job -> job.state() == Job.State.RUNNING)
                                .isEmpty()
                            // The job can end a moment before the catalog lists its backup.
                            && ((Number) json.get("last_backup")).longValue() > 0
                            && ((Number) json.get("last_backup")).longValue()
                                <= Instant.now().getEpochSecond())
                .isPresent());
    return sql("SELECT now()");
  }

  /** The output of a {@code matriarchctl backup} that must succeed. */
  String backUp(String options) throws InterruptedException {
    String said = orderBackup(options);
    assertThat(said).doesNotContain(FAILED);
    return said;
  }

  /** The output of a {@code matriarchctl backup} that must fail. */
  String failedBackup(String options) throws InterruptedException {
    String said = orderBackup(options);
    assertThat(said).contains(FAILED);
    return said;
  }

  /**
   * The schedule may start a backup at any moment after a failover, a restore or a failed backup,
   * so the command is repeated while that backup refuses it.
   */
  private String orderBackup(String options) throws InterruptedException {
    AtomicReference<String> said = new AtomicReference<>();
    Wait.until(
        "the end of the scheduled backup",
        SOON,
        () -> {
          said.set(run("matriarchctl backup " + options + " || echo " + FAILED));
          return !said.get().contains("a backup is running");
        });
    return said.get();
  }

  String sql(String sql) throws SQLException, InterruptedException {
    return sql(primary(), sql);
  }

  /** The first value that the statement returns; empty if it is no query. */
  String sql(DemoNode node, String sql) throws SQLException {
    try (Connection connection = cluster.database().unhurried().node(node.spec(), "test");
        Statement statement = connection.createStatement()) {
      if (!statement.execute(sql)) {
        return "";
      }
      try (ResultSet row = statement.getResultSet()) {
        row.next();
        return row.getString(1);
      }
    }
  }

  /** All members whose agents run have this value, and the store knows that they follow. */
  void awaitEverywhere(String query, String wanted) throws InterruptedException {
    List<DemoNode> nodes = cluster.nodes().stream().filter(DemoNode::isAgentAlive).toList();
    DemoNode leader = primary();
    Wait.until(
        "all streams",
        SOON,
        () ->
            leader
                .rest()
                .document("/cluster")
                .map(Json::compact)
                .filter(text -> text.split("\"streaming\"", -1).length == nodes.size())
                .isPresent());
    for (DemoNode node : nodes) {
      Wait.until(
          node.name() + ": " + query + " = " + wanted,
          SOON,
          () -> node.rest().isOk("/health") && wanted.equals(sql(node, query)));
    }
  }

  Writer writer() throws Exception {
    Writer writer = Writer.start(cluster.database().unhurried(), Duration.ofMillis(200));
    writer.slowDown();
    awaitWrites(writer);
    return writer;
  }

  static void awaitWrites(Writer writer) throws InterruptedException {
    int wanted = writer.ledger().size() + 3;
    Wait.until("more writes", SOON, () -> writer.ledger().size() >= wanted);
  }

  int lost(List<Acknowledged> writes) throws Exception {
    return Losses.of(
            writes,
            Losses.stored(cluster.database().unhurried(), primary().spec()),
            Optional.empty())
        .lost()
        .size();
  }

  /** Compares the rows now, and no more at the end. */
  void endsBroken(String why) throws InterruptedException {
    running.assertSameRowsBefore(why);
    broken = true;
  }

  void assertSameRows() throws InterruptedException {
    running.assertSameRows();
  }

  private void killAll() throws Exception {
    for (DemoNode node : cluster.nodes()) {
      kill(node);
      if (Files.exists(node.spec().log())) {
        Files.readAllLines(node.spec().log())
            .forEach(line -> System.out.println(node.name() + " " + line));
      }
    }
  }

  void stop() throws Exception {
    stop(List.of());
  }

  void stop(List<Path> volumes) throws Exception {
    try {
      if (!broken) {
        running.assertSameRowsBefore("all nodes are killed");
      }
    } finally {
      killAll();
      for (Path volume : volumes) {
        run("umount -l " + volume);
      }
      running.stop();
    }
  }
}
