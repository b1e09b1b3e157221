package io.matriarch.dcs.consul;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.matriarch.core.api.Stores;
import io.matriarch.core.api.SystemTicker;
import io.matriarch.core.config.Json;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.store.ClusterStore;
import io.matriarch.core.store.LeaseClaim;
import io.matriarch.core.store.LeaseResult;
import io.matriarch.core.store.LeaseToken;
import io.matriarch.core.store.StoreConnection;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreSettings;
import io.matriarch.core.wire.MemberCodec;
import io.matriarch.testkit.host.LoopbackPorts;
import io.matriarch.testkit.server.ConsulServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server as in production: ACLs, client certificates, and Consul's own shortest session. */
class SecuredConsulTest {
  private static final Ticker TICKER = new SystemTicker();
  private static final NodeName NODE = NodeName.of("nöde 1?");
  private static final int HTTPS_PORT = new LoopbackPorts().next();

  @TempDir private static Path directory;
  private static ConsulServer server;

  @BeforeAll
  static void start() throws Exception {
    assumeTrue(ConsulServer.program().isPresent(), "no consul found; ./verify fetches it");
    for (String what : List.of("ca create", "cert create -server", "cert create -client")) {
      List<String> command =
          new ArrayList<>(List.of(ConsulServer.program().get().toString(), "tls"));
      command.addAll(List.of(what.split(" ")));
      assertThat(new ProcessBuilder(command).directory(directory.toFile()).start().waitFor())
          .isZero();
    }
    server = new ConsulServer(directory);
    Map<String, Object> ports =
        new HashMap<>(Json.asObject(server.config.get("ports")).orElseThrow());
    ports.put("https", HTTPS_PORT);
    server.config.putAll(
        Map.of(
            "ports",
            ports,
            "session_ttl_min",
            "10s",
            "limits",
            Map.of("http_max_conns_per_client", 30),
            "verify_incoming_https",
            true,
            "ca_file",
            pem("consul-agent-ca"),
            "cert_file",
            pem("dc1-server-consul-0"),
            "key_file",
            pem("dc1-server-consul-0-key"),
            "acl",
            Map.of(
                "enabled",
                true,
                "default_policy",
                "deny",
                "tokens",
                Map.of("master", server.adminToken))));
    server.start();
  }

  @AfterAll
  static void stop() {
    if (server != null) {
      server.close();
    }
  }

  @Test
  void aMemberLeadsAndIsRegisteredWithItsRole() throws Exception {
    try (ClusterStore store =
        open(Map.of("register_service", true, "service_tags", List.of("zone-a")))) {
      LeaseResult lease = store.acquire(new LeaseClaim(NODE, Optional.empty(), false), call());
      assertThat(((LeaseResult.Held) lease).guarantee()).hasSeconds(5);
      store.announce(member("replica"), call());
      assertThat(services())
          .contains("\"Service\":\"my-shopu0038\",\"Tags\":[\"zone-a\",\"replica\"]");
      store.announce(member("primary"), call());
      assertThat(services()).contains("[\"zone-a\",\"primary\",\"master\"]");
      assertThat(store.read(call()).members()).containsOnlyKeys(NODE);
      assertThat(store.servers(call()).count()).isOne();
    }
    assertThat(services()).isEqualTo("{}");
  }

  @Test
  void whatTheServerRefusesIsToldWithoutTheToken() {
    assertRefused("token", "wrong-secret", "consul.token needs write access");
    assertRefused("token", "", "consul.token needs write access");
    assertRefused("dc", "elsewhere", "No path to datacenter");
    assertRefused("cacert", "", "check cacert");
    assertRefused("cert", "", "Consul at https://");
    assertRefused("key", pem("missing"), "consul.key: '");
    assertRefused("consistency", "strong", "consul.consistency: 'strong' is not known");
    assertRefused("url", "ftp://wrong-secret", "consul.url: is not an address");
  }

  @Test
  void withoutVerifyTheAuthorityIsNotRead() throws Exception {
    try (ClusterStore store = open(Map.of("verify", false, "cacert", pem("missing")))) {
      assertThat(store.read(call()).failover()).isEmpty();
    }
  }

  @Test
  void aReloadBringsTheNewTokenAndCertificateAndKeepsTheLease() throws Exception {
    Map<String, Object> strange = new HashMap<>(Map.of("token", "wrong-secret"));
    strange.putAll(Map.of("cert", "", "key", ""));
    try (ClusterStore store = open(strange)) {
      assertThatThrownBy(() -> store.read(call())).isInstanceOf(StoreException.class);

      assertThat(store.reloadCredentials(section(Map.of()))).contains("token", "cert");
      LeaseToken token = lead(store);
      store.reloadCredentials(section(Map.of()));
      assertThatThrownBy(
              () -> store.reloadCredentials(section(Map.of("token", "other", "key", pem("none")))))
          .hasMessageContaining("consul.key");

      assertThat(store.renew(token, LeaderBeacon.EMPTY, call()))
          .isInstanceOf(LeaseResult.Held.class);
    }
  }

  @Test
  void moreClustersAreWatchedThanTheServerAllowsConnections() throws Exception {
    try (StoreConnection connection = Stores.connect("consul", section(Map.of()))) {
      for (int i = 0; i < 40; i++) {
        ClusterStore store = connection.cluster(new ClusterId("many", "job-" + i), NODE);
        Semaphore hints = new Semaphore(0);
        store.watch(hints::release);
        assertThat(hints.tryAcquire(30, TimeUnit.SECONDS)).as("begun").isTrue();
        LeaseToken token = lead(store);
        assertThat(hints.tryAcquire(30, TimeUnit.SECONDS)).as("taken").isTrue();
        store.release(token, LeaderBeacon.EMPTY, call());
        assertThat(hints.tryAcquire(30, TimeUnit.SECONDS)).as("released").isTrue();
      }
    }
  }

  @Test
  void aRenewalServesOneRoutineRead() throws Exception {
    try (ClusterStore store = open(Map.of())) {
      LeaseToken token = lead(store);
      store.read(call());
      store.announce(member("primary"), call());
      store.renew(token, LeaderBeacon.EMPTY, call());
      MonoTime renewed = TICKER.now();
      ClusterView view = store.readRoutinely(call());
      assertThat(view.sentAt()).isLessThan(renewed);
      assertThat(view.members()).containsOnlyKeys(NODE);
      assertThat(view.leader().orElseThrow().heldByThisSession()).isTrue();
      assertThat(store.readRoutinely(call()).sentAt()).isGreaterThan(renewed);
    }
  }

  private static LeaseToken lead(ClusterStore store) throws Exception {
    return ((LeaseResult.Held) store.acquire(new LeaseClaim(NODE, Optional.empty(), false), call()))
        .token();
  }

  private static void assertRefused(String key, String value, String line) {
    assertThatThrownBy(
            () -> {
              try (ClusterStore store = open(Map.of(key, value))) {
                store.read(call());
              }
            },
            "%s: %s",
            key,
            value)
        .hasMessageContaining(line)
        .hasMessageNotContainingAny("wrong-secret", server.adminToken);
  }

  private static ClusterStore open(Map<String, Object> more) {
    return Stores.provider("consul")
        .open(new StoreSettings(new ClusterId("service", "My_Shop&"), NODE, section(more), TICKER));
  }

  private static Map<String, Object> section(Map<String, Object> more) {
    Map<String, Object> section =
        new HashMap<>(
            Map.of(
                "url",
                "https://127.0.0.1:" + HTTPS_PORT,
                "token",
                server.adminToken,
                "dc",
                "dc1",
                "cacert",
                pem("consul-agent-ca"),
                "cert",
                pem("dc1-client-consul-0"),
                "key",
                pem("dc1-client-consul-0-key")));
    section.putAll(more);
    return section;
  }

  private static MemberRecord member(String role) {
    String address = "127.0.0.1:" + server.port();
    return MemberCodec.decode(
        NODE,
        Json.compact(
            Map.of(
                "role",
                role,
                "state",
                "running",
                "conn_url",
                "postgres://" + address,
                "api_url",
                "http://" + address + "/patroni")));
  }

  private static String services() throws Exception {
    return server.send("GET", "/v1/agent/services", "").orElseThrow();
  }

  private static String pem(String name) {
    return directory.resolve(name + ".pem").toString();
  }

  private static Call call() {
    return new Call(TICKER.now().plus(Duration.ofSeconds(30)), Duration.ofSeconds(5));
  }
}
