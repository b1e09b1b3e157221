package io.matriarch.junit;

import io.matriarch.postgres.datasource.LeaderDataSource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit 5 extension that runs a cluster of real PostgreSQL servers, without Docker or a store.
 *
 * <pre>
 * &#64;RegisterExtension static PostgresCluster cluster = PostgresCluster.create();
 *
 * &#64;Test
 * void survivesACrash() {
 *   Orders orders = new Orders(cluster.dataSource());
 *   cluster.crashPrimary();
 *   orders.place(1);
 * }
 * </pre>
 *
 * <p>A static field gives one cluster to the class and its nested classes; an instance field gives
 * one to each test. Each test begins with a {@linkplain #awaitHealthy healthy} cluster. Data stays
 * between the tests of a cluster. Each cluster has its own ports and directory, so classes may run
 * in parallel. Tests that share a cluster should not.
 *
 * <p>{@link #switchover} and {@link #crashPrimary} take more than half a second. After that time
 * HikariCP checks an idle connection before it lends it, so the test's next statement succeeds. To
 * see the errors of a failover, let another thread work meanwhile.
 *
 * <p>The servers listen on 127.0.0.1 and keep their data below {@code java.io.tmpdir}. Servers and
 * data are removed at the end, also if the JVM is killed. Linux is needed. If the JVM runs as root,
 * the servers run as the user {@code postgres}, or without one as {@code daemon}; that user must be
 * able to reach the programs and the temporary directory.
 *
 * <h2>Spring</h2>
 *
 * <p>If a Spring test has exactly one field of this type, its application is connected to the
 * cluster. The field must be static. With {@code matriarch.datasource.cluster} or {@code .members},
 * the starter's data source follows this cluster. Otherwise {@code spring.datasource.url} becomes
 * {@link #jdbcUrl}. User, password and database are replaced too. Elections use the cluster's store
 * in memory. Other addresses, such as {@code spring.flyway.url}, stay as they are. The application
 * context is closed before the cluster, and not shared with other clusters' tests.
 *
 * <h2>Threads and failures</h2>
 *
 * <p>Thread safe. The first method that needs the cluster {@linkplain #start starts} it. Methods
 * that wait throw an {@link IllegalStateException} after the {@link #timeout}, or if the thread is
 * interrupted. Its message says what each node is doing.
 */
public final class PostgresCluster implements BeforeAllCallback, BeforeEachCallback, AutoCloseable {
  private static final int MOST_NODES = 9;

  private final List<String> configuration = new ArrayList<>();
  private final Deque<Runnable> beforeClose = new ArrayDeque<>();
  private int count = 2;
  private Optional<Path> programs = Optional.empty();
  private Duration timeout = Duration.ofMinutes(2);

  private volatile Nodes running;
  private int endedRuns;

  /** Classes and tests that use the cluster now. Subclasses share the field of their base class. */
  private int users;

  private PostgresCluster() {}

  /** {@return a cluster of two nodes that has not started} */
  public static PostgresCluster create() {
    return new PostgresCluster();
  }

  /**
   * Sets the number of nodes; default: 2. They are named {@code node1}, {@code node2} and so on.
   *
   * @param value 2 to 9
   * @return this cluster
   * @throws IllegalArgumentException the number is out of range
   * @throws IllegalStateException the cluster runs already
   */
  public synchronized PostgresCluster nodes(int value) {
    refuseIfRunning("nodes");
    if (value < 2 || value > MOST_NODES) {
      throw new IllegalArgumentException(
          "PostgresCluster: nodes: '%d' is out of range; give 2 to %d"
              .formatted(value, MOST_NODES));
    }
    count = value;
    return this;
  }

  /**
   * Names the directory of PostgreSQL's programs. The default is the environment variable {@code
   * MATRIARCH_POSTGRES_BIN}, else the {@code PATH}, else the newest version that a package of
   * Debian or Red Hat has installed.
   *
   * @param directory e.g. {@code /usr/lib/postgresql/17/bin}
   * @return this cluster
   * @throws IllegalStateException the cluster runs already
   */
  public synchronized PostgresCluster programs(Path directory) {
    refuseIfRunning("programs");
    programs = Optional.of(directory);
    return this;
  }

  /**
   * Merges settings into the dynamic configuration. The defaults differ from the agent's: {@code
   * synchronous_mode} is on, so that a crash loses no acknowledged commit, {@code
   * primary_start_timeout} is 0, so that it leads to a failover, and {@code fsync} is off.
   *
   * @param json an object, e.g. {@code {"postgresql": {"parameters": {"wal_level": "logical"}}}};
   *     {@link #start} checks it
   * @return this cluster
   * @throws IllegalStateException the cluster runs already
   */
  public synchronized PostgresCluster configuration(String json) {
    refuseIfRunning("configuration");
    configuration.add(Objects.requireNonNull(json, "json"));
    return this;
  }

  /**
   * Sets the limit of each wait for a primary or a healthy cluster; default: two minutes.
   *
   * @param value from a second to a day
   * @return this cluster
   * @throws IllegalArgumentException the time is out of range
   * @throws IllegalStateException the cluster runs already
   */
  public synchronized PostgresCluster timeout(Duration value) {
    refuseIfRunning("timeout");
    if (value.compareTo(Duration.ofSeconds(1)) < 0 || value.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException(
          "PostgresCluster: timeout: '%s' is out of range; give a second to a day"
              .formatted(value));
    }
    timeout = value;
    return this;
  }

  private void refuseIfRunning(String method) {
    if (running != null) {
      throw new IllegalStateException(
          "PostgresCluster: %s: the cluster runs already; call it right after create()"
              .formatted(method));
    }
  }

  /**
   * Starts the cluster unless it runs, and blocks until it is healthy with {@code node1} as its
   * primary. JUnit calls this; without JUnit, call {@link #close} too. A closed cluster starts
   * anew, empty and on other ports. A start that fails leaves nothing behind.
   *
   * @return this cluster
   * @throws IllegalArgumentException the {@link #configuration} cannot be used
   * @throws IllegalStateException PostgreSQL's programs are not found, or a node does not start
   */
  public synchronized PostgresCluster start() {
    if (running != null) {
      return this;
    }
    try {
      Nodes nodes = new Nodes(Programs.find(programs), timeout);
      try {
        nodes.start(count, configuration);
        running = nodes;
      } finally {
        if (running == null) {
          nodes.close();
        }
      }
    } catch (IOException e) {
      throw new IllegalStateException("PostgresCluster: cannot start: " + e, e);
    }
    return this;
  }

  /** Takes no lock while the cluster runs: an application's threads may ask while it is closed. */
  Nodes running() {
    Nodes nodes = running;
    return nodes == null ? startedOnce() : nodes;
  }

  /** A thread that outlives its test must not start a cluster that nobody closes. */
  private synchronized Nodes startedOnce() {
    if (running == null && endedRuns > 0) {
      throw new IllegalStateException(
          "PostgresCluster: the cluster is closed; use it within its tests, or start() it anew");
    }
    return start().running;
  }

  /** {@return connections to the primary, as the superuser} No pool; the cluster closes it. */
  public LeaderDataSource dataSource() {
    return running().dataSource;
  }

  /**
   * {@return a URL of the plain driver with all nodes, for the database {@code postgres}} The
   * driver remembers the primary, so its first attempt after a change can fail, as in production.
   */
  public String jdbcUrl() {
    return running().jdbcUrl();
  }

  /** {@return the superuser's name} */
  public String username() {
    return Nodes.USER;
  }

  /** {@return the superuser's password} Each start makes a new one. */
  public String password() {
    return running().password;
  }

  /**
   * {@return the addresses of the REST APIs, for a data source of your own} Requests that change
   * something need {@link #username} and {@link #password}.
   */
  public List<String> members() {
    return running().members();
  }

  /** {@return the name of the primary} Blocks until one accepts writes. */
  public String primary() {
    return running().awaitPrimary();
  }

  /**
   * Waits for a healthy cluster, then switches over as {@code matriarchctl switchover} does. Blocks
   * until the new primary accepts writes; the former one may not have rejoined yet.
   *
   * @return the name of the new primary
   * @throws IllegalStateException the switchover was refused or failed
   */
  public String switchover() {
    return running().switchover();
  }

  /**
   * Waits for a healthy cluster, then kills all processes of the primary's server with SIGKILL.
   * Blocks until the new primary accepts writes. The former one rejoins as a replica by itself.
   *
   * @return the name of the new primary
   */
  public String crashPrimary() {
    return running().crashPrimary();
  }

  /**
   * Blocks until the cluster can stand the next failover: a primary runs, all other nodes stream
   * and have replayed what was committed before this call, and the synchronous standbys are chosen.
   */
  public void awaitHealthy() {
    running().awaitHealthy();
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    useWithin(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    useWithin(context);
    awaitHealthy();
  }

  /**
   * JUnit closes a store after all callbacks, so other extensions can use the cluster in theirs.
   */
  private synchronized void useWithin(ExtensionContext context) {
    users++;
    Use use = new Use();
    context.getStore(ExtensionContext.Namespace.create(PostgresCluster.class)).put(use, use);
    start();
  }

  @SuppressWarnings("deprecation") // JUnit before 5.13 closes nothing but a CloseableResource.
  private final class Use implements ExtensionContext.Store.CloseableResource, AutoCloseable {
    @Override
    public void close() {
      synchronized (PostgresCluster.this) {
        if (--users == 0) {
          PostgresCluster.this.close();
        }
      }
    }
  }

  /** Tells this run of the cluster, or the next one, from earlier ones. */
  synchronized int run() {
    return endedRuns;
  }

  synchronized void beforeClose(Runnable step) {
    beforeClose.push(step);
  }

  /**
   * Stops the servers and removes their data. Blocks for a few seconds. JUnit calls this.
   * Idempotent.
   *
   * @throws IllegalStateException the directory could not be removed
   */
  @Override
  public synchronized void close() {
    if (running == null) {
      return;
    }
    try {
      beforeClose.forEach(Runnable::run);
    } finally {
      Nodes ending = running;
      beforeClose.clear();
      running = null;
      endedRuns++;
      ending.close();
    }
  }
}
