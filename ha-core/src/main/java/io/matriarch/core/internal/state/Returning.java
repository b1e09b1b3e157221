package io.matriarch.core.internal.state;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Position;
import java.util.Optional;

/**
 * The resource was stopped because somebody asked for something, and is to come back, mostly as a
 * replica: in pause, too.
 *
 * @param since when it was stopped
 * @param end where a primary ended that hands over or shuts down; otherwise absent, as when its end
 *     is unknown
 * @param handingOver another member is to lead
 */
public record Returning(MonoTime since, Optional<Position> end, boolean handingOver) {

  /** Nobody was there to hand over to. */
  public Returning inVain() {
    return new Returning(since, end, false);
  }
}
