package io.matriarch.core.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.Layout;
import io.matriarch.core.internal.state.LeadershipState.Author;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Member c is on timeline 2, and knows who began it. The history says that a began timeline 2. */
class TwinTimelineTest {
  private static final String NOBODY = "";

  @Test
  void aTwinIsKnownAlsoAfterTheLeaderHasLeftItsTimeline() {
    assertThat(suspected(2, "b", NOBODY)).isTrue();
    assertThat(suspected(3, "b", NOBODY)).isTrue();
    assertThat(suspected(2, "a", NOBODY)).isFalse();
    assertThat(suspected(3, "a", NOBODY)).isFalse();
  }

  @Test
  void onlyAStreamFromTheLeaderEndsTheDoubt() {
    assertThat(suspected(2, "b", "b")).isTrue();
    assertThat(suspected(3, "b", "b")).isTrue();
    assertThat(suspected(2, "b", "a")).isFalse();
    assertThat(suspected(3, "b", "a")).isFalse();
  }

  private static boolean suspected(long leadersTimeline, String author, String source) {
    Layout layout = new Layout("---");
    layout.leadersTimeline = leadersTimeline;
    layout.history = Optional.of("[[1,50,\"\",\"\",\"a\"],[2,90,\"\",\"\",\"a\"]]");
    Situation empty = layout.seenBy("c");
    ResourceReport report =
        ResourceReport.builder(
                ResourceReport.DataState.PRESENT, ResourceReport.RunPhase.RUNNING, Role.REPLICA)
            .position(new Position(2, 80))
            .following(source + ":1", !source.isEmpty())
            .build();
    NodeState state =
        empty
            .state()
            .withResource(empty.state().resource().reported(report, empty.now(), empty.now()))
            .withLeadership(
                empty.state().leadership().withAuthor(Optional.of(new Author(2, author))));
    NodeState noted = state.withLeadership(TwinTimeline.noted(new Situation(state, empty.now())));
    return TwinTimeline.suspected(new Situation(noted, empty.now()));
  }
}
