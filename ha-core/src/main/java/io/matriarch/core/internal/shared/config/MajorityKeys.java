package io.matriarch.core.internal.shared.config;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.Majority;
import io.matriarch.core.model.SyncStandbys;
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
    SortedSet<String> members = new TreeSet<>(config.majority().get().members());
    members.remove(name);
    Majority rest = new Majority(members, Majority.NONE.removed());
    return ClusterConfig.parse(Json.compact(with(Json.object(config.text()).orElseThrow(), rest)));
  }

  /** {@return the document for a cluster that begins again with one database} */
  public static Map<String, Object> reset(Map<String, ?> document) {
    return with(document, Majority.NONE);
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
