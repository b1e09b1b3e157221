package io.matriarch.core.model;

import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The signals of one member. They travel among its tags, where agents of every version look for
 * them, and only this class puts them there and takes them out. Immutable.
 *
 * @param values of the signals that are given
 */
public record Signals(Map<Signal, Object> values) {
  /** No signals at all. */
  public static final Signals NONE = new Signals(Map.of());

  /** Keeps a copy, without values that are null, false, empty or not of their signal's type. */
  public Signals {
    Map<Signal, Object> said = new EnumMap<>(Signal.class);
    values.forEach(
        (signal, value) -> {
          if (signal.isSaidBy(value)) {
            said.put(signal, value);
          }
        });
    values = Collections.unmodifiableMap(said);
  }

  /**
   * {@return the signals among these tags}
   *
   * @param published as an agent of Matriarch publishes them
   */
  public static Signals of(Tags published) {
    if (published.values().isEmpty()) {
      return NONE;
    }
    Map<Signal, Object> found = new EnumMap<>(Signal.class);
    published
        .values()
        .forEach((tag, value) -> Signal.ofTag(tag).ifPresent(signal -> found.put(signal, value)));
    return new Signals(found);
  }

  /**
   * {@return the tags to publish: these signals, and the given tags that have no signal's name}
   *
   * @param tags the operator's
   */
  public Tags addTo(Tags tags) {
    if (values.isEmpty() && tags.values().isEmpty()) {
      return tags;
    }
    Map<String, Object> all = new LinkedHashMap<>(tags.values());
    all.keySet().removeIf(tag -> Signal.ofTag(tag).isPresent());
    values.forEach((signal, value) -> all.put(signal.tag(), value));
    return new Tags(all);
  }

  /**
   * {@return whether the signal is given}
   *
   * @param signal of any type
   */
  public boolean has(Signal signal) {
    return values.containsKey(signal);
  }

  /**
   * {@return its text, if it is given}
   *
   * @param signal one that is a text
   */
  public Optional<String> text(Signal signal) {
    return Optional.ofNullable(values.get(signal)).map(String::valueOf);
  }

  /**
   * {@return its entries; none if it is not given}
   *
   * @param signal one that is a list
   */
  public List<String> list(Signal signal) {
    return values.get(signal) instanceof List<?> list
        ? list.stream().map(String::valueOf).toList()
        : List.of();
  }

  /**
   * {@return a copy of its fields; none if it is not given}
   *
   * @param signal one that is an object
   */
  public Map<String, Object> object(Signal signal) {
    Map<String, Object> fields = new LinkedHashMap<>();
    if (values.get(signal) instanceof Map<?, ?> map) {
      map.forEach((name, value) -> fields.put(String.valueOf(name), value));
    }
    return fields;
  }

  /**
   * {@return these signals and one more}
   *
   * @param flag one that is a flag
   */
  public Signals with(Signal flag) {
    return with(flag, true);
  }

  /**
   * {@return these signals, with one of them set or removed}
   *
   * @param signal of any type
   * @param value of that type; null, false and an empty list or object remove the signal
   */
  public Signals with(Signal signal, Object value) {
    if (!has(signal) && !signal.isSaidBy(value)) {
      return this;
    }
    Map<Signal, Object> all = new EnumMap<>(Signal.class);
    all.putAll(values);
    all.put(signal, value);
    return new Signals(all);
  }
}
