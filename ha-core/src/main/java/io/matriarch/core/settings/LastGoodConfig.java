package io.matriarch.core.settings;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.ConfigProblem;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.shared.config.Values;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.LeaderRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Signals;
import io.matriarch.core.model.Tags;
import io.matriarch.core.wire.SyncCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Parses a dynamic configuration so that the last valid value of a key stays active if the stored
 * value is invalid. This class is thread safe, and performs no I/O.
 *
 * <p>A member that was offline may remember different values from the other members, and a new
 * member remembers none. Each member therefore publishes the replacement values that it uses, and
 * the leader's values take precedence on all members.
 */
public final class LastGoodConfig {
  /** The tag in which a member publishes the values that it uses instead of invalid ones. */
  public static final String KEPT = "kept_settings";

  private static final String MODE = "synchronous_mode";

  /** Without a leader, one member that keeps such a flag on switches it on for all. */
  private static final Set<String> SAFER_IF_ON =
      Set.of("synchronous_mode_strict", "failsafe_mode", "check_timeline");

  private LastGoodConfig() {}

  /**
   * Returns the configuration that a member should use. The text of the result contains the last
   * valid values, and its problems describe the invalid stored values.
   *
   * @param former the configuration text that the member has used until now
   */
  public static ClusterConfig of(String stored, ClusterView view, NodeName self, String former) {
    Optional<NodeName> leader = view.leader().map(LeaderRecord::holder);
    // A leader's own record may be older than its memory.
    boolean leads = leader.equals(Optional.of(self));
    return read(stored, view, List.of(leads ? "{}" : published(view), former));
  }

  /**
   * Returns the configuration with the values that the members actually use. The text and the
   * problems of the result are those of the stored document.
   */
  public static ClusterConfig seen(ClusterConfig stored, ClusterView view) {
    return unusable(stored).isEmpty()
        ? stored
        : with(
            read(stored.text(), view, List.of(published(view))), stored.text(), stored.problems());
  }

  /**
   * Returns the configuration with the values that the members actually use, for a caller that has
   * only the leader's tags.
   */
  public static ClusterConfig seen(ClusterConfig stored, Tags leader) {
    ClusterConfig used = read(stored.text(), stored.mixed(), List.of(Json.compact(kept(leader))));
    return with(used, stored.text(), stored.problems());
  }

  /** Returns the problems for the values that members cannot use. */
  public static List<ConfigProblem> unusable(ClusterConfig config) {
    return config.problems().stream()
        .filter(problem -> problem.kind() == ConfigProblem.Kind.UNUSABLE)
        .toList();
  }

  private static ClusterConfig read(String stored, ClusterView view, List<String> earlier) {
    ClusterConfig read = read(stored, view.isMixed(), earlier);
    if (read.synchronous().mode() != Mode.OFF
        || unusable(read).stream().noneMatch(problem -> problem.path().equals(MODE))) {
      return read;
    }
    // A leader removes the sync document when the mode ends, so the document outweighs any memory.
    return view.sync()
        .flatMap(document -> SyncCodec.decode(document.value()))
        .map(sync -> Json.compact(Map.of(MODE, sync.quorum() > 0 ? "quorum" : "on")))
        .map(mode -> Stream.concat(Stream.of(mode), earlier.stream()).toList())
        .map(safer -> read(stored, view.isMixed(), safer))
        .orElse(read);
  }

  private static ClusterConfig read(String stored, boolean mixed, List<String> earlier) {
    LastGoodValues<ConfigProblem> good =
        LastGoodValues.of(
            stored, earlier, text -> unusable(ClusterConfig.parse(text)), ConfigProblem::path);
    ClusterConfig used = ClusterConfig.parse(good.document(), mixed);
    List<ConfigProblem> problems = new ArrayList<>(used.problems());
    for (ConfigProblem each : good.problems()) {
      Object value = good.kept().get(each.path());
      if (value != null) {
        // A section may hold a password.
        String instead = value instanceof Map ? "the last good value" : value.toString();
        problems.add(
            new ConfigProblem(
                each.kind(), each.path(), each.value(), each.wrong(), instead, each.remedy()));
      }
    }
    return with(used, used.text(), problems);
  }

  private static String published(ClusterView view) {
    Map<String, Object> values = new TreeMap<>();
    if (view.leader().isPresent()) {
      view.member(view.leader().get().holder())
          .ifPresent(leader -> values.putAll(kept(leader.tags())));
    } else {
      view.members().values().stream()
          .flatMap(member -> kept(member.tags()).entrySet().stream())
          .filter(entry -> SAFER_IF_ON.contains(entry.getKey()))
          .filter(entry -> Values.bool(entry.getValue()).orElse(false))
          .forEach(entry -> values.put(entry.getKey(), entry.getValue()));
    }
    return Json.compact(values);
  }

  private static Map<String, Object> kept(Tags tags) {
    return Signals.of(tags).object(Signal.KEPT_SETTINGS);
  }

  private static ClusterConfig with(ClusterConfig used, String text, List<ConfigProblem> problems) {
    return new ClusterConfig(
        text,
        used.mixed(),
        used.timing(),
        used.failover(),
        used.paused(),
        used.failsafeMode(),
        used.synchronous(),
        used.majority(),
        used.standbyCluster(),
        used.unbuiltModes(),
        problems);
  }
}
