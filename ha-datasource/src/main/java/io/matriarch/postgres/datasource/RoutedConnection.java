package io.matriarch.postgres.datasource;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;

/**
 * A connection of a {@link RoutingDataSource}. It chooses its pool in {@code setReadOnly}, which
 * the driver refuses within a transaction, and moves there before its next statement. So a reader
 * that is only reset and closed never needs the primary. For one thread at a time.
 */
final class RoutedConnection implements InvocationHandler {
  private static final String AUTO_COMMIT = "setAutoCommit";

  private final DataSource primaryPool;
  private final DataSource replicaPool;
  private final BooleanSupplier replicaWillDo;
  private final Map<String, JdbcCall> settings = new LinkedHashMap<>();
  private volatile Connection borrowed;
  private volatile boolean closed;
  private SQLException noConnection;
  private boolean onReplica;
  private boolean wantsReplica;
  private boolean usedPrimary;
  private boolean serializable;

  private RoutedConnection(
      DataSource primaryPool, DataSource replicaPool, BooleanSupplier replicaWillDo) {
    this.primaryPool = primaryPool;
    this.replicaPool = replicaPool;
    this.replicaWillDo = replicaWillDo;
  }

  static Connection of(
      DataSource primaryPool, DataSource replicaPool, BooleanSupplier replicaWillDo) {
    return (Connection)
        Proxy.newProxyInstance(
            RoutedConnection.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            new RoutedConnection(primaryPool, replicaPool, replicaWillDo));
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    JdbcCall call = new JdbcCall(method, arguments);
    Connection now = borrowed;
    return switch (method.getName()) {
      case "equals" -> proxy == arguments[0];
      case "hashCode" -> System.identityHashCode(proxy);
      case "toString" -> "RoutedConnection[" + now + "]";
      case "isClosed" -> closed || now != null && now.isClosed();
      case "isValid" -> !closed && (Boolean) pass(call);
      case "close", "abort" -> {
        closed = true;
        yield now == null ? null : call.on(now);
      }
      case "setReadOnly" -> {
        boolean replica =
            (Boolean) arguments[0] && !usedPrimary && !serializable && replicaWillDo.getAsBoolean();
        if (now == null) {
          wantsReplica = replica;
        }
        pass(call);
        if (now != null) {
          wantsReplica = replica;
        }
        yield null;
      }
      case "setTransactionIsolation" -> {
        pass(call);
        // A hot standby refuses serializable transactions.
        serializable = (Integer) arguments[0] == Connection.TRANSACTION_SERIALIZABLE;
        wantsReplica &= !serializable;
        yield null;
      }
      default -> pass(call);
    };
  }

  private Object pass(JdbcCall call) throws Throwable {
    if (noConnection != null) { // Or each call of a framework's clean-up would wait for the pool.
      throw new SQLException(noConnection.getMessage(), noConnection.getSQLState(), noConnection);
    }
    if (closed) {
      throw new SQLException("the connection has been closed", "08003");
    }
    String name = call.method().getName();
    boolean works = isWork(name);
    if (borrowed == null || works && wantsReplica != onReplica) {
      move();
    }
    usedPrimary |= works && !onReplica;
    Object result = call.on(borrowed);
    if (!works && name.startsWith("set")) {
      settings.put(name.equals("setClientInfo") ? name + call.arguments()[0] : name, call);
    }
    return result;
  }

  /** Whether the call gives out something that belongs to the session. */
  private static boolean isWork(String method) {
    return method.startsWith("create")
        || method.startsWith("prepare")
        || method.equals("setSavepoint")
        || method.equals("getMetaData")
        || method.equals("unwrap");
  }

  private void move() throws Throwable {
    Connection former = borrowed;
    borrowed = null;
    if (former != null) {
      former.close(); // First: threads that hold one and wait for another could block each other.
    }
    Connection next = borrow();
    try {
      for (Map.Entry<String, JdbcCall> setting : settings.entrySet()) {
        if (!setting.getKey().equals(AUTO_COMMIT)) {
          setting.getValue().on(next);
        }
      }
      // Last, or setSchema would begin a transaction, in which other settings are refused.
      if (settings.containsKey(AUTO_COMMIT)) {
        settings.get(AUTO_COMMIT).on(next);
      }
      borrowed = next;
    } finally {
      if (borrowed == null) {
        next.close();
      }
    }
    onReplica = wantsReplica;
  }

  private Connection borrow() throws SQLException {
    if (wantsReplica) {
      try {
        return replicaPool.getConnection();
      } catch (SQLTransientConnectionException noReplica) {
        wantsReplica = false;
      }
    }
    try {
      return primaryPool.getConnection();
    } catch (SQLException e) {
      noConnection = e;
      closed = true;
      throw e;
    }
  }
}
