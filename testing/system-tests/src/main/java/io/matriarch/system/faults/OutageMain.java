package io.matriarch.system.faults;

import static io.matriarch.system.faults.OutageOptions.word;

import io.matriarch.system.bench.Machine;
import io.matriarch.system.cluster.NodeSpec;
import io.matriarch.system.cluster.ServerPrograms;
import io.matriarch.system.cluster.TrialException;
import io.matriarch.system.cluster.Wait;
import io.matriarch.system.faults.OutageOptions.Disturbance;
import io.matriarch.system.faults.OutageOptions.Failure;
import io.matriarch.system.faults.OutageOptions.Layout;
import io.matriarch.system.load.Writer;
import io.matriarch.testkit.server.SameRows;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures the time without writes after one disturbance and then one fault, for each pair on the
 * same {@link Installation}. It prints each figure at once, as {@code figure ROW/COLUMN SECONDS},
 * and {@code scripts/suites/figures.sh} makes the table of them. The run fails if a commit is lost,
 * or if a figure is above the budget.
 */
public final class OutageMain {
  private static final double BUDGET_SECONDS = 12;
  private static final Duration PACE = Duration.ofMillis(50);
  private static final Duration STUTTER = Duration.ofMillis(400);
  private static final Duration FREEZE = Duration.ofSeconds(3);
  private static final Duration OUTAGE = Duration.ofSeconds(20);

  /** The writes of about two seconds. A primary may still write just after its link has failed. */
  private static final int STEADY = 40;

  private static final String STANDBY =
      "SELECT application_name FROM pg_stat_replication"
          + " WHERE state = 'streaming' AND sync_state IN ('sync', 'quorum')";

  /** A primary, and a member that has all of its commits. */
  private record Pair(NodeSpec primary, NodeSpec standby) {}

  private final Installation cluster;
  private final List<NodeWriter> writers = new ArrayList<>();
  private final Set<Long> lost = new HashSet<>();
  private boolean failed;

  private OutageMain(Installation cluster) {
    this.cluster = cluster;
  }

  /** Expects the options that {@link OutageOptions} knows, and an empty work directory. */
  public static void main(String[] arguments) throws InterruptedException {
    try {
      System.exit(run(OutageOptions.parse(List.of(arguments))) ? 0 : 1);
    } catch (TrialException | IOException | SQLException e) {
      System.out.println("bench: " + e.getMessage());
      System.exit(1);
    }
  }

  private static boolean run(OutageOptions options)
      throws IOException, InterruptedException, SQLException {
    if (!options.namespaces()) {
      throw new TrialException("no network namespaces can be made here; run it as root");
    }
    ServerPrograms programs =
        ServerPrograms.find().orElseThrow(() -> new TrialException("no PostgreSQL found"));
    System.out.println(Machine.describe(programs));
    Installation cluster =
        new Installation(Path.of(System.getenv("MATRIARCH_WORK_DIR")), programs, true);
    cluster.installPlain(options.layout() == Layout.WITNESS);
    OutageMain bench = new OutageMain(cluster);
    bench.measure(options);
    return !bench.failed;
  }

  private void measure(OutageOptions options)
      throws IOException, InterruptedException, SQLException {
    for (NodeSpec node : cluster.nodes()) {
      writers.add(NodeWriter.start(cluster.database(), node, writers.size(), PACE));
    }
    for (Disturbance row : options.rows()) {
      System.out.println("row " + word(row) + " " + row.title());
      for (Failure column : options.columns()) {
        awaitRest();
        try {
          trial(row, column);
        } catch (TrialException | SQLException e) {
          fail(word(row) + "/" + word(column) + ": " + e.getMessage());
        }
        cluster.powerOn();
      }
    }
    cluster.awaitStreaming();
    for (NodeWriter writer : writers) {
      writer.finish();
    }
    requireAllCommits();
    SameRows.difference(cluster.database().members(), Installation.LONGEST).ifPresent(this::fail);
    figure("commits", acknowledged().size());
    figure("lost", lost.size());
  }

  /** Waits until nothing is left of the last trial. */
  private void awaitRest() throws InterruptedException, SQLException {
    NodeSpec primary = cluster.awaitReady();
    Wait.until(
        "a leader of the store on another machine than the primary's",
        Installation.LONGEST,
        () -> !cluster.storeLeader().equals(primary));
    cluster.awaitReady();
    awaitWrites(STEADY / 4);
  }

  private void trial(Disturbance row, Failure column)
      throws IOException, InterruptedException, SQLException {
    Pair before = awaitPair();
    say(word(row) + ", with " + describe(before));
    long disturbed = System.nanoTime();
    disturb(row, before);
    awaitWrites(2);
    Pair pair = awaitPair();
    double alone = longestGap(disturbed);
    say(word(column) + " fails, with " + describe(pair));
    long struck = System.nanoTime();
    switch (column) {
      case PRIMARY -> cluster.powerOff(pair.primary());
      case POSTMASTER -> cluster.killPostmaster(pair.primary());
      case STANDBY -> cluster.powerOff(pair.standby());
      case LINK -> cluster.cutLink(pair.primary(), pair.standby());
    }
    awaitWrites(STEADY);
    judge(word(row) + "/alone", alone);
    judge(word(row) + "/" + word(column), longestGap(struck));
    requireAllCommits();
  }

  private void disturb(Disturbance row, Pair pair)
      throws IOException, InterruptedException, SQLException {
    switch (row) {
      case NONE -> {}
      case PRIMARY_STUTTERS -> cluster.freezeMachine(pair.primary(), STUTTER);
      case PRIMARY_FROZEN -> cluster.freezeMachine(pair.primary(), FREEZE);
      case STANDBY_FROZEN -> cluster.freezeMachine(pair.standby(), FREEZE);
      case PRIMARY_AGENT_FROZEN -> cluster.freezeAgent(pair.primary(), FREEZE);
      case STANDBY_AGENT_FROZEN -> cluster.freezeAgent(pair.standby(), FREEZE);
      case PRIMARY_RESTARTED -> restart(pair.primary());
      case STANDBY_RESTARTED -> restart(pair.standby());
      case STORE_RESTARTED -> cluster.restartStore(cluster.storeLeader());
      case PRIMARY_ISOLATED -> cluster.isolate(pair.primary(), OUTAGE);
      case STANDBY_ISOLATED -> cluster.isolate(pair.standby(), OUTAGE);
      case STORE_AWAY -> freezeStore();
      case SWITCHOVER -> cluster.switchOver(pair.primary(), pair.standby());
    }
  }

  private void restart(NodeSpec node) throws IOException, InterruptedException, SQLException {
    cluster.restartAgent(node);
    cluster.awaitStreaming();
  }

  /** In failsafe mode, the primary must keep its sessions. */
  private void freezeStore() throws InterruptedException {
    long sessions = sessions();
    cluster.freezeStore(OUTAGE);
    int writes = writes();
    if (!Wait.within(FREEZE, () -> writes() > writes) || sessions() != sessions) {
      fail("the outage of the store has stopped the primary");
    }
  }

  /** The budget holds only while a member with every commit is alive, so a fault waits for one. */
  private Pair awaitPair() throws InterruptedException {
    List<Pair> found = new ArrayList<>();
    Wait.until(
        "a synchronous standby",
        Installation.LONGEST,
        () -> {
          NodeSpec standby = cluster.awaitStandby();
          NodeSpec primary = cluster.primary();
          return cluster.sql(primary, STANDBY).contains(standby.name())
              && found.add(new Pair(primary, standby));
        });
    return found.get(0);
  }

  private static String describe(Pair pair) {
    return "the primary " + pair.primary().name() + " and the standby " + pair.standby().name();
  }

  private void judge(String cell, double seconds) {
    figure(cell, seconds);
    if (seconds > BUDGET_SECONDS) {
      fail(String.format(Locale.ROOT, "%s: no write for %.1f s", cell, seconds));
    }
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

  private double longestGap(long since) {
    return Gaps.since(since, commits().mapToLong(Commit::ended).sorted().toArray()).longest();
  }

  private long sessions() {
    return writers.stream().mapToInt(writer -> writer.sessions().size()).sum();
  }

  private int writes() {
    return writers.stream().mapToInt(NodeWriter::size).sum();
  }

  private void awaitWrites(int more) throws InterruptedException {
    int wanted = writes() + more;
    Wait.until("further writes", Installation.LONGEST, () -> writes() >= wanted);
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
