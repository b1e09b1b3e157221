package io.matriarch.examples.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThatCode;
import static org.awaitility.Awaitility.await;

import io.matriarch.agent.client.ClusterClient;
import io.matriarch.agent.client.Outcome;
import io.matriarch.agent.member.PostgresMember;
import io.matriarch.agent.member.PostgresMemberBuilder;
import io.matriarch.core.api.CommandResult;
import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Tags;
import io.matriarch.postgres.InstalledServer;
import io.matriarch.postgres.StartRefusedException;
import io.matriarch.testkit.host.Openssl;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.apache.curator.test.TestingServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The library's entry point on real servers, with only the calls that each test names. It runs
 * alone, because an election ignores the priority of a member that takes 2 s to answer.
 */
@Tag("alone")
class PostgresMemberTest {
  private static final Duration SOON = Duration.ofSeconds(90);
  private static final Duration VETO_TIMEOUT = Duration.ofSeconds(10);
  private static final SynchronousReplication ON = SynchronousReplication.on(1);

  @TempDir Path folder;
  private TestingServer zookeeper;
  private final Map<String, Integer> ports = new HashMap<>();
  private final List<PostgresMember> started = new ArrayList<>();

  @BeforeEach
  void startTheStore() throws Exception {
    assumeThatCode(() -> InstalledServer.find(Path.of("nowhere"))).doesNotThrowAnyException();
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    zookeeper = new TestingServer(true);
  }

  @AfterEach
  void stopEverything() throws Exception {
    started.stream().filter(member -> !member.status().leading()).forEach(PostgresMember::close);
    started.forEach(PostgresMember::close);
    if (zookeeper != null) {
      zookeeper.close();
    }
  }

  @Test
  void anotherCandidateTakesOverWithEveryRowWhenTheSynchronousStandbyIsVetoed() throws Exception {
    PostgresMember first = startPrimary(member("node1"));
    PostgresMember vetoed =
        start(member("node2").promotionVeto(VETO_TIMEOUT, () -> Optional.of("the cache is cold")));
    first.cluster().awaitSynchronousReplication(ON, SOON);
    PostgresMember third = start(member("node3"));
    third.awaitRole(Role.REPLICA, SOON);
    await().atMost(SOON).until(() -> streaming("node1") == 2);
    assertThat(first.cluster().read().synchronousSet()).containsExactly(NodeName.of("node2"));
    ask("node1", "CREATE TABLE orders AS SELECT generate_series(1, 100) AS id; SELECT 1");

    first.close();

    third.awaitRole(Role.PRIMARY, SOON);
    assertThat(vetoed.status().why().reason()).contains("vetoed the promotion: the cache is cold");
    ClusterClient client = third.cluster();
    assertThat(client.why(client.read().member("node2").orElseThrow()).orElseThrow().reason())
        .contains("the cache is cold");
    ask("node3", "INSERT INTO orders VALUES (101) RETURNING id");
    await()
        .atMost(SOON)
        .ignoreExceptions()
        .until(() -> ask("node2", "SELECT count(*) FROM orders").equals("101"));
    assertThat(ask("node2", "SELECT pg_is_in_recovery()")).isEqualTo("t");
  }

  @Test
  @Tag("modules")
  void theFormerPrimaryReturnsAfterAVetoedSwitchoverAndTheVetoIsAskedAgainLater() throws Exception {
    AtomicReference<Optional<String>> reason = new AtomicReference<>(Optional.of("not yet"));
    PostgresMember first = startPrimary(member("node1").ttl(Duration.ofSeconds(10)));
    PostgresMember second = start(member("node2").promotionVeto(VETO_TIMEOUT, reason::get));
    first.cluster().awaitSynchronousReplication(ON, SOON);
    ask("node1", "CREATE TABLE orders AS SELECT 1 AS id; SELECT 1");

    await()
        .atMost(SOON)
        .until(
            () -> {
              assertThat(first.cluster().switchover(NodeName.of("node2")).isDone()).isFalse();
              return second.status().why().reason().contains("not yet");
            });

    first.awaitRole(Role.PRIMARY, SOON);
    ask("node1", "INSERT INTO orders VALUES (2) RETURNING id");
    reason.set(Optional.empty());
    await().atMost(SOON).until(() -> first.cluster().switchover(NodeName.of("node2")).isDone());
    assertThat(
            ask("node2", "INSERT INTO orders VALUES (3) RETURNING (SELECT count(*) FROM orders)"))
        .isEqualTo("2");
  }

  @Test
  @Tag("modules")
  void tagsSteerARunningClusterWithTlsAndCredentials() throws Exception {
    Openssl openssl = new Openssl(folder);
    openssl.authority("ca");
    openssl.run(
        "req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=member -keyout member.key -out"
            + " member.crt -CA ca.crt -CAkey ca.key -addext subjectAltName=IP:127.0.0.1");
    UnaryOperator<PostgresMemberBuilder> secured =
        member ->
            member
                .apiCredentials("admin", "api-secret")
                .apiTls(
                    folder.resolve("member.crt"),
                    folder.resolve("member.key"),
                    folder.resolve("ca.crt"));
    PostgresMember first = startPrimary(secured.apply(member("node1")));
    start(secured.apply(member("node2")));
    ClusterClient cluster = first.cluster();
    cluster.awaitSynchronousReplication(ON, SOON);
    PostgresMember third = start(secured.apply(member("node3")));
    await().atMost(SOON).until(() -> streaming("node1") == 2);

    String api = cluster.read().leader().orElseThrow().apiUrl();
    assertThat(api).startsWith("https://");
    try (ClusterClient stranger =
        ClusterClient.builder().members(api).trust(folder.resolve("ca.crt")).build()) {
      assertThat(stranger.pause().httpStatus()).hasValue(401);
    }

    String standbys =
        "SELECT coalesce(string_agg(application_name, ','), '') FROM pg_stat_replication"
            + " WHERE sync_state = 'sync'";
    change(third, tags -> tags.withSyncPriority(2));
    await().atMost(SOON).until(() -> ask("node1", standbys).equals("node3"));
    change(third, tags -> tags.withNosync(true));
    await().atMost(SOON).until(() -> ask("node1", standbys).equals("node2"));

    assertThat(cluster.setSynchronousReplication(SynchronousReplication.OFF).isDone()).isTrue();
    cluster.awaitSynchronousReplication(SynchronousReplication.OFF, SOON);
    change(third, tags -> tags.withNofailover(true));
    Outcome refused = cluster.switchover(NodeName.of("node3"));
    assertThat(refused.kind()).as("%s", refused).isEqualTo(Outcome.Kind.REFUSED);

    change(third, tags -> tags.withNofailover(false).withFailoverPriority(5));
    await()
        .atMost(SOON)
        .until(() -> cluster.read().member("node3").orElseThrow().tags().priority() == 5);
    assertThat(third.status().tags().nosync()).isTrue();
    first.close();
    third.awaitRole(Role.PRIMARY, SOON);
    assertThat(ask("node3", "SELECT pg_is_in_recovery()")).isEqualTo("f");
  }

  @Test
  void aRefusedStartLeavesNothingBehindAndCloseReleasesThePorts() throws Exception {
    int apiPort = Members.freePort();
    PostgresMemberBuilder builder = member("node1").apiPort(apiPort);
    try (ServerSocket taken = new ServerSocket(apiPort, 1, InetAddress.getLoopbackAddress())) {
      assertThatThrownBy(builder::start)
          .isInstanceOf(StartRefusedException.class)
          .hasMessageContaining("127.0.0.1:" + taken.getLocalPort() + " cannot be used");
    }
    assertThat(folder.resolve("node1")).doesNotExist();

    PostgresMember member = startPrimary(builder);
    assertThatThrownBy(member("node1").dataDirectory(folder.resolve("namesake"))::start)
        .isInstanceOf(StartRefusedException.class)
        .hasMessageContaining("already a node named 'node1'");
    assertThatThrownBy(member("node2").dataDirectory(folder.resolve("node1"))::start)
        .isInstanceOf(StartRefusedException.class)
        .hasMessageContaining("another running member uses");
    assertThat(ask("node1", "SELECT pg_is_in_recovery()")).isEqualTo("f");
    member.close();
    member.awaitEnd();

    assertThat(folder.resolve("node1/postmaster.pid")).doesNotExist();
    startPrimary(builder);
  }

  @Test
  void anApiWithoutCredentialsObeysOnlyItsOwnCluster() throws Exception {
    ClusterClient own = startPrimary(member("node1")).cluster();
    await()
        .atMost(SOON)
        .until(() -> own.read().leader().isPresent() && !own.read().configDocument().isEmpty());
    String api = own.read().leader().orElseThrow().apiUrl();

    try (ClusterClient stranger = ClusterClient.builder().members(api).build()) {
      assertThat(stranger.setMaximumLag(1).httpStatus()).hasValue(401);
    }
    assertThat(own.restart(own.read().leader().orElseThrow()).isDone()).isTrue();
    assertThatThrownBy(() -> member("node1").apiCredentials("admin", null))
        .hasMessage("PostgresMember node1: apiCredentials: the password is null; pass a value");
  }

  @Test
  void aMemberWithALongPathLeads() throws Exception {
    Path tooLongForASocket = Files.createDirectory(folder.resolve("d".repeat(110))).resolve("data");

    startPrimary(member("node1").dataDirectory(tooLongForASocket));

    assertThat(ask("node1", "SELECT pg_is_in_recovery()")).isEqualTo("f");
  }

  private PostgresMemberBuilder member(String name) {
    int port = Members.freePort();
    ports.putIfAbsent(name, port);
    return PostgresMember.builder("orders", name)
        .store("zookeeper", Map.of("hosts", zookeeper.getConnectString()))
        .dataDirectory(folder.resolve(name))
        .listen("127.0.0.1", port)
        .apiPort(Members.freePort())
        .superuser("postgres", "super-secret")
        .replication("replicator", "repl-secret")
        // With the defaults, a stall of the machine would cause a failover.
        .ttl(Duration.ofSeconds(30))
        .synchronousReplication(ON)
        .node(node -> node.fastFailover(false));
  }

  private PostgresMember start(PostgresMemberBuilder builder) throws Exception {
    PostgresMember member = builder.start();
    started.add(member);
    return member;
  }

  private PostgresMember startPrimary(PostgresMemberBuilder builder) throws Exception {
    PostgresMember member = start(builder);
    member.awaitRole(Role.PRIMARY, SOON);
    await().atMost(SOON).until(() -> !member.cluster().read().configDocument().isEmpty());
    return member;
  }

  private static void change(PostgresMember member, UnaryOperator<Tags> change) throws Exception {
    CommandResult result =
        member.changeTags(change).toCompletableFuture().get(SOON.toSeconds(), TimeUnit.SECONDS);
    assertThat(result.outcome()).isEqualTo(CommandResult.Outcome.ACCEPTED);
  }

  private int streaming(String primary) throws SQLException {
    return Integer.parseInt(
        ask(primary, "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"));
  }

  /** Returns the first value of the last statement's rows. */
  private String ask(String name, String sql) throws SQLException {
    String url = "jdbc:postgresql://127.0.0.1:" + ports.get(name) + "/postgres?socketTimeout=90";
    try (Connection connection = DriverManager.getConnection(url, "postgres", "super-secret");
        Statement statement = connection.createStatement()) {
      if (!statement.execute(sql)) {
        statement.getMoreResults();
      }
      try (ResultSet row = statement.getResultSet()) {
        row.next();
        return row.getString(1);
      }
    }
  }
}
