package io.matriarch.testkit.scenario;

import io.matriarch.core.internal.effect.TaskEffect;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.Confirmations;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.ResourceReport;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/** What a look at the resource finds, and the task that the node has under way. */
final class ScriptedResource {
  Supplier<ResourceReport> report =
      () -> {
        throw new IllegalStateException("the scenario has no report");
      };

  /** Whom its commits wait for, and how far these are; absent: it cannot tell. */
  Optional<Confirmations> confirmations = Optional.empty();

  Epochs epochs = Epochs.NONE;
  boolean silent;
  private boolean commitsWait = true;
  private final SortedMap<String, Long> catchingUp = new TreeMap<>();
  Duration lookTakes = Stage.LATENCY;
  Optional<Divergence> comparison = Optional.of(Divergence.IN_LINE);
  Optional<TaskEffect.Start> task = Optional.empty();

  void waitFor(Optional<SyncStandbys> standbys) {
    confirmations = confirmations.map(old -> reported(standbys, old.confirmed()));
  }

  /** {@code awaits b}: whom an earlier process has told the server to wait for. */
  void awaits(Words words) {
    waitFor(Optional.of(new SyncStandbys(false, 1, new TreeSet<>(Set.of(words.get(1))))));
  }

  /**
   * {@code replicas b:0/5000000 c:0/5000000}: what those that stream have confirmed. A replica with
   * the suffix {@code :catchup} is connected, but does not stream yet. {@code replicas none}.
   */
  void replicas(Words words) {
    SortedMap<String, Long> confirmed = new TreeMap<>();
    catchingUp.clear();
    for (String word : words.from(1).split(" ")) {
      String[] replica = word.split(":");
      if (!word.equals("none")) {
        (replica.length > 2 ? catchingUp : confirmed)
            .put(replica[0], Lsn.parse(replica[1]).bytes());
      }
    }
    confirmations =
        Optional.of(reported(confirmations.flatMap(Confirmations::standbys), confirmed));
  }

  /** {@code commits none}: no commit waits; {@code commits wait}, the default: one does. */
  void commits(Words words) {
    commitsWait = words.get(1).equals("wait");
    waitFor(confirmations.flatMap(Confirmations::standbys));
  }

  private Confirmations reported(
      Optional<SyncStandbys> standbys, SortedMap<String, Long> confirmed) {
    return new Confirmations(standbys, confirmed, confirmed, catchingUp, true, commitsWait);
  }
}
