package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.api.SystemTicker;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.store.ClusterStore;
import io.matriarch.core.store.StoreRejectedException;
import io.matriarch.postgres.internal.leash.Leash;
import io.matriarch.testkit.store.InMemoryConnection;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@DisplayName("A node that is built with checks")
class StartupCheckTest {
  private static final Duration SOON = Duration.ofSeconds(60);
  private static final NodeName NAME = NodeName.of("node1");

  @RegisterExtension final PostgresHarness harness = new PostgresHarness();
  private final InMemoryConnection store = new InMemoryConnection(new SystemTicker());
  private final Neighbours neighbours = new Neighbours();
  private final int port = PostgresHarness.freePort();

  @AfterEach
  void end() {
    store.close();
  }

  @Test
  @DisplayName("starts while the store is away, and keeps its name from others while it answers")
  void theName() throws Exception {
    cutOffFromStore(true);
    try (PostgresNode node = member("data", port).buildChecked()) {
      neighbours.know("node1", node.ha());
      node.start();
      cutOffFromStore(false);
      node.awaitRole(Role.PRIMARY, SOON);
      await().atMost(SOON).until(() -> isPublished(node));

      assertThatThrownBy(() -> member("other", PostgresHarness.freePort()).buildChecked())
          .isInstanceOf(StartRefusedException.class)
          .hasMessage("Can't start; there is already a node named 'node1' running");

      assertThatThrownBy(() -> member("NODE1", "other", port).buildChecked())
          .hasMessage("name: 'NODE1' differs only in case from the member 'node1'; choose another");

      // As after a crash: the record stands, the server has the port, and no node answers.
      neighbours.forget("node1");
      member("data", port).buildChecked().close();

      assertThat(isPublished(node)).isTrue();
      assertThat(node.ha().refresh().toCompletableFuture().get().role()).isEqualTo(Role.PRIMARY);
    }
  }

  @Test
  @DisplayName("takes over a leash that is still armed, although its own is off")
  void theLeash() throws Exception {
    Path data = Files.createDirectory(harness.folder().resolve("data"));
    MonoTime end = store.ticker().now().plus(Duration.ofHours(1));
    try (Leash former = Leash.beside(data)) {
      former.guard(end, end, SOON);
    }
    assertThat(Leash.isArmedBeside(data)).isTrue();
    try (PostgresNode node = member("data", port).leash(LeashMode.OFF).buildChecked()) {
      node.start();
      node.awaitRole(Role.PRIMARY, SOON);
    }
    assertThat(Leash.isArmedBeside(data)).isFalse();
  }

  @Test
  @DisplayName("is refused a port that another program has, and gets it once that is free")
  void thePort() throws Exception {
    PostgresNodeBuilder member = member("data", port);
    try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      assertThatThrownBy(member::buildChecked)
          .isInstanceOf(StartRefusedException.class)
          .hasMessageStartingWith(
              "postgresql.listen: '127.0.0.1:" + taken.getLocalPort() + "' cannot be used");
      member("data", port).build().close();
    }

    member.buildChecked().close();
  }

  @Test
  @DisplayName("stays up beside data that have lost their control file, and says so")
  void theDamage() throws Exception {
    Path data = Files.createDirectory(harness.folder().resolve("data"));
    Files.createDirectory(data.resolve("base"));
    Files.createDirectory(data.resolve("pg_xact"));

    try (PostgresNode node = member("data", port).buildChecked()) {
      node.start();
      await().atMost(SOON).until(() -> isPublished(node));
      assertThat(
              node.ha()
                  .refresh()
                  .toCompletableFuture()
                  .get()
                  .report()
                  .flatMap(ResourceReport::problem))
          .hasValueSatisfying(
              line -> assertThat(line).contains("global/pg_control", "restore --to"));
    }
    assertThat(data.resolve("base")).exists();
  }

  @Test
  @DisplayName("is refused a directory with other files, and leaves them alone")
  void theData() throws Exception {
    Path data = Files.createDirectory(harness.folder().resolve("data"));
    Path letter = Files.writeString(data.resolve("letter.txt"), "mine");

    assertThatThrownBy(() -> member("data", port).buildChecked())
        .isInstanceOf(StartRefusedException.class)
        .hasMessageStartingWith("postgresql.data_dir: ");
    assertThat(letter).hasContent("mine");
  }

  @Test
  @DisplayName("is refused by a store that rejects it, and leaves that store open")
  void theStore() {
    ClusterStore rejecting =
        (ClusterStore)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ClusterStore.class},
                (proxy, method, arguments) -> {
                  assertThat(method.getName()).isEqualTo("read");
                  throw new StoreRejectedException("not authorized", null);
                });

    assertThatThrownBy(() -> member("data", port).store(rejecting, store.ticker()).buildChecked())
        .isInstanceOf(StartRefusedException.class)
        .hasMessage("the store refuses this node: not authorized");
  }

  @Test
  @DisplayName("is refused a name that PostgreSQL truncates, but only in synchronous mode")
  void aLongName() throws Exception {
    PostgresNodeBuilder member = member("n".repeat(64), "data", port);
    member.configuration("{\"synchronous_mode\": false}").buildChecked().close();

    assertThatThrownBy(member.configuration("{\"synchronous_mode\": true}")::buildChecked)
        .hasMessageContaining("is too long for a synchronous standby");
  }

  private PostgresNodeBuilder member(String directory, int onPort) {
    return member("node1", directory, onPort);
  }

  private PostgresNodeBuilder member(String name, String directory, int onPort) {
    PostgresConfig server =
        PostgresConfig.builder(name, "orders", harness.folder().resolve(directory))
            .binDir(PostgresHarness.binDir())
            .listen(List.of("127.0.0.1"), onPort)
            .superuser(Credentials.of("postgres", "super-secret"))
            .replication(Credentials.of("replicator", "repl-secret"))
            .parameters(TestNode.parameters(Map.of()))
            .build();
    return PostgresNode.builder(server)
        .store(store)
        .peers(neighbours)
        .apiUrl("http://node1:8008/patroni")
        .leash(LeashMode.OFF)
        .bootstrapConfiguration("{\"ttl\": 20, \"loop_wait\": 1, \"retry_timeout\": 3}");
  }

  private void cutOffFromStore(boolean cut) {
    store.store(new ClusterId("service", "orders")).cut(NAME, cut);
  }

  private static boolean isPublished(PostgresNode node) {
    return node.ha().reread().toCompletableFuture().join().view().stream()
        .anyMatch(view -> view.member(NAME).isPresent());
  }
}
