package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.StopMode;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A new agent can tell a server that is being promoted from a plain replica. */
class InheritedPromotionTest {
  @RegisterExtension final PostgresHarness harness = new PostgresHarness();

  @Test
  void aPromotionIsReportedUntilItsServerHasEnded() throws Exception {
    TestNode primary = harness.node("primary").primary();
    TestNode replica = harness.node("replica").cloneFrom(primary);
    replica.sql("ALTER SYSTEM SET recovery_end_command = 'touch ending; sleep 120'");
    replica.sql("SELECT pg_reload_conf()");
    await().until(() -> !replica.ask("SHOW recovery_end_command").isEmpty());
    assertThat(seenByANewAgent(replica)).doesNotContainKey(ResourceReport.PROMOTING);

    FutureTask<Void> promotion =
        new FutureTask<>(
            () -> {
              replica.promote();
              return null;
            });
    new Thread(promotion).start();
    await()
        .until(
            () ->
                replica
                    .ask("SELECT count(*) FROM pg_ls_dir('.') f WHERE f = 'ending'")
                    .equals("1"));
    assertThat(seenByANewAgent(replica)).containsKey(ResourceReport.PROMOTING);

    replica.resource.fence();
    replica.stop(StopMode.IMMEDIATE);
    assertThatThrownBy(() -> promotion.get(1, TimeUnit.MINUTES))
        .hasCauseInstanceOf(ResourceException.class);
    assertThat(seenByANewAgent(replica)).doesNotContainKey(ResourceReport.PROMOTING);
    replica.startFollowing(primary);
    assertThat(seenByANewAgent(replica)).doesNotContainKey(ResourceReport.PROMOTING);
  }

  private static Map<String, Object> seenByANewAgent(TestNode node) throws Exception {
    return node.adopt().observe(TestNode.call()).attributes();
  }
}
