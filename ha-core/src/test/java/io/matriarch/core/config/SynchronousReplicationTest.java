package io.matriarch.core.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.matriarch.core.config.SynchronousReplication.CrossSite;
import io.matriarch.core.config.SynchronousReplication.Mode;
import java.util.List;
import org.junit.jupiter.api.Test;

class SynchronousReplicationTest {
  @Test
  void eachValueReplacesEveryOtherWhole() {
    List<SynchronousReplication> values =
        List.of(
            SynchronousReplication.OFF,
            SynchronousReplication.on(1),
            SynchronousReplication.on(3).withMaximumLag(1L << 40),
            SynchronousReplication.quorum(2).withStrict(true).withCrossSite(CrossSite.REMOTE_ONLY));
    for (SynchronousReplication before : values) {
      ClusterConfig stored =
          ConfigChange.of(ClusterConfig.parse("{\"ttl\":40}")).patch(before.asPatch()).result();
      for (SynchronousReplication after : values) {
        ConfigChange change = ConfigChange.of(stored).patch(after.asPatch());

        assertThat(change.refused()).isEmpty();
        assertThat(change.result().synchronous()).isEqualTo(after);
        assertThat(change.result().timing().ttl()).hasSeconds(40);
      }
    }
  }

  @Test
  void aValueThatWouldBeReadAsAnotherIsRefused() {
    assertThatThrownBy(() -> SynchronousReplication.quorum(0)).hasMessageContaining("standbys: 0");
    assertThatThrownBy(() -> SynchronousReplication.on(1).withMaximumLag(-1))
        .hasMessageContaining("maximumLag: -1");
    assertThatThrownBy(() -> SynchronousReplication.OFF.withStrict(true))
        .hasMessageContaining("begin with on(1)");
    assertThatThrownBy(new SynchronousReplication(Mode.OFF, true, 1, 0)::asPatch)
        .isInstanceOf(IllegalArgumentException.class);
  }
}
