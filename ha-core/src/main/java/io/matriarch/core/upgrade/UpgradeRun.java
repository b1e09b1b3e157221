package io.matriarch.core.upgrade;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.ConfigChange;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.resource.ResourceReport;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * One major upgrade, as the dynamic configuration holds it. Every change is a compare-and-set, so
 * committing and giving up exclude each other. It stays after its end, for members that return
 * late.
 *
 * @param id higher than that of any earlier run
 * @param from the old major version
 * @param leader the member that converts the data
 * @param spare the replica that keeps the old version
 * @param replicas those that are to be upgraded in place
 * @param allowNoReplica the run is committed even if none of them is
 * @param patience how long the converted leader waits for them and for the spare
 * @param newSystemId an empty text before {@link Phase#LINKING}
 * @param end where the old primary stopped
 * @param opening where the new version's WAL begins
 * @param ready the replicas that have a new copy, and the spare once it has stopped at the end
 * @param failed why the others have not; they are cloned afterwards
 * @param synchronous whom the first commits on the new version wait for
 * @param voided the version of {@code initialize} that a return has to replace, because an
 *     unanswered write may still expect it. The spare notes it before it rewrites anything
 * @param message why the run was abandoned
 * @param analyzed the work after the start is over
 * @param notes what that work has left to the operator
 * @param restore present if the run restores a backup instead
 * @param earlier the {@link #branches} of the run that this one has replaced
 */
@RecordBuilder
public record UpgradeRun(
    long id,
    Phase phase,
    int from,
    int to,
    NodeName leader,
    Optional<NodeName> spare,
    List<NodeName> replicas,
    boolean allowNoReplica,
    Duration patience,
    String oldSystemId,
    String newSystemId,
    Position end,
    Lsn opening,
    List<NodeName> ready,
    SortedMap<NodeName, String> failed,
    List<NodeName> synchronous,
    String voided,
    String message,
    boolean analyzed,
    List<String> notes,
    Optional<Restore> restore,
    List<String> earlier)
    implements UpgradeRunBuilder.With {

  public static final String KEY = ConfigChange.UPGRADE_KEY;

  private static final int LONGEST_REASON = 1000;

  /** A run only ever moves to a later phase. */
  public enum Phase {
    /** The leader stops, and keeps the lock. */
    STOPPING,
    /** The leader converts its data. The replicas stop at its last checkpoint. */
    CONVERTING,
    /** The replicas make their new copies. */
    LINKING,
    /** The new version counts. An upgraded member with the lock rewrites the store's documents. */
    COMMITTED,
    /** The cluster runs on the new version, and the spare keeps the old one. */
    OPEN,
    /** All stop. The spare takes the lock, and rewrites the store's documents. */
    RETURNING,
    RETURNED,
    FINISHED,
    ABANDONED;

    public boolean isBeforeCommit() {
      return compareTo(COMMITTED) < 0;
    }

    public boolean hasEnded() {
      return compareTo(RETURNED) >= 0;
    }

    /** No server is started, and nobody is elected. */
    public boolean standsStill() {
      return this != OPEN && !hasEnded();
    }

    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public UpgradeRun {
    replicas = List.copyOf(replicas);
    ready = List.copyOf(ready);
    failed = Collections.unmodifiableSortedMap(new TreeMap<>(failed));
    synchronous = List.copyOf(synchronous);
    notes = List.copyOf(notes);
    earlier = List.copyOf(earlier);
  }

  /** A run in its first phase, with no member but the leader. */
  public static UpgradeRun begun(long id, int from, int to, NodeName leader, String systemId) {
    return new UpgradeRun(
        id,
        Phase.STOPPING,
        from,
        to,
        leader,
        Optional.empty(),
        List.of(),
        false,
        Duration.ZERO,
        systemId,
        "",
        new Position(0, 0),
        new Lsn(0),
        List.of(),
        new TreeMap<>(),
        List.of(),
        "",
        "",
        false,
        List.of(),
        Optional.empty(),
        List.of());
  }

  /** This run in the place of the stored one, whose restores still bar members that were away. */
  public UpgradeRun after(ClusterView view) {
    return withEarlier(of(view).map(UpgradeRun::branches).orElse(List.of()));
  }

  /**
   * The restored timelines that the cluster's history has, each after a plus, and those that were
   * taken back, each after a minus. A new version begins without any.
   */
  List<String> branches() {
    Stream<String> own = restore.map(Restore::branch).filter(it -> !it.isEmpty()).stream();
    return isNewInForce()
        ? own.map(it -> "+" + it).toList()
        : Stream.concat(earlier.stream(), own.map(it -> "-" + it)).toList();
  }

  /** The copy is known to be on the wrong side of a restore, so it must not lead. */
  public boolean excludes(ResourceReport report) {
    return report.systemId().orElse(oldSystemId).equals(oldSystemId)
        && branches().stream().anyMatch(branch -> Restore.excludes(branch, report));
  }

  /** The stored run, if it {@linkplain #fits fits} the cluster. */
  public static Optional<UpgradeRun> of(ClusterView view) {
    return stored(view).filter(run -> run.fits(view));
  }

  /** The stored run, also one from a configuration that was restored or copied. */
  public static Optional<UpgradeRun> stored(ClusterView view) {
    return view.config()
        .map(Versioned::value)
        .filter(text -> text.contains(KEY))
        .flatMap(Json::object)
        .flatMap(UpgradeRun::in);
  }

  public static Optional<UpgradeRun> in(Map<String, Object> config) {
    return Json.asObject(config.get(KEY)).flatMap(UpgradeRun::decode);
  }

  /** The cluster has the system identifier that this phase implies. */
  public boolean fits(ClusterView view) {
    String cluster = view.initialize().map(Versioned::value).orElse("");
    return phase == Phase.COMMITTED || phase == Phase.RETURNING
        ? knows(cluster)
        : cluster.equals(systemIdInForce());
  }

  /** This is the cluster's system identifier before or after the upgrade. */
  public boolean knows(String systemId) {
    return !systemId.isEmpty() && (systemId.equals(oldSystemId) || systemId.equals(newSystemId));
  }

  public boolean isNewInForce() {
    return phase == Phase.COMMITTED || phase == Phase.OPEN || phase == Phase.FINISHED;
  }

  /** The member that was the primary when the run began. */
  public NodeName primary() {
    return spare.filter(any -> restore.isPresent()).orElse(leader);
  }

  /** The restored copy has paused, and waits for the operator. */
  public boolean isAtTarget() {
    return restore.isPresent() && phase == Phase.CONVERTING && ready.contains(leader);
  }

  /** The command of {@code matriarchctl} that steers this run. */
  public String command() {
    return restore.isPresent() ? "restore" : "upgrade";
  }

  public int versionInForce() {
    return isNewInForce() ? to : from;
  }

  public String systemIdInForce() {
    return isNewInForce() ? newSystemId : oldSystemId;
  }

  /** The member's data is the way back. */
  public boolean keepsSpare(NodeName member) {
    return !phase.hasEnded() && spare.equals(Optional.of(member));
  }

  /** The member has made a new copy in time. */
  public boolean hasConverted(NodeName member) {
    return member.equals(leader) || (replicas.contains(member) && ready.contains(member));
  }

  /** The replicas and the spare that have reported neither success nor failure. */
  public List<NodeName> awaited() {
    return Stream.concat(replicas.stream(), spare.stream())
        .filter(name -> !ready.contains(name) && !failed.containsKey(name))
        .toList();
  }

  /** The first commits on the new version must have a synchronous standby. */
  public boolean needsStandby(ClusterConfig config) {
    return config.synchronous().mode() != SynchronousReplication.Mode.OFF
        && (!replicas.isEmpty() || config.synchronous().strict());
  }

  public boolean isEarlierThan(UpgradeRun other) {
    return id < other.id || (id == other.id && phase.compareTo(other.phase) < 0);
  }

  public UpgradeRun readyOn(NodeName member) {
    return withReady(Stream.concat(ready.stream(), Stream.of(member)).sorted().toList());
  }

  public UpgradeRun failedOn(NodeName member, String why) {
    SortedMap<NodeName, String> all = new TreeMap<>(failed);
    all.put(member, shortened(why));
    return withFailed(all);
  }

  public UpgradeRun abandoned(String why) {
    return withPhase(Phase.ABANDONED).withMessage(shortened(why));
  }

  private static String shortened(String reason) {
    return reason.substring(0, Math.min(reason.length(), LONGEST_REASON));
  }

  /** One sentence for people. */
  public String summary() {
    if (restore.isPresent()) {
      return restore.get().summary(this);
    }
    String kept = spare.map(NodeName::value).orElse("");
    return (to == 0 ? "The upgrade " : "The upgrade from %s to %s ".formatted(from, to))
        + switch (phase) {
          case STOPPING -> "stops " + leader + ".";
          case CONVERTING -> "converts the data of " + leader + ".";
          case LINKING -> "converts the data of the replicas.";
          case COMMITTED -> "is committed, and the servers are about to start.";
          case OPEN ->
              spare.isEmpty() || !analyzed
                  ? "starts the servers, and makes statistics."
                  : "is in force, and keeps %s stopped on %s as the way back, until matriarchctl upgrade --finish."
                      .formatted(kept, from);
          case RETURNING -> "is being taken back, and waits for " + kept + " to lead.";
          case RETURNED -> "was taken back.";
          case FINISHED -> "is finished.";
          case ABANDONED -> "was abandoned: " + message;
        };
  }

  /** The text of this configuration with this run in it. */
  public String into(String config) {
    Map<String, Object> document = new LinkedHashMap<>(Json.object(config).orElseThrow());
    document.put(KEY, encode());
    return Json.compact(document);
  }

  /** Empty fields are left out. */
  public Map<String, Object> encode() {
    Map<String, Object> reasons = new TreeMap<>();
    failed.forEach((name, why) -> reasons.put(name.value(), why));
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", id);
    json.put("phase", phase.word());
    json.put("from", from);
    json.put("to", to);
    json.put("leader", leader.value());
    json.put("spare", spare.map(NodeName::value).orElse(""));
    json.put("replicas", replicas.stream().map(NodeName::value).toList());
    if (allowNoReplica) {
      json.put("allow_no_replica", true);
    }
    json.put("patience_seconds", patience.toSeconds());
    json.put("old_system_id", oldSystemId);
    json.put("new_system_id", newSystemId);
    json.put("end_timeline", end.epoch());
    json.put("end_lsn", new Lsn(end.offset()).toString());
    json.put("opening_lsn", opening.toString());
    json.put("ready", ready.stream().map(NodeName::value).toList());
    json.put("failed", reasons);
    json.put("synchronous", synchronous.stream().map(NodeName::value).toList());
    json.put("voided", voided);
    json.put("message", message);
    json.put("analyzed", analyzed);
    json.put("notes", notes);
    restore.ifPresent(it -> json.put("restore", it.encode()));
    json.put("earlier", earlier);
    json.values().removeAll(List.of("", List.of(), Map.of()));
    return json;
  }

  /** Empty if it cannot be read. */
  public static Optional<UpgradeRun> decode(Map<String, Object> json) {
    try {
      SortedMap<NodeName, String> failed = new TreeMap<>();
      Json.asObject(json.get("failed"))
          .orElse(Map.of())
          .forEach((name, why) -> failed.put(NodeName.of(name), text(why)));
      return Optional.of(
              new UpgradeRun(
                  Long.parseLong(text(json.get("id"))),
                  Phase.valueOf(text(json.get("phase")).toUpperCase(Locale.ROOT)),
                  Integer.parseInt(text(json.get("from"))),
                  Integer.parseInt(text(json.get("to"))),
                  NodeName.of(text(json.get("leader"))),
                  Optional.ofNullable(json.get("spare")).map(name -> NodeName.of(text(name))),
                  names(json.get("replicas")),
                  Boolean.TRUE.equals(json.get("allow_no_replica")),
                  Duration.ofSeconds(Integer.parseInt(text(json.get("patience_seconds")))),
                  text(json.get("old_system_id")),
                  text(json.get("new_system_id")),
                  new Position(
                      Long.parseLong(text(json.get("end_timeline"))),
                      Lsn.parse(text(json.get("end_lsn"))).bytes()),
                  Lsn.parse(text(json.get("opening_lsn"))),
                  names(json.get("ready")),
                  failed,
                  names(json.get("synchronous")),
                  text(json.get("voided")),
                  text(json.get("message")),
                  Boolean.TRUE.equals(json.get("analyzed")),
                  texts(json.get("notes")),
                  Json.asObject(json.get("restore")).map(Restore::decode),
                  texts(json.get("earlier")).stream()
                      .filter(branch -> branch.matches("[+-]\\d{1,18}/\\d{1,18}"))
                      .toList()))
          .filter(run -> !run.systemIdInForce().isEmpty());
    } catch (IllegalArgumentException unreadable) {
      return Optional.empty();
    }
  }

  private static String text(Object field) {
    return field == null ? "" : field.toString();
  }

  private static List<String> texts(Object field) {
    return Json.asArray(field).orElse(List.of()).stream().map(UpgradeRun::text).toList();
  }

  private static List<NodeName> names(Object field) {
    return texts(field).stream().map(NodeName::of).toList();
  }
}
