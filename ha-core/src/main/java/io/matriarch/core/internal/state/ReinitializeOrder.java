package io.matriarch.core.internal.state;

import java.util.Optional;

/**
 * A fresh copy that an operator ordered; it stands until the copy is there.
 *
 * @param fromLeader from the leader itself, whatever other sources there are
 * @param systemId of the data that was there when the order came
 */
public record ReinitializeOrder(boolean fromLeader, Optional<String> systemId) {}
