package io.matriarch.dcs.kubernetes;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.matriarch.core.api.Stores;
import io.matriarch.core.config.Json;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.store.ClusterStore;
import io.matriarch.core.store.StoreSettings;
import io.matriarch.testkit.server.KubernetesServer;
import io.matriarch.testkit.tck.Capability;
import io.matriarch.testkit.tck.Link;
import io.matriarch.testkit.tck.LinkedFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The kit's keys as Patroni lays them out on a real API server, each cluster in its own namespace.
 */
final class KubernetesFixture extends LinkedFixture {
  private static KubernetesServer shared;

  final KubernetesServer server;
  private final String kind;
  private final Set<String> created = new HashSet<>();

  /** Where a key is: an object, and its one annotation or those of its fields. */
  private record Place(String scope, String kind, String name, List<String> annotations) {
    String path() {
      return namespace(scope) + kind + "/" + name;
    }
  }

  KubernetesFixture(String kind) throws Exception {
    this(kind, server());
  }

  KubernetesFixture(String kind, KubernetesServer server) {
    this.server = server;
    this.kind = kind;
  }

  /** One for all tests; it ends with the process. */
  private static synchronized KubernetesServer server() throws Exception {
    assumeTrue(
        KubernetesServer.program().isPresent(),
        "no kube-apiserver found; ./verify fetches it with micromamba");
    if (shared == null) {
      shared =
          new KubernetesServer(
              Files.createTempDirectory(Path.of("target").toAbsolutePath(), "kubernetes"));
      shared.start();
    }
    return shared;
  }

  static String namespace(String scope) {
    return "/api/v1/namespaces/" + scope + "/";
  }

  /** The kit's names can be longer than Kubernetes allows. */
  private static String shortened(String scope) {
    return scope.substring(Math.max(0, scope.length() - 40));
  }

  @Override
  public Set<Capability> capabilities() {
    return EnumSet.of(
        Capability.CUT,
        Capability.HANG,
        Capability.LOSE_ANSWERS,
        Capability.SILENCE,
        Capability.DELAY_ANSWERS,
        Capability.CLIENT_PINGS);
  }

  @Override
  public int edition() {
    return 3;
  }

  @Override
  protected int port() {
    return server.port();
  }

  @Override
  protected ClusterStore client(ClusterId cluster, NodeName node, Link link) throws Exception {
    return open(
        shortened(cluster.scope()),
        node.value(),
        Map.of("kubeconfig", server.kubeconfig(link.port(), server.agentToken).toString()));
  }

  ClusterStore open(String scope, String node, Map<String, Object> more) throws Exception {
    create(new Place(scope, "pods", node, List.of()));
    Map<String, Object> section = new HashMap<>(more);
    section.putAll(Map.of("namespace", scope, "use_endpoints", kind.equals("endpoints")));
    return Stores.provider("kubernetes")
        .open(
            new StoreSettings(
                new ClusterId("service", scope), NodeName.of(node), section, ticker()));
  }

  private synchronized void create(Place place) throws Exception {
    if (created.add(place.scope())) {
      server.send(
          "POST",
          "/api/v1/namespaces",
          Json.compact(Map.of("metadata", Map.of("name", place.scope()))));
    }
    if (place.kind().equals("pods")) {
      server.createPod(namespace(place.scope()), place.scope(), place.name());
    } else if (created.add(place.path())) {
      server.send(
          "POST",
          namespace(place.scope()) + kind,
          Json.compact(
              Map.of(
                  "metadata",
                  Map.of("name", place.name(), "labels", Map.of("cluster-name", place.scope())))));
    }
  }

  private Place place(String key) {
    String[] parts = key.split("/");
    String scope = shortened(parts[2]);
    String leader = kind.equals("endpoints") ? scope : scope + "-leader";
    return switch (parts[3]) {
      case "members" -> new Place(scope, "pods", parts[4], List.of("status"));
      case "leader", "failsafe", "optime", "peer_lease" ->
          new Place(scope, kind, leader, List.of(parts[3]));
      case "status" -> new Place(scope, kind, leader, List.of("optime", "slots", "retain_slots"));
      case "failover" ->
          new Place(scope, kind, scope + "-failover", List.of("leader", "member", "scheduled_at"));
      case "sync" ->
          new Place(
              scope, kind, scope + "-sync", List.of("leader", "quorum", "sync_standby", "epoch"));
      default -> new Place(scope, kind, scope + "-config", List.of(parts[3]));
    };
  }

  ApiObject get(String path) throws Exception {
    return ApiObject.of(server.send("GET", path, "").flatMap(Json::object).orElse(Map.of()));
  }

  @Override
  public Optional<String> raw(String key) throws Exception {
    Place place = place(key);
    ApiObject found = get(place.path()).annotations();
    if (place.annotations().size() == 1) {
      return found.find(place.annotations().get(0));
    }
    Map<String, Object> fields = new LinkedHashMap<>();
    place
        .annotations()
        .forEach(
            name ->
                found
                    .find(name)
                    .ifPresent(text -> fields.put(name, Json.value(text).orElse(text))));
    return fields.isEmpty() && found.find("matriarch.io/failover").isEmpty()
        ? Optional.empty()
        : Optional.of(Json.compact(fields));
  }

  @Override
  public void write(String key, String text) throws Exception {
    Place place = place(key);
    annotate(
        place,
        Json.object(text)
            .filter(any -> place.annotations().size() > 1)
            .orElse(Map.of(place.annotations().get(0), text)));
  }

  @Override
  public void erase(String key) throws Exception {
    annotate(place(key), Map.of());
  }

  private void annotate(Place place, Map<String, Object> values) throws Exception {
    create(place);
    Map<String, Object> annotations = new HashMap<>();
    place.annotations().forEach(name -> annotations.put(name, null));
    values.forEach(
        (name, value) ->
            annotations.put(name, value instanceof String ? value : Json.compact(value)));
    server.send(
        "PATCH",
        place.path(),
        Json.compact(Map.of("metadata", Map.of("annotations", annotations))));
  }

  /** Looks less often than the kit would: each look is several requests. */
  @Override
  public void pass(Duration time) {
    super.pass(time.plusMillis(100));
  }
}
