package io.matriarch.system.demo;

import io.matriarch.core.model.Lsn;
import io.matriarch.system.cluster.BuiltInStore;
import io.matriarch.system.cluster.DemoCluster;
import io.matriarch.system.cluster.DemoNode;
import io.matriarch.system.cluster.LeaderEvents;
import io.matriarch.system.cluster.PeerLeaseStatus;
import io.matriarch.system.cluster.StoreKind;
import io.matriarch.system.cluster.TrialException;
import io.matriarch.system.cluster.Wait;
import io.matriarch.system.load.Acknowledged;
import io.matriarch.system.load.FlushWatch;
import io.matriarch.system.load.Ledger;
import io.matriarch.system.load.Losses;
import io.matriarch.system.load.Writer;
import io.matriarch.testkit.server.SameRows;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The story, chapter by chapter. */
final class Demonstration {
  private static final Duration START = Duration.ofMinutes(3);
  private static final Duration RECOVERY = Duration.ofSeconds(60);
  private static final Duration VOTERS = Duration.ofSeconds(30);
  private static final int WRITES_BEFORE_A_CRASH = 200;

  private final DemoCluster cluster;
  private final Screen screen;
  private final int ttl;

  Demonstration(DemoCluster cluster, Screen screen, int ttl) {
    this.cluster = cluster;
    this.screen = screen;
    this.ttl = ttl;
  }

  /**
   * Tells it; blocks until the end.
   *
   * @return what it proves
   */
  Verdict run() throws InterruptedException, SQLException {
    if (cluster.builtInStore().isPresent()) {
      joinCluster(cluster.builtInStore().get());
    } else {
      formCluster();
    }
    try (Writer writer = Writer.start(cluster.database())) {
      screen.chapter("A writer begins: one row per transaction, again and again");
      awaitWrites(writer.ledger(), WRITES_BEFORE_A_CRASH);
      screen.line(writer.ledger().size() + " writes acknowledged so far");
      Duration shortWait = crashPostgres(writer);
      return loseNode(writer, shortWait);
    }
  }

  private void joinCluster(BuiltInStore store) throws InterruptedException {
    screen.chapter(
        "One command on each node makes a cluster, with TLS and synchronous replication");
    DemoNode first = cluster.nodes().get(0);
    screen.line(first.name() + ": matriarch init");
    store.start(first.spec());
    // initdb fails on a locale that is set but not installed.
    first.start(Map.of("LC_ALL", "C"));
    screen.waiting("the primary", START, () -> first.rest().isOk("/primary"));
    for (DemoNode node : cluster.nodes().subList(1, 3)) {
      screen.line(node.name() + ": MATRIARCH_TOKEN=... matriarch join " + first.spec().address());
      store.join(node.spec());
      node.start(
          node.equals(cluster.nodes().get(2)) ? Map.of("MATRIARCH_CDS_TRAIN", "1") : Map.of());
    }
    screen.waiting(
        "one primary and two streaming replicas",
        START,
        () -> store.allVote() && cluster.isHealthy() && readsStore());
    screen.lines(cluster.table());
  }

  /** On a busy machine, this process's first TLS handshake can take longer than one read waits. */
  private boolean readsStore() throws InterruptedException {
    try {
      return !cluster.table().isEmpty();
    } catch (TrialException notYet) {
      return false;
    }
  }

  private void formCluster() throws InterruptedException {
    screen.chapter("Three nodes start; one of them creates the cluster, the others copy it");
    List<DemoNode> nodes = cluster.nodes();
    // One of them, so that they do not disturb each other, learns which classes to load faster.
    nodes.get(0).start();
    nodes.get(1).start();
    nodes.get(2).start(Map.of("MATRIARCH_CDS_TRAIN", "1"));
    screen.waiting("one primary and two streaming replicas", START, cluster::isHealthy);
    screen.lines(cluster.table());
  }

  private Duration crashPostgres(Writer writer) throws InterruptedException {
    DemoNode primary = cluster.awaitPrimary(RECOVERY);
    screen.chapter("PostgreSQL of the primary crashes; its agent sees it and starts it again");
    int before = writer.ledger().size();
    DemoNode.Blow blow = primary.killPostmaster();
    awaitWrites(writer.ledger(), before + WRITES_BEFORE_A_CRASH);
    Ledger.Gap gap = writer.ledger().longestGapSince(blow.nanoTime());
    Milestones milestones = new Milestones(blow.at());
    milestones.add(Duration.ZERO, "crash: SIGKILL to the postmaster of " + primary.name());
    milestones.add(since(blow, gap.to()), "first write, on the same node");
    screen.milestones(milestones.inOrder());
    screen.waiting("both replicas to stream again", RECOVERY, cluster::isHealthy);
    return gap.length();
  }

  private Verdict loseNode(Writer writer, Duration shortWait)
      throws InterruptedException, SQLException {
    DemoNode lost = cluster.awaitPrimary(RECOVERY);
    screen.chapter("The primary's whole node dies: SIGKILL to all its processes");
    if (cluster.builtInStore().isPresent()) {
      screen.waiting("a synchronous standby", RECOVERY, this::hasSynchronousStandby);
    }
    announceFailover(lost);
    LeaderEvents leader = cluster.store().watchLeader();
    Loss loss = kill(lost, writer.ledger());
    screen.waiting(
        "another node to take over",
        Duration.ofSeconds(ttl).plus(RECOVERY),
        () -> writer.ledger().size() > loss.promised().size());
    Ledger.Gap gap = writer.ledger().longestGapSince(loss.blow().nanoTime());
    DemoNode successor = cluster.awaitPrimary(RECOVERY);
    screen.milestones(milestones(lost, loss.blow(), leader, gap, successor));
    screen.lines(cluster.table());
    rejoin(lost);
    writer.finish();
    return new Verdict(
        audit(writer.ledger(), successor, loss.flushed()),
        cluster.builtInStore().isPresent() ? 0 : allowed(loss),
        List.of(shortWait, gap.length()),
        writer.ledger(),
        SameRows.difference(cluster.database().members(), RECOVERY));
  }

  private boolean hasSynchronousStandby() throws InterruptedException {
    for (DemoNode node : cluster.nodes()) {
      if (node.rest().isOk("/quorum")) {
        return true;
      }
    }
    return false;
  }

  /** Gives fast failover a while to come into force, and says which lease counts. */
  private void announceFailover(DemoNode primary) throws InterruptedException {
    int replicas = cluster.nodes().size() - 1;
    Wait.within(
        VOTERS,
        () -> {
          PeerLeaseStatus status = PeerLeaseStatus.of(primary);
          // Waiting brings no compiler.
          return status.voters() == replicas || status.reason().contains("compile");
        });
    PeerLeaseStatus status = PeerLeaseStatus.of(primary);
    if (status.voters() > 0) {
      screen.line(
          "Fast failover is in force: the replicas need not wait for the lease, which this demonstration sets to "
              + ttl
              + " s");
    } else {
      screen.line("Fast failover is not active: " + status.reason());
      screen.line("Nobody may take over before the lease is over, which takes up to " + ttl + " s");
    }
  }

  /**
   * What was known when the node was killed.
   *
   * @param published the position in the last status before
   * @param flushed up to where a replica had confirmed the log
   * @param promised what had been acknowledged
   */
  private record Loss(
      DemoNode.Blow blow, long published, Optional<Lsn> flushed, List<Acknowledged> promised) {}

  private Loss kill(DemoNode node, Ledger ledger) throws InterruptedException {
    try (FlushWatch watch = FlushWatch.start(cluster.database(), node.spec())) {
      awaitWrites(ledger, ledger.size() + WRITES_BEFORE_A_CRASH);
      long published = cluster.store().publishedPosition().orElse(0L);
      cluster.builtInStore().ifPresent(store -> store.kill(node.spec()));
      DemoNode.Blow blow = node.kill();
      return new Loss(blow, published, watch.confirmed(), ledger.writes());
    }
  }

  private List<Milestone> milestones(
      DemoNode lost, DemoNode.Blow blow, LeaderEvents leader, Ledger.Gap gap, DemoNode successor) {
    Milestones milestones = new Milestones(blow.at());
    milestones.add(
        Duration.ZERO, "crash: " + blow.processes() + " processes of " + lost.name() + " killed");
    // A watch on the built-in store hears late, since it has just lost a server.
    if (cluster.server().kind() != StoreKind.KUBERNETES && cluster.builtInStore().isEmpty()) {
      milestones.store(leader); // On Kubernetes the successor writes over the record.
    }
    cluster.nodes().stream().filter(node -> !node.equals(lost)).forEach(milestones::replica);
    milestones.add(since(blow, gap.to()), "first write, on " + successor.name());
    return milestones.inOrder();
  }

  private void rejoin(DemoNode lost) throws InterruptedException {
    screen.chapter("The old primary, " + lost.name() + ", comes back as a replica");
    cluster.builtInStore().ifPresent(store -> store.start(lost.spec()));
    lost.start();
    screen.waiting("one primary and two streaming replicas", START, cluster::isHealthy);
    screen.lines(cluster.table());
  }

  private Losses audit(Ledger ledger, DemoNode primary, Optional<Lsn> flushed) throws SQLException {
    Set<Long> stored = Losses.stored(cluster.database(), primary.spec());
    return Losses.of(ledger.writes(), stored, flushed);
  }

  /** The largest loss that the configuration allows. */
  private static long allowed(Loss loss) {
    long written =
        loss.promised().stream()
            .flatMap(write -> write.position().stream())
            .mapToLong(Lsn::bytes)
            .max()
            .orElse(loss.published());
    return DemoCluster.MAXIMUM_LAG + Math.max(0, written - loss.published());
  }

  private void awaitWrites(Ledger ledger, int count) throws InterruptedException {
    screen.waiting("the writer", RECOVERY, () -> ledger.size() >= count);
  }

  private static Duration since(DemoNode.Blow blow, long nanoTime) {
    return Duration.ofNanos(nanoTime - blow.nanoTime());
  }
}
