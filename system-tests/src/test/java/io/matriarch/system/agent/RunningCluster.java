package io.matriarch.system.agent;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.matriarch.system.cluster.DemoCluster;
import io.matriarch.system.cluster.DemoNode;
import io.matriarch.system.cluster.ServerPrograms;
import io.matriarch.system.cluster.StoreKind;
import io.matriarch.system.cluster.Timing;
import io.matriarch.system.cluster.TrialException;
import io.matriarch.system.cluster.WorkDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** A cluster for tests: its processes and files go away with it, also when the tests are killed. */
public final class RunningCluster {
  private static final int USUAL_NODES = 3;

  private final WorkDirectory work;
  private final DemoCluster cluster;
  private final Thread emergency;

  private RunningCluster(WorkDirectory work, DemoCluster cluster) {
    this.work = work;
    this.cluster = cluster;
    this.emergency = new Thread(this::killAll, "test cluster end");
  }

  /** Skips the test if there is no PostgreSQL. The nodes are not started. */
  static RunningCluster prepare(Timing timing) throws IOException, InterruptedException {
    return prepare(timing, USUAL_NODES);
  }

  /** The same with another number of nodes. */
  public static RunningCluster prepare(Timing timing, int nodes)
      throws IOException, InterruptedException {
    return prepare(timing, nodes, StoreKind.ZOOKEEPER);
  }

  /** The same with another store; skips the test without a server for it. */
  public static RunningCluster prepare(Timing timing, int nodes, StoreKind store)
      throws IOException, InterruptedException {
    // Clusters on ZooKeeper run the machine's PostgreSQL, and those on other stores the newest.
    return prepare(
        timing,
        nodes,
        store,
        named("MATRIARCH_NEWEST_POSTGRES_BIN").filter(any -> store != StoreKind.ZOOKEEPER));
  }

  /** The same with these programs, or else the machine's. */
  static RunningCluster prepare(
      Timing timing, int nodes, StoreKind store, Optional<ServerPrograms> wanted)
      throws IOException, InterruptedException {
    Optional<ServerPrograms> programs = wanted.or(ServerPrograms::find);
    assumeTrue(programs.isPresent(), "no PostgreSQL server, 13 or newer, found");
    try {
      store.version();
    } catch (TrialException missing) {
      assumeTrue(false, missing.getMessage());
    }
    WorkDirectory work = WorkDirectory.create();
    DemoCluster cluster =
        DemoCluster.prepare(work.path(), programs.orElseThrow(), timing, nodes, store);
    RunningCluster running = new RunningCluster(work, cluster);
    Runtime.getRuntime().addShutdownHook(running.emergency);
    return running;
  }

  /** The programs in the directory that this variable names. */
  static Optional<ServerPrograms> named(String variable) {
    return Optional.ofNullable(System.getenv(variable)).map(Path::of).flatMap(ServerPrograms::in);
  }

  public DemoCluster cluster() {
    return cluster;
  }

  public WorkDirectory work() {
    return work;
  }

  public void stop() throws IOException, InterruptedException {
    Runtime.getRuntime().removeShutdownHook(emergency);
    cluster.stop();
    work.delete();
  }

  private void killAll() {
    try {
      for (DemoNode node : cluster.nodes()) {
        node.kill();
      }
      work.delete();
    } catch (IOException | InterruptedException e) {
      System.err.println("left behind in " + work.path() + ": " + e);
    }
  }
}
