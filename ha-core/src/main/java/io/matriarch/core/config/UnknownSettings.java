package io.matriarch.core.config;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/** Names settings that nobody reads, with the one that was probably meant. Any thread; no IO. */
public final class UnknownSettings {
  private static final int MOST_TYPOS = 2;

  private UnknownSettings() {}

  /**
   * Finds the unknown keys of a section. Values are never shown: they may be secrets.
   *
   * @param section its name, e.g. {@code zookeeper}
   * @param given the keys that the user wrote
   * @param known the keys that mean something
   * @return one line with place and remedy for each unknown key, sorted
   */
  public static List<String> of(
      String section, Collection<String> given, Collection<String> known) {
    return given.stream()
        .filter(key -> !known.contains(key))
        .sorted()
        .map(key -> section + "." + key + " is not known and is ignored: " + remedy(key, known))
        .toList();
  }

  /**
   * Says what to do about one unknown key.
   *
   * @param key as the user wrote it
   * @param known the keys that mean something
   * @return {@code did you mean hosts?}, or {@code remove it} if no known key is near
   */
  public static String remedy(String key, Collection<String> known) {
    String lower = key.toLowerCase(Locale.ROOT);
    return known.stream()
        .sorted()
        .min(Comparator.comparingInt(other -> distance(lower, other)))
        .filter(nearest -> distance(lower, nearest) <= MOST_TYPOS)
        .map(nearest -> "did you mean " + nearest + "?")
        .orElse("remove it");
  }

  /** Levenshtein's. */
  private static int distance(String a, String b) {
    int[] row = IntStream.rangeClosed(0, b.length()).toArray();
    for (int i = 0; i < a.length(); i++) {
      int[] above = row.clone();
      row[0] = i + 1;
      for (int j = 0; j < b.length(); j++) {
        int replaced = above[j] + (a.charAt(i) == b.charAt(j) ? 0 : 1);
        row[j + 1] = Math.min(replaced, Math.min(row[j], above[j + 1]) + 1);
      }
    }
    return row[b.length()];
  }
}
