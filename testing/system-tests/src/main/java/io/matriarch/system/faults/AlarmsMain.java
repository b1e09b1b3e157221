package io.matriarch.system.faults;

import static io.matriarch.system.faults.OutageOptions.word;

import io.matriarch.system.bench.Machine;
import io.matriarch.system.cluster.EtcdProgram;
import io.matriarch.system.cluster.NodeSpec;
import io.matriarch.system.cluster.PatroniProgram;
import io.matriarch.system.cluster.ServerPrograms;
import io.matriarch.system.cluster.TrialException;
import io.matriarch.system.cluster.Wait;
import io.matriarch.system.faults.AlarmsOptions.Cluster;
import io.matriarch.system.faults.AlarmsOptions.Row;
import io.matriarch.system.load.Writer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Counts false alarms: it slows an {@link Installation} down in ways that break nothing, and
 * observes whether the primary goes on. It prints each figure at once, as {@code figure ROW/NAME
 * VALUE}, and {@code scripts/suites/false-alarms.sh} compares the products. The run itself fails
 * only if a commit is lost, or if a row cannot be measured.
 */
public final class AlarmsMain {
  private static final int CLIENTS = 48;
  private static final Duration PACE = Duration.ofMillis(50);
  private static final Duration STALL = Duration.ofSeconds(8);
  private static final Duration CALM = Duration.ofSeconds(3);

  /** An agent may react late. This is longer than Patroni's loop and than the lease of init. */
  private static final Duration AFTERMATH = Duration.ofSeconds(12);

  /** Unlike the postmaster, the checkpointer is also replaced in a restart after a crash. */
  private static final String INCARNATION =
      "SELECT inet_server_addr() || ' ' || backend_start FROM pg_stat_activity"
          + " WHERE backend_type = 'checkpointer'";

  /** As a load balancer does it, on a new connection each time. */
  private static final String HEALTH_CHECKS =
      "while :; do curl -s --noproxy '*' -m 3 -o /dev/null -w '%%{http_code}\\n' %s/primary >>%s &"
          + " sleep 0.5; done";

  private final Cluster kind;
  private final Installation cluster;
  private final Path work;
  private final List<NodeWriter> writers = new ArrayList<>();
  private final Set<Long> lost = new HashSet<>();
  private boolean failed;

  private AlarmsMain(Cluster kind, Installation cluster, Path work) {
    this.kind = kind;
    this.cluster = cluster;
    this.work = work;
  }

  /** Expects the options that {@link AlarmsOptions} knows, and an empty work directory. */
  public static void main(String[] arguments) throws InterruptedException {
    try {
      AlarmsOptions options = AlarmsOptions.parse(List.of(arguments));
      System.exit(options.rows().isEmpty() || run(options) ? 0 : 1);
    } catch (TrialException | IOException | SQLException e) {
      System.out.println("bench: " + e.getMessage());
      System.exit(1);
    }
  }

  private static boolean run(AlarmsOptions options)
      throws IOException, InterruptedException, SQLException {
    if (!options.namespaces()) {
      throw new TrialException("no network namespaces can be made here; run it as root");
    }
    ServerPrograms programs =
        ServerPrograms.find().orElseThrow(() -> new TrialException("no PostgreSQL found"));
    System.out.println(Machine.describe(programs));
    if (options.cluster() == Cluster.PATRONI) {
      System.out.printf(
          "Patroni %s on etcd %s%n",
          PatroniProgram.require().version(), EtcdProgram.require().version());
    }
    Path work = Path.of(System.getenv("MATRIARCH_WORK_DIR"));
    Installation cluster = new Installation(work, programs, options.cluster() == Cluster.INIT);
    say("the set-up begins");
    if (options.cluster() == Cluster.EMBEDDED) {
      cluster.installEmbedded();
    } else {
      cluster.prepareDiskStalls();
      cluster.hurry(true);
      cluster.install(1, 200);
    }
    AlarmsMain bench = new AlarmsMain(options.cluster(), cluster, work);
    bench.measure(options.rows());
    return !bench.failed;
  }

  private void measure(List<Row> rows) throws IOException, InterruptedException, SQLException {
    for (NodeSpec node : cluster.nodes()) {
      writers.add(NodeWriter.start(cluster.database(), node, writers.size(), PACE));
    }
    for (Row row : rows) {
      System.out.println("row " + word(row) + " " + row.title());
      NodeSpec primary = awaitRest(row);
      List<Connection> clients = new ArrayList<>();
      try {
        while (clients.size() < CLIENTS) {
          clients.add(cluster.database().unhurried().node(primary, "client"));
        }
        trial(row, primary, clients);
      } catch (TrialException | SQLException e) {
        fail(word(row) + ": " + e.getMessage());
      } finally {
        cluster.endClients();
        for (Connection client : clients) {
          client.abort(Runnable::run);
        }
      }
    }
    cluster.awaitStreaming();
    requireAllCommits();
    figure("commits", acknowledged().size());
    figure("lost", lost.size());
  }

  /** Waits for a healthy cluster whose store leader is not on the primary, and returns that. */
  private NodeSpec awaitRest(Row row) throws IOException, InterruptedException, SQLException {
    cluster.hurry(kind == Cluster.PATRONI);
    NodeSpec primary = cluster.awaitReady();
    if (row == Row.BUSY_UNIT) {
      // Either replica may be the synchronous standby afterwards, and Patroni switches over to no
      // other.
      for (NodeSpec node : cluster.nodes()) {
        if (!node.equals(primary)) {
          cluster.rebootAsUnit(node);
          cluster.awaitReady();
        }
      }
      cluster.switchOver(primary, cluster.awaitStandby());
      Wait.pause(AFTERMATH);
    }
    primary = cluster.awaitReady();
    cluster.separateStoreLeader(primary);
    cluster.awaitReady();
    cluster.hurry(false);
    return primary;
  }

  private void trial(Row row, NodeSpec primary, List<Connection> clients)
      throws IOException, InterruptedException, SQLException {
    List<String> before = cluster.sql(primary, INCARNATION);
    NodeSpec standby = cluster.awaitStandby();
    Path checks = work.resolve(word(row) + "-checks.log");
    String api = kind == Cluster.INIT ? "--cacert node1/keys/ca.crt https://" : "http://";
    cluster.client(HEALTH_CHECKS.formatted(api + primary.rest(), checks.getFileName()));
    Wait.pause(CALM);
    if (!Files.readAllLines(checks).contains("200")) {
      throw new TrialException("the health checks fail before the disturbance");
    }
    say(
        "%s, with the primary %s and the standby %s"
            .formatted(word(row), primary.name(), standby.name()));
    long begun = System.nanoTime();
    Slowness slowness = new Slowness(cluster, primary);
    switch (row) {
      case ALL_DISKS -> cluster.stallDisks(cluster.nodes(), STALL);
      case STANDBY_DISK -> cluster.stallDisks(List.of(standby), STALL);
      case PACKET_LOSS -> slowness.packetLoss();
      case CONNECTIONS -> figure("connections/silent", slowness.connections());
      case BUSY_PROGRAMS -> slowness.busyPrograms();
      case BUSY_QUERIES, BUSY_UNIT -> slowness.busyQueries(clients);
      case HEAP -> {
        DoubleSummaryStatistics pauses = slowness.fullHeap();
        figure("heap/collections", (double) pauses.getCount());
        figure("heap/longest-collection", pauses.getMax());
      }
    }
    say("the disturbance is over");
    Wait.pause(AFTERMATH);
    long over = System.nanoTime();
    Wait.until(
        "a write", Installation.LONGEST, () -> commits().anyMatch(commit -> commit.ended() > over));
    Gaps gaps = Gaps.since(begun, commits().mapToLong(Commit::ended).sorted().toArray());
    int disconnected = 0;
    for (Connection client : clients) {
      disconnected += client.isValid(10) ? 0 : 1;
    }
    String name = word(row) + "/";
    figure(name + "stops", cluster.sql(cluster.primary(), INCARNATION).equals(before) ? 0 : 1);
    figure(name + "disconnected", disconnected);
    figure(name + "longest", gaps.longest());
    figure(name + "sum", gaps.sum());
    figure(
        name + "failed-checks",
        (double) Files.readAllLines(checks).stream().filter(code -> !code.equals("200")).count());
    requireAllCommits();
  }

  private void requireAllCommits() throws SQLException {
    Set<Long> missing = acknowledged();
    for (String id : cluster.sql(cluster.primary(), "SELECT id FROM " + Writer.TABLE)) {
      missing.remove(Long.valueOf(id));
    }
    if (lost.addAll(missing)) {
      fail(lost.size() + " acknowledged commits are lost");
    }
  }

  private Stream<Commit> commits() {
    return writers.stream().flatMap(w -> w.commits().stream()).filter(Commit::acknowledged);
  }

  private Set<Long> acknowledged() {
    return commits().map(Commit::id).collect(Collectors.toCollection(HashSet::new));
  }

  private void fail(String why) {
    failed = true;
    System.out.println("bench: " + why);
  }

  private static void figure(String name, double value) {
    System.out.printf(Locale.ROOT, "figure %s %.3f%n", name, value);
  }

  private static void say(String text) {
    System.out.printf("%1$tT.%1$tL %2$s%n", LocalTime.now(ZoneId.systemDefault()), text);
  }
}
