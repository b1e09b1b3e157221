package io.matriarch.core.internal.state;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Position;
import io.matriarch.core.resource.Divergence;

/**
 * What came of fetching a member's WAL in the present election.
 *
 * @param upTo the position that the member had told
 * @param outcome how the two copies stand; {@link Divergence#UNKNOWN} if the fetch failed
 * @param at when it ended
 */
public record Fetched(Position upTo, Divergence outcome, MonoTime at) {
  /** The own copy contains the member's WAL up to this position. */
  public boolean reached(Position position) {
    return outcome == Divergence.IN_LINE && position.compareTo(upTo) <= 0;
  }
}
