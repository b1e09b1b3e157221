package io.matriarch.core.internal.machine;

import io.matriarch.core.api.CommandResult;
import io.matriarch.core.api.CommandResult.Outcome;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.state.Pending;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.FailoverRequest;
import io.matriarch.core.model.LeaderRecord;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.store.Expected;
import io.matriarch.core.store.StoreDocument;
import io.matriarch.core.wire.FailoverCodec;
import java.time.Duration;
import java.util.Optional;

/** Takes a scheduled move back. */
final class CancelSwitchoverCommandHandler {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private CancelSwitchoverCommandHandler() {}

  static void asked(Draft draft, long replyId) {
    draft.requests =
        draft.requests.with(
            replyId, new Pending.CancellingSwitchover(draft.now, draft.now.plus(TIMEOUT)));
    draft.storeDirty();
  }

  static void progress(Draft draft, long replyId, Pending.CancellingSwitchover request) {
    Optional<ClusterView> view = draft.viewSince(request.askedAt());
    if (view.isEmpty()) {
      if (draft.storeFailedSince(request.askedAt())) {
        draft.reply(replyId, CommandResult.notBegun(Draft.NO_STORE));
      }
      return;
    }
    Optional<Versioned> scheduled =
        view.flatMap(ClusterView::failover)
            .filter(
                document ->
                    FailoverCodec.decode(document.value())
                        .filter(move -> move.scheduledAt().isPresent())
                        .isPresent());
    if (scheduled.isEmpty()) {
      draft.reply(replyId, new CommandResult(Outcome.NOT_FOUND, "no switchover is scheduled"));
      return;
    }
    Situation s = draft.situation();
    boolean fromLeader =
        s.move().flatMap(FailoverRequest::leader).equals(s.leader().map(LeaderRecord::holder));
    if (fromLeader && !draft.config.paused() && s.moveAt().filter(s::reached).isPresent()) {
      draft.reply(replyId, new CommandResult(Outcome.CONFLICT, "the switchover has begun"));
      return;
    }
    draft.write(
        replyId,
        new StoreDocument.Failover(FailoverCodec.encode(Optional.empty())),
        new Expected.Version(scheduled.get().version()),
        CommandResult.done("scheduled switchover deleted"),
        new CommandResult(Outcome.CONFLICT, "the switchover was changed meanwhile"),
        SwitchoverCommandHandler.WRITE_FAILED);
  }
}
