package io.matriarch.server.store;

import io.matriarch.agent.config.HostPort;
import io.matriarch.core.settings.Section;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * One server's view of the store. It may be old unless the server serves.
 *
 * @param number of the server that tells
 * @param serves it belongs to a majority's leader, and has caught up
 * @param leads it is that leader
 * @param version of ZooKeeper's list of voters
 * @param agents the names of the members whose agents have a session
 */
public record StoreStatus(
    long number,
    boolean serves,
    boolean leads,
    Membership membership,
    Set<Long> voters,
    long version,
    List<String> agents) {
  private static final Duration ANSWER = Duration.ofSeconds(5);

  /** Asks a server, and blocks for five seconds at most. Empty if it does not answer. */
  public static Optional<StoreStatus> of(HostPort server, Keys keys) {
    try {
      return Optional.of(decode(AdminPort.ask(server, keys, Map.of("request", "status"), ANSWER)));
    } catch (IOException | Refusal silent) {
      return Optional.empty();
    }
  }

  /** Asks these nodes at once. The result lacks those that do not answer under their number. */
  public static Map<Long, StoreStatus> ofAll(List<Membership.Node> nodes, Keys keys) {
    List<CompletableFuture<Optional<StoreStatus>>> asked =
        nodes.stream()
            .map(
                node ->
                    CompletableFuture.supplyAsync(
                        () ->
                            of(node.listen(), keys)
                                .filter(status -> status.number == node.number()),
                        AdminPort::inBackground))
            .toList();
    return asked.stream()
        .flatMap(answer -> answer.join().stream())
        .collect(Collectors.toMap(StoreStatus::number, status -> status));
  }

  public static StoreStatus decode(Section json) {
    return new StoreStatus(
        json.integer("number", "").orElseThrow(),
        json.flag("serves").orElseThrow(),
        json.flag("leads").orElseThrow(),
        Membership.decode(json.text("membership").orElseThrow()),
        json.lines("voters").stream().map(Long::valueOf).collect(Collectors.toSet()),
        Long.parseLong(json.text("version").orElseThrow(), 16),
        json.lines("agents"));
  }

  Map<String, Object> encode() {
    return Map.of(
        "number",
        number,
        "serves",
        serves,
        "leads",
        leads,
        "membership",
        membership.encode(),
        "voters",
        voters.stream().map(String::valueOf).toList(),
        "version",
        Long.toHexString(version),
        "agents",
        agents);
  }

  /** The server serves, and no removed node has a vote any more. */
  boolean isSettled() {
    return serves && membership.numbered(voters).size() == voters.size();
  }
}
