package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The main case of {@link EqualTimelineNumbersTest}. */
class TwinRewindTest {
  @RegisterExtension final PostgresHarness harness = new PostgresHarness();

  /** To {@code pg_rewind} both have one timeline 2, and part only where b has left it. */
  @Test
  void aFormerPrimaryOnATwinEndsWithTheRowsOfItsSource() throws Exception {
    TestNode a = harness.node("a");
    TestNode b = harness.node("b");
    Twins.equalReplicas(a, b);
    Twins.promote(a, "s 2 a", 1);
    Twins.promote(b, "", 2);
    Twins.stopInNextSegment(a);
    Twins.stopInNextSegment(b);
    a.startAsPrimary();
    a.sql("CREATE TABLE later ()");
    Twins.restart(b, Optional.empty());
    b.promote();
    b.sql("CHECKPOINT");

    String refusal = Twins.rejoin(a, b);

    Twins.follows(a, b, "2");
    assertThat(refusal).contains("another timeline 2");
  }
}
