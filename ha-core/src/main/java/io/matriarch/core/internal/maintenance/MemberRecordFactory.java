package io.matriarch.core.internal.maintenance;

import io.matriarch.core.config.ConfigProblem;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.election.CandidateData;
import io.matriarch.core.internal.election.ElectionDryRun;
import io.matriarch.core.internal.election.Eligibility;
import io.matriarch.core.internal.election.FailoverObstacle;
import io.matriarch.core.internal.election.PausedPrimaryGuard;
import io.matriarch.core.internal.election.RequiredPosition;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.SwitchoverPreflight;
import io.matriarch.core.internal.election.SyncMembers;
import io.matriarch.core.internal.election.TakeOverVotes;
import io.matriarch.core.internal.election.TwinTimeline;
import io.matriarch.core.internal.election.UpgradeStanding;
import io.matriarch.core.internal.election.Upstream;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.internal.plan.Intent;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.shared.upgrade.RunCodec;
import io.matriarch.core.internal.state.LeaseState;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.internal.state.TaskSlot;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.ParameterChange;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Signals;
import io.matriarch.core.model.Tags;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.DataState;
import io.matriarch.core.resource.UpgradeMark;
import io.matriarch.core.settings.LastGoodConfig;
import io.matriarch.core.wire.TlsCodec;
import io.matriarch.core.wire.Versions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/** What a node says of itself, to the store and on its status pages. */
public final class MemberRecordFactory {

  private static final int MOST_SLOTS_LISTED = 10;
  private static final int FAILED_CLONES = 3;
  private static final int MOST_SETTINGS_LISTED = 10;

  private MemberRecordFactory() {}

  public static MemberRecord of(NodeState state) {
    Optional<ResourceReport> report = state.resource().report();
    RunState runState = runState(state);
    boolean positions =
        runState == RunState.RUNNING
            || runState == RunState.STARTING
            || runState == RunState.RESTARTING;
    boolean replica = report.filter(r -> r.role() == Role.REPLICA).isPresent();
    Optional<Position> position =
        report
            .flatMap(ResourceReport::position)
            .filter(any -> !UpgradeStanding.hasOtherVersion(new Situation(state, state.now())));
    SortedMap<String, ParameterChange> pending =
        report.map(ResourceReport::pendingRestart).orElseGet(TreeMap::new);
    return new MemberRecord(
        state.self(),
        state.settings().connUrl(),
        state.settings().apiUrl(),
        runState,
        role(state),
        Versions.PROTOCOL,
        published(state).addTo(ownTags(state)),
        positions ? number(position.map(Position::offset)) : OptionalLong.empty(),
        positions && replica ? report.get().received() : OptionalLong.empty(),
        positions && replica ? report.get().replayed() : OptionalLong.empty(),
        positions && replica ? report.flatMap(ResourceReport::replicationState) : Optional.empty(),
        number(position.map(Position::epoch).filter(epoch -> epoch > 0)),
        report.filter(ResourceReport::checkpointPending).isPresent(),
        !pending.isEmpty(),
        pending,
        state.requests().scheduledRestart(),
        state.settings().proxyUrl(),
        state.config().paused()
            && !PausedPrimaryGuard.awaitsNote(new Situation(state, state.now())),
        true,
        state.capabilities().epochs()
            ? Optional.of(new Situation(state, state.now()).toldEpochs())
            : Optional.empty(),
        state.settings().site(),
        report.flatMap(seen -> TlsCodec.decode(seen.attributes().get(ResourceReport.TLS))),
        true,
        report
            .map(seen -> seen.attributes().get(ResourceReport.REQUIREMENTS))
            .map(String::valueOf));
  }

  /**
   * Its tags as an answer to others tells them: a replica that work has spoiled never leads, so
   * nobody must wait for it or hand over to it, however far it is. Not so in the store, where a
   * record may outlive that: then nobody would ask a copy that is whole again. Nor while it runs
   * writable: that is in everybody's way, whatever it is worth. A member whose promotion was
   * refused a moment ago is not waited for either.
   */
  public static Tags tags(NodeState state) {
    Situation s = new Situation(state, state.now());
    boolean mustNotLead =
        UpgradeStanding.hasOtherVersion(s)
            || state
                .resource()
                .report()
                .filter(ResourceReport::spoiled)
                .filter(report -> report.role() != Role.PRIMARY)
                .isPresent();
    boolean refused = state.now().isBefore(state.leadership().refusedUntil());
    boolean voting =
        state.leadership().leaderlessSince().isPresent()
            && state.config().synchronous().mode() != Mode.OFF;
    boolean hung = hangs(state);
    boolean restarted = !state.sync().continuity().intact() && (voting || mayBeCounted(state));
    boolean abandoned =
        state.leadership().leaderlessSince().isPresent()
            && RequiredPosition.waitsOnAbandonedTimeline(s);
    Optional<CandidateData> copy =
        state.capabilities().epochs() && state.config().synchronous().mode() != Mode.OFF
            ? s.copy()
            : Optional.empty();
    Tags own = ownTags(state);
    // Whoever waits for an ordered copy must not take the old one for it.
    boolean ordered = state.requests().rebuild().isPresent();
    boolean copyDue =
        ordered
            && state
                .tasks()
                .running()
                .filter(task -> task.spec() instanceof TaskSpec.Reinitialize && !task.cancelled())
                .filter(task -> !task.stage().equals(TaskSlot.BEGUN))
                .isEmpty();
    Optional<String> copyFailure =
        state
            .tasks()
            .failures()
            .filter(last -> ordered && last.of(TaskSpec.Reinitialize.class))
            .map(TaskSlot.Failures::message);
    boolean barred = mustNotLead || refused || hung;
    return (copyDue ? published(state).with(Signal.DISCARDING) : published(state))
        .with(Signal.UNFIT, barred ? null : onlyUnfit(state).orElse(null))
        .with(Signal.REINIT_FAILURE, copyFailure.orElse(null))
        .with(
            Signal.FAILOVER_OBSTACLE,
            state.decision().flatMap(last -> FailoverObstacle.among(last.facts())).orElse(null))
        .with(Signal.REPLAY_STUCK, s.report().flatMap(ResourceReport::replayStuck).orElse(null))
        .with(Signal.VOTING, voting)
        .with(Signal.DETACHED, voting && TakeOverVotes.detached(s))
        .with(Signal.EPOCHS, copy.map(it -> ElectionDryRun.told(s, it)).orElse(null))
        .with(Signal.CASCADES_FROM, Upstream.feedingReplica(s).map(NodeName::value).orElse(null))
        .with(Signal.RESTARTED, restarted)
        .with(Signal.ABANDONED_TIMELINE, abandoned)
        .with(Signal.TWIN_TIMELINE, TwinTimeline.suspected(s))
        .with(Signal.SPOILED, mustNotLead)
        .addTo(barred ? with(own, "nofailover", true) : own);
  }

  /**
   * A replica's answer counts as a vote also before it has read of the election, or of the mode.
   */
  private static boolean mayBeCounted(NodeState state) {
    return (state.config().synchronous().mode() != Mode.OFF || state.store().view().isEmpty())
        && !state.inStandbyCluster()
        && new Situation(state, state.now()).running(Role.REPLICA);
  }

  /** No commit is to wait for a replica that is about to stop. */
  private static Tags ownTags(NodeState state) {
    Tags tags = state.settings().tags();
    if (onlyUnfit(state).isPresent()) {
      // Older agents and Patroni understand this tag, so they do not wait for this member either.
      tags = with(tags, "nofailover", true);
    }
    if (lacksWal(state)) {
      tags = with(tags, "noloadbalance", true);
    }
    if (UpgradeStanding.isSetAside(new Situation(state, state.now()))) {
      for (String tag : List.of("nofailover", "nosync", "nostream")) {
        tags = with(tags, tag, true);
      }
    }
    return state.sync().leavingSince().isPresent() || hasLeftToStop(state)
        ? with(with(tags, "nosync", true), "sync_priority", 0)
        : tags;
  }

  private static boolean setsNosyncItself(NodeState state) {
    return state.config().synchronous().mode() != Mode.OFF
        && SwitchoverPreflight.mayConfirm(state.settings().tags())
        && ownTags(state).nosync();
  }

  /** An unlisted replica streams until its server stops, and the leader would list it again. */
  private static boolean hasLeftToStop(NodeState state) {
    RunState runState = runState(state);
    return (runState == RunState.RESTARTING || runState == RunState.STOPPING)
        && role(state) == Role.REPLICA
        && new Situation(state, state.now())
            .sync()
            .filter(it -> !it.lists(state.self()))
            .isPresent();
  }

  /** Why the member cannot serve the data, unless a manual failover could not promote it anyway. */
  private static Optional<String> onlyUnfit(NodeState state) {
    Situation s = new Situation(state, state.now());
    return Eligibility.unfit(s)
        .filter(_ -> !state.settings().tags().nofailover() && !UpgradeStanding.isSetAside(s));
  }

  private static Tags with(Tags tags, String name, Object value) {
    Map<String, Object> values = new LinkedHashMap<>(tags.values());
    values.put(name, value);
    return new Tags(values);
  }

  /** The signals that the record in the store has too. */
  private static Signals published(NodeState state) {
    Optional<ResourceReport> report = state.resource().report();
    Map<String, Object> reported = report.map(ResourceReport::attributes).orElse(Map.of());
    Optional<String> copied =
        state
            .tasks()
            .running()
            .filter(task -> makesCopy(task.spec()))
            .map(task -> task.stage().replaceFirst(".*\\b(\\d+ %).*", "$1"))
            .filter(share -> share.matches("\\d+ %"));
    Optional<List<String>> abandoned =
        Json.asObject(reported.get(Signal.ABANDONED_SLOTS.tag()))
            .map(slots -> slots.keySet().stream().limit(MOST_SLOTS_LISTED).toList());
    boolean discarding =
        state.sync().leavingSince().isPresent()
            && SyncMembers.waitsToDiscard(new Situation(state, state.now()));
    return unusedSettings(state, reported)
        .with(Signal.COPIED, copied.orElse(null))
        .with(Signal.ABANDONED_SLOTS, abandoned.orElse(null))
        .with(Signal.DISK_FULL, report.filter(ResourceReport::diskFull).isPresent())
        .with(Signal.REPLAY_BLOCKED, report.filter(ResourceReport::replayBlocked).isPresent())
        .with(Signal.HUNG, hangs(state))
        .with(Signal.UNFIT, onlyUnfit(state).orElse(null))
        .with(Signal.NEEDS_CLONE, needsClone(state))
        .with(
            Signal.UNGUARDED_SOURCE,
            PausedPrimaryGuard.streamedFrom(new Situation(state, state.now())).orElse(null))
        .with(Signal.RECOVERY, recovery(state).orElse(null))
        .with(Signal.TEMPORARY_NOSYNC, setsNosyncItself(state))
        .with(Signal.DISCARDING, discarding);
  }

  /** Which configured values are not in force, and why. */
  private static Signals unusedSettings(NodeState state, Map<String, Object> reported) {
    List<Object> ignored = new ArrayList<>();
    Map<String, Object> kept = new TreeMap<>();
    for (ConfigProblem problem : LastGoodConfig.unusable(state.config())) {
      ignored.add(problem.toString());
      if (!problem.path().contains(".")) {
        kept.put(problem.path(), problem.instead());
      }
    }
    Json.asArray(reported.get(ResourceReport.IGNORED_SETTINGS)).ifPresent(ignored::addAll);
    Signals signals =
        Signals.NONE
            .with(
                Signal.IGNORED_SETTINGS,
                List.copyOf(ignored.subList(0, Math.min(ignored.size(), MOST_SETTINGS_LISTED))))
            .with(Signal.KEPT_SETTINGS, kept)
            .with(
                Signal.FAILED_START,
                state.resource().report().flatMap(ResourceReport::failedStart).orElse(null));
    return signals.has(Signal.FAILED_START)
        ? signals.with(
            Signal.FAILED_START_PARAMETERS, reported.get(ResourceReport.FAILED_START_PARAMETERS))
        : signals;
  }

  /** The replica's source no longer has the WAL that it needs. */
  private static boolean lacksWal(NodeState state) {
    return state.resource().report().filter(ResourceReport::needsClone).isPresent();
  }

  /**
   * A clone that is under way needs its slot again. An operator may order one for a sound replica.
   */
  private static boolean needsClone(NodeState state) {
    boolean cloneFails =
        state
                .tasks()
                .failures()
                .filter(
                    last -> last.of(TaskSpec.Reinitialize.class) && last.count() >= FAILED_CLONES)
                .isPresent()
            && state.resource().report().filter(ResourceReport::streaming).isEmpty()
            && state
                .decision()
                .filter(
                    last ->
                        last.plan().intent() instanceof Intent.Run run
                            && run.spec() instanceof TaskSpec.Reinitialize clone
                            && !(clone.ordered()
                                && last.facts().has(Fact.RUNNING)
                                && !last.facts().has(Fact.DIVERGED)))
                .isPresent();
    return (cloneFails || lacksWal(state)) && state.tasks().running().isEmpty();
  }

  private static boolean hangs(NodeState state) {
    return state.resource().report().filter(ResourceReport::isHung).isPresent();
  }

  /** How far a long recovery is, in the resource's words. */
  public static Optional<String> recovery(NodeState state) {
    return state.resource().report().flatMap(ResourceReport::recovery);
  }

  /** The life-cycle state: what is being done tells more than what was last seen. */
  public static RunState runState(NodeState state) {
    Optional<TaskSpec> task = state.tasks().running().map(TaskSlot.Running::spec);
    if (task.filter(spec -> spec instanceof TaskSpec.Bootstrap).isPresent()) {
      return RunState.INITIALIZING;
    }
    if (task.filter(MemberRecordFactory::makesCopy).isPresent()) {
      return RunState.CREATING_REPLICA;
    }
    if (task.filter(spec -> spec instanceof TaskSpec.Restart).isPresent()) {
      return RunState.RESTARTING;
    }
    if (task.filter(spec -> spec instanceof TaskSpec.Start).isPresent()) {
      return RunState.STARTING;
    }
    if (task.filter(spec -> spec instanceof TaskSpec.Stop).isPresent()) {
      return RunState.STOPPING;
    }
    return state.resource().report().map(report -> seen(state, report)).orElse(RunState.STOPPED);
  }

  private static boolean makesCopy(TaskSpec spec) {
    return spec instanceof TaskSpec.Reinitialize || spec instanceof TaskSpec.Restore;
  }

  private static RunState seen(NodeState state, ResourceReport report) {
    return switch (report.running()) {
      case RUNNING, UNRESPONSIVE -> RunState.RUNNING;
      case STARTING -> RunState.STARTING;
      case STOPPED -> stopped(state, report);
    };
  }

  /** In pause nobody is to be alarmed, since nobody will start it. */
  private static RunState stopped(NodeState state, ResourceReport report) {
    if (state.config().paused()
        || UpgradeMark.of(report)
            .filter(mark -> RunCodec.isOfRestore(mark) && report.systemId().isEmpty())
            .isPresent()) {
      return RunState.STOPPED;
    }
    boolean startFailed =
        state.tasks().failures().filter(f -> f.of(TaskSpec.Start.class)).isPresent();
    if (startFailed) {
      return RunState.START_FAILED;
    }
    // A task stops and starts servers, so only a look after its end can show a crash.
    boolean settled = state.tasks().running().isEmpty() && state.resource().barrier().isEmpty();
    return settled && report.data() == DataState.PRESENT && !report.cleanShutdown()
        ? RunState.CRASHED
        : RunState.STOPPED;
  }

  /** The role: a stopped primary is no primary. */
  public static Role role(NodeState state) {
    boolean promoting =
        state
            .tasks()
            .running()
            .filter(task -> task.spec() instanceof TaskSpec.Promote && task.pastNoReturn())
            .isPresent();
    if (promoting || promotedUnseen(state)) {
      return Role.PROMOTED;
    }
    if (state.inStandbyCluster()
        && state.lease() instanceof LeaseState.Held
        && new Situation(state, state.now()).followsRemote()) {
      return Role.STANDBY_LEADER;
    }
    return state
        .resource()
        .report()
        .map(
            report -> {
              if (report.data() == DataState.EMPTY) {
                return Role.UNINITIALIZED;
              }
              boolean demoted = report.role() == Role.PRIMARY && !report.running().alive();
              if (demoted) {
                return startsAsReplica(state) ? Role.REPLICA : Role.DEMOTED;
              }
              return report.role();
            })
        .orElse(Role.UNINITIALIZED);
  }

  /** An election may wait to hear this, and the next look would tell it too late. */
  private static boolean startsAsReplica(NodeState state) {
    return state
        .tasks()
        .running()
        .filter(task -> task.spec() instanceof TaskSpec.Start start && !start.makesPrimary())
        .isPresent();
  }

  /** A promotion has ended, and nobody has looked since. */
  private static boolean promotedUnseen(NodeState state) {
    return state.resource().barrier().isPresent()
        && state.resource().mayWrite()
        && state.resource().report().filter(r -> r.role() == Role.REPLICA).isPresent();
  }

  private static OptionalLong number(Optional<Long> value) {
    return value.map(OptionalLong::of).orElse(OptionalLong.empty());
  }
}
