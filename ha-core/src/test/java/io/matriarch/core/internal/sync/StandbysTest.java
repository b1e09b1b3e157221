package io.matriarch.core.internal.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.Layout;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.internal.state.StandbyProgress;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.Confirmations;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StandbysTest {
  /**
   * The columns: sites, rule, count, silent replicas; the standbys in modes on and quorum. The
   * replicas in a site in lower case may not lead. Commits do not wait for any replica yet.
   */
  @ParameterizedTest
  @CsvSource({
    "NNSSW, any,           1, -,  b,   bcde",
    "-NSSW, remote_only,   1, -,  b,   bcde",
    "NNSSW, prefer_remote, 1, -,  c,   cde",
    "N-S,   prefer_remote, 1, -,  c,   c",
    "NNN,   prefer_remote, 1, -,  b,   bc",
    "NNNS,  prefer_remote, 2, -,  bd,  bd",
    "NNSSW, prefer_remote, 1, c,  e,   cde",
    "NNSS,  prefer_remote, 1, cd, b,   bcd",
    "NNSS,  prefer_remote, 1, b,  c,   cd",
    "NNNS,  remote_only,   2, -,  d,   d",
    "NN-,   remote_only,   1, -,  -,   -",
    "NNS,   remote_only,   1, c,  -,   -",
    "NSNN,  prefer_local,  1, -,  c,   cd",
    "NSSN,  prefer_local,  2, -,  bd,  bd",
    "NS-N,  local_only,    2, -,  d,   d",
    "NNSSW, balanced,      2, -,  ce,  cde",
    "NNSSW, balanced,      3, -,  bce, bcde",
    "NNNSS, balanced,      2, -,  bd,  bde",
    "N-SS,  balanced,      2, -,  cd,  cd",
    "NNs,   prefer_remote, 1, -,  bc,  bc",
    "NNNss, prefer_remote, 1, -,  bd,  bd",
    "NNss,  prefer_remote, 2, -,  bcd, bcd",
    "NNsS,  prefer_remote, 1, -,  d,   d",
    "NNs,   prefer_remote, 1, b,  c,   c",
    "NNs,   prefer_remote, 1, c,  b,   b",
    "NNs,   remote_only,   1, -,  bc,  bc",
    "NNs,   remote_only,   1, c,  -,   -",
    "NNs,   balanced,      1, -,  bc,  bc",
    "NnS,   prefer_local,  1, -,  b,   b",
  })
  void standbysAreChosenBySite(
      String sites, String rule, int count, String silent, String chosen, String active) {
    Layout layout = layout(sites, rule, count);
    Layout.letters(silent).forEach(name -> layout.lsns.put(name, 50L));
    Confirmations seen = seen(layout, "-", "abcde".substring(1, sites.length()));
    Situation s = layout.seenBy("a");
    StandbyProgress progress = StandbyProgress.NONE;
    for (int second = -3; second <= 0; second++) {
      MonoTime at = s.now().plus(Duration.ofSeconds(second));
      progress = progress.seen(seen, new Lsn(100), at, at);
    }
    Standbys standbys =
        Standbys.of(
            new Situation(s.state().withSync(s.state().sync().withProgress(progress)), s.now()),
            seen);
    assertThat(Layout.text(standbys.chosen())).isEqualTo(chosen);
    assertThat(Layout.text(standbys.active())).isEqualTo(active);
  }

  /** With {@code remote_apply}, the replica is no longer prompt once no commit waits for it. */
  @Test
  void aLostStandbyStaysLostUntilItConfirmsMore() {
    StandbyProgress progress = StandbyProgress.NONE;
    for (int second = 0; second <= 8; second++) {
      progress = afterLook(progress, second, 50, second <= 4);
      assertThat(progress.isLost("b")).as("after %d s", second).isEqualTo(second >= 4);
    }
    assertThat(afterLook(progress, 9, 60, false).isLost("b")).isFalse();
  }

  private static StandbyProgress afterLook(
      StandbyProgress before, int second, long confirmed, boolean prompt) {
    MonoTime at = new MonoTime(0).plus(Duration.ofSeconds(second));
    TreeMap<String, Long> offsets = new TreeMap<>(Map.of("b", confirmed));
    return before.seen(
        new Confirmations(Optional.empty(), offsets, offsets, new TreeMap<>(), prompt, true),
        new Lsn(100),
        at,
        at);
  }

  @Test
  void aNewLeaderWaitsForARemoteReplicaAlthoughALocalOneStreamsFirst() {
    Layout layout = layout("NNS", "prefer_remote", 1);
    Situation s = layout.seenBy("a");
    NodeState opened = s.state().withSync(s.state().sync().withOpenedAt(Optional.of(s.now())));
    Confirmations seen = seen(layout, "bc", "b");

    Standbys first = Standbys.of(new Situation(opened, s.now()), seen);
    assertThat(first.active()).containsExactly("c");
    assertThat(first.misplaced()).containsExactly("b");
    assertThat(
            Standbys.of(new Situation(opened, s.now().plus(Duration.ofSeconds(10))), seen).active())
        .containsExactly("b");
  }

  @ParameterizedTest
  @CsvSource({"NS, 9, b", "NS, 10, -", "NN, 4, b", "NNS, 5, -", "N-, 5, -", "-S, 5, -", "--, 5, -"})
  void aRemoteReplicaGetsLongerToAttach(String sites, int seconds, String active) {
    Layout layout = layout(sites, "any", 1);
    Situation s = layout.seenBy("a");
    NodeState opened = s.state().withSync(s.state().sync().withOpenedAt(Optional.of(s.now())));
    Situation later = new Situation(opened, s.now().plus(Duration.ofSeconds(seconds)));
    assertThat(Layout.text(Standbys.of(later, seen(layout, "b", "-")).active())).isEqualTo(active);
  }

  private static Layout layout(String sites, String rule, int count) {
    Layout layout = new Layout(sites.toUpperCase(Locale.ROOT)).listing("0 -");
    for (int i = 0; i < sites.length(); i++) {
      if (Character.isLowerCase(sites.charAt(i))) {
        layout.tags.put(Character.toString('a' + i), Map.of("nofailover", true));
      }
    }
    layout.config.putAll(Map.of("synchronous_cross_site", rule, "synchronous_node_count", count));
    return layout;
  }

  private static Confirmations seen(Layout layout, String awaited, String streaming) {
    TreeMap<String, Long> confirmed = new TreeMap<>();
    Layout.letters(streaming).forEach(name -> confirmed.put(name, layout.position(name).offset()));
    List<String> names = Layout.letters(awaited);
    return new Confirmations(
        Optional.of(new SyncStandbys(false, names.size(), SyncStandbys.names(names))), confirmed);
  }
}
