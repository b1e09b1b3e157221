package io.matriarch.core.internal.state;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Versioned;
import java.util.Optional;

/**
 * What a process has witnessed without a gap. A disk or a store that was restored from a snapshot
 * looks as sound as any other, so only this tells whether the {@code sync} document can be
 * believed.
 *
 * @param intact the copy has not been out of sight since it was listed, or since it caught up
 * @param writtenTimeline the copy was a primary's on this timeline and has followed nobody since;
 *     else 0, or {@link #REPLACED}
 * @param asynchronous the mode was off, and no document has been written since
 * @param document the document as it was last seen
 * @param wentBackAt when that one turned out older than the one seen before it
 * @param electedUnder the document that stood when this node's claim went out after an election
 */
public record Continuity(
    boolean intact,
    long writtenTimeline,
    boolean asynchronous,
    Optional<Versioned> document,
    Optional<MonoTime> wentBackAt,
    Optional<Versioned> electedUnder) {
  /** A successor was seen, although the copy's files may still say primary. */
  public static final long REPLACED = -1;

  static final Continuity NONE =
      new Continuity(false, 0, false, Optional.empty(), Optional.empty(), Optional.empty());
}
