package io.matriarch.core.internal.state;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import java.util.List;

/**
 * What the leader of a switchover knew when it last held the lock.
 *
 * @param at the time of that step, which is normally the step that released the lock
 * @param successors the members that may take over; never empty
 * @param streaming the members that streamed from the primary at its last renewal; empty in
 *     asynchronous mode
 */
public record Handover(MonoTime at, List<NodeName> successors, List<String> streaming) {
  public Handover {
    successors = List.copyOf(successors);
    streaming = List.copyOf(streaming);
  }
}
