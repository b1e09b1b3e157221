package io.matriarch.examples.quickstart.interop;

import static io.matriarch.examples.quickstart.interop.MixedCluster.FAILOVER;
import static io.matriarch.examples.quickstart.interop.MixedCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.examples.quickstart.cluster.DemoNode;
import io.matriarch.examples.quickstart.cluster.Wait;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * A logical slot goes from our primary to Patroni's and back. {@code -Dslot.failovers=N} adds that
 * many kills of the primary's node to the two switchovers.
 */
class LogicalSlotEndToEnd {
  private static final int SWITCHOVERS = 2;
  private static final String CONFIRMED =
      "SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = 'feed' AND NOT active";

  private MixedCluster mixed;

  @Test
  void aConsumerMissesNoChange() throws Exception {
    mixed =
        MixedCluster.prepare(List.of(Neighbours.ours(), Neighbours.patroni(Neighbours.CURRENT)));
    try {
      for (DemoNode node : mixed.cluster().nodes()) {
        Path file = node.spec().configuration();
        Files.writeString(
            file,
            Files.readString(file)
                .replace(
                    "use_pg_rewind: true",
                    "use_pg_rewind: true\n      parameters: {wal_level: logical}"));
      }
      mixed.startAll();
      MixedCluster.patch(
          mixed.node(0),
          "{\"slots\": {\"feed\": {\"database\": \"postgres\", \"plugin\": \"test_decoding\"}}}");
      for (int round = 0; round < SWITCHOVERS + Integer.getInteger("slot.failovers", 0); round++) {
        changePrimary(round);
      }
    } finally {
      mixed.stop();
    }
  }

  private void changePrimary(int round) throws Exception {
    DemoNode from = mixed.cluster().awaitPrimary(SOON);
    DemoNode to = mixed.node(from.equals(mixed.node(0)) ? 1 : 0);
    Wait.until(
        "the slot's copy on " + to.name(),
        SOON,
        () -> mixed.value(to, CONFIRMED).equals(mixed.value(from, CONFIRMED)));
    mixed.awaitHealthy();
    emit(from, "before" + round);
    if (round < SWITCHOVERS) {
      mixed.switchOver(from, to);
    } else {
      String replayed =
          "SELECT pg_last_wal_replay_lsn() >= '%s'"
              .formatted(mixed.value(from, "SELECT pg_current_wal_flush_lsn()"));
      Wait.until("the change on " + to.name(), SOON, () -> mixed.value(to, replayed).equals("t"));
      from.kill();
      mixed.awaitPrimary(to, FAILOVER);
      mixed.startAll();
    }
    emit(to, "after" + round);

    assertThat(
            mixed.value(
                to,
                "SELECT string_agg(substring(data FROM 'content:(.*)'), ' ') FROM pg_logical_slot_get_changes('feed', NULL, NULL)"))
        .isEqualTo("before%d after%d", round, round);
  }

  private void emit(DemoNode primary, String change) throws SQLException {
    mixed.value(primary, "SELECT pg_logical_emit_message(true, 'test', '" + change + "')");
  }
}
