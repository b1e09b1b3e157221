package io.matriarch.postgres;

import static org.junit.jupiter.api.Assumptions.abort;

import io.matriarch.testkit.host.LoopbackPorts;
import io.matriarch.testkit.host.ServerLogs;
import io.matriarch.testkit.server.SameRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Finds a PostgreSQL server, gives nodes with folders and ports of their own, and ends and removes
 * everything after each test, also after a failed one.
 *
 * <p>If a test has rewound, restored or cloned a node again, the harness starts that node if it is
 * stopped, and compares the rows of it and of all servers that run.
 */
final class PostgresHarness
    implements BeforeEachCallback, AfterTestExecutionCallback, AfterEachCallback {
  private static final LoopbackPorts PORTS = new LoopbackPorts();
  private static final Duration SOON = Duration.ofSeconds(60);

  private final List<TestNode> nodes = new ArrayList<>();
  private Path folder;
  private boolean comparesAtEnd = true;

  @Override
  public void beforeEach(ExtensionContext context) throws IOException {
    folder = newFolder();
  }

  /** A folder for servers; skips the test if there is none to run. */
  static Path newFolder() throws IOException {
    if (binDir() == null) {
      if ("true".equals(System.getenv("CI"))) {
        throw new IllegalStateException("no PostgreSQL server found");
      }
      abort("no PostgreSQL server found: install one to run this test");
    }
    Path folder =
        Files.createTempDirectory(
            Path.of(System.getenv().getOrDefault("MATRIARCH_WORK_DIR", "/tmp")), "ha-pg");
    // Another user runs the servers if this process is root.
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    return folder;
  }

  @Override
  public void afterTestExecution(ExtensionContext context) throws Exception {
    if (comparesAtEnd && context.getExecutionException().isEmpty()) {
      compareNewData();
    }
  }

  private void compareNewData() throws Exception {
    List<TestNode> members = new ArrayList<>();
    for (TestNode node : nodes) {
      if (node.hasNewData()) {
        members.add(node);
      }
    }
    if (members.isEmpty()) {
      return;
    }
    List<TestNode> running = nodes.stream().filter(PostgresHarness::runs).toList();
    for (TestNode node : members) {
      if (!running.contains(node)) {
        TestNode primary = primaryAmong(running, node);
        primary.retainFor(
            nodes.stream()
                .filter(other -> !other.equals(primary))
                .map(other -> other.name)
                .toArray(String[]::new));
        node.startFollowing(primary);
      }
    }
    assertSameRows(
        Stream.concat(members.stream(), running.stream()).distinct().toArray(TestNode[]::new));
  }

  private static boolean runs(TestNode node) {
    try {
      return ProcessHandle.of(node.pid()).isPresent();
    } catch (IOException noLockFile) {
      return false;
    }
  }

  private static TestNode primaryAmong(List<TestNode> running, TestNode stopped) {
    return running.stream()
        .filter(node -> !Files.exists(node.dataDir.resolve("standby.signal")))
        .findFirst()
        .orElseThrow(
            () ->
                new AssertionError(
                    stopped.name
                        + " has no primary to be compared with; start one, or use endsBroken"));
  }

  /** Fails unless one of them is the primary, and the others come to hold its rows. */
  static void assertSameRows(TestNode... members) throws InterruptedException {
    SameRows.require(Stream.of(members).map(TestNode::asMember).toList(), SOON);
  }

  /** No rows are compared after this test. */
  void endsBroken(String reason) {
    comparesAtEnd = false;
    System.out.println("The rows are not compared at the end: " + reason);
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException {
    for (TestNode node : nodes) {
      node.end();
    }
    if (folder != null) {
      // A caller without a context cannot tell whether its test has failed.
      if (context == null) {
        ServerLogs.keep(folder, "PostgresHarness");
      } else if (context.getExecutionException().isPresent()) {
        ServerLogs.keep(folder, context.getRequiredTestClass().getSimpleName());
      }
      Template.remove(folder);
    }
  }

  Path folder() {
    return folder;
  }

  /** A node that has nothing yet, with suitable settings for a test. */
  TestNode node(String name) {
    TestNode node = new TestNode(name, folder.resolve(name), freePort());
    nodes.add(node);
    return node;
  }

  /** The programs of the server to be tested; null if there are none. */
  static Path binDir() {
    String named = System.getenv("MATRIARCH_POSTGRES_BIN");
    return named == null ? installedBinDir() : Path.of(named);
  }

  /** The newest installed server's programs; null if there are none. */
  static Path installedBinDir() {
    List<Path> candidates = new ArrayList<>();
    for (String parent : List.of("/usr/lib/postgresql", "/usr/pgsql", "/opt/homebrew/opt")) {
      try (Stream<Path> versions = Files.list(Path.of(parent))) {
        versions
            .sorted(Comparator.reverseOrder())
            .map(p -> p.resolve("bin"))
            .forEach(candidates::add);
      } catch (IOException notThere) {
        continue;
      }
    }
    candidates.add(Path.of("/usr/local/bin"));
    candidates.add(Path.of("/usr/bin"));
    return candidates.stream()
        .filter(dir -> Files.isExecutable(dir.resolve("postgres")))
        .filter(dir -> Files.isExecutable(dir.resolve("pg_rewind")))
        .findFirst()
        .orElse(null);
  }

  static int freePort() {
    return PORTS.next();
  }
}
