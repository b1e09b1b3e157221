package io.matriarch.postgres.datasource;

import io.matriarch.postgres.datasource.Connector.Link;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.SQLClientInfoException;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.postgresql.PGStatement;
import org.postgresql.copy.CopyDual;
import org.postgresql.copy.CopyIn;
import org.postgresql.copy.CopyManager;
import org.postgresql.copy.CopyOperation;
import org.postgresql.copy.CopyOut;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.QueryExecutor;
import org.postgresql.core.TransactionState;
import org.postgresql.fastpath.Fastpath;
import org.postgresql.largeobject.LargeObjectManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection that can change its server between two transactions. The {@link Gate} parks it,
 * which saves its {@link SessionState}. Its next work goes on in the same session if that lives,
 * and otherwise in a new one. Only setters are ever repeated, and only a parked connection moves,
 * so no statement runs twice and no transaction spans two servers. As thread safe as the driver.
 */
final class MovingConnection {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderDataSource.class);
  private static final Duration NO_LIMIT = Duration.ofDays(1);
  private static final Duration ANSWER_WITHIN = Duration.ofSeconds(10);
  private static final String AUTO_COMMIT = "setAutoCommit";

  /** A move reads these from the former session, where a rollback may have undone some. */
  private static final Set<String> NOT_REPEATED =
      Set.of(
          "setSavepoint",
          "setNetworkTimeout",
          "setSchema",
          "setClientInfo",
          "setTransactionIsolation");

  /** Makes the next session. */
  interface Opener {
    /** Blocks for the login timeout at most, or for the limit if that is shorter. */
    Link open(Duration limit) throws SQLException;
  }

  /** How a call is made. */
  private enum Kind {
    /** At once, also while another thread waits for the server. */
    FREE,
    /** Never held: it sends nothing between transactions. Clean-up after a commit is like that. */
    LOCAL,
    /** It may begin a transaction. */
    WORK
  }

  private final Gate gate;
  private final Opener opener;
  private final boolean sendsReadOnly;
  private final ReentrantLock lock = new ReentrantLock();
  private final SessionState.Clues sent = new SessionState.Clues();
  private final Handle root = new Handle(null, null, null);
  private final BaseConnection connection = (BaseConnection) root.proxy(BaseConnection.class);

  /** Handles with work that could not be made again: a batch, a stream to send, a COPY. */
  private final Set<Handle> unfinished = ConcurrentHashMap.newKeySet();

  private volatile Link link;
  private volatile boolean closed;
  private volatile boolean inTransaction;
  private volatile Thread worker;

  // Guarded by the lock. The state is null unless the connection is parked.
  private SessionState parked;
  private boolean staysOnPrimary;
  private LargeObjectManager largeObjects;
  private Object fastpath;

  private MovingConnection(Gate gate, Opener opener, boolean sendsReadOnly) {
    this.gate = gate;
    this.opener = opener;
    this.sendsReadOnly = sendsReadOnly;
  }

  /**
   * @param revision the gate's, from before the first session was made
   * @param sendsReadOnly the driver's {@code readOnlyMode} is {@code always}
   */
  static Connection of(Link first, Gate gate, long revision, Opener opener, boolean sendsReadOnly) {
    MovingConnection made = new MovingConnection(gate, opener, sendsReadOnly);
    made.link = first;
    made.lock.lock();
    try {
      if (gate.add(made, revision) && made.isOnPrimary()) {
        first.tenure().park();
        made.parked = SessionState.FRESH;
      }
    } finally {
      made.unlock();
    }
    return made.connection;
  }

  /** Returns whether the primary may stop as far as this connection goes. */
  boolean park(Gate.Hold hold) {
    if (closed || !isOnPrimary()) {
      return true;
    }
    if (!lock.tryLock()) {
      return false;
    }
    try {
      if (parked != null || link.driver().isClosed()) {
        return true;
      }
      // A session that waits for notifications has the driver's lock, so it cannot be asked.
      if (sent.obstacle().isPresent() ? seemsAtWork() : isAtWork()) {
        return false;
      }
      link.tenure().park();
      parked = save(hold);
      return true;
    } catch (SQLException broken) {
      return true;
    } finally {
      lock.unlock();
    }
  }

  boolean worksForThisThread() {
    return Thread.currentThread().equals(worker) && isOnPrimary() && seemsAtWork();
  }

  /** As of the last call. A Blob, say, can begin a transaction past this class. */
  private boolean seemsAtWork() {
    return inTransaction || !unfinished.isEmpty();
  }

  private boolean isOnPrimary() {
    return !link.replica() || link.tenure().isPromoted();
  }

  private boolean isAtWork() {
    return link.driver().getTransactionState() != TransactionState.IDLE || !unfinished.isEmpty();
  }

  /**
   * @param hold null outside of a planned change
   */
  private SessionState save(Gate.Hold hold) throws SQLException {
    if (sent.obstacle().isPresent()) {
      return SessionState.immovable(sent.obstacle().get());
    }
    BaseConnection driver = link.driver();
    int networkTimeoutMillis = driver.getNetworkTimeout();
    try {
      limit(driver, hold == null ? ANSWER_WITHIN : hold.left());
      return SessionState.of(
          driver,
          sent,
          hold == null ? SessionState.Clues.inFunctions(driver) : hold.functions(driver));
    } catch (SQLException e) {
      return SessionState.immovable("its state could not be read: " + e.getMessage());
    } finally {
      if (!driver.isClosed()) {
        driver.setNetworkTimeout(Runnable::run, networkTimeoutMillis);
      }
    }
  }

  private static void limit(Connection driver, Duration within) throws SQLException {
    driver.setNetworkTimeout(Runnable::run, (int) Math.max(1, within.toMillis()));
  }

  /** Takes the lock, once the gate lets the call pass. */
  private void enter(Kind kind) throws SQLException {
    lock.lock();
    while (kind == Kind.WORK
        && gate.isHolding()
        && lock.getHoldCount() == 1
        && isOnPrimary()
        && !link.driver().isClosed()
        && !isAtWork()
        && !gate.admits()) {
      unlock();
      gate.await();
      lock.lock();
    }
  }

  private void unlock() {
    lock.unlock();
    gate.callEnded();
  }

  /** Before work: leaves the parked state, and a server that is no longer the right one. */
  private void resume(Duration within) throws SQLException {
    boolean promoted = link.tenure().isPromoted();
    boolean leaves = promoted || !staysOnPrimary && link.outdated().getAsBoolean();
    SessionState state = parked;
    parked = null;
    if (state == null && !leaves || link.driver().isClosed() || isAtWork()) {
      return;
    }
    int networkTimeoutMillis = link.driver().getNetworkTimeout();
    state = state == null ? save(null) : state;
    if (!promoted && (!leaves || state.obstacle().isPresent()) && answers(within)) {
      staysOnPrimary |= leaves;
      return;
    }
    Link former = link;
    try {
      if (state.obstacle().isPresent()) {
        throw new SQLException(state.obstacle().get());
      }
      link = open(state, within, networkTimeoutMillis);
      if (closed) {
        link.driver().close();
      }
    } catch (SQLException e) {
      if (!promoted && answers(within)) {
        staysOnPrimary = true;
        return;
      }
      former.driver().close();
      String text =
          "the session on %s has ended and cannot go on elsewhere: %s"
              .formatted(former.tenure().server().name(), e.getMessage());
      LOG.warn("{}", text);
      throw new SQLException(text, "08006", e);
    }
    former.driver().close();
  }

  private boolean answers(Duration within) throws SQLException {
    return link.driver().isValid((int) Math.min(within.toSeconds(), ANSWER_WITHIN.toSeconds()));
  }

  private Link open(SessionState state, Duration within, int networkTimeoutMillis)
      throws SQLException {
    Link next = opener.open(within);
    try {
      limit(next.driver(), ANSWER_WITHIN);
      for (Map.Entry<Object, JdbcCall> setting : root.settings.entrySet()) {
        if (!setting.getKey().equals(AUTO_COMMIT)) {
          setting.getValue().on(next.driver());
        }
      }
      state.restore(next.driver());
      if (root.settings.containsKey(AUTO_COMMIT)) {
        root.settings.get(AUTO_COMMIT).on(next.driver());
      }
      next.driver().setNetworkTimeout(Runnable::run, networkTimeoutMillis);
      return next;
    } catch (SQLException | RuntimeException e) {
      next.driver().close();
      throw e;
    }
  }

  private boolean isValid(int seconds) throws SQLException {
    if (parked != null && seconds >= 0) {
      if (gate.isHolding()) {
        return parked.obstacle().isEmpty() && !link.driver().isClosed();
      }
      try {
        resume(seconds == 0 ? NO_LIMIT : Duration.ofSeconds(seconds));
      } catch (SQLException logged) {
        return false;
      }
    }
    return link.watched().isValid(seconds);
  }

  /** A value that is the same when it is set again, or null if the caller could change it. */
  @SuppressWarnings("JavaUtilDate") // JDBC's dates extend it.
  private static Object[] snapshot(Object[] arguments) {
    Object[] copy = arguments.clone();
    for (int i = 0; i < copy.length; i++) {
      Object value = copy[i];
      if (value instanceof Date date) {
        copy[i] = date.clone();
      } else if (value != null && !isImmutable(value)) {
        return null;
      }
    }
    return copy;
  }

  private static boolean isImmutable(Object value) {
    String home = value.getClass().getPackageName();
    return value instanceof String
        || value instanceof Boolean
        || value instanceof Character
        || value instanceof UUID
        || value instanceof Enum<?>
        || value instanceof Number && (home.equals("java.lang") || home.equals("java.math"))
        || home.equals("java.time");
  }

  /** The connection, or something that it gave out: a statement, its metadata, a COPY. */
  private final class Handle implements InvocationHandler {
    /** The call to the connection that makes it; null for the connection and for a COPY. */
    private final JdbcCall origin;

    private final Map<Object, JdbcCall> settings = new LinkedHashMap<>();
    private volatile Object target;
    private volatile Link madeOn;
    private boolean hasBatch;
    private boolean hasStream;

    Handle(JdbcCall origin, Object target, Link madeOn) {
      this.origin = origin;
      this.target = target;
      this.madeOn = madeOn;
    }

    Object proxy(Class<?>... types) {
      return Proxy.newProxyInstance(BaseConnection.class.getClassLoader(), types, this);
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public Object invoke(Object proxy, Method method, Object[] arguments) throws SQLException {
      JdbcCall call = new JdbcCall(method, arguments);
      String name = method.getName();
      if (name.equals("equals")) {
        return proxy == arguments[0];
      } else if (name.equals("hashCode")) {
        return System.identityHashCode(proxy);
      } else if (name.equals("unwrap") && ((Class<?>) arguments[0]).isInstance(proxy)) {
        return proxy;
      }
      Kind kind = kind(method);
      if (kind == Kind.FREE) {
        return callFreely(call);
      }
      try {
        enter(kind);
        try {
          return callLocked(call, kind);
        } finally {
          worker = Thread.currentThread();
          inTransaction = link.driver().getTransactionState() != TransactionState.IDLE;
          unlock();
        }
      } catch (SQLException e) {
        throw name.equals("setClientInfo") && !(e instanceof SQLClientInfoException)
            ? new SQLClientInfoException(e.getMessage(), e.getSQLState(), Map.of(), e)
            : e;
      }
    }

    private Kind kind(Method method) {
      String name = method.getName();
      return switch (name) {
        case "close", "abort", "isClosed", "cancel", "cancelQuery", "cancelCopy" -> Kind.FREE;
        case "getWarnings", "clearWarnings", "getConnection", "isWrapperFor" -> Kind.FREE;
        case "getAutoCommit", "isReadOnly", "getNotifications", "processNotifies" -> Kind.FREE;
        case "commit", "rollback", "isValid", "getNetworkTimeout", "setNetworkTimeout" ->
            Kind.LOCAL;
        case AUTO_COMMIT, "setReadOnly" -> sendsReadOnly ? Kind.WORK : Kind.LOCAL;
        case "getMetaData", "getParameterMetaData", "addBatch", "setClientInfo", "unwrap" ->
            Kind.WORK;
        default -> {
          boolean mayUseServer =
              target instanceof Statement
                  ? name.startsWith("execute") || isParameter(method)
                  : List.of(method.getExceptionTypes()).contains(SQLException.class);
          if (mayUseServer) {
            yield Kind.WORK;
          }
          yield Stream.of("set", "add", "clear", "close").anyMatch(name::startsWith)
              ? Kind.LOCAL
              : Kind.FREE;
        }
      };
    }

    private static boolean isParameter(Method method) {
      Class<?> owner = method.getDeclaringClass();
      return (owner == PreparedStatement.class || owner == CallableStatement.class)
          && (method.getName().startsWith("set") || method.getName().startsWith("register"));
    }

    private Object callFreely(JdbcCall call) throws SQLException {
      String name = call.method().getName();
      boolean closes = name.equals("close") || name.equals("abort");
      if (name.equals("getNotifications") || name.equals("processNotifies")) {
        sent.pin("it waits for notifications");
      } else if (name.startsWith("getReplication")) {
        sent.pin("it is used for replication");
      }
      closed |= closes && target == null;
      try {
        return wrap(call.on(current(false)), call);
      } finally {
        if (closes && target == null) {
          gate.remove(MovingConnection.this);
        } else if ((closes || name.equals("cancelCopy")) && unfinished.remove(this)) {
          gate.callEnded();
        }
      }
    }

    @SuppressWarnings("deprecation") // The driver's large objects still need Fastpath.
    private Object callLocked(JdbcCall call, Kind kind) throws SQLException {
      String name = call.method().getName();
      Object[] arguments = call.arguments();
      if (kind == Kind.WORK) {
        resumeFor(name);
      }
      if ((name.startsWith("exec") || name.startsWith("prepare") || name.equals("addBatch"))
          && arguments != null
          && arguments[0] instanceof String sql) {
        sent.read(sql);
      }
      return switch (target == null || name.equals("unwrap") ? name : "") {
        case "isValid" -> isValid((Integer) arguments[0]);
        case "getCopyAPI" -> new CopyManager(connection);
        case "getFastpathAPI" -> {
          fastpath = fastpath == null ? new Fastpath(connection) : fastpath;
          yield fastpath;
        }
        case "getLargeObjectAPI" -> {
          largeObjects = largeObjects == null ? new LargeObjectManager(connection) : largeObjects;
          yield largeObjects;
        }
        case "unwrap" -> {
          Object own = call.on(current(true));
          sent.pin("it was unwrapped to " + own.getClass().getName());
          yield own;
        }
        default -> callAndRemember(call, kind);
      };
    }

    private void resumeFor(String method) throws SQLException {
      try {
        resume(NO_LIMIT);
      } catch (SQLException e) {
        // A setter of the connection may be a pool's clean-up after a commit.
        if (target != null || !method.startsWith("set")) {
          e.addSuppressed(new Failovers.Note(Failovers.Outcome.LOST));
        }
        throw e;
      }
    }

    private Object callAndRemember(JdbcCall call, Kind kind) throws SQLException {
      String name = call.method().getName();
      try {
        Object result = call.on(current(kind == Kind.WORK));
        remember(call);
        return wrap(result, call);
      } finally {
        hasBatch &= !name.endsWith("Batch") || name.equals("addBatch");
        hasStream &= !name.startsWith("execute") && !name.equals("clearParameters");
        if (hasBatch || hasStream || target instanceof CopyOperation copy && copy.isActive()) {
          unfinished.add(this);
        } else {
          unfinished.remove(this);
        }
      }
    }

    private void remember(JdbcCall call) {
      String name = call.method().getName();
      Object[] arguments = call.arguments();
      if (isParameter(call.method())) {
        Object key = name.startsWith("set") ? arguments[0] : "out " + arguments[0];
        Object[] copy = snapshot(arguments);
        if (copy == null) {
          settings.remove(key); // After a move the driver reports this parameter as missing.
          hasStream = true;
        } else {
          settings.put(key, new JdbcCall(call.method(), copy));
        }
      } else if (name.equals("addBatch")) {
        hasBatch = true;
      } else if (name.equals("clearParameters")) {
        settings.keySet().removeIf(Integer.class::isInstance);
      } else if (name.equals("addDataType") || name.startsWith("addBinary")) {
        settings.put(name + " " + arguments[0], call);
      } else if (name.startsWith("set") && !NOT_REPEATED.contains(name)
          || name.equals("closeOnCompletion")) {
        settings.put(name, call);
      }
    }

    /** A statement is made again only for new work, since the former one has the last results. */
    @SuppressWarnings("ReferenceEquality")
    private Object current(boolean forWork) throws SQLException {
      Link now = link;
      if (target == null) {
        return now.watched();
      }
      if (madeOn != now
          && origin != null
          && (!(target instanceof Statement former) || forWork && !former.isClosed())) {
        Object next = origin.on(now.watched());
        for (JdbcCall setting : settings.values()) {
          setting.on(next);
        }
        target = next;
        madeOn = now;
      }
      return target;
    }

    private Object wrap(Object result, JdbcCall call) {
      Class<?> type = call.method().getReturnType();
      if (type == Connection.class) {
        return connection;
      } else if (Statement.class.isAssignableFrom(type)) {
        return new Handle(call, result, link).proxy(type, PGStatement.class);
      } else if (type == DatabaseMetaData.class || type == QueryExecutor.class) {
        return new Handle(call, result, link).proxy(type);
      } else if (type == CopyOperation.class && result != null) {
        Handle copy = new Handle(null, result, link);
        unfinished.add(copy);
        Class<?>[] kinds = {CopyDual.class, CopyIn.class, CopyOut.class, CopyOperation.class};
        return copy.proxy(Arrays.stream(kinds).filter(k -> k.isInstance(result)).findFirst().get());
      }
      return result;
    }
  }
}
