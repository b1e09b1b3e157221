package io.matriarch.dcs.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.api.LeaderElection;
import io.matriarch.core.api.LeadershipListener;
import io.matriarch.core.api.LeadershipPermit;
import io.matriarch.core.api.RevocationReason;
import io.matriarch.core.api.Stores;
import io.matriarch.core.store.StoreConnection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.curator.test.TestingServer;
import org.junit.jupiter.api.Test;

/** A program that closes its connection before its elections has at no time two leaders. */
class ClosedTooEarlyTest {
  private static final Duration SOON = Duration.ofSeconds(40);

  private final List<String> calls = new CopyOnWriteArrayList<>();

  @Test
  void theLeaderIsToldBeforeTheNextIsElected() throws Exception {
    try (TestingServer server = new TestingServer(true);
        StoreConnection other = connect(server)) {
      StoreConnection early = connect(server);
      try (LeaderElection first = begin(early, "first");
          LeaderElection second = secondTo(first, other)) {

        early.close();

        await("the second leads").atMost(SOON).until(() -> calls.contains("second elected"));

        assertThat(second.permit()).isPresent();
        assertThat(first.permit()).isEmpty();
        assertThat(calls)
            .hasSize(3)
            .startsWith("first elected")
            .element(1)
            .asString()
            .startsWith("first revoked");
      }
    }
  }

  @Test
  void closedInTheRightOrderNoClientThreadIsLeft() throws Exception {
    try (TestingServer server = new TestingServer(true)) {
      FutureTask<List<String>> left =
          new FutureTask<>(
              () -> {
                try (StoreConnection store = connect(server);
                    LeaderElection election = begin(store, "tidy")) {
                  await("it leads").atMost(SOON).until(() -> election.permit().isPresent());
                  assertThat(clientThreads()).anyMatch(name -> name.contains("SendThread"));
                  Thread.currentThread().interrupt();
                }
                assertThat(Thread.interrupted()).isTrue();
                return clientThreads();
              });
      new Thread(new ThreadGroup("tidy"), left).start();
      assertThat(left.get(2 * SOON.toSeconds(), TimeUnit.SECONDS)).isEmpty();
    }
  }

  /** A thread is in the group of the one that made it, which keeps those of other tests out. */
  private static List<String> clientThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> Thread.currentThread().getThreadGroup().equals(thread.getThreadGroup()))
        .map(Thread::getName)
        .filter(name -> name.matches(".*(Send|Event)Thread.*"))
        .toList();
  }

  private LeaderElection secondTo(LeaderElection first, StoreConnection store) {
    await("the first leads").atMost(SOON).until(() -> first.permit().isPresent());
    return begin(store, "second");
  }

  private static StoreConnection connect(TestingServer server) {
    return Stores.connect("zookeeper", Map.of("hosts", server.getConnectString()));
  }

  private LeaderElection begin(StoreConnection store, String name) {
    return LeaderElection.on(store)
        .of("jobs")
        .as(name)
        .ttl(Duration.ofSeconds(10))
        .listener(
            new LeadershipListener() {
              @Override
              public void elected(LeadershipPermit permit) {
                calls.add(name + " elected");
              }

              @Override
              public void revoked(RevocationReason reason) {
                calls.add(name + " revoked " + reason);
              }
            })
        .start();
  }
}
