package io.matriarch.postgres.datasource;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Ticker;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Connections to replicas that are not too far behind, one after the other. Thread safe. */
final class Readers extends PlainDataSource implements AutoCloseable {
  /** How long replicas that took no connection are passed over. */
  private static final Duration AFTER_FAILURE = Duration.ofSeconds(5);

  private final LeaderDataSource primary;
  private final Watcher watcher;
  private final Connector dialer;
  private final Login role;
  private final Ticker ticker;
  private final long maximumLag;
  private final Fallback fallback;
  private final Map<NodeName, LeaderSockets> tenures = new ConcurrentHashMap<>();
  private final AtomicInteger turn = new AtomicInteger();
  private volatile MonoTime failingUntil = MonoTime.MIN;

  /** When the primary stands in for the replicas. */
  enum Fallback {
    NEVER,
    /** For a connection that has to move: its caller can no longer turn to the other pool. */
    IN_A_MOVE,
    ALWAYS
  }

  Readers(
      LeaderDataSource primary,
      Watcher watcher,
      Connector dialer,
      Login role,
      Ticker ticker,
      long maximumLag,
      Fallback fallback) {
    super(primary.timeout());
    this.primary = primary;
    this.watcher = watcher;
    this.dialer = dialer;
    this.role = role;
    this.ticker = ticker;
    this.maximumLag = maximumLag;
    this.fallback = fallback;
  }

  @Override
  public Connection getConnection() throws SQLException {
    return getConnection(role);
  }

  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    return getConnection(Login.of(user, password));
  }

  private Connection getConnection(Login as) throws SQLException {
    return primary.connection(
        this,
        as,
        (login, attempts, lsn) -> open(login, attempts, lsn, fallback == Fallback.ALWAYS),
        (login, attempts, lsn) -> open(login, attempts, lsn, fallback != Fallback.NEVER));
  }

  private Connector.Link open(Login as, Attempts attempts, long lsn, boolean orPrimary)
      throws SQLException {
    while (true) {
      Watcher.Known known = watcher.known();
      Optional<Connector.Link> connection =
          watcher.isClosed() ? Optional.empty() : connect(known, as, attempts, lsn, orPrimary);
      if (connection.isPresent()) {
        return connection.get();
      }
      if (orPrimary && known.snapshot().isPresent()) {
        return primary.open(as, Connector.Use.standingIn(this::hasReplica), attempts);
      }
      if (attempts.over() || watcher.isClosed()) {
        throw attempts.exception(this.toString(), known.state(), known.since());
      }
      primary.awaitNews(known, attempts);
    }
  }

  /** Whether a replica is near enough and, as far as is known, takes connections. */
  boolean hasReplica() {
    return ticker.now().hasReached(failingUntil) && !candidates(watcher.known()).isEmpty();
  }

  private List<ClusterSnapshot.Replica> candidates(Watcher.Known known) {
    return known.snapshot().map(ClusterSnapshot::replicas).orElse(List.of()).stream()
        .filter(replica -> replica.isWithin(maximumLag))
        .toList();
  }

  /** The replicas of the site take turns among themselves, and so do the others after them. */
  static List<ClusterSnapshot.Replica> inOrder(
      List<ClusterSnapshot.Replica> replicas, Optional<String> site, int turn) {
    List<ClusterSnapshot.Replica> near = new ArrayList<>();
    List<ClusterSnapshot.Replica> far = new ArrayList<>();
    replicas.forEach(one -> (site.isEmpty() || site.equals(one.site()) ? near : far).add(one));
    Collections.rotate(near, -turn);
    Collections.rotate(far, -turn);
    near.addAll(far);
    return near;
  }

  private Optional<Connector.Link> connect(
      Watcher.Known known, Login as, Attempts attempts, long lsn, boolean orPrimary)
      throws SQLException {
    List<ClusterSnapshot.Replica> candidates =
        inOrder(candidates(known), primary.site, turn.getAndIncrement());
    for (int i = 0; i < candidates.size(); i++) {
      ClusterSnapshot.Replica replica = candidates.get(i);
      Duration share = attempts.left().dividedBy(candidates.size() - i + (orPrimary ? 1 : 0));
      OptionalLong position = known.snapshot().get().position();
      try {
        Connector.Link connection =
            dialer.connect(
                tenure(replica),
                as,
                Connector.Use.READING,
                share,
                answer -> refuseUnfit(answer, position, lsn));
        failingUntil = MonoTime.MIN;
        return Optional.of(connection);
      } catch (SQLException e) {
        attempts.failed(replica.server(), e);
      }
    }
    if (!candidates.isEmpty()) {
      failingUntil = ticker.now().plus(AFTER_FAILURE);
    }
    return Optional.empty();
  }

  private void refuseUnfit(Connector.Answer answer, OptionalLong position, long lsn)
      throws SQLException {
    long lag = position.orElse(answer.replayed()) - answer.replayed();
    if (!answer.recovery()) {
      throw new SQLException("it is no replica any more", "08004");
    }
    if (answer.replayed() < lsn) {
      throw new SQLException("it lacks the reader's own writes", "08004");
    }
    if (lag > maximumLag) {
      throw new SQLException("it is " + lag + " bytes behind", "08004");
    }
  }

  private LeaderSockets tenure(ClusterSnapshot.Replica replica) {
    return tenures.compute(
        replica.server().name(),
        (name, known) ->
            known != null
                    && known.ended().isEmpty()
                    && !known.isPromoted()
                    && known.server().equals(replica.server())
                ? known
                : new LeaderSockets(replica.server(), MonoTime.MAX, ticker, watcher::hint));
  }

  /**
   * On the watcher's thread: who fell behind, or is no replica any more, is read from no longer.
   */
  void show(ClusterSnapshot snapshot) {
    if (snapshot.leader().isEmpty()) {
      return; // nobody can tell how far behind anybody is
    }
    tenures.forEach(
        (name, tenure) -> {
          Optional<ClusterSnapshot.Replica> replica =
              snapshot.replicas().stream().filter(r -> r.server().name().equals(name)).findFirst();
          if (snapshot.paused()
              && !snapshot.leader().get().name().equals(name)
              && replica.filter(r -> r.lag().isPresent()).isEmpty()) {
            return; // its agent may be away while the server runs on
          }
          if (primary.movesConnections() && snapshot.leader().get().name().equals(name)) {
            tenure.promote();
          } else if (replica.isEmpty() || tenure.isPromoted()) {
            end(name, tenure, "it is no running replica any more");
          } else if (!replica.get().isWithin(maximumLag)) {
            end(name, tenure, "it is too far behind");
          }
        });
  }

  private void end(NodeName name, LeaderSockets tenure, String reason) {
    tenures.remove(name, tenure);
    tenure.end(reason);
  }

  @Override
  public void close() {
    tenures.forEach((name, tenure) -> end(name, tenure, "the data source has been closed"));
  }

  @Override
  public String toString() {
    return "a replica of %s within %d bytes".formatted(primary.cluster(), maximumLag);
  }
}
