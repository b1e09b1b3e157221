package io.matriarch.cli.internal.config;

import io.matriarch.cli.CtlException;
import io.matriarch.cli.internal.format.YamlText;
import io.matriarch.core.config.Json;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import io.matriarch.core.settings.ValueText;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Changes single values of a document. No method changes the document it is given. */
public final class ConfigEdit {
  /** Names of parameters may have dots themselves. */
  private static final Pattern PARAMETER =
      Pattern.compile("postgresql\\.(parameters(?:_[a-z_]+)?|recovery_conf)\\.(.+)");

  private static final Pattern COMMAND =
      Pattern.compile(
          "standby_cluster\\.\\w+_command"
              + "|postgresql\\.(callbacks\\.\\w+|pre_promote|before_stop|[\\w-]+\\.command)");
  private static final Pattern WORD = Pattern.compile("~|[-+.]?\\w[\\w.+-]*");

  private ConfigEdit() {}

  /**
   * @param setting {@code key.inner=value}; {@code null} or nothing removes the key. The value of a
   *     parameter or a command is taken as it is typed, any other is YAML
   * @throws CtlException it is not of that form
   */
  public static Map<String, Object> set(Map<String, Object> document, String setting) {
    return set(document, "", setting);
  }

  /** The same for a parameter of PostgreSQL. */
  public static Map<String, Object> setParameter(Map<String, Object> document, String setting) {
    return set(document, "postgresql.parameters.", setting);
  }

  private static Map<String, Object> set(
      Map<String, Object> document, String section, String setting) {
    int equals = setting.indexOf('=');
    String name = equals < 0 ? "" : setting.substring(0, equals).strip();
    if (Stream.of(name.split("\\.", -1)).anyMatch(String::isBlank)) {
      throw new CtlException(
          "Invalid parameter setting " + ValueText.oneLine(setting) + "; write KEY=VALUE");
    }
    String key = section + name;
    String text = setting.substring(equals + 1);
    Matcher parameter = PARAMETER.matcher(key);
    if (parameter.matches()) {
      List<String> path = List.of("postgresql", parameter.group(1), parameter.group(2));
      return put(document, path, parameter(key, parameter.group(2), text));
    }
    Object value = COMMAND.matcher(key).matches() ? command(key, text) : YamlText.read(key, text);
    // The name of a member may contain dots.
    int parts = key.startsWith("majority.members.") ? 3 : 0;
    return put(MajorityKeys.claim(document, List.of(key)), List.of(key.split("\\.", parts)), value);
  }

  /** A single word is read as in a file, so that a number stays a number. */
  private static Object parameter(String key, String name, String text) {
    if (WORD.matcher(text.strip()).matches() && name.matches("[\\w.]+")) {
      Object file = YamlText.read(key, "parameters: {%s: %s }".formatted(name, text.strip()));
      return Json.asObject(file)
          .flatMap(root -> Json.asObject(root.get("parameters")))
          .orElseThrow()
          .get(name);
    }
    // The last blank of a prefix parts it from the message.
    return typed(
        key, name.equalsIgnoreCase("log_line_prefix") ? text.stripLeading() : text.strip());
  }

  /** {@code false} switches a script off. */
  private static Object command(String key, String text) {
    return WORD.matcher(text.strip()).matches()
        ? YamlText.read(key, text)
        : typed(key, text.strip());
  }

  /** Quotes around the whole value are removed; nothing else has a meaning. */
  private static Object typed(String key, String text) {
    String bare = text.strip();
    if (bare.isEmpty()) {
      return null;
    }
    if (bare.matches("(?s)[\u2018\u201c\u201e].*|'[^']*|\"[^\"]*")) {
      throw new CtlException(
          key + ": begins with a quote that is curly or not closed; use a pair of ' or none");
    }
    // YAML quotes: '' inside single ones, a backslash inside double ones.
    boolean quoted = bare.matches("(?s)'(?:[^']++|'')*+'|\"(?:[^\"\\\\]++|\\\\.)*+\"");
    return quoted ? YamlText.read(key, bare) : text;
  }

  @SuppressWarnings("unchecked") // keys of documents are text
  private static Map<String, Object> put(
      Map<String, Object> document, List<String> path, Object value) {
    Map<String, Object> result = new LinkedHashMap<>(document);
    String key = path.get(0);
    if (path.size() == 1 && value != null) {
      result.put(key, value);
    } else if (path.size() == 1) {
      result.remove(key);
    } else {
      Map<String, Object> before =
          document.get(key) instanceof Map<?, ?> map ? (Map<String, Object>) map : Map.of();
      Map<String, Object> inner = put(before, path.subList(1, path.size()), value);
      if (inner.isEmpty()) {
        result.remove(key);
      } else {
        result.put(key, inner);
      }
    }
    return result;
  }
}
