package io.matriarch.postgres.datasource;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hears of a planned stop of the primary in time, so that a client can finish its transactions,
 * hold new ones, and go on at the next primary. Thread safe; has one thread and one connection.
 *
 * <p>An agent announces a switchover, a restart of the primary, and its own stop if another member
 * may take over. It waits for the listeners for {@code primary_drain_timeout} at most. A crash, a
 * fence and a leader that runs Patroni announce nothing.
 *
 * <h2>The protocol</h2>
 *
 * <p>PostgreSQL carries it, so a client in any language can take part, with any role and in any
 * database. The session must be a direct one, not one of a transaction pool.
 *
 * <ol>
 *   <li>Connect to the primary. Run {@code LISTEN matriarch_planned_change}, then {@code SELECT
 *       pg_try_advisory_lock_shared(1835103346, 1)}. Any role can be in the way; then take a random
 *       second key above 2. The agent waits for sessions that have such a lock.
 *   <li>Now and after each notification, look in {@code pg_locks} for a superuser who has an
 *       advisory lock {@code (1835103346, KEY)} of this database exclusively. That lock is the
 *       announcement; the notification is only a hint. KEY is 2, unless another role has that lock.
 *   <li>If there is one, hold new work. When the running work has ended, release your lock.
 *   <li>Wait in {@code pg_advisory_xact_lock_shared(1835103346, KEY)}. The call returns or fails
 *       when the server stops, the change is given up or the agent dies. Another role may be ahead
 *       in the lock's queue, so wait with a {@code lock_timeout}, and only while the announcement
 *       stands.
 *   <li>Begin again with a <em>new</em> connection, which a server that is shutting down refuses.
 *       Release the held work when step 2 finds no announcement, or when your own limit ends.
 * </ol>
 */
public final class PlannedChangeListener implements AutoCloseable {

  /** The channel on which an agent notifies. */
  public static final String CHANNEL = "matriarch_planned_change";

  /** The first key of both advisory locks: "matr" in ASCII. */
  public static final int LOCK_CLASS = 1835103346;

  /** The second key of the lock that a listener shares until it has drained. */
  public static final int LISTENER_LOCK = 1;

  /** The second key of the lock that an agent has while its announcement stands. */
  public static final int ANNOUNCEMENT_LOCK = 2;

  private static final Logger LOG = LoggerFactory.getLogger(PlannedChangeListener.class);

  private static final Duration ANSWER_WITHIN = Duration.ofSeconds(3);
  private static final Duration PING_EVERY = Duration.ofSeconds(10);
  private static final Duration SHORTEST_PAUSE = Duration.ofMillis(50);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);
  private static final String LOCK_TIMEOUT = "55P03";
  private static final Duration CLOSE_WITHIN = Duration.ofSeconds(5);

  // The session idles and waits by design. Older servers lack some of these settings. The
  // keepalives end the session of a dead machine within a minute, or agents would wait for it.
  private static final String TIMEOUTS =
      """
      SELECT pg_catalog.set_config(name, wanted, false) FROM pg_catalog.pg_settings JOIN (VALUES
        ('idle_session_timeout', '0'), ('statement_timeout', '0'), ('lock_timeout', '2s'),
        ('transaction_timeout', '0'), ('tcp_keepalives_idle', '30'),
        ('tcp_keepalives_interval', '10'), ('tcp_keepalives_count', '3')) v (name, wanted)
        USING (name)
      """;

  private static final String PRIMARY_SINCE =
      """
      SELECT extract(epoch FROM pg_catalog.pg_postmaster_start_time())
       WHERE NOT pg_catalog.pg_is_in_recovery()
      """;

  // Any role may take an advisory lock, but only a superuser may make others hold their work.
  private static final String ANNOUNCER =
      """
      SELECT l.pid || ' ' || l.objid FROM pg_catalog.pg_locks l
        JOIN pg_catalog.pg_stat_activity a ON a.pid = l.pid
        JOIN pg_catalog.pg_roles r ON r.oid = a.usesysid
       WHERE l.locktype = 'advisory' AND l.classid = %s AND l.objid <> %s AND l.objsubid = 2
         AND l.mode = 'ExclusiveLock' AND l.granted
         AND a.datname = pg_catalog.current_database() AND r.rolsuper
      """
          .formatted(LOCK_CLASS, LISTENER_LOCK);

  /** Whose work is held. All methods are called on the listener's thread, one after another. */
  public interface Client {

    /**
     * Opens the listener's connection. Called every 50 ms while work is held and no primary
     * answers, otherwise with pauses of up to 5 s.
     *
     * @param within how long the call may block
     * @return a new, direct connection of the PostgreSQL driver; the listener closes it, at once if
     *     the server is in recovery
     * @throws SQLException no primary is known, or it does not answer
     */
    Connection connect(Duration within) throws SQLException;

    /**
     * Holds new work from now on. Must not block.
     *
     * @return completed in any way when the running work has ended
     */
    CompletionStage<?> hold();

    /**
     * Lets work go on. Called exactly once after each {@link #hold}, also if the running work has
     * not ended. The listener hears nothing until this returns.
     *
     * @param outcome what became of the change
     */
    void release(Outcome outcome);
  }

  /** What became of an announced change. */
  public enum Outcome {
    /** The latest connection reached a new or a restarted primary. Older connections are dead. */
    CHANGED,
    /** The same server runs on, and its connections are good. */
    GIVEN_UP,
    /** The longest hold is over, or the listener was closed. */
    UNKNOWN
  }

  /** Work that is held: since which start of the server, and until which {@code nanoTime}. */
  private record Hold(String primarySince, long endNanos, CountDownLatch drained) {
    Duration left() {
      return Duration.ofNanos(Math.max(0, endNanos - System.nanoTime()));
    }
  }

  private final Client client;
  private final Duration longestHold;
  private final Semaphore wake = new Semaphore(0);
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile Connection control;
  private volatile boolean listening;
  private volatile boolean closed;

  // Only the listener's thread uses these.
  private Hold hold;
  private String obeyed = "";
  private String lastFailure = "";
  private Duration pause = SHORTEST_PAUSE;

  private PlannedChangeListener(Client client, Duration longestHold) {
    this.client = Objects.requireNonNull(client, "client");
    this.longestHold = longestHold;
  }

  /**
   * Begins to listen. Any thread; returns at once.
   *
   * @param client connects, holds and releases
   * @param longestHold how long work is held at most for one announcement
   * @param threads makes the listener's thread
   * @return the listener, to be closed by the caller
   * @throws IllegalArgumentException {@code longestHold} is not between 1 ms and one day
   */
  public static PlannedChangeListener start(
      Client client, Duration longestHold, ThreadFactory threads) {
    if (longestHold.compareTo(Duration.ofMillis(1)) < 0
        || longestHold.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException(
          "longestHold: " + longestHold + " is not between 1 ms and one day");
    }
    PlannedChangeListener listener = new PlannedChangeListener(client, longestHold);
    Thread thread = threads.newThread(listener::run);
    thread.setName("planned-change-listener");
    thread.start();
    return listener;
  }

  /**
   * Drops the connection and connects again at once. Call it when the leader has changed; an agent
   * does not wait for this listener in between. Any thread; returns at once.
   */
  public void reconnect() {
    wake.release();
    abort(control);
  }

  /** {@return whether an agent would wait for this listener} Any thread; never blocks. */
  public boolean isListening() {
    return listening;
  }

  /** Releases held work and ends the thread. Any thread; blocks for at most 5 s; idempotent. */
  @Override
  public void close() {
    closed = true;
    reconnect();
    try {
      if (!ended.await(CLOSE_WITHIN.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn("the listener for planned changes has not ended yet: a call to its client hangs");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try {
      for (wake.drainPermits(); !closed; wake.drainPermits()) {
        session();
        if (hold != null && hold.left().isZero()) {
          release(Outcome.UNKNOWN);
        }
        Duration wait = hold == null ? pause : SHORTEST_PAUSE;
        boolean woken = wake.tryAcquire(wait.toMillis(), TimeUnit.MILLISECONDS);
        pause = woken ? SHORTEST_PAUSE : shorter(wait.multipliedBy(2), LONGEST_PAUSE);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      release(Outcome.UNKNOWN);
      ended.countDown();
    }
  }

  /** One connection, until it fails or an announcement has ended. */
  private void session() throws InterruptedException {
    try (Connection connection = client.connect(answerWithin())) {
      control = connection;
      if (!closed && wake.availablePermits() == 0) {
        attend(connection);
      }
    } catch (SQLException | RuntimeException e) {
      report(e);
    } finally {
      listening = false;
      control = null;
    }
  }

  private void attend(Connection connection) throws SQLException, InterruptedException {
    connection.setAutoCommit(true);
    limit(connection, answerWithin());
    String primarySince = ask(connection, PRIMARY_SINCE);
    if (primarySince.isEmpty()) {
      return;
    }
    ask(connection, TIMEOUTS);
    ask(connection, "LISTEN " + CHANNEL);
    int key = LISTENER_LOCK;
    while (!lock(connection, "pg_try_advisory_lock_shared", key)) {
      key = ThreadLocalRandom.current().nextInt(ANNOUNCEMENT_LOCK + 1, Integer.MAX_VALUE);
    }
    lastFailure = "";
    pause = SHORTEST_PAUSE;
    while (true) {
      String announcer = ask(connection, ANNOUNCER);
      String announcement = primarySince + " " + announcer;
      // An announcement that has outlasted its hold must not begin another one.
      if (!announcer.isEmpty() && (hold != null || !announcement.equals(obeyed))) {
        obeyed = announcement;
        obey(connection, primarySince, announcer, key);
        return;
      }
      listening = true;
      if (hold != null) {
        release(hold.primarySince().equals(primarySince) ? Outcome.GIVEN_UP : Outcome.CHANGED);
      }
      limit(connection, ANSWER_WITHIN);
      PGConnection driver = connection.unwrap(PGConnection.class);
      while (driver.getNotifications((int) PING_EVERY.toMillis()).length == 0) {
        ask(connection, "");
      }
    }
  }

  /** Returns or throws when the announcement has ended, or the hold is over. */
  private void obey(Connection connection, String primarySince, String announcer, int ownKey)
      throws SQLException, InterruptedException {
    if (hold == null) {
      begin(primarySince);
    }
    // The session cannot wait for the agent's lock yet, since it must stay free to unlock its own.
    while (!hold.drained().await(SHORTEST_PAUSE.toMillis(), TimeUnit.MILLISECONDS)) {
      limit(connection, answerWithin());
      if (hold.left().isZero() || !ask(connection, ANNOUNCER).equals(announcer)) {
        return;
      }
    }
    listening = false;
    lock(connection, "pg_advisory_unlock_shared", ownKey);
    int key = Integer.parseUnsignedInt(announcer.split(" ", -1)[1]);
    do {
      limit(connection, hold.left());
      try {
        lock(connection, "pg_advisory_xact_lock_shared", key);
        return;
      } catch (SQLException e) {
        if (!LOCK_TIMEOUT.equals(e.getSQLState())) {
          throw e;
        }
      }
    } while (ask(connection, ANNOUNCER).equals(announcer));
  }

  private void begin(String primarySince) {
    LOG.info("the primary announces a planned stop: holding new work");
    CountDownLatch drained = new CountDownLatch(1);
    hold = new Hold(primarySince, System.nanoTime() + longestHold.toNanos(), drained);
    try {
      client.hold().whenComplete((result, failure) -> drained.countDown());
    } catch (RuntimeException e) {
      LOG.warn("new work could not be held", e);
      drained.countDown();
    }
  }

  private void release(Outcome outcome) {
    if (hold == null) {
      return;
    }
    LOG.info("releasing work after {} ms: {}", longestHold.minus(hold.left()).toMillis(), outcome);
    hold = null;
    try {
      client.release(outcome);
    } catch (RuntimeException e) {
      LOG.warn("held work could not be released", e);
    }
  }

  /** A server that is away is routine. Any other failure is logged once. */
  private void report(Exception failure) {
    String state = failure instanceof SQLException sql ? sql.getSQLState() : "";
    boolean away = state == null || state.startsWith("08") || state.startsWith("57");
    String text = String.valueOf(failure.getMessage());
    if (away || closed || text.equals(lastFailure)) {
      LOG.debug("not listening for planned changes: {}", text);
    } else {
      lastFailure = text;
      LOG.warn("not listening for planned changes: {}", text);
    }
  }

  private Duration answerWithin() {
    return hold == null ? ANSWER_WITHIN : shorter(hold.left().plusMillis(1), ANSWER_WITHIN);
  }

  private static Duration shorter(Duration a, Duration b) {
    return a.compareTo(b) < 0 ? a : b;
  }

  private static void limit(Connection connection, Duration within) throws SQLException {
    connection.setNetworkTimeout(Runnable::run, (int) within.toMillis() + 1);
  }

  private static boolean lock(Connection connection, String function, int key) throws SQLException {
    String call = "SELECT pg_catalog." + function + "(" + LOCK_CLASS + ", " + key + ")::text";
    return ask(connection, call).equals("true");
  }

  /** The first value of the result; empty if there is none. */
  private static String ask(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      ResultSet row = statement.execute(sql) ? statement.getResultSet() : null;
      return row != null && row.next() ? row.getString(1) : "";
    }
  }

  private static void abort(Connection connection) {
    try {
      if (connection != null) {
        connection.abort(Runnable::run);
      }
    } catch (SQLException e) {
      LOG.debug("the listener's connection could not be aborted: {}", e.getMessage());
    }
  }
}
