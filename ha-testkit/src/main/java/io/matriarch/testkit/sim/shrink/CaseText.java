package io.matriarch.testkit.sim.shrink;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The lines that a case is made of: one per setting, then one per fault; what follows a {@code #}
 * is a note.
 */
final class CaseText {
  /** Each is named by a letter. */
  static final int MOST_NODES = 26;

  private static final String LEADER = "leader";
  private static final int WHOEVER_LEADS = -1;

  private final String file;
  private final Settings settings;
  private final List<FaultLine> faults = new ArrayList<>();

  private record FaultLine(int number, String[] words) {}

  /** Makes a fault of what its line says. */
  interface FaultReader<F> {
    /**
     * @param node counted from zero; -1: whoever leads; -2: the node after that one
     * @param during the moment that it waits for, if the line names one
     * @throws IllegalArgumentException there is no such kind
     */
    F fault(Duration at, Duration lasts, String kind, int node, Optional<String> during);
  }

  private CaseText(String file) {
    this.file = file;
    this.settings = new Settings(file);
  }

  /**
   * @param file its name, for complaints
   * @throws IllegalArgumentException with the place, the text and what should stand there
   */
  static CaseText read(String file, String text) {
    CaseText read = new CaseText(file);
    int number = 0;
    for (String line : text.lines().toList()) {
      number++;
      String[] words = line.replaceFirst("#.*", "").strip().split("\\s+");
      if (words[0].equals("at")) {
        read.faults.add(new FaultLine(number, words));
      } else if (!words[0].isEmpty()) {
        read.settings.take(number, words);
      }
    }
    return read;
  }

  Settings settings() {
    return settings;
  }

  /**
   * @param example of a kind, for complaints
   */
  <F> List<F> faults(int nodes, FaultReader<F> reader, Enum<?> example) {
    return faults.stream().map(line -> fault(line, nodes, reader, example)).toList();
  }

  private <F> F fault(FaultLine line, int nodes, FaultReader<F> reader, Enum<?> example) {
    String[] words = line.words();
    List<String> kinds =
        Stream.of(example.getDeclaringClass().getEnumConstants())
            .map(Object::toString)
            .sorted()
            .toList();
    String known = words.length > 4 && !kinds.contains(words[4]) ? "; the faults are " + kinds : "";
    try {
      int node = node(words[5], nodes);
      return reader.fault(
          time(words[1]),
          time(words[3]),
          words[4],
          node,
          words.length > 6 ? Optional.of(words[7]) : Optional.empty());
    } catch (IllegalArgumentException | ArithmeticException | ArrayIndexOutOfBoundsException e) {
      throw new IllegalArgumentException(
          "%s:%d: '%s' is no fault; write: at 12.5s for 3s %s leader (or a node from a to %c)%s"
              .formatted(
                  file, line.number(), String.join(" ", words), example, 'a' + nodes - 1, known),
          e);
    }
  }

  private static int node(String word, int nodes) {
    if (word.startsWith(LEADER + "+")) {
      return WHOEVER_LEADS - Integer.parseUnsignedInt(word.substring(LEADER.length() + 1));
    }
    if (word.equals(LEADER)) {
      return WHOEVER_LEADS;
    }
    int node = word.charAt(0) - 'a';
    if (word.length() > 1 || node < 0 || node >= nodes) {
      throw new IllegalArgumentException("there is no node " + word);
    }
    return node;
  }

  static Duration time(String text) {
    String seconds =
        text.endsWith("s") && !text.startsWith("-") ? text.substring(0, text.length() - 1) : "";
    return Duration.ofNanos(new BigDecimal(seconds).movePointRight(9).longValueExact());
  }

  /**
   * @param notes lines for people
   */
  static String write(List<String> notes, Map<String, Object> settings, List<String> faults) {
    StringBuilder text = new StringBuilder();
    notes.forEach(note -> text.append("# ").append(note).append('\n'));
    settings.forEach((key, value) -> text.append(key).append(' ').append(value).append('\n'));
    faults.forEach(fault -> text.append(fault).append('\n'));
    return text.toString();
  }

  /** The line of a fault. */
  static String fault(Duration at, Duration lasts, Enum<?> kind, int node) {
    String leader = node < WHOEVER_LEADS ? LEADER + "+" + (WHOEVER_LEADS - node) : LEADER;
    String whom = node < 0 ? leader : String.valueOf((char) ('a' + node));
    return "at %s for %s %s %s".formatted(time(at), time(lasts), kind, whom);
  }

  static String time(Duration time) {
    BigDecimal seconds = BigDecimal.valueOf(time.toNanos(), 9).stripTrailingZeros();
    return seconds.toPlainString() + "s";
  }
}
