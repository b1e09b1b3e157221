package io.matriarch.system.bench;

import io.matriarch.system.cluster.DataOwner;
import io.matriarch.system.cluster.DemoCluster;
import io.matriarch.system.cluster.DemoNode;
import io.matriarch.system.cluster.NodeSpec;
import io.matriarch.system.cluster.ServerPrograms;
import io.matriarch.system.cluster.TrialException;
import io.matriarch.system.cluster.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Moves the primary without agents, store or any care, to show what PostgreSQL itself needs. */
final class Floor {
  private static final Duration LONGEST = Duration.ofSeconds(60);

  private final DemoCluster cluster;
  private final ServerPrograms programs;
  private final Recoveries recoveries;

  /** The primary is the first. */
  private final List<DemoNode> nodes;

  /** Ends the agents, and leaves their servers running. */
  Floor(DemoCluster cluster, ServerPrograms programs, Recoveries recoveries)
      throws InterruptedException {
    this.cluster = cluster;
    this.programs = programs;
    this.recoveries = recoveries;
    this.nodes = new ArrayList<>(cluster.nodes());
    cluster.awaitHealthy(LONGEST);
    Collections.rotate(nodes, -nodes.indexOf(cluster.awaitPrimary(LONGEST)));
    nodes.get(0).rest().send("PATCH", "/config", "{\"pause\": true}");
    for (DemoNode node : nodes) {
      Wait.until(
          "the pause",
          LONGEST,
          () -> node.rest().document("/patroni").filter(it -> it.containsKey("pause")).isPresent());
    }
    recoveries.longestGapSince(System.nanoTime());
    for (DemoNode node : nodes) {
      node.terminate();
      node.awaitExit(LONGEST);
    }
  }

  /**
   * Seconds that the writer waits. The third node turns to the next primary during its promotion.
   */
  double switchedOver(boolean synchronous) throws SQLException, IOException, InterruptedException {
    NodeSpec former = nodes.get(0).spec();
    try (Connection old = connect(0);
        Connection next = connect(1);
        Connection third = connect(2)) {
      set(next, "synchronous_standby_names", synchronous ? nodes.get(2).name() : "");
      for (Connection each : List.of(old, next, third)) {
        set(each, "wal_retrieve_retry_interval", "20ms");
      }
      follow(old, 0);
      run(old, "SELECT pg_switch_wal()");
      run(old, "CHECKPOINT");
      recoveries.longestGapSince(System.nanoTime());
      long begun = System.nanoTime();
      ProcessHandle postmaster = nodes.get(0).postmaster().orElseThrow();
      Bench.timeOf("sh", "-c", "kill -INT " + postmaster.pid());
      while (Files.exists(former.dataDirectory().resolve("postmaster.pid"))) {
        if (System.nanoTime() - begun > LONGEST.toNanos()) {
          throw new TrialException(former.name() + " does not stop");
        }
        Wait.pause(Duration.ofMillis(2));
      }
      run(next, "SELECT pg_promote(wait => false)");
      follow(third, 2);
      double gap = recoveries.longestGapSince(begun);
      startAsReplica(former);
      Collections.rotate(nodes, -1);
      return gap;
    }
  }

  private void startAsReplica(NodeSpec node) throws IOException, InterruptedException {
    DataOwner owner = DataOwner.ofThisProcess();
    owner.give(Files.createFile(node.dataDirectory().resolve("standby.signal")));
    List<String> command = new ArrayList<>(owner.prefix());
    command.addAll(
        List.of(
            programs.directory() + "/pg_ctl",
            "start",
            "-D",
            node.dataDirectory().toString(),
            "-l",
            node.home() + "/floor.log"));
    Bench.timeOf(command.toArray(String[]::new));
  }

  private void follow(Connection server, int node) throws SQLException {
    NodeSpec source = nodes.get(1).spec();
    set(
        server,
        "primary_conninfo",
        "host=%s port=%d user=replicator password=%s application_name=%s"
            .formatted(
                source.address(),
                source.sqlPort(),
                cluster.file().passwords().replication(),
                nodes.get(node).name()));
  }

  private Connection connect(int node) throws SQLException {
    return cluster.database().node(nodes.get(node).spec(), "floor");
  }

  private static void set(Connection server, String name, String value) throws SQLException {
    run(server, "ALTER SYSTEM SET " + name + " = '" + value + "'");
    run(server, "SELECT pg_reload_conf()");
  }

  private static void run(Connection server, String sql) throws SQLException {
    try (Statement statement = server.createStatement()) {
      statement.execute(sql);
    }
  }
}
