package io.matriarch.core.internal.election;

import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.state.TaskSlot;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.resource.ResourceReport;
import java.time.Duration;

/** When a resource that makes no progress is given up, and for whom. */
public final class Hangs {

  private Hangs() {}

  public static boolean hung(Situation s) {
    return s.report().filter(ResourceReport::isHung).isPresent();
  }

  public static String symptom(Situation s) {
    return s.report().flatMap(ResourceReport::problem).orElse("no progress");
  }

  public static boolean fenced(Situation s) {
    return s.state().health().hangFenced() && s.lease().isPresent();
  }

  /** This leader is to make way if another member can lead. */
  public static boolean overdue(Situation s) {
    return s.lease().isPresent() && (timedOut(s, MonoTime.MIN) || failoverByHand(s));
  }

  /** The task waits for a hung resource. A stop with a final LSN has its own limit. */
  public static boolean holdsUp(Situation s, TaskSlot.Running task) {
    if (task.finalPosition().isPresent() || s.state().stateless()) {
      return false;
    }
    if ((task.spec() instanceof TaskSpec.Stop || task.spec() instanceof TaskSpec.Restart)
        && hasTimeToStop(s)) {
      return failoverByHand(s);
    }
    if (task.spec() instanceof TaskSpec.Restart) {
      // A restart may be the operator's answer to the hang, so it gets its own time.
      return timedOut(s, task.startedAt()) || failoverByHand(s);
    }
    return (task.spec() instanceof TaskSpec.Stop || task.spec() instanceof TaskSpec.Promote)
        && (timedOut(s, MonoTime.MIN) || failoverByHand(s));
  }

  /** A stop that waits for a session looks hung, and ends by itself at the operator's limit. */
  private static boolean hasTimeToStop(Situation s) {
    return s.state()
        .health()
        .hungSince()
        .flatMap(since -> s.state().config().primaryStopTimeout().map(since::plus))
        .filter(end -> !s.reached(end))
        .isPresent();
  }

  /** A member that answered could take over from this hung leader. */
  public static boolean hasSuccessor(Situation s) {
    boolean othersMayRace =
        s.view().isPresent()
            && s.state().config().unbuiltModes().isEmpty()
            && s.reached(s.state().promises().othersStandUntil());
    return (failoverByHand(s) && FailoverRequests.feasible(s))
        || (othersMayRace && timedOut(s, MonoTime.MIN) && OtherCandidates.anyCouldLead(s));
  }

  /** An operator has named the next leader, and this one cannot hand anything over. */
  static boolean failoverByHand(Situation s) {
    return (hung(s) || fenced(s))
        && s.lease().isPresent()
        && FailoverRequests.due(s)
        && s.move()
            .filter(move -> move.leader().isEmpty() && move.candidate().isPresent())
            .isPresent();
  }

  /** Only a look proves that the hang has lasted: the agent itself may have been frozen. */
  private static boolean timedOut(Situation s, MonoTime notBefore) {
    Duration timeout = s.state().config().failover().primaryHangTimeout();
    if (!hung(s) || timeout.isZero() || s.state().config().paused()) {
      return false;
    }
    return s.state()
        .health()
        .hungSince()
        .map(since -> MonoTime.later(since.minus(ResourceReport.HUNG_AFTER), notBefore))
        .filter(since -> s.state().resource().askedAt().hasReached(since.plus(timeout)))
        .isPresent();
  }
}
