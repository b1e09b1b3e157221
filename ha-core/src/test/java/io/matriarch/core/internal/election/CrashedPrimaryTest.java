package io.matriarch.core.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.Layout;
import io.matriarch.core.internal.state.Capabilities;
import io.matriarch.core.internal.state.Continuity;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.DataState;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.core.resource.ResourceReportBuilder;
import io.matriarch.core.wire.SyncCodec.Epoch;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A crashed leader skips its survey only for a standby that calls itself ready. */
class CrashedPrimaryTest {
  @Test
  void aHealthyStandbyIsReady() {
    assertThat(isReady(replica(RunPhase.RUNNING))).isTrue();
  }

  @Test
  void aStandbyWhosePromotionMayFailOrWaitIsNotReady() {
    assertThat(isReady(replica(RunPhase.STARTING))).isFalse();
    assertThat(isReady(replica(RunPhase.UNRESPONSIVE))).isFalse();
    assertThat(isReady(replica(RunPhase.RUNNING).replayStuck("replay is paused"))).isFalse();
    assertThat(isReady(replica(RunPhase.RUNNING).replayBlocked(true))).isFalse();
    assertThat(isReady(replica(RunPhase.RUNNING).diskFull(true))).isFalse();
    assertThat(isReady(replica(RunPhase.RUNNING).spoiled(true))).isFalse();
    assertThat(isReady(replica(RunPhase.RUNNING).stopping(true))).isFalse();
  }

  private static ResourceReportBuilder replica(RunPhase phase) {
    return ResourceReport.builder(DataState.PRESENT, phase, Role.REPLICA);
  }

  private static boolean isReady(ResourceReportBuilder report) {
    Epoch epoch = new Epoch(3, new TreeMap<>(Map.of("a", "a1", "b", "b1")), "", Map.of());
    Layout layout = new Layout("--").listing(new Sync("a", List.of("b"), 0, Optional.of(epoch)));
    // The layout publishes no epochs, so a record of the leader would invalidate the epoch.
    layout.expiredRecords = "a";
    Situation s = layout.seenBy("b");
    report.identity(Optional.of("7000"));
    report.position(layout.position("b")).epochs(new Epochs("b1", 3, 0, Optional.empty()));
    Continuity intact =
        new Continuity(true, 0, false, layout.view().sync(), Optional.empty(), Optional.empty());
    NodeState state =
        s.state()
            .capableOf(new Capabilities(true, true, true))
            .withSync(s.state().sync().withContinuity(intact))
            .withResource(s.state().resource().reported(report.build(), s.now(), s.now()));
    return CrashedPrimary.isReadyToSucceed(new Situation(state, s.now()));
  }
}
