package io.matriarch.core.model;

import java.util.Optional;

/**
 * What one copy of the data remembers of synchronous replication, on the disk that holds the copy.
 *
 * <p>An epoch is the number of a {@code sync} document. Only a leader raises it: when it begins to
 * lead, and whenever it changes the document. It is not the {@link Position#epoch} of a position,
 * which anybody can raise by a promotion.
 *
 * @param copy names this copy, and no other that was made from it; empty until it has remembered
 *     anything
 * @param seen the highest epoch that it has heard of. A document below that is an old one.
 * @param closed it never again confirms commits to a leader of this epoch or an older one
 * @param joined the last leader's branch that the copy has written or streamed. It is noted late,
 *     and orders copies only while the document is gone
 */
public record Epochs(String copy, long seen, long closed, Optional<Opening> joined) {
  /** Of a copy that has remembered nothing yet. */
  public static final Epochs NONE = new Epochs("", 0, 0, Optional.empty());

  /**
   * Where a leader began to write. A copy that has this leader's history up to there has every
   * commit that was acknowledged before.
   *
   * @param epoch the epoch in which it began
   * @param start the leader's branch of history, and the least offset that belongs to it
   */
  public record Opening(long epoch, Position start) {
    /** Tells a copy to forget the opening that it has joined. */
    public static final Opening NONE = new Opening(0, new Position(0, 0));
  }

  /**
   * {@return what the copy remembers after it was told more} Numbers never fall, and the copy keeps
   * its name. What was meant for another copy changes nothing.
   *
   * @param told what it is to remember
   */
  public Epochs and(Epochs told) {
    if (!told.copy.isEmpty() && !told.copy.equals(copy)) {
      return this;
    }
    return new Epochs(
        copy,
        Math.max(seen, told.seen),
        Math.max(closed, told.closed),
        told.joined
            .filter(any -> !told.copy.isEmpty())
            .or(() -> joined)
            .filter(at -> at.epoch() > 0));
  }
}
