package io.matriarch.postgres;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.ConfigChange;
import io.matriarch.core.config.Json;
import io.matriarch.core.internal.shared.config.ConfigMerge;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import io.matriarch.postgres.internal.parameters.EffectiveSettings;
import io.matriarch.postgres.internal.parameters.NewClusterDefaults;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** What a new cluster begins with. Not thread safe. */
final class NewClusterConfig {

  /** Everybody proves himself, on the machine too; checksums are what pg_rewind needs. */
  static final List<String> INITDB =
      List.of("--encoding=UTF8", "--data-checksums", "--auth=scram-sha-256");

  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

  private Map<String, Object> document = NewClusterDefaults.fixed();

  /** A document that was given whole and not changed since. */
  private Optional<String> verbatim = Optional.empty();

  /** A document that was given whole gets only the default replication. */
  private boolean replaced;

  /** Members are on other machines, and prove themselves there. */
  static List<String> hba(String replicationUser) {
    return List.of(
        "host all all all scram-sha-256",
        "host replication \"" + replicationUser + "\" all scram-sha-256");
  }

  void put(String key, Object value) {
    document.put(key, value);
    verbatim = Optional.empty();
  }

  /** One look and two retries fit into it. */
  void ttl(Duration value) {
    Duration third = value.dividedBy(3);
    long pause = (third.compareTo(LONGEST_PAUSE) < 0 ? third : LONGEST_PAUSE).toSeconds();
    put("ttl", value.toSeconds());
    put("loop_wait", pause);
    put("retry_timeout", pause);
  }

  void parameter(String name, Object value) {
    merge(Map.of("postgresql", Map.of("parameters", Map.of(name, value))));
  }

  Optional<String> parameter(String name) {
    return Json.asObject(document.get("postgresql"))
        .flatMap(postgresql -> Json.asObject(postgresql.get("parameters")))
        .map(parameters -> parameters.get(name))
        .map(String::valueOf);
  }

  void merge(String json) {
    merge(object("configuration", json));
  }

  void replace(String json) {
    document = new LinkedHashMap<>(object("bootstrapConfiguration", json));
    verbatim = Optional.of(json);
    replaced = true;
  }

  private static Map<String, Object> object(String method, String json) {
    return Json.object(json)
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    method + ": is not a JSON object; write e.g. {\"ttl\": 30}"));
  }

  void merge(Map<String, Object> patch) {
    document = ConfigMerge.merge(document, patch);
    verbatim = Optional.empty();
  }

  /** Whether the settings show that the user expects replication to work as with Patroni. */
  private boolean choosesAnotherReplication(PostgresConfig server) {
    return document.get("maximum_lag_on_failover") != null
        || EffectiveSettings.merge(server, Json.compact(document))
            .parameters()
            .containsKey("synchronous_standby_names");
  }

  /**
   * @param server one of those that are to use it
   * @throws IllegalArgumentException a value that could not be used as it stands
   */
  String toJson(PostgresConfig server) {
    // The document may be a copy from another cluster, whose members do not count here.
    Map<String, Object> complete = MajorityKeys.reset(document);
    if (!replaced) {
      NewClusterDefaults.complete(complete);
    } else if (!choosesAnotherReplication(server)) {
      MajorityKeys.addDefault(complete);
    }
    // A node's credentials and a saved rolling restart are no settings of a cluster.
    ConfigChange given = ConfigChange.of(ClusterConfig.DEFAULT).replace(complete);
    String json = given.without(given.secrets()).result().text();
    if (verbatim.isPresent()) {
      return json.equals(Json.compact(document)) ? verbatim.get() : json;
    }
    ClusterConfig config = ClusterConfig.parse(json);
    Stream.of(
            config.problems().stream().map(problem -> problem.refusal()),
            config.unbuiltModes().stream().map(mode -> mode + ": is not there yet; switch it off"),
            EffectiveSettings.merge(server, json).problems().stream())
        .flatMap(lines -> lines)
        .findFirst()
        .ifPresent(
            line -> {
              throw new IllegalArgumentException(line);
            });
    return json;
  }
}
