package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.resource.ResourceReport;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A report tells a server that is shutting down from one that has not heard of its stop. */
class StoppingReportTest {
  @RegisterExtension final PostgresHarness harness = new PostgresHarness();

  @Test
  void aStopIsReportedOnlyOnceThePostmasterHasTakenItUp() throws Exception {
    TestNode node = harness.node("primary").primary();
    Path data = Path.of(node.ask("SHOW data_directory"));
    String postmaster = Files.readAllLines(data.resolve("postmaster.pid")).get(0);
    String checkpointer =
        node.ask("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
    try {
      TestNode.signal("STOP", checkpointer);
      TestNode.signal("STOP", postmaster);
      await().until(() -> Files.readString(Path.of("/proc", postmaster, "stat")).contains(") T "));
      TestNode.signal("INT", postmaster);
      assertThat(isStopping(node)).isFalse();

      TestNode.signal("CONT", postmaster);
      await().until(() -> isStopping(node));
    } finally {
      TestNode.signal("CONT", postmaster);
      TestNode.signal("CONT", checkpointer);
    }
    await().until(() -> !isStopping(node));
  }

  private static boolean isStopping(TestNode node) throws Exception {
    return node.resource.observe(TestNode.call()).attributes().containsKey(ResourceReport.STOPPING);
  }
}
