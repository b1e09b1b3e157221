package io.matriarch.core.wire;

import io.matriarch.core.config.Json;
import io.matriarch.core.config.Values;
import io.matriarch.core.model.FailoverRequest;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** Reads the answer of {@code GET /cluster}. A field of the wrong kind counts as absent. Pure. */
public final class ClusterCodec {
  private ClusterCodec() {}

  /**
   * A cluster as one member lists it.
   *
   * @param scope its name
   * @param members those with a usable name
   * @param paused automatic failover is off
   * @param scheduledSwitchover the one that waits for its time
   * @param voters of fast failover, while that is in force
   * @param whyNoVoters why it is not; absent if the answer says nothing of fast failover
   */
  public record Listing(
      Optional<String> scope,
      List<Listed> members,
      boolean paused,
      Optional<FailoverRequest> scheduledSwitchover,
      List<NodeName> voters,
      Optional<String> whyNoVoters) {}

  /**
   * One member of a listing.
   *
   * @param fields its record, as far as the listing has it; without role and version
   * @param role such as {@code leader}, {@code sync_standby} or {@code replica}
   * @param lagBytes WAL that it has neither received nor replayed
   * @param receiveLagBytes WAL that it has not received
   * @param replayLagBytes WAL that it has not replayed
   */
  public record Listed(
      MemberRecord fields,
      String role,
      OptionalLong lagBytes,
      OptionalLong receiveLagBytes,
      OptionalLong replayLagBytes) {}

  /**
   * {@return the listing; empty if the document has no list of members}
   *
   * @param json the body of the answer
   */
  public static Optional<Listing> decode(Map<String, Object> json) {
    if (!(json.get("members") instanceof List)) {
      return Optional.empty();
    }
    Optional<Map<String, Object>> fast = Json.asObject(json.get("fast_failover"));
    return Optional.of(
        new Listing(
            Optional.ofNullable(json.get("scope")).map(String::valueOf),
            Fields.objects(json.get("members")).stream()
                .flatMap(entry -> name(entry.get("name")).map(name -> member(name, entry)).stream())
                .toList(),
            Values.bool(json.get("pause")).orElse(false),
            Json.asObject(json.get("scheduled_switchover")).map(ClusterCodec::switchover),
            fast.flatMap(told -> Json.asArray(told.get("voters"))).orElse(List.of()).stream()
                .flatMap(voter -> name(voter).stream())
                .toList(),
            fast.map(told -> Fields.text(told.get("reason")))));
  }

  /** Most fields of an entry are those of the member's key. */
  private static Listed member(NodeName name, Map<String, Object> json) {
    Map<String, Object> key = new LinkedHashMap<>(json);
    Object state = json.get("state");
    if ("streaming".equals(state) || "in archive recovery".equals(state)) {
      key.put("replication_state", state);
      key.put("state", "running");
    }
    if (json.get("host") instanceof String host) {
      OptionalLong port = Fields.number(json.get("port"), 0);
      key.put(
          "conn_url",
          "postgres://"
              + (host.contains(":") ? "[" + host + "]" : host)
              + (port.isPresent() ? ":" + port.getAsLong() : ""));
    }
    key.put("xlog_location", bytes(json.get("lsn")));
    key.put("receive_lsn", bytes(json.get("receive_lsn")));
    key.put("replay_lsn", bytes(json.get("replay_lsn")));
    String role = Fields.text(json.get("role"));
    return new Listed(
        MemberCodec.decode(name, key),
        role.equals("master") ? "leader" : role,
        Fields.number(json.get("lag"), 0),
        Fields.number(json.get("receive_lag"), 0),
        Fields.number(json.get("replay_lag"), 0));
  }

  private static Long bytes(Object lsn) {
    return Fields.lsn(lsn).map(Lsn::bytes).orElse(null);
  }

  private static FailoverRequest switchover(Map<String, Object> json) {
    return new FailoverRequest(
        name(json.get("from")),
        name(json.get("to")),
        Optional.ofNullable(json.get("at")).map(String::valueOf),
        Fields.site(json.get("site")));
  }

  private static Optional<NodeName> name(Object field) {
    return Fields.name(Fields.text(field));
  }
}
