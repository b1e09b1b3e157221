package io.matriarch.core.settings;

import io.matriarch.core.config.ConfigProblem;
import io.matriarch.core.config.DynamicKeys;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.UnknownSettings;
import io.matriarch.core.config.Values;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * One mapping of a node's file or of the dynamic configuration. No method throws or blocks: a value
 * that cannot be used counts as absent and is added to the document's {@link #problems}. A start
 * refuses a file with problems; those of the dynamic configuration are logged. A key without a
 * value is absent. Not thread safe.
 */
public final class Section {
  private final Findings findings;
  private final String path;
  private final Map<String, Object> values = new LinkedHashMap<>();
  private final Set<String> read = new LinkedHashSet<>();
  private final Map<String, Section> opened = new LinkedHashMap<>();

  /** The state that all sections of one document share. */
  private record Findings(boolean json, Set<Problem> problems, Set<Problem> warnings) {
    Findings(boolean json) {
      this(json, new LinkedHashSet<>(), new LinkedHashSet<>());
    }
  }

  private Section(Findings findings, String path, Map<?, ?> values) {
    this.findings = findings;
    this.path = path;
    values.forEach((key, value) -> this.values.compute(String.valueOf(key), (k, old) -> value));
  }

  /** The top level of a file, given as maps, lists, text, numbers and booleans. */
  public static Section ofYaml(Map<String, ?> document) {
    return new Section(new Findings(false), "", document);
  }

  /**
   * The top level of a dynamic configuration. Its remedies use JSON's notation, and show no value
   * of the wrong shape, because REST clients get them. A text that is no object counts as empty.
   */
  public static Section ofJson(String document) {
    Optional<Map<String, Object>> object = Json.object(document);
    Section root = new Section(new Findings(true), "", object.orElse(Map.of()));
    if (object.isEmpty()) {
      root.refuseKey("configuration", "is not a JSON object", "write {\"postgresql\": {...}}");
    }
    return root;
  }

  /** Whether the key has a value. The key does not count as read. */
  public boolean has(String key) {
    return values.containsKey(key);
  }

  /** The keys in the order of the document. None counts as read. */
  public Set<String> keys() {
    return Collections.unmodifiableSet(values.keySet());
  }

  /** The keys of the sections in here that have the inner key. None counts as read. */
  public List<String> keysWith(String inner) {
    return keys().stream()
        .filter(key -> values.get(key) instanceof Map<?, ?> map && map.get(inner) != null)
        .toList();
  }

  /** The key with the sections above it, in dots. */
  public String path(String key) {
    return path.isEmpty() ? key : path + "." + key;
  }

  /** The value, unchecked. */
  public Optional<Object> value(String key) {
    read.add(key);
    return Optional.ofNullable(values.get(key));
  }

  /** A value of the dynamic configuration, if {@link DynamicKeys} allows it. */
  public Optional<Object> checked(String key) {
    Optional<ConfigProblem> problem =
        value(key).flatMap(value -> DynamicKeys.problem(path(key), value));
    problem.ifPresent(found -> refuse(key, found.wrong(), found.remedy()));
    return value(key).filter(any -> problem.isEmpty());
  }

  /** Likewise for an integer in the unit that the table has for it, such as {@code s}. */
  public OptionalLong checked(String key, String unit) {
    return Values.integer(checked(key).orElse(""), unit);
  }

  /** All values, unchecked. Everything below counts as read. */
  public Map<String, Object> all() {
    read.addAll(values.keySet());
    opened.clear();
    return Collections.unmodifiableMap(values);
  }

  /** A single value as text; booleans become {@code on} and {@code off}. */
  public Optional<String> text(String key) {
    return value(key).flatMap(value -> scalar(key, value));
  }

  /** As {@link #text}, but a blank text is absent. */
  public Optional<String> given(String key) {
    return text(key).filter(text -> !text.isBlank());
  }

  /** As {@link #given}, but an absent text is a problem with this remedy. */
  public Optional<String> required(String key, String remedy) {
    Optional<String> text = text(key);
    if (!has(key)) {
      Optional<String> typo = UnknownSettings.nearest(key, values.keySet());
      refuse(key, "is missing", typo.map("correct the spelling of "::concat).orElse(remedy));
    } else if (text.filter(String::isBlank).isPresent()) {
      refuse(key, "is empty", remedy);
    }
    return given(key);
  }

  /**
   * As {@link #given}, for a command or a name that no number or boolean can stand for. As in
   * Patroni, {@code false} switches the setting off.
   */
  public Optional<String> string(String key) {
    Optional<String> text = given(key);
    if (text.isEmpty() || values.get(key) instanceof String) {
      return text;
    }
    if (!values.get(key).equals(false)) {
      warn(key, "is not text and has no effect", "put it in quotes");
    }
    return Optional.empty();
  }

  /** A boolean in any of PostgreSQL's spellings. */
  public Optional<Boolean> flag(String key) {
    Optional<Boolean> flag = value(key).flatMap(Values::bool);
    if (has(key) && flag.isEmpty()) {
      refuse(key, "is not a boolean", (findings.json ? "write" : "use") + " true or false");
    }
    return flag;
  }

  /** An integer in this unit, such as {@code s}; an empty unit allows only plain numbers. */
  public OptionalLong integer(String key, String unit) {
    OptionalLong number = Values.integer(value(key).orElse(""), unit);
    if (has(key) && number.isEmpty()) {
      String units = unit.isEmpty() ? "" : ", with or without a unit such as " + unit;
      refuse(key, "is not a number", "use an integer" + units);
    }
    return number;
  }

  /** A time in whole seconds, or with a unit such as {@code min}. It may be negative. */
  public Optional<Duration> duration(String key) {
    return integer(key, "s").stream().mapToObj(Duration::ofSeconds).findFirst();
  }

  /** A list of texts; empty if it is absent. */
  public List<String> lines(String key) {
    Object value = value(key).orElse(List.of());
    List<?> entries = value instanceof List<?> list ? list : List.of();
    if (findings.json) {
      List<String> lines =
          entries.stream().filter(String.class::isInstance).map(String::valueOf).toList();
      if (!lines.equals(value)) {
        refuseKey(key, "is not a list of lines", "write [\"...\", \"...\"]");
      }
      return lines;
    }
    if (!(value instanceof List)) {
      refuse(key, "is not a list", "write one '- ...' line per entry");
    }
    return entries.stream().flatMap(entry -> scalar(key, entry).stream()).toList();
  }

  /** A list of names, or one text with commas between them. */
  public List<String> names(String key) {
    Stream<String> names =
        value(key).orElse(List.of()) instanceof String text
            ? Stream.of(text.split(","))
            : lines(key).stream();
    return names.map(String::strip).filter(name -> !name.isEmpty()).toList();
  }

  /** The values of an inner section as {@link #text}, in the order of the document. */
  public Map<String, String> texts(String key) {
    Section section = section(key);
    Map<String, String> texts = new LinkedHashMap<>();
    section.keys().forEach(name -> section.text(name).ifPresent(text -> texts.put(name, text)));
    return texts;
  }

  /** An inner section; an absent one is empty. */
  public Section section(String key) {
    if (value(key).orElse(Map.of()) instanceof Map<?, ?> map) {
      return opened.computeIfAbsent(key, any -> new Section(findings, path(key), map));
    }
    if (findings.json) {
      refuseKey(key, "is not an object", "write {...}");
    } else {
      refuse(key, "is not a section", "indent 'key: value' lines below it");
    }
    return refused(key);
  }

  /** An inner section; an absent one is a problem with this remedy. */
  public Section section(String key, String remedy) {
    if (has(key)) {
      return section(key);
    }
    refuse(key, "is missing", remedy);
    return refused(key);
  }

  /** Adds a problem that shows the key's value, unless the key's name marks a secret. */
  public void refuse(String key, String wrong, String remedy) {
    refuse(Problem.of(path(key), values.get(key), wrong, remedy));
  }

  /** Adds a problem without the value, for keys that may hold anything, such as commands. */
  public void refuseKey(String key, String wrong, String remedy) {
    refuse(Problem.of(path(key), wrong, remedy));
  }

  /** Adds a problem to the document's. */
  public void refuse(Problem problem) {
    findings.problems.add(problem);
  }

  /** Adds a warning without the value. A warning does not prevent a start. */
  public void warn(String key, String wrong, String remedy) {
    warn(Problem.of(path(key), wrong, remedy));
  }

  /** Adds a warning to the document's. */
  public void warn(Problem warning) {
    findings.warnings.add(warning);
  }

  /** The problems of the whole document so far, in the order of reading. */
  public List<Problem> problems() {
    return List.copyOf(findings.problems);
  }

  /** The warnings of the whole document so far, in the order of reading. */
  public List<Problem> warnings() {
    return List.copyOf(findings.warnings);
  }

  /** The paths of the keys below this section that no reader has asked for. */
  public List<String> unread() {
    List<String> paths = new ArrayList<>();
    keys().stream().filter(key -> !read.contains(key)).map(this::path).forEach(paths::add);
    opened.values().forEach(section -> paths.addAll(section.unread()));
    return paths;
  }

  /** Stands in for a section that is a problem itself, so its missing keys are not reported. */
  private Section refused(String key) {
    return new Section(new Findings(findings.json), path(key), Map.of());
  }

  private Optional<String> scalar(String key, Object value) {
    if (value instanceof Boolean flag) {
      return Optional.of(flag ? "on" : "off");
    }
    if (value instanceof String || value instanceof Number) {
      return Optional.of(value.toString());
    }
    if (findings.json) {
      refuseKey(key, "is not a single value", "write a text or a number");
    } else {
      refuse(key, "has an entry that is not simple text", "use text, a number or a boolean");
    }
    return Optional.empty();
  }
}
