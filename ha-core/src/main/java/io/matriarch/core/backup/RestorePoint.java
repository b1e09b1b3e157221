package io.matriarch.core.backup;

import io.matriarch.core.settings.ValueText;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;

/**
 * Where a restore ends, and the backup that it begins with.
 *
 * @param time commits after it are left out
 * @param timeline whose history is followed
 * @param bytes the size of the restored backup
 */
public record RestorePoint(Instant time, long timeline, String backup, long bytes) {
  private static final DateTimeFormatter TEXT =
      new DateTimeFormatterBuilder()
          .append(DateTimeFormatter.ISO_LOCAL_DATE)
          .appendLiteral(' ')
          .append(DateTimeFormatter.ISO_LOCAL_TIME)
          .parseLenient()
          .appendOffset("+HH", "+00")
          .toFormatter(Locale.ROOT)
          .withResolverStyle(ResolverStyle.STRICT);

  /** As PostgreSQL prints a time in UTC. */
  public static String text(Instant time) {
    return TEXT.format(time.truncatedTo(ChronoUnit.MICROS).atOffset(ZoneOffset.UTC));
  }

  /**
   * Reads a time in ISO 8601, or as PostgreSQL prints and logs it.
   *
   * @throws IllegalArgumentException with one line for the operator
   */
  public static Instant parse(String text) {
    String plain =
        text.strip()
            .replaceFirst("(?<=\\d)T", " ")
            .replaceFirst(" ?(Z|UTC|GMT|[+-]00:?00)$", "+00")
            .replaceFirst(" (?=[+-])", "")
            .replaceFirst("([+-]\\d\\d)(\\d\\d)$", "$1:$2");
    try {
      return OffsetDateTime.parse(plain, TEXT).toInstant().truncatedTo(ChronoUnit.MICROS);
    } catch (DateTimeParseException e) {
      throw new IllegalArgumentException(
          "'%s' is no time with a zone; write for example '2027-01-31 12:00+00'"
              .formatted(ValueText.oneLine(text)),
          e);
    }
  }

  /** Replay that has reached this point can go on to the other. */
  public boolean leadsTo(RestorePoint other) {
    return backup.equals(other.backup) && timeline == other.timeline && !time.isAfter(other.time);
  }

  public String encode() {
    return time + " " + timeline + " " + backup + " " + bytes;
  }

  public static Optional<RestorePoint> decode(Object text) {
    String[] words = String.valueOf(text).strip().split(" ", -1);
    try {
      return words.length != 4
          ? Optional.empty()
          : Optional.of(
              new RestorePoint(
                  Instant.parse(words[0]),
                  Long.parseLong(words[1]),
                  words[2],
                  Long.parseLong(words[3])));
    } catch (DateTimeParseException | NumberFormatException unreadable) {
      return Optional.empty();
    }
  }
}
