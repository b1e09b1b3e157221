package io.matriarch.postgres.internal.parameters;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import io.matriarch.core.internal.shared.config.Values;
import io.matriarch.core.settings.Problem;
import io.matriarch.core.settings.Section;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What the cluster says about replication slots that are no member's.
 *
 * @param physical permanent physical slots
 * @param logical permanent logical slots by name
 * @param ignored attributes, of which all must match, of slots that are not dropped
 * @param ttl how long the slot of a member that is gone is kept
 * @param dropUnmanaged slots that the agent does not manage are dropped while they are unused
 * @param paused no slot is dropped: an operator may be at work
 */
public record SlotSettings(
    Set<String> physical,
    Map<String, Logical> logical,
    List<Map<String, String>> ignored,
    Duration ttl,
    boolean dropUnmanaged,
    boolean paused) {
  private static final Set<String> ATTRIBUTES = Set.of("name", "type", "database", "plugin");
  private static final String TTL = "member_slots_ttl";
  private static final long DEFAULT_TTL = Duration.ofMinutes(30).toSeconds();
  private static final String NAME = "[a-z0-9_]{1,63}";
  static final String NAME_REMEDY = "use a-z, 0-9 and _, at most 63 of them";

  /** What a logical slot decodes, and with which output plugin. */
  public record Logical(String database, String plugin) {}

  /** Whether a physical slot of this name is to be left alone. */
  public boolean ignores(String slot) {
    return paused || listsAsIgnored(slot, Optional.empty());
  }

  /** Whether this logical slot is to be left alone. */
  public boolean ignores(String slot, Logical kind) {
    return paused || listsAsIgnored(slot, Optional.of(kind));
  }

  /**
   * Whether the replicas keep copies of this logical slot. A subscription's table synchronization
   * slots are left out, because they exist only while one table is copied.
   */
  public boolean copies(String slot, Logical kind) {
    return logical.containsKey(slot)
        || !(dropUnmanaged
            || slot.matches("pg_\\d+_sync_\\d+_\\d+")
            || listsAsIgnored(slot, Optional.of(kind)));
  }

  /** Whether {@code ignore_slots} names the slot. A physical slot has no {@code logical} part. */
  public boolean listsAsIgnored(String slot, Optional<Logical> logical) {
    Map<String, String> attributes =
        logical
            .map(
                kind ->
                    Map.of(
                        "name",
                        slot,
                        "type",
                        "logical",
                        "database",
                        kind.database(),
                        "plugin",
                        kind.plugin()))
            .orElseGet(() -> Map.of("name", slot, "type", "physical"));
    return ignored.stream()
        .anyMatch(matcher -> attributes.entrySet().containsAll(matcher.entrySet()));
  }

  static SlotSettings of(Section cluster, ClusterConfig common) {
    Map<String, Object> slots = common.permanentSlots();
    refuseUnusable(cluster);
    String place = common.standbyCluster().isEmpty() ? "primary" : "standby";
    Set<String> physical = new TreeSet<>(slots.keySet());
    physical.removeIf(name -> !name.matches(NAME) || !isPhysical(slots.get(name), place));
    Map<String, Logical> logical = new TreeMap<>();
    slots.forEach(
        (name, slot) -> {
          if (name.matches(NAME) && place.equals("primary")) {
            asLogical(slot).ifPresent(kind -> logical.put(name, kind));
          }
        });

    return new SlotSettings(
        physical,
        logical,
        matchers(cluster),
        Duration.ofSeconds(cluster.checked(TTL, "s").orElse(DEFAULT_TTL)),
        cluster.flag("drop_unmanaged_slots").orElse(false),
        common.paused());
  }

  private static void refuseUnusable(Section cluster) {
    Section slots = cluster.section("slots");
    // The section omits the slots that are nothing but a name.
    Map<String, Object> all = cluster.value("slots").flatMap(Json::asObject).orElse(Map.of());
    all.forEach(
        (name, slot) -> {
          if (!name.matches(NAME)) {
            cluster.refuse(Problem.of("slots", name, "is not a slot name", NAME_REMEDY));
          }
          Object type = slot instanceof Map<?, ?> attributes ? attributes.get("type") : null;
          if (type != null && !type.equals("physical") && !type.equals("logical")) {
            slots.section(name).refuse("type", "is not known", "write physical or logical");
          } else if ("logical".equals(type) && asLogical(slot).isEmpty()) {
            slots.refuseKey(name, "is logical", "name its database and its plugin");
          }
        });
  }

  private static Optional<Logical> asLogical(Object slot) {
    Map<String, String> attributes = attributes(Json.asObject(slot).orElse(Map.of()));
    return attributes.getOrDefault("type", "logical").equals("logical")
            && attributes.keySet().containsAll(Set.of("database", "plugin"))
        ? Optional.of(new Logical(attributes.get("database"), attributes.get("plugin")))
        : Optional.empty();
  }

  /** Nothing but a name is a physical slot, too. */
  private static boolean isPhysical(Object slot, String place) {
    if (!(slot instanceof Map<?, ?> attributes)) {
      return slot == null || Values.bool(slot).filter(on -> !on).isPresent();
    }
    boolean logical = attributes.containsKey("database") && attributes.containsKey("plugin");
    Object type = attributes.get("type");
    Object only = attributes.get("cluster_type");
    return (type == null ? !logical : type.equals("physical"))
        && (only == null || only.equals(place));
  }

  private static List<Map<String, String>> matchers(Section cluster) {
    Optional<List<Object>> matchers = cluster.value("ignore_slots").flatMap(Json::asArray);
    if (cluster.has("ignore_slots") && matchers.isEmpty()) {
      cluster.refuseKey("ignore_slots", "is not a list", "write [{\"name\": \"...\"}]");
    }
    return matchers.orElse(List.of()).stream()
        .flatMap(matcher -> Json.asObject(matcher).stream())
        .map(SlotSettings::attributes)
        .filter(matcher -> !matcher.isEmpty())
        .toList();
  }

  private static Map<String, String> attributes(Map<String, Object> matcher) {
    Map<String, String> attributes = new TreeMap<>();
    matcher.forEach(
        (name, value) -> {
          if (ATTRIBUTES.contains(name) && value != null) {
            attributes.put(name, String.valueOf(value));
          }
        });
    return attributes;
  }
}
