package io.matriarch.core.config;

import io.matriarch.core.model.MemberReview;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.ParameterChange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The cluster's judgement of a {@link ConfigChange}. Immutable; nothing blocks.
 *
 * @param own the refusals for which no member has to be asked
 * @param members each member's judgement; none if {@link #isNeeded} is false
 * @param warnings those for which no member has to be asked, such as that the change ends all
 *     writes
 */
public record ChangeReview(
    List<String> own, SortedMap<NodeName, MemberReview> members, List<String> warnings) {
  /** The longest wait for the members, who are asked all at once. */
  public static final Duration WITHIN = Duration.ofSeconds(6);

  /** Keeps copies. */
  public ChangeReview {
    own = List.copyOf(own);
    members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
    warnings = List.copyOf(warnings);
  }

  /**
   * A judgement whose only warnings are the members'.
   *
   * @param own as there
   * @param members as there
   */
  public ChangeReview(List<String> own, SortedMap<NodeName, MemberReview> members) {
    this(own, members, List.of());
  }

  /**
   * {@return whether members must be asked} That is so if a section or a list differs. Plain values
   * at the top, such as {@code pause} and {@code ttl}, mean the same on all members.
   *
   * @param change not stored yet
   */
  public static boolean isNeeded(ConfigChange change) {
    // The operator's own names come into force when the agents stop setting them.
    if (change.stored().synchronous().mode() != change.result().synchronous().mode()
        && change.result().text().contains("synchronous_standby_names")) {
      return true;
    }
    Map<String, Object> before = change.before();
    Map<String, Object> after = change.after();
    return Stream.concat(before.entrySet().stream(), after.entrySet().stream())
        .filter(entry -> entry.getValue() instanceof Map || entry.getValue() instanceof List)
        .map(Map.Entry::getKey)
        .anyMatch(key -> !Objects.equals(before.get(key), after.get(key)));
  }

  /**
   * {@return one line for each reason to refuse the change} Members' lines end with their names.
   */
  public List<String> refusals() {
    List<String> lines = new ArrayList<>(own);
    lines.addAll(grouped(MemberReview::refusals, own));
    return List.copyOf(lines);
  }

  /** {@return one line for each warning, and for each reason why members were not asked} */
  public List<String> notes() {
    List<String> told = new ArrayList<>(warnings);
    members.values().forEach(member -> told.addAll(member.refusals()));
    List<String> lines = new ArrayList<>(warnings);
    lines.addAll(grouped(MemberReview::notes, told));
    namesBy(member -> member.notAsked().stream().toList())
        .forEach((why, names) -> lines.add("not checked by " + names + ": " + why));
    return List.copyOf(lines);
  }

  /**
   * {@return the settings that would wait for a restart, by member} A member that was not asked is
   * taken to be like the others.
   */
  public Map<NodeName, Map<String, ParameterChange>> restarts() {
    Map<String, ParameterChange> ofAll = new TreeMap<>();
    members.values().forEach(member -> ofAll.putAll(member.restart()));
    Map<NodeName, Map<String, ParameterChange>> restarts = new TreeMap<>();
    members.forEach(
        (name, member) ->
            restarts.put(name, member.notAsked().isPresent() ? ofAll : member.restart()));
    return restarts;
  }

  private List<String> grouped(Function<MemberReview, List<String>> part, List<String> told) {
    return namesBy(part).entrySet().stream()
        .filter(line -> !told.contains(line.getKey()))
        .map(line -> line.getKey() + " (" + line.getValue() + ")")
        .toList();
  }

  private Map<String, String> namesBy(Function<MemberReview, List<String>> part) {
    Map<String, String> names = new LinkedHashMap<>();
    members.forEach(
        (name, review) ->
            part.apply(review)
                .forEach(line -> names.merge(line, name.value(), (a, b) -> a + ", " + b)));
    return names;
  }
}
