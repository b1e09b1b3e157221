package io.matriarch.core.internal.peerlease;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.Layout;
import io.matriarch.core.internal.peerlease.PeerMessage.Kind;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.MonoTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares a voter that omits steps with one that takes a step after every heartbeat. */
class HeartbeatStepsTest {
  private static final Duration LENGTH = Duration.ofSeconds(1);

  private final NodeState state = new Layout("---").seenBy("b").state();

  private final class Node {
    private final PeerLeases leases = new PeerLeases(0, true, Optional.empty());
    private final long session =
        leases
            .answer(new PeerMessage(Kind.HELLO, "1", 0, LENGTH), state, new MonoTime(0))
            .session();
    private MonoTime wakeAt = MonoTime.MAX;
    private int steps;

    List<PeerLeaseEffect> at(MonoTime now, boolean heard, boolean omitsSteps) {
      boolean due = now.hasReached(wakeAt);
      if (heard) {
        PeerMessage heartbeat = new PeerMessage(Kind.HEARTBEAT, "1", session, LENGTH);
        due |= !omitsSteps || leases.needsStepAfter(heartbeat, now);
        assertThat(leases.answer(heartbeat, state, now).kind()).isEqualTo(Kind.YES);
      }
      if (!due) {
        return List.of();
      }
      steps++;
      PeerLeases.Step step = leases.step(state, now);
      wakeAt = step.wakeAt();
      return step.effects();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 400, 500, 600, 1000, 1300})
  void bothActAtTheSameInstantsAfterAGapAndWhenTheLeaderFallsSilent(int gap) {
    Node eager = new Node();
    Node sparing = new Node();

    for (int millis = 0; millis < 15_000; millis += 100) {
      boolean heard = (millis <= 10_000 && millis % 200 == 0) || millis == 10_000 + gap;
      MonoTime now = new MonoTime(0).plus(Duration.ofMillis(millis));
      assertThat(sparing.at(now, heard, true))
          .as("at %d ms", millis)
          .isEqualTo(eager.at(now, heard, false));
    }

    assertThat(sparing.steps).isLessThan(eager.steps * 2 / 3);
  }
}
