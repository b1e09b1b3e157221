package io.matriarch.core.config;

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
 * A change of the dynamic configuration that is not stored yet. {@code PATCH /config}, {@code PUT
 * /config}, {@code edit-config} and {@code ClusterClient} all merge and check with this class. Only
 * new problems count, so a wrong value never blocks the correction of another one.
 *
 * <p>Immutable; nothing blocks.
 */
public final class ConfigChange {
  /**
   * The key under which the document holds the state of a rolling restart. It is no setting: a
   * change keeps the stored value, whatever the edit says.
   */
  public static final String RUN_KEY = "rolling_restart";

  /** The key of a major upgrade's state, which a change keeps likewise. */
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
   * {@return a change that changes nothing yet}
   *
   * @param stored the configuration as it was read
   */
  public static ConfigChange of(ClusterConfig stored) {
    return new ConfigChange(stored, stored, false);
  }

  /**
   * {@return this change, followed by a merge}
   *
   * @param patch merged as {@link ConfigMerge#merge} describes; a {@code null} value removes a key
   */
  public ConfigChange patch(Map<String, ?> patch) {
    // Through JSON, so that a Long equals the Integer that was read.
    return replace(ConfigMerge.merge(after(), document(Json.compact(patch))));
  }

  /**
   * {@return a change from the same stored configuration to another document}
   *
   * @param document maps, lists, text, numbers and booleans
   */
  public ConfigChange replace(Map<String, ?> document) {
    Map<String, Object> next = new LinkedHashMap<>(document);
    Object run = before().get(RUN_KEY);
    next.compute(RUN_KEY, (key, edited) -> run);
    next.compute(UPGRADE_KEY, (key, edited) -> before().get(key));
    return new ConfigChange(
        before, ClusterConfig.parse(Json.compact(next), before.mixed()), forced);
  }

  /**
   * {@return the same change of a newer document; empty if a setting has changed meanwhile} The
   * progress of a rolling restart is no conflict.
   *
   * @param stored the configuration as it was read last
   */
  public Optional<ConfigChange> onto(ClusterConfig stored) {
    return settings(document(stored.text())).equals(settings(before()))
        ? Optional.of(new ConfigChange(stored, stored, forced).replace(after()))
        : Optional.empty();
  }

  /**
   * {@return a copy of a document without {@link #RUN_KEY} and {@link #UPGRADE_KEY}}
   *
   * @param document a dynamic configuration, or a patch of one
   */
  public static Map<String, Object> settings(Map<String, ?> document) {
    Map<String, Object> settings = new LinkedHashMap<>(document);
    settings.remove(RUN_KEY);
    settings.remove(UPGRADE_KEY);
    return settings;
  }

  /**
   * {@return the rest of this change} The keys with these problems stay as they are stored.
   *
   * @param problems some of {@link #problems}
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

  /** Read as the result is: the caller's copy may have last good values in place of stored ones. */
  ClusterConfig stored() {
    return ClusterConfig.parse(before.text(), before.mixed());
  }

  /** {@return the same change, without refusals for unusable values} Members leave those out. */
  public ConfigChange force() {
    return new ConfigChange(before, after, true);
  }

  /** {@return whether the change is stored without asking the members; see {@link #force}} */
  public boolean isForced() {
    return forced;
  }

  /** {@return a copy of the stored document; empty if that is no JSON object} */
  public Map<String, Object> before() {
    return document(before.text());
  }

  /** {@return a copy of the document to store} */
  public Map<String, Object> after() {
    return document(after.text());
  }

  /** {@return the document to store, as members will read it} */
  public ClusterConfig result() {
    return after;
  }

  /**
   * {@return the patch that makes this change; empty if none does} A patch cannot add a key without
   * a value, such as a slot that is only a name.
   */
  public Optional<Map<String, ?>> asPatch() {
    Map<String, Object> patch = difference(before(), after());
    return ConfigMerge.merge(before(), patch).equals(after())
        ? Optional.of(patch)
        : Optional.empty();
  }

  /** {@return whether the two documents are equal} */
  public boolean isEmpty() {
    return Json.object(before.text()).equals(Json.object(after.text()));
  }

  /**
   * {@return the new values that members will adjust or cannot use} A key that is misspelt or in
   * the wrong section counts as such a value. Other unknown keys do not: they may be another
   * tool's.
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
    List<ConfigProblem> secrets = secrets();
    all.addAll(secrets);
    Set<String> told = paths(all);
    // A node's section, such as ctl, is no typo.
    secrets.forEach(secret -> told.add(secret.path().split("\\.", -1)[0]));
    ofKeys.stream().filter(each -> !told.contains(each.path())).forEach(all::add);
    return List.copyOf(all);
  }

  /**
   * {@return those of the problems that are credentials of a node's own file} A change with one is
   * not stored even if it is forced.
   */
  public List<ConfigProblem> secrets() {
    return LocalKeys.unusedSecrets(before(), after());
  }

  private static Set<String> paths(List<ConfigProblem> problems) {
    return new TreeSet<>(problems.stream().map(ConfigProblem::path).toList());
  }

  /** The problems that keep this change out of the store. */
  List<ConfigProblem> refused() {
    return forced
        ? secrets()
        : problems().stream().filter(each -> each.kind() == ConfigProblem.Kind.UNUSABLE).toList();
  }

  /** {@return one line for each new value that no member can use; none if the change is forced} */
  public List<String> refusals() {
    return forced ? List.of() : refused().stream().map(ConfigProblem::refusal).toList();
  }

  /**
   * {@return the same lines, and those of {@link ClusterConfig#refusals}} The latter are limits of
   * Matriarch's members, and hold for a forced change too.
   *
   * @param member adds the modes that a member's resource does not support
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
