package io.matriarch.core.internal.state;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.peer.PeerStatus;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The last round of questions to the other members.
 *
 * @param id of the round; 0 if there was none
 * @param asked who was asked
 * @param answers what they said, by name
 * @param handingOverSince when the first round of this hand-over began, if it is for one
 * @param noPrimarySince when the first of those rounds began, each closely after the one before, in
 *     which nobody said that it is primary; this one, if that is not among them
 * @param deadline the round ends then at the latest
 * @param doneAt when it ended; {@link MonoTime#MAX} while it runs
 * @param lookedAt when the first look at the own resource after that ended; {@link MonoTime#MAX}
 *     until then
 */
public record SurveyState(
    long id,
    SortedSet<NodeName> asked,
    SortedMap<NodeName, PeerStatus> answers,
    Optional<MonoTime> handingOverSince,
    MonoTime noPrimarySince,
    MonoTime deadline,
    MonoTime doneAt,
    MonoTime lookedAt) {
  public static final SurveyState NONE =
      new SurveyState(
          0,
          new TreeSet<>(),
          new TreeMap<>(),
          Optional.empty(),
          MonoTime.MIN,
          MonoTime.MIN,
          MonoTime.MIN,
          MonoTime.MAX);

  /** A process that runs looks at its deadlines in time. */
  private static final Duration LATE = Duration.ofSeconds(1);

  /** Between two rounds that follow each other: who is silent in both was hardly heard between. */
  private static final Duration CLOSE = Duration.ofSeconds(5);

  public SurveyState {
    asked = Collections.unmodifiableSortedSet(new TreeSet<>(asked));
    answers = Collections.unmodifiableSortedMap(new TreeMap<>(answers));
  }

  public static SurveyState begun(
      long id, SortedSet<NodeName> asked, MonoTime now, MonoTime deadline) {
    return new SurveyState(
        id,
        asked,
        new TreeMap<>(),
        Optional.empty(),
        now,
        deadline,
        asked.isEmpty() ? now : MonoTime.MAX,
        MonoTime.MAX);
  }

  /** A round of the hand-over to which the former one may belong already. */
  public SurveyState handingOverAfter(SurveyState former, MonoTime now) {
    Optional<MonoTime> since = former.handingOverSince.or(() -> Optional.of(now));
    return new SurveyState(id, asked, answers, since, noPrimarySince, deadline, doneAt, lookedAt);
  }

  /** A round that begins after another one. */
  public SurveyState following(SurveyState former) {
    boolean close =
        former.id != 0 && !former.running() && noPrimarySince.isBefore(former.doneAt.plus(CLOSE));
    return close && !former.tellsOfPrimary()
        ? new SurveyState(
            id, asked, answers, handingOverSince, former.noPrimarySince, deadline, doneAt, lookedAt)
        : this;
  }

  /** Takes in a look at the own resource that began at {@code askedAt} and ended {@code now}. */
  public SurveyState looked(MonoTime askedAt, MonoTime now) {
    return id == 0 || lookedAt.isFinite() || askedAt.isBefore(doneAt)
        ? this
        : new SurveyState(
            id, asked, answers, handingOverSince, noPrimarySince, deadline, doneAt, now);
  }

  /** Somebody says that it is primary. */
  public boolean tellsOfPrimary() {
    return answers.values().stream().anyMatch(PeerStatus::primary);
  }

  /** The member is primary, or has more WAL, although its answer in this round did not say so. */
  public boolean isContradictedBy(PeerStatus status) {
    PeerStatus known = answers.get(status.name());
    if (known == null || known.primary()) {
      return false;
    }
    return status.primary()
        || status
            .position()
            .filter(told -> known.position().filter(it -> it.compareTo(told) >= 0).isEmpty())
            .isPresent();
  }

  public boolean running() {
    return id != 0 && doneAt.equals(MonoTime.MAX);
  }

  /**
   * Takes an answer in. It counts as well if it comes late: a process that was held up at the
   * deadline may have taken for unreachable who had answered by then.
   */
  public SurveyState answered(PeerStatus status, MonoTime now) {
    SortedMap<NodeName, PeerStatus> all = new TreeMap<>(answers);
    all.put(status.name(), status);
    boolean complete = running() && all.size() >= asked.size();
    return new SurveyState(
        id,
        asked,
        all,
        handingOverSince,
        noPrimarySince,
        deadline,
        complete ? now : doneAt,
        lookedAt);
  }

  /**
   * Its deadline went by and nobody looked: answers may have come that this process has yet to take
   * up, so that nobody is known to be unreachable.
   */
  public boolean sleptThroughBy(MonoTime now) {
    return running() && now.isAfter(deadline.plus(LATE));
  }

  /** Closes the round at its deadline: who has not answered is unreachable, until it does. */
  public SurveyState at(MonoTime now) {
    return running() && now.hasReached(deadline)
        ? new SurveyState(
            id, asked, answers, handingOverSince, noPrimarySince, deadline, now, lookedAt)
        : this;
  }
}
