package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.StopMode;
import io.matriarch.core.resource.TaskStage;
import io.matriarch.postgres.internal.parameters.ConfigurationFiles;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The gate is closed while a replica streams, and the replica still gets what it needs. */
@Tag("modules")
class ArchiveGateTest {
  private static final String ROWS = "SELECT count(*) FROM t";

  @RegisterExtension final PostgresHarness harness = new PostgresHarness();

  private Path archive;
  private String restore;
  private TestNode a;
  private TestNode b;

  @BeforeEach
  void aReplicaStreamsBehindAClosedGate() throws Exception {
    archive = Files.createDirectories(harness.folder().resolve("archive"));
    Files.setPosixFilePermissions(archive, PosixFilePermissions.fromString("rwxrwxrwx"));
    restore = "[ ! -e " + archive + "/slow ] || sleep 0.5; cp " + archive + "/%f %p";
    a = harness.node("a").primary();
    a.sql("CREATE TABLE t (x int)");
    b = harness.node("b").with(c -> c.recoveryConf(Map.of("restore_command", restore)));
    b.cloneFrom(a);
    until(() -> b.look().streaming() && isClosedOnlyForTheStream());
  }

  @Test
  void theGateOpensAfterTheStreamHasEndedAndClosesWithTheNextOne() throws Exception {
    leaveARowOnlyInTheArchive();
    until(() -> b.look() != null && "1".equals(b.ask(ROWS)));

    letTheReplicaStreamAgain();
  }

  @Test
  void aPromotionReplaysWhatOnlyTheArchiveHasAndSkipsItsTimelineNumbers() throws Exception {
    b.resource.configure(
        "{\"synchronous_mode\": true, " + b.cluster.substring(1), false, TestNode.call());
    b.join(1);
    assertThat(isClosedOnlyForTheStream()).isTrue();
    Files.writeString(archive.resolve("00000002.history"), "1\t0/1000000\ttrial\n");
    leaveARowOnlyInTheArchive();

    b.promote();

    assertThat(b.ask(ROWS)).isEqualTo("1");
    assertThat(b.look().position().orElseThrow().epoch()).isEqualTo(3);
    assertThat(Files.exists(marker(b), LinkOption.NOFOLLOW_LINKS)).isFalse();
  }

  @Test
  void aManualPromotionDuringAPauseSkipsTheTimelineNumbersOfTheArchive() throws Exception {
    Files.writeString(archive.resolve("00000002.history"), "1\t0/1000000\ttrial\n");
    b.resource.configure("{\"pause\": true, " + b.cluster.substring(1), false, TestNode.call());
    await()
        .atMost(Duration.ofSeconds(15))
        .until(() -> b.look().streaming() && !Files.exists(marker(b)));
    // The promotion then lasts long enough for the agent to notice that the stream has ended.
    Files.createFile(archive.resolve("slow"));

    b.sql("SELECT pg_promote()");

    assertThat(b.look().position().orElseThrow().epoch()).isEqualTo(3);
  }

  @Test
  void anAgentThatStopsLeavesTheGateOpen() throws Exception {
    b.resource.close();

    leaveARowOnlyInTheArchive();
    until(() -> "1".equals(b.ask(ROWS)));
  }

  @Test
  void anAgentThatIsKilledLeavesTheGateOpen() throws Exception {
    b.adopt();
    KillableAgent agent = KillableAgent.begin(b, a, "watch", "restore_command", archive);
    try {
      until(this::isClosedOnlyForTheStream);
    } finally {
      agent.kill();
    }

    leaveARowOnlyInTheArchive();
    until(() -> "1".equals(b.ask(ROWS)));

    letTheReplicaStreamAgain();
  }

  @Test
  void aMemberOfAStandbyClusterKeepsTheGateOpen() throws Exception {
    String standby =
        "{\"standby_cluster\": {\"host\": \"127.0.0.1\", \"port\": %d, \"restore_command\": \"%s\"}, %s"
            .formatted(a.port, restore, b.cluster.substring(1));
    b.resource.follow(new FollowRequest(a.asSource(), standby), new TestTask());

    until(() -> b.look().streaming() && !Files.exists(marker(b)) && !Files.exists(givenUp()));
    leaveARowOnlyInTheArchive();
    until(() -> b.look() != null && "1".equals(b.ask(ROWS)));
  }

  /** The files of a mounted data directory move one by one, and none may vanish meanwhile. */
  @Test
  void aReplicaThatIsBeingReinitializedGetsNoMarker() throws Exception {
    TestTask task =
        new TestTask(Duration.ofMinutes(2)) {
          @Override
          public void stage(TaskStage stage) {
            if (stages.isEmpty()) {
              await()
                  .during(Duration.ofSeconds(1))
                  .until(() -> b.look().streaming() && !Files.exists(marker(b)));
            }
            super.stage(stage);
          }
        };

    b.resource.rebuild(new FollowRequest(a.asSource(), b.cluster), task);

    assertThat(task.stages).isNotEmpty();
    b.startFollowing(a);
    until(() -> b.look().streaming() && isClosedOnlyForTheStream());
  }

  @Test
  void aBaseBackupOfTheReplicaHasNoClosedGate() throws Exception {
    Path backup = archive.resolve("backup");
    b.run(
        "pg_basebackup",
        "--dbname=host=127.0.0.1 user=replicator port=" + b.port,
        "--pgdata=" + backup,
        "--checkpoint=fast",
        "--no-sync");

    assertThat(isClosedOnlyForTheStream()).isTrue();
    assertThat(backup).isDirectoryNotContaining("glob:**/*matriarch*archive*");
  }

  /** The primary writes the row without any replication connection, and then stops. */
  private void leaveARowOnlyInTheArchive() throws Exception {
    a.sql("ALTER ROLE replicator NOLOGIN");
    a.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_replication");
    until(() -> "0".equals(a.ask("SELECT count(*) FROM pg_stat_replication")));
    a.sql("INSERT INTO t VALUES (1)");
    String segment = a.ask("SELECT pg_walfile_name(pg_switch_wal())");
    Path copy = archive.resolve("copy");
    Files.write(copy, Files.readAllBytes(a.dataDir.resolve("pg_wal").resolve(segment)));
    a.stop(StopMode.IMMEDIATE);
    assertThat(b.ask(ROWS)).isEqualTo("0");
    Files.move(copy, archive.resolve(segment));
  }

  private void letTheReplicaStreamAgain() throws Exception {
    a.startAsPrimary();
    a.sql("ALTER ROLE replicator LOGIN");
    until(() -> b.look().streaming() && isClosedOnlyForTheStream());
  }

  private boolean isClosedOnlyForTheStream() {
    return Files.exists(marker(b)) && !Files.exists(givenUp());
  }

  private Path givenUp() {
    return b.dataDir.resolve(ConfigurationFiles.ARCHIVE_GIVEN_UP);
  }

  private static Path marker(TestNode node) {
    return node.dataDir.resolve(ConfigurationFiles.NO_ARCHIVE);
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(Duration.ofSeconds(60)).until(condition);
  }
}
