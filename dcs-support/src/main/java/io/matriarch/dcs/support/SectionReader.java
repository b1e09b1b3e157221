package io.matriarch.dcs.support;

import io.matriarch.core.config.UnknownSettings;
import io.matriarch.core.config.Values;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Reads a store's section of the configuration. Each method throws {@link IllegalArgumentException}
 * with place and remedy for a wrong value. Immutable.
 *
 * @param name the section's name, for messages
 * @param values its content
 */
public record SectionReader(String name, Map<String, Object> values) {
  /**
   * {@return a line for each key that is not known}
   *
   * @param known the store's keys, separated by spaces
   */
  public List<String> unknown(String known) {
    return UnknownSettings.of(name, values.keySet(), List.of(known.split(" ")));
  }

  /**
   * {@return a single value; empty if it is absent or blank}
   *
   * @param key its key
   */
  public Optional<String> text(String key) {
    if (values.get(key) instanceof Map || values.get(key) instanceof Collection) {
      throw wrong(key, "is not a single value; write a text");
    }
    return Optional.ofNullable(values.get(key))
        .map(value -> value.toString().strip())
        .filter(text -> !text.isEmpty());
  }

  /**
   * {@return a switch}
   *
   * @param key its key
   * @param otherwise its default
   */
  public boolean flag(String key, boolean otherwise) {
    return text(key)
        .map(
            text ->
                Values.bool(text)
                    .orElseThrow(
                        () -> wrong(key, "'" + text + "' is not a boolean; write true or false")))
        .orElse(otherwise);
  }

  /**
   * {@return a list, which may be written as a text with commas}
   *
   * @param key its key
   */
  public List<String> list(String key) {
    Stream<?> items =
        values.get(key) instanceof Collection<?> list
            ? list.stream()
            : text(key).stream().flatMap(text -> Stream.of(text.split(",")));
    return items.map(item -> String.valueOf(item).strip()).toList();
  }

  /**
   * {@return a map of texts, sorted by key}
   *
   * @param key its key
   */
  public Map<String, String> map(String key) {
    Map<String, String> texts = new TreeMap<>();
    if (values.get(key) instanceof Map<?, ?> map) {
      map.forEach((each, value) -> texts.put(String.valueOf(each), String.valueOf(value)));
    } else if (values.get(key) != null) {
      throw wrong(key, "is not a map; write {name: value}");
    }
    return texts;
  }

  /**
   * {@return the refusal of a value}
   *
   * @param key its key
   * @param problem what is wrong, and the remedy
   */
  public IllegalArgumentException wrong(String key, String problem) {
    return new IllegalArgumentException(name + "." + key + ": " + problem);
  }

  /** The values may be secrets: they are not printed. */
  @Override
  public String toString() {
    return name;
  }
}
