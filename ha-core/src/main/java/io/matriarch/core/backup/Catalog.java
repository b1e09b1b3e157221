package io.matriarch.core.backup;

import io.matriarch.core.resource.ResourceException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What a repository can restore on the history of one timeline. Pure; lists have the oldest first.
 *
 * @param backups those on that history whose own WAL is in the archive
 * @param lastFull when the newest full backup began, on whichever history
 * @param spans the times that can be restored; WAL is missing between them
 * @param broken WAL is missing after the last span too
 * @param newestIsAstray the newest backup of the repository is not among them
 */
public record Catalog(
    long timeline,
    List<Backup> backups,
    Optional<Instant> lastFull,
    List<Span> spans,
    List<Rollback> rollbacks,
    boolean broken,
    boolean newestIsAstray) {
  /** A restore from this backup can end at {@code stop} or later. */
  public record Backup(String label, String type, Instant start, Instant stop, long bytes) {}

  public record Span(Instant from, Instant to) {
    boolean contains(Instant time) {
      return !time.isBefore(from) && !time.isAfter(to);
    }
  }

  /** A restore has left the commits of this span behind on that timeline. */
  public record Rollback(Span span, long timeline) {}

  public Optional<Backup> newest() {
    return backups.stream().reduce((older, newer) -> newer);
  }

  /**
   * After a rollback, a tool that takes the repository's newest backup would get the wrong data.
   */
  public boolean needsBackup() {
    return broken
        || newestIsAstray
        || backups.isEmpty()
        || rollbacks.stream()
            .anyMatch(back -> back.span().to().isAfter(newest().orElseThrow().stop()));
  }

  /** One sentence for each span that cannot be restored. */
  public List<String> gaps() {
    List<String> lines = new ArrayList<>();
    for (int i = 0; i < spans.size() - (broken ? 0 : 1); i++) {
      lines.add(gapAfter(i));
    }
    rollbacks.forEach(back -> lines.add(text(back)));
    return lines;
  }

  private String gapAfter(int span) {
    return "the archive lacks WAL between %s and %s"
        .formatted(
            RestorePoint.text(spans.get(span).to()),
            span + 1 < spans.size()
                ? RestorePoint.text(spans.get(span + 1).from())
                : "the next backup");
  }

  private static String text(Rollback back) {
    return "a restore has undone the time between %s and %s, which needs --timeline %s"
        .formatted(
            RestorePoint.text(back.span().from()),
            RestorePoint.text(back.span().to()),
            back.timeline());
  }

  /**
   * Chooses the backup for a time.
   *
   * @param sealed a commit after this time is known to be in the archive
   * @throws ResourceException the time cannot be restored
   */
  public RestorePoint pointAt(Instant time, Optional<Instant> sealed) throws ResourceException {
    if (backups.isEmpty()) {
      throw new ResourceException("there is no backup to restore; see matriarchctl backups");
    }
    String asked = RestorePoint.text(time);
    Backup backup =
        backups.stream()
            .filter(each -> !each.stop().isAfter(time))
            .reduce((older, newer) -> newer)
            .orElseThrow(
                () ->
                    new ResourceException(
                        "%s is before the end of the first backup; choose %s or later"
                            .formatted(asked, RestorePoint.text(spans.get(0).from()))));
    for (Rollback back : rollbacks) {
      if (back.span().contains(time) && time.isAfter(back.span().from())) {
        throw new ResourceException(text(back));
      }
    }
    int span = (int) spans.stream().filter(each -> !each.from().isAfter(time)).count() - 1;
    boolean last = span == spans.size() - 1 && !broken;
    Instant end = sealed.filter(any -> last).orElse(spans.get(span).to());
    if (time.isAfter(end)) {
      throw new ResourceException(
          last
              ? "%s is after the end of the archive; choose %s or earlier"
                  .formatted(asked, RestorePoint.text(end))
              : "%s is in a gap: %s; choose a time outside of it".formatted(asked, gapAfter(span)));
    }
    return new RestorePoint(time, timeline, backup.label(), backup.bytes());
  }
}
