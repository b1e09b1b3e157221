package io.matriarch.core.internal.election;

import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.state.Handover;
import io.matriarch.core.internal.state.Returning;
import io.matriarch.core.model.LeaderRecord;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether the former primary of a switchover stays stopped until its successor is promoted.
 * A start competes with the promotion for any processors and disks that the two share. The delay is
 * short and affects only availability, so a wrong estimate cannot lose a commit.
 *
 * <p>A crashed primary is never delayed. Once a new primary runs, a server that is still in its
 * crashed state must be rewound or cloned, whereas one that has recovered as a replica may be able
 * to follow without that.
 */
public final class FormerPrimary {
  /** If the lock is still free after this time, the election may need the former primary. */
  private static final Duration UNTIL_CLAIM = Duration.ofMillis(500);

  private static final Duration UNTIL_PROMOTION = Duration.ofSeconds(2);

  private FormerPrimary() {}

  /** Returns the next value of {@code SwitchoverState.handover}. */
  public static Optional<Handover> nextHandover(Situation s) {
    if (s.lease().isEmpty()) {
      return s.state().switchover().handover();
    }
    List<NodeName> successors = OtherCandidates.awaited(s);
    return successors.isEmpty()
        ? Optional.empty()
        : Optional.of(new Handover(s.now(), successors, s.lease().get().published().streaming()));
  }

  /**
   * Whether this node has just handed over, and its successor needs neither its vote nor its
   * confirmations. Both time limits count from the release of the lock.
   */
  public static boolean awaitsSuccessor(Situation s) {
    Handover handover = s.state().switchover().handover().orElse(null);
    if (handover == null
        || s.state().switchover().returning().filter(Returning::handingOver).isEmpty()
        || s.report().filter(ResourceReport::cleanShutdown).isEmpty()
        || s.lease().isPresent()
        || s.view().isEmpty()
        || s.state().inStandbyCluster()) {
      return false;
    }
    Optional<NodeName> winner = s.otherLeader().map(LeaderRecord::holder);
    return winner.map(List::of).orElse(handover.successors()).stream()
            .allMatch(successor -> othersSuffice(s, handover, successor))
        && !s.reached(handover.at().plus(winner.isPresent() ? UNTIL_PROMOTION : UNTIL_CLAIM));
  }

  /** Whether the other replicas can elect the successor, and confirm its first commits. */
  private static boolean othersSuffice(Situation s, Handover handover, NodeName successor) {
    List<MemberRecord> others =
        s.view().orElseThrow().members().values().stream()
            .filter(member -> !member.name().equals(s.self()) && !member.name().equals(successor))
            .filter(member -> member.role() == Role.REPLICA && member.state() == RunState.RUNNING)
            .toList();
    SynchronousReplication wanted = s.state().config().synchronous();
    if (wanted.mode() == Mode.OFF) {
      return !others.isEmpty();
    }
    // Without ranked timelines, the first commits wait for all formerly listed members.
    Sync sync = s.epoch().filter(FormerPrimary::ranksAll).orElse(null);
    if (sync == null) {
      return false;
    }
    // The record of a dead member still says that it runs.
    List<MemberRecord> streaming =
        others.stream()
            .filter(
                member ->
                    handover.streaming().stream().anyMatch(member.name().value()::equalsIgnoreCase))
            .filter(member -> member.epochs().isPresent())
            .toList();
    long votes = streaming.stream().filter(member -> sync.lists(member.name())).count();
    long confirmations =
        streaming.stream()
            .filter(member -> !member.tags().nosync() && !member.tags().nofailover())
            .filter(member -> wanted.crossSite().prefers(s.siteOf(successor), member.site()))
            .count();
    return votes >= sync.quorum() && confirmations >= Math.max(1, wanted.standbys());
  }

  private static boolean ranksAll(Sync sync) {
    return sync.epoch()
        .filter(epoch -> !epoch.series().isEmpty() && !epoch.copies().containsValue(""))
        .isPresent();
  }
}
