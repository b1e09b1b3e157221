package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.model.Role;
import io.matriarch.postgres.internal.parameters.ConfigurationFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The archive takes two seconds for each call, and never answers one that falls into the gap. */
@Tag("modules")
class SlowArchiveSwitchoverTest {
  private static final String RESTORE =
      """
      [ -e "$(dirname "$0")/slow" ] || exit 1
      if grep -qs '^ready' ../../node1/data/postmaster.pid; then when=before; else when=during; fi
      if [ ! -e standby.signal ]; then
        # The primary asks before its stop. Answer when the successor's own calls have begun.
        while [ -e "$(dirname "$0")/slow" ] && ! grep -qs matriarch.next "$(dirname "$0")/calls"; do sleep 0.05; done
        exit 1
      fi
      echo "$(basename "$(dirname "$PWD")") $when $2" >>"$(dirname "$0")/calls"
      [ $when = before ] && sleep 2 || while [ -e "$(dirname "$0")/slow" ]; do sleep 0.2; done
      exit 1
      """;

  @RegisterExtension final PostgresHarness harness = new PostgresHarness();

  @Test
  void noCallOfTheArchiveHoldsUpACleanSwitchover() throws Exception {
    Path archive = Files.createDirectories(harness.folder().resolve("archive"));
    Files.setPosixFilePermissions(archive, PosixFilePermissions.fromString("rwxrwxrwx"));
    Path script = Files.writeString(archive.resolve("restore"), RESTORE);
    String settings =
        """
        "synchronous_mode": true, "synchronous_mode_strict": true, "archive_patience": 600,
        "postgresql": {"parameters": {"archive_mode": "on", "archive_command": "true"},
          "recovery_conf": {"restore_command": "sh %s %%f %%p"}},
        """
            .formatted(script);
    try (ThreeNodes cluster = new ThreeNodes(settings)) {
      cluster.sql("node1", "INSERT INTO orders VALUES (1)");
      String standby =
          await().atMost(ThreeNodes.SOON).until(() -> standby(cluster), it -> !it.isEmpty());
      Path marker = cluster.dataDirectory(standby).resolve(ConfigurationFiles.NO_ARCHIVE);
      await().atMost(ThreeNodes.SOON).until(() -> Files.exists(marker));
      Path slow = Files.createFile(archive.resolve("slow"));
      try {
        cluster.node("node1").switchover(standby);
        cluster.node(standby).awaitRole(Role.PRIMARY, ThreeNodes.SOON);
        cluster.sql(standby, "INSERT INTO orders VALUES (2)");
      } finally {
        Files.delete(slow);
      }

      assertThat(cluster.ids(standby)).containsExactly(1L, 2L);
      assertThat(Files.readAllLines(archive.resolve("calls")))
          .as("what the successor's agent has asked")
          .filteredOn(call -> call.startsWith(standby) && call.contains("matriarch"))
          .contains(standby + " before pg_wal/pgsql_tmp.matriarch.timelines")
          .as("a promotion waits for the calls that write these files")
          .noneMatch(call -> call.matches(".*matriarch\\.(history|segment)"));
      assertThat(Files.readAllLines(archive.resolve("calls")))
          .as("what the successor and its agent have asked between the stop and the promotion")
          .noneMatch(call -> call.startsWith(standby + " during"))
          .as("the third node is neither listed nor named, and prepares no promotion")
          .filteredOn(call -> call.endsWith("matriarch.next"))
          .allMatch(call -> call.startsWith(standby));
    }
  }

  @Test
  void aPausedReplicaWithoutAStreamAsksTheArchive() throws Exception {
    Path archive = Files.createDirectories(harness.folder().resolve("archive"));
    Files.setPosixFilePermissions(archive, PosixFilePermissions.fromString("rwxrwxrwx"));
    String settings =
        """
        "postgresql": {"recovery_conf": {"restore_command": "cp %s/%%f %%p"}},
        """
            .formatted(archive);
    try (ThreeNodes cluster = new ThreeNodes(settings)) {
      Path marker = cluster.dataDirectory("node2").resolve(ConfigurationFiles.NO_ARCHIVE);
      await().atMost(ThreeNodes.SOON).until(() -> Files.exists(marker));
      cluster.pause();

      cluster.sql("node1", "ALTER ROLE replicator NOLOGIN");
      cluster.sql("node1", "SELECT pg_terminate_backend(pid) FROM pg_stat_replication");
      await().atMost(ThreeNodes.SOON).until(() -> !Files.exists(marker));
      cluster.sql("node1", "INSERT INTO orders VALUES (1)");
      String segment = ask(cluster, "SELECT pg_walfile_name(pg_switch_wal())");
      Path copy = archive.resolve("copy");
      Files.write(
          copy, Files.readAllBytes(cluster.dataDirectory("node1").resolve("pg_wal/" + segment)));
      Files.move(copy, archive.resolve(segment));

      await().atMost(ThreeNodes.SOON).until(() -> cluster.ids("node2").contains(1L));
    }
  }

  private static String standby(ThreeNodes cluster) throws Exception {
    return ask(
        cluster, "SELECT application_name FROM pg_stat_replication WHERE sync_state = 'sync'");
  }

  private static String ask(ThreeNodes cluster, String query) throws Exception {
    try (Connection connection = cluster.connect("node1");
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      return row.next() ? row.getString(1) : "";
    }
  }
}
