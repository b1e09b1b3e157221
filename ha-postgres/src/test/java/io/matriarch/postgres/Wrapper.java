package io.matriarch.postgres;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Prepares each connection that a data source gives out, as applications do for their tenants. */
interface Wrapper {
  void prepare(Connection connection) throws SQLException;

  static DataSource around(DataSource source, Wrapper wrapper) {
    return (DataSource)
        Proxy.newProxyInstance(
            Wrapper.class.getClassLoader(),
            new Class<?>[] {DataSource.class, AutoCloseable.class},
            (proxy, method, arguments) -> {
              try {
                Object result = method.invoke(source, arguments);
                if (result instanceof Connection connection) {
                  wrapper.prepare(connection);
                }
                return result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }
}
