package io.matriarch.core.internal.state;

/**
 * A fresh copy that an operator ordered; it stands until the copy is there.
 *
 * @param fromLeader from the leader itself, whatever other sources there are
 */
public record ReinitializeOrder(boolean fromLeader) {}
