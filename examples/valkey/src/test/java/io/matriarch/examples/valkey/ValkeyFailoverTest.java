package io.matriarch.examples.valkey;

import static io.matriarch.examples.valkey.ValkeyConformanceTest.PORTS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.Endpoint;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.curator.test.InstanceSpec;
import org.apache.curator.test.TestingServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** The tests share three members, each in a JVM of its own. Their logs stay in {@code target}. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
class ValkeyFailoverTest {
  private final List<Member> members = new ArrayList<>();
  private final List<ProcessHandle> orphans = new ArrayList<>();
  private Path bin;
  private Path folder;
  private TestingServer store;
  private Member primary;
  private int writes;

  private final class Member {
    final String name = "n" + members.size();
    final Endpoint server = new Endpoint("127.0.0.1", PORTS.next());
    final String api = "127.0.0.1:" + PORTS.next();
    Process jvm;

    void start() throws IOException {
      String address = "127.0.0.1:" + server.port();
      jvm =
          java(
                  ValkeyMain.class.getName(),
                  name,
                  address,
                  api,
                  store.getConnectString(),
                  "" + bin,
                  name)
              .redirectOutput(
                  ProcessBuilder.Redirect.appendTo(folder.resolve(name + ".log").toFile()))
              .start();
    }

    boolean says(String command, String text) {
      try {
        return Valkey.send(server, command).contains(text);
      } catch (IOException down) {
        return false;
      }
    }

    long serverPid() throws IOException {
      return Long.parseLong(Files.readString(folder.resolve(name + "/server.pid")).strip());
    }

    List<ProcessHandle> killJvm() {
      List<ProcessHandle> left = jvm.descendants().toList();
      orphans.addAll(left);
      jvm.destroyForcibly().onExit().join();
      return left;
    }
  }

  @BeforeAll
  void startCluster() throws Exception {
    bin = ValkeyConformanceTest.bin();
    folder = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "cluster");
    store =
        new TestingServer(new InstanceSpec(null, PORTS.next(), -1, -1, true, -1, 1000, -1), true);
    Files.writeString(
        folder.resolve("ctl.yml"),
        "restapi: {authentication: {username: admin, password: secret}}\n"
            + "scope: valkey\nzookeeper: {hosts: '"
            + store.getConnectString()
            + "'}");
    for (int i = 0; i < 3; i++) {
      members.add(new Member());
      members.get(i).start();
    }
    awaitWholeCluster();
  }

  @AfterAll
  void endCluster() throws IOException {
    members.forEach(Member::killJvm);
    orphans.forEach(ProcessHandle::destroyForcibly);
    if (store != null) {
      store.close();
    }
  }

  @BeforeEach
  void writeWhatOnlyTheReplicasWouldKeep() throws IOException {
    Valkey.send(primary.server, "RPUSH writes " + ++writes);
    awaitWholeCluster();
  }

  @AfterEach
  void awaitWholeCluster() {
    until(
        () ->
            primaries().size() == 1
                && members.stream().filter(it -> it.says("INFO", "link_status:up")).count() == 2);
    until(() -> members.stream().allMatch(it -> it.says("LLEN writes", ":" + writes + "\r")));
    primary = primaries().get(0);
  }

  @Test
  void aKilledServerDoesNotLeadWithItsOldSnapshot() throws IOException {
    ProcessHandle.of(primary.serverPid()).orElseThrow().destroyForcibly();
    awaitFailover();
  }

  @Test
  void theLeashEndsThePrimaryOfAKilledJvm() throws IOException {
    primary.killJvm();
    awaitFailover();
    primary.start();
  }

  @Test
  void aKilledMachineIsReplacedAndRejoins() throws IOException {
    primary.killJvm().forEach(ProcessHandle::destroyForcibly);
    awaitFailover();
    primary.start();
  }

  @Test
  void anOperatorSwitchesOverAndReadsNoWordOfPostgres() throws IOException {
    String said = ctl("list") + ctl("check") + ctl("switchover", "--force");
    awaitFailover();
    Files.writeString(folder.resolve("ctl.log"), said);

    assertThat(said + Files.readString(folder.resolve(primary.name + ".log")))
        .contains("Epoch", "Offset")
        .doesNotContainPattern("(?i)postgres|\\b(WAL|LSN|TL|timeline|no.leash)\\b");
  }

  @Test
  void keepsItsLabelWhenAClientDeletesAllKeys() throws IOException {
    Valkey.send(primary.server, "FLUSHALL\nRPUSH writes 1");
    writes = 1;

    assertThat(new Valkey(bin, folder, primary.server).state(primary.server).label()).isNotEmpty();
  }

  @Test
  void keepsTheRoleOfABusyReplicaThatAnotherJvmStarted() throws IOException {
    Member replica = members.get(members.indexOf(primary) == 0 ? 1 : 0);
    Valkey found = new Valkey(bin, folder.resolve(replica.name), replica.server);
    Call call = new Call(MonoTime.MAX, Duration.ofSeconds(10));
    assertThat(found.observe(call).role()).isEqualTo(Role.REPLICA);

    assertThat(replica.says("CLIENT PAUSE 6000", "")).as("it answers QUIT").isFalse();
    ResourceReport busy = found.observe(call);

    assertThat(busy.running()).isEqualTo(ResourceReport.RunPhase.UNRESPONSIVE);
    assertThat(busy.role()).isEqualTo(Role.REPLICA);
  }

  private void awaitFailover() {
    until(() -> primaries().stream().anyMatch(it -> !it.equals(primary)));
    assertThat(primaries()).hasSize(1);
  }

  private List<Member> primaries() {
    return members.stream().filter(it -> it.says("INFO replication", "role:master")).toList();
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(Duration.ofSeconds(90)).until(condition);
  }

  private String ctl(String... arguments) throws IOException {
    ProcessBuilder ctl = java("io.matriarch.cli.CtlMain", "-c", "ctl.yml");
    ctl.command().add(1, "-Dorg.slf4j.simpleLogger.defaultLogLevel=error");
    ctl.command().addAll(List.of(arguments));
    return new String(ctl.start().getInputStream().readAllBytes(), UTF_8);
  }

  private ProcessBuilder java(String... arguments) {
    String classPath =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    ProcessBuilder java =
        new ProcessBuilder(System.getProperty("java.home") + "/bin/java", "-cp", classPath);
    java.command().addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    java.command().addAll(List.of(arguments));
    java.environment().put("API_PASSWORD", "secret");
    return java.directory(folder.toFile()).redirectErrorStream(true);
  }
}
