package io.matriarch.cli.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.testkit.store.StoreKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RestartCommandTest {
  private static final String RESTART = "POST /restart";
  private static final String ROLLING = " /ha/rolling-restart";

  private final RecordedMembers batman = new RecordedMembers();

  @AfterEach
  void close() {
    batman.close();
  }

  @Test
  void the_first_failure_spares_the_others() {
    batman.api(1).answers(RESTART, 503, "restart failed: PostgreSQL did not start");

    assertThat(run(1, "restart", "batman", "--force").errors())
        .isEqualTo("Error: the restart of pg1 is not done; not restarted: pg2, pg0\n");
    assertThat(batman.api(0).requests()).isEmpty();
    assertThat(batman.api(2).requests()).isEmpty();
  }

  @Test
  void a_restart_that_would_block_commits_says_so_first() {
    batman.write(StoreKeys.CONFIG, "{\"synchronous_mode\":true,\"synchronous_mode_strict\":true}");
    batman.allAnswer(RESTART, 200, "restarted successfully");
    assertThat(run(0, "restart", "batman", "pg1", "--force").errors()).isEmpty();

    batman.member(
        "pg2", batman.replica(2, RecordedMembers.POSITION, ",\"tags\":{\"nosync\":true}"));

    assertThat(run(0, "restart", "batman", "pg1", "--force").errors())
        .contains("Commits would wait until pg1 streams again", "synchronous_mode_strict=false");
  }

  @Test
  void a_member_that_needs_no_restart_is_no_failure() {
    batman.api(1).answers(RESTART, 503, "restart conditions are not satisfied");
    batman.allAnswer(RESTART, 200, "restarted successfully");

    assertThat(run(0, "restart", "batman", "--force", "--pg-version", "15.9").printed())
        .endsWith("Success: restart on member pg0\n");
  }

  @Test
  void a_lowered_limit_goes_to_the_primary_first_and_is_replayed_before_a_replica_restarts() {
    String lowered =
        """
        ,"pending_restart":true,"pending_restart_reason":\
        {"max_connections":{"old_value":"100","new_value":"50"}}""";
    String replica = "{\"state\":\"running\",\"role\":\"replica\",\"xlog\":{\"replayed_location\":";
    batman.member("pg0", batman.primary(0, lowered));
    batman.member("pg1", batman.replica(1, RecordedMembers.POSITION, lowered));
    batman.allAnswer(RESTART, 200, "restarted successfully");
    batman
        .api(0)
        .answers(
            "GET /patroni",
            200,
            "{\"state\":\"running\",\"role\":\"primary\",\"xlog\":{\"location\":9}}");
    batman.api(1).answers("GET /patroni", 200, replica + "8}}");
    batman.api(1).answers("GET /patroni", 200, replica + "9}}");

    assertThat(run(0, "restart", "batman", "--force", "--pending").printed())
        .endsWith("Success: restart on member pg0\nSuccess: restart on member pg1\n");
    assertThat(batman.api(1).requests())
        .containsExactly("GET /patroni", "GET /patroni", RESTART + " {\"restart_pending\":true}");
  }

  @Test
  void a_rolling_restart_passes_patroni_over_and_shows_its_progress() {
    batman.api(0).answers("GET" + ROLLING, 200, "{\"state\":\"running\",\"role\":\"primary\"}");
    batman
        .api(1)
        .answers("POST" + ROLLING, 202, "{}")
        .answers("GET" + ROLLING, 200, progress("running", "waiting for pg1 to stream"))
        .answers("GET" + ROLLING, 200, progress("done", "restarted pg1"));

    assertThat(run(0, "restart", "batman", "pg1", "--rolling", "--force").printed())
        .containsOnlyOnce(" restart pg1\n")
        .endsWith("  waiting for pg1 to stream\nSuccess: restarted pg1\n");
    assertThat(batman.api(1).requests())
        .filteredOn(request -> request.startsWith("POST"))
        .singleElement()
        .asString()
        .contains("\"members\":[\"pg1\"]");
  }

  @Test
  void a_rolling_restart_warns_before_it_asks() {
    allRun(",\"logical_slots\":[\"feed\"]");

    assertThat(run(1, "restart", "batman", "--rolling").errors())
        .contains(
            "Warning: these logical slots might not survive a switchover to pg1: feed\n",
            "Warning: the leader pg0 will restart in place");
    assertThat(batman.api(0).requests()).containsExactly("GET /patroni");
  }

  private void allRun(String onPrimary) {
    batman
        .api(0)
        .answers(
            "GET /patroni", 200, "{\"state\":\"running\",\"role\":\"primary\"" + onPrimary + "}");
    for (int i = 1; i <= 2; i++) {
      batman
          .api(i)
          .answers(
              "GET /patroni",
              200,
              "{\"state\":\"running\",\"role\":\"replica\",\"replication_state\":\"streaming\"}");
    }
  }

  @Test
  void a_rolling_restart_that_fails_is_an_error() {
    allRun("");
    batman.allAnswer("POST" + ROLLING, 202, "{}");
    batman.allAnswer("GET" + ROLLING, 200, progress("failed", "pg1: FATAL: no"));

    assertThat(run(1, "restart", "batman", "--rolling", "--force").errors())
        .isEqualTo("Error: pg1: FATAL: no\n");
  }

  @Test
  void a_rolling_restart_that_cannot_be_is_refused() {
    allRun("");
    assertThat(run(1, "restart", "batman", "--rolling", "--force").errors())
        .isEqualTo("Error: no member knows rolling restarts; upgrade the agents\n");
    assertThat(run(1, "restart", "batman", "--rolling", "--any").errors())
        .startsWith("Error: --rolling takes no --any");
    assertThat(run(1, "restart", "batman", "--rolling", "--timeout", "2d").errors())
        .startsWith("Error: --timeout: 172800 s is out of range");
  }

  @Test
  void flush_cancels_a_rolling_restart() {
    batman.api(0).answers("DELETE" + ROLLING, 200, "rolling restart cancelled");

    assertThat(run(0, "flush", "batman", "rolling-restart").printed())
        .isEqualTo("Success: rolling restart cancelled\n");
  }

  private static String progress(String state, String message) {
    return "{\"id\":\"1\",\"state\":\"%s\",\"steps\":[\"restart pg1\"],\"message\":\"%s\"}"
        .formatted(state, message);
  }

  private FakeTerminal run(int exit, String... arguments) {
    FakeTerminal terminal = new FakeTerminal();
    assertThat(batman.run(terminal, arguments)).as(terminal.shown()).isEqualTo(exit);
    return terminal;
  }
}
