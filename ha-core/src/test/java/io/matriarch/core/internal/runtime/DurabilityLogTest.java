package io.matriarch.core.internal.runtime;

import static io.matriarch.core.api.Durability.BLOCKED;
import static io.matriarch.core.api.Durability.ONE_DISK;
import static io.matriarch.core.api.Durability.REPLICATED;
import static io.matriarch.core.api.Durability.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DurabilityLogTest {
  private final List<String> lines = new ArrayList<>();
  private final DurabilityLog log =
      new DurabilityLog(line -> lines.add("WARN " + line), line -> lines.add("INFO " + line));

  @Test
  void tellsEachChangeOnce() {
    List.of(REPLICATED, BLOCKED, UNKNOWN, BLOCKED, ONE_DISK, ONE_DISK, REPLICATED)
        .forEach(now -> log.stepped(true, now));

    assertThat(lines)
        .map(line -> line.split(":", 2)[0])
        .containsExactly(
            "WARN commits are blocked",
            "WARN commits are unprotected",
            "INFO commits are protected by a standby again");
  }

  @Test
  void isSilentWhileANewPrimaryWaitsForItsFirstStandby() {
    log.stepped(true, REPLICATED);
    log.stepped(false, ONE_DISK);
    List.of(ONE_DISK, BLOCKED, REPLICATED).forEach(now -> log.stepped(true, now));

    assertThat(lines).isEmpty();
  }
}
