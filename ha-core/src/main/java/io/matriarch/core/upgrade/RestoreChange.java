package io.matriarch.core.upgrade;

import io.matriarch.core.backup.RestorePoint;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.NodeName;
import java.util.List;
import java.util.Optional;

/**
 * What an operator's requests make of a restore. {@link UpgradeChange} finishes it and takes it
 * back.
 */
public final class RestoreChange {
  private RestoreChange() {}

  /** The run in which the member restores, while the primary keeps the old data. */
  public static UpgradeChange begin(
      ClusterView view,
      long id,
      int version,
      NodeName primary,
      NodeName member,
      RestorePoint point) {
    Optional<UpgradeRun> last = UpgradeRun.of(view);
    if (last.filter(run -> run.id() == id).isPresent()) {
      return new UpgradeChange.To(last.get());
    }
    UpgradeRun run =
        UpgradeRun.begun(
            id, new Restore(version, primary, member, point, false, Optional.empty()), view);
    List<String> refusals =
        UpgradeRequest.ofStore(run, view)
            .map(List::of)
            .orElseGet(() -> UpgradeRequest.ofCluster(run, view));
    return refusals.isEmpty() ? new UpgradeChange.To(run) : new UpgradeChange.Refused(refusals);
  }

  public static UpgradeChange retarget(UpgradeRun run, RestorePoint point) {
    Restore restore = run.restore().orElseThrow();
    if (run.phase().compareTo(UpgradeRun.Phase.REPLAYING) > 0) {
      return new UpgradeChange.Refused(List.of(run.summary()));
    }
    return new UpgradeChange.To(
        restore.point().equals(point) ? run : run.withKind(restore.at(point, false)));
  }

  public static UpgradeChange promote(UpgradeRun run) {
    if (run.isAtTarget()) {
      return new UpgradeChange.To(run.withPhase(UpgradeRun.Phase.PROMOTING));
    }
    return run.phase() == UpgradeRun.Phase.PROMOTING || run.isNewInForce()
        ? new UpgradeChange.To(run)
        : new UpgradeChange.Refused(List.of(run.summary()));
  }
}
