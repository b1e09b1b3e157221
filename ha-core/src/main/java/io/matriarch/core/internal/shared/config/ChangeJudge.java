package io.matriarch.core.internal.shared.config;

import io.matriarch.core.config.ChangeReview;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.ConfigChange;
import io.matriarch.core.config.ConfigProblem;
import io.matriarch.core.config.Majority;
import io.matriarch.core.model.MemberReview;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Decides whether a change of the dynamic configuration may be stored. Nodes and {@code
 * ClusterClient} both use this class, so that they apply the same rules. The caller does all I/O:
 * it reads the configuration, asks the members, and writes the result.
 *
 * <p>Instances are immutable, and no method blocks.
 *
 * @param streaming the replicas that are currently streaming, with their tags
 * @param limits returns additional reasons to refuse a change that only the caller can determine,
 *     such as the limits of a node's resource. The function receives the change without the values
 *     that are already refused
 */
public record ChangeJudge(
    Map<NodeName, Tags> streaming, Function<ConfigChange, List<String>> limits) {
  /**
   * The maximum number of attempts that a caller makes to store a change when concurrent changes
   * cause conflicts.
   */
  public static final int ATTEMPTS = 5;

  /** Creates an instance with an immutable copy of the replicas. */
  public ChangeJudge {
    streaming = Map.copyOf(streaming);
  }

  /** The action that the caller must take next. */
  public sealed interface Decision {}

  /**
   * The caller must ask all members to review the change, and then call {@link ChangeJudge#decide}
   * again with their reviews.
   *
   * @param question the change that the members must review
   */
  public record Ask(ConfigChange question) implements Decision {}

  /**
   * The caller must not store the change.
   *
   * @param review the result of the checks, which has at least one refusal
   */
  public record Refuse(ChangeReview review) implements Decision {}

  /**
   * The caller must store the document, provided that the stored configuration has not changed
   * since it was read.
   *
   * @param document the new configuration, as JSON text
   * @param notes one line for each warning
   */
  public record Store(String document, List<String> notes) implements Decision {}

  /**
   * {@return the action that the caller must take next} The members are asked at most once, because
   * each additional wait makes a conflict with another change more likely. For a forced change, the
   * members are not asked.
   *
   * @param change the change, based on the most recently read configuration
   * @param reviews the members' reviews; empty if the members have not been asked yet
   */
  public Decision decide(ConfigChange change, Optional<SortedMap<NodeName, MemberReview>> reviews) {
    if (reviews.isEmpty() && !change.isForced()) {
      ConfigChange question = question(change);
      if (ChangeReview.isNeeded(question)) {
        return new Ask(question);
      }
    }
    ChangeReview review = review(change, reviews.orElseGet(TreeMap::new));
    return review.refusals().isEmpty()
        ? new Store(change.result().text(), review.notes())
        : new Refuse(review);
  }

  /**
   * {@return the part of a change that the members must review} Values that are already refused are
   * removed, so that no error is reported twice and no refused password is sent to the members.
   *
   * @param change the proposed change
   */
  public static ConfigChange question(ConfigChange change) {
    return change.without(change.refused());
  }

  /**
   * {@return all refusals and warnings for a change}
   *
   * @param change the proposed change
   * @param reviews the members' reviews of the change's {@link #question}
   */
  public ChangeReview review(ConfigChange change, SortedMap<NodeName, MemberReview> reviews) {
    List<ConfigProblem> refused = change.refused();
    ConfigChange rest = change.without(refused);
    List<String> own = new ArrayList<>(refused.stream().map(ConfigProblem::refusal).toList());
    own.addAll(limits.apply(rest));
    return new ChangeReview(own, reviews, warnings(rest));
  }

  /**
   * {@return one warning for each way in which a valid change could harm the whole cluster}
   *
   * @param change the proposed change
   */
  public List<String> warnings(ConfigChange change) {
    ClusterConfig before = change.stored();
    ClusterConfig after = change.result();
    List<String> lines = new ArrayList<>();
    if (before.standbyCluster().isEmpty() && after.standbyCluster().isPresent()) {
      lines.add(
          "standby_cluster: ends all writes, since the primary is demoted to a standby leader; promote-cluster undoes that");
    }
    if (before.standbyCluster().isPresent() && after.standbyCluster().isEmpty()) {
      lines.add(
          "standby_cluster: without it the standby leader is promoted; stop or demote the other cluster first, or both take writes");
    }
    long confirmers = streaming.values().stream().filter(this::mayConfirm).count();
    if (standbysNeeded(after) > Math.max(confirmers, standbysNeeded(before))) {
      lines.add(
          "synchronous_mode_strict: ends all writes, since too few replicas stream that may be synchronous standbys; start one first");
    }
    Majority counted = before.majority().orElse(Majority.NONE);
    for (String name : after.majority().orElse(Majority.NONE).removed()) {
      if (!counted.members().contains(name) && !counted.removed().contains(name)) {
        lines.add("majority.members: no database named %s counts; check the name".formatted(name));
      }
    }
    lines.addAll(LocalKeys.warnings(change.before(), change.after()));
    return List.copyOf(lines);
  }

  private static int standbysNeeded(ClusterConfig config) {
    return config.standbyCluster().isEmpty() ? config.fewestConfirmations() : 0;
  }

  private boolean mayConfirm(Tags replica) {
    return !replica.nosync() && replica.replicatefrom().filter(streaming::containsKey).isEmpty();
  }
}
