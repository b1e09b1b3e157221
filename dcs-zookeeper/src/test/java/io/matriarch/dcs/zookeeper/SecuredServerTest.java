package io.matriarch.dcs.zookeeper;

import static io.matriarch.dcs.zookeeper.Given.claim;
import static io.matriarch.dcs.zookeeper.Given.held;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.zookeeper.server.auth.DigestAuthenticationProvider.generateDigest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.store.Expected;
import io.matriarch.core.store.LeaseToken;
import io.matriarch.core.store.StoreDocument;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreRejectedException;
import io.matriarch.core.store.StoreSettings;
import io.matriarch.testkit.host.LoopbackPorts;
import io.matriarch.testkit.host.Openssl;
import io.matriarch.testkit.tck.Link;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real server that asks for client certificates, and whose root nobody may read. */
class SecuredServerTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  @TempDir private static Path folder;
  private static Openssl openssl;
  private static Process server;
  private static int securePort;

  /** On the plain port, with the digest that the server takes for its superuser. */
  private static ZooKeeper admin;

  private final List<ZooKeeperStore> stores = new ArrayList<>();

  @BeforeAll
  static void startServer() throws Exception {
    openssl = new Openssl(folder);
    openssl.authority("ca");
    openssl.authority("other-ca");
    openssl.issue("server", "ca");
    openssl.issue("node", "ca");
    openssl.issue("guest", "ca");
    openssl.issue("stranger", "other-ca");
    openssl.run("pkey -traditional -aes256 -in node.key -out node.enc -passout pass:s3cret");
    Path pair = folder.resolve("server.pem");
    Files.writeString(
        pair,
        Files.readString(folder.resolve("server.key"))
            + Files.readString(folder.resolve("server.crt")));
    LoopbackPorts ports = new LoopbackPorts();
    int plainPort = ports.next();
    securePort = ports.next();
    String config =
        """
        tickTime=200
        maxSessionTimeout=60000
        dataDir=%s
        clientPortAddress=127.0.0.1
        clientPort=%d
        secureClientPortAddress=127.0.0.1
        secureClientPort=%d
        serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
        ssl.keyStore.location=%s
        ssl.trustStore.location=%s
        ssl.trustStore.type=PEM
        ssl.hostnameVerification=false
        DigestAuthenticationProvider.superDigest=%s
        admin.enableServer=false
        """
            .formatted(
                folder,
                plainPort,
                securePort,
                pair,
                openssl.file("ca.crt"),
                generateDigest("super:admin"));
    server =
        Ensemble.start(Files.writeString(folder.resolve("zoo.cfg"), config), folder.resolve("log"));
    admin =
        await()
            .atMost(LONG)
            .ignoreExceptions()
            .until(() -> OneServer.client("127.0.0.1:" + plainPort), any -> true);
    admin.addAuthInfo("digest", "super:admin".getBytes(UTF_8));
    admin.create("/service", new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    admin.setACL("/", Ids.CREATOR_ALL_ACL, -1);
  }

  @AfterAll
  static void stopServer() throws Exception {
    admin.close();
    server.destroyForcibly().waitFor();
  }

  @AfterEach
  void closeStores() {
    stores.forEach(ZooKeeperStore::close);
  }

  @Test
  void a_digest_acl_lets_only_its_password_write() throws Exception {
    String principal = "digest:" + DigestAuthenticationProvider.generateDigest("pg:right");
    ZooKeeperStore node =
        store(
            "digest",
            section(
                "node",
                "auth_data",
                Map.of("digest", "pg:right"),
                "set_acls",
                Map.of(principal, List.of("ALL"), "world:anyone", List.of("READ"))));
    node.put(new StoreDocument.Config("{}"), Expected.ANY, call());
    assertThat(node.read(call()).config()).isPresent();

    ZooKeeperStore other =
        store("digest", section("node", "auth_data", Map.of("digest", "pg:wrong")));
    assertThatThrownBy(() -> other.put(new StoreDocument.Config("{}"), Expected.ANY, call()))
        .isInstanceOf(StoreRejectedException.class);
    assertThatThrownBy(
            () -> store("digest", section("node", "set_acls", Map.of("digest:pg:s3cret", "ALL"))))
        .hasMessageContaining("write digest:USER:HASH")
        .hasMessageNotContaining("s3cret");
  }

  @Test
  void every_znode_gets_the_acls_and_keeps_others_out() throws Exception {
    Map<String, Object> acls = Map.of("CN=node", List.of("ALL"), "CN=guest", List.of("read"));
    ZooKeeperStore node =
        store(
            "acls",
            section(
                "node",
                "key",
                openssl.file("node.enc"),
                "key_password",
                "s3cret",
                "set_acls",
                acls));
    node.put(new StoreDocument.Config("{}"), Expected.ANY, call());
    node.announce(Given.member("pg1", 1), call());
    LeaseToken token = held(node.acquire(claim("pg1"), call())).token();
    held(node.renew(token, LeaderBeacon.EMPTY, call()));
    held(node.renew(token, LeaderBeacon.EMPTY.withPosition(7), call()));

    List<String> paths = ZKUtil.listSubTreeBFS(admin, "/service/acls");
    assertThat(paths).hasSize(6);
    for (String path : paths) {
      assertThat(admin.getACL(path, null))
          .as(path)
          .containsExactlyInAnyOrder(
              new ACL(Perms.ALL, new Id("x509", "CN=node")),
              new ACL(Perms.READ, new Id("x509", "CN=guest")));
    }
    ZooKeeperStore guest = store("acls", section("guest"));
    assertThat(guest.read(call()).leader()).isPresent();
    assertThatThrownBy(() -> guest.put(new StoreDocument.Config("{}"), Expected.ANY, call()))
        .isInstanceOf(StoreRejectedException.class)
        .hasMessageEndingWith("its ACL gives this client no rights; check cert and auth_data");
  }

  @Test
  void a_reload_brings_a_certificate_and_a_digest_to_the_running_sessions() throws Exception {
    ZooKeeperStore store = store("reload", section("guest"));
    LeaseToken token = held(store.acquire(claim("pg1"), call())).token();
    protect("/service/reload/config", new Id("x509", "CN=node"));
    protect("/service/reload/status", new Id("digest", generateDigest("pg:s3cret")));
    assertThatThrownBy(() -> store.read(call())).isInstanceOf(StoreRejectedException.class);

    assertThatThrownBy(() -> store.reloadCredentials(section("missing")))
        .hasMessageStartingWith("zookeeper.cert: '");
    store.reloadCredentials(section("node", "auth_data", Map.of("digest", "pg:s3cret")));

    await().atMost(LONG).ignoreExceptions().until(() -> store.read(call()).config().isPresent());
    await()
        .atMost(LONG)
        .ignoreExceptions()
        .until(
            () ->
                held(store.renew(token, LeaderBeacon.EMPTY.withPosition(7), call()))
                    .token()
                    .equals(token));
  }

  @Test
  void a_lease_is_bound_by_the_next_session_while_that_still_connects() throws Exception {
    Duration shorter = Duration.ofSeconds(20);
    try (Link link = new Link(securePort)) {
      ZooKeeperStore store = store("slow", section("node", "hosts", List.of(link.address())));
      LeaseToken token = held(store.acquire(claim("pg1"), call())).token();
      link.delayAnswers(Duration.ofMillis(1200));

      assertThat(
              held(store.renew(token, LeaderBeacon.EMPTY, Given.call(LONG, shorter))).guarantee())
          .isEqualTo(shorter);
      link.heal();
      store.close();
    }
  }

  @Test
  void a_refused_connection_is_explained() {
    assertRefused(section("node", "cacert", openssl.file("other-ca.crt")), "check cacert, cert");
    assertRefused(section("node", "cacert", ""), "check cacert, cert");
    assertRefused(section("stranger"), "check cacert, cert");
    assertRefused(section("node", "auth_data", Map.of("unknown", "s3cret")), "check auth_data");
  }

  @Test
  void without_verify_any_server_is_accepted() throws Exception {
    store("any", section("node", "cacert", "", "verify", false))
        .announce(Given.member("pg1", 1), call());

    assertThat(admin.getChildren("/service/any/members", false)).containsExactly("pg1");
  }

  @Test
  void the_tick_is_asked_for_over_tls() throws Exception {
    assertThat(ShortestSession.grantedBy(dialer(), address(), LONG)).hasMillis(400);
  }

  @Test
  void a_tunnel_hangs_up_on_a_socket_that_is_not_the_clients() throws Exception {
    TlsTunnel tunnel = new TlsTunnel(dialer(), address(), LONG);
    try (Socket socket = new Socket()) {
      socket.connect(tunnel.open(accepted -> false));
      socket.setSoTimeout((int) LONG.toMillis());
      socket.getOutputStream().write(0);

      assertThat(socket.getInputStream().read()).isEqualTo(-1);
    } finally {
      tunnel.close();
    }
  }

  private void assertRefused(Map<String, Object> section, String remedy) {
    ZooKeeperStore store = open("refused", section);
    await()
        .atMost(LONG)
        .untilAsserted(
            () ->
                assertThatThrownBy(() -> store.read(Given.call(Duration.ofMillis(200), LONG)))
                    .isInstanceOf(StoreException.class)
                    .hasMessageContaining(remedy)
                    .hasMessageNotContaining("s3cret"));
    store.close();
  }

  private static void protect(String path, Id owner) throws Exception {
    List<ACL> acls = new ArrayList<>(List.of(new ACL(Perms.ALL, owner)));
    admin.create(path, "{}".getBytes(UTF_8), acls, CreateMode.PERSISTENT);
  }

  /** Returns once it is connected: the first handshake of a JVM takes long. */
  private ZooKeeperStore store(String scope, Map<String, Object> section) {
    ZooKeeperStore store = open(scope, section);
    await().atMost(LONG).ignoreExceptions().until(() -> store.read(call()) != null);
    return store;
  }

  private ZooKeeperStore open(String scope, Map<String, Object> section) {
    ClusterId cluster = new ClusterId("service", scope);
    ZooKeeperStore store =
        ZooKeeperStore.alone(new StoreSettings(cluster, NodeName.of("pg1"), section, Given.TICKER));
    stores.add(store);
    return store;
  }

  /**
   * @param more keys and values in turns
   */
  private static Map<String, Object> section(String client, Object... more) {
    Map<String, Object> section =
        new HashMap<>(Given.section(List.of("127.0.0.1:" + securePort), Given.TICK));
    section.put("use_ssl", true);
    section.put("cacert", openssl.file("ca.crt"));
    section.put("cert", openssl.file(client + ".crt"));
    section.put("key", openssl.file(client + ".key"));
    for (int i = 0; i < more.length; i += 2) {
      section.put((String) more[i], more[i + 1]);
    }
    return section;
  }

  private static Dialer dialer() {
    return new Dialer(ZooKeeperSettings.parse(section("node")).credentials());
  }

  private static InetSocketAddress address() {
    return ZooKeeperSettings.parse(section("node")).servers().get(0);
  }

  private static Call call() {
    return Given.call(LONG, LONG);
  }
}
