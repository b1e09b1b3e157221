package io.matriarch.testkit.sim.planted;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The simulator sees what it is there for: planted bugs are found, and soon. */
@Tag("slow")
class PlantedBugsTest {
  private static final Logger LOG = LoggerFactory.getLogger(PlantedBugsTest.class);

  /** The default run begins with these and does more of them. */
  private static final long SEEDS = 200;

  /** Tried first, to save the search. A seed that no longer shows its bug only costs that time. */
  private static final Map<String, Integer> LATE_SEEDS =
      Map.ofEntries(
          entry("validity is counted from the answer, not from the request", 21),
          entry("a definite loss is taken for one more failed attempt", 7),
          entry("a candidate ignores that another one is ahead", 5),
          entry("a candidate ignores the cluster's timeline", 15),
          entry("a member races in spite of its promise", 6),
          entry("a command is never answered", 5),
          entry("a replica is promoted before the store says that it takes over", 6),
          entry("a replica takes over that is no synchronous member", 75),
          entry("commits cease to wait for a replica that may still take over", 6),
          entry("a replica may take over as soon as it is waited for", 41),
          entry("strict mode acknowledges alone while there is no replica", 23),
          entry("the document stays when the mode is switched off", 7),
          entry("commits cease to wait once all is settled", 4));

  static List<PlantedBug> bugs() {
    return PlantedBugs.all();
  }

  @Test
  void thereAreTwentyAtLeast() {
    assertThat(bugs()).hasSizeGreaterThanOrEqualTo(20).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @MethodSource("bugs")
  void isFound(PlantedBug bug) {
    long known = LATE_SEEDS.getOrDefault(bug.title(), 1);
    PlantedHunt.Outcome outcome = PlantedHunt.hunt(bug, known, known);
    if (!outcome.found()) {
      outcome = PlantedHunt.hunt(bug, SEEDS);
    }

    LOG.info("{}: seed {}: {}", bug, outcome.seed(), outcome.violation());
    assertThat(outcome.found()).as(outcome.toString()).isTrue();
  }
}
