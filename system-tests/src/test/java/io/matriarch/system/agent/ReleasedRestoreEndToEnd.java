package io.matriarch.system.agent;

import static io.matriarch.system.agent.BackedUpCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.matriarch.system.cluster.AgentProgram;
import io.matriarch.system.cluster.DemoNode;
import io.matriarch.system.cluster.Wait;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The agents of a9497adf begin a restore in place, and today's agents end it. */
@Timeout(900)
class ReleasedRestoreEndToEnd {
  private static final String ROWS = "SELECT string_agg(state, ' ' ORDER BY state) FROM mark";

  private BackedUpCluster herd;
  private Path released;

  @BeforeEach
  void pauseARestoreOfTheReleasedAgents() throws Exception {
    Optional<String> folder =
        Stream.of(System.getenv().getOrDefault("MATRIARCH_RELEASED", "").split(":"))
            .filter(name -> name.endsWith("a9497adf"))
            .findFirst();
    assumeTrue(folder.isPresent(), "not in this clone: a released version, built by ./verify");
    released = Path.of(folder.get(), "matriarch", "bin");
    herd = new BackedUpCluster(3);
    herd.folder("backup/pgbackrest");
    for (DemoNode node : herd.cluster.nodes()) {
      node.use(new AgentProgram(List.of(released.resolve("matriarch").toString())));
    }
    herd.begin("backup: {full: weekly}");
    herd.sql("CREATE TABLE mark AS SELECT 'good' AS state");
    String time = herd.awaitBackup();
    herd.sql("INSERT INTO mark VALUES ('mistake')");
    herd.awaitEverywhere(ROWS, "good mistake");
    herd.run(released + "/matriarchctl restore demo --to '" + time + "'");
  }

  @AfterEach
  void stop() throws Exception {
    if (herd != null) {
      herd.stop();
    }
  }

  @Test
  void aPausedRestoreIsPromotedAndFinished() throws Exception {
    exchangeAgents();
    herd.run("matriarchctl restore demo --promote");
    herd.sql("INSERT INTO mark VALUES ('later')");
    herd.run("matriarchctl restore demo --finish");

    herd.awaitEverywhere(ROWS, "good later");
  }

  @Test
  void aPromotedRestoreIsAborted() throws Exception {
    herd.run(released + "/matriarchctl restore demo --promote");
    assertThat(herd.sql(ROWS)).isEqualTo("good");
    exchangeAgents();
    herd.run("matriarchctl restore demo --abort");
    herd.sql("INSERT INTO mark VALUES ('later')");

    herd.awaitEverywhere(ROWS, "good later mistake");
  }

  /** One by one, as a new package does it. */
  private void exchangeAgents() throws Exception {
    for (DemoNode node : herd.cluster.nodes()) {
      node.terminate();
      assertThat(node.awaitExit(SOON)).isPresent();
      node.use(AgentProgram.launcher());
      herd.start(node);
      Wait.until(
          "the return of " + node.name(),
          SOON,
          () -> node.rest().document("/ha/restore").orElseThrow().containsKey("run"));
    }
  }
}
