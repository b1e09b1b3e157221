package io.matriarch.core.internal.runtime;

import io.matriarch.core.internal.event.Event;
import io.matriarch.core.internal.machine.Step;
import io.matriarch.core.internal.state.NodeState;

/** Writes what changed in a step to the log. Called by the loop alone. */
interface StepLog {
  void stepped(NodeState before, Event event, Step step);

  /** The store refuses for a cause that has not been told yet. */
  void refused(String message);
}
