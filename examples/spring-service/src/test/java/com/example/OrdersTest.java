package com.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.junit.PostgresCluster;
import io.matriarch.postgres.datasource.Failovers;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.jdbc.test.autoconfigure.JdbcTest;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Lazy;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.context.NestedTestConfiguration;
import org.springframework.test.context.jdbc.Sql;

@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.NONE)
@Sql(statements = "DROP TABLE IF EXISTS orders; CREATE TABLE orders (id bigint PRIMARY KEY)")
class OrdersTest {
  @RegisterExtension static PostgresCluster cluster = PostgresCluster.create();

  @Test
  void anOrderSurvivesACrash() {
    orders.place(1);
    cluster.crashPrimary();
    assertThat(orders.all()).contains(1L);
  }

  @Test
  void aSwitchoverGoesUnnoticed() {
    placeOrdersDuring(cluster::switchover);

    assertThat(failures).isEmpty();
    assertThat(orders.all()).containsAll(placed);
  }

  @Test
  void aCrashLosesNoOrderThatWasConfirmed() {
    placeOrdersDuring(cluster::crashPrimary);

    assertThat(failures).noneMatch(e -> Failovers.outcome(e) == Failovers.Outcome.UNRELATED);
    assertThat(orders.all()).containsAll(placed);
  }

  @Nested
  @NestedTestConfiguration(NestedTestConfiguration.EnclosingConfiguration.OVERRIDE)
  @JdbcTest
  class InASlice {
    @Test
    void theClusterIsThere(@Autowired JdbcTemplate jdbc) {
      assertThat(jdbc.queryForObject("SELECT pg_is_in_recovery()", Boolean.class)).isFalse();
    }
  }

  // Spring 7 fills this field from the nested slice too, which has no such bean.
  @Autowired @Lazy private Orders orders;

  private final Queue<Long> placed = new ConcurrentLinkedQueue<>();
  private final Queue<RuntimeException> failures = new ConcurrentLinkedQueue<>();

  /** A customer places orders before, during and after the event. */
  private void placeOrdersDuring(Runnable event) {
    AtomicBoolean enough = new AtomicBoolean();
    CompletableFuture<Void> customer =
        CompletableFuture.runAsync(
            () -> {
              for (long id = 1; !enough.get(); id++) {
                try {
                  orders.place(id);
                  placed.add(id);
                } catch (RuntimeException e) {
                  failures.add(e);
                }
              }
            });
    try {
      awaitMoreOrders();
      event.run();
      awaitMoreOrders();
    } finally {
      enough.set(true);
      customer.join();
    }
  }

  private void awaitMoreOrders() {
    int before = placed.size();
    await().atMost(Duration.ofMinutes(1)).until(() -> placed.size() > before + 20);
  }
}
