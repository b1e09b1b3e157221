package io.matriarch.postgres.datasource;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.sql.SQLException;

/** A call of JDBC that can be made again on another object. */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record JdbcCall(Method method, Object[] arguments) {

  /** Blocks and throws as the method does. */
  Object on(Object target) throws SQLException {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw JdbcCall.<SQLException>unchanged(e.getCause());
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Passes any failure on as it is; the proxy's interface has declared it. */
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  private static <E extends Throwable> E unchanged(Throwable failure) throws E {
    throw (E) failure;
  }
}
