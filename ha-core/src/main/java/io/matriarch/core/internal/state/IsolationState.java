package io.matriarch.core.internal.state;

import io.matriarch.core.model.MonoTime;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;

/**
 * Signs that this node is cut off from the store and from its replicas.
 *
 * @param storeFailingSince no read of the store has succeeded since then
 * @param membersKnownAt until then, members whose keys were lost in an outage may yet write them
 *     again
 * @param unrenewedSince when the oldest renewal without success was sent; only a granted lease
 *     clears it
 * @param replicaContact what a primary hears from its replicas
 */
@RecordBuilder
public record IsolationState(
    Optional<MonoTime> storeFailingSince,
    MonoTime membersKnownAt,
    Optional<MonoTime> unrenewedSince,
    ReplicaContact replicaContact)
    implements IsolationStateBuilder.With {
  static final IsolationState NONE =
      new IsolationState(Optional.empty(), MonoTime.MIN, Optional.empty(), ReplicaContact.NONE);
}
