package io.matriarch.postgres.parameters;

import io.matriarch.core.config.Values;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.settings.Section;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The cluster's keys about the WAL archive.
 *
 * @param patience how long the archive may make no progress
 * @param keepBytes how much unarchived WAL a replica keeps
 * @param dismissed gaps that end at this LSN or before it are not reported
 */
public record ArchiveSettings(Duration patience, long keepBytes, Lsn dismissed) {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final long KEEP_BYTES = 2L << 30;

  static ArchiveSettings of(Section cluster) {
    Duration patience = cluster.duration("archive_patience").orElse(PATIENCE);
    if (patience.toSeconds() < 1 || patience.toHours() >= 24) {
      cluster.refuse("archive_patience", "is out of range", "use 1 second to less than a day");
      patience = PATIENCE;
    }
    OptionalLong keep = Values.integer(cluster.value("archive_keep_size").orElse("2GB"), "MB");
    if (keep.orElse(-1) < 0 || keep.getAsLong() > Integer.MAX_VALUE) {
      cluster.refuse("archive_keep_size", "is not a size", "write for example 2GB");
      keep = OptionalLong.of(KEEP_BYTES >> 20);
    }
    Optional<String> dismissed = cluster.value("archive_gap_dismissed").map(String::valueOf);
    if (dismissed.filter(lsn -> !lsn.matches("\\p{XDigit}{1,8}/\\p{XDigit}{1,8}")).isPresent()) {
      cluster.refuse(
          "archive_gap_dismissed", "is not an LSN", "write the gap's end that check names");
      dismissed = Optional.empty();
    }
    return new ArchiveSettings(
        patience, keep.getAsLong() << 20, dismissed.map(Lsn::parse).orElse(new Lsn(0)));
  }
}
