package io.matriarch.core.settings;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** How values of a configuration appear in messages and prints. */
public final class ValueText {
  private static final List<String> LARGE_UNITS = List.of("MB", "GB", "TB");

  /** Stands where a secret is not shown. */
  public static final String HIDDEN = "***";

  private static final int LONGEST = 80;

  private ValueText() {}

  /** One line without control characters and passwords, of bounded length. */
  public static String oneLine(Object value) {
    String text =
        withoutPasswords(
            InvisibleCharacters.spelt(String.valueOf(value))
                .replaceAll("\\p{Cntrl}+", " ")
                .strip());
    return text.length() <= LONGEST ? text : text.substring(0, LONGEST) + "...";
  }

  /** False for a secret, and for what is no single value. */
  static boolean isShown(String path, Object value) {
    return !isSecret(path) && !(value instanceof Map<?, ?> || value instanceof Collection<?>);
  }

  /** The same value, with {@link #HIDDEN} wherever there is a secret. */
  public static Object masked(String path, Object value) {
    if (isSecret(path)) {
      return HIDDEN;
    }
    if (value instanceof Map<?, ?> map) {
      Map<String, Object> masked = new LinkedHashMap<>();
      map.forEach((key, below) -> masked.put(String.valueOf(key), masked(path + "." + key, below)));
      return masked;
    }
    if (value instanceof List<?> list) {
      return list.stream().map(entry -> masked(path, entry)).toList();
    }
    return value instanceof String text ? withoutPasswords(text) : value;
  }

  private static boolean isSecret(String path) {
    return path.matches("(?i).*(password|token|secret|auth_data|key)[^.]*")
        && !path.matches(".*\\.(server_tokens|keyfile|password_encryption|ssl_key_file)");
  }

  /** Addresses and connection strings may carry some. */
  public static String withoutPasswords(String text) {
    return text.replaceAll("(?<=://)[^/@\\s:]*:[^/@\\s]*(?=@)", HIDDEN)
        .replaceAll("(?i)(password\\s*=\\s*)('[^']*'|\\S+)", "$1" + HIDDEN);
  }

  /**
   * Formats a size for a message, such as {@code 4 kB}, {@code 850 MB} or {@code 1.5 GB}. As in
   * PostgreSQL, each unit is 1024 times the one before.
   *
   * @param bytes the size in bytes
   * @return the number and its unit
   */
  public static String size(long bytes) {
    if (bytes < 10 << 20) {
      return bytes < 1024 ? bytes + " bytes" : (bytes >> 10) + " kB";
    }
    double value = bytes / (1024.0 * 1024);
    int unit = 0;
    while (value >= 1000 && unit < LARGE_UNITS.size() - 1) {
      value /= 1024;
      unit++;
    }
    return String.format(
        Locale.ROOT, value < 10 ? "%.1f %s" : "%.0f %s", value, LARGE_UNITS.get(unit));
  }
}
