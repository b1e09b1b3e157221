package com.example;

import io.matriarch.core.api.LeaderElection;
import io.matriarch.dcs.jdbc.JdbcStore;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;

/** Bills the open orders once it is elected, in a transaction that no former leader can commit. */
public final class Invoices {
  public static void write(DataSource dataSource) throws SQLException, InterruptedException {
    try (var store = JdbcStore.connect(dataSource);
        var election = LeaderElection.on(store).of("invoices").start()) {
      var permit =
          election
              .awaitLeadership(Duration.ofMinutes(1))
              .orElseThrow(() -> new IllegalStateException(election.why().reason()));
      try (var connection = dataSource.getConnection();
          var bill = connection.prepareStatement("UPDATE orders SET billed = true")) {
        connection.setAutoCommit(false);
        permit.fence(connection);
        bill.executeUpdate();
        connection.commit();
      }
    }
  }
}
