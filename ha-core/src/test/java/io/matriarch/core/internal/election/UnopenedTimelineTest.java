package io.matriarch.core.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.Layout;
import io.matriarch.core.internal.state.Capabilities;
import io.matriarch.core.internal.state.Continuity;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Epochs.Opening;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.wire.SyncCodec.Epoch;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The last opening is on timeline 1, and c is a replica on timeline 2. */
class UnopenedTimelineTest {
  private static final Opening OPENING = new Opening(3, new Position(1, 100));
  private static final Position END = new Position(2, 500);
  private static final MonoTime NOW = new MonoTime(0);

  private String leader = "a";
  private String standby = "c";
  private Opening opening = OPENING;
  private Optional<Position> written = Optional.empty();
  private long ledTimeline = 2;
  private Position position = END;
  private boolean streaming;

  @Test
  void onlyAListedCopyHasHeldUpTheCommitsOfATwin() {
    assertThat(hasLed()).isTrue();
    standby = "b";
    assertThat(hasLed()).isFalse();
  }

  @Test
  void aTwinThatWasOpenedCanHaveCommits() {
    opening = new Opening(4, new Position(2, 401));
    assertThat(hasLed()).isFalse();
  }

  @Test
  void aNewAgentBelievesOnlyItsOwnDocumentAtTheSameLsn() {
    ledTimeline = 0;
    written = Optional.of(END);
    assertThat(hasLed()).isFalse();
    leader = "c";
    standby = "a";
    assertThat(hasLed()).isTrue();
    position = new Position(2, 600);
    assertThat(hasLed()).isFalse();
  }

  @Test
  void theAgentForgetsWhenItsCopyIsSetBack() {
    assertThat(Witness.next(situation()).ledTimeline()).isEqualTo(2);
    position = new Position(1, 300);
    assertThat(Witness.next(situation()).ledTimeline()).isZero();
  }

  @Test
  void theAgentForgetsWhenItsCopyMayConfirmCommits() {
    streaming = true;
    assertThat(Witness.next(situation()).ledTimeline()).isZero();
  }

  private boolean hasLed() {
    return SyncMembers.ledUnopenedTimeline(situation());
  }

  private Situation situation() {
    Map<String, String> copies = Map.of(leader, leader + 1, standby, standby + 1);
    Epoch epoch =
        new Epoch(
            5,
            Optional.of(opening),
            false,
            new TreeMap<>(copies),
            Optional.empty(),
            Optional.empty(),
            written);
    Layout layout =
        new Layout("---").listing(new Sync(leader, List.of(standby), 0, Optional.of(epoch)));
    layout.expiredRecords = "a";
    ResourceReport report =
        ResourceReport.builder(
                ResourceReport.DataState.PRESENT, ResourceReport.RunPhase.RUNNING, Role.REPLICA)
            .position(position)
            .following("a:5432", streaming)
            .identity(Optional.of("7000"))
            .build()
            .withEpochs(new Epochs("c1", 5, 5, Optional.of(OPENING)));
    Continuity seen =
        new Continuity(
            false,
            false,
            0,
            ledTimeline,
            false,
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    NodeState empty = layout.seenBy("c").state().capableOf(new Capabilities(true, true, true));
    return new Situation(
        empty
            .with()
            .store(
                empty.store().seen(layout.view().withLeader(Optional.empty()), NOW, Instant.EPOCH))
            .resource(empty.resource().reported(report, NOW, NOW))
            .sync(empty.sync().withContinuity(seen))
            .build(),
        NOW);
  }
}
