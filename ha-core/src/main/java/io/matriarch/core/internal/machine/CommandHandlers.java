package io.matriarch.core.internal.machine;

import io.matriarch.core.api.CommandResult;
import io.matriarch.core.internal.event.PeerEvent;
import io.matriarch.core.internal.event.StoreEvent;
import io.matriarch.core.internal.state.Pending;
import io.matriarch.core.store.WriteResult;

/** Carries on what was asked of the node: once in every step, after everything was folded. */
final class CommandHandlers {
  private CommandHandlers() {}

  static void progress(Draft draft) {
    draft.requests.pending().forEach((replyId, request) -> progress(draft, replyId, request));
    RestartCommandHandler.progress(draft);
    ReinitializeCommandHandler.progress(draft);
    StepDownCommandHandler.progress(draft);
  }

  private static void progress(Draft draft, long replyId, Pending request) {
    if (draft.reached(request.deadline())) {
      draft.reply(replyId, late(draft, request));
    } else if (request instanceof Pending.Moving moving) {
      SwitchoverCommandHandler.progress(draft, replyId, moving);
    } else if (request instanceof Pending.CancellingSwitchover cancelling) {
      CancelSwitchoverCommandHandler.progress(draft, replyId, cancelling);
    }
  }

  private static CommandResult late(Draft draft, Pending request) {
    if (request instanceof Pending.Moving moving) {
      return SwitchoverCommandHandler.late(draft.situation(), moving);
    }
    return new CommandResult(
        CommandResult.Outcome.UNKNOWN, "no answer in time; it may still come about");
  }

  /** A write that a command waits for has ended. */
  static void written(Draft draft, StoreEvent event) {
    draft
        .requests
        .pending()
        .forEach(
            (replyId, request) -> {
              if (request instanceof Pending.Writing writing) {
                written(draft, replyId, writing, event);
              } else if (request instanceof Pending.Moving moving) {
                SwitchoverCommandHandler.written(draft, replyId, moving, event);
              }
            });
  }

  private static void written(
      Draft draft, long replyId, Pending.Writing writing, StoreEvent event) {
    if (event instanceof StoreEvent.Written written && written.id() == writing.effectId()) {
      boolean applied = written.result() instanceof WriteResult.Applied;
      draft.reply(replyId, applied ? writing.done() : writing.conflict());
      draft.storeDirty();
    } else if (event instanceof StoreEvent.WriteFailed failed
        && failed.id() == writing.effectId()) {
      CommandResult.Outcome outcome =
          failed.failure().unknown() ? CommandResult.Outcome.UNKNOWN : CommandResult.Outcome.FAILED;
      draft.reply(replyId, new CommandResult(outcome, writing.failed()));
      draft.storeDirty();
    }
  }

  static void answered(Draft draft, PeerEvent.Answered event) {
    draft
        .requests
        .pending()
        .forEach(
            (replyId, request) -> {
              if (request instanceof Pending.Moving moving
                  && moving.stage() == Pending.Moving.Stage.ASKING
                  && moving.survey().id() == event.surveyId()) {
                draft.requests =
                    draft.requests.with(
                        replyId,
                        moving.asking(moving.survey().answered(event.status(), draft.now)));
              }
            });
  }
}
