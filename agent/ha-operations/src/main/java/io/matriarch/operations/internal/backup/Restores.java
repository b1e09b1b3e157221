package io.matriarch.operations.internal.backup;

import io.matriarch.agent.client.internal.peers.Roster;
import io.matriarch.core.api.CommandResult;
import io.matriarch.core.api.NodeStatus;
import io.matriarch.core.internal.shared.backup.RestorePoint;
import io.matriarch.core.internal.shared.backup.RestoreTarget;
import io.matriarch.core.internal.shared.config.BlockedCommits;
import io.matriarch.core.internal.shared.upgrade.Restore;
import io.matriarch.core.internal.shared.upgrade.RestoreChange;
import io.matriarch.core.internal.shared.upgrade.UpgradeChange;
import io.matriarch.core.internal.shared.upgrade.UpgradeRun;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.core.settings.ValueText;
import io.matriarch.operations.internal.upgrade.Upgrades;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Plans a point-in-time recovery of the whole cluster, and writes the operator's commands into the
 * restore's record in the store. Thread safe; all methods except {@link #progress} block.
 */
public record Restores(BackupService backups, Upgrades runs, Roster roster, Ticker ticker) {
  public static final String ROUTE = "ha/restore";

  /** Returns the restore's record from the store, and this member's progress with that restore. */
  public Map<String, Object> progress() {
    Map<String, Object> json = new TreeMap<>();
    NodeStatus status = backups.self().status();
    json.put("store_answers", status.view().isPresent());
    status
        .view()
        .flatMap(Restores::run)
        .ifPresent(
            run -> {
              json.put("run", run.encode());
              backups
                  .self()
                  .steps()
                  .filter(any -> run.leader().equals(status.name()) && run.phase().isBeforeCommit())
                  .ifPresent(
                      steps -> {
                        json.put("progress", steps.progress());
                        steps
                            .backups()
                            .address(BackupTool.Use.IN_PLACE)
                            .filter(any -> run.isAtTarget())
                            .ifPresent(address -> json.put("address", address));
                      });
            });
    return json;
  }

  private static Optional<UpgradeRun> run(ClusterView view) {
    return UpgradeRun.of(view).filter(run -> run.restore().isPresent());
  }

  /**
   * Starts a restore, or changes the target of the restore in progress. A new restore must be
   * requested on the running primary, or on any member if no primary runs. Any member can change
   * the target.
   *
   * @param planOnly store nothing, and return a description of what would happen
   */
  public CommandResult start(RestoreOrder order, boolean planOnly)
      throws ResourceException, TaskCancelled {
    Optional<NodeName> named = order.member();
    ClusterView view = backups.self().view();
    UpgradeRun open = UpgradeRun.of(view).filter(run -> !run.phase().hasEnded()).orElse(null);
    if (open != null) {
      if (open.phase() != UpgradeRun.Phase.REPLAYING
          || named.filter(name -> !name.equals(open.leader())).isPresent()) {
        throw new ResourceException(open.summary());
      }
      return retarget(open, order, planOnly);
    }
    Instant now = ticker.wallClock();
    long id =
        Math.max(now.toEpochMilli(), UpgradeRun.stored(view).map(last -> last.id() + 1).orElse(1L));
    if (!backups.self().leads()
        ? RestoreChange.runningPrimary(view).isEmpty()
        : !backups.orders().hasReplica(view)) {
      return startAlone(view, id, order, planOnly, now);
    }
    backups.self().requireLeader();
    backups.orders().gather();
    RestorePoint point = backups.orders().locate(order, backups.self().tool().seal(), now);
    for (MemberRecord member : view.members().values()) {
      // Check that every member supports restores. One that does not would elect a leader with the
      // old data.
      backups.self().call(member, Map.of("action", "ping"));
    }
    NodeName member = backups.orders().choose(point, BackupTool.Use.IN_PLACE, named).name();
    NodeStatus status = backups.self().status();
    int version =
        status
                .report()
                .map(ResourceReport::version)
                .orElse(OptionalInt.empty())
                .orElseThrow(() -> new ResourceException("the primary does not answer; try again"))
            / 10_000;
    return begin(
        read -> RestoreChange.begin(read, id, version, status.name(), member, point),
        view,
        planOnly,
        now);
  }

  private CommandResult startAlone(
      ClusterView view, long id, RestoreOrder order, boolean planOnly, Instant now)
      throws ResourceException, TaskCancelled {
    LocalMember self = backups.self();
    self.requireSchedule();
    for (MemberRecord member : view.members().values()) {
      self.call(member, Map.of("action", "ping"));
    }
    backups.orders().gather();
    int version =
        self.tool()
            .version(
                view.initialize()
                    .map(Versioned::value)
                    .filter(it -> !it.isEmpty())
                    .orElseThrow(
                        () ->
                            new ResourceException(
                                "the store lacks the cluster's system identifier")));
    RestorePoint point = backups.orders().locate(order, backups.orders().sealIfPossible(), now);
    BackupTool.Use use = order.noWayBack() ? BackupTool.Use.IN_PLACE : BackupTool.Use.ASIDE;
    NodeName member = backups.orders().chooseAlone(view, point, use, order.member()).name();
    return begin(
        read ->
            RestoreChange.beginAlone(
                read, id, version, member, point, order.noWayBack(), order.confirmedStopped()),
        view,
        planOnly,
        now);
  }

  private CommandResult begin(
      Function<ClusterView, UpgradeChange> begin, ClusterView view, boolean planOnly, Instant now)
      throws ResourceException {
    UpgradeChange change = begin.apply(view);
    if (change instanceof UpgradeChange.Refused refused) {
      throw new ResourceException(String.join("; ", refused.reasons()));
    }
    Restore restore = ((UpgradeChange.To) change).run().restore().orElseThrow();
    return planOnly
        ? CommandResult.done(String.join("\n", plan(view, restore, now)))
        : runs.change(begin);
  }

  private CommandResult retarget(UpgradeRun run, RestoreOrder order, boolean planOnly)
      throws ResourceException, TaskCancelled {
    long wanted = order.timeline().orElse(run.isAlone() ? 0 : run.end().epoch());
    // The run's id is its start time. Unless the member restores alone, the former primary has
    // archived a commit after that time, so targets up to that time can be restored.
    RestorePoint point =
        backups
            .self()
            .tool()
            .catalog(backups.self().known(), wanted, 0)
            .pointAt(
                order.target(),
                order.backup(),
                Optional.of(Instant.ofEpochMilli(run.id()))
                    .filter(any -> !run.isAlone() && wanted == run.end().epoch()));
    return planOnly
        ? CommandResult.done(
            "%s goes to %s instead, and pauses again."
                .formatted(run.leader(), point.target().words()))
        : change(now -> RestoreChange.retarget(now, point));
  }

  private List<String> plan(ClusterView view, Restore restore, Instant now) {
    NodeName member = restore.leader();
    RestorePoint point = restore.point();
    NodeStatus status = backups.self().status();
    Duration lost = Duration.between(point.time(), now);
    List<String> lines = new ArrayList<>();
    lines.add(
        "Every commit after %s is lost: %s of the last %s h %s min %s s."
            .formatted(
                point.target().words(),
                point.isTime() ? "those" : "at most those",
                lost.toHours(),
                lost.toMinutesPart(),
                lost.toSecondsPart()));
    lines.add(
        "Writes stop until you promote or abort. "
            + switch (restore.wayBack()) {
              case SPARE -> status.name() + " keeps the present data until you finish.";
              case ASIDE ->
                  member + " sets its present data aside, and keeps them until you finish.";
              case NONE -> member + " GIVES ITS PRESENT DATA UP, and no abort brings them back.";
            });
    if (restore.isAlone() && view.members().size() > 1) {
      lines.add("The other members keep their data, and follow only when you finish.");
    }
    if (!backups.self().leads()) {
      lines.add(
          "No primary runs, so the archive may lack the last commits. A failover to a replica may keep more; see matriarchctl check.");
    }
    lines.add(
        "%s replaces its data with the backup %s (%s), replays, and pauses."
            .formatted(member, point.backup(), ValueText.size(point.bytes())));
    if (point.target().kind() == RestoreTarget.Kind.NAME) {
      lines.add("Only that replay shows whether the restore point exists, so try --beside first.");
    }
    lines.add(
        "Unlogged tables will be empty. Standby clusters and subscriptions must be set up anew.");
    backups
        .self()
        .attribute("logical_slots")
        .ifPresent(names -> lines.add("These logical slots will be gone: " + names));
    int followers = restore.isAlone() ? 0 : view.members().size() - 2;
    String until =
        followers >= status.config().fewestConfirmations()
            ? "after the promotion until replicas have followed"
            : "after the promotion until you finish";
    BlockedCommits.warning(status.config(), 0, until).ifPresent(line -> lines.add(line + "."));
    roster.note(view);
    roster
        .missing()
        .forEach(away -> lines.add(away.name() + " is away, and follows when it returns."));
    return lines;
  }

  public CommandResult promote() {
    return change(RestoreChange::promote);
  }

  public CommandResult finish() {
    return runs.change(view -> run(view).isPresent() ? UpgradeChange.finish(view) : none());
  }

  public CommandResult abort(List<NodeName> confirmedStopped) {
    return runs.change(
        view ->
            run(view).isPresent()
                ? UpgradeChange.back(view, runs.markOfSpare(view), confirmedStopped)
                : none());
  }

  private CommandResult change(Function<UpgradeRun, UpgradeChange> decide) {
    return runs.change(view -> run(view).map(decide).orElseGet(Restores::none));
  }

  private static UpgradeChange none() {
    return new UpgradeChange.Refused(List.of("no restore is known; begin with --to TIME"));
  }
}
