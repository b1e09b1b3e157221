package io.matriarch.core.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Tags;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

  private static long missing(Position voter, boolean nofailover) {
    Tags tags = new Tags(Map.of(Signal.VOTING.tag(), true, "nofailover", nofailover));
    PeerStatus answer =
        new PeerStatus(
            NodeName.of("b"), true, false, Optional.of(voter), tags, false, Optional.empty());
    return Votes.count(new Sync("a", List.of("b"), 0), NodeName.of("c"), OWN, List.of(answer))
        .missing();
  }
}
