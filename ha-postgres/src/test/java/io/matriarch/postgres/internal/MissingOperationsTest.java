package io.matriarch.postgres.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.matriarch.core.model.MonoTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MissingOperationsTest {
  private static final String BACKUPS = "{\"backup\": {\"full\": \"weekly\"}}";

  private final Operations missing = Operations.missing();

  @Test
  void aStepAndAnInspectionNameTheModule() {
    assertThatThrownBy(() -> missing.steps().undo(null)).hasMessageContaining("ha-operations");
    assertThatThrownBy(() -> missing.inspect(Optional.empty(), MonoTime.MAX))
        .hasMessageContaining("ha-operations");
  }

  @Test
  void onlyEnablingBackupsIsRefused() throws InterruptedException {
    assertThat(refusals("{}", BACKUPS)).singleElement().asString().contains("ha-operations");
    assertThat(refusals("{}", "{\"ttl\": 20}")).isEmpty();
    assertThat(refusals(BACKUPS, BACKUPS)).isEmpty();
    assertThat(refusals(BACKUPS, "{}")).isEmpty();
  }

  private List<String> refusals(String stored, String proposed) throws InterruptedException {
    return missing.backupRefusals(stored, proposed, List.of(), Map.of());
  }
}
