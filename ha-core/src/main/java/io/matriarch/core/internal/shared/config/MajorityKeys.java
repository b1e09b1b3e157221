package io.matriarch.core.internal.shared.config;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.Majority;
import io.matriarch.core.model.SyncStandbys;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Reads and writes the keys of the {@link Majority majority rule} in the dynamic configuration.
 *
 * <pre>
 * synchronous_majority: true      # the user's choice
 * synchronous_mode_strict: true   # Patroni's key, which the leader has set
 * majority:                       # the leader's record
 *   members: {node1: true, node2: true, node3: true, node4: false}
 *   applied: {synchronous_mode_strict: true}
 * </pre>
 *
 * <p>A member with {@code false} was removed on purpose, and is not counted again while it is still
 * running. {@code applied} has the values that the leader has set. Any other value of those keys is
 * the user's, and the leader leaves it alone.
 */
public final class MajorityKeys {
  public static final String ENABLED = "synchronous_majority";
  public static final String STATE = "majority";
  public static final String STRICT = "synchronous_mode_strict";
  public static final String COUNT = "synchronous_node_count";

  private static final String MODE = "synchronous_mode";
  private static final String MEMBERS = "members";
  private static final String APPLIED = "applied";

  private MajorityKeys() {}

  /** Adds the default replication of a new cluster, unless the user has chosen a mode. */
  public static void addDefault(Map<String, Object> document) {
    if (document.putIfAbsent(MODE, "quorum") == null) {
      document.putIfAbsent(ENABLED, true);
    }
  }

  /** {@return the leader's record in this document, whether or not the rule is enabled} */
  public static Majority read(Map<String, ?> document) {
    return new Majority(members(document, true), members(document, false));
  }

  /** {@return the configuration that the leader stores once this member no longer counts} */
  public static ClusterConfig without(ClusterConfig config, String name) {
    if (config.majority().isEmpty()) {
      return config;
    }
    Map<String, Object> stored = Json.object(config.text()).orElseThrow();
    Map<String, Object> removal = Map.of(STATE, Map.of(MEMBERS, Map.of(name, false)));
    return ClusterConfig.parse(Json.compact(edited(stored, ConfigMerge.merge(stored, removal))));
  }

  /** {@return the document for a cluster that begins again with one database} */
  public static Map<String, Object> reset(Map<String, ?> document) {
    return with(document, Majority.NONE);
  }

  /**
   * {@return the document to store for an operator's edit} While the rule is enabled, an edit can
   * only remove members, or undo that. A saved or hand-written document therefore neither weakens
   * the rule nor brings back former members.
   */
  public static Map<String, Object> edited(Map<String, ?> stored, Map<String, Object> document) {
    if (!isEnabled(document)) {
      return document;
    }
    SortedSet<String> removed = read(document.containsKey(STATE) ? document : stored).removed();
    SortedSet<String> members =
        new TreeSet<>((isEnabled(stored) ? read(stored) : Majority.NONE).members());
    for (String name : removed) {
      members.remove(name);
    }
    return with(document, new Majority(members, removed));
  }

  /** {@return the document in which the values of these keys are the user's from now on} */
  public static Map<String, Object> claim(Map<String, Object> document, Collection<String> keys) {
    Map<String, Object> applied = new LinkedHashMap<>();
    keys.stream().filter(part(document, APPLIED)::containsKey).forEach(k -> applied.put(k, null));
    return applied.isEmpty()
        ? document
        : ConfigMerge.merge(document, Map.of(STATE, Map.of(APPLIED, applied)));
  }

  /** {@return the document with only what the operator has set} */
  public static Map<String, Object> withoutLeadersValues(Map<String, Object> document) {
    return isEnabled(document)
        ? with(document, new Majority(Majority.NONE.members(), read(document).removed()))
        : document;
  }

  /** {@return whether the document enables the rule} */
  public static boolean isEnabled(Map<String, ?> document) {
    return Values.bool(document.get(ENABLED)).orElse(false);
  }

  /** {@return whether the user, and not the leader, has set this key} */
  public static boolean isExplicit(Map<String, ?> document, String key) {
    return document.get(key) != null && !document.get(key).equals(part(document, APPLIED).get(key));
  }

  /** {@return the document with these members, and with the settings that follow from them} */
  public static Map<String, Object> with(Map<String, ?> document, Majority majority) {
    Map<String, Object> members = new LinkedHashMap<>();
    Map<String, Object> applied = new LinkedHashMap<>();
    if (majority.confirmations() > 0) {
      majority.members().forEach(name -> members.put(name, true));
      applied.put(STRICT, true);
    }
    if (majority.confirmations() > 1) {
      applied.put(COUNT, majority.confirmations());
    }
    majority.removed().forEach(name -> members.put(name, false));
    Map<String, Object> next = new LinkedHashMap<>(document);
    for (String key : List.of(STRICT, COUNT)) {
      if (isExplicit(document, key)) {
        applied.remove(key);
      } else {
        next.compute(key, (_, _) -> applied.get(key));
      }
    }
    Map<String, Object> state = new LinkedHashMap<>();
    state.put(MEMBERS, members);
    state.put(APPLIED, applied);
    next.compute(STATE, (_, _) -> members.isEmpty() ? null : state);
    return next;
  }

  private static SortedSet<String> members(Map<String, ?> document, boolean counts) {
    return SyncStandbys.names(
        part(document, MEMBERS).entrySet().stream()
            .filter(member -> Values.bool(member.getValue()).orElse(true) == counts)
            .map(Map.Entry::getKey)
            .toList());
  }

  private static Map<String, Object> part(Map<String, ?> document, String name) {
    return Json.asObject(document.get(STATE))
        .flatMap(state -> Json.asObject(state.get(name)))
        .orElse(Map.of());
  }
}
