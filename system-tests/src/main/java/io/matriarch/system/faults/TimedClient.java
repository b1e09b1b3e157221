package io.matriarch.system.faults;

import io.matriarch.system.cluster.Wait;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * An application that writes through one way to connect, and counts what it notices. Thread safe.
 */
final class TimedClient implements AutoCloseable {
  static final int WRITERS = 4;
  static final Duration BETWEEN_COMMITS = Duration.ofMillis(20);
  static final Duration AFTER_ERROR = Duration.ofMillis(100);
  static final String CREATE = "CREATE TABLE clients (at timestamptz)";

  /** One way to connect. */
  interface Way {
    Connection open() throws SQLException;
  }

  /**
   * What the writers noticed.
   *
   * @param errors failed transactions and failed attempts to connect
   * @param longestWait from the first attempt at a transaction to its commit
   */
  record Noticed(int errors, Duration longestWait) {}

  private final String name;
  private final Way way;
  private final boolean pooled;
  private final List<Thread> writers = new ArrayList<>();
  private final long[] lastBegun = new long[WRITERS];
  private volatile boolean closed;
  private int errors;
  private long longestNanos;
  private String lastError = "none";

  private TimedClient(String name, Way way, boolean pooled) {
    this.name = name;
    this.way = way;
    this.pooled = pooled;
    Arrays.fill(lastBegun, System.nanoTime());
  }

  /** Begins to write. Each writer keeps its connection, unless that is borrowed from a pool. */
  static TimedClient start(String name, Way way, boolean pooled) {
    TimedClient client = new TimedClient(name, way, pooled);
    for (int i = 0; i < WRITERS; i++) {
      int writer = i;
      Thread thread = new Thread(() -> client.write(writer), name);
      thread.setDaemon(true);
      client.writers.add(thread);
      thread.start();
    }
    return client;
  }

  String name() {
    return name;
  }

  synchronized String lastError() {
    return lastError;
  }

  /** True if each writer has committed a transaction that it began after this {@code nanoTime}. */
  synchronized boolean allWroteSince(long nanoTime) {
    return Arrays.stream(lastBegun).allMatch(begun -> begun - nanoTime > 0);
  }

  /** What was noticed since the last call. */
  synchronized Noticed take() {
    Noticed noticed = new Noticed(errors, Duration.ofNanos(longestNanos));
    errors = 0;
    longestNanos = 0;
    return noticed;
  }

  private void write(int writer) {
    Connection connection = null;
    long begun = System.nanoTime();
    try {
      while (!closed) {
        try {
          connection = connection == null ? way.open() : connection;
          insert(connection);
          committed(writer, begun);
          connection = pooled ? discard(connection) : connection;
          Wait.pause(BETWEEN_COMMITS);
          begun = System.nanoTime();
        } catch (SQLException e) {
          failed(e);
          connection = discard(connection);
          Wait.pause(AFTER_ERROR);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      discard(connection);
    }
  }

  private static void insert(Connection connection) throws SQLException {
    connection.setAutoCommit(false);
    try (Statement statement = connection.createStatement()) {
      statement.execute("INSERT INTO clients VALUES (now())");
    }
    connection.commit();
  }

  /** Closes the connection, if there is one, and returns null. */
  private static Connection discard(Connection connection) {
    try {
      if (connection != null) {
        connection.close();
      }
    } catch (SQLException alreadyBroken) {
      // No transaction is lost by this.
    }
    return null;
  }

  private synchronized void committed(int writer, long begun) {
    lastBegun[writer] = begun;
    longestNanos = Math.max(longestNanos, System.nanoTime() - begun);
  }

  private synchronized void failed(SQLException e) {
    errors++;
    lastError = e.getMessage();
  }

  /** Does not wait for a writer that hangs. */
  @Override
  public void close() {
    closed = true;
    writers.forEach(Thread::interrupt);
  }
}
