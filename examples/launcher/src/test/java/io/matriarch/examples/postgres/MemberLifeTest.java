package io.matriarch.examples.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThatCode;
import static org.awaitility.Awaitility.await;

import io.matriarch.agent.client.ClusterClient;
import io.matriarch.agent.member.PostgresMember;
import io.matriarch.agent.member.PostgresMemberBuilder;
import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Tags;
import io.matriarch.postgres.ClusterSetup;
import io.matriarch.postgres.Credentials;
import io.matriarch.postgres.InstalledServer;
import io.matriarch.testkit.host.Openssl;
import java.io.IOException;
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
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.curator.test.TestingServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The typed calls of a member on real servers, from the creation of a cluster to its deletion. */
@Tag("modules")
class MemberLifeTest {
  private static final Duration SOON = Duration.ofSeconds(90);

  @TempDir Path folder;
  private Path volume;
  private TestingServer zookeeper;
  private final List<PostgresMember> started = new ArrayList<>();
  private final AtomicInteger setups = new AtomicInteger();

  @BeforeEach
  void startTheStore() throws Exception {
    assumeThatCode(() -> InstalledServer.find(Path.of("nowhere"))).doesNotThrowAnyException();
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    volume = Files.createDirectory(folder.resolve("volume"));
    zookeeper = new TestingServer(true);
  }

  @AfterEach
  void stopEverything() throws Exception {
    started.reversed().forEach(PostgresMember::close);
    if (zookeeper != null) {
      zookeeper.close();
    }
  }

  @Test
  void aClusterIsCreatedUsedRotatedDrainedAndDeleted() throws Exception {
    PostgresMember first = start(member("db"));
    first.awaitReady(SOON);
    assertThatThrownBy(first::destroy).hasMessageContaining("call drain first");
    assertThatThrownBy(() -> first.drain(Duration.ZERO)).hasMessageContaining("add a member");
    // The name of this member's directory begins with that of the first one.
    PostgresMember second = start(member("db.eu"));
    second.awaitReady(SOON);
    second.cluster().awaitMembers(2, SOON);
    String url = second.jdbcUrl("shop", SOON);
    assertThat(url).contains("sslmode=verify-full");
    assertThat(ask(second.adminConnection("shop"), "INSERT INTO orders VALUES (2) RETURNING id"))
        .isEqualTo("2");

    second.changePasswords("new-super", "new-repl");
    first.changePasswords("new-super", "new-repl");
    assertThatThrownBy(() -> DriverManager.getConnection(url, "postgres", "super-secret"))
        .hasMessageContaining("password authentication failed");

    first.drain(SOON);
    first.awaitReady(SOON);
    assertThat(second.status().leading()).isTrue();
    first.destroy();

    Connection client = DriverManager.getConnection(url, "postgres", "new-super");
    assertThat(ask(client, "INSERT INTO orders VALUES (3) RETURNING (SELECT sum(id) FROM orders)"))
        .isEqualTo("3");
    assertThat(setups).hasValue(1);
    assertThat(files()).contains("db.eu", "db.eu.log").allMatch(name -> name.contains("db.eu"));

    assertThat(second.cluster().pause().isDone()).isTrue();
    await().atMost(SOON).until(() -> second.status().config().paused());
    assertThat(second.destroyCluster()).isTrue();
    assertThat(files()).isEmpty();
    assertThat(ProcessHandle.allProcesses().flatMap(it -> it.info().commandLine().stream()))
        .noneMatch(command -> command.contains(volume.toString()));
  }

  @Test
  void drainingOneOfThreeMembersEndsTheMajorityRule() throws Exception {
    PostgresMember first = start(member("first"));
    first.awaitReady(SOON);
    PostgresMember second = start(member("second"));
    PostgresMember third = start(member("third"));
    await().atMost(SOON).until(() -> first.cluster().read().config().fewestConfirmations() == 1);
    second.awaitReady(SOON);

    third.drain(SOON);
    third.destroy();
    await().atMost(SOON).until(() -> first.cluster().read().config().fewestConfirmations() == 0);
    second.close();

    assertThat(ask(first.adminConnection("shop"), "INSERT INTO orders VALUES (2) RETURNING id"))
        .isEqualTo("2");
  }

  @Test
  void aReplicaThatIsReadyTakesOverWhenThePrimaryIsClosedAtOnce() throws Exception {
    PostgresMember first = start(member("first"));
    first.awaitReady(SOON);
    PostgresMember second = start(member("second"));
    second.awaitReady(SOON);

    first.close();

    second.awaitRole(Role.PRIMARY, SOON);
    assertThat(ask(second.adminConnection("shop"), "SELECT count(*) FROM orders")).isEqualTo("1");
  }

  @Test
  void aReplicaThatIsNeverASynchronousStandbyBecomesReady() throws Exception {
    start(member("first")).awaitReady(SOON);
    PostgresMember second = start(member("second").tags(Tags.NONE.withNosync(true)));

    assertThat(second.awaitReady(SOON).role()).isEqualTo(Role.REPLICA);
    second.cluster().awaitMembers(2, SOON);
  }

  @Test
  void aSetupThatFailsLeavesNoTraceInTheCluster() throws Exception {
    PostgresMember failing =
        start(
            member("db")
                .onCreate(
                    databases -> {
                      setUp(databases);
                      throw new IOException("the schema is missing");
                    }));
    assertThatThrownBy(() -> failing.awaitReady(SOON))
        .hasMessageContaining("the schema is missing");
    failing.close();

    PostgresMember next =
        start(member("db").synchronousReplication(SynchronousReplication.on(1).withStrict(true)));
    next.awaitReady(SOON);

    assertThat(ask(next.adminConnection("shop"), "SELECT count(*) FROM orders")).isEqualTo("1");
    next.destroyCluster();
    assertThat(files()).isEmpty();
  }

  @Test
  void certificatesForTheAddressAloneAreVerifiedAndRenewed() throws Exception {
    Openssl openssl = new Openssl(folder);
    issue(openssl, "ca");
    Path key = Files.copy(folder.resolve("member.key"), folder.resolve("server.key"));
    Path certificate = Files.copy(folder.resolve("member.crt"), folder.resolve("server.crt"));
    Path trusted = Files.copy(folder.resolve("ca.crt"), folder.resolve("trusted.crt"));
    Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));
    if (System.getProperty("user.name").equals("root")) {
      var users = key.getFileSystem().getUserPrincipalLookupService();
      Files.setOwner(key, users.lookupPrincipalByName("postgres"));
    }
    var ssl = Map.of("ssl", "on", "ssl_cert_file", "" + certificate, "ssl_key_file", "" + key);
    var verify = Map.of("sslmode", "verify-full", "sslrootcert", folder + "/ca.crt");
    Credentials superuser = Credentials.of("postgres", "super-secret").connecting(verify);
    PostgresMember member =
        start(
            member("db")
                .apiCredentials("admin", "first")
                .apiTls(folder.resolve("member.crt"), folder.resolve("member.key"), trusted)
                .node(node -> node.server(server -> server.parameters(ssl).superuser(superuser))));
    member.cluster().awaitMembers(1, SOON);

    Files.writeString(folder.resolve("member.key"), "half written");
    assertThatThrownBy(member::reloadCertificates).hasMessageContaining("member.key");
    issue(openssl, "next");
    Files.write(trusted, Files.readAllBytes(folder.resolve("next.crt")));
    member.reloadCertificates();
    member.changeApiCredentials("admin", "second");

    String api = member.cluster().read().leader().orElseThrow().apiUrl();
    var operator = ClusterClient.builder().members(api).trust(trusted);
    try (ClusterClient former = operator.credentials("admin", "first").build();
        ClusterClient present = operator.credentials("admin", "second").build()) {
      assertThat(former.setMaximumLag(1).httpStatus()).hasValue(401);
      assertThat(present.setMaximumLag(1).reasons()).isEmpty();
    }
    assertThat(member.cluster().setParameters(Map.of("work_mem", "9mb")).isDone()).isFalse();
    assertThat(member.cluster().setParameters(Map.of("work_mem", "9MB")).notes()).isEmpty();
    await()
        .atMost(SOON)
        .until(() -> ask(member.adminConnection("postgres"), "SHOW work_mem").equals("9MB"));
  }

  private static void issue(Openssl openssl, String authority) throws Exception {
    openssl.authority(authority);
    openssl.run(
        "req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=member -keyout member.key -out member.crt"
            + " -CA %1$s.crt -CAkey %1$s.key -addext subjectAltName=IP:127.0.0.1"
                .formatted(authority));
  }

  private PostgresMemberBuilder member(String name) {
    return PostgresMember.builder("orders", name)
        .store("zookeeper", Map.of("hosts", zookeeper.getConnectString()))
        .dataDirectory(volume.resolve(name))
        .listen("127.0.0.1", Members.freePort())
        .apiPort(Members.freePort())
        .superuser("postgres", "super-secret")
        .replication("replicator", "repl-secret")
        .onCreate(this::setUp);
  }

  private void setUp(ClusterSetup.Databases databases) throws SQLException {
    setups.incrementAndGet();
    databases.connect("postgres").createStatement().execute("CREATE DATABASE shop");
    databases.connect("shop").createStatement().execute("CREATE TABLE orders AS SELECT 1 AS id");
  }

  private PostgresMember start(PostgresMemberBuilder builder) throws Exception {
    started.add(builder.start());
    return started.getLast();
  }

  private List<String> files() throws IOException {
    try (Stream<Path> all = Files.list(volume)) {
      return all.map(file -> file.getFileName().toString()).toList();
    }
  }

  /** Returns the first value, and closes the connection. */
  private static String ask(Connection connection, String sql) throws SQLException {
    try (connection;
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(sql)) {
      row.next();
      return row.getString(1);
    }
  }
}
