package io.matriarch.postgres.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.matriarch.core.backup.Catalog;
import io.matriarch.core.backup.RestorePoint;
import io.matriarch.postgres.wal.Lineage;
import io.matriarch.postgres.wal.Segments;
import io.matriarch.postgres.wal.TimelineHistory;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A segment has 1 MB here, and the one with the number n is archived in the minute n + 1. */
class InventoryTest {
  private static final long MB = 1 << 20;
  private static final Segments SEGMENTS = new Segments("1", MB);

  @Test
  void aMissingSegmentSplitsTheSpans() throws Exception {
    Catalog catalog =
        catalog(1, "", 10, "1:1 1:2 1:3 1:5 1:6 1:7 1:8 1:9", backup(1, 1), backup(1, 7));
    assertThat(catalog.spans())
        .containsExactly(
            new Catalog.Span(minute(1), minute(4)), new Catalog.Span(minute(7), minute(10)));
    assertThat(catalog.needsBackup()).isFalse();
    assertThat(catalog.pointAt(minute(3), Optional.empty()).backup()).isEqualTo("1:1");
    assertThat(catalog.pointAt(minute(11), Optional.of(minute(11))).backup()).isEqualTo("1:7");
    Map.of(0, "before the end of the first", 6, "in a gap", 12, "after the end")
        .forEach(
            (at, why) ->
                assertThatThrownBy(() -> catalog.pointAt(minute(at), Optional.of(minute(11))))
                    .hasMessageContaining(why));
  }

  @Test
  void onlyWalThatCountsAsArchivedIsMissed() throws Exception {
    assertThat(catalog(1, "", 3, "1:1 1:2 1:4", backup(1, 1)).needsBackup()).isFalse();
    assertThat(catalog(1, "", 4, "1:1 1:2", backup(1, 1)).needsBackup()).isTrue();
  }

  @Test
  void anAbandonedTimelineGivesNeitherBackupsNorWal() throws Exception {
    String history = "1\t0/200100\tfailover";
    Catalog catalog = catalog(2, history, 4, "1:1 1:2 1:3 2:2 2:3", backup(1, 1), backup(1, 3));
    assertThat(catalog.pointAt(minute(4), Optional.empty()).backup()).isEqualTo("1:1");
    assertThat(catalog.gaps()).isEmpty();
    assertThat(catalog.needsBackup()).isTrue();
    assertThat(catalog(2, history, 4, "1:1 1:2 2:3", backup(1, 1)).gaps()).hasSize(1);
  }

  @Test
  void aRestoredTimelineDescendsFromTheOneThatReplayStoppedOn() {
    TimelineHistory written =
        TimelineHistory.parse(
            "# matriarch a\n1\t0/10\tx\n# matriarch b\n2\t0/90\ty\n3\t0/50\tbefore");
    assertThat(Inventory.history(written, new RestorePoint(Instant.EPOCH, 3, "b", 0)))
        .isEqualTo(
            "# matriarch a\n1\t0/10\tx\n2\t0/50\trestored to 1970-01-01T00:00:00Z from timeline 3\n");
  }

  private static Catalog catalog(
      long timeline, String history, long archived, String files, Inventory.Entry... backups)
      throws Exception {
    Inventory inventory =
        new Inventory(SEGMENTS, new Lineage(timeline, TimelineHistory.parse(history)));
    for (String file : files.split(" ", -1)) {
      inventory.add(SEGMENTS.name(file.charAt(0) - '0', (file.charAt(2) - '0') * MB));
    }
    return inventory.catalog(
        List.of(backups),
        archived * MB,
        name -> Optional.of(minute(SEGMENTS.start(name) / MB + 1)));
  }

  private static Inventory.Entry backup(long timeline, long segment) {
    return new Inventory.Entry(
        new Catalog.Backup(timeline + ":" + segment, "full", minute(segment), minute(segment), 0),
        timeline,
        segment * MB + 40,
        segment * MB + 400);
  }

  private static Instant minute(long number) {
    return Instant.ofEpochSecond(60 * number);
  }
}
