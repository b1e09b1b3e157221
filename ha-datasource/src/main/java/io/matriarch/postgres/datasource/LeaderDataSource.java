package io.matriarch.postgres.datasource;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.model.Ticker;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;

/**
 * Connections to whichever server is the cluster's primary. Each belongs to one leader's term: it
 * was made to a server that is not in recovery and has the newest history, and it ends when another
 * leads, when nobody does, or when nothing has been known of that for too long ({@link OnUnknown}).
 * Nothing is sent on it afterwards, and no answer that arrives afterwards is passed on: no write is
 * acknowledged to this program by a server that it knows, or should know, to have been replaced.
 *
 * <p>How soon that is: a leader key that vanishes or changes is seen when the store's watch tells,
 * within milliseconds, and before anybody else is elected. While the program reaches no store, and
 * wherever it asks the members instead, it learns later; see {@link
 * LeaderDataSourceBuilder#silence}.
 *
 * <p>While the cluster is paused nobody is elected, so connections outlast the leader's agent and
 * its key. They end when another member leads, runs as primary or is named in a failover, and when
 * the pause ends without a leader.
 *
 * <p>A leader on a lower timeline than one seen before is refused until the cluster's ttl has
 * passed since the higher one was first seen (30 s without a store). After that it is no former
 * primary with a rest of its lease: the cluster was restored, and is followed with a warning in the
 * log.
 *
 * <p>A planned change of the primary causes no error: a switchover, a restart, or an agent that
 * stops. The data source has one more connection, on which it {@linkplain PlannedChangeListener
 * listens} for the announcement. Running transactions end, new ones are {@linkplain
 * LeaderDataSourceBuilder#longestHold held}, and each connection goes on in a new session at the
 * next primary. No statement of the program's is ever sent twice. A transaction or a batch that
 * outlasts the cluster's {@code primary_drain_timeout} fails. That includes one that waits for a
 * second connection while held threads have emptied the pool.
 *
 * <p>Between two borrowings from a pool, a connection always goes on. The new session gets the
 * pool's set-up and the settings that can be read; temporary objects and locks of earlier borrowers
 * end, as when the pool replaces a connection. The data source recognises the borrowings of
 * HikariCP, and of a pool that calls {@code beginRequest} and {@code endRequest} and runs no SQL
 * before. Any other pool has to validate a connection before it lends it, and its connections count
 * as held by all their borrowers. What a wrapper below HikariCP sends on a new connection is part
 * of the set-up; with a transaction, a batch or a COPY in it, the connection counts as held too. A
 * transaction that only HikariCP or a setter has begun is committed, so that idle connections delay
 * no change.
 *
 * <p>A connection that somebody holds keeps its statements, what JDBC has set, and the settings and
 * role from {@code SET} and {@code set_config}. It fails as {@linkplain Failovers.Outcome#LOST
 * lost}, and names the reason, if the holder may have more than that:
 *
 * <ul>
 *   <li>temporary objects, a session's advisory lock, {@code LISTEN}, a cursor {@code WITH HOLD},
 *       {@code PREPARE}, {@code LOAD} or a seed;
 *   <li>rows in an unlogged table, if its statements can reach that table, also through functions,
 *       triggers and views. Dynamic SQL can reach every table;
 *   <li>a custom setting whose name is computed by its statements, or by a function that they call
 *       directly. So counts a function that has both dynamic SQL and a {@code SET} or {@code
 *       set_config}, and a volatile one in a language other than SQL and PL/pgSQL, except those for
 *       UUIDs and pgcrypto's;
 *   <li>the driver's own connection, from {@code unwrap} to a class instead of an interface.
 * </ul>
 *
 * <p>No catalog lists custom settings. One moves if its name is spelled out: where the connection's
 * SQL or the pool's set-up sets it, or where a function, view, policy, default or constraint that
 * is at least 10 s old sets it. If code that the connection can reach computes a name or runs
 * dynamic SQL, the settings that such objects read by name move too, unless they have the server's
 * own value. Others may stay behind, and a later statement that may read one of them fails: as
 * lost, or under a {@link RoutingDataSource} with state 55000. Casts and event triggers are not
 * followed, nor is a {@code SET} that dynamic SQL takes from a parameter or a table.
 *
 * <p>After a move {@code currval} fails, and so does a statement that is run again without setting
 * its stream, array or other mutable parameter again. SQL that is sent through the driver's {@code
 * ResultSet.getStatement} is not seen: a program that makes custom settings or fills unlogged
 * tables that way has to switch moving off.
 *
 * <p>A query timeout or a cancel that meets a commit ends the wait for a synchronous standby, and
 * PostgreSQL reports success. The call then fails here, with state 08007 and the outcome {@link
 * Failovers.Outcome#UNKNOWN}. A cancel from another session is seen unless {@code
 * client_min_messages} hides warnings.
 *
 * <p>It is not a pool: {@link #getConnection} connects. A pool such as HikariCP goes on top, given
 * this as its {@code dataSource}; connections that have ended in it fail its validation, and are
 * replaced.
 *
 * <p>Thread safe. {@link #getConnection} blocks for the login timeout at most, and fails with
 * {@link SQLTransientConnectionException}, whose message says who leads, since when, and what was
 * tried.
 */
public final class LeaderDataSource extends PlainDataSource implements AutoCloseable {
  private static final Duration DEFAULT_TTL = ClusterConfig.DEFAULT.timing().ttl();

  final Optional<String> site;
  private final String cluster;
  private final Watcher watcher;
  private final Connector dialer;
  private final Login role;
  private final Ticker ticker;
  private final NewestPrimary newest;
  private final List<Readers> readers = new CopyOnWriteArrayList<>();
  private final boolean passwordChanges;
  private final Gate gate;
  private final Optional<Announcements> announcements;

  /** Makes a session that sees all up to the LSN. */
  interface Opener {
    Connector.Link open(Login as, Attempts attempts, long lsn) throws SQLException;
  }

  LeaderDataSource(LeaderDataSourceBuilder builder, LeaderSource source) {
    super(builder.loginTimeout);
    cluster = source.toString();
    ticker = builder.ticker;
    this.site = builder.site;
    newest = new NewestPrimary(ticker);
    role = builder.role();
    dialer = new Connector(builder.database, builder.properties);
    watcher = new Watcher(source, ticker, builder.every, builder.silence, builder.onUnknown);
    watcher.tell(snapshot -> readers.forEach(reader -> reader.show(snapshot)));
    passwordChanges = builder.hasPasswordSupplier();
    gate = new Gate(ticker, builder.longestHold);
    announcements =
        gate.moves()
            ? Optional.of(new Announcements(watcher, gate, this::connect))
            : Optional.empty();
    watcher.start();
  }

  /**
   * Begins to describe a data source.
   *
   * @return a builder, to be used once
   */
  public static LeaderDataSourceBuilder builder() {
    return new LeaderDataSourceBuilder();
  }

  /**
   * Read-only connections to replicas, one replica after the other. To be asked for once, and kept.
   *
   * <p>The lag is measured before each transaction, over one more connection to each server. A
   * running transaction finishes where it is. Before the next one, a connection leaves a replica
   * that is too far behind, or fails as {@linkplain Failovers.Outcome#LOST lost} if it cannot move.
   * A server that falls silent delays readers once, by up to 4 s.
   *
   * @param maximumLag bytes of WAL that the primary has written and the replica has not replayed. A
   *     measurement of at most half of this is used for 100 ms. While the primary cannot be asked,
   *     its last known position counts
   * @return a data source that ends with this one
   */
  public DataSource replicas(long maximumLag) {
    return readers(maximumLag, Readers.Fallback.NEVER);
  }

  /**
   * The same, with read-only connections to the primary while no replica will do. Once one will,
   * these move there before their next transaction. Until then, and if they cannot move, they fail
   * {@code isValid} but go on working, so a pool replaces them when it next checks them.
   *
   * @param maximumLag as for {@link #replicas}
   * @return a data source that ends with this one
   */
  public DataSource replicasOrPrimary(long maximumLag) {
    return readers(maximumLag, Readers.Fallback.ALWAYS);
  }

  /**
   * One data source for writers and readers, with a pool for the primary and one for the replicas.
   * Does not block, unless making a pool does.
   *
   * @param maximumLag as for {@link #replicas}
   * @param pool puts a pool on a data source: first on this one, then on that of the replicas. The
   *     second pool's timeout is how long a reader waits before it turns to the primary
   * @return a data source whose {@code close} closes this one and the pools
   */
  public RoutingDataSource routing(long maximumLag, UnaryOperator<DataSource> pool) {
    return new RoutingDataSource(this, readers(maximumLag, Readers.Fallback.IN_A_MOVE), pool);
  }

  private Readers readers(long maximumLag, Readers.Fallback fallback) {
    Readers added = new Readers(this, watcher, dialer, role, ticker, maximumLag, fallback);
    readers.add(added);
    return added;
  }

  @Override
  public Connection getConnection() throws SQLException {
    return connection(this, role, this::write, this::write);
  }

  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    return connection(this, Login.of(user, password), this::write, this::write);
  }

  private Connector.Link write(Login as, Attempts attempts, long lsn) throws SQLException {
    return open(as, Connector.Use.WRITING, attempts);
  }

  /**
   * @param owner whose login timeout applies
   * @param next makes the sessions to which the connection moves
   */
  Connection connection(PlainDataSource owner, Login as, Opener first, Opener next)
      throws SQLException {
    long revision = gate.revision();
    Connector.Link link = first.open(as, new Attempts(ticker, owner.timeout()), 0);
    Login later = renewable(as);
    return MovingConnection.of(
        link,
        gate,
        revision,
        (limit, lsn) ->
            next.open(
                later, new Attempts(ticker, Collections.min(List.of(limit, owner.timeout()))), lsn),
        dialer.sendsReadOnly());
  }

  /** A pool passes the password of the moment, which may have changed by the next session. */
  Login renewable(Login as) {
    return passwordChanges && Objects.equals(as.user(), role.user()) ? role : as;
  }

  boolean movesConnections() {
    return gate.moves();
  }

  Connector.Link open(Login as, Connector.Use use, Attempts attempts) throws SQLException {
    while (true) {
      Watcher.Known known = watcher.known();
      Optional<LeaderSockets> leader = known.tenure().filter(tenure -> tenure.ended().isEmpty());
      if (leader.isPresent() && !watcher.isClosed()) {
        try {
          Connector.Link link = connect(leader.get(), as, use, attempts.left());
          announcements.ifPresent(listener -> listener.listenAs(renewable(as), attempts.left()));
          return link;
        } catch (SQLException e) {
          attempts.failed(leader.get().server(), e);
          watcher.doubt();
        }
      }
      if (attempts.over() || watcher.isClosed()) {
        throw attempts.exception("the primary of " + cluster, known.state(), known.since());
      }
      awaitNews(known, attempts);
    }
  }

  private Connector.Link connect(LeaderSockets leader, Login as, Connector.Use use, Duration within)
      throws SQLException {
    Duration ttl = watcher.known().snapshot().flatMap(ClusterSnapshot::ttl).orElse(DEFAULT_TTL);
    return dialer.connect(leader, as, use, within, answer -> newest.refuseOlder(answer, ttl));
  }

  void awaitNews(Watcher.Known known, Attempts attempts) throws SQLException {
    try {
      watcher.awaitNews(known.revision(), attempts.pause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SQLTransientConnectionException("interrupted while waiting for " + cluster, e);
    }
  }

  String cluster() {
    return cluster;
  }

  /** Ends all connections that were given out, and the watch, in bounded time. Idempotent. */
  @Override
  public void close() {
    watcher.close();
    readers.forEach(Readers::close);
    announcements.ifPresent(Announcements::close);
  }

  /** {@return cluster and user, nothing else} */
  @Override
  public String toString() {
    return "LeaderDataSource[cluster=" + cluster + ", user=" + role.user() + "]";
  }
}
