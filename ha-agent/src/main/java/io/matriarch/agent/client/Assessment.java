package io.matriarch.agent.client;

import io.matriarch.core.config.Json;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * The report of {@code matriarchctl check}: whether the cluster would survive the loss of its
 * primary now. An empty value is not known. Texts are for people, and may change. Immutable; no
 * method blocks.
 *
 * @param cluster the scope
 * @param node the member that made the check
 * @param status that of the worst finding
 * @param verdict the result in one sentence
 * @param leader the holder of the leader lock
 * @param survives whether a member would take over and acknowledge commits
 * @param candidates the members that could, the likeliest first
 * @param losesCommits whether the new primary may lack acknowledged commits
 * @param lagBytes the WAL that the likeliest candidate lacks
 * @param replicas every member but the leader
 * @param losses the rehearsed loss of each site, or one entry for any members if there are no two
 *     sites; empty unless the loss of the leader alone is survived
 * @param findings the worst first
 * @param notChecked what was not tried, so that {@link Status#OK} says nothing of it
 */
public record Assessment(
    String cluster,
    String node,
    Status status,
    String verdict,
    Optional<String> leader,
    Optional<Boolean> survives,
    List<String> candidates,
    Optional<Boolean> losesCommits,
    OptionalLong lagBytes,
    List<Replica> replicas,
    List<Loss> losses,
    List<Finding> findings,
    List<String> notChecked) {

  /** The states of a monitoring plugin, the worst first. */
  public enum Status {
    /** The cluster takes no writes, or may not after a failover. */
    CRITICAL(2),
    /** Something needs mending. */
    WARNING(1),
    /** Something could not be found out. */
    UNKNOWN(3),
    /** Nothing was found. */
    OK(0);

    private final int code;

    Status(int code) {
      this.code = code;
    }

    /** {@return the plugin's exit code} */
    public int code() {
      return code;
    }
  }

  /**
   * One risk, or one thing that could not be found out.
   *
   * @param id the kind of finding, for scripts and alerts
   * @param status how bad it is
   * @param members whom it concerns; empty if it concerns the cluster
   * @param text what is wrong
   * @param remedy what to do about it
   */
  public record Finding(
      String id, Status status, List<String> members, String text, String remedy) {
    /** Keeps a copy. */
    public Finding {
      members = List.copyOf(members);
    }
  }

  /**
   * Whether one member could take over.
   *
   * @param name the member
   * @param canTakeOver empty if that is not known
   * @param reason why not, in words that follow the name; empty if it can
   */
  public record Replica(String name, Optional<Boolean> canTakeOver, Optional<String> reason) {}

  /**
   * What the loss of several members at once would lead to.
   *
   * @param site whose members are lost; empty if they may be any
   * @param members how many are lost; without a site, the most that may be
   * @param survives whether writes go on without an operator. A store of which that is not known is
   *     taken to keep its majority
   * @param losesCommits whether acknowledged commits may be lost
   * @param storeKeepsMajority known only where the store's servers run on the members' machines
   * @param text the result in words
   */
  public record Loss(
      Optional<String> site,
      int members,
      Optional<Boolean> survives,
      Optional<Boolean> losesCommits,
      Optional<Boolean> storeKeepsMajority,
      String text) {}

  /** Keeps copies. */
  public Assessment {
    candidates = List.copyOf(candidates);
    replicas = List.copyOf(replicas);
    losses = List.copyOf(losses);
    findings = List.copyOf(findings);
    notChecked = List.copyOf(notChecked);
  }

  /** {@return whether the store did not answer the node, so that another member may know more} */
  public boolean madeWithoutStore() {
    return findings.stream().anyMatch(finding -> finding.id().equals("store-away"));
  }

  /**
   * {@return this report, with one more thing that was not tried}
   *
   * @param what in words that follow "Not checked:"
   */
  public Assessment withNotChecked(String what) {
    return new Assessment(
        cluster,
        node,
        status,
        verdict,
        leader,
        survives,
        candidates,
        losesCommits,
        lagBytes,
        replicas,
        losses,
        findings,
        Stream.concat(notChecked.stream(), Stream.of(what)).toList());
  }

  /**
   * Reads an answer to {@code GET /ha/check}. Unknown fields are passed over. Never fails.
   *
   * @param json the answer
   * @return empty if it is no report, as Patroni's answer is
   */
  public static Optional<Assessment> decode(Map<String, Object> json) {
    return statusOf(json)
        .map(
            status ->
                new Assessment(
                    text(json, "cluster"),
                    text(json, "node"),
                    status,
                    text(json, "verdict"),
                    field(json, "leader", String.class),
                    field(json, "survives", Boolean.class),
                    texts(json, "candidates"),
                    field(json, "loses_commits", Boolean.class),
                    field(json, "lag_bytes", Number.class).stream()
                        .mapToLong(Number::longValue)
                        .findAny(),
                    objects(json, "members").map(Assessment::replica).toList(),
                    objects(json, "losses").map(Assessment::loss).toList(),
                    objects(json, "findings").map(Assessment::finding).toList(),
                    texts(json, "not_checked")));
  }

  /** {@return a new map with the fields of {@code GET /ha/check}; null stands for not known} */
  public Map<String, Object> document() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("cluster", cluster);
    json.put("node", node);
    json.put("status", status.name());
    json.put("verdict", verdict);
    json.put("leader", leader.orElse(null));
    json.put("survives", survives.orElse(null));
    json.put("candidates", candidates);
    json.put("loses_commits", losesCommits.orElse(null));
    json.put("lag_bytes", lagBytes.isPresent() ? lagBytes.getAsLong() : null);
    json.put("members", replicas.stream().map(Assessment::fields).toList());
    json.put("losses", losses.stream().map(Assessment::fields).toList());
    json.put("findings", findings.stream().map(Assessment::fields).toList());
    json.put("not_checked", notChecked);
    return json;
  }

  private static Map<String, Object> fields(Replica replica) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("name", replica.name());
    json.put("can_take_over", replica.canTakeOver().orElse(null));
    json.put("reason", replica.reason().orElse(null));
    return json;
  }

  private static Map<String, Object> fields(Finding finding) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", finding.id());
    json.put("status", finding.status().name());
    json.put("members", finding.members());
    json.put("text", finding.text());
    json.put("remedy", finding.remedy());
    return json;
  }

  private static Map<String, Object> fields(Loss loss) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("site", loss.site().orElse(null));
    json.put("members", loss.members());
    json.put("survives", loss.survives().orElse(null));
    json.put("loses_commits", loss.losesCommits().orElse(null));
    json.put("store_keeps_majority", loss.storeKeepsMajority().orElse(null));
    json.put("text", loss.text());
    return json;
  }

  private static Loss loss(Map<String, Object> json) {
    return new Loss(
        field(json, "site", String.class),
        field(json, "members", Number.class).orElse(0).intValue(),
        field(json, "survives", Boolean.class),
        field(json, "loses_commits", Boolean.class),
        field(json, "store_keeps_majority", Boolean.class),
        text(json, "text"));
  }

  private static Replica replica(Map<String, Object> json) {
    return new Replica(
        text(json, "name"),
        field(json, "can_take_over", Boolean.class),
        field(json, "reason", String.class));
  }

  private static Finding finding(Map<String, Object> json) {
    return new Finding(
        text(json, "id"),
        statusOf(json).orElse(Status.UNKNOWN),
        texts(json, "members"),
        text(json, "text"),
        text(json, "remedy"));
  }

  private static Optional<Status> statusOf(Map<String, Object> json) {
    return Stream.of(Status.values())
        .filter(one -> one.name().equals(json.get("status")))
        .findAny();
  }

  private static <T> Optional<T> field(Map<String, Object> json, String name, Class<T> type) {
    return Optional.ofNullable(json.get(name)).filter(type::isInstance).map(type::cast);
  }

  private static String text(Map<String, Object> json, String name) {
    return field(json, name, String.class).orElse("");
  }

  private static List<String> texts(Map<String, Object> json, String name) {
    return Json.asArray(json.get(name)).orElse(List.of()).stream().map(String::valueOf).toList();
  }

  private static Stream<Map<String, Object>> objects(Map<String, Object> json, String name) {
    return Json.asArray(json.get(name)).orElse(List.of()).stream()
        .flatMap(entry -> Json.asObject(entry).stream());
  }
}
