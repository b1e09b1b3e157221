package io.matriarch.agent.rest;

import io.matriarch.agent.client.Assessment;
import io.matriarch.core.api.NodeStatus;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.Majority;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.store.StoreServers;
import io.matriarch.core.wire.MemberCodec;
import io.matriarch.core.wire.MemberStatusCodec;
import io.matriarch.core.wire.PrerequisiteResult;
import io.matriarch.core.wire.PrerequisiteResult.Need;
import io.matriarch.core.wire.PrerequisiteResult.Outcome;
import io.matriarch.core.wire.SyncCodec;
import io.matriarch.operations.internal.check.MemberFacts;
import io.matriarch.operations.internal.check.Observations;
import io.matriarch.operations.internal.check.Report;
import io.matriarch.operations.internal.check.StoreNodes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The answers of a healthy cluster, for tests to spoil: a leads, b and c stream. */
final class CheckedCluster {
  static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");
  static final long END = 100_000_000;

  /** One member's answers. */
  static final class Node {
    final Map<String, Object> tags = new LinkedHashMap<>();
    final Map<String, Object> status = new LinkedHashMap<>();
    final Map<String, Object> facts = new LinkedHashMap<>();
    final Map<String, Object> server = new LinkedHashMap<>();
    final Map<String, Object> settings = new LinkedHashMap<>();
    final List<Object> slots = new ArrayList<>();
    final List<PrerequisiteResult> trials = new ArrayList<>();
    String host;
    String site;
    String scheme = "postgres";
    boolean patroni;

    private Node(String name) {
      status.putAll(Map.of("state", "running", "role", "replica", "timeline", 1, "tags", tags));
      status.put("replication_state", "streaming");
      status.put("patroni", Map.of("name", name, "version", "4.1.4"));
      behind(0);
      settings.putAll(Map.of("server_version", "18.1", "synchronous_commit", "on"));
      server.putAll(Map.of("settings", settings, "slots", slots, "max_wal_bytes", 1L << 30));
      facts.putAll(Map.of("node", name, "version", "0.1.0", "guarded", true, "resource", server));
      facts.putAll(Map.of("trials", List.of(), "machine", List.of(name)));
      knowsStoreOn("a", "b", "c");
      server.put("segment_bytes", 16 << 20);
      Stream.of("a", "b", "c").forEach(peer -> tried(Need.LOGIN, peer, Outcome.PASSED));
      host = name;
    }

    void knowsStoreOn(String... machines) {
      facts.put("store_servers", Stream.of(machines).map(List::of).toList());
    }

    void tried(Need need, String peer, Outcome outcome) {
      trials.removeIf(trial -> trial.need() == need && trial.peer().equals(peer));
      trials.add(new PrerequisiteResult(need, peer, outcome, "why"));
      server.put("trials", PrerequisiteResult.encode(trials));
    }

    void fails(Need need) {
      tried(need, "", Outcome.FAILED);
    }

    void waitsFor(int count, String... names) {
      server.putAll(Map.of("standby_count", count, "standby_names", List.of(names)));
    }

    void disk(long freeBytes, long totalBytes) {
      server.put("disks", List.of(Map.of("free_bytes", freeBytes, "total_bytes", totalBytes)));
    }

    Node behind(long bytes) {
      status.put("xlog", Map.of("received_location", END - bytes));
      return this;
    }

    Node replay(long bytesLeft, boolean paused) {
      status.put(
          "xlog",
          Map.of("received_location", END, "replayed_location", END - bytesLeft, "paused", paused));
      return this;
    }

    Node primary() {
      status.putAll(Map.of("role", "primary", "xlog", Map.of("location", END)));
      return this;
    }

    void silent() {
      status.clear();
      facts.clear();
    }

    void stopped() {
      status.remove("xlog");
      facts.remove("resource");
    }

    void slot(String name, long walBytes, String... flags) {
      Map<String, Object> slot = new LinkedHashMap<>(Map.of("name", name, "wal_bytes", walBytes));
      Arrays.stream(flags).forEach(flag -> slot.put(flag, true));
      slots.add(slot);
    }

    void certificate(String... names) {
      Map<String, Object> told =
          Map.of("from", 0, "until", Long.MAX_VALUE, "names", List.of(names));
      facts.put("certificates", Map.of("ssl_cert_file", told));
    }

    void certificate(Duration age, Duration left) {
      Map<String, Long> times =
          Map.of("from", NOW.minus(age).toEpochMilli(), "until", NOW.plus(left).toEpochMilli());
      facts.put("certificates", Map.of("restapi.certfile", times));
    }
  }

  final Node a = new Node("a").primary();
  final Node b = new Node("b");
  final Node c = new Node("c");
  final Map<String, Node> nodes = new TreeMap<>(Map.of("a", a, "b", b, "c", c));
  final Statuses keys = Statuses.primary().with(s -> s.leader = "a").with(s -> s.optime = END);
  Optional<StoreServers> store = Optional.of(StoreServers.of(3));
  Optional<Map<String, Object>> builtIn = Optional.of(Map.of());
  List<NodeName> missing = List.of();
  boolean mayAdviseMajority;
  LeaderBeacon beacon = LeaderBeacon.EMPTY.withPosition(END);

  /** With everything confirmed up to 100 bytes before the end. */
  CheckedCluster synchronous(String mode, int quorum, String standbys) {
    keys.config = "{\"synchronous_mode\": \"" + mode + "\"}";
    keys.sync = SyncCodec.encode(new SyncCodec.Sync("a", List.of(standbys.split(",", -1)), quorum));
    beacon = beacon.withRequired(Optional.of(new Position(1, END - 100)), List.of("b", "c"));
    a.status.put("replication", List.of(Map.of("sync_state", quorum > 0 ? "quorum" : "sync")));
    return this;
  }

  /** Of a, b, c and so many further replicas. */
  CheckedCluster sites(String... sites) {
    for (int i = 0; i < sites.length; i++) {
      nodes.computeIfAbsent(Character.toString('a' + i), Node::new).site = sites[i];
    }
    nodes
        .values()
        .forEach(
            node -> nodes.keySet().forEach(peer -> node.tried(Need.LOGIN, peer, Outcome.PASSED)));
    return this;
  }

  CheckedCluster crossSite(String rule, String standbys) {
    synchronous("on", 0, standbys).keys.config =
        Json.compact(Map.of("synchronous_mode", true, "synchronous_cross_site", rule));
    return this;
  }

  CheckedCluster strict() {
    synchronous("on", 0, "b").keys.config =
        "{\"synchronous_mode\": true, \"synchronous_mode_strict\": true}";
    return this;
  }

  /** A healthy cluster with default settings, and with one member in each of these sites. */
  CheckedCluster majority(String... sites) {
    sites(sites);
    Majority majority = new Majority(new TreeSet<>(nodes.keySet()), new TreeSet<>());
    List<String> replicas = nodes.keySet().stream().skip(1).toList();
    synchronous("quorum", replicas.size() - majority.confirmations(), String.join(",", replicas));
    a.status.put("replication", List.of(Map.of("sync_state", "quorum")));
    Map<String, Object> config = new LinkedHashMap<>();
    MajorityKeys.addDefault(config);
    keys.config = Json.compact(MajorityKeys.with(config, majority));
    return this;
  }

  void closed(String from, String to, boolean election) {
    Map<String, Object> link =
        Map.of("nodes", List.of(from, to), "text", "A port is closed", "election", election);
    builtIn = Optional.of(Map.of("closed", List.of(link)));
  }

  CheckedCluster standby() {
    keys.config = "{\"standby_cluster\": {\"host\": \"far\"}}";
    a.behind(0).status.put("role", "standby_leader");
    return this;
  }

  Assessment report() {
    return Report.of(observations());
  }

  Observations observations() {
    List<MemberFacts> members = new ArrayList<>();
    nodes.forEach(
        (name, node) -> {
          Map<String, Object> key = new LinkedHashMap<>(Map.of("tags", node.tags));
          key.put("conn_url", node.scheme + "://" + node.host + ":5432/postgres");
          key.put("site", node.site);
          if (!node.patroni) {
            key.put("matriarch", "0.1.0");
          }
          MemberRecord member = MemberCodec.decode(NodeName.of(name), Json.compact(key));
          keys.members.put(member.name(), member);
          members.add(
              new MemberFacts(member, MemberStatusCodec.decode(member, node.status), node.facts));
        });
    // Most tests are about other findings, so their cluster has declined the majority rule.
    if (!mayAdviseMajority && !keys.config.contains("synchronous_majority")) {
      Map<String, Object> config = new LinkedHashMap<>(Json.object(keys.config).orElseThrow());
      config.put("synchronous_majority", false);
      keys.config = Json.compact(config);
    }
    NodeStatus status = keys.build();
    Optional<ClusterView> view =
        status
            .view()
            .map(
                v ->
                    new ClusterView(
                        v.sentAt(),
                        v.leader(),
                        v.members(),
                        v.config(),
                        v.initialize(),
                        v.failover(),
                        v.history(),
                        v.sync(),
                        v.failsafe(),
                        beacon));
    return new Observations(
        status.cluster().scope(),
        status.name(),
        view,
        status.config(),
        members,
        missing,
        store,
        builtIn.map(StoreNodes::of),
        NOW);
  }
}
