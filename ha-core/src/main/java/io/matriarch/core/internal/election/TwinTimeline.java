package io.matriarch.core.internal.election;

import io.matriarch.core.internal.state.LeadershipState;
import io.matriarch.core.internal.state.LeadershipState.Author;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import java.util.Optional;

/**
 * Knows without comparing WAL that a replica's timeline only has the number of the leader's. A
 * forecast needs that for a replica that cannot reach the leader.
 */
public final class TwinTimeline {
  private TwinTimeline() {}

  /**
   * This replica has the number of the leader's timeline, or of one that the leader has left, from
   * another promotion.
   */
  public static boolean suspected(Situation s) {
    if (!s.running(Role.REPLICA)) {
      return false;
    }
    if (hasLeadersNumber(s)) {
      return claimedToBegin(s) || hasOtherAuthor(s, s.leaderMember().orElseThrow().name().value());
    }
    return leadersTimeline(s) > timeline(s)
        && !followsLeader(s)
        && StoredHistory.promotedTo(s.view().orElseThrow(), timeline(s))
            .filter(name -> hasOtherAuthor(s, name))
            .isPresent();
  }

  private static boolean hasOtherAuthor(Situation s, String name) {
    return author(s)
        .filter(it -> !it.name().isEmpty() && !it.name().equalsIgnoreCase(name))
        .isPresent();
  }

  /** A stream from a replica does not outweigh a known author: both may be on the twin. */
  private static boolean followsLeader(Situation s) {
    ResourceReport report = s.report().orElseThrow();
    MemberRecord leader = s.leaderMember().orElseThrow();
    boolean direct =
        s.asSource(leader).map(ReplicationSource::address).equals(report.sourceAddress());
    return (report.streaming() && (direct || !hasOtherAuthor(s, leader.name().value())))
        || s.isInLineWith(s.otherLeader().orElseThrow());
  }

  /** Notes what this step has shown of the own timeline's author. */
  public static LeadershipState noted(Situation s) {
    LeadershipState before = s.state().leadership();
    if (s.position().isEmpty()) {
      return before;
    }
    if (s.running(Role.REPLICA) && hasLeadersNumber(s) && followsLeader(s)) {
      // The timeline is the leader's: an own claim failed, or its timeline was rewound.
      LeadershipState after = writtenBy(s, s.leaderMember().orElseThrow().name().value());
      return claimedToBegin(s) ? after.withPromotion(Optional.empty()) : after;
    }
    if (s.report().orElseThrow().role() == Role.PRIMARY) {
      return writtenBy(s, s.self().value());
    }
    return author(s).isPresent() || s.view().isEmpty()
        ? before
        : writtenBy(
            s,
            timeline(s) == s.clusterTimeline()
                ? StoredHistory.lastPromoted(s.view().orElseThrow()).orElse("")
                : "");
  }

  private static LeadershipState writtenBy(Situation s, String name) {
    LeadershipState before = s.state().leadership();
    Optional<Author> author = Optional.of(new Author(timeline(s), name));
    return author.equals(before.author()) ? before : before.withAuthor(author);
  }

  private static Optional<Author> author(Situation s) {
    return s.state().leadership().author().filter(it -> it.timeline() == timeline(s));
  }

  private static boolean claimedToBegin(Situation s) {
    return s.state()
        .leadership()
        .promotion()
        .filter(last -> last.timeline() + 1 == timeline(s))
        .isPresent();
  }

  /** No promotion begins the first timeline, so it has no twin. */
  private static boolean hasLeadersNumber(Situation s) {
    return timeline(s) > 1 && leadersTimeline(s) == timeline(s);
  }

  /** 0 unless another member leads as a primary. */
  private static long leadersTimeline(Situation s) {
    return s.leaderMember()
        .filter(leader -> s.otherLeader().isPresent() && leader.role() == Role.PRIMARY)
        .map(leader -> leader.timeline().orElse(0))
        .orElse(0L);
  }

  private static long timeline(Situation s) {
    return s.position().map(Position::epoch).orElse(0L);
  }
}
