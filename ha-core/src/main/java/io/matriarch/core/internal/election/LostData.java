package io.matriarch.core.internal.election;

import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A leader keeps its lock while its server crashes, so no election notices a copy that comes back
 * with less data. The leader compares that copy with the others before it promotes it again.
 */
public final class LostData {
  private LostData() {}

  /** The next value of that flag. A supervisor can restart a primary between two looks. */
  public static boolean mayHaveCrashed(Situation s) {
    return s.lease().isPresent()
        && !s.state().stateless()
        && !s.state().inStandbyCluster()
        && (s.state().health().mayHaveCrashed()
            || s.report()
                .filter(it -> !it.running().alive() || it.role() == Role.PRIMARY)
                .isPresent());
  }

  /** The store shows more than the leader's crashed copy has, so it must start read-only. */
  public static boolean isLikely(Situation s) {
    return applies(s)
        && !s.report().orElseThrow().cleanShutdown()
        && (Candidacy.own(s).offset() < s.lease().orElseThrow().published().position()
            || aheadByRecord(s).findAny().isPresent());
  }

  /** The other members have yet to tell their positions. */
  public static boolean isUnasked(Situation s) {
    return awaitsPromotion(s) && !s.surveyDone();
  }

  /** A member that has published more and does not answer. A dead member's record expires. */
  public static Optional<NodeName> awaited(Situation s) {
    if (!awaitsPromotion(s)) {
      return Optional.empty();
    }
    return aheadByRecord(s)
        .filter(member -> !member.tags().nofailover())
        .map(MemberRecord::name)
        .filter(name -> answers(s).noneMatch(peer -> peer.name().equals(name)))
        .findFirst();
  }

  /** A member that has more and could lead, or has more than a failover may lose. */
  public static Optional<NodeName> betterCopy(Situation s) {
    if (!awaitsPromotion(s) || !s.surveyDone()) {
      return Optional.empty();
    }
    long limit = s.state().config().failover().maximumLag();
    return answers(s)
        .filter(
            peer ->
                surplus(s, peer.position().orElseThrow())
                    > (Candidacy.counts(peer) && Candidacy.couldLead(s, peer) ? 0 : limit))
        .map(PeerStatus::name)
        .findFirst();
  }

  private static Stream<PeerStatus> answers(Situation s) {
    return s.survey().answers().values().stream()
        .filter(peer -> Candidacy.tellsItsCopy(peer) && peer.position().isPresent());
  }

  private static Stream<MemberRecord> aheadByRecord(Situation s) {
    return s.view().stream()
        .flatMap(view -> view.members().values().stream())
        .filter(member -> !member.name().equals(s.self()) && member.role() == Role.REPLICA)
        .filter(member -> member.state() == RunState.RUNNING)
        .filter(member -> member.timeline().orElse(0) >= Candidacy.own(s).epoch())
        .filter(member -> member.position().orElse(0) > Candidacy.own(s).offset());
  }

  /** The end of an older timeline was given up by an earlier failover, and does not count. */
  private static long surplus(Situation s, Position theirs) {
    Position own = Candidacy.own(s);
    return Candidacy.comparable(theirs, own).epoch() < own.epoch()
        ? 0
        : theirs.offset() - own.offset();
  }

  private static boolean awaitsPromotion(Situation s) {
    return applies(s)
        && s.running(Role.REPLICA)
        && s.report().orElseThrow().running() == RunPhase.RUNNING
        && s.state().tasks().running().isEmpty()
        && !s.state().resource().mayWrite()
        && s.state().health().mayHaveCrashed();
  }

  private static boolean applies(Situation s) {
    return s.lease().isPresent()
        && s.position().isPresent()
        && !s.state().stateless()
        && !s.state().inStandbyCluster()
        && !s.state().config().paused()
        && !FailoverRequests.decidedFor(s, s.self());
  }
}
