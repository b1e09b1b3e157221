package io.matriarch.core.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.matriarch.core.config.DynamicKeys;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BackupScheduleTest {
  private static final Instant NOON = Instant.parse("2027-01-31T12:00:00Z");

  @Test
  void anotherToolsSectionSchedulesNothing() {
    assertThat(BackupSchedule.of("{\"backup\": {\"bucket\": \"a\"}}")).isEmpty();
    assertThat(BackupSchedule.of("{\"backup\": true}")).isEmpty();
  }

  @Test
  void backupsAreDueAtTheHourAndLateAfterAnotherInterval() {
    BackupSchedule schedule =
        BackupSchedule.of("{\"backup\": {\"full\": \"72h\", \"hour\": 2}}").orElseThrow();
    Catalog catalog =
        new Catalog(
            1,
            List.of(
                new Catalog.Backup("a", "full", NOON, NOON, 0, 0, 1, Catalog.Drill.UNTRIED, false)),
            Optional.of(NOON),
            List.of(),
            List.of(),
            false,
            false);
    assertThat(firstHour(at -> !at.isBefore(schedule.dueAt(catalog)))).isEqualTo(14);
    assertThat(firstHour(at -> schedule.isFullDue(catalog, at))).isEqualTo(62);
    assertThat(firstHour(at -> schedule.isLate(catalog, at, true))).isEqualTo(49);
    assertThat(schedule.drill()).isEmpty();

    Catalog none = new Catalog(1, List.of(), Optional.empty(), List.of(), List.of(), false, false);
    assertThat(schedule.isLate(none, NOON, false)).isTrue();
    assertThat(schedule.isLate(none, NOON, true)).isFalse();
  }

  @Test
  void aBareNumberIsNoInterval() {
    assertThat(DynamicKeys.problem("backup.full", 7)).isPresent();
    assertThat(DynamicKeys.problem("backup.stanza", "a b")).isPresent();
  }

  @Test
  void aTimeNeedsItsZone() {
    for (String text :
        List.of(
            " 12:00+00",
            "T12:00:00Z",
            " 12:00:00.000 UTC",
            " 17:30:00+05:30",
            " 12:00+00:00",
            " 07:00 -0500",
            " 13:00+01")) {
      assertThat(RestorePoint.parse("2027-01-31" + text)).isEqualTo(NOON);
    }
    for (String text :
        List.of(
            "2027-01-31 12:00", "2027-01-31", "2027-02-30 12:00+00", "2027-01-31 12:00 CST", "")) {
      assertThatThrownBy(() -> RestorePoint.parse(text))
          .hasMessageContaining("no time with a zone");
    }
  }

  private static int firstHour(Predicate<Instant> holds) {
    return IntStream.range(0, 999)
        .filter(hour -> holds.test(NOON.plus(Duration.ofHours(hour))))
        .findFirst()
        .orElseThrow();
  }
}
