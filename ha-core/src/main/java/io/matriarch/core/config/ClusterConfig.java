package io.matriarch.core.config;

import io.matriarch.core.internal.shared.config.Values;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The dynamic configuration as this node uses it.
 *
 * @param text the document as it was read, so that keys this version does not know survive
 * @param mixed a member of another kind takes part, whose limits of timeouts count
 * @param timing timeouts, already adjusted to fit each other
 * @param failover when a replica may take over
 * @param paused an operator took over: nothing is promoted, demoted or stopped automatically
 * @param failsafeMode the leader may stay one without store if all members agree
 * @param synchronous when a commit waits for replicas
 * @param majority the state of the majority rule; empty unless that rule and a synchronous mode are
 *     enabled
 * @param standbyCluster the cluster that this one follows as a whole
 * @param unbuiltModes keys of modes that are switched on and that this version does not implement;
 *     while there are any, this node must neither race nor promote
 * @param problems values that were not taken as they stand
 */
public record ClusterConfig(
    String text,
    boolean mixed,
    Timing timing,
    FailoverPolicy failover,
    boolean paused,
    boolean failsafeMode,
    SynchronousReplication synchronous,
    Optional<Majority> majority,
    Optional<StandbyCluster> standbyCluster,
    List<String> unbuiltModes,
    List<ConfigProblem> problems) {

  /** What holds while no document was ever seen. */
  public static final ClusterConfig DEFAULT =
      new ClusterConfig(
          "{}",
          false,
          Timing.DEFAULT,
          FailoverPolicy.DEFAULT,
          false,
          false,
          SynchronousReplication.OFF,
          Optional.empty(),
          Optional.empty(),
          List.of(),
          List.of());

  /** Characters; every member holds it several times over. */
  private static final int LONGEST = 256 << 10;

  /** Keeps copies. */
  public ClusterConfig {
    unbuiltModes = List.copyOf(unbuiltModes);
    problems = List.copyOf(problems);
  }

  /**
   * Reads a document as members of this kind alone do. Never fails: a value that cannot be used
   * becomes its default and a problem, as does a whole document that is not {@linkplain #isUsable
   * usable}.
   *
   * @param json the document
   * @return what this node makes of it
   */
  public static ClusterConfig parse(String json) {
    return parse(json, false);
  }

  /**
   * The same where members of another kind may take part.
   *
   * @param json the document
   * @param mixed one of them does
   * @return what this node makes of it
   */
  public static ClusterConfig parse(String json, boolean mixed) {
    return ClusterConfigReader.read(json, mixed);
  }

  /**
   * {@return how many replicas must confirm a commit, however many are down} This is 0 outside
   * strict mode. In strict mode it is 1, or more if the majority rule requires more.
   */
  public int fewestConfirmations() {
    int byRule = Math.min(synchronous.standbys(), majority.orElse(Majority.NONE).confirmations());
    return synchronous.strict() ? Math.max(1, byRule) : 0;
  }

  /** {@return {@code primary_stop_timeout}; empty if that is 0 or not set} */
  public Optional<Duration> primaryStopTimeout() {
    Map<String, Object> document = Json.object(text).orElse(Map.of());
    return Stream.of("primary_stop_timeout", "master_stop_timeout")
        .flatMap(key -> Values.integer(document.get(key), "s").stream().boxed())
        .findFirst()
        .filter(seconds -> seconds > 0)
        .map(seconds -> Duration.ofSeconds(Math.min(seconds, Integer.MAX_VALUE)));
  }

  /** {@return the permanent replication slots by name, each as the document describes it} */
  public Map<String, Object> permanentSlots() {
    // Asked at every renewal, and most documents have none.
    Map<String, Object> document =
        text.contains("slots\"") ? Json.object(text).orElse(Map.of()) : Map.of();
    return Stream.of("permanent_replication_slots", "permanent_slots", "slots")
        .map(key -> Json.asObject(document.get(key)).orElse(Map.of()))
        .filter(slots -> !slots.isEmpty())
        .findFirst()
        .orElse(Map.of());
  }

  /**
   * {@return one line for each reason not to write this document} It switches a mode on that is not
   * built yet, or has become too long for its members.
   *
   * @param before the document that it replaces
   */
  public List<String> refusals(ClusterConfig before) {
    boolean tooLong = text.length() > LONGEST && text.length() > before.text.length();
    return Stream.concat(
            unbuiltModes.stream()
                .filter(mode -> !before.unbuiltModes.contains(mode))
                .map(mode -> mode + ": is not supported yet; leave it out"),
            Stream.of("the configuration would be longer than 256 KiB; shorten it")
                .filter(line -> tooLong))
        .toList();
  }

  /**
   * {@return whether the text is a JSON object} Whoever reads another one keeps the last good
   * document.
   *
   * @param json the document
   */
  public static boolean isUsable(String json) {
    return Json.object(json).isPresent();
  }
}
