package io.matriarch.core.wire;

import io.matriarch.core.model.Lsn;
import java.util.Comparator;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Rewords messages for clusters that manage a server other than PostgreSQL, by replacing
 * PostgreSQL's terms with neutral ones. This class is thread safe, and no method blocks.
 */
public final class Vocabulary {
  private static final Map<String, String> WORDS =
      Map.ofEntries(
          Map.entry("postgres", "the resource"),
          Map.entry("PostgreSQL", "the resource"),
          Map.entry("hung postgres", "hung resource"),
          Map.entry("no PostgreSQL", "no resource"),
          Map.entry("WAL", "data"),
          Map.entry("WAL position", "position"),
          Map.entry("Wal position", "position"),
          Map.entry("wal position", "position"),
          Map.entry("LSN", "position"),
          Map.entry("timeline", "epoch"),
          Map.entry("timelines", "epochs"),
          Map.entry("bytes behind", "behind"),
          Map.entry("in recovery", "read-only"),
          Map.entry("pg_rewind", "a rewind"),
          Map.entry("pg_hba", "access rules"));

  /** Whole words, and no part of a member's name. */
  private static final Pattern WORD =
      Pattern.compile(
          WORDS.keySet().stream()
              .sorted(Comparator.comparingInt(String::length).reversed())
              .collect(Collectors.joining("|", "(?<![^ ])(", ")(?=[,.:;?]?( |$))")));

  private static final Pattern OFFSET = Pattern.compile("(?<=\\d:)[0-9A-F]{1,7}/[0-9A-F]{1,8}\\b");

  private Vocabulary() {}

  /**
   * {@return whether a member manages a server other than PostgreSQL}
   *
   * @param connUrl the server address that the member publishes
   */
  public static boolean isOwnResource(String connUrl) {
    return connUrl.contains("://") && !connUrl.startsWith("postgres");
  }

  /**
   * {@return the message with neutral terms instead of PostgreSQL's terms, and with decimal offsets
   * instead of LSNs}
   *
   * @param message a human-readable message
   */
  public static String neutral(String message) {
    String text = message.replaceFirst("^PostgreSQL ", "The resource ");
    return OFFSET
        .matcher(WORD.matcher(text).replaceAll(word -> WORDS.get(word.group(1))))
        .replaceAll(lsn -> Long.toString(Lsn.parse(lsn.group()).bytes()));
  }
}
