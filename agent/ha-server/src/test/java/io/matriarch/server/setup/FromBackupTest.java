package io.matriarch.server.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.matriarch.core.config.Json;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class FromBackupTest {
  private static final Map<String, Object> FOUND =
      json(
          """
          {"synchronous_mode": true, "pause": true, "rolling_restart": {"id": 1},
           "archive_owner": "demo", "backup": {"full": "daily"},
           "postgresql": {"callbacks": {"on_role_change": "move-address"},
             "create_replica_methods": ["pgbackrest"], "recovery_conf": {"restore_command": "get"},
             "parameters": {"work_mem": "7MB", "archive_command": "put", "archive_mode": "on"},
             "parameters_primary": {"Archive_Library": "put", "max_logical_replication_workers": 6}}}
          """);

  private static Map<String, Object> json(String text) {
    return Json.object(text).orElseThrow();
  }

  @Test
  void aReplacementKeepsItsStanzaUnderAnotherNameAndIsNotPaused() {
    assertThat(FromBackup.configuration(FOUND, "demo", "heir", "demo", true))
        .containsOnlyKeys("synchronous_mode", "archive_owner", "backup", "postgresql")
        .containsEntry("archive_owner", "heir")
        .containsEntry("backup", Map.of("full", "daily", "stanza", "demo"))
        .containsEntry("postgresql", FOUND.get("postgresql"));
  }

  @Test
  void theOriginalsMembersDoNotCountForTheMajority() {
    Map<String, Object> found =
        json(
            """
            {"synchronous_mode": "quorum", "synchronous_majority": true, "synchronous_mode_strict": true,
             "majority": {"members": {"a": true, "b": true, "c": true},
                          "applied": {"synchronous_mode_strict": true}}}
            """);

    assertThat(FromBackup.configuration(found, "demo", "demo", "demo", true))
        .containsOnlyKeys("synchronous_mode", "synchronous_majority");
  }

  @Test
  void aReplacementInheritsNoPermissionThatItsOriginalLacked() {
    assertThat(FromBackup.configuration(FOUND, "other", "demo", "other", true))
        .doesNotContainKey("archive_owner");
  }

  @Test
  void aCopyHasNothingThatActsOnTheOriginalsSurroundings() {
    assertThat(json(Json.compact(FromBackup.configuration(FOUND, "demo", "demo", "demo", false))))
        .isEqualTo(
            json(
                """
                {"synchronous_mode": true,
                 "postgresql": {"recovery_conf": {}, "parameters_primary": {},
                   "parameters": {"work_mem": "7MB", "max_logical_replication_workers": 0}}}
                """));
  }

  @ParameterizedTest
  @CsvSource({
    "--to=latest, --to: is valid only with --from-backup",
    "--from-backup --to=yesterday, is no time with a zone",
    "--from-backup --as=twin, write replacement or copy",
    "--from-backup --timeline=0, is not a valid timeline"
  })
  void aWrongOptionIsRefused(String options, String why) {
    FromBackup given = CommandLine.populateCommand(new FromBackup(), options.split(" ", -1));
    assertThatThrownBy(() -> given.check(false)).hasMessageContaining(why);
  }
}
