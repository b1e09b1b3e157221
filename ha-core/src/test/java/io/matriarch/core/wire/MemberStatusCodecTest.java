package io.matriarch.core.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.config.Json;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MemberStatus;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Signals;
import io.matriarch.core.peer.PeerStatus;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MemberStatusCodecTest {
  private static final NodeName B = NodeName.of("b");
  private static final String OURS = "{'version':'4.1.0','matriarch':'0.1.0','tags':%s}";
  private static final String PATRONI = "{'version':'4.1.0','tags':%s}";

  @Test
  void aReplicaIsAsFarAsItHasReceivedOrReplayed() {
    MemberStatus status =
        status(
            "{'role':'replica','timeline':3,'xlog':{'received_location':7,'replayed_location':9}}");

    assertThat(status.lsn()).contains(new Lsn(9));
    assertThat(PeerStatus.of(status).position()).contains(new Position(3, 9));
    assertThat(status("{'xlog':{'received_location':0,'replayed_location':null}}").lsn()).isEmpty();
  }

  @Test
  void withoutItsServerOnlyAStartingReplicaDeniesBeingPrimary() {
    PeerStatus starting = PeerStatus.of(status("{'state':'starting','role':'replica'}"));

    assertThat(starting.reachable()).isFalse();
    assertThat(starting.deniesBeingPrimary()).isTrue();
    assertThat(
            Stream.of(
                "{'state':'starting','role':'primary'}",
                "{'state':'starting','role':'demoted'}",
                "{'state':'unknown','role':'replica'}"))
        .noneMatch(answer -> PeerStatus.of(status(answer)).deniesBeingPrimary());
  }

  @Test
  void anAgentWithoutItsServerAnswersAndTakesNoPartInElections() {
    MemberStatus status = status("{'state':'stopped','role':'primary'}");

    assertThat(status.state()).isEqualTo(RunState.STOPPED);
    assertThat(PeerStatus.of(status).reachable()).isFalse();
  }

  @Test
  void otherDocumentsAndOtherMembersGiveNoStatus() {
    assertThat(decode("{}", "{'error':'busy'}")).isEmpty();
    assertThat(decode("{}", "{'state':'running','patroni':{'name':'c'}}")).isEmpty();
  }

  @Test
  void fieldsOfTheWrongKindAreAbsent() {
    assertThat(
            status(
                "{'state':'running','xlog':[],'tags':7,'replication':[1],'archive_gap':{'from':'x/y'},'timeline':'z'}"))
        .isEqualTo(status("{'state':'running'}"));
  }

  @Test
  void aStreamingWalsenderOutweighsOthersOfItsName() {
    MemberStatus status =
        status(
            "{'state':'running','replication':[{'application_name':'c','state':'catchup'},"
                + "{'application_name':'c','state':'streaming'},"
                + "{'application_name':'d','state':'backup'}]}");

    assertThat(status.walSenderTo(NodeName.of("c")).orElseThrow().streaming()).isTrue();
    assertThat(status.walSenderTo(NodeName.of("d"))).isEmpty();
  }

  @Test
  void signalsCountByTheirValueAndAreNoTags() {
    MemberStatus status =
        status(
            "{'state':'running','tags':{'stale':false,'hung':'no','epochs':3,'voting':true,'zone':'a'}}");

    assertThat(status.signals()).isEqualTo(Signals.NONE.with(Signal.VOTING));
    assertThat(status.tags().values()).containsOnlyKeys("zone");
  }

  @Test
  void patronisTagsAreNoSignals() {
    String tags = "{'stale':true,'spoiled':true,'hung':true}";

    assertThat(signals(PATRONI.formatted(tags), tags)).isEqualTo(Signals.NONE);
    assertThat(record(PATRONI.formatted(tags)).signals()).isEqualTo(Signals.NONE);
  }

  @Test
  void theAgentThatReplacesPatroniIsHeardBeforeItsRecordIs() {
    assertThat(signals(PATRONI.formatted("{}"), "{'stale':true}").has(Signal.STALE)).isTrue();
  }

  @Test
  void anOperatorsTagOnAnOlderAgentNeverGivesAVote() {
    String tags = "{'voting':true,'detached':true,'stale':true}";

    assertThat(signals(OURS.formatted(tags), tags)).isEqualTo(Signals.NONE.with(Signal.STALE));
  }

  private static Signals signals(String record, String tags) {
    return PeerStatus.of(decode(record, "{'xlog':{},'tags':" + tags + "}").orElseThrow()).signals();
  }

  private static MemberStatus status(String answer) {
    return decode("{}", answer).orElseThrow();
  }

  private static Optional<MemberStatus> decode(String record, String answer) {
    return MemberStatusCodec.decode(
        record(record), Json.object(answer.replace('\'', '"')).orElseThrow());
  }

  private static MemberRecord record(String json) {
    return MemberCodec.decode(B, json.replace('\'', '"'));
  }
}
