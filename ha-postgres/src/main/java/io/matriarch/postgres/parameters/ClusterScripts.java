package io.matriarch.postgres.parameters;

import io.matriarch.postgres.CallbackAction;
import io.matriarch.postgres.CopySettings;
import io.matriarch.postgres.Hooks;
import io.matriarch.postgres.ReplicaMethod;
import io.matriarch.postgres.Script;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Scripts and replica methods of the dynamic configuration. The node's own win key by key. Pure.
 */
final class ClusterScripts {
  private static final String METHODS = "create_replica_methods";

  private ClusterScripts() {}

  static Hooks hooks(Hooks own, ClusterSection postgresql) {
    ClusterSection section = postgresql.section("callbacks");
    Map<CallbackAction, Script> callbacks = new TreeMap<>();
    for (CallbackAction action : CallbackAction.values()) {
      script(section, action.word()).ifPresent(script -> callbacks.put(action, script));
    }
    Optional<Script> prePromote = script(postgresql, "pre_promote");
    Optional<Script> beforeStop = script(postgresql, "before_stop");
    return new Hooks(
        own.callbacks().isEmpty() ? callbacks : own.callbacks(),
        own.prePromote().or(() -> prePromote),
        own.beforeStop().or(() -> beforeStop));
  }

  /** Only the node's own file can allow data to be removed. */
  static CopySettings copying(
      CopySettings own, ClusterSection postgresql, Optional<ClusterSection> standbyCluster) {
    List<String> names = standbyCluster.map(ClusterScripts::methodNames).orElse(List.of());
    if (names.isEmpty() && !own.known().containsAll(own.methods())) {
      names = methodNames(postgresql);
    }
    return new CopySettings(
        names.isEmpty()
            ? own.methods()
            : names.stream().map(name -> method(name, own, postgresql)).toList(),
        own.basebackup().isEmpty() ? options(postgresql.get("basebackup")) : own.basebackup(),
        own.rewind().isEmpty() ? options(postgresql.get("rewind")) : own.rewind(),
        own.removeOnRewindFailure(),
        own.removeOnDivergedTimelines(),
        own.patience());
  }

  private static List<String> methodNames(ClusterSection section) {
    String key = section.get(METHODS) == null ? "create_replica_method" : METHODS;
    List<String> names =
        section.get(key) instanceof String text ? List.of(text.split(",")) : section.lines(key);
    return names.stream().map(String::strip).filter(name -> !name.isEmpty()).toList();
  }

  private static ReplicaMethod method(String name, CopySettings own, ClusterSection postgresql) {
    return Stream.concat(Stream.of(ReplicaMethod.BASEBACKUP), own.known().stream())
        .filter(method -> method.name().equals(name))
        .findFirst()
        .orElseGet(() -> method(name, postgresql.section(name)));
  }

  private static ReplicaMethod method(String name, ClusterSection section) {
    Map<String, String> options = section.texts();
    options.keySet().removeAll(Set.of("command", "keep_data", "no_leader", "no_params"));
    options.replaceAll(
        (key, text) -> section.get(key) instanceof Boolean on ? (on ? "True" : "False") : text);
    return new ReplicaMethod(
        name,
        script(section, "command").orElse(new Script(List.of(name))),
        section.flag("keep_data", false),
        section.flag("no_leader", false),
        section.flag("no_params", false),
        options);
  }

  /** A map, or a list of names and maps. */
  private static List<String> options(Object value) {
    if (value instanceof List<?> list) {
      return list.stream().flatMap(entry -> options(entry).stream()).toList();
    }
    if (value instanceof Map<?, ?> map) {
      return map.entrySet().stream()
          .map(
              e ->
                  e.getKey()
                      + (e.getValue() == null || e.getValue().equals(true)
                          ? ""
                          : "=" + e.getValue()))
          .toList();
    }
    return value == null ? List.of() : List.of(value.toString());
  }

  private static Optional<Script> script(ClusterSection section, String key) {
    try {
      return section.text(key).map(Script::of);
    } catch (IllegalArgumentException e) {
      section.refuse(key, e.getMessage());
      return Optional.empty();
    }
  }
}
