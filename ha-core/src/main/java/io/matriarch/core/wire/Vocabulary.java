package io.matriarch.core.wire;

import io.matriarch.core.model.Lsn;
import java.util.Comparator;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Messages are written in the words of PostgreSQL and Patroni. This class rewords them for the
 * operators of another resource. Any thread; never blocks.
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
              .sorted(Comparator.comparing(String::length).reversed())
              .collect(Collectors.joining("|", "(?<![^ ])(", ")(?=[,.:;?]?( |$))")));

  private static final Pattern OFFSET = Pattern.compile("(?<=\\d:)[0-9A-F]{1,7}/[0-9A-F]{1,8}\\b");

  private Vocabulary() {}

  /**
   * {@return whether a member manages something else than PostgreSQL}
   *
   * @param connUrl the address that it publishes
   */
  public static boolean isOwnResource(String connUrl) {
    return connUrl.contains("://") && !connUrl.startsWith("postgres");
  }

  /**
   * {@return the message without PostgreSQL's words, and with decimal offsets}
   *
   * @param message for people
   */
  public static String neutral(String message) {
    String text = message.replaceFirst("^PostgreSQL ", "The resource ");
    return OFFSET
        .matcher(WORD.matcher(text).replaceAll(word -> WORDS.get(word.group(1))))
        .replaceAll(lsn -> Long.toString(Lsn.parse(lsn.group()).bytes()));
  }
}
