package io.matriarch.core.internal.peerlease;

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
 * A replica's word in one peer lease. A grant and a promise exclude each other in time, and the
 * leader's share of grants overlaps every share of promises that can take over.
 *
 * <p>A voter needs no disk. It answers only for its present session, which neither a later process
 * nor a later peer lease has, so whatever it forgets it can no longer contradict.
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

  /** Empty until a heartbeat has come, and after a waiver: the voter can promise nothing. */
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
        unreached);
  }

  private static String unfit(NodeState node, Kind asked, MonoTime now) {
    // Without a stream it falls too far behind to lead. A dead leader sends nothing to anybody.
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
