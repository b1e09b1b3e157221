package io.matriarch.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.machine.HaMachine;
import io.matriarch.testkit.sim.election.ElectionRun;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Elections without data in the simulator, and bugs in them that it finds. */
class ElectionSimTest {
  @Test
  void theSameSeedTakesTheSameCourse() {
    List<Long> first = LongStream.range(1, 6).map(ElectionSimTest::hash).boxed().toList();
    List<Long> second = LongStream.range(1, 6).map(ElectionSimTest::hash).boxed().toList();

    assertThat(second).isEqualTo(first);
    assertThat(first).doesNotHaveDuplicates();
  }

  /** Seed 4306: the next one was elected before the answer to the former's claim came. */
  @Test
  void whoseKeyWasTakenAwayMayHearOfItAfterTheNextOne() {
    assertThat(ElectionRun.quietly(4306, HaMachine.standard()).violation()).isEmpty();
  }

  private static long hash(long seed) {
    return ElectionRun.quietly(seed, HaMachine.standard()).traceHash();
  }
}
