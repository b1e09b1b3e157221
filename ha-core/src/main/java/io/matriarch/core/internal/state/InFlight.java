package io.matriarch.core.internal.state;

import io.matriarch.core.model.MonoTime;
import java.time.Duration;

/**
 * A request whose completion has not come yet.
 *
 * @param id the effect's id
 * @param deadline when the callee promised to be back
 */
public record InFlight(long id, MonoTime deadline) {
  private static final Duration GRACE = Duration.ofSeconds(1);

  /** From then on the request counts as failed, and its completion is ignored. */
  public MonoTime overdue() {
    return deadline.plus(GRACE);
  }
}
