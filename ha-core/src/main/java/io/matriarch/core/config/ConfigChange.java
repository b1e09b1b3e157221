package io.matriarch.core.config;

import io.matriarch.core.internal.shared.config.ConfigKeys;
import io.matriarch.core.internal.shared.config.ConfigMerge;
import io.matriarch.core.internal.shared.config.LocalKeys;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * A proposed change of the dynamic configuration. {@code PATCH /config}, {@code PUT /config},
 * {@code matriarchctl edit-config} and {@code ClusterClient} all use this class to merge and
 * validate changes. Validation reports only the problems that the change introduces, so an invalid
 * value that is already stored never prevents you from changing another value.
 *
 * <p>Instances are immutable, and no method blocks.
 */
public final class ConfigChange {
  /**
   * The key under which the configuration holds the state of a rolling restart. This key is not a
   * setting, and a change always keeps its stored value.
   */
  public static final String RUN_KEY = "rolling_restart";

  /**
   * The key under which the configuration holds the state of a major upgrade. This key is not a
   * setting, and a change always keeps its stored value.
   */
  public static final String UPGRADE_KEY = "major_upgrade";

  private final ClusterConfig before;
  private final ClusterConfig after;
  private final boolean forced;

  private ConfigChange(ClusterConfig before, ClusterConfig after, boolean forced) {
    this.before = before;
    this.after = after;
    this.forced = forced;
  }

  /**
   * {@return an empty change of the given configuration} Add modifications with {@link #patch} or
   * {@link #replace}.
   *
   * @param stored the configuration as it was read from the store
   */
  public static ConfigChange of(ClusterConfig stored) {
    return new ConfigChange(stored, stored, false);
  }

  /**
   * {@return this change with a patch merged into its result}
   *
   * @param patch the keys to merge, as described in {@link ConfigMerge#merge}; a {@code null} value
   *     removes a key
   */
  public ConfigChange patch(Map<String, ?> patch) {
    // Through JSON, so that a Long equals the Integer that was read.
    return replace(
        ConfigMerge.merge(
            MajorityKeys.claim(after(), patch.keySet()), document(Json.compact(patch))));
  }

  /**
   * {@return a change that replaces the same stored configuration with the given document} While
   * the {@link Majority majority rule} stays enabled, the databases that count are kept, unless the
   * document marks them as removed.
   *
   * @param document the new configuration, consisting of maps, lists, strings, numbers and booleans
   */
  public ConfigChange replace(Map<String, ?> document) {
    Map<String, Object> next = MajorityKeys.edited(before(), new LinkedHashMap<>(document));
    Object run = before().get(RUN_KEY);
    next.compute(RUN_KEY, (key, edited) -> run);
    next.compute(UPGRADE_KEY, (key, edited) -> before().get(key));
    return new ConfigChange(
        before, ClusterConfig.parse(Json.compact(next), before.mixed()), forced);
  }

  /**
   * {@return this change, rebased on a newer version of the stored configuration; empty if any
   * setting has changed in the meantime} The progress of a rolling restart or a major upgrade does
   * not cause a conflict, and neither does the leader's count of the databases.
   *
   * @param stored the most recently read configuration
   */
  public Optional<ConfigChange> onto(ClusterConfig stored) {
    return MajorityKeys.withoutLeadersValues(settings(document(stored.text())))
            .equals(MajorityKeys.withoutLeadersValues(settings(before())))
        ? Optional.of(new ConfigChange(stored, stored, forced).replace(after()))
        : Optional.empty();
  }

  /**
   * {@return a copy of a document without {@link #RUN_KEY} and {@link #UPGRADE_KEY}}
   *
   * @param document a dynamic configuration, or a patch for one
   */
  public static Map<String, Object> settings(Map<String, ?> document) {
    Map<String, Object> settings = new LinkedHashMap<>(document);
    settings.remove(RUN_KEY);
    settings.remove(UPGRADE_KEY);
    return settings;
  }

  /**
   * {@return this change without the values that have the given problems} Those keys keep their
   * stored values.
   *
   * @param problems a subset of {@link #problems}
   */
  public ConfigChange without(List<ConfigProblem> problems) {
    return problems.isEmpty() ? this : replace(without(paths(problems), "", before(), after()));
  }

  private static Map<String, Object> without(
      Set<String> paths, String prefix, Map<String, Object> before, Map<String, Object> after) {
    Map<String, Object> rest = new LinkedHashMap<>(after);
    after.forEach(
        (key, value) -> {
          String path = prefix + ConfigKeys.printable(key);
          if (paths.contains(path)) {
            rest.compute(key, (same, wrong) -> before.get(key));
          } else {
            Map<String, Object> old = Json.asObject(before.get(key)).orElse(Map.of());
            Json.asObject(value)
                .ifPresent(section -> rest.put(key, without(paths, path + ".", old, section)));
          }
        });
    return rest;
  }

  /** {@return the configuration as it is stored before this change, without last good values} */
  public ClusterConfig stored() {
    return ClusterConfig.parse(before.text(), before.mixed());
  }

  /**
   * {@return this change, marked to be stored even if it contains invalid values} The members
   * ignore invalid values.
   */
  public ConfigChange force() {
    return new ConfigChange(before, after, true);
  }

  /**
   * {@return whether this change is {@linkplain #force forced}} A forced change is stored without
   * asking the members.
   */
  public boolean isForced() {
    return forced;
  }

  /** {@return a copy of the stored document; empty if the stored text is not a JSON object} */
  public Map<String, Object> before() {
    return document(before.text());
  }

  /** {@return a copy of the document that this change would store} */
  public Map<String, Object> after() {
    return document(after.text());
  }

  /**
   * {@return the configuration that results from this change, parsed as the members would parse it}
   */
  public ClusterConfig result() {
    return after;
  }

  /**
   * {@return a patch that is equivalent to this change; empty if no patch can express it} For
   * example, a patch cannot add a key without a value, such as a slot that has only a name.
   */
  public Optional<Map<String, ?>> asPatch() {
    Map<String, Object> patch = difference(before(), after());
    return ConfigMerge.merge(before(), patch).equals(after())
        ? Optional.of(patch)
        : Optional.empty();
  }

  /** {@return whether this change leaves the configuration unchanged} */
  public boolean isEmpty() {
    return Json.object(before.text()).equals(Json.object(after.text()));
  }

  /**
   * {@return a problem for each new value that the members would adjust or could not use} A key
   * that is misspelled or in the wrong section is also a problem. Other unknown keys are accepted,
   * because they may belong to another tool.
   */
  public List<ConfigProblem> problems() {
    List<ConfigProblem> ofKeys = new ArrayList<>(ConfigKeys.problems(after()));
    List<ConfigProblem> old = new ArrayList<>(ConfigKeys.problems(before()));
    old.retainAll(ofKeys);
    ofKeys.removeAll(old);
    // The reader knows what members use instead, so its word counts. The table knows the spellings.
    Set<String> leftToTable = paths(old);
    leftToTable.add("synchronous_mode");
    List<ConfigProblem> all = new ArrayList<>(after.problems());
    all.removeAll(before.problems());
    all.removeIf(read -> leftToTable.contains(read.path()));
    List<ConfigProblem> secrets = neverStored();
    all.addAll(secrets);
    Set<String> told = paths(all);
    // A node's section, such as ctl, is no typo.
    secrets.forEach(secret -> told.add(secret.path().split("\\.", -1)[0]));
    ofKeys.stream().filter(each -> !told.contains(each.path())).forEach(all::add);
    return List.copyOf(all);
  }

  /**
   * {@return the problems caused by credentials that belong in a node's configuration file} A
   * change with such a problem is refused even if it is forced.
   */
  public List<ConfigProblem> secrets() {
    return LocalKeys.unusedSecrets(before(), after());
  }

  private List<ConfigProblem> neverStored() {
    List<ConfigProblem> all = new ArrayList<>(secrets());
    all.addAll(LocalKeys.masks("", before(), after()));
    return all;
  }

  private static Set<String> paths(List<ConfigProblem> problems) {
    return new TreeSet<>(problems.stream().map(ConfigProblem::path).toList());
  }

  /** {@return the problems that keep this change out of the store} */
  public List<ConfigProblem> refused() {
    return forced
        ? neverStored()
        : problems().stream().filter(each -> each.kind() == ConfigProblem.Kind.UNUSABLE).toList();
  }

  /**
   * {@return one line for each new value that the members cannot use; empty if the change is
   * forced}
   */
  public List<String> refusals() {
    return forced ? List.of() : refused().stream().map(ConfigProblem::refusal).toList();
  }

  /**
   * {@return the lines of {@link #refusals()}, followed by those of {@link ClusterConfig#refusals}}
   * The additional lines report unsupported modes and a configuration that is too long. They also
   * apply to a forced change.
   *
   * @param member marks the modes that a member's resource does not support in the given
   *     configuration
   */
  public List<String> refusals(UnaryOperator<ClusterConfig> member) {
    List<String> lines = new ArrayList<>(refusals());
    lines.addAll(member.apply(after).refusals(member.apply(before)));
    return List.copyOf(lines);
  }

  private static Map<String, Object> document(String text) {
    return Json.object(text).orElse(Map.of());
  }

  private static Map<String, Object> difference(
      Map<String, Object> before, Map<String, Object> after) {
    Map<String, Object> patch = new LinkedHashMap<>();
    before.keySet().stream()
        .filter(key -> !after.containsKey(key))
        .forEach(key -> patch.put(key, null));
    after.forEach(
        (key, value) -> {
          if (!Objects.equals(before.get(key), value)) {
            Optional<Map<String, Object>> old = Json.asObject(before.get(key));
            Optional<Map<String, Object>> inner = Json.asObject(value);
            boolean nested = old.isPresent() && inner.isPresent();
            patch.put(key, nested ? difference(old.get(), inner.get()) : value);
          }
        });
    return patch;
  }
}
