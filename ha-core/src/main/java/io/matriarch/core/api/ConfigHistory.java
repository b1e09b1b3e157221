package io.matriarch.core.api;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.ConfigChange;
import io.matriarch.core.config.Json;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import io.matriarch.core.settings.Problem;
import io.matriarch.core.settings.Secrets;
import io.matriarch.core.settings.ValueText;
import io.matriarch.core.wire.Timestamps;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The recent versions of the dynamic configuration, including those that other tools wrote. Each
 * member records the versions that it reads from the store. The history therefore needs no key in
 * the store, and survives a change of the leader.
 *
 * <p>The history holds the last 20 changes, or fewer if they would exceed 1 MiB. Secrets are
 * masked. The keys {@code pause}, {@code rolling_restart} and {@code major_upgrade} are omitted,
 * because they hold the state of an operation instead of a setting. So are the values that the
 * leader sets for the majority rule.
 *
 * <p>Instances are immutable, and no method blocks.
 */
public final class ConfigHistory {
  private static final Set<String> STATE =
      Set.of("pause", ConfigChange.RUN_KEY, ConfigChange.UPGRADE_KEY);
  private static final String TAKEN_BACK = "taken_back";
  private static final int MOST_CHANGES = 20;
  private static final int MOST_CHARACTERS = 1 << 20;

  private final List<Version> versions;

  /** The last document with its secrets, to notice that only one of them changes. */
  private final Optional<Map<String, Object>> unmasked;

  /**
   * One version of the configuration.
   *
   * @param seenAt the time at which a member first read this version, on that member's clock
   * @param text the configuration as a JSON object, with {@code ***} in place of secrets
   * @param changedSecrets the dotted paths of the masked values that changed in this version
   * @param takenBack the parameters that a rolling restart reverted in this version, each with the
   *     value that prevented a server from starting. The value is an empty string if the failed
   *     change removed the parameter
   */
  public record Version(
      Instant seenAt, String text, List<String> changedSecrets, Map<String, String> takenBack) {
    /** Creates a version with immutable copies of the collections. */
    public Version {
      changedSecrets = List.copyOf(changedSecrets);
      takenBack = Collections.unmodifiableMap(new TreeMap<>(takenBack));
    }

    /** {@return this version of the configuration, parsed into a new map} */
    public Map<String, Object> document() {
      return Json.object(text).orElse(Map.of());
    }
  }

  /**
   * The differences between one version of the configuration and the next.
   *
   * @param at the time at which a member first read the new version. This is later than the actual
   *     change if no member read the store immediately
   * @param differences the changed values, sorted by key
   */
  public record Change(Instant at, List<Difference> differences) {
    /** Creates a change with an immutable copy of the differences. */
    public Change {
      differences = List.copyOf(differences);
    }
  }

  /**
   * One changed value. If only a secret within the value has changed, {@code before} and {@code
   * after} are equal, because the secret is masked in both.
   *
   * @param key the dotted path of the key, such as {@code postgresql.parameters.work_mem}
   * @param before the previous value, which is a string, number, boolean or list; empty if the key
   *     was added. A key without a value is represented by an empty map
   * @param after the new value, in the same form; empty if the key was removed
   */
  public record Difference(String key, Optional<Object> before, Optional<Object> after) {}

  private ConfigHistory(List<Version> versions, Optional<Map<String, Object>> unmasked) {
    int from = Math.max(0, versions.size() - MOST_CHANGES - 1);
    long size = versions.stream().skip(from).mapToLong(each -> each.text().length()).sum();
    for (; size > MOST_CHARACTERS && from < versions.size() - 2; from++) {
      size -= versions.get(from).text().length();
    }
    this.versions = List.copyOf(versions.subList(from, versions.size()));
    this.unmasked = unmasked;
  }

  /** {@return an empty history, as a node has before it first reads the store} */
  public static ConfigHistory empty() {
    return new ConfigHistory(List.of(), Optional.empty());
  }

  /** {@return the versions, oldest first} */
  public List<Version> versions() {
    return versions;
  }

  /** {@return the changes, newest first} */
  public List<Change> changes() {
    List<Change> changes = new ArrayList<>();
    for (int i = versions.size() - 1; i > 0; i--) {
      Version version = versions.get(i);
      List<Difference> differences = new ArrayList<>();
      compare("", versions.get(i - 1).document(), version.document(), version, differences);
      changes.add(new Change(version.seenAt(), differences));
    }
    return List.copyOf(changes);
  }

  /**
   * {@return this history with the given document appended as a new version} If the document does
   * not differ from the latest version, no version is added.
   *
   * @param stored the configuration that was read from the store; ignored unless it is a JSON
   *     object
   * @param now the time at which the configuration was read
   */
  public ConfigHistory seen(String stored, Instant now) {
    Optional<Map<String, Object>> read = Json.object(stored).map(ConfigHistory::withoutState);
    if (read.isEmpty() || read.equals(unmasked)) {
      return this;
    }
    Map<String, Object> masked = Secrets.withoutRecognized(read.get());
    List<String> secrets = new ArrayList<>();
    unmasked.ifPresent(last -> findSecrets("", last, read.get(), masked, secrets));
    List<Version> all = new ArrayList<>(versions);
    // A failed run stays in the store, so only the version that drops its values has taken them
    // back.
    Map<String, String> takenBack = takenBack(Json.object(stored).orElseThrow());
    takenBack
        .entrySet()
        .removeIf(
            bad ->
                all.isEmpty() || has(masked, bad) || !has(all.get(all.size() - 1).document(), bad));
    append(
        all,
        new Version(now.truncatedTo(ChronoUnit.MILLIS), Json.compact(masked), secrets, takenBack));
    return new ConfigHistory(all, read);
  }

  /**
   * {@return a change that reverts the most recent changes} The change keeps the current state of a
   * pause, a rolling restart or a major upgrade. Once stored, the revert appears in the history
   * like any other change, so reverting one more step undoes the revert.
   *
   * @param stored the current configuration
   * @param steps the number of changes to revert
   * @throws IllegalArgumentException if the history has fewer changes, or if the revert would need
   *     a secret that has since changed. Also thrown if the revert would restore a value that a
   *     rolling restart has reverted, or would add or remove {@code standby_cluster}. The message
   *     is one line that includes the remedy
   */
  public ConfigChange revert(ClusterConfig stored, int steps) {
    // The members may not have seen the last change yet.
    List<Version> all =
        endsWithMasked(stored) ? versions : seen(stored.text(), Instant.EPOCH).versions;
    if (all.size() < 2) {
      throw new IllegalArgumentException("the members have seen no change; nothing to revert");
    }
    if (steps < 1 || steps >= all.size()) {
      throw new IllegalArgumentException(
          "steps: '%d' is not in the history; use 1 to %d".formatted(steps, all.size() - 1));
    }
    int target = all.size() - 1 - steps;
    Set<String> secrets = new TreeSet<>();
    all.stream().skip(target + 1L).forEach(later -> secrets.addAll(later.changedSecrets()));
    ConfigChange none = ConfigChange.of(stored);
    Map<String, Object> present = none.before();
    refuseTakenBack(all, target, present);
    // A caller without credentials has received a history in which more is hidden.
    Map<String, Object> recognized = Secrets.withoutRecognized(present);
    Map<String, Object> hidden = Secrets.forAnybody(present);
    Map<String, Object> former =
        restored("", all.get(target).document(), present, recognized, hidden, secrets);
    STATE.stream().filter(present::containsKey).forEach(key -> former.put(key, present.get(key)));
    if (MajorityKeys.isEnabled(former)) {
      // A version without this key has removed no member.
      former.putIfAbsent(MajorityKeys.STATE, Map.of());
    }
    ConfigChange change = none.replace(former);
    if (change.result().standbyCluster().isPresent() != stored.standbyCluster().isPresent()) {
      throw new IllegalArgumentException(
          "standby_cluster: a revert does not promote or demote a cluster; use promote-cluster or"
              + " demote-cluster");
    }
    return change;
  }

  /** Whether this is a history {@link #forAnybody} whose last version is the stored one. */
  private boolean endsWithMasked(ClusterConfig stored) {
    return unmasked.isEmpty()
        && !versions.isEmpty()
        && Json.object(stored.text())
            .map(document -> Secrets.forAnybody(withoutState(document)))
            .equals(Optional.of(versions.get(versions.size() - 1).document()));
  }

  private static void refuseTakenBack(List<Version> all, int target, Map<String, Object> present) {
    List<Map.Entry<String, String>> failed = new ArrayList<>();
    all.stream().skip(target + 1L).forEach(later -> failed.addAll(later.takenBack().entrySet()));
    for (Map.Entry<String, String> bad : failed) {
      int good = target;
      while (good >= 0 && has(all.get(good).document(), bad)) {
        good--;
      }
      if (good < target && !has(present, bad)) {
        String further =
            good < 0
                ? ""
                : "go back %d steps to the version before it, or ".formatted(all.size() - 1 - good);
        throw new IllegalArgumentException(
            Problem.of(
                    "postgresql.parameters." + bad.getKey(),
                    bad.getValue(),
                    "kept a server from starting, and is taken back already",
                    further + "set it by hand")
                .toString());
      }
    }
  }

  private static Map<String, String> takenBack(Map<String, Object> stored) {
    return texts(section(stored.get(ConfigChange.RUN_KEY)).get(TAKEN_BACK));
  }

  private static Map<String, String> texts(Object section) {
    Map<String, String> texts = new TreeMap<>();
    section(section).forEach((key, value) -> texts.put(key, Objects.toString(value, "")));
    return texts;
  }

  private static boolean has(Map<String, Object> document, Map.Entry<String, String> parameter) {
    return texts(section(document.get("postgresql")).get("parameters"))
        .getOrDefault(parameter.getKey(), "")
        .equals(parameter.getValue());
  }

  /**
   * {@return the combined history of several members} A member that was offline may have missed
   * versions, and the members' clocks may differ. Versions are therefore ordered primarily by the
   * sequence in which each member saw them, and only then by time.
   *
   * @param histories the members' histories, in any order
   */
  public static ConfigHistory merge(Collection<ConfigHistory> histories) {
    List<Deque<Version>> rests = new ArrayList<>();
    histories.forEach(history -> rests.add(new ArrayDeque<>(history.versions)));
    rests.removeIf(Deque::isEmpty);
    List<Version> merged = new ArrayList<>();
    while (!rests.isEmpty()) {
      Version next =
          Collections.min(
              rests.stream().map(Deque::getFirst).toList(),
              Comparator.comparing((Version first) -> comesLater(first, rests))
                  .thenComparing(Version::seenAt));
      Set<String> secrets = new TreeSet<>();
      Map<String, String> takenBack = new TreeMap<>();
      for (Deque<Version> rest : rests) {
        if (isSame(rest.getFirst(), next)) {
          takenBack.putAll(rest.getFirst().takenBack());
          secrets.addAll(rest.removeFirst().changedSecrets());
        }
      }
      rests.removeIf(Deque::isEmpty);
      append(merged, new Version(next.seenAt(), next.text(), List.copyOf(secrets), takenBack));
    }
    return new ConfigHistory(merged, Optional.empty());
  }

  /**
   * {@return this history as a caller without credentials may see it} Every value that can hold a
   * secret is masked, such as a command. A change of such a value is still listed.
   */
  public ConfigHistory forAnybody() {
    List<Version> shown = new ArrayList<>();
    Optional<Map<String, Object>> previous = Optional.empty();
    for (Version version : versions) {
      Map<String, Object> document = version.document();
      Map<String, Object> masked = Secrets.forAnybody(document);
      List<String> secrets = new ArrayList<>(version.changedSecrets());
      previous.ifPresent(last -> findSecrets("", last, document, masked, secrets));
      Map<String, String> takenBack = new TreeMap<>(version.takenBack());
      takenBack.replaceAll(Secrets::parameter);
      shown.add(
          new Version(
              version.seenAt(),
              Json.compact(masked),
              secrets.stream().distinct().toList(),
              takenBack));
      previous = Optional.of(document);
    }
    return new ConfigHistory(shown, Optional.empty());
  }

  /** {@return this history as a JSON object, which {@link #parse} can read} */
  public String toJson() {
    List<Object> all = new ArrayList<>();
    for (Version version : versions) {
      Map<String, Object> json = new LinkedHashMap<>();
      json.put("seen_at", Timestamps.text(version.seenAt().atOffset(ZoneOffset.UTC)));
      json.put("config", version.document());
      json.put("changed_secrets", version.changedSecrets());
      if (!version.takenBack().isEmpty()) {
        json.put(TAKEN_BACK, version.takenBack());
      }
      all.add(json);
    }
    return Json.compact(Map.of("versions", all));
  }

  /**
   * {@return the history that the JSON text represents; empty if the text is not a history}
   * Malformed versions are skipped.
   *
   * @param json the result of {@link #toJson} or of {@code GET /ha/config-history}
   */
  public static Optional<ConfigHistory> parse(String json) {
    return Json.object(json)
        .flatMap(document -> Json.asArray(document.get("versions")))
        .map(all -> all.stream().flatMap(each -> version(each).stream()).toList())
        .map(read -> new ConfigHistory(read, Optional.empty()));
  }

  private static Optional<Version> version(Object json) {
    Map<String, Object> fields = Json.asObject(json).orElse(Map.of());
    List<String> secrets =
        Json.asArray(fields.get("changed_secrets")).orElse(List.of()).stream()
            .map(String::valueOf)
            .toList();
    return Timestamps.parse(String.valueOf(fields.get("seen_at")))
        .flatMap(Timestamps.Parsed::offset)
        .filter(at -> fields.get("config") instanceof Map)
        .map(
            at ->
                new Version(
                    at.toInstant(),
                    Json.compact(fields.get("config")),
                    secrets,
                    texts(fields.get(TAKEN_BACK))));
  }

  private static void append(List<Version> all, Version next) {
    if (all.isEmpty()
        || !next.changedSecrets().isEmpty()
        || !isSame(all.get(all.size() - 1), next)) {
      all.add(next);
    }
  }

  /** Writers order the keys in different ways. */
  private static boolean isSame(Version one, Version other) {
    return one.text().length() == other.text().length()
        && (one.text().equals(other.text()) || one.document().equals(other.document()));
  }

  /** Some member saw another version before this one. */
  private static boolean comesLater(Version version, List<Deque<Version>> rests) {
    return rests.stream()
        .filter(rest -> !isSame(rest.getFirst(), version))
        .anyMatch(rest -> rest.stream().anyMatch(each -> isSame(each, version)));
  }

  private static void compare(
      String prefix,
      Map<String, Object> before,
      Map<String, Object> after,
      Version version,
      List<Difference> found) {
    Set<String> keys = new TreeSet<>(before.keySet());
    keys.addAll(after.keySet());
    for (String key : keys) {
      Optional<Object> old = value(before, key);
      Optional<Object> now = value(after, key);
      Map<String, Object> oldSection = section(before.get(key));
      Map<String, Object> newSection = section(after.get(key));
      boolean sections = old.orElse(Map.of()) instanceof Map && now.orElse(Map.of()) instanceof Map;
      if (sections && oldSection.size() + newSection.size() > 0) {
        compare(prefix + key + ".", oldSection, newSection, version, found);
      } else if (!old.equals(now) || version.changedSecrets().contains(prefix + key)) {
        found.add(new Difference(prefix + key, old, now));
      }
    }
  }

  private static Optional<Object> value(Map<String, Object> section, String key) {
    return section.containsKey(key)
        ? Optional.of(Objects.requireNonNullElse(section.get(key), Map.of()))
        : Optional.empty();
  }

  private static void findSecrets(
      String prefix,
      Map<String, Object> before,
      Map<String, Object> after,
      Map<String, Object> masked,
      List<String> found) {
    masked.forEach(
        (key, value) -> {
          if (value instanceof Map) {
            findSecrets(
                prefix + key + ".",
                section(before.get(key)),
                section(after.get(key)),
                section(value),
                found);
          } else if (isMasked(value) && !Objects.equals(before.get(key), after.get(key))) {
            found.add(prefix + key);
          }
        });
  }

  /** The former section, with the present secrets where those have not changed since. */
  private static Map<String, Object> restored(
      String prefix,
      Map<String, Object> former,
      Map<String, Object> present,
      Map<String, Object> masked,
      Map<String, Object> hidden,
      Set<String> changedSecrets) {
    Map<String, Object> restored = new LinkedHashMap<>(former);
    restored.replaceAll(
        (key, value) -> {
          if (value instanceof Map) {
            return restored(
                prefix + key + ".",
                section(value),
                section(present.get(key)),
                section(masked.get(key)),
                section(hidden.get(key)),
                changedSecrets);
          }
          if (!isMasked(value)) {
            return value;
          }
          boolean same = value.equals(masked.get(key)) || value.equals(hidden.get(key));
          if (!same || changedSecrets.contains(prefix + key)) {
            throw new IllegalArgumentException(
                prefix + key + ": had a secret, which the history does not keep; set it by hand");
          }
          return present.get(key);
        });
    return restored;
  }

  private static Map<String, Object> withoutState(Map<String, Object> document) {
    Map<String, Object> rest = new LinkedHashMap<>(MajorityKeys.withoutLeadersValues(document));
    rest.keySet().removeAll(STATE);
    return rest;
  }

  private static boolean isMasked(Object value) {
    return String.valueOf(value).contains(ValueText.HIDDEN);
  }

  private static Map<String, Object> section(Object value) {
    return Json.asObject(value).orElse(Map.of());
  }
}
