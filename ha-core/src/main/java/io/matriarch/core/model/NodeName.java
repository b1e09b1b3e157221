package io.matriarch.core.model;

import java.util.Optional;

/**
 * Name of a node, unique inside its cluster.
 *
 * @param value the name exactly as it stands in the store
 */
public record NodeName(String value) implements Comparable<NodeName> {
  /** Refuses a name that cannot be part of a key. */
  public NodeName {
    if (value == null || value.isBlank() || value.indexOf('/') >= 0) {
      throw new IllegalArgumentException(
          "node name '" + value + "' must not be empty or contain '/'");
    }
  }

  /**
   * {@return the name}
   *
   * @param value neither empty nor with a slash in it
   * @throws IllegalArgumentException if it is not such a text
   */
  public static NodeName of(String value) {
    return new NodeName(value);
  }

  /**
   * {@return why a member of a cluster must not have this name; empty if it may} The store lists
   * the synchronous standbys in one text, separated by commas. A name that is read from the store
   * is not subject to this rule.
   */
  public Optional<String> problemAsMember() {
    if (value.contains(",")) {
      return Optional.of("contains a comma, which separates names in the store");
    } else if (value.chars().anyMatch(Character::isISOControl)) {
      return Optional.of("contains a control character, such as a line break");
    } else if (!value.equals(value.strip())) {
      return Optional.of("begins or ends with a space, which the store does not keep");
    } else if (value.equals(".") || value.equals("..")) {
      return Optional.of("has its own meaning in the store's paths");
    }
    return Optional.empty();
  }

  @Override
  public int compareTo(NodeName other) {
    return value.compareTo(other.value);
  }

  @Override
  public String toString() {
    return value;
  }
}
