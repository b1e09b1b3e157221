package io.matriarch.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThatCode;
import static org.awaitility.Awaitility.await;

import io.matriarch.agent.rest.HttpPeerGateway;
import io.matriarch.core.api.LeaderElection;
import io.matriarch.core.api.LeadershipPermit;
import io.matriarch.core.api.NotLeadingException;
import io.matriarch.core.api.Stores;
import io.matriarch.core.model.Role;
import io.matriarch.core.store.StoreConnection;
import io.matriarch.postgres.InstalledServer;
import io.matriarch.postgres.PostgresNode;
import io.matriarch.spring.LeaderOnly;
import io.matriarch.spring.autoconfigure.FrameworksTest.Item;
import io.matriarch.testkit.host.LoopbackPorts;
import jakarta.persistence.EntityManagerFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration;
import org.springframework.boot.autoconfigure.jdbc.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.autoconfigure.transaction.TransactionAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Elections in the application's own PostgreSQL, with a plain role and one property. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(OutputCaptureExtension.class)
@ResourceLock(Resources.SYSTEM_ERR)
class FencedJobsTest {
  private static final Duration SOON = Duration.ofMinutes(2);

  private final LoopbackPorts ports = new LoopbackPorts();
  private final int port = ports.next();
  private final String url = "jdbc:postgresql://127.0.0.1:" + port + "/postgres";
  private final StoreConnection store = Stores.connect("memory", Map.of());
  private final JdbcTemplate operator =
      new JdbcTemplate(new DriverManagerDataSource(url, "postgres", "super-secret"));
  private final ApplicationContextRunner service =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  MatriarchAutoConfiguration.class,
                  DataSourceAutoConfiguration.class,
                  DataSourceTransactionManagerAutoConfiguration.class,
                  TransactionAutoConfiguration.class,
                  TaskSchedulingAutoConfiguration.class))
          .withBean(Work.class)
          .withPropertyValues(
              "matriarch.store.type=jdbc",
              "spring.datasource.url=" + url,
              "spring.datasource.username=app",
              "spring.datasource.password=secret");
  private PostgresNode node;

  static class Work {
    @LeaderOnly
    @Transactional
    void inTransaction(Runnable work) {
      work.run();
    }

    @LeaderOnly
    @Transactional(readOnly = true)
    void reading(Runnable work) {
      work.run();
    }

    @LeaderOnly
    void plain(Runnable work) {
      work.run();
    }
  }

  @EnableScheduling
  static class Scheduling {}

  static class Daily {
    private final JdbcTemplate database;
    private final Runnable afterwards;

    Daily(DataSource source, Runnable afterwards) {
      database = new JdbcTemplate(source);
      this.afterwards = afterwards;
    }

    @Scheduled(fixedDelayString = "PT24H")
    @LeaderOnly
    @Transactional
    void add() {
      database.update("INSERT INTO item VALUES (1)");
      afterwards.run();
    }
  }

  @BeforeAll
  void start(@TempDir Path folder) throws Exception {
    assumeThatCode(() -> InstalledServer.find(Path.of("nowhere"))).doesNotThrowAnyException();
    // Another user runs the server if this process is root.
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    node =
        PostgresNode.builder("orders", "only")
            .store(store)
            .dataDirectory(Files.createDirectory(folder.resolve("only")).resolve("data"))
            .listen("127.0.0.1", port)
            .superuser("postgres", "super-secret")
            .replication("replicator", "repl-secret")
            .parameter("fsync", "off")
            .peers(new HttpPeerGateway())
            .apiUrl("http://127.0.0.1:" + ports.next() + "/patroni")
            .build();
    node.start();
    node.awaitRole(Role.PRIMARY, SOON);
    operator.execute("CREATE ROLE app LOGIN PASSWORD 'secret'");
  }

  @BeforeEach
  void emptyDatabase() {
    operator.execute(
        "DROP SCHEMA IF EXISTS app CASCADE; CREATE SCHEMA AUTHORIZATION app CREATE TABLE item (id int)");
  }

  @AfterAll
  void end() {
    Optional.ofNullable(node).ifPresent(PostgresNode::close);
    store.close();
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(SOON).pollInterval(Duration.ofMillis(20)).until(condition);
  }

  private static LeadershipPermit elected(ApplicationContext context) throws InterruptedException {
    return context.getBean(LeaderElection.class).awaitLeadership(SOON).orElseThrow();
  }

  private List<Integer> items() {
    return operator.queryForList("SELECT id FROM app.item", Integer.class);
  }

  private static Runnable insert(ApplicationContext context, int id) {
    return context.getBeanProvider(EntityManagerFactory.class).stream()
        .<Runnable>map(
            jpa ->
                () ->
                    SharedEntityManagerCreator.createSharedEntityManager(jpa).persist(Item.of(id)))
        .findAny()
        .orElse(
            () ->
                new JdbcTemplate(context.getBean(DataSource.class))
                    .update("INSERT INTO item VALUES (?)", id));
  }

  /** The process learns of it only at its next renewal, like one that was frozen. */
  private void takeTheLeaseAway() {
    operator.update("UPDATE app.matriarch_election SET acquisition = 1, holder = 'another'");
  }

  @ParameterizedTest
  @ValueSource(strings = {"jdbc", "jpa", "template", "joined"})
  void aFormerLeaderDoesNotCommit(String kind) {
    ApplicationContextRunner slow = service.withPropertyValues("matriarch.elections.a.ttl=1h");
    (kind.equals("jpa") ? withJpa(slow) : slow)
        .run(
            context -> {
              elected(context);
              transact(context, kind, insert(context, 1));
              Runnable late =
                  () -> {
                    insert(context, 2).run();
                    takeTheLeaseAway();
                  };
              assertThatThrownBy(() -> transact(context, kind, late))
                  .isInstanceOf(NotLeadingException.class);
            });
    assertThat(items()).containsExactly(1);
  }

  private static ApplicationContextRunner withJpa(ApplicationContextRunner service) {
    return service
        .withConfiguration(AutoConfigurations.of(HibernateJpaAutoConfiguration.class))
        .withInitializer(
            context ->
                AutoConfigurationPackages.register(
                    (BeanDefinitionRegistry) context.getBeanFactory(),
                    Item.class.getPackageName()));
  }

  private static void transact(ApplicationContext context, String kind, Runnable work) {
    Work bean = context.getBean(Work.class);
    TransactionTemplate template = context.getBean(TransactionTemplate.class);
    switch (kind) {
      case "template" -> bean.plain(() -> template.executeWithoutResult(status -> work.run()));
      case "joined" -> template.executeWithoutResult(status -> bean.plain(work));
      default -> bean.inTransaction(work);
    }
  }

  @Test
  void theTurnIsNotedInTheJobsTransaction() {
    service
        .withUserConfiguration(Scheduling.class, Daily.class)
        .withBean("nothing", Runnable.class, () -> () -> {})
        .run(context -> until(() -> !items().isEmpty()));
    assertThat(
            operator.queryForList(
                "SELECT key FROM app.matriarch_note n JOIN app.item i ON n.xmin = i.xmin",
                String.class))
        .singleElement()
        .asString()
        .endsWith("Daily.add");
  }

  @Test
  void aTurnWhoseConnectionWasLostIsRunAgainInTheSameTerm() {
    AtomicInteger runs = new AtomicInteger();
    Runnable failover =
        () -> {
          if (runs.incrementAndGet() == 1) {
            endSessions("state = 'idle in transaction'");
          }
        };
    service
        .withPropertyValues("matriarch.elections.a.ttl=1h")
        .withUserConfiguration(Scheduling.class, Daily.class)
        .withBean("failover", Runnable.class, () -> failover)
        .run(context -> until(() -> !items().isEmpty()));
    assertThat(runs).hasValue(2);
    assertThat(items()).containsExactly(1);
  }

  private void endSessions(String condition) {
    String sessions = " FROM pg_stat_activity WHERE usename = 'app' AND " + condition;
    for (int pid : operator.queryForList("SELECT pid" + sessions, Integer.class)) {
      operator.execute("SELECT pg_terminate_backend(" + pid + ")");
      until(() -> operator.queryForList("SELECT 1" + sessions + " AND pid = " + pid).isEmpty());
    }
  }

  @Test
  void anExhaustedPoolDoesNotKeepTheElectionFromANewConnection() {
    service
        .withPropertyValues(
            "spring.datasource.hikari.maximum-pool-size=1", "matriarch.elections.a.ttl=1h")
        .run(
            context -> {
              try (Connection last = context.getBean(DataSource.class).getConnection()) {
                LeadershipPermit permit = elected(context);
                endSessions("true");
                await()
                    .atMost(SOON)
                    .ignoreExceptions()
                    .untilAsserted(() -> permit.note("written", "without the pool"));
                assertThat(last.isClosed()).isFalse();
              }
            });
  }

  @Test
  void aTransactionThatCannotBeFencedIsNamed(CapturedOutput log) {
    service.run(
        context -> {
          elected(context);
          AtomicInteger reads = new AtomicInteger();
          context.getBean(Work.class).reading(reads::incrementAndGet);
          assertThat(reads).hasValue(1);
        });
    assertThat(log).doesNotContain("Work.reading");
    service
        .withPropertyValues("matriarch.store.type=memory", "matriarch.elections.a.ttl=1h")
        .run(context -> write(context));
    service
        .withBean(
            "elsewhere",
            JdbcTransactionManager.class,
            () -> new JdbcTransactionManager(operator.getDataSource()))
        .run(context -> write(context));
    assertThat(log)
        .contains(
            "Work.inTransaction is NOT FENCED",
            "the election is not held in the database",
            "elsewhere does not work on the DataSource of the election");
    assertThat(items()).hasSize(2);
  }

  private static void write(ApplicationContext context) throws InterruptedException {
    elected(context);
    context.getBean(Work.class).inTransaction(insert(context, 1));
  }
}
