package io.matriarch.postgres.internal.timeline;

import io.matriarch.core.internal.shared.rewind.RewindCheck;
import io.matriarch.core.internal.shared.rewind.RewindCheck.WalMatch;
import io.matriarch.core.internal.shared.rewind.Stamps;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.resource.Divergence;
import io.matriarch.postgres.internal.wal.Lineage;
import java.util.List;
import java.util.Optional;

/**
 * The result of comparing the local data with one replication source: whether the data can follow
 * that source, has diverged from it, or can be rewound. Performs no I/O.
 */
public final class Finding {
  static final int REWIND_SEES_REPLAY_FROM = 16;

  private final LocalCopy copy;
  private final Lineage own;
  private final Lineage followed;
  private final Lineage source;
  private final WalMatch wal;

  /**
   * Creates a result from the facts of a comparison.
   *
   * @param own the timeline history of the local data
   * @param followed the newest timeline history in {@code pg_wal}, which recovery would follow
   */
  Finding(LocalCopy copy, Lineage own, Lineage followed, Lineage source, WalMatch wal) {
    this.copy = copy;
    this.own = own;
    this.followed = followed;
    this.source = source;
    this.wal = wal;
  }

  /**
   * Returns the reason why the local data cannot follow the source, assuming that the source is a
   * primary; empty if it can.
   */
  Optional<String> obstacle() {
    if (unseenByRewind().isPresent()) {
      return unseenByRewind();
    }
    if (hasForked()) {
      return Optional.of(
          "its history does not contain this node's timeline %d up to %s"
              .formatted(own.timeline(), new Lsn(copy.end().offset())));
    }
    return isMisled()
        ? Optional.of("pg_wal has a timeline " + followed.timeline() + " that it never had")
        : Optional.empty();
  }

  /** True if recovery would follow a timeline that is not in the source's history. */
  public boolean isMisled() {
    return !source.contains(followed);
  }

  /**
   * Whether the local data has not diverged from the source. Other timelines in {@code pg_wal},
   * which the data has not entered, are ignored.
   */
  public boolean dataAreInLine() {
    return !hasForked() && unseenByRewind().isEmpty();
  }

  /**
   * Whether the local data has diverged, and has missed a manual failover that may have lost
   * acknowledged commits. The data may then be the last copy of those commits.
   */
  boolean mayHoldLostCommits() {
    return !dataAreInLine()
        && source.spans().stream()
            .skip(own.shared(source).size())
            .anyMatch(span -> Stamps.isForced(span.stamp()));
  }

  /**
   * Whether the local data can follow the source, and a comparison of actual WAL records has
   * confirmed this.
   */
  boolean isProvenInLine() {
    return wal == WalMatch.SAME && obstacle().isEmpty();
  }

  /**
   * Whether the local data conflicts with the source, even if the source is a replica that has not
   * yet reached the local timeline.
   */
  boolean conflicts() {
    boolean onTheWay = followed.contains(source) && followed.timeline() > source.timeline();
    return wal == WalMatch.DIFFERENT || !onTheWay && (hasForked() || isMisled());
  }

  /**
   * Whether the local server was a primary on a timeline that has the same number as the source's
   * timeline.
   */
  public boolean twins() {
    return copy.wasPrimary() && own.timeline() == source.timeline();
  }

  /** Returns the source's timeline and history at the time of the comparison. */
  public Lineage source() {
    return source;
  }

  /**
   * Returns the check of whether {@code pg_rewind} would work correctly on these two histories.
   *
   * @param remote whether the source belongs to another cluster
   */
  public RewindCheck rewindCheck(boolean remote) {
    return new RewindCheck(spans(own), spans(source), wal, remote);
  }

  private static List<RewindCheck.Span> spans(Lineage lineage) {
    return lineage.spans().stream()
        .map(span -> new RewindCheck.Span(span.timeline(), span.begin().bytes(), span.stamp()))
        .toList();
  }

  /**
   * Returns the reason why {@code pg_rewind} would report success, but leave diverged changes in
   * the stopped local data; empty if there is no such risk.
   *
   * @param major the major version of {@code pg_rewind}; before 16, it takes the timeline from the
   *     last checkpoint
   * @param remote whether the source belongs to another cluster
   */
  public Optional<String> objectionToRewind(int major, boolean remote) {
    if (dataAreInLine()) {
      return Optional.empty();
    }
    return unseenByRewind().or(rewindCheck(remote)::objection).or(() -> ownCheckpoint(major));
  }

  /**
   * Whether the source's history, cut off at the given timeline, already shows the point at which
   * the local data forked from it.
   */
  public boolean showsFork(long timeline) {
    return timeline != own.timeline()
        && own.sharedUpTo(source.upTo(timeline)) == own.sharedUpTo(source);
  }

  private Optional<String> ownCheckpoint(int major) {
    return major < REWIND_SEES_REPLAY_FROM && copy.control().checkpointTimeline() != own.timeline()
        ? Optional.of("this node has no checkpoint on timeline " + own.timeline() + " yet")
        : Optional.empty();
  }

  /** The number of the newest timeline that {@code pg_wal} shares with the source. */
  public long lastSharedTimeline() {
    return followed.shared(source).stream()
        .mapToLong(Lineage.Span::timeline)
        .reduce(own.timeline(), Math::max);
  }

  private Optional<String> unseenByRewind() {
    if (twins()) {
      return Optional.of("it and this node were both primary on one timeline");
    }
    return wal.difference();
  }

  private boolean hasForked() {
    return !source.contains(own)
        || DivergenceCheck.judge(copy.kind(), copy.end(), source.timeline(), source.history())
            == Divergence.DIVERGED;
  }
}
