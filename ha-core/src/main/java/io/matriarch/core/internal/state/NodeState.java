package io.matriarch.core.internal.state;

import io.matriarch.core.api.NodeSettings;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.internal.plan.Decision;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.ScheduledRestart;
import io.matriarch.core.store.StoreTraits;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Everything a node knows, between two steps.
 *
 * @param settings what it was told about itself
 * @param traits what its store promises
 * @param capabilities the modes that it can carry out
 * @param config dynamic configuration in force
 * @param election present: the resource has no data, so all nodes are equally fit
 * @param store what it knows of the store
 * @param leader how long the leader record has stood still
 * @param lease its own lease
 * @param resource what it knows of its resource
 * @param tasks the task slot
 * @param survey the last questions to other members
 * @param leadership who led last, and whether this process has led
 * @param bootstrap claims to create the cluster
 * @param health since when its resource has been down, hung or without a stream
 * @param isolation since when the store and the replicas have been silent
 * @param switchover its part in a switchover
 * @param maintenance what it last published
 * @param promises what members have promised each other in failsafe mode
 * @param requests what was asked of it
 * @param failsafe its right to go on without the store
 * @param watchdog what the guard outside of this process was told
 * @param suspension its peer lease
 * @param sync who confirms its commits
 * @param decision the last decision, if one was made
 * @param decidedAt when
 * @param now when the last step was taken
 * @param wallClock the same instant for people
 * @param nextId number of the next effect
 */
@RecordBuilder
public record NodeState(
    NodeSettings settings,
    StoreTraits traits,
    Capabilities capabilities,
    ClusterConfig config,
    Optional<ElectionPolicy> election,
    StoreState store,
    LeaderObservation leader,
    LeaseState lease,
    ResourceState resource,
    TaskSlot tasks,
    SurveyState survey,
    LeadershipState leadership,
    BootstrapState bootstrap,
    HealthState health,
    IsolationState isolation,
    SwitchoverState switchover,
    MaintenanceState maintenance,
    FailsafePromises promises,
    OpenRequests requests,
    FailsafeState failsafe,
    WatchdogState watchdog,
    Suspension suspension,
    SyncState sync,
    Optional<Decision> decision,
    MonoTime decidedAt,
    MonoTime now,
    Instant wallClock,
    long nextId)
    implements NodeStateBuilder.With {

  /**
   * How long a resource found running as primary may go on before this node has looked at the
   * store; the resource may have been left by an earlier process whose lease is still being counted
   * down.
   */
  public static final Duration ADOPTION_WINDOW = Duration.ofSeconds(5);

  /**
   * The state of a node that has seen nothing yet.
   *
   * @param config configuration to begin with, until the store's is read
   */
  public static NodeState initial(
      NodeSettings settings, StoreTraits traits, ClusterConfig config, MonoTime now) {
    return initial(settings, traits, config, Optional.empty(), now);
  }

  /** The same, for a resource without data if there is a policy for that. */
  public static NodeState initial(
      NodeSettings settings,
      StoreTraits traits,
      ClusterConfig config,
      Optional<ElectionPolicy> election,
      MonoTime now) {
    return NodeStateBuilder.builder()
        .settings(settings)
        .traits(traits)
        .config(config)
        .election(election)
        .store(StoreState.unknown(now))
        .leader(LeaderObservation.NONE)
        .lease(LeaseState.NONE)
        .resource(ResourceState.unknown(now))
        .tasks(TaskSlot.IDLE)
        .survey(SurveyState.NONE)
        .leadership(LeadershipState.initial(now.plus(ADOPTION_WINDOW)))
        .bootstrap(BootstrapState.NONE)
        .health(HealthState.INITIAL)
        .isolation(IsolationState.NONE)
        .switchover(SwitchoverState.NONE)
        .maintenance(MaintenanceState.NONE)
        .promises(FailsafePromises.initial(now))
        .requests(OpenRequests.EMPTY)
        .failsafe(FailsafeState.NONE)
        .watchdog(WatchdogState.of(WatchdogState.Need.NONE))
        .suspension(Suspension.NONE)
        .sync(SyncState.initial())
        .capabilities(Capabilities.NONE)
        .decidedAt(MonoTime.MIN)
        .now(now)
        .wallClock(Instant.EPOCH)
        .nextId(1)
        .build();
  }

  public boolean stateless() {
    return election.isPresent();
  }

  /** Paused, and there is something that goes on without a lease then. */
  public boolean leftAlone() {
    return config.paused() && !stateless();
  }

  /** The same node with a guard outside of its process. */
  public NodeState watchedBy(WatchdogState.Need need) {
    return withWatchdog(WatchdogState.of(need));
  }

  /** The same node with a restart that an earlier process has accepted. */
  public NodeState restartingAt(ScheduledRestart restart) {
    return withRequests(requests.withScheduledRestart(Optional.of(restart)));
  }

  /** The same node with a store and a resource that can do this. */
  public NodeState capableOf(Capabilities modes) {
    return with().capabilities(modes).config(modes.over(config)).build();
  }

  /** The cluster follows another one, so no member becomes primary. */
  public boolean inStandbyCluster() {
    return capabilities.standbyCluster() && config.standbyCluster().isPresent();
  }

  /**
   * The watchdog still goes by what an earlier process has told it, and so does this one: until
   * then what is found running may go on.
   */
  public NodeState inheriting(GuardOrders orders) {
    return with()
        .leadership(
            leadership.withAdoptedUntil(orders.fenceAt()).withOrdersFound(Optional.of(orders)))
        .watchdog(watchdog.inheriting(orders))
        .build();
  }

  public NodeName self() {
    return settings.name();
  }
}
