package com.example;

import io.matriarch.postgres.datasource.LeaderDataSource;
import java.sql.Connection;
import java.sql.PreparedStatement;

/** Writes one order to whichever server is the primary of the cluster. */
public final class Orders {
  public static void main(String[] arguments) throws Exception {
    try (var primary =
            LeaderDataSource.builder()
                .members(arguments[0].split(","))
                .property("sslmode", "verify-full")
                .property("sslrootcert", "ca.crt")
                .user("app", arguments[1])
                .build();
        Connection connection = primary.getConnection();
        PreparedStatement order = connection.prepareStatement("INSERT INTO orders VALUES (?)")) {
      order.setInt(1, 42);
      order.executeUpdate();
    }
  }
}
