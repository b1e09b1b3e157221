package io.matriarch.core.internal.election;

import io.matriarch.core.model.Position;
import io.matriarch.core.resource.ResourceReport.HistoryEntry;
import io.matriarch.core.wire.SyncCodec.Epoch;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.List;
import java.util.Optional;

/**
 * One timeline, told from others with its number. The winner of an election writes a new epoch into
 * the sync document, and its promotion stamps that epoch into the timeline. A leader on a timeline
 * without such a stamp adopts it, by naming it in the document. Either gives the timeline its
 * <em>rank</em>. Every other timeline is <em>foreign</em>.
 *
 * @param fork the LSN at which it begins
 * @param stamp series, epoch and the winner's copy; empty if it has none
 */
public record Timeline(long number, long fork, String stamp) {

  /**
   * The timeline that this WAL ends on. A server can name the next one before it has reached that.
   */
  public static Timeline of(Position end, List<HistoryEntry> history) {
    long number = end.epoch();
    for (int i = history.size() - 1; i >= 0; i--) {
      HistoryEntry fork = history.get(i);
      if (fork.epoch() < number && fork.offset() <= end.offset()) {
        return new Timeline(number, fork.offset(), fork.stamp());
      }
      number = Math.min(number, fork.epoch());
    }
    return new Timeline(number, 0, "");
  }

  /** The stamp for the promotion of the document's leader; empty without a series. */
  public static String stamp(Sync sync) {
    return series(sync)
        .map(it -> it.series() + " " + it.number() + " " + sync.copyOf(sync.leader()))
        .orElse("");
  }

  /** How the document and a member's answer name it. */
  public String name() {
    return number + "/" + fork + "/" + stamp;
  }

  static Optional<Timeline> named(Object name) {
    return Optional.of(String.valueOf(name).split("/", 3))
        .filter(it -> it.length == 3 && isNumber(it[0]) && isNumber(it[1]))
        .map(it -> new Timeline(Long.parseLong(it[0]), Long.parseLong(it[1]), it[2]));
  }

  private static boolean isNumber(String text) {
    return !text.isEmpty()
        && text.length() <= 18
        && text.chars().allMatch(c -> c >= '0' && c <= '9');
  }

  /** The epoch of its stamp or adoption; empty if it is foreign, or the document has no series. */
  public Optional<Long> rank(Sync sync) {
    return series(sync)
        .flatMap(
            epoch ->
                stampedEpoch()
                    .filter(any -> stamp.startsWith(epoch.series() + " "))
                    .or(() -> Optional.ofNullable(epoch.adopted().get(name()))));
  }

  /** Its stamp is older than the document, which has no series. */
  boolean isOfEndedSeries(Sync sync) {
    return series(sync).isEmpty() && stampedEpoch().filter(it -> it < sync.number()).isPresent();
  }

  private Optional<Long> stampedEpoch() {
    return Optional.of(stamp.split(" ", -1))
        .filter(it -> it.length == 3 && isNumber(it[1]))
        .map(it -> Long.valueOf(it[1]));
  }

  /** It has a stamp, and not one of the document's leader. */
  boolean isStampedByAnother(Sync sync) {
    return !stamp.isEmpty() && !stamp.endsWith(" " + sync.copyOf(sync.leader()));
  }

  public boolean isForeign(Sync sync) {
    return series(sync).isPresent() && rank(sync).isEmpty();
  }

  private static Optional<Epoch> series(Sync sync) {
    return sync.epoch().filter(epoch -> !epoch.series().isEmpty());
  }
}
