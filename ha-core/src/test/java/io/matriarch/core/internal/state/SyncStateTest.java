package io.matriarch.core.internal.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.Confirmations;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReportBuilder;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SyncStateTest {
  @Test
  void aCommitBetweenTheLastLookAndANewSettingIsRequired() {
    SyncState state =
        SyncState.initial()
            .seen(waitingFor(List.of("a", "b"), 100), MonoTime.MIN)
            .seen(waitingFor(List.of("a", "b"), 200), MonoTime.MIN)
            .ordered(true, MonoTime.MIN)
            .seen(primary(250).build(), MonoTime.MIN)
            .seen(waitingFor(List.of("b"), 300), MonoTime.MIN);

    assertThat(state.required()).isEqualTo(300);
    assertThat(state.seen(waitingFor(List.of("b"), 400), MonoTime.MIN).required()).isEqualTo(300);
  }

  /** The standby a keeps up, and b stands still. */
  private static ResourceReport waitingFor(List<String> anyOf, long offset) {
    return primary(offset)
        .confirmations(
            new Confirmations(
                Optional.of(new SyncStandbys(true, 1, SyncStandbys.names(anyOf))),
                new TreeMap<>(Map.of("a", offset, "b", 100L))))
        .build();
  }

  private static ResourceReportBuilder primary(long offset) {
    return ResourceReport.builder(
            ResourceReport.DataState.PRESENT, ResourceReport.RunPhase.RUNNING, Role.PRIMARY)
        .position(new Position(1, offset));
  }
}
