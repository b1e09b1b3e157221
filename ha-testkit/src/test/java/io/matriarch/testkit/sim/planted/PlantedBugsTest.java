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

  /** The rarest bugs show in one of some hundred seeds. */
  private static final long SEEDS = 2000;

  /** Tried first, to save the search. A seed that no longer shows its bug only costs that time. */
  private static final Map<String, Integer> LATE_SEEDS =
      Map.ofEntries(
          entry("validity is counted from the answer, not from the request", 523),
          entry("a definite loss is taken for one more failed attempt", 15),
          entry("a candidate ignores that another one is ahead", 3),
          entry("a candidate ignores maximum_lag_on_failover", 18),
          entry("a candidate ignores the cluster's timeline", 15),
          entry("whoever has won an election waits", 8),
          entry("a lost lease is asked for again without pause", 6),
          entry("the right to go on is counted from the last answer", 6),
          entry("the agreement of one member is enough", 6),
          entry("a member races in spite of its promise", 6),
          entry("a leader hands over to whoever answers", 5),
          entry("a candidate that is named does not wait for the leader", 3),
          entry("a node starts its server in pause without being asked", 6),
          entry("a command is never answered", 5),
          entry("a command is answered twice", 6),
          entry("a replica is promoted before the store says that it takes over", 137),
          entry("a replica takes over that is no synchronous member", 16),
          entry("a candidate needs nobody's word in quorum mode", 18),
          entry("commits wait for ever for a replica that is gone", 137),
          entry("a replica may take over as soon as it is waited for", 5),
          entry("the document stays when the mode is switched off", 21),
          entry("a pending switchover skips the vote", 70),
          entry("a restored leader adopts its lock and asks nobody", 44),
          entry("a listed standby takes over whatever shows that it is behind", 498),
          entry("a replica takes over without the end of a planned stop", 78),
          entry("a vanished sync document lets everybody take over", 18),
          entry("members tagged nofailover have no vote", 161),
          entry("a candidate drops the former leader from the list before it is promoted", 1),
          entry("a complete standby is refused for maximum_lag_on_failover", 99),
          entry("a restarted replica reports what it has replayed, not what it has", 4),
          entry("timelines are compared by their numbers", 4),
          entry("strict mode acknowledges alone while there is no replica", 16),
          entry("a voter goes on confirming for the former leader", 81),
          entry("the highest timeline number outranks every epoch", 96),
          entry("any copy under a listed name may take over", 310),
          entry("a candidate does not fetch from a member that is ahead", 14),
          entry("a listed member discards its data", 84),
          entry("a loss is not accepted", 13));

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
