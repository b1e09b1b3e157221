package io.matriarch.postgres.datasource;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("The text of a statement")
class SessionStateTest {
  private final SessionState.Clues clues = new SessionState.Clues();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET app.tenant = 1",
        "select 1;set\n session app.tenant TO 1",
        "SET /* who */ \"app\".\"tenant\"=1",
        "SET \"app.tenant\" = 1",
        "SELECT pg_catalog.set_config( 'app.tenant'::text, ?, false)",
        "DO 'BEGIN PERFORM set_config(''app.tenant'', ''1'', false); END'",
        "DO $$ BEGIN EXECUTE format('SET app.tenant = %L', 1); END $$"
      })
  @DisplayName("names a custom setting")
  void namesAreFound(String sql) {
    clues.read(sql);

    assertThat(clues.names()).containsExactly("app.tenant");
    assertThat(clues.obstacle()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT set_config(?, ?, false)",
        "SELECT set_config('app.' || ?, ?, ?)",
        "DO $$ BEGIN EXECUTE 'SET ' || 'a.b = 1'; END $$",
        "DO $$ BEGIN EXECUTE format('SET app.%I = 1', 'b'); END $$",
        "SELECT setseed(0.5)",
        "LOAD 'auto_explain'"
      })
  @DisplayName("shows state that cannot be read")
  void obstaclesAreFound(String sql) {
    clues.read(sql);

    assertThat(clues.obstacle()).isPresent();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE plant SET seed = 1.5, load = 'the sun has set' OFFSET 1",
        "SELECT set_config(?, ?, true), set_config('search_path', ?, false)",
        "SET LOCAL app.tenant = 1"
      })
  @DisplayName("may leave nothing to look for")
  void othersAreHarmless(String sql) {
    clues.read(sql);

    assertThat(clues.names()).isEmpty();
    assertThat(clues.obstacle()).isEmpty();
  }
}
