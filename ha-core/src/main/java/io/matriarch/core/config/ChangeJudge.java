package io.matriarch.core.config;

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
 * Decides what becomes of a change of the dynamic configuration. A node and a {@code ClusterClient}
 * both ask here, and keep only their ways to read, to ask the members and to write. Immutable;
 * nothing blocks.
 *
 * @param streaming the replicas that stream now, with their tags
 * @param limits the refusals that only the caller can know, such as those of a node's resource. It
 *     gets the change without the values that are refused already
 */
public record ChangeJudge(
    Map<NodeName, Tags> streaming, Function<ConfigChange, List<String>> limits) {
  /** How often a caller reads and decides, while others change the document before it can write. */
  public static final int ATTEMPTS = 5;

  /** Keeps a copy. */
  public ChangeJudge {
    streaming = Map.copyOf(streaming);
  }

  /** The caller's next step. */
  public sealed interface Decision {}

  /**
   * Ask all members, then decide again with their reviews.
   *
   * @param question the change that they are to judge
   */
  public record Ask(ConfigChange question) implements Decision {}

  /**
   * Store nothing.
   *
   * @param review has at least one refusal
   */
  public record Refuse(ChangeReview review) implements Decision {}

  /**
   * Store the document, if the stored one is still the one that was read.
   *
   * @param document JSON text
   * @param notes one line for each warning
   */
  public record Store(String document, List<String> notes) implements Decision {}

  /**
   * {@return the next step} The members are asked once, since each further wait would invite the
   * next conflict. A forced change waits for nobody.
   *
   * @param change made from the document that was read last
   * @param reviews the members' judgements; empty until they have been asked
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
   * {@return the part of a change that members judge} It lacks the values that are refused already,
   * so no fault is told twice, and no refused password is sent to anybody.
   *
   * @param change not stored yet
   */
  public static ConfigChange question(ConfigChange change) {
    return change.without(change.refused());
  }

  /**
   * {@return all refusals and warnings}
   *
   * @param change not stored yet
   * @param reviews the members' judgements of its {@link #question}
   */
  public ChangeReview review(ConfigChange change, SortedMap<NodeName, MemberReview> reviews) {
    List<ConfigProblem> refused = change.refused();
    ConfigChange rest = change.without(refused);
    List<String> own = new ArrayList<>(refused.stream().map(ConfigProblem::refusal).toList());
    own.addAll(limits.apply(rest));
    return new ChangeReview(own, reviews, warnings(rest));
  }

  /**
   * {@return one line for each way in which a valid change may hurt the whole cluster}
   *
   * @param change not stored yet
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
    if (needsStandby(after)
        && !needsStandby(before)
        && streaming.values().stream().noneMatch(this::mayConfirm)) {
      lines.add(
          "synchronous_mode_strict: ends all writes, since no replica streams that may be a synchronous standby; start one first");
    }
    lines.addAll(LocalKeys.warnings(change.before(), change.after()));
    return List.copyOf(lines);
  }

  private static boolean needsStandby(ClusterConfig config) {
    return config.synchronous().strict() && config.standbyCluster().isEmpty();
  }

  private boolean mayConfirm(Tags replica) {
    return !replica.nosync() && replica.replicatefrom().filter(streaming::containsKey).isEmpty();
  }
}
