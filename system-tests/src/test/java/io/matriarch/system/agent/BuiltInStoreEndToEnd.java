package io.matriarch.system.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.matriarch.system.cluster.BuiltInStore;
import io.matriarch.system.cluster.NodeSpec;
import org.junit.jupiter.api.Test;

class BuiltInStoreEndToEnd {
  @Test
  void aFormerVoterAndOneThatMissedItsRemovalElectNobody() throws Exception {
    try (ThreeServers three = new ThreeServers()) {
      BuiltInStore store = three.store;
      NodeSpec voter = three.nodes.get(0);
      NodeSpec former = three.nodes.get(1);
      NodeSpec removed = three.nodes.get(2);
      store.kill(removed);
      assertThat(store.run(voter, "store", "remove", "node3")).contains("one voter");
      store.stop();

      store.start(former);
      store.start(removed);
      three.awaitLine(removed, "looks for a majority; voters: node1");

      assertThatThrownBy(() -> store.run(former, "store")).hasMessageContaining("has no majority");
      assertThat(store.log(former) + store.log(removed)).doesNotContain("leads;", "follows;");
      store.start(voter);
      three.awaitLine(former, "follows; voters: node1");
      three.awaitLine(removed, "was removed from its cluster, and stops");
    }
  }
}
