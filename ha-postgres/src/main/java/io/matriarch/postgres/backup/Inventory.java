package io.matriarch.postgres.backup;

import io.matriarch.core.backup.Catalog;
import io.matriarch.core.backup.RestorePoint;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.Position;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.postgres.wal.Lineage;
import io.matriarch.postgres.wal.Segments;
import io.matriarch.postgres.wal.TimelineHistory;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds what backups and archived segments can restore on one lineage. One thread at a time. */
final class Inventory {
  private static final Pattern ROLLBACK =
      Pattern.compile("restored to (\\d\\S+Z) from timeline (\\d{1,10})");

  /** A backup with the LSNs of its start and its end. */
  record Entry(Catalog.Backup backup, long timeline, long start, long stop) {}

  interface Times {
    Optional<Instant> archivedAt(String file)
        throws IOException, ResourceException, InterruptedException;
  }

  private final Segments segments;
  private final Lineage lineage;
  private final List<Lineage.Span> timelines;
  private final BitSet present = new BitSet();

  Inventory(Segments segments, Lineage lineage) {
    this.segments = segments;
    this.lineage = lineage;
    this.timelines = lineage.spans();
  }

  /**
   * The history file of a restored timeline. PostgreSQL names the timeline that recovery headed for
   * as the parent, even if it stopped before that one began.
   */
  static String history(TimelineHistory written, RestorePoint point) {
    Lsn fork = written.branches().get(written.branches().size() - 1).end();
    StringBuilder text = new StringBuilder();
    for (TimelineHistory.Branch branch : written.branches()) {
      if (branch.end().compareTo(fork) >= 0) {
        text.append(
            "%s\t%s\trestored to %s from timeline %s\n"
                .formatted(branch.timeline(), fork, point.time(), point.timeline()));
        break;
      }
      text.append(branch.stamp().isEmpty() ? "" : TimelineHistory.STAMP + branch.stamp() + "\n");
      text.append("%s\t%s\t%s\n".formatted(branch.timeline(), branch.end(), branch.reason()));
    }
    return text.toString();
  }

  void add(String segment) {
    long start = segments.start(segment);
    if (Segments.timeline(segment) == timelineOf(start)) {
      present.set(index(start));
    }
  }

  /** The segment in which a timeline begins bears that timeline's name. */
  private long timelineOf(long segment) {
    int i = timelines.size() - 1;
    while (segments.start(timelines.get(i).begin().bytes()) > segment) {
      i--;
    }
    return timelines.get(i).timeline();
  }

  private int index(long lsn) {
    return Math.toIntExact(lsn / segments.bytes());
  }

  /**
   * @param archived WAL before this LSN should be there
   */
  Catalog catalog(List<Entry> entries, long archived, Times times)
      throws IOException, ResourceException, InterruptedException {
    List<Catalog.Backup> backups = new ArrayList<>();
    List<Catalog.Span> spans = new ArrayList<>();
    long reached = 0;
    for (Entry entry : entries) {
      long end = present.nextClearBit(index(entry.start())) * segments.bytes();
      if (end < entry.stop() || !isOnLineage(entry)) {
        continue;
      }
      backups.add(entry.backup());
      if (end != reached) {
        long last = end - segments.bytes();
        Instant from = entry.backup().stop();
        spans.add(
            new Catalog.Span(
                from,
                times
                    .archivedAt(segments.name(timelineOf(last), last))
                    .filter(from::isBefore)
                    .orElse(from)));
        reached = end;
      }
    }
    return new Catalog(
        lineage.timeline(),
        backups,
        entries.stream()
            .map(Entry::backup)
            .filter(backup -> backup.type().equals("full"))
            .map(Catalog.Backup::start)
            .max(Comparator.naturalOrder()),
        spans,
        spans.isEmpty() ? List.of() : rollbacks(spans.get(0).from(), times),
        archived > 0 ? reached < segments.start(archived) : index(reached) < present.length(),
        !entries.isEmpty() && !backups.contains(entries.get(entries.size() - 1).backup()));
  }

  private boolean isOnLineage(Entry entry) {
    return entry.timeline() == lineage.timeline()
        || lineage.continues(new Position(entry.timeline(), entry.stop()));
  }

  private List<Catalog.Rollback> rollbacks(Instant since, Times times)
      throws IOException, ResourceException, InterruptedException {
    List<Catalog.Rollback> found = new ArrayList<>();
    for (int i = 1; i < timelines.size(); i++) {
      Matcher reason = ROLLBACK.matcher(lineage.history().branches().get(i - 1).reason());
      if (reason.matches()) {
        times
            .archivedAt(Segments.history(timelines.get(i).timeline()))
            .filter(since::isBefore)
            .ifPresent(
                at ->
                    found.add(
                        new Catalog.Rollback(
                            new Catalog.Span(Instant.parse(reason.group(1)), at),
                            Long.parseLong(reason.group(2)))));
      }
    }
    return found;
  }
}
