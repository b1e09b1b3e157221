package io.matriarch.core.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.Layout;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.state.Capabilities;
import io.matriarch.core.internal.state.Fetched;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.internal.state.SurveyState;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Epochs.Opening;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Tags;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.HistoryEntry;
import io.matriarch.core.wire.SyncCodec.Epoch;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The leader is gone. The listed b has noted its opening, and the candidate c is at 1:500. */
class FetchingTest {
  private static final NodeName B = NodeName.of("b");
  private static final Opening OPENING = new Opening(3, new Position(1, 100));
  private static final Sync SYNC =
      new Sync(
          "a",
          List.of("b"),
          0,
          Optional.of(
              new Epoch(
                  3, Optional.of(OPENING), true, new TreeMap<>(Map.of("a", "a1", "b", "b1")))));
  private static final Position FORK = new Position(1, 400);
  private static final Position STRANGERS = new Position(2, 900);
  private static final MonoTime NOW = new MonoTime(0);

  private Optional<Position> confirmed = Optional.empty();
  private Optional<Opening> theirNote = Optional.of(OPENING);

  @Test
  void aCopyGetsTheNoteOnlyIfAllOfItsWalIsCompared() {
    assertThat(next(new Position(1, 600), Map.of()).learned()).isPresent();
    assertThat(next(new Position(1, 500), Map.of()).learned()).isPresent();
    assertThat(next(new Position(1, 499), Map.of()).learned()).isEmpty();
  }

  @Test
  void aMemberOnAnotherHistoryIsComparedUpToItsForkAndGivesNoNote() {
    TaskSpec.Fetch second = next(STRANGERS, diverged(STRANGERS, true));

    assertThat(second.upTo()).isEqualTo(FORK);
    assertThat(second.whole()).isFalse();
    assertThat(second.learned()).isEmpty();
  }

  @Test
  void itVotesOnlyIfTheWalAgreesUpToItsFork() {
    assertThat(situation(STRANGERS, diverged(FORK, false)).candidacy().reasons()).isEmpty();
    assertThat(situation(STRANGERS, diverged(FORK, true)).candidacy().reasons())
        .anyMatch(reason -> reason.endsWith("b is ahead of me, on another history"))
        .anyMatch(reason -> reason.contains("waiting for one of the synchronous members"));
  }

  @Test
  void aMemberWithoutTheNoteIsComparedUpToTheForkThatItTells() {
    theirNote = Optional.empty();

    assertThat(next(STRANGERS, diverged(STRANGERS, true)).upTo()).isEqualTo(FORK);
    assertThat(situation(STRANGERS, diverged(FORK, false)).candidacy().reasons()).isEmpty();
    assertThat(situation(STRANGERS, diverged(FORK, true)).candidacy().yes()).isFalse();
  }

  @Test
  void aStandbyWithoutTheNoteThatForksBeforeTheConfirmedLsnGivesNoVote() {
    theirNote = Optional.empty();
    confirmed = Optional.of(FORK);
    assertThat(next(STRANGERS, diverged(STRANGERS, true)).upTo()).isEqualTo(FORK);

    confirmed = Optional.of(new Position(1, 401));
    Situation restored = situation(STRANGERS, diverged(STRANGERS, true));

    assertThat(Fetching.next(restored)).isEmpty();
    assertThat(restored.candidacy().yes()).isFalse();
  }

  @Test
  void aLongerCopyWithTheNoteComparesItsWalBeforeItCountsAVote() {
    Position shorter = new Position(1, 450);
    Situation unasked = situation(shorter, Map.of(), Optional.of(OPENING));

    assertThat(unasked.candidacy().yes()).isFalse();
    assertThat(Fetching.next(unasked).orElseThrow().upTo()).isEqualTo(shorter);
    assertThat(Fetching.next(unasked).orElseThrow().needed()).as("waits without limit").isFalse();
    for (Divergence outcome : Divergence.values()) {
      boolean differs = outcome == Divergence.DIVERGED;
      Map<NodeName, Fetched> fetched = Map.of(B, new Fetched(shorter, outcome, differs, NOW));

      assertThat(situation(shorter, fetched, Optional.of(OPENING)).candidacy().yes())
          .as("%s", outcome)
          .isEqualTo(!differs);
    }
  }

  private static Map<NodeName, Fetched> diverged(Position upTo, boolean differs) {
    return Map.of(B, new Fetched(upTo, Divergence.DIVERGED, differs, NOW));
  }

  private TaskSpec.Fetch next(Position theirs, Map<NodeName, Fetched> fetched) {
    return Fetching.next(situation(theirs, fetched)).orElseThrow();
  }

  private Situation situation(Position theirs, Map<NodeName, Fetched> fetched) {
    return situation(theirs, fetched, Optional.empty());
  }

  private Situation situation(
      Position theirs, Map<NodeName, Fetched> fetched, Optional<Opening> ownNote) {
    List<HistoryEntry> history =
        theirs.epoch() == 1 ? List.of() : List.of(new HistoryEntry(1, FORK.offset(), "", ""));
    Copy b = Copy.of(B, theirs, history, new Epochs("b1", 3, 3, theirNote), Optional.of(SYNC));
    Map<String, Object> tag = b.tag();
    tag.putAll(b.unnotedFork(history, SYNC));
    Tags tags = new Tags(Map.of(Signal.EPOCHS.tag(), tag, "nofailover", true));
    PeerStatus answer =
        new PeerStatus(B, true, false, Optional.of(theirs), tags, false, Optional.empty());
    ResourceReport report =
        ResourceReport.builder(
                ResourceReport.DataState.PRESENT, ResourceReport.RunPhase.RUNNING, Role.REPLICA)
            .position(new Position(1, 500))
            .identity(Optional.of("7000"))
            .build()
            .withEpochs(new Epochs("c1", 3, 3, ownNote));
    Layout layout = new Layout("---").listing(SYNC);
    layout.confirmed = confirmed;
    layout.expiredRecords = "a";
    NodeState empty = layout.seenBy("c").state().capableOf(new Capabilities(true, true, true));
    return new Situation(
        empty
            .with()
            .store(
                empty.store().seen(layout.view().withLeader(Optional.empty()), NOW, Instant.EPOCH))
            .resource(empty.resource().reported(report, NOW, NOW))
            .survey(SurveyState.begun(1, new TreeSet<>(), NOW, NOW).answered(answer, NOW))
            .leadership(empty.leadership().withLeaderlessSince(Optional.of(NOW)))
            .sync(empty.sync().heardOf(3).withFetched(fetched))
            .build(),
        NOW.plus(SyncMembers.LISTED_FIRST));
  }
}
