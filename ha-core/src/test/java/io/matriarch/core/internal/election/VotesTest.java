package io.matriarch.core.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Tags;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.wire.SyncCodec.Epoch;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class VotesTest {
  private static final Position OWN = new Position(3, 500);

  @Test
  void anUnlistedCandidateGetsTheVoteOfAnEqualMemberOnlyIfThatCannotLead() {
    assertThat(missing(OWN, true)).isZero();
    assertThat(missing(OWN, false)).isOne();
    assertThat(missing(new Position(3, 501), true)).isOne();
  }

  @Test
  void aVoterWhoseLookIsOlderThanTheQuestionMayHaveMoreAndGivesNoVote() {
    Sync sync = new Sync("a", List.of("b", "c"), 1);
    for (boolean stale : List.of(false, true)) {
      Tags tags = stale ? Candidacy.stale(Tags.NONE) : Tags.NONE;
      PeerStatus answer =
          new PeerStatus(
              NodeName.of("b"), true, false, Optional.of(OWN), tags, false, Optional.empty());

      assertThat(Votes.count(sync, NodeName.of("c"), OWN, List.of(answer)).missing())
          .isEqualTo(stale ? 1 : 0);
    }
  }

  @Test
  void aFormerPrimaryThatWroteItsDocumentAnewHasNotGivenUpANewerLeader() {
    Epoch anew = new Epoch(10, Optional.empty(), false, new TreeMap<>());
    Sync sync = new Sync("a", List.of(), 0, Optional.of(anew));
    Copy newer = copy("b", new Position(4, 600), new Position(9, 600));

    assertThat(copy("a", OWN, new Position(7, 500)).hasGivenUp(newer, sync)).isFalse();
    assertThat(copy("a", new Position(5, 900), new Position(7, 500)).hasGivenUp(newer, sync))
        .as("on a remote primary's timeline")
        .isTrue();
  }

  private static Copy copy(String name, Position position, Position rank) {
    return new Copy(NodeName.of(name), position, Optional.of(Epochs.NONE), rank);
  }

  private static long missing(Position voter, boolean nofailover) {
    Tags tags = new Tags(Map.of(Signal.VOTING.tag(), true, "nofailover", nofailover));
    PeerStatus answer =
        new PeerStatus(
            NodeName.of("b"), true, false, Optional.of(voter), tags, false, Optional.empty());
    return Votes.count(new Sync("a", List.of("b"), 0), NodeName.of("c"), OWN, List.of(answer))
        .missing();
  }
}
