package io.matriarch.dcs.consul;

import io.matriarch.core.config.Json;
import io.matriarch.core.model.Call;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreUnavailableException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Consul's keys, transactions and sessions. Keys are named as in {@code KeyLayout}. Thread safe.
 */
final class ConsulKeys {
  private static final Pattern SHORTEST_TTL = Pattern.compile("Invalid Session TTL.*\\[(\\w+)=");

  /** Consul shortens a longer one without saying so. */
  private static final Duration LONGEST_LOCK_DELAY = Duration.ofSeconds(60);

  /** A key; its session is empty if it has none. */
  record Entry(String key, String text, long createIndex, long modifyIndex, String session) {}

  /**
   * A session. Consul ends it twice its TTL after the last renewal, and at once if a check fails,
   * its node leaves the catalog or somebody destroys it.
   *
   * @param lockDelay how long nobody can lock the keys that it held when it ended
   */
  record Session(String id, Duration lockDelay) {}

  private final ConsulClient client;
  private final String sessionName;
  private final List<String> checks;

  ConsulKeys(ConsulClient client, String sessionName, List<String> checks) {
    this.client = client;
    this.sessionName = sessionName;
    this.checks = checks;
  }

  /** The path of all keys that begin so. */
  static String below(String prefix) {
    return "/v1/kv" + ConsulClient.escaped(prefix) + "?recurse";
  }

  static Map<String, Entry> entries(ConsulClient.Answer answer) throws StoreException {
    Map<String, Entry> entries = new TreeMap<>();
    // Another web server says 404, too, but has no index; its answer is not an empty cluster.
    Optional<List<Object>> found = answer.ok() ? Json.array(answer.body()) : Optional.of(List.of());
    if (found.isEmpty() || answer.index() == 0) {
      throw new StoreUnavailableException("the answer is not Consul's; check consul.host", null);
    }
    found.get().stream().map(ConsulKeys::entry).forEach(entry -> entries.put(entry.key(), entry));
    return entries;
  }

  private static Entry entry(Object json) {
    Map<String, Object> fields = Json.asObject(json).orElseThrow();
    return new Entry(
        "/" + fields.get("Key"),
        new String(
            Base64.getDecoder().decode(Objects.toString(fields.get("Value"), "")),
            StandardCharsets.UTF_8),
        ((Number) fields.get("CreateIndex")).longValue(),
        ((Number) fields.get("ModifyIndex")).longValue(),
        Objects.toString(fields.get("Session"), ""));
  }

  /** Reads with the consent of the quorum. */
  Optional<Entry> get(String key, Call call) throws StoreException {
    return Optional.ofNullable(
        entries(client.get("/v1/kv" + ConsulClient.escaped(key) + "?consistent", call)).get(key));
  }

  /**
   * Applies all operations or none; returns the keys that they touched, with texts if they read
   * them.
   */
  Optional<List<Entry>> apply(List<Map<String, Object>> operations, Call call)
      throws StoreException {
    ConsulClient.Answer answer =
        client.put(
            "/v1/txn?consistent",
            operations.stream().map(each -> Map.of("KV", each)).toList(),
            call);
    return answer.ok()
        ? Optional.of(
            Json.asArray(Json.object(answer.body()).orElseThrow().get("Results"))
                .orElse(List.of())
                .stream()
                .map(result -> entry(Json.asObject(result).orElseThrow().get("KV")))
                .toList())
        : Optional.empty();
  }

  static Map<String, Object> operation(String verb, String key) {
    return operation(verb, key, Map.of());
  }

  private static Map<String, Object> operation(String verb, String key, Map<String, Object> more) {
    Map<String, Object> operation = new TreeMap<>(more);
    operation.putAll(Map.of("Verb", verb, "Key", key.substring(1)));
    return operation;
  }

  /** The flags are new each time: Consul makes no new version of a key that stays the same. */
  static Map<String, Object> set(String key, String text) {
    return operation(
        "set",
        key,
        Map.of("Value", base64(text), "Flags", ThreadLocalRandom.current().nextLong(1L << 53)));
  }

  static Map<String, Object> lock(String key, String text, Session session) {
    return operation("lock", key, Map.of("Value", base64(text), "Session", session.id()));
  }

  static Map<String, Object> isHeldBy(String key, Session session) {
    return operation("check-session", key, Map.of("Session", session.id()));
  }

  static Map<String, Object> hasIndex(String key, long modifyIndex) {
    return operation("check-index", key, Map.of("Index", modifyIndex));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  /** A session that is over within the call's ttl, or the shortest that the servers grant. */
  Session createMemberSession(Call call) throws StoreException {
    return createSession(call.ttl().dividedBy(2), granted -> Duration.ZERO, call);
  }

  /**
   * A session whose life and lock delay share the call's ttl. The delay is no shorter than the TTL
   * that the servers grant, so a ttl below their minimum does not mean more renewals.
   */
  Session createLeaderSession(Call call) throws StoreException {
    Duration delay = Collections.min(List.of(call.ttl().dividedBy(2), LONGEST_LOCK_DELAY));
    return createSession(
        call.ttl().minus(delay).dividedBy(2),
        granted ->
            granted.compareTo(delay) <= 0
                ? delay
                : Collections.min(List.of(granted, LONGEST_LOCK_DELAY)),
        call);
  }

  private Session createSession(Duration ttl, UnaryOperator<Duration> lockDelay, Call call)
      throws StoreException {
    try {
      return requestSession(ttl, lockDelay.apply(ttl), call);
    } catch (StoreException e) {
      Matcher shortest = SHORTEST_TTL.matcher(e.getMessage());
      if (!shortest.find()) {
        throw e;
      }
      Duration granted = Duration.parse("PT" + shortest.group(1));
      return requestSession(granted, lockDelay.apply(granted), call);
    }
  }

  private Session requestSession(Duration ttl, Duration lockDelay, Call call)
      throws StoreException {
    ConsulClient.Answer answer =
        client.put(
            "/v1/session/create",
            Map.of(
                "Name",
                sessionName,
                "TTL",
                ttl.toMillis() + "ms",
                "Behavior",
                "delete",
                "LockDelay",
                lockDelay.toMillis() + "ms",
                "Checks",
                checks),
            call);
    return new Session(
        String.valueOf(Json.object(answer.body()).orElseThrow().get("ID")), lockDelay);
  }

  /** False if the session is over. */
  boolean renew(Session session, Call call) throws StoreException {
    return client.put("/v1/session/renew/" + session.id(), Map.of(), call).ok();
  }

  void destroy(Session session, Call call) throws StoreException {
    client.put("/v1/session/destroy/" + session.id(), Map.of(), call);
  }
}
