package io.matriarch.system.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.matriarch.core.config.Json;
import io.matriarch.system.cluster.DataOwner;
import io.matriarch.system.cluster.DemoCluster;
import io.matriarch.system.cluster.DemoNode;
import io.matriarch.system.cluster.EtcdProgram;
import io.matriarch.system.cluster.Launcher;
import io.matriarch.system.cluster.NodeFile;
import io.matriarch.system.cluster.Ports;
import io.matriarch.system.cluster.StoreKind;
import io.matriarch.system.cluster.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Risks are made and mended on a cluster with three etcd servers, while Prometheus scrapes it. */
@Timeout(600)
@Tag("agents")
class CheckEndToEnd {
  private static final Duration SOON = MixedCluster.SOON;
  private static final String PASSWORD = "never-shown";
  private static final String FAULTY = "3\\.4\\.([12]?\\d|30)|3\\.5\\.(\\d|1[012])";

  private final List<Process> etcd = new ArrayList<>();
  private MixedCluster mixed;
  private DemoCluster cluster;
  private DemoNode leader;

  static void assumeSoundEtcd() throws IOException {
    assumeTrue(
        EtcdProgram.find().isPresent() && !EtcdProgram.require().version().matches(FAULTY),
        "no etcd without known faults found; ./verify fetches one");
  }

  @BeforeEach
  void start() throws Exception {
    Neighbours.prometheus();
    assumeSoundEtcd();
    mixed = MixedCluster.prepare(StoreKind.ETCD, Collections.nCopies(3, Neighbours.ours()));
    cluster = mixed.cluster();
    MixedCluster.edit(
        cluster.nodes(), cluster.server().hosts(), String.join("','", startEnsemble()));
    MixedCluster.edit(List.of(mixed.node(0)), "restapi:\n", "leash: off\nrestapi:\n");
    MixedCluster.edit(
        cluster.nodes(),
        "    unix_socket_directories",
        "    archive_mode: 'on'\n    unix_socket_directories");
    leader = mixed.node(0);
    leader.start();
    mixed.awaitPrimary(leader, SOON);
    mixed.quickenLogin(leader);
    mixed.node(1).start();
    mixed.node(2).start();
  }

  @AfterEach
  void stop() throws Exception {
    try {
      if (mixed != null) {
        mixed.stop();
      }
    } finally {
      etcd.forEach(server -> server.destroyForcibly().onExit().join());
    }
  }

  @Test
  void risksAreFoundShownAndMended() throws Exception {
    try (Prometheus prometheus = Prometheus.scraping(cluster.nodes(), mixed.directory())) {
      cluster.awaitHealthy(SOON);
      makeRisks();
      awaitFindings(
          "archive-backlog",
          "archiving-fails",
          "certificate-expires",
          "no-leash",
          "settings-differ",
          "slot-holds-wal",
          "slot-would-not-survive");
      Wait.until(
          "a verdict that excepts the role",
          SOON,
          () -> report().get("verdict").toString().contains("turn synchronous_commit off"));
      assertThat(leader.rest().send("GET", "/ha/facts", "").body())
          .contains("archive_command")
          .doesNotContain(PASSWORD, cluster.file().passwords().superuser());
      everyPanelHasData(prometheus);
      Wait.until(
          "an alert", SOON, () -> !prometheus.query("ALERTS{finding=\"no-leash\"}").isEmpty());
    }

    mendRisks();
    awaitFindings("no-leash");

    mixed.running().assertSameRowsBefore("the leader and the store are stopped");
    Object foretold = report().get("candidates");
    leader.terminate();
    Wait.until(
        "another primary",
        SOON,
        () -> cluster.primary().filter(node -> !node.equals(leader)).isPresent());
    leader = cluster.awaitPrimary(SOON);
    assertThat(foretold).isEqualTo(List.of(leader.name()));

    // The member without a leash has gone, and is missed until a reload.
    awaitFindings("member-missing");
    ctl("reload", DemoCluster.SCOPE, "--force");
    awaitFindings();
    String printed = ctl("check");
    assertThat(printed)
        .startsWith("MATRIARCH OK - herd: ")
        .contains("no acknowledged commit is lost");
    assertThat(printed.lines().skip(1))
        .isNotEmpty()
        .anyMatch(line -> line.startsWith("Any "))
        .allMatch(line -> line.startsWith("Not checked: ") || line.startsWith("Any "));

    etcd.get(0).destroyForcibly();
    Wait.until("a silent server", SOON, () -> findings().contains("store-server-silent"));
    etcd.get(1).destroyForcibly();
    Wait.until("the store away", SOON, () -> findings().contains("store-away"));
    Wait.until("no failover", SOON, () -> Boolean.FALSE.equals(report().get("survives")));
    assertThat(report()).containsEntry("status", "CRITICAL");
    for (DemoNode node : cluster.nodes()) {
      node.kill();
    }
  }

  private void makeRisks() throws Exception {
    MixedCluster.patch(leader, "{\"synchronous_majority\": false}");
    MixedCluster.patch(leader, "{\"synchronous_mode\": true, \"archive_keep_size\": \"48MB\"}");
    MixedCluster.patch(leader, archiveCommand("false " + PASSWORD));
    sql(
        leader,
        "SELECT pg_create_physical_replication_slot('by_hand', true)",
        "CREATE ROLE hasty",
        "SELECT pg_switch_wal()",
        "ALTER ROLE hasty SET synchronous_commit = off",
        "SELECT pg_switch_wal()");
    Path pem = certificateWithOneDayLeft();
    sql(
        mixed.node(1),
        "SELECT pg_create_physical_replication_slot('left_behind', true)",
        "ALTER SYSTEM SET ssl_cert_file = '" + pem + "'",
        "ALTER SYSTEM SET ssl_key_file = '" + pem + "'",
        "ALTER SYSTEM SET ssl = on",
        "SELECT pg_reload_conf()");
    sql(mixed.node(2), "ALTER SYSTEM SET ssl = off", "SELECT pg_reload_conf()");
  }

  private void mendRisks() throws Exception {
    MixedCluster.patch(leader, archiveCommand("true"));
    sql(
        leader,
        "SELECT pg_drop_replication_slot('by_hand')",
        "DROP ROLE hasty",
        "SELECT pg_switch_wal()");
    sql(
        mixed.node(1),
        "SELECT pg_drop_replication_slot('left_behind')",
        "ALTER SYSTEM RESET ALL",
        "SELECT pg_reload_conf()");
    sql(mixed.node(2), "ALTER SYSTEM RESET ssl", "SELECT pg_reload_conf()");
    MixedCluster.edit(
        cluster.nodes(),
        "restapi:\n",
        "restapi:\n  authentication: {username: admin, password: " + PASSWORD + "}\n");
    for (DemoNode node : cluster.nodes()) {
      assertThat(node.rest().send("POST", "/reload", "").code()).isEqualTo(202);
    }
  }

  private static String archiveCommand(String command) {
    return "{\"postgresql\": {\"parameters\": {\"archive_command\": \"" + command + "\"}}}";
  }

  private void everyPanelHasData(Prometheus prometheus) throws Exception {
    String dashboard = Files.readString(Prometheus.FILES.resolve("dashboard.json"));
    List<Object> panels =
        Json.asArray(Json.object(dashboard).orElseThrow().get("panels")).orElseThrow();
    assertThat(panels).isNotEmpty();
    for (Object panel : panels) {
      for (Object target : Json.asArray(field(panel, "targets")).orElseThrow()) {
        String query =
            field(target, "expr")
                .toString()
                .replace("$scope", DemoCluster.SCOPE)
                .replace("$__rate_interval", "5s");
        Wait.until("data for " + query, SOON, () -> !prometheus.query(query).isEmpty());
      }
    }
    String rules = Files.readString(Prometheus.FILES.resolve("alerts.yml"));
    for (String metric :
        Pattern.compile("patroni_\\w+").matcher(rules).results().map(MatchResult::group).toList()) {
      Wait.until("data for " + metric, SOON, () -> !prometheus.query(metric).isEmpty());
    }
  }

  private void awaitFindings(String... ids) throws Exception {
    Wait.within(SOON, () -> findings().equals(Set.of(ids)));
    Wait.until(
        "only " + List.of(ids) + " in " + report(),
        Duration.ofSeconds(20),
        () -> findings().equals(Set.of(ids)));
  }

  private Set<String> findings() throws InterruptedException {
    return Json.asArray(report().get("findings")).orElseThrow().stream()
        .map(finding -> field(finding, "id").toString())
        .collect(Collectors.toSet());
  }

  private Map<String, Object> report() throws InterruptedException {
    return Json.object(leader.rest().send("GET", "/ha/check", "").body()).orElseThrow();
  }

  private static Object field(Object object, String name) {
    return Json.asObject(object).orElseThrow().get(name);
  }

  /**
   * The output of the command line, which must end with code 0. It is run again if a member did not
   * answer in time, as that finding advises.
   */
  private String ctl(String... arguments) throws Exception {
    Path program = Launcher.find().resolveSibling("matriarchctl");
    Patronictl ctl = new Patronictl(program, leader.spec().configuration(), Map.of());
    Patronictl.Result result = ctl.run(arguments);
    for (int left = 2; left > 0 && result.output().contains("Findings: not-tried. "); left--) {
      result = ctl.run(arguments);
    }
    assertThat(result.code()).as(result.output()).isZero();
    return result.output();
  }

  private void sql(DemoNode node, String... statements) throws SQLException {
    try (Connection connection = cluster.database().unhurried().node(node.spec(), "test");
        Statement statement = connection.createStatement()) {
      statement.execute("SET synchronous_commit = local");
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  /** Returns the servers' addresses. */
  private List<String> startEnsemble() throws IOException {
    List<String> addresses = Ports.free(6).stream().map(port -> "127.0.0.1:" + port).toList();
    List<String> members =
        IntStream.range(0, 3)
            .mapToObj(i -> EtcdProgram.member("etcd" + i, addresses.get(3 + i)))
            .toList();
    for (int i = 0; i < 3; i++) {
      Path data = mixed.directory().resolve("etcd" + i);
      etcd.add(
          new ProcessBuilder(
                  EtcdProgram.require()
                      .command("etcd" + i, data, addresses.get(i), addresses.get(3 + i), members))
              .redirectErrorStream(true)
              .redirectOutput(mixed.directory().resolve("etcd" + i + ".log").toFile())
              .start());
    }
    return addresses.subList(0, 3);
  }

  /** Certificate and key in one file. Unlike openssl, keytool can date a certificate back. */
  private Path certificateWithOneDayLeft() throws Exception {
    Path store = mixed.directory().resolve("old.p12");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.addAll(
        List.of(
            "-genkeypair -keyalg EC -dname CN=old -startdate -89d -validity 90".split(" ", -1)));
    command.addAll(List.of("-alias", "old", "-storepass", PASSWORD, "-keystore", store.toString()));
    assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
    KeyStore keys = KeyStore.getInstance(store.toFile(), PASSWORD.toCharArray());
    Path file = mixed.node(1).spec().home().resolve("old.pem");
    NodeFile.write(
        file,
        pem("CERTIFICATE", keys.getCertificate("old").getEncoded())
            + pem("PRIVATE KEY", keys.getKey("old", PASSWORD.toCharArray()).getEncoded()));
    DataOwner.ofThisProcess().give(file);
    return file;
  }

  private static String pem(String label, byte[] der) {
    return "-----BEGIN %s-----\n%s\n-----END %1$s-----\n"
        .formatted(label, Base64.getMimeEncoder().encodeToString(der));
  }
}
