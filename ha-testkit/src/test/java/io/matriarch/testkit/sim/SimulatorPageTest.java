package io.matriarch.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.testkit.sim.check.Exemption;
import io.matriarch.testkit.sim.check.Invariant;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The page names what the checkers hold and excuse, and quotes the manual as it stands. */
class SimulatorPageTest {
  private static final Path PAGE = Path.of("spec", "simulator.md");

  @Test
  void listsEveryInvariant() throws IOException {
    assertThat(table("Invariant").stream().map(row -> Invariant.valueOf(row.get(0))))
        .containsExactly(Invariant.values());
  }

  @Test
  void listsEveryExemptionWithWhatItExcuses() throws IOException {
    assertThat(table("Exemption").stream().map(row -> row.get(0) + List.of(row.get(1).split(" "))))
        .containsExactlyElementsOf(
            Stream.of(Exemption.values()).map(each -> each.title() + each.invariants()).toList());
  }

  @Test
  void eachExemptionHasAReasonAndStandsInTheManual() throws IOException {
    StringBuilder manual = new StringBuilder();
    try (Stream<Path> files = Files.list(Path.of("..", "docs"))) {
      for (Path file : files.filter(each -> each.toString().endsWith(".md")).toList()) {
        manual.append(Files.readString(file).replaceAll("\\s+", " "));
      }
    }

    assertThat(table("Exemption"))
        .allSatisfy(row -> assertThat(row).hasSize(4).noneMatch(String::isBlank));
    assertThat(
            table("Exemption").stream()
                .map(row -> row.get(3).replace("\"", ""))
                .filter(quote -> manual.indexOf(quote) < 0))
        .as("quotes in %s that no page of the manual has", PAGE)
        .isEmpty();
  }

  private static List<List<String>> table(String heading) throws IOException {
    return Files.readAllLines(PAGE).stream()
        .dropWhile(line -> !line.startsWith("| " + heading + " |"))
        .skip(2)
        .takeWhile(line -> line.startsWith("|"))
        .map(line -> List.of(line.substring(2).split(" \\| ?")))
        .toList();
  }
}
