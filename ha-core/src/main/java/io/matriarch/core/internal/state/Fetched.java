package io.matriarch.core.internal.state;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Position;
import io.matriarch.core.resource.Divergence;

/**
 * What came of fetching a member's WAL in the present election.
 *
 * @param upTo the position that the member had told, or a fork
 * @param outcome how the two copies stand as a whole; {@link Divergence#UNKNOWN} if the fetch
 *     failed
 * @param differs the comparison has shown that their histories part before {@code upTo}
 * @param at when it ended
 */
public record Fetched(Position upTo, Divergence outcome, boolean differs, MonoTime at) {
  /** The own copy contains the member's WAL up to this position. */
  public boolean reached(Position position) {
    return outcome == Divergence.IN_LINE && position.compareTo(upTo) <= 0;
  }

  /** The member's WAL was compared up to this fork, and is the own. */
  public boolean agreesUpTo(Position fork) {
    return outcome == Divergence.DIVERGED && !differs && upTo.equals(fork);
  }

  /** The member's WAL was compared up to this fork, and is not the own. */
  public boolean differsBefore(Position fork) {
    return differs && upTo.equals(fork);
  }
}
