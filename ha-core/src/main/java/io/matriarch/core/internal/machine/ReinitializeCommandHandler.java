package io.matriarch.core.internal.machine;

import io.matriarch.core.api.Command;
import io.matriarch.core.api.CommandResult;
import io.matriarch.core.api.CommandResult.Cause;
import io.matriarch.core.api.CommandResult.Outcome;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.state.ReinitializeOrder;
import io.matriarch.core.internal.state.TaskSlot;
import io.matriarch.core.model.LeaderRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.resource.ResourceReport;
import java.util.Optional;

/** Fresh copies that operators order. */
final class ReinitializeCommandHandler {
  private ReinitializeCommandHandler() {}

  static void asked(Draft draft, long replyId, Command.Reinitialize request) {
    Optional<NodeName> leader = draft.situation().leader().map(LeaderRecord::holder);
    Optional<TaskSlot.Running> task = draft.tasks.running();
    boolean leading = draft.situation().lease().isPresent();
    if (leading || leader.filter(draft.settings.name()::equals).isPresent()) {
      draft.reply(replyId, CommandResult.notBegun("I am the leader, can not reinitialize"));
    } else if (leader.isEmpty()) {
      draft.reply(replyId, CommandResult.notBegun("Cluster has no leader, can not reinitialize"));
    } else if (task.filter(running -> !isIdleRetry(draft, running)).isPresent()
        && !request.force()) {
      draft.reply(
          replyId,
          CommandResult.failed(Cause.BUSY, task.get().spec().label() + " already in progress"));
    } else {
      PlanExecutor.cancel(draft, "reinitialize was requested");
      // An earlier failure must neither delay this order nor be taken for its result.
      draft.tasks = draft.tasks.forgetting(TaskSpec.Reinitialize.class);
      draft.requests =
          draft.requests.rebuild(
              Optional.of(new ReinitializeOrder(request.fromLeader(), systemId(draft))));
      draft.reply(replyId, CommandResult.done("reinitialize started"));
    }
  }

  /** A clone that has failed is tried again and again, and has no work to lose before it copies. */
  private static boolean isIdleRetry(Draft draft, TaskSlot.Running task) {
    return task.spec() instanceof TaskSpec.Reinitialize
        && task.stage().equals(TaskSlot.BEGUN)
        && draft.tasks.failures().filter(last -> last.of(TaskSpec.Reinitialize.class)).isPresent();
  }

  static void cancelled(Draft draft, long replyId) {
    boolean ordered = draft.requests.rebuild().isPresent();
    draft.requests = draft.requests.rebuild(Optional.empty());
    if (ordered && draft.tasks.running().filter(t -> isOrdered(t.spec())).isPresent()) {
      PlanExecutor.cancel(draft, "reinitialize was cancelled");
    }
    draft.reply(
        replyId,
        ordered
            ? CommandResult.done("reinitialize cancelled")
            : new CommandResult(Outcome.NOT_FOUND, "no reinitialize is in progress"));
  }

  private static boolean isOrdered(TaskSpec spec) {
    return spec instanceof TaskSpec.Reinitialize rebuild && rebuild.ordered();
  }

  /** Whoever leads, or may write, is not to be replaced any more. */
  static void progress(Draft draft) {
    if (draft.requests.rebuild().isPresent()
        && (draft.situation().lease().isPresent() || wasExchanged(draft))) {
      draft.requests = draft.requests.rebuild(Optional.empty());
    }
  }

  /** Another cluster's data has appeared since the order, and may be its only copy. */
  private static boolean wasExchanged(Draft draft) {
    Optional<String> meant = draft.requests.rebuild().orElseThrow().systemId();
    return draft.tasks.running().isEmpty()
        && !meant.equals(systemId(draft))
        && !draft.situation().dataOfThisCluster();
  }

  private static Optional<String> systemId(Draft draft) {
    return draft.resource.report().flatMap(ResourceReport::systemId);
  }

  /** The copy is there. */
  static void done(Draft draft) {
    draft.requests = draft.requests.rebuild(Optional.empty());
  }
}
