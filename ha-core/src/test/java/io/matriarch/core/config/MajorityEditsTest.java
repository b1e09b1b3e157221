package io.matriarch.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.api.ConfigHistory;
import io.matriarch.core.internal.shared.config.ChangeJudge;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import io.matriarch.core.model.SyncStandbys;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** How an operator's edits and the leader's count of the databases affect each other. */
class MajorityEditsTest {
  private static final Map<String, Object> RULE =
      Map.of("synchronous_mode", "quorum", "synchronous_majority", true);
  private static final ClusterConfig THREE =
      counted(ClusterConfig.parse(Json.compact(RULE)), "abc");

  @Test
  void aHandWrittenFileDoesNotWeakenTheRule() {
    ClusterConfig five = counted(THREE, "abcde");
    assertThat(ConfigChange.of(five).replace(RULE).result().fewestConfirmations()).isEqualTo(2);
  }

  @Test
  void aSavedFileBringsNoFormerMembersBack() {
    Map<String, Object> saved = ConfigChange.of(counted(THREE, "abcde")).before();
    assertThat(ConfigChange.of(THREE).replace(saved).isEmpty()).isTrue();
  }

  @Test
  void removingTheLeadersValueLeavesNoMomentWithoutStrictMode() {
    Map<String, Object> patch = new HashMap<>();
    patch.put("synchronous_mode_strict", null);
    assertThat(ConfigChange.of(THREE).patch(patch).result().fewestConfirmations()).isOne();
  }

  @Test
  void anExplicitValueOutlastsTheRuleAlthoughTheLeaderHadSetTheSame() {
    ClusterConfig explicit = patched(THREE, Map.of("synchronous_mode_strict", true));
    assertThat(patched(THREE, removal("c")).synchronous().strict()).isFalse();
    assertThat(patched(explicit, removal("c")).synchronous().strict()).isTrue();
  }

  @Test
  void aRemovalThatTravelsAsAPatchLeavesTheCountToTheLeader() {
    ClusterConfig six = counted(THREE, "abcdef");
    ClusterConfig five =
        patched(six, ConfigChange.of(six).patch(removal("f")).asPatch().orElseThrow());
    assertThat(five.synchronous().standbys()).isEqualTo(2);
    assertThat(counted(five, "abc").synchronous().standbys()).isOne();
  }

  @Test
  void anEditDoesNotUndoWhatTheLeaderHasCountedMeanwhile() {
    ConfigChange edit = ConfigChange.of(THREE).patch(Map.of("ttl", 40));
    ClusterConfig stored = edit.onto(counted(THREE, "abcd")).orElseThrow().result();
    assertThat(stored.fewestConfirmations()).isEqualTo(2);
  }

  @Test
  void aRevertUndoesTheOperatorsEditAndNotTheLeadersWrite() {
    ClusterConfig alone = patched(THREE, Map.of("synchronous_mode_strict", false));
    ClusterConfig grown = counted(alone, "abcd");
    assertThat(reverted(THREE, alone, grown).fewestConfirmations()).isEqualTo(2);
  }

  @Test
  void aRevertLetsARemovedMemberCountAgain() {
    ClusterConfig back = reverted(THREE, patched(THREE, removal("c")));
    assertThat(back.majority().orElseThrow().removed()).isEmpty();
  }

  @Test
  void aMistypedNameAndAnEarlyReturnToTheRuleGetAWarning() {
    ChangeJudge withoutReplicas = new ChangeJudge(Map.of(), _ -> List.of());
    assertThat(withoutReplicas.warnings(ConfigChange.of(THREE).patch(removal("cc"))))
        .singleElement()
        .asString()
        .contains("no database named cc");
    ClusterConfig alone = patched(THREE, Map.of("synchronous_mode_strict", false));
    assertThat(withoutReplicas.warnings(ConfigChange.of(alone).replace(RULE)))
        .singleElement()
        .asString()
        .contains("ends all writes");
  }

  private static ClusterConfig reverted(ClusterConfig... versions) {
    ConfigHistory history = ConfigHistory.empty();
    for (ClusterConfig version : versions) {
      history = history.seen(version.text(), Instant.EPOCH);
    }
    return history.revert(versions[versions.length - 1], 1).result();
  }

  private static ClusterConfig patched(ClusterConfig stored, Map<String, ?> patch) {
    return ConfigChange.of(stored).patch(patch).result();
  }

  private static Map<String, Object> removal(String name) {
    return Map.of("majority", Map.of("members", Map.of(name, false)));
  }

  /** What the leader stores when it counts these members. */
  private static ClusterConfig counted(ClusterConfig stored, String letters) {
    Majority majority =
        new Majority(SyncStandbys.names(List.of(letters.split(""))), Majority.NONE.removed());
    return ClusterConfig.parse(
        Json.compact(MajorityKeys.with(ConfigChange.of(stored).before(), majority)));
  }
}
