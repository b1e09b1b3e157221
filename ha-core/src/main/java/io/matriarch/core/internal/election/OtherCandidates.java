package io.matriarch.core.internal.election;

import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.state.Returning;
import io.matriarch.core.internal.state.TaskSlot;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.FailoverRequest;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Signal;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.ResourceReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Could somebody else lead, so that giving leadership up makes sense? */
public final class OtherCandidates {
  private static final Duration RECONNECT = Duration.ofSeconds(7);

  private OtherCandidates() {}

  /**
   * Somebody who answered may lead, has room, and is not too far behind what was last published.
   */
  public static boolean anyCouldLead(Situation s) {
    return s.survey().answers().values().stream()
        .filter(peer -> mayLead(s, peer))
        .filter(peer -> !peer.signals().has(Signal.DISK_FULL))
        .anyMatch(peer -> farEnough(s, peer));
  }

  /** By its record, another member runs, may lead and is within the lag limit. */
  public static boolean anyByRecord(Situation s) {
    long published = s.view().map(view -> view.status().position()).orElse(0L);
    long least = published - s.state().config().failover().maximumLag();
    return s.view().stream()
        .flatMap(view -> view.members().values().stream())
        .filter(member -> !member.name().equals(s.self()) && member.state() == RunState.RUNNING)
        .filter(member -> !member.tags().nofailover())
        .filter(member -> !Eligibility.excludedByFailsafe(s, member.name()))
        .anyMatch(member -> member.position().orElse(0) >= least);
  }

  /** Its position does not keep it from being elected. */
  static boolean farEnough(Situation s, PeerStatus peer) {
    return RequiredPosition.replacesLagLimit(s)
        ? peer.position().isPresent() && !RequiredPosition.lacks(s, peer.position())
        : closeEnough(s, peer);
  }

  /**
   * A stop sends the last commits only to replicas that stream, and those reconnect within seconds
   * of a primary's start.
   */
  public static boolean awaitsStream(Situation s) {
    return s.state().requests().shutdownRequested()
        && s.lease().isPresent()
        && s.running(Role.PRIMARY)
        && s.report()
            .flatMap(ResourceReport::confirmations)
            .filter(
                seen -> {
                  List<String> candidates =
                      s.view().stream()
                          .flatMap(view -> view.members().values().stream())
                          .filter(
                              member ->
                                  member.role() == Role.REPLICA
                                      && !member.name().equals(s.self())
                                      && !member.tags().nofailover())
                          .map(member -> member.name().value())
                          .toList();
                  return !candidates.isEmpty()
                      && candidates.stream().noneMatch(name -> seen.confirmed().containsKey(name));
                })
            .isPresent()
        && s.state().sync().openedAt().filter(at -> !s.reached(at.plus(RECONNECT))).isPresent();
  }

  /** The members that an election would admit once they have this leader's WAL. */
  public static List<NodeName> successors(Situation s) {
    return s.view().filter(any -> s.lease().isPresent()).stream()
        .flatMap(view -> view.members().values().stream())
        .filter(member -> !member.tags().nofailover())
        .map(MemberRecord::name)
        .filter(name -> !name.equals(s.self()) && !SyncMembers.passedOver(s, name))
        .toList();
  }

  /** The members of which one is to take over, while this leader stops or waits for that. */
  public static List<NodeName> awaited(Situation s) {
    boolean handsOver =
        s.state()
                .tasks()
                .running()
                .filter(task -> task.spec() instanceof TaskSpec.Stop stop && stop.handingOver())
                .isPresent()
            || s.state().switchover().returning().filter(Returning::handingOver).isPresent();
    return handsOver && s.lease().isPresent()
        ? s.move().flatMap(FailoverRequest::candidate).map(List::of).orElseGet(() -> successors(s))
        : List.of();
  }

  /** It is not too far behind what was last published to lead. */
  static boolean closeEnough(Situation s, PeerStatus peer) {
    long published = s.view().map(ClusterView::status).map(status -> status.position()).orElse(0L);
    long allowed = s.state().config().failover().maximumLag();
    return peer.position().filter(own -> published - own.offset() <= allowed).isPresent();
  }

  /**
   * Somebody who answered may lead and has everything up to the stopped resource's end; the one
   * that is to lead, if somebody is named.
   */
  public static boolean anyHasAll(Situation s) {
    Optional<Position> end = end(s);
    // After a failed read nothing is known of the request, which may still name somebody else.
    return end.isPresent()
        && (s.view().isPresent() || s.state().store().documents().move().isEmpty())
        && s.survey().answers().values().stream()
            .filter(peer -> mayLead(s, peer))
            .filter(peer -> FailoverRequests.wanted(s, peer))
            .flatMap(peer -> peer.position().stream())
            .map(position -> Candidacy.comparable(position, end.get()))
            .anyMatch(position -> hasAll(position, end.get()));
  }

  /** On the leader's own timeline: what is ahead on another one has left it earlier. */
  private static boolean hasAll(Position position, Position end) {
    return position.epoch() == end.epoch() && position.offset() >= end.offset();
  }

  /** Of a stop, under way or done; a restart has an end as well, and hands nothing over. */
  private static Optional<Position> end(Situation s) {
    return s.state()
        .tasks()
        .running()
        .filter(task -> task.spec() instanceof TaskSpec.Stop)
        .flatMap(TaskSlot.Running::finalPosition)
        .or(
            () ->
                s.state()
                    .switchover()
                    .returning()
                    .filter(Returning::handingOver)
                    .flatMap(Returning::end));
  }

  /** Whom a request names may lead although nobody could say before that it lacks nothing. */
  private static boolean mayLead(Situation s, PeerStatus peer) {
    return Candidacy.counts(peer)
        && !peer.primary()
        && (FailoverRequests.decidedFor(s, peer.name()) || !SyncMembers.passedOver(s, peer.name()));
  }
}
