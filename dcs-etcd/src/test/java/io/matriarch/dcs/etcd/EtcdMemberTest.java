package io.matriarch.dcs.etcd;

import static io.matriarch.dcs.etcd.Given.call;
import static io.matriarch.dcs.etcd.Given.member;
import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.options.LeaseOption;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

@NeedsEtcd
class EtcdMemberTest {
  private static EtcdServer server;
  private EtcdStore store;
  private String base;

  @BeforeAll
  static void startServer() throws Exception {
    server = EtcdServer.alone();
  }

  @AfterAll
  static void stopServer() throws Exception {
    server.stop();
  }

  @BeforeEach
  void openStore(TestInfo test) {
    String scope = test.getTestMethod().orElseThrow().getName();
    base = "/service/" + scope;
    store = Given.store(scope, "a", List.of(server.address()));
  }

  @AfterEach
  void closeStore() {
    store.close();
  }

  @Test
  void an_unchanged_record_is_not_written_again() throws Exception {
    store.announce(member("a", 1), call());
    store.announce(member("a", 1), call());
    long unchanged = server.key(base + "/members/a").orElseThrow().getVersion();
    store.announce(member("a", 2), call());
    store.announce(member("a", 2), call());
    long changed = server.key(base + "/members/a").orElseThrow().getVersion();

    assertThat(unchanged).isEqualTo(1);
    assertThat(changed).isEqualTo(2);
    assertThat(server.text(base + "/members/a")).contains("\"xlog_location\":2");
  }

  @Test
  void a_changed_ttl_moves_the_record_to_a_new_lease_and_ends_the_old_one() throws Exception {
    store.announce(member("a", 1), call());
    long before = lease();

    store.announce(member("a", 1), call(Duration.ofSeconds(5), Given.TTL.multipliedBy(2)));

    long after = lease();
    assertThat(after).isNotEqualTo(before);
    assertThat(granted(before)).isNotPositive();
    assertThat(granted(after)).isEqualTo(Given.TTL.multipliedBy(2).toSeconds());
  }

  @Test
  void a_time_that_is_no_whole_number_of_seconds_is_rounded_up() throws Exception {
    store.announce(member("a", 1), call(Duration.ofSeconds(5), Duration.ofMillis(2001)));

    assertThat(granted(lease())).isEqualTo(3);
  }

  @Test
  void a_watched_record_that_somebody_changed_is_put_right() throws Exception {
    Semaphore hints = new Semaphore(0);
    store.watch(hints::release);
    assertThat(hints.tryAcquire(1, TimeUnit.MINUTES)).isTrue();
    for (int i = 0; i < 3; i++) {
      store.announce(member("a", 1), Given.lasting());
    }

    server.write(base + "/members/a", "{}");
    server.write(base + "/config", "{}"); // Its hint comes after the change before it.
    assertThat(hints.tryAcquire(1, TimeUnit.MINUTES)).isTrue();
    store.announce(member("a", 1), Given.lasting());

    assertThat(server.text(base + "/members/a")).contains("xlog_location");
  }

  @Test
  void an_interrupted_caller_closes_like_any_other() throws Exception {
    store.announce(member("a", 1), Given.lasting());
    store.acquire(Given.claim("a"), Given.lasting());

    Thread.currentThread().interrupt();
    store.close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(server.exists(base + "/members/a")).isFalse();
    assertThat(server.exists(base + "/leader")).isFalse();
  }

  private long lease() {
    return server.key(base + "/members/a").orElseThrow().getLease();
  }

  private static long granted(long lease) {
    return EtcdServer.answer(
            server.outside().getLeaseClient().timeToLive(lease, LeaseOption.DEFAULT))
        .getGrantedTTL();
  }

  @Test
  void a_keep_alive_is_sent_once() throws Exception {
    store.announce(member("a", 1), Given.lasting());
    long before = keepAlives();
    for (int i = 0; i < 20; i++) {
      store.announce(member("a", 1), Given.lasting());
    }
    assertThat(keepAlives() - before).isEqualTo(20);
  }

  private static long keepAlives() throws Exception {
    try (InputStream metrics =
        URI.create("http://127.0.0.1:" + server.port() + "/metrics").toURL().openStream()) {
      return new String(metrics.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.matches("grpc_server_msg_received_total.*LeaseKeepAlive.*"))
          .mapToLong(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
          .sum();
    }
  }
}
