package io.matriarch.core.upgrade;

import io.matriarch.core.backup.RestorePoint;
import io.matriarch.core.model.Position;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.UpgradeMark;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Makes a run a restore to an earlier time. The run's spare is the former primary, and its leader
 * is the replica that restores. The system identifier stays, so a copy's history tells whether it
 * is from before the restore.
 *
 * @param branch the restored timeline, as {@code NUMBER/FORK}; empty before the commit
 */
public record Restore(RestorePoint point, String branch) {
  /** A mark of a restore has one of these in the place of a system identifier. */
  public static final String SPARE = "restore-spare";

  public static final String COPY = "restore-copy:";

  public static boolean owns(UpgradeMark mark) {
    return mark.systemId().equals(SPARE) || mark.systemId().startsWith(COPY);
  }

  /** The copy is known to contradict one of {@link UpgradeRun#branches}. */
  static boolean excludes(String signed, ResourceReport report) {
    return report
        .position()
        .filter(at -> at.epoch() > 0)
        .flatMap(end -> has(signed.substring(1), end, report.history()))
        .filter(has -> has != signed.startsWith("+"))
        .isPresent();
  }

  /** Empty if the history does not reach back to that branch. */
  private static Optional<Boolean> has(
      String branch, Position end, List<ResourceReport.HistoryEntry> history) {
    Position start = start(branch);
    long next = end.epoch();
    for (int i = history.size() - 1; i >= 0 && next >= start.epoch(); i--) {
      if (next == start.epoch() && history.get(i).epoch() < next) {
        return Optional.of(history.get(i).offset() == start.offset());
      }
      next = Math.min(next, history.get(i).epoch());
    }
    return next < start.epoch() ? Optional.of(false) : Optional.empty();
  }

  /** A rewind would fetch so much WAL from the archive that a clone is cheaper. */
  public boolean isFarBehind(Position end) {
    return !branch.isEmpty()
        && end.offset() - start(branch).offset() > Math.max(1L << 30, point.bytes() / 4);
  }

  private static Position start(String branch) {
    int slash = branch.indexOf('/');
    return new Position(
        Long.parseLong(branch.substring(0, Math.max(0, slash))),
        Long.parseLong(branch.substring(slash + 1)));
  }

  String summary(UpgradeRun run) {
    return "The restore to "
        + RestorePoint.text(point.time())
        + " "
        + switch (run.phase()) {
          case STOPPING -> "stops " + run.primary() + ".";
          case CONVERTING ->
              run.isAtTarget()
                  ? "has paused on %s, and no member takes writes until matriarchctl restore --promote or --abort."
                      .formatted(run.leader())
                  : "waits for %s to restore and replay; matriarchctl restore --abort ends it."
                      .formatted(run.leader());
          case LINKING -> "waits for %s to begin a new timeline.".formatted(run.leader());
          case COMMITTED -> "is committed, and waits for %s to lead.".formatted(run.leader());
          case OPEN ->
              "is in force, and keeps %s stopped as the way back, until matriarchctl restore --finish."
                  .formatted(run.primary());
          case RETURNING ->
              "is being taken back, and waits for %s to lead.".formatted(run.primary());
          case RETURNED -> "was taken back.";
          case FINISHED -> "is finished.";
          case ABANDONED -> "was abandoned: " + run.message();
        };
  }

  Map<String, Object> encode() {
    return new TreeMap<>(Map.of("point", point.encode(), "branch", branch));
  }

  /**
   * @throws IllegalArgumentException it cannot be read
   */
  static Restore decode(Map<String, Object> json) {
    return new Restore(
        RestorePoint.decode(json.get("point")).orElseThrow(IllegalArgumentException::new),
        branch(json.get("branch")));
  }

  private static String branch(Object field) {
    if (field == null || field.equals("")) {
      return "";
    }
    Position start = start(field.toString());
    return start.epoch() + "/" + start.offset();
  }
}
