package io.matriarch.system.faults;

import io.matriarch.system.bench.Machine;
import io.matriarch.system.bench.ProcessUse;
import io.matriarch.system.cluster.EtcdProgram;
import io.matriarch.system.cluster.NodeSpec;
import io.matriarch.system.cluster.PatroniProgram;
import io.matriarch.system.cluster.ServerPrograms;
import io.matriarch.system.cluster.Timing;
import io.matriarch.system.cluster.TrialException;
import io.matriarch.system.cluster.Wait;
import io.matriarch.system.load.Writer;
import io.matriarch.testkit.server.SameRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures an {@link Installation} under load, or tries its endurance. It prints each figure at
 * once, as {@code figure NAME VALUE}, and {@code scripts/suites/figures.sh} makes the table of
 * them.
 */
public final class LoadMain {
  private static final int MB_PER_SCALE = 15;
  private static final Duration PACE = Duration.ofMillis(20);
  private static final Duration PARTING = Duration.ofSeconds(60);

  /** The writes of about three seconds. */
  private static final int STEADY = 120;

  private static final String PGBENCH =
      "while :; do PGAPPNAME=load pgbench -n -N -c 4 -R 50 -L 1000 -T 3600 || sleep 0.5; done";

  private static final String IDLE =
      "echo '\\sleep 1 s' >sleep.sql; export PGAPPNAME=idle PGTARGETSESSIONATTRS=any;"
          + " exec pgbench -n -h %s -c %d -f sleep.sql -T 3600";

  /** Linux shares the processors between sessions, so each loop gets its own session. */
  private static final String BUSY_LOOP = "exec setsid sh -c 'while :; do :; done'";

  /** A row fills a page, so that its record costs a replay as much as a full-page image does. */
  private static final String BALLAST =
      "CREATE TABLE ballast (page text); ALTER TABLE ballast ALTER page SET STORAGE PLAIN";

  private static final String MEGABYTES =
      "INSERT INTO ballast SELECT repeat('x', 8100) FROM generate_series(1, 128 * %d)";

  private static final String WAL =
      "SELECT round((pg_current_wal_lsn() - redo_lsn) / 2 ^ 20) FROM pg_control_checkpoint()";

  private final LoadOptions options;
  private final Installation cluster;
  private final List<NodeWriter> writers = new ArrayList<>();
  private final Set<Long> lost = new HashSet<>();
  private final PooledClient pooled;
  private boolean failed;
  private int failuresInARow;

  private LoadMain(LoadOptions options, Installation cluster) {
    this.options = options;
    this.cluster = cluster;
    this.pooled = new PooledClient(cluster, PACE);
  }

  /** Expects the options that {@link LoadOptions} knows, and an empty work directory. */
  public static void main(String[] arguments) throws InterruptedException {
    try {
      System.exit(run(LoadOptions.parse(List.of(arguments))) ? 0 : 1);
    } catch (TrialException | IOException | SQLException e) {
      System.out.println("bench: " + e.getMessage());
      System.exit(1);
    }
  }

  private static boolean run(LoadOptions options)
      throws IOException, InterruptedException, SQLException {
    if (!options.flags().contains("--namespaces")) {
      throw new TrialException("no network namespaces can be made here; run it as root");
    }
    Path work = Path.of(System.getenv("MATRIARCH_WORK_DIR"));
    if (Files.getFileStore(work).type().equals("tmpfs")) {
      throw new TrialException(work + " is in memory; set MATRIARCH_DISK_DIR to a disk's folder");
    }
    ServerPrograms programs =
        ServerPrograms.find().orElseThrow(() -> new TrialException("no PostgreSQL found"));
    System.out.println(Machine.describe(programs));
    if (!options.ours()) {
      System.out.printf(
          "Patroni %s on etcd %s%n",
          PatroniProgram.require().version(), EtcdProgram.require().version());
    }
    options.numbers().forEach((option, number) -> figure(option.substring(2), number));
    Installation cluster = new Installation(work, programs, options.ours());
    say("the set-up begins");
    cluster.hurry(true);
    cluster.install(
        Math.max(1, options.number("--data-mb") / MB_PER_SCALE),
        options.number("--connections") + 100);
    cluster.hurry(false);
    say("the cluster is set up");
    figure("ttl", cluster.ttl());
    LoadMain bench = new LoadMain(options, cluster);
    if (options.flags().contains("--endurance")) {
      bench.endure();
    } else {
      bench.measure();
    }
    return !bench.failed;
  }

  private void measure() throws IOException, InterruptedException, SQLException {
    List<String> rows = new ArrayList<>(options.rows());
    if (rows.remove("idle")) {
      attempt("idle", this::idle);
    }
    beginLoad();
    if (rows.remove("first-crash") && !attempt("first-crash", () -> trial("first-crash", 0))) {
      fail("first-crash: its only trial does not count");
    }
    int trials = options.number("--trials");
    for (String row : rows) {
      if (row.equals("switchover")) {
        // The agents run this code for the first time, so the trial is kept out of the median.
        attempt("first-switchover", () -> trial("first-switchover", 0));
      }
      int counted = 0;
      for (int tried = 0; counted < trials && tried < 2 * trials + 3; tried++) {
        double phase = (double) counted / trials;
        counted += attempt(row, () -> trial(row, phase)) ? 1 : 0;
      }
      if (counted < trials) {
        fail(row + ": only " + counted + " of " + trials + " trials count");
      }
    }
    figure("commits", acknowledged().size());
    countLost();
  }

  private boolean idle() throws IOException, InterruptedException, SQLException {
    Duration window = Duration.ofSeconds(options.number("--idle-seconds"));
    // A JVM compiles for a while.
    Wait.pause(options.ours() ? window.multipliedBy(2) : Duration.ZERO);
    NodeSpec primary = cluster.awaitReady();
    Map<Long, String> names = new LinkedHashMap<>();
    for (NodeSpec node : cluster.nodes()) {
      names.put(cluster.agentPid(node), node.equals(primary) ? "leader" : "replica");
      names.put(cluster.storePid(node), "store");
    }
    Map<Long, Duration> before = new LinkedHashMap<>();
    for (long pid : names.keySet()) {
      before.put(pid, ProcessUse.of(pid).cpu());
    }
    Wait.pause(window);
    for (long pid : names.keySet()) {
      ProcessUse use = ProcessUse.of(pid);
      double share = 100.0 * use.cpu().minus(before.get(pid)).toMillis() / window.toMillis();
      figure(names.get(pid) + "-memory", use.residentBytes() / (double) (1 << 20));
      figure(names.get(pid) + "-core", share);
    }
    return true;
  }

  private void beginLoad() throws IOException, SQLException {
    cluster.sql(cluster.primary(), BALLAST);
    cluster.client(PGBENCH);
    for (NodeSpec node : cluster.nodes()) {
      writers.add(NodeWriter.start(cluster.database(), node, writers.size(), PACE));
    }
  }

  /**
   * One trial of a row; false if it does not count.
   *
   * @param phase the share of Patroni's loop that passes first, since its waits end with a loop
   */
  private boolean trial(String row, double phase)
      throws IOException, InterruptedException, SQLException {
    boolean onStoreLeader = row.equals("store-leader");
    boolean throughPool = row.endsWith("pgbouncer");
    boolean dies = onStoreLeader || throughPool || row.equals("machine");
    boolean large = row.startsWith("large-") || row.equals("first-crash");
    boolean planned = row.endsWith("switchover");
    NodeSpec primary = awaitRest(row);
    NodeSpec victim = onStoreLeader ? placeStoreLeader(primary, true) : primary;
    int connections = options.number("--connections");
    List<Process> clients = new ArrayList<>();
    clients.add(cluster.client(IDLE.formatted(victim.address(), connections)));
    try {
      if (throughPool) {
        // This can take a minute, whose WAL must not add to the wanted amount.
        placeStoreLeader(primary, false);
        pooled.followThrough(victim);
      }
      // Meanwhile the idle clients connect, and Matriarch moves the store's leader.
      writeWal(primary, options.number(large ? "--large-wal-mb" : "--wal-mb"));
      if (!onStoreLeader) {
        placeStoreLeader(primary, false);
      }
      if (throughPool) {
        pooled.followThrough(victim); // The follower may have changed its server meanwhile.
      }
      String sessions = "count(*) >= %d FROM pg_stat_activity WHERE application_name = '%s'";
      cluster.await(victim, sessions.formatted(connections, "idle"));
      cluster.await(primary, sessions.formatted(4, "load"));
      cluster.awaitArchived(primary);
      cluster.awaitReady();
      cluster.hurry(false);
      if (!options.ours() && !planned) {
        Wait.until("a loop of Patroni", Installation.LONGEST, () -> cluster.wake(primary));
        Wait.pause(Duration.ofMillis((long) (phase * 1000 * Timing.DEFAULT.loopWait())));
      }
      String wal = cluster.sql(primary, WAL).get(0);
      cluster.slowArchive(true);
      if (options.flags().contains("--busy-loops")) {
        clients.add(cluster.client(BUSY_LOOP));
        clients.add(cluster.client(BUSY_LOOP));
      }
      awaitWrites(STEADY / 3);
      if (!victim.equals(primary)) {
        cluster.switchOver(primary, victim);
      }
      if (!cluster.awaitReady().equals(victim) || cluster.leadsStore(victim) != onStoreLeader) {
        say(row + ": does not count, because a leader has moved before the fault");
        return false;
      }
      say("%s: on %s, with %s MB of WAL".formatted(row, victim.name(), wal));
      long begun = System.nanoTime();
      String fault = dies ? "machine" : planned ? "switchover" : "crash";
      strike(throughPool ? "silence" : fault, victim, STEADY);
      if (!dies) {
        cluster.slowArchive(false);
        cluster.awaitStreaming();
      }
      Gaps gaps = gapsSince(begun);
      Gaps pooledGaps = throughPool ? pooled.gapsSince(begun) : gaps;
      figure(row + "-lost", countLost());
      if (dies && options.ours() && cluster.leadsStore(victim) != onStoreLeader) {
        say(row + ": does not count, because the store's leader had just moved");
        return false;
      }
      figure(row, gaps.longest());
      if (throughPool) {
        figure(row + "-pooled", pooledGaps.longest());
      }
      figure(row + "-further", gaps.further());
      figure(row + "-promoted", cluster.primary().equals(victim) ? 0 : 1);
      return true;
    } finally {
      clients.forEach(Process::destroyForcibly);
      cluster.slowArchive(false);
    }
  }

  /**
   * Repairs what the last trial has left, sets the cluster up for the row, and returns the primary.
   */
  private NodeSpec awaitRest(String row) throws IOException, InterruptedException, SQLException {
    say(row + ": a trial begins");
    cluster.hurry(true);
    cluster.powerOn();
    if (options.ours() && row.endsWith("crash") && !row.equals("first-crash")) {
      // A primary that a failover has just made would recover in place.
      cluster.switchOver(cluster.awaitStreaming(), cluster.awaitStandby());
    }
    NodeSpec primary = cluster.awaitStreaming();
    if (!options.ours()) {
      String patch =
          "{\"primary_start_timeout\": %s}".formatted(row.equals("crash-failover") ? "0" : "null");
      Wait.until(patch, Installation.LONGEST, () -> cluster.configure(primary, patch));
    }
    say("all replicas stream");
    return primary;
  }

  /**
   * Returns the machine for the fault, which runs the store's leader only if {@code together}.
   * Matriarch keeps that leader away from the primary, so the two share a machine only for some
   * seconds after a switchover to it. etcd's leader stays wherever it is put.
   */
  private NodeSpec placeStoreLeader(NodeSpec primary, boolean together)
      throws IOException, InterruptedException {
    if (options.ours()) {
      if (!Wait.within(PARTING, () -> !cluster.storeLeader().equals(primary))) {
        say("the store's leader stays on the primary's machine");
      }
      return together ? cluster.storeLeader() : primary;
    }
    if (cluster.storeLeader().equals(primary) != together) {
      cluster.moveEtcdLeader(together ? primary : cluster.awaitReplica("/replica"));
    }
    return primary;
  }

  /** The pages of the last trial are dropped first, so the checkpoint has little to write. */
  private void writeWal(NodeSpec primary, int megabytes) throws SQLException {
    cluster.sql(primary, "TRUNCATE ballast");
    cluster.sql(primary, "CHECKPOINT");
    for (int left = megabytes; left > 0; left -= 50) {
      cluster.sql(primary, MEGABYTES.formatted(Math.min(left, 50)));
    }
  }

  /** Blocks until a new session has written. It asks no server, which would prolong the gap. */
  private void strike(String fault, NodeSpec primary, int writes)
      throws IOException, InterruptedException {
    int before = sessions();
    switch (fault) {
      case "switchover" -> cluster.switchOver(primary, cluster.awaitStandby());
      case "machine" -> cluster.powerOff(primary);
      case "silence" -> cluster.powerOffSilently(primary);
      default -> cluster.killPostmaster(primary);
    }
    Wait.until("a write after the fault", Installation.LONGEST, () -> sessions() > before);
    awaitWrites(writes);
  }

  private void endure() throws IOException, InterruptedException, SQLException {
    beginLoad();
    cluster.slowArchive(true);
    Map<String, Integer> wanted =
        Map.of(
            "switchover", options.number("--switchovers"),
            "machine", options.number("--failovers"),
            "crash", options.number("--crashes"));
    int rounds = wanted.values().stream().reduce(0, Math::max);
    for (long round = 1; round <= rounds; round++) {
      for (String fault : List.of("switchover", "crash", "machine")) {
        if (round * wanted.get(fault) % rounds < wanted.get(fault)) {
          attempt(fault, () -> move(fault));
        }
      }
    }
    cluster.powerOn();
    cluster.slowArchive(false);
    cluster.awaitStreaming();
    cluster.endClients();
    for (NodeWriter writer : writers) {
      writer.finish();
    }
    countLost();
    SameRows.difference(cluster.database().members(), Installation.LONGEST).ifPresent(this::fail);
    Set<Long> missing = acknowledged();
    missing.removeAll(cluster.restore());
    if (!missing.isEmpty()) {
      fail("the restore lacks " + missing.size() + " acknowledged commits");
    }
    if (!failed) {
      System.out.printf(
          "passed: %d switchovers, %d fast failovers and %d crashes; all members have the same rows,"
              + " and they and the restore have all %d acknowledged commits%n",
          wanted.get("switchover"),
          wanted.get("machine"),
          wanted.get("crash"),
          acknowledged().size());
    }
  }

  private boolean move(String fault) throws IOException, InterruptedException, SQLException {
    cluster.powerOn();
    NodeSpec primary = fault.equals("switchover") ? cluster.awaitStreaming() : cluster.awaitReady();
    cluster.awaitStandby();
    awaitWrites(5);
    long begun = System.nanoTime();
    strike(fault, primary, 5);
    say(
        "%s of %s: no write for %.2f s"
            .formatted(fault, primary.name(), gapsSince(begun).longest()));
    return true;
  }

  @FunctionalInterface
  private interface Attempt {
    boolean counts() throws IOException, InterruptedException, SQLException;
  }

  /** A failure fails the run, which goes on unless the attempt before has failed too. */
  private boolean attempt(String what, Attempt attempt) throws InterruptedException {
    try {
      boolean counts = attempt.counts();
      failuresInARow = 0;
      return counts;
    } catch (TrialException | IOException | SQLException e) {
      fail(what + ": " + e.getMessage());
      if (++failuresInARow > 1) {
        throw new TrialException("two trials in a row have failed", e);
      }
      return false;
    }
  }

  /** How many acknowledged commits the primary lacks, besides those that were counted before. */
  private int countLost() throws SQLException {
    Set<Long> missing = acknowledged();
    for (String id : cluster.sql(cluster.primary(), "SELECT id FROM " + Writer.TABLE)) {
      missing.remove(Long.valueOf(id));
    }
    missing.removeAll(lost);
    if (lost.addAll(missing)) {
      fail(missing.size() + " acknowledged commits are lost");
    }
    return missing.size();
  }

  private Stream<Commit> commits() {
    return writers.stream().flatMap(w -> w.commits().stream()).filter(Commit::acknowledged);
  }

  private Set<Long> acknowledged() {
    return Stream.concat(commits(), pooled.commits())
        .map(Commit::id)
        .collect(Collectors.toCollection(HashSet::new));
  }

  private Gaps gapsSince(long instant) throws InterruptedException {
    awaitWrites(1); // A gap that has not ended would not count.
    return Gaps.since(instant, commits().mapToLong(Commit::ended).sorted().toArray());
  }

  private int sessions() {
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
    System.out.printf("%tT %s%n", LocalTime.now(ZoneId.systemDefault()), text);
  }
}
