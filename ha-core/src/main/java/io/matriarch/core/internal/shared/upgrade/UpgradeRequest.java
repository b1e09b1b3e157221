package io.matriarch.core.internal.shared.upgrade;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.ConfigChange;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.SynchronousReplication.CrossSite;
import io.matriarch.core.internal.shared.config.BlockedCommits;
import io.matriarch.core.internal.shared.operations.Operation;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.wire.FailoverCodec;
import io.matriarch.core.wire.SyncCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * An operator's request for a major upgrade, and what the store alone can say to it.
 *
 * @param version the new major version
 * @param checkOnly it ends after the rehearsal
 * @param noWayBack no replica keeps the old version
 * @param spare the replica that keeps it; by default the one that is missed least
 * @param allowNoReplica the upgrade is committed even if no replica has followed it
 */
public record UpgradeRequest(
    int version,
    boolean checkOnly,
    boolean noWayBack,
    Optional<NodeName> spare,
    boolean allowNoReplica) {

  private static final Duration SHORTEST_PATIENCE = Duration.ofSeconds(30);
  private static final int REHEARSALS_OF_PATIENCE = 3;
  private static final Duration STOP_LINK_AND_START = Duration.ofSeconds(5);

  /** For about how long writes will stop. */
  public static Duration estimate(Duration rehearsed) {
    return rehearsed.plus(STOP_LINK_AND_START);
  }

  /** How long writes stay stopped for a replica that does not report, before it is left behind. */
  public static Duration patience(Duration rehearsed) {
    return SHORTEST_PATIENCE.plusSeconds(
        rehearsed.multipliedBy(REHEARSALS_OF_PATIENCE).toSeconds());
  }

  /** The run that this request would begin. */
  public UpgradeRun plan(ClusterView view, NodeName leader, int from, Instant now) {
    long id =
        Math.max(now.toEpochMilli(), UpgradeRun.stored(view).map(last -> last.id() + 1).orElse(1L));
    List<MemberRecord> others =
        view.members().values().stream().filter(member -> !member.name().equals(leader)).toList();
    Optional<SyncCodec.Sync> sync = view.sync().map(Versioned::value).flatMap(SyncCodec::decode);
    CrossSite crossSite =
        ClusterConfig.parse(view.config().map(Versioned::value).orElse("{}"))
            .synchronous()
            .crossSite();
    Optional<String> home = view.member(leader).flatMap(MemberRecord::site);
    List<MemberRecord> preferred =
        others.stream()
            .filter(member -> mayConfirm(member) && crossSite.prefers(home, member.site()))
            .toList();
    Comparator<MemberRecord> missedLeastLast =
        Comparator.comparing((MemberRecord member) -> !mayConfirm(member))
            .thenComparing(member -> !crossSite.admits(home, member.site()))
            // Without its only remote standby, no commit would leave the primary's site.
            .thenComparing(member -> !preferred.equals(List.of(member)))
            .thenComparing(member -> member.tags().nofailover())
            .thenComparing(member -> sync.filter(it -> it.lists(member.name())).isEmpty())

            // A site keeps its only member.
            .thenComparingLong(
                member ->
                    view.members().values().stream()
                        .filter(other -> other.site().equals(member.site()))
                        .count())
            .thenComparing(MemberRecord::name);
    Optional<NodeName> kept =
        noWayBack
            ? Optional.empty()
            : spare.or(() -> others.stream().max(missedLeastLast).map(MemberRecord::name));
    return UpgradeRun.begun(
        id,
        Upgrade.of(from, version, leader)
            .withSpare(kept)
            .withAllowNoReplica(allowNoReplica)
            .withPatience(SHORTEST_PATIENCE)
            .withReplicas(
                others.stream()
                    .map(MemberRecord::name)
                    .filter(name -> !kept.equals(Optional.of(name)))
                    .toList()),
        view);
  }

  /** Commits can wait for this member. */
  public static boolean mayConfirm(MemberRecord member) {
    return !member.tags().nosync() && !member.tags().nostream();
  }

  /** Why the run must not begin now, a line each. It is asked again after the rehearsal. */
  public List<String> refusals(UpgradeRun run, ClusterView view) {
    Optional<String> unfit = ofStore(run, view);
    if (unfit.isPresent()) {
      return List.of(unfit.get());
    }
    List<String> lines = new ArrayList<>(ofCluster(run, view));
    Upgrade upgrade = run.upgrade().orElseThrow();
    ClusterConfig config = ClusterConfig.parse(view.config().orElseThrow().value());
    long confirmers =
        upgrade.replicas().stream()
            .flatMap(name -> view.member(name).stream())
            .filter(UpgradeRequest::mayConfirm)
            .count();
    if (upgrade.needsStandby(config) && confirmers == 0) {
      lines.add(
          "no upgraded replica could be a synchronous standby; name another spare, or add a member");
    } else {
      BlockedCommits.warning(config, confirmers, "on the new version until more replicas stream")
          .ifPresent(lines::add);
    }
    if (version <= upgrade.from()) {
      lines.add(
          "the cluster runs version %s; name a higher one than that".formatted(upgrade.from()));
    }
    if (noWayBack && spare.isPresent()) {
      lines.add("a spare is a way back; name one, or give --no-way-back");
    } else if (!noWayBack && upgrade.replicas().isEmpty()) {
      lines.add("a way back needs three members; add one, or take a backup and give --no-way-back");
    }
    upgrade.awaited().stream()
        .filter(name -> name.equals(run.leader()) || view.member(name).isEmpty())
        .forEach(name -> lines.add(name + " is no replica of this cluster"));
    view.members()
        .values()
        .forEach(
            member ->
                ofMember(upgrade, member).ifPresent(why -> lines.add(member.name() + " " + why)));
    return lines;
  }

  static Optional<String> ofStore(UpgradeRun run, ClusterView view) {
    if (view.config().map(Versioned::value).filter(ClusterConfig::isUsable).isEmpty()
        || run.oldSystemId().isEmpty()
        || !run.fits(view)) {
      return Optional.of("the store lacks the cluster's configuration or system identifier");
    }
    return UpgradeRun.of(view)
        .filter(last -> !last.phase().hasEnded() || last.id() >= run.id())
        .flatMap(
            other ->
                operation(run)
                    .refusalBeside(operation(other))
                    .map(why -> why + ". " + other.summary()));
  }

  /** Why that operation may not begin, if a run has stopped the cluster. */
  public static Optional<String> refusalWhileStopped(Operation beginning, ClusterView view) {
    return UpgradeRun.of(view)
        .filter(run -> run.phase().standsStill())
        .flatMap(run -> beginning.refusalBeside(operation(run)));
  }

  private static Operation operation(UpgradeRun run) {
    return run.restore().isPresent() ? Operation.RESTORE : Operation.UPGRADE;
  }

  static List<String> ofCluster(UpgradeRun run, ClusterView view) {
    ClusterConfig config = ClusterConfig.parse(view.config().orElseThrow().value());
    List<String> lines = new ArrayList<>();
    if (run.isAlone()) {
      RestoreChange.runningPrimary(view)
          .filter(name -> !name.equals(run.leader()))
          .ifPresent(name -> lines.add(name + " is the running primary; try again"));
      UnleashedPrimary.refusal(run.restore().orElseThrow(), view).ifPresent(lines::add);
    } else if (view.leader().filter(lock -> lock.holder().equals(run.primary())).isEmpty()) {
      lines.add(run.primary() + " is not the leader; try again");
    }
    if (config.paused()) {
      lines.add("the cluster is paused; resume it");
    }
    if (config.standbyCluster().isPresent()) {
      lines.add("a standby cluster cannot be upgraded; upgrade its source, and clone it anew");
    }
    config.unbuiltModes().forEach(mode -> lines.add(mode + " is not supported"));
    if (view.failover().map(Versioned::value).flatMap(FailoverCodec::decode).isPresent()) {
      lines.add("a switchover is requested or scheduled; wait for it, or flush it");
    }
    if (Json.object(config.text())
        .flatMap(document -> Json.asObject(document.get(ConfigChange.RUN_KEY)))
        .filter(restart -> "running".equals(restart.get("state")))
        .isPresent()) {
      operation(run).refusalBeside(Operation.ROLLING_RESTART).ifPresent(lines::add);
    }
    return lines;
  }

  private static Optional<String> ofMember(Upgrade upgrade, MemberRecord member) {
    boolean leads = member.name().equals(upgrade.primary());
    if (!member.native_()) {
      return Optional.of("runs Patroni; replace it with Matriarch first");
    }
    if (!leads && !upgrade.awaited().contains(member.name())) {
      return Optional.of("has joined during the rehearsal; try again");
    }
    if (member.state() != RunState.RUNNING) {
      return Optional.of("is not running; start it, or stop its agent");
    }
    if (!leads && !member.replicationState().equals(Optional.of("streaming"))) {
      return Optional.of("does not stream; wait until it does, or stop its agent");
    }
    if (member.pendingRestart()) {
      return Optional.of("has parameters that wait for a restart; restart it first");
    }
    return member.scheduledRestart().map(any -> "has a scheduled restart; flush it");
  }
}
