package io.matriarch.core.internal.peerlease;

import io.matriarch.core.internal.election.CrashedPrimary;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.peerlease.PeerMessage.Kind;
import io.matriarch.core.internal.peerlease.PeerMessage.Names;
import io.matriarch.core.internal.policy.ResourceFacts;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.internal.state.WakeTime;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Holds a replica's grants and promise for one peer lease. A voter gives no promise while its grant
 * lasts, and no grant after its promise. The voters whose grants the leader needs always overlap
 * with those whose promises a take-over needs, so a take-over cannot happen while the leader
 * writes.
 *
 * <p>A voter stores nothing on disk. It answers only for its current session, and both a restart
 * and a new peer lease start a new session. The voter therefore cannot contradict an answer that it
 * has forgotten.
 */
final class Voter {
  private String lease = "";
  private long session;
  private Optional<PeerLeaseTimes> times = Optional.empty();
  private MonoTime grantedUntil = MonoTime.MAX;
  private boolean promised;

  Voter(long firstSession) {
    this.session = firstSession;
  }

  String lease() {
    return lease;
  }

  /**
   * Returns the durations of the peer lease. The result is empty before the first heartbeat and
   * after a waiver, when the voter cannot give a promise.
   */
  Optional<PeerLeaseTimes> times() {
    return times.filter(any -> grantedUntil.isFinite());
  }

  MonoTime grantedUntil() {
    return grantedUntil;
  }

  PeerMessage answer(
      PeerMessage question, NodeState node, boolean capable, List<String> unreached, MonoTime now) {
    boolean yes =
        question.names().areFor(node)
            && switch (question.kind()) {
              case HELLO -> begin(question.lease());
              case HEARTBEAT, WAIVER -> grant(question, now);
              case TAKE_OVER -> promise(question.lease(), now);
              case YES, NO -> false;
            };
    return new PeerMessage(
        yes ? Kind.YES : Kind.NO,
        question.lease(),
        session,
        Duration.ZERO,
        Names.of(node, question.names().from()),
        unfit(node, question.kind(), now),
        !capable
            || node.watchdog().doubtful()
            || node.resource().report().filter(ResourceReport::spoiled).isPresent(),
        unreached,
        CrashedPrimary.isReadyToSucceed(new Situation(node, now)));
  }

  private static String unfit(NodeState node, Kind asked, MonoTime now) {
    // A replica that receives no WAL falls too far behind to lead. During a take-over this is no
    // objection, because no replica receives WAL from a dead leader.
    if (asked != Kind.TAKE_OVER
        && ResourceFacts.stalled(new Situation(node, now, new WakeTime(now)))) {
      return "receives no WAL";
    }
    boolean replicates =
        node.resource()
            .report()
            .filter(
                report ->
                    report.running().alive() && report.role() == Role.REPLICA && !report.isHung())
            .isPresent();
    return !node.store().reachable() ? "has lost the store" : replicates ? "" : "runs no replica";
  }

  private boolean begin(String id) {
    if (!id.equals(lease)) {
      lease = id;
      session++;
      times = Optional.empty();
      grantedUntil = MonoTime.MIN;
      promised = false;
    }
    return true;
  }

  private boolean grant(PeerMessage question, MonoTime now) {
    if (!question.lease().equals(lease) || question.session() != session || promised) {
      return false;
    }
    times = Optional.of(new PeerLeaseTimes(question.length()));
    grantedUntil =
        question.kind() == Kind.WAIVER
            ? MonoTime.MAX
            : MonoTime.later(grantedUntil, now.plus(times.get().grant()));
    return true;
  }

  boolean promise(String id, MonoTime now) {
    boolean free = id.equals(lease) && times.isPresent() && now.hasReached(grantedUntil);
    promised |= free;
    return free;
  }
}
