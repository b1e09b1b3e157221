package io.matriarch.core.internal.state;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Versioned;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;

/**
 * This node's part in a switchover or a manual failover, and its return after a requested stop.
 *
 * @param answeredRequest the request that needs nothing more from this node: it stood when the node
 *     took the lead, or no candidate came. It is dropped with the key, because versions begin again
 *     then.
 * @param moveDueSince a request has asked this node to step aside since then
 * @param returning the resource was stopped by request and has not come back yet
 * @param handover the switchover that ends, or has ended, this node's latest leadership
 */
@RecordBuilder
public record SwitchoverState(
    Optional<Versioned> answeredRequest,
    Optional<MonoTime> moveDueSince,
    Optional<Returning> returning,
    Optional<Handover> handover)
    implements SwitchoverStateBuilder.With {
  static final SwitchoverState NONE =
      new SwitchoverState(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
}
