package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.model.FailoverRequest;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.core.wire.FailoverCodec;
import io.matriarch.core.wire.FailsafeCodec;
import io.matriarch.core.wire.HistoryCodec;
import io.matriarch.core.wire.MemberCodec;
import io.matriarch.core.wire.StatusCodec;
import io.matriarch.core.wire.SyncCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** The keys that each released version has left in the store keep their meaning. */
@ParameterizedClass
@MethodSource(StoredData.FORMATS)
class StoredKeysTest {
  private static final NodeName REPLICA = NodeName.of("node1");
  private static final NodeName PRIMARY = NodeName.of("node2");

  private final int format;
  private final Map<String, String> keys;

  StoredKeysTest(int format) throws IOException {
    this.format = format;
    this.keys = StoredData.read(format, "keys");
  }

  @Test
  void configuration() {
    ClusterConfig config = ClusterConfig.parse(keys.get("config"));

    assertThat(config.problems()).isEmpty();
    assertThat(config.timing().ttl()).isEqualTo(Duration.ofSeconds(60));
    assertThat(config.failsafeMode()).isTrue();
    assertThat(config.synchronous().mode()).isEqualTo(format == 1 ? Mode.OFF : Mode.ON);
  }

  @Test
  void members() {
    MemberRecord replica = member(REPLICA);

    assertThat(member(PRIMARY).role()).isEqualTo(Role.PRIMARY);
    assertThat(replica.role()).isEqualTo(Role.REPLICA);
    assertThat(replica.native_()).isTrue();
    assertThat(replica.tags().clonefrom()).isTrue();
    assertThat(replica.position()).isPresent();
    assertThat(replica.scheduledRestart().orElseThrow().at().getYear()).isEqualTo(2099);
    assertThat(FailsafeCodec.decode(keys.get("failsafe")))
        .isEqualTo(Map.of(REPLICA, replica.apiUrl(), PRIMARY, member(PRIMARY).apiUrl()));
  }

  @Test
  void statusAndHistory() {
    LeaderBeacon status = StatusCodec.decode(keys.get("status"), "");

    assertThat(status.position()).isPositive();
    assertThat(status.slots()).containsKeys("node1", "node2");
    assertThat(status.retainSlots()).containsExactly("node1", "node2");
    assertThat(HistoryCodec.clusterTimeline(Optional.of(keys.get("history")))).isEqualTo(2);
  }

  @Test
  void scheduledSwitchover() {
    FailoverRequest request = FailoverCodec.decode(keys.get("failover")).orElseThrow();

    assertThat(request.leader()).contains(PRIMARY);
    assertThat(request.candidate()).contains(REPLICA);
    assertThat(request.scheduledAt()).contains("2099-01-01T00:00:00+00:00");
  }

  /** Format 4 has added the epoch, with fields that no later one has. Format 5 added its series. */
  @Test
  void synchronousStandbys() {
    Optional<SyncCodec.Sync> sync = SyncCodec.decode(keys.getOrDefault("sync", ""));

    assertThat(sync.filter(it -> it.provesComplete(REPLICA)).isPresent()).isEqualTo(format >= 2);
    assertThat(sync.filter(it -> it.number() > 0).isPresent()).isEqualTo(format >= 4);
    assertThat(sync.flatMap(SyncCodec.Sync::epoch).filter(it -> !it.series().isEmpty()).isPresent())
        .isEqualTo(format >= 5);
    if (format >= 4) {
      assertThat(sync.orElseThrow().copyOf("node1"))
          .isNotEmpty()
          .isEqualTo(member(REPLICA).epochs().orElseThrow().copy());
    }
  }

  private MemberRecord member(NodeName name) {
    return MemberCodec.decode(name, keys.get("members/" + name.value()));
  }
}
