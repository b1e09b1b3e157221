package io.matriarch.core.internal.peerlease;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.Layout;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.peerlease.PeerMessage.Kind;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.resource.Suspender;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tries the take-over of voter b with every set of voters, every synchronous set and every answer
 * of the other replicas, in a cluster of five nodes.
 */
class TakeOverSearchTest {
  private static final List<String> OTHERS = List.of("c", "d", "e");
  private static final List<String> REPLICAS = List.of("b", "c", "d", "e");
  private static final PeerLeaseTimes TIMES = new PeerLeaseTimes(Duration.ofSeconds(1));

  private enum Answer {
    SILENT(Kind.NO, "", false),
    REFUSES(Kind.NO, "", false),
    REFUSES_AND_CANNOT_LEAD(Kind.NO, "", true),
    PROMISES(Kind.YES, "", false),
    PROMISES_WITHOUT_A_REPLICA(Kind.YES, "runs no replica", false);

    final Kind kind;
    final String unfit;
    final boolean barred;

    Answer(Kind kind, String unfit, boolean barred) {
      this.kind = kind;
      this.unfit = unfit;
      this.barred = barred;
    }
  }

  @Test
  void theKeyIsRemovedOnlyWithEnoughPromisesOfVotersAndOnlyForASuccessor() {
    for (List<String> voters : subsets().stream().filter(it -> it.contains("b")).toList()) {
      for (List<String> listed : subsets()) {
        for (int quorum = 0; quorum < listed.size(); quorum++) {
          Situation s =
              new Layout("-----")
                  .listing(quorum + " " + Layout.text(listed))
                  .voting(voters.stream().map(NodeName::of).toList())
                  .seenBy("b");
          for (Map<String, Answer> answers : allAnswers()) {
            judge(voters, listed, quorum, answers, takesOver(s, answers));
          }
        }
      }
    }
  }

  private static void judge(
      List<String> voters,
      List<String> listed,
      int quorum,
      Map<String, Answer> answers,
      boolean tookOver) {
    Object[] trial = {voters, listed, quorum, answers};
    String title = "voters %s, listed %s, quorum %d, answers %s";
    if (!tookOver) {
      assertThat(answers.values())
          .as(title, trial)
          .anyMatch(
              it -> it != Answer.PROMISES || (!listed.contains("b") && voters.containsAll(listed)));
      return;
    }
    long mayStillGrant =
        voters.stream()
            .filter(OTHERS::contains)
            .filter(it -> answers.get(it).kind != Kind.YES)
            .count();
    assertThat(mayStillGrant).as(title, trial).isLessThan(PeerLeases.grantsNeeded(voters.size()));
    Predicate<String> runs =
        name ->
            name.equals("b")
                || (answers.get(name) != Answer.SILENT && answers.get(name).unfit.isEmpty());
    assertThat(listed.stream().filter(runs).count()).as(title, trial).isGreaterThan(quorum);
    assertThat(listed.stream().filter(runs))
        .as(title, trial)
        .anyMatch(name -> name.equals("b") || !answers.get(name).barred);
  }

  private static boolean takesOver(Situation s, Map<String, Answer> answers) {
    MonoTime lastHeard = s.now().minus(Duration.ofSeconds(2));
    Voter voter = new Voter(0);
    for (Kind kind : List.of(Kind.HELLO, Kind.HEARTBEAT)) {
      voter.answer(
          new PeerMessage(kind, "1", 1, TIMES.length()), s.state(), true, List.of(), lastHeard);
    }
    List<PeerLeaseEffect> effects = new ArrayList<>();
    TakeOverAttempt attempt = new TakeOverAttempt(voter, effects);
    attempt.step(s, TIMES);
    // Each result causes a step, which may add effects.
    for (int next = 0; next < effects.size(); next++) {
      PeerLeaseEffect effect = effects.get(next);
      if (effect instanceof PeerLeaseEffect.TakeOver) {
        return true;
      } else if (effect instanceof PeerLeaseEffect.Probe probe) {
        attempt.probed(probe, Suspender.Probe.GONE, s.now());
      } else if (effect instanceof PeerLeaseEffect.Send send) {
        attempt.answered(send, message(answers.get(send.member().name().value())), s.now());
      }
      attempt.step(s, TIMES);
    }
    return false;
  }

  private static Optional<PeerMessage> message(Answer answer) {
    return Optional.of(
            new PeerMessage(
                answer.kind,
                "1",
                1,
                Duration.ZERO,
                PeerMessage.Names.NONE,
                answer.unfit,
                answer.barred,
                List.of(),
                false))
        .filter(any -> answer != Answer.SILENT);
  }

  private static List<List<String>> subsets() {
    return IntStream.range(1, 1 << REPLICAS.size())
        .mapToObj(
            bits ->
                REPLICAS.stream().filter(it -> (bits >> REPLICAS.indexOf(it)) % 2 == 1).toList())
        .toList();
  }

  private static List<Map<String, Answer>> allAnswers() {
    List<Map<String, Answer>> all = new ArrayList<>();
    for (Answer c : Answer.values()) {
      for (Answer d : Answer.values()) {
        for (Answer e : Answer.values()) {
          all.add(new TreeMap<>(Map.of("c", c, "d", d, "e", e)));
        }
      }
    }
    return all;
  }
}
