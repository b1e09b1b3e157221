package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.Timing;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.wire.SyncCodec;
import io.matriarch.core.wire.SyncCodec.Sync;
import io.matriarch.postgres.internal.leash.Leash;
import io.matriarch.postgres.internal.parameters.StandbyNames;
import io.matriarch.testkit.store.InMemoryConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A node that is described by code")
class PostgresNodeBuilderTest {
  private final InMemoryConnection store = new InMemoryConnection(TestTicker.REAL);
  @TempDir Path folder;

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  @DisplayName("says in one line what is missing")
  void whatIsMissingIsNamed() {
    assertThatThrownBy(() -> PostgresNode.builder("orders", "node1").build())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage(
            "PostgresNode node1: store: is missing;"
                + " say where leader and members are written down");
    assertRefused(
        node -> node.listen("*", 5432),
        "listen: '*' is no address that others can reach; name one with advertise");
  }

  @Test
  @DisplayName("says in one line which value cannot be used")
  void whatIsWrongIsNamed() {
    assertRefused(
        node -> node.ttl(Duration.ofSeconds(2)),
        "ttl: '2' is below the minimum of 3 s; change one of ttl, loop_wait and retry_timeout");
    assertRefused(
        node -> node.maximumLag(-1),
        "maximum_lag_on_failover: '-1' is not a usable number; write bytes as a plain number");
    assertRefused(
        node -> node.configuration("{\"citus\": {\"group\": 0}}"),
        "citus: is not there yet; switch it off");
    assertRefused(
        node -> node.parameter("max_connections", "many"),
        "postgresql.parameters.max_connections: 'many' is not a number from 25 to 262143;"
            + " write e.g. 100");
    assertRefused(node -> node.listen("127.0.0.1", 0), "port 0 is not between 1 and 65535");
    assertThatThrownBy(() -> PostgresNode.builder("orders", "node1").configuration("ttl: 20"))
        .hasMessage("configuration: is not a JSON object; write e.g. {\"ttl\": 30}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"db,2", " db", "db ", "db\n", "d\0b", ".", "..", "*", "db\\x41"})
  void aNameThatTheStoreCannotHoldIsRefused(String name) {
    assertThatThrownBy(complete(name)::build)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageEndingWith("; choose another");
  }

  @ParameterizedTest
  @ValueSource(strings = {"db 2", "10.0.0.1:5432", "nöde", "it's \"db\"", "any", "a\\b"})
  void everyOtherNameSurvivesTheListsOfStandbys(String name) {
    complete(name).build().close();

    Sync sync = new Sync("leader", List.of(name), 0);
    assertThat(SyncCodec.decode(SyncCodec.encode(sync))).contains(sync);
    SyncStandbys standbys = new SyncStandbys(false, 1, SyncStandbys.names(List.of(name)));
    assertThat(StandbyNames.parse(StandbyNames.text(standbys))).contains(standbys);
  }

  @Test
  @DisplayName("refuses calls that contradict each other")
  void contradictionsAreNamed() {
    Leash own = new Leash(folder, folder, folder, TestTicker.REAL);
    assertRefused(
        node -> node.watchdog(own, false).leash(LeashMode.ON),
        "watchdog: is a second leash; remove it, and keep leash");
    PostgresConfig server = PostgresConfig.builder("node1", "orders", folder).build();
    assertThatThrownBy(() -> PostgresNode.builder(server).listen("127.0.0.1", 5433))
        .hasMessage(
            "PostgresNode node1: listen: the server was given as a PostgresConfig; set it there");
    assertThatThrownBy(() -> complete().proxy("pool", 0))
        .hasMessage("PostgresNode node1: proxy: port 0 is not between 1 and 65535");
  }

  @Test
  @DisplayName("stores a whole bootstrap configuration as it is, until a call changes it")
  void aWholeConfigurationIsKept() {
    PostgresConfig server = PostgresConfig.builder("node1", "orders", folder).build();
    NewClusterConfig config = new NewClusterConfig();

    config.replace("{\"ttl\": 1, \"synchronous_mode\": true}");
    assertThat(config.toJson(server)).isEqualTo("{\"ttl\": 1, \"synchronous_mode\": true}");

    config.replace("{\"synchronous_mode\": false}");
    config.put("ttl", 40);
    assertThat(config.toJson(server)).isEqualTo("{\"synchronous_mode\":false,\"ttl\":40}");
  }

  @Test
  void aWholeConfigurationGetsTheMajorityRuleUnlessItChoosesItsReplication() {
    PostgresConfig server = PostgresConfig.builder("node1", "orders", folder).build();
    NewClusterConfig config = new NewClusterConfig();

    config.replace("{}");
    assertThat(ClusterConfig.parse(config.toJson(server)).majority()).isPresent();

    for (String chosen :
        List.of(
            "{\"maximum_lag_on_failover\": 1048576}",
            "{\"postgresql\": {\"parameters\": {\"synchronous_standby_names\": \"*\"}}}")) {
      config.replace(chosen);
      assertThat(config.toJson(server)).isEqualTo(chosen);
    }
  }

  @Test
  void aNewClusterHasTheDefaultsOfInit() {
    PostgresConfig server = PostgresConfig.builder("node1", "orders", folder).build();

    assertThat(Json.object(new NewClusterConfig().toJson(server)).orElseThrow())
        .containsEntry("synchronous_mode", "quorum")
        .containsEntry("synchronous_majority", true)
        .containsEntry("fast_failover", true)
        .containsEntry("failsafe_mode", true);
    assertThat(ClusterConfig.parse(new NewClusterConfig().toJson(server)).timing())
        .isEqualTo(
            new Timing(Duration.ofSeconds(10), Duration.ofSeconds(2), Duration.ofSeconds(3)));
  }

  @Test
  @DisplayName("begins a cluster whose pauses fit into its ttl")
  void pausesFollowTheTtl() {
    NewClusterConfig config = new NewClusterConfig();
    config.ttl(Duration.ofSeconds(20));
    config.parameter("work_mem", "8MB");
    config.merge("{\"failsafe_mode\": true}");
    PostgresConfig server = PostgresConfig.builder("node1", "orders", folder).build();

    ClusterConfig read = ClusterConfig.parse(config.toJson(server));

    assertThat(read.timing())
        .isEqualTo(
            new Timing(Duration.ofSeconds(20), Duration.ofSeconds(6), Duration.ofSeconds(6)));
    assertThat(read.failsafeMode()).isTrue();
    assertThat(Json.object(config.toJson(server)).orElseThrow().get("postgresql"))
        .isEqualTo(Map.of("use_pg_rewind", true, "parameters", Map.of("work_mem", "8MB")));
  }

  @Test
  @DisplayName("keeps its passwords to itself")
  void secretsAreNotShown() {
    PostgresNodeBuilder node = complete();

    assertThat(node.toString() + node.build()).doesNotContain("s3cret");
  }

  @Test
  @DisplayName("takes only a server with all its tools, of the version of the data")
  void theServerIsFound() throws Exception {
    assumeThat(PostgresHarness.installedBinDir()).isNotNull();
    assertThat(InstalledServer.find(folder)).isEqualTo(PostgresHarness.installedBinDir());

    Files.writeString(folder.resolve("PG_VERSION"), "999\n");
    assertThat(InstalledServer.find(folder).resolve("pg_basebackup")).isExecutable();
  }

  private void assertRefused(Consumer<PostgresNodeBuilder> change, String line) {
    PostgresNodeBuilder node = complete();
    change.accept(node);
    assertThatThrownBy(node::build)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("PostgresNode node1: " + line);
  }

  private PostgresNodeBuilder complete() {
    return complete("node1");
  }

  private PostgresNodeBuilder complete(String name) {
    return PostgresNode.builder("orders", name)
        .store(store)
        .dataDirectory(folder.resolve("data"))
        .programs(folder)
        .superuser("postgres", "s3cret")
        .replication("replicator", "s3cret")
        .peers(new Neighbours());
  }
}
