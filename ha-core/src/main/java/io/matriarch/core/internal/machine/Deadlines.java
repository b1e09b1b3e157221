package io.matriarch.core.internal.machine;

import io.matriarch.core.internal.state.ResourceState;
import io.matriarch.core.internal.state.StoreState;
import io.matriarch.core.internal.state.SurveyState;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.resource.Divergence;
import java.util.Optional;

/** Closes what has waited too long: nothing is awaited for ever. */
final class Deadlines {
  private Deadlines() {}

  static void expire(Draft draft, LeaseManager leases) {
    MonoTime now = draft.now;
    if (draft.survey.running() && draft.reached(draft.survey.deadline())) {
      draft.survey = draft.survey.sleptThroughBy(now) ? SurveyState.NONE : draft.survey.at(now);
    }
    if (draft.overdue(draft.store.reading())) {
      StoreCalls.readFailed(draft);
      draft.store = draft.store.failed("the store does not answer", now);
    }
    if (draft.overdue(draft.store.writing().map(StoreState.Writing::request))) {
      StoreCalls.writeFailed(draft);
      draft.store = draft.store.writeFailed(now);
      draft.maintenance = draft.maintenance.announced(Optional.empty(), now);
      draft.storeDirty();
    }
    if (draft.overdue(draft.resource.observing())) {
      draft.resource = draft.resource.observeFailed(now);
    }
    if (draft.overdue(draft.resource.comparing().map(ResourceState.Comparison::request))) {
      // A standby leader goes on without an answer, so it has to learn that none came.
      draft.resource =
          draft.resource.judged(
              draft
                  .resource
                  .comparing()
                  .map(
                      late ->
                          new ResourceState.Verdict(
                              Divergence.UNKNOWN, late.leader(), late.term(), now)));
    }
    if (draft.overdue(draft.resource.retaining())) {
      draft.resource = draft.resource.retaining(Optional.empty(), draft.resource.retainAt());
    }
    if (draft.overdue(draft.resource.configuring())) {
      draft.resource = draft.resource.notConfigured(now);
    }
    if (draft.overdue(draft.sync.ordering())) {
      draft.sync = draft.sync.ordered(false, now);
      draft.resourceDirty();
    }
    FailsafeManager.expire(draft);
    WatchdogManager.expire(draft);
    leases.expire(draft);
  }
}
