package io.matriarch.core.resource;

import java.util.Arrays;
import java.util.Optional;

/**
 * How far a major upgrade has come on one member's disk.
 *
 * @param run the run's number
 * @param stage what is on the disk
 * @param systemId of the new copy; an empty text before {@link Stage#CONVERTED}
 */
public record UpgradeMark(long run, Stage stage, String systemId) {

  /** The attribute of a {@link ResourceReport} that holds {@link #text}. */
  public static final String ATTRIBUTE = "upgrade_mark";

  /** In the order in which they are reached. */
  public enum Stage {
    /** The old copy is untouched, and may run. */
    PREPARED,
    /** The old copy must not be started. */
    HELD,
    /** The new copy is complete beside the old one. Neither may be started. */
    CONVERTED,
    /** The copies are changing places, which cannot be undone. */
    ACTIVATING,
    /** The new copy is in place, and may run. What is left of the old one is useless. */
    ACTIVE
  }

  /** {@return one line that {@link #parse} reads} */
  public String text() {
    return (run + " " + stage + " " + systemId).strip();
  }

  /**
   * {@return the mark; empty if the text is none}
   *
   * @param text as {@link #text} has made it
   */
  public static Optional<UpgradeMark> parse(String text) {
    String[] words = text.strip().split(" ", 3);
    if (words.length < 2 || !words[0].matches("\\d{1,18}")) {
      return Optional.empty();
    }
    String systemId = words.length > 2 ? words[2] : "";
    return Arrays.stream(Stage.values())
        .filter(stage -> stage.name().equals(words[1]))
        .findFirst()
        .map(stage -> new UpgradeMark(Long.parseLong(words[0]), stage, systemId));
  }

  /**
   * {@return the mark that the resource has reported, if any}
   *
   * @param report of any resource
   */
  public static Optional<UpgradeMark> of(ResourceReport report) {
    return report.attributes().get(ATTRIBUTE) instanceof String text
        ? parse(text)
        : Optional.empty();
  }
}
