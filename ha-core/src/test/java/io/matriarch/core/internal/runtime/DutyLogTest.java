package io.matriarch.core.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.api.NodeSettings;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.internal.event.TaskEvent;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.internal.state.TaskSlot;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.DataState;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.core.resource.StopMode;
import io.matriarch.core.store.StoreTraits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DutyLogTest {
  private static final MonoTime NOW = new MonoTime(0);

  @Test
  void eachNeglectedDutyIsNamedOnce() {
    assertThat(lines("notes://a:1"))
        .satisfiesExactly(
            line -> assertThat(line).contains("growing pauses"),
            line -> assertThat(line).contains("TaskStage.shutdownCheckpoint"),
            line -> assertThat(line).contains("ResourceReportBuilder.position"),
            line -> assertThat(line).contains("stays writable", "HaNodeBuilder.leash"),
            line -> assertThat(line).contains("ResourceReportBuilder.confirmations"));
    assertThat(lines("postgres://a:1")).hasSize(1);
  }

  @Test
  void anAddressThatNobodyCanFollowIsNamedOnce() {
    for (String address : List.of("ledger-0", "ledger:7001", "ledger://a")) {
      assertThat(lines(address))
          .filteredOn(line -> line.contains("scheme://host:port"))
          .singleElement()
          .asString()
          .contains(address);
    }
    assertThat(lines("")).noneMatch(line -> line.contains("scheme://host:port"));
  }

  @Test
  void onlyPostgresIsCalledSo() {
    String reason = "waiting for postgres on (postgres)";

    assertThat(DutyLog.worded(reason, state("notes://a:1")))
        .isEqualTo("waiting for the resource on (postgres)");
    assertThat(DutyLog.worded(reason, state("postgres://a:1"))).isEqualTo(reason);
    assertThat(DutyLog.worded("Wal position of WAL-1: 2:0/10, no WAL.", state("notes://a:1")))
        .isEqualTo("position of WAL-1: 2:16, no data.");
  }

  private static List<String> lines(String address) {
    List<String> lines = new ArrayList<>();
    DutyLog log = new DutyLog(lines::add);
    TaskEvent done = new TaskEvent.Finished(1, new TaskEvent.Outcome.Done());
    log.stepped(state(address), done, state(address));
    log.stepped(state(address), done, state(address));
    return lines;
  }

  private static NodeState state(String address) {
    NodeState fresh =
        NodeState.initial(
            NodeSettings.of(new ClusterId("service", "a"), NodeName.of("a"), address, "", "{}"),
            new StoreTraits("test", StoreTraits.ExpirySide.SERVER, Duration.ofSeconds(10)),
            ClusterConfig.DEFAULT,
            NOW);
    ResourceReport report =
        ResourceReport.builder(DataState.PRESENT, RunPhase.RUNNING, Role.PRIMARY).build();
    TaskSpec stop = new TaskSpec.Stop(StopMode.GRACEFUL, true);
    TaskSlot.Running task =
        new TaskSlot.Running(
            1, stop, NOW, NOW, "", "", false, Optional.empty(), Optional.empty(), false);
    TaskSlot.Repeats repeats = new TaskSlot.Repeats(stop.label(), 4, NOW);
    return fresh
        .withConfig(ClusterConfig.parse("{\"synchronous_mode\": true}"))
        .withResource(fresh.resource().reported(report, NOW, NOW))
        .withTasks(new TaskSlot(Optional.of(task), Optional.empty(), Optional.of(repeats)));
  }
}
