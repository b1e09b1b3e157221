package io.matriarch.postgres.internal.parameters;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The default dynamic configuration of a cluster that is created by {@code matriarch init} or by an
 * embedded member. The {@code ttl} is short, which limits the outage in cases where fast failover
 * does not apply.
 */
public final class NewClusterDefaults {
  private static final List<Map.Entry<String, Integer>> SECONDS =
      List.of(Map.entry("ttl", 10), Map.entry("loop_wait", 2), Map.entry("retry_timeout", 3));

  private NewClusterDefaults() {}

  /**
   * Returns the defaults as a modifiable map, without those that depend on the user's settings.
   * {@link #complete} adds those.
   */
  public static Map<String, Object> fixed() {
    Map<String, Object> dynamic = new LinkedHashMap<>();
    dynamic.put("fast_failover", true);
    dynamic.put("failsafe_mode", true);
    dynamic.put("postgresql", new LinkedHashMap<>(Map.of("use_pg_rewind", true)));
    return dynamic;
  }

  /**
   * Adds the default replication, and the short defaults for {@code ttl}, {@code loop_wait} and
   * {@code retry_timeout}. If the user has set any of these keys, the others keep their general
   * defaults instead, unless that combination is invalid.
   */
  public static void complete(Map<String, Object> dynamic) {
    MajorityKeys.addDefault(dynamic);
    boolean chosen = SECONDS.stream().anyMatch(key -> dynamic.containsKey(key.getKey()));
    if (!chosen || !ClusterConfig.parse(Json.compact(dynamic)).problems().isEmpty()) {
      SECONDS.forEach(key -> dynamic.putIfAbsent(key.getKey(), key.getValue()));
    }
  }
}
