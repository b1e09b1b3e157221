package io.matriarch.system.faults;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.matriarch.postgres.datasource.LeaderDataSource;
import io.matriarch.system.bench.Machine;
import io.matriarch.system.cluster.CleanEnd;
import io.matriarch.system.cluster.DemoNode;
import io.matriarch.system.cluster.Haproxy;
import io.matriarch.system.cluster.NodeFile;
import io.matriarch.system.cluster.NodeRest;
import io.matriarch.system.cluster.PgBouncerProcess;
import io.matriarch.system.cluster.ServerPrograms;
import io.matriarch.system.cluster.TrialException;
import io.matriarch.system.cluster.Wait;
import io.matriarch.system.cluster.WorkDirectory;
import io.matriarch.system.faults.FaultCluster.Member;
import io.matriarch.system.faults.TimedClient.Noticed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The program behind {@code ./verify --bench --clients}: four kinds of clients write to one cluster
 * at the same time, through switchovers, a crash and the loss of a machine.
 */
public final class ClientsMain {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** A client may fail only some time after the change, as when a load balancer notices it. */
  private static final Duration SETTLE = Duration.ofSeconds(2);

  /** Without a socket timeout, the plain driver waits a quarter of an hour for a dead machine. */
  private static final Map<String, String> DRIVER =
      Map.of("connectTimeout", "2", "socketTimeout", "30");

  /** Something that happens to the primary. */
  private interface Event {
    void to(Member primary) throws InterruptedException;
  }

  private final FaultOptions options;
  private final FaultCluster cluster;
  private final Map<TimedClient, List<String>> rows = new LinkedHashMap<>();

  private ClientsMain(FaultOptions options, FaultCluster cluster) {
    this.options = options;
    this.cluster = cluster;
  }

  /** Expects the options that {@link FaultOptions} knows; {@code --repeat} counts switchovers. */
  public static void main(String[] arguments) {
    int code = 1;
    try {
      FaultOptions options = FaultOptions.parse(List.of(arguments));
      code = CleanEnd.of(() -> run(options));
    } catch (InterruptedException e) {
      System.err.println("clients: ended early");
    } catch (TrialException | IOException | SQLException e) {
      System.err.println("clients: " + e.getMessage());
    }
    System.exit(code);
  }

  private static int run(FaultOptions options)
      throws IOException, InterruptedException, SQLException {
    ServerPrograms programs =
        ServerPrograms.find()
            .orElseThrow(() -> new TrialException("no PostgreSQL 13 or newer found"));
    Path haproxy = program("haproxy");
    Path pgbouncer = program("pgbouncer");
    WorkDirectory work = WorkDirectory.create();
    System.setProperty("quickstart.log", work.path().resolve("clients.log").toString());
    System.setProperty("logback.configurationFile", "quickstart-logback.xml");
    try {
      ClusterNetwork network = options.namespaces() ? Namespaces.open(0) : new Loopback();
      FaultCluster cluster =
          FaultCluster.start(
              network, work.path().resolve("herd"), programs, options, options.program());
      try {
        List<String> lines =
            new ArrayList<>(new ClientsMain(options, cluster).measure(haproxy, pgbouncer, work));
        lines.add(Machine.describe(programs) + ".");
        lines.forEach(System.out::println);
        if (options.report().isPresent()) {
          Files.createDirectories(options.report().get().toAbsolutePath().getParent());
          Files.write(options.report().get(), lines);
        }
        return 0;
      } finally {
        cluster.stop();
      }
    } finally {
      if (options.keepLogs()) {
        System.err.println("kept: " + work.path());
      } else {
        work.delete();
      }
    }
  }

  private List<String> measure(Path haproxyProgram, Path pgbouncerProgram, WorkDirectory work)
      throws IOException, InterruptedException, SQLException {
    try (Connection connection = cluster.database().unhurried().primary("clients");
        Statement statement = connection.createStatement()) {
      statement.execute(TimedClient.CREATE);
    }
    List<DemoNode> nodes = cluster.members().stream().map(Member::node).toList();
    String all = nodes.stream().map(node -> node.spec().host()).collect(Collectors.joining(","));
    try (Haproxy haproxy = Haproxy.before(nodes, haproxyProgram, work.path());
        PgBouncerProcess pgbouncer =
            PgBouncerProcess.alone(
                work.path().resolve("pgbouncer"), cluster.file(), pgbouncerProgram);
        LeaderDataSource leader = dataSource(nodes);
        HikariDataSource pool = pool(leader)) {
      Wait.until("PgBouncer at the primary", PATIENCE, () -> pgbouncer.primary().isPresent());
      add("plain driver", direct(all, "targetServerType=primary&hostRecheckSeconds=0"), false);
      add("`LeaderDataSource`, HikariCP", pool::getConnection, true);
      add("PgBouncer", direct("127.0.0.1:" + pgbouncer.port(), "prepareThreshold=0"), false);
      add("HAProxy", direct("127.0.0.1:" + haproxy.primaryPort(), ""), false);
      try {
        column("switchover", options.repetitions(), this::switchOver);
        column("crash", 1, this::crash);
        if (options.namespaces()) {
          column("dead machine", 1, this::vanish);
        } else {
          rows.values().forEach(cells -> cells.add("needs network namespaces"));
        }
      } finally {
        rows.keySet().forEach(TimedClient::close);
      }
    }
    return table();
  }

  private void add(String name, TimedClient.Way way, boolean pooled) {
    rows.put(TimedClient.start(name, way, pooled), new ArrayList<>(List.of(name)));
  }

  /** Gives each client a cell with its most errors and its longest wait of these trials. */
  private void column(String name, int trials, Event event) throws InterruptedException {
    Map<TimedClient, List<Noticed>> noticed = new LinkedHashMap<>();
    for (int trial = 0; trial < trials; trial++) {
      cluster.awaitHealthy(PATIENCE);
      if (cluster.replication().keepsAll()) {
        Wait.until(
            "a synchronous standby", PATIENCE, () -> Wholeness.of(cluster).defect().isEmpty());
      }
      if (cluster.hasFastFailover()) {
        cluster.requireVoters(PATIENCE);
      }
      awaitWrites();
      rows.keySet().forEach(TimedClient::take);
      event.to(cluster.primary().orElseThrow(() -> new TrialException("there is no primary")));
      awaitWrites();
      Wait.pause(SETTLE);
      awaitWrites();
      List<String> progress = new ArrayList<>();
      for (TimedClient client : rows.keySet()) {
        Noticed now = client.take();
        noticed.computeIfAbsent(client, any -> new ArrayList<>()).add(now);
        progress.add(client.name() + ": " + worst(List.of(now)));
      }
      System.err.println(name + ": " + String.join("; ", progress));
    }
    noticed.forEach((client, all) -> rows.get(client).add(worst(all)));
  }

  private void awaitWrites() throws InterruptedException {
    long since = System.nanoTime();
    for (TimedClient client : rows.keySet()) {
      if (!Wait.within(PATIENCE, () -> client.allWroteSince(since))) {
        throw new TrialException(
            client.name() + " does not write; its last error: " + client.lastError());
      }
    }
  }

  private void switchOver(Member primary) throws InterruptedException {
    NodeRest.Answer answer =
        primary
            .node()
            .rest()
            .send("POST", "/switchover", "{\"leader\": \"" + primary.name() + "\"}");
    if (answer.code() != 200) {
      throw new TrialException("the switchover failed: " + answer.body());
    }
  }

  /** The postmaster's children go on for a moment, and their commits are no sign of recovery. */
  private void crash(Member primary) throws InterruptedException {
    List<ProcessHandle> server = primary.server();
    primary.node().killPostmaster();
    Wait.until(
        "the end of the server", PATIENCE, () -> server.stream().noneMatch(ProcessHandle::isAlive));
  }

  /** The clients run at the router, which an isolated place still answers. */
  private void vanish(Member primary) throws InterruptedException {
    Command.run(primary.place().here(List.of("ip", "rule", "add", "blackhole")));
    cluster.vanish(primary);
  }

  private List<String> table() {
    List<String> lines = new ArrayList<>();
    lines.add("| Errors, longest wait | Switchover | PostgreSQL crashes | Dead machine |");
    lines.add("| --- | --- | --- | --- |");
    rows.values().forEach(cells -> lines.add("| " + String.join(" | ", cells) + " |"));
    lines.add("");
    lines.add(
        "The worst of %d switchovers; one trial of each fault. On %s, replication %s, ttl %d, fast_failover %s."
            .formatted(
                options.repetitions(),
                options.store().title(),
                options.replication().word(),
                options.ttl(),
                options.fastFailover() ? "on" : "off"));
    lines.add(
        "Each client has %d writers, which pause %d ms after a commit and %d ms after an error; socketTimeout is %s s."
            .formatted(
                TimedClient.WRITERS,
                TimedClient.BETWEEN_COMMITS.toMillis(),
                TimedClient.AFTER_ERROR.toMillis(),
                DRIVER.get("socketTimeout")));
    return lines;
  }

  private static String worst(List<Noticed> trials) {
    int errors = trials.stream().mapToInt(Noticed::errors).max().orElseThrow();
    Duration wait =
        trials.stream().map(Noticed::longestWait).max(Comparator.naturalOrder()).orElseThrow();
    return String.format(Locale.ROOT, "%d, %.1f s", errors, wait.toMillis() / 1000.0);
  }

  private TimedClient.Way direct(String hosts, String parameters) {
    Properties properties = new Properties();
    properties.putAll(DRIVER);
    properties.setProperty("user", NodeFile.SUPERUSER);
    properties.setProperty("password", cluster.passwords().superuser());
    String url = "jdbc:postgresql://" + hosts + "/postgres?" + parameters;
    return () -> DriverManager.getConnection(url, properties);
  }

  private LeaderDataSource dataSource(List<DemoNode> nodes) {
    var builder =
        LeaderDataSource.builder()
            .members(
                nodes.stream().map(node -> "http://" + node.spec().rest()).toArray(String[]::new))
            .user(NodeFile.SUPERUSER, cluster.passwords().superuser());
    DRIVER.forEach(builder::property);
    return builder.build();
  }

  private static HikariDataSource pool(LeaderDataSource leader) {
    HikariConfig config = new HikariConfig();
    config.setDataSource(leader);
    config.setMaximumPoolSize(TimedClient.WRITERS);
    return new HikariDataSource(config);
  }

  /** From where {@code ./verify} has put it, or else from the path. */
  private static Path program(String name) {
    return Stream.concat(
            Stream.ofNullable(System.getenv("MATRIARCH_CACHE"))
                .map(cache -> Path.of(cache, name, "bin")),
            Stream.of(System.getenv().getOrDefault("PATH", "").split(":", -1)).map(Path::of))
        .map(folder -> folder.resolve(name))
        .filter(Files::isExecutable)
        .findFirst()
        .orElseThrow(
            () -> new TrialException(name + " is not on this machine; ./verify fetches it"));
  }
}
