package io.matriarch.dcs.zookeeper;

import static io.matriarch.core.store.WriteResult.APPLIED;
import static io.matriarch.core.store.WriteResult.CONFLICT;
import static io.matriarch.dcs.zookeeper.Given.claim;
import static io.matriarch.dcs.zookeeper.Given.held;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.store.Expected;
import io.matriarch.core.store.LeaseResult;
import io.matriarch.core.store.LeaseToken;
import io.matriarch.core.store.StoreException;
import io.matriarch.testkit.tck.Link;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A take-over leaves the holder's session alive, and the next key gets the same version. */
class TakeOverTest {
  private static final LeaderBeacon BEACON = LeaderBeacon.EMPTY.withPosition(4711);
  private static final Duration TTL = Duration.ofSeconds(30);

  private static final Duration TICK = Duration.ofSeconds(2);

  private static OneServer server;

  @BeforeAll
  static void startServer() throws Exception {
    server = new OneServer(TICK);
  }

  @AfterAll
  static void stopServer() throws Exception {
    server.stop();
  }

  @ParameterizedTest
  @ValueSource(strings = {"renew", "release", "put", "close", "adopt", "move"})
  void a_write_that_was_prepared_before_a_take_over_misses_the_successor(String late)
      throws Exception {
    ClusterId cluster = new ClusterId("service", late);
    PausingTicker ticker = new PausingTicker();
    try (ZooKeeperConnection paused =
            new ZooKeeperConnection(Given.section(List.of(server.address()), TICK), ticker);
        ZooKeeperStore other = paused.store(new ClusterId("service", late + "-other"));
        ZooKeeperStore restarted = paused.store(cluster);
        ZooKeeperStore b = Given.store(late, "b", List.of(server.address()), TICK)) {
      // Another key keeps the session, so closing has to delete.
      held(other.acquire(claim("a"), call()));
      ZooKeeperStore a = paused.store(cluster);
      LeaseToken token = held(a.acquire(claim("a"), call())).token();
      held(a.renew(token, BEACON.withPosition(1), call()));
      String version = grant(a, token);
      Call longer = Given.call(Duration.ofSeconds(20), TTL.plusSeconds(5));
      if (late.equals("move")) {
        held(a.renew(token, LeaderBeacon.EMPTY, longer));
        a.read(call());
      }
      FutureTask<LeaseToken> successor =
          new FutureTask<>(
              () -> {
                assertThat(b.takeOver(version, "{}", call())).isEqualTo(APPLIED);
                LeaseToken next = held(b.acquire(claim("b"), call())).token();
                grant(b, next);
                return next;
              });
      ticker.meanwhile = successor;

      switch (late) {
        case "renew" ->
            assertThat(a.renew(token, BEACON, call())).isInstanceOf(LeaseResult.Lost.class);
        case "move" ->
            assertThat(a.renew(token, BEACON, longer)).isInstanceOf(LeaseResult.Lost.class);
        case "release" -> assertThat(a.release(token, BEACON, call())).isEqualTo(CONFLICT);
        case "put" ->
            assertThat(a.putPeerLease(token, "{}", new Expected.Version(version), call()))
                .isEqualTo(CONFLICT);
        case "adopt" ->
            assertThat(restarted.acquire(Given.adoption("a"), call()))
                .isInstanceOf(LeaseResult.Refused.class);
        default -> a.close();
      }

      LeaseToken next = successor.get(20, TimeUnit.SECONDS);
      a.close();
      assertThat(b.read(call()).status().position()).isOne();
      assertThat(b.release(next, LeaderBeacon.EMPTY, call())).isEqualTo(APPLIED);
    }
  }

  @Test
  void a_voter_leaves_a_silent_server_long_before_its_session_would() throws Exception {
    try (Link first = new Link(server.port());
        Link second = new Link(server.port());
        ZooKeeperStore a = Given.store("silent", "a", List.of(server.address()), TICK);
        ZooKeeperStore b =
            Given.store("silent", "b", List.of(first.address(), second.address()), TICK)) {
      String version = grant(a, held(a.acquire(claim("a"), call())).token());
      second.cut();
      await().ignoreExceptions().until(() -> b.read(call()).peerLease().isPresent());
      second.heal();
      first.freeze();
      MonoTime begun = Given.TICKER.now();

      assertThat(b.read(call()).leader()).isPresent();
      assertThat(b.takeOver(version, "{}", call())).isEqualTo(APPLIED);
      held(b.acquire(claim("b"), call()));

      assertThat(Given.since(begun)).isLessThan(TTL.dividedBy(4));
    }
  }

  /** With the client's own pauses, 20 connections take 12 s on average. */
  @Test
  void a_voter_connects_again_without_a_random_pause() throws Exception {
    try (Link link = new Link(server.port());
        ZooKeeperStore a = Given.store("again", "a", List.of(server.address()), TICK);
        ZooKeeperStore b = Given.store("again", "b", List.of(link.address()), TICK)) {
      grant(a, held(a.acquire(claim("a"), call())).token());
      b.read(call());
      b.read(call());
      MonoTime begun = Given.TICKER.now();

      for (int i = 0; i < 20; i++) {
        link.cut();
        link.heal();
        assertThat(b.takeOver("none", "{}", call())).isEqualTo(CONFLICT);
      }

      assertThat(Given.since(begun)).isLessThan(Duration.ofSeconds(8));
    }
  }

  /** The look or the deletion never reaches the server. */
  @ParameterizedTest
  @ValueSource(strings = {"stat", "multi"})
  void a_release_that_loses_its_connection_still_frees_the_key(String lost) throws Exception {
    PausingTicker ticker = new PausingTicker();
    try (Link link = new Link(server.port());
        ZooKeeperConnection linked =
            new ZooKeeperConnection(Given.section(List.of(link.address()), TICK), ticker);
        ZooKeeperStore a = linked.store(new ClusterId("service", lost));
        ZooKeeperStore b = Given.store(lost, "b", List.of(server.address()), TICK)) {
      LeaseToken token = held(a.acquire(claim("a"), call())).token();
      Runnable loss =
          () -> {
            link.silence();
            CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS)
                .execute(
                    () -> {
                      link.cut();
                      link.heal();
                    });
          };
      ticker.request = lost;
      ticker.meanwhile = new FutureTask<>(loss, null);

      assertThat(a.release(token, BEACON, call())).isEqualTo(APPLIED);

      held(b.acquire(claim("b"), call()));
      assertThat(b.read(call()).status().position()).isEqualTo(BEACON.position());
    }
  }

  /** A session reads the clock just before it sends; this one pauses there before a request. */
  private static final class PausingTicker implements Ticker {
    volatile String request = "multi";
    volatile Runnable meanwhile = () -> {};

    @Override
    public MonoTime now() {
      if (StackWalker.getInstance()
          .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals(request)))) {
        meanwhile.run();
      }
      return Given.TICKER.now();
    }

    @Override
    public Instant wallClock() {
      return Given.TICKER.wallClock();
    }
  }

  private static String grant(ZooKeeperStore holder, LeaseToken token) throws StoreException {
    assertThat(holder.putPeerLease(token, "{}", Expected.ANY, call())).isEqualTo(APPLIED);
    return holder.read(call()).peerLease().orElseThrow().version();
  }

  private static Call call() {
    return Given.call(Duration.ofSeconds(20), TTL);
  }
}
