package io.matriarch.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThatCode;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.matriarch.agent.rest.HttpPeerGateway;
import io.matriarch.core.model.Role;
import io.matriarch.core.store.StoreConnection;
import io.matriarch.postgres.InstalledServer;
import io.matriarch.postgres.PostgresNode;
import io.matriarch.postgres.datasource.LeaderDataSource;
import io.matriarch.testkit.host.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@Tag("slow")
class DataSourceTest {
  private static final Duration SOON = Duration.ofMinutes(2);

  private final LoopbackPorts ports = new LoopbackPorts();
  private final ApplicationContextRunner application =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  MatriarchAutoConfiguration.class, LeaderDataSourceAutoConfiguration.class))
          .withPropertyValues(
              "matriarch.store.type=memory",
              "matriarch.datasource.cluster=orders",
              "matriarch.datasource.username=postgres",
              "matriarch.datasource.password=super-secret",
              "matriarch.datasource.properties.ApplicationName=shop",
              "spring.datasource.hikari.maximum-pool-size=2");

  @Test
  void thePoolFollowsThePrimary(@TempDir Path folder) throws IOException {
    assumeThatCode(() -> InstalledServer.find(Path.of("nowhere"))).doesNotThrowAnyException();
    // Another user runs the servers if this process is root.
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    application.run(
        context -> {
          HikariDataSource pool = context.getBean(HikariDataSource.class);
          assertThat(pool.getMaximumPoolSize()).isEqualTo(2);
          StoreConnection store = context.getBean(StoreConnection.class);
          try (PostgresNode second = node(store, folder, "second")) {
            try (PostgresNode first = node(store, folder, "first")) {
              first.start();
              first.awaitRole(Role.PRIMARY, SOON);
              second.start();
              awaitAnswer(pool, "SHOW application_name", "shop");
              awaitAnswer(
                  pool,
                  "SELECT state FROM pg_stat_replication WHERE application_name = 'second'",
                  "streaming");
              second.awaitRole(Role.REPLICA, SOON);
            }
            awaitAnswer(
                pool,
                "SELECT current_setting('data_directory') LIKE '%/second/data' AND NOT pg_is_in_recovery()",
                "t");
          }
        });
  }

  @Test
  void theApplicationEndsWhileThereIsNoLeader() {
    application
        .withPropertyValues("spring.datasource.hikari.connection-timeout=40000")
        .run(
            context -> {
              HikariDataSource pool = context.getBean(HikariDataSource.class);
              Thread.currentThread().interrupt(); // Starts the pool, and does not wait for it.

              assertThatThrownBy(pool::getConnection).isInstanceOf(SQLException.class);
              Thread.interrupted();
              await()
                  .atMost(SOON)
                  .until(
                      () ->
                          Thread.getAllStackTraces().values().stream()
                              .flatMap(Arrays::stream)
                              .anyMatch(frame -> frame.getMethodName().equals("awaitNews")));
              assertThat(CompletableFuture.runAsync(pool::close))
                  .succeedsWithin(Duration.ofSeconds(20));
            });
  }

  @Test
  void aMissingLibraryIsNamed() {
    application
        .withClassLoader(new FilteredClassLoader(LeaderDataSource.class))
        .run(
            context ->
                assertThat(context)
                    .getFailure()
                    .hasStackTraceContaining("add io.matriarch:ha-datasource"));
  }

  private PostgresNode node(StoreConnection store, Path folder, String name) throws IOException {
    return PostgresNode.builder("orders", name)
        .store(store)
        .dataDirectory(Files.createDirectory(folder.resolve(name)).resolve("data"))
        .listen("127.0.0.1", ports.next())
        .superuser("postgres", "super-secret")
        .replication("replicator", "repl-secret")
        .peers(new HttpPeerGateway())
        .apiUrl("http://127.0.0.1:" + ports.next() + "/patroni")
        .build();
  }

  private static void awaitAnswer(DataSource pool, String query, String answer) {
    await(query)
        .atMost(SOON)
        .ignoreExceptionsInstanceOf(SQLException.class)
        .until(
            () -> {
              try (Connection connection = pool.getConnection();
                  Statement statement = connection.createStatement();
                  ResultSet row = statement.executeQuery(query)) {
                return row.next() && answer.equals(row.getString(1));
              }
            });
  }
}
