package io.matriarch.core.internal;

import io.matriarch.core.api.NodeSettings;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.state.Capabilities;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.LeaderRecord;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Term;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.store.StoreTraits;
import io.matriarch.core.wire.MemberCodec;
import io.matriarch.core.wire.PeerLeaseCodec;
import io.matriarch.core.wire.SyncCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** A cluster in sites. Each letter is a member, and a leads. */
public final class Layout {
  private static final MonoTime NOW = new MonoTime(0);
  public final Map<String, Object> config = new HashMap<>();
  public final Map<String, Map<String, Object>> tags = new HashMap<>();
  public final Map<String, Long> lsns = new HashMap<>();
  public String expiredRecords = "";
  public Optional<String> failover = Optional.empty();
  public Optional<String> history = Optional.empty();
  public Optional<Position> confirmed = Optional.empty();
  public long leadersTimeline = 1;
  private Optional<String> sync = Optional.empty();
  private Optional<String> peerLease = Optional.empty();
  private final String sites;

  /** The sites of a, b and so on, one letter each; a dash for none. */
  public Layout(String sites) {
    this.sites = sites;
  }

  /** Such as {@code 1 bc}: quorum and standbys. A dash leaves replication asynchronous. */
  public Layout listing(String document) {
    if (!document.equals("-")) {
      int quorum = document.charAt(0) - '0';
      config.put("synchronous_mode", quorum > 0 ? "quorum" : "on");
      sync = Optional.of(SyncCodec.encode(new SyncCodec.Sync("a", letters(document), quorum)));
    }
    return this;
  }

  public Layout listing(SyncCodec.Sync document) {
    config.put("synchronous_mode", "on");
    sync = Optional.of(SyncCodec.encode(document));
    return this;
  }

  public Layout voting(List<NodeName> voters) {
    config.put("fast_failover", true);
    peerLease =
        Optional.of(PeerLeaseCodec.encode(new PeerLeaseCodec.PeerLease("a", "1", voters, "", "")));
    return this;
  }

  public ClusterConfig config() {
    return ClusterConfig.parse(Json.compact(config));
  }

  public ClusterView view() {
    TreeMap<NodeName, MemberRecord> members = new TreeMap<>();
    for (int i = 0; i < sites.length(); i++) {
      String name = Character.toString('a' + i);
      Map<String, Object> fields =
          Map.of(
              "conn_url",
              "postgres://" + name + ":1/postgres",
              "state",
              "running",
              "role",
              i == 0 ? "primary" : "replica",
              "timeline",
              i == 0 ? leadersTimeline : 1,
              "matriarch",
              "1",
              "site",
              sites.substring(i, i + 1).replace("-", ""),
              "tags",
              tags.getOrDefault(name, Map.of()));
      members.put(NodeName.of(name), MemberCodec.decode(NodeName.of(name), Json.compact(fields)));
    }
    NodeName leader = members.firstKey();
    Optional<String> site = members.get(leader).site();
    letters(expiredRecords).forEach(name -> members.remove(NodeName.of(name)));
    return new ClusterView(
        NOW,
        Optional.of(new LeaderRecord(leader, new Term(1), false, "", Optional.empty())),
        members,
        Optional.empty(),
        stored(Optional.of("7000")),
        stored(failover),
        stored(history),
        stored(sync),
        Optional.empty(),
        LeaderBeacon.EMPTY.withSite(site).withRequired(confirmed, List.of()),
        stored(peerLease));
  }

  private static Optional<Versioned> stored(Optional<String> text) {
    return text.map(value -> new Versioned(value, "1"));
  }

  public List<PeerStatus> answers() {
    return view().members().values().stream()
        .map(
            member ->
                new PeerStatus(
                    member.name(),
                    true,
                    member.role() == Role.PRIMARY,
                    Optional.of(position(member.name().value())),
                    member.tags(),
                    false,
                    Optional.of(true)))
        .toList();
  }

  public Position position(String name) {
    return new Position(1, lsns.getOrDefault(name, 100L));
  }

  public Situation seenBy(String name) {
    MemberRecord self = view().member(NodeName.of(name)).orElseThrow();
    NodeState empty =
        NodeState.initial(
                NodeSettings.of(new ClusterId("any", "any"), self.name(), "", "", "{}")
                    .withSite(self.site().orElse("")),
                new StoreTraits("any", StoreTraits.ExpirySide.SERVER, Duration.ofHours(1)),
                config(),
                NOW)
            .capableOf(new Capabilities(true, true, false));
    ResourceReport report =
        ResourceReport.builder(
                ResourceReport.DataState.PRESENT, ResourceReport.RunPhase.RUNNING, self.role())
            .position(position(name))
            .build();
    return new Situation(
        empty
            .withStore(empty.store().seen(view(), NOW, Instant.EPOCH))
            .withResource(empty.resource().reported(report, NOW, NOW)),
        NOW);
  }

  public static List<String> letters(String text) {
    return text.chars().filter(Character::isLetter).mapToObj(Character::toString).toList();
  }

  public static String text(Collection<?> names) {
    return names.isEmpty()
        ? "-"
        : names.stream().map(String::valueOf).collect(Collectors.joining());
  }
}
