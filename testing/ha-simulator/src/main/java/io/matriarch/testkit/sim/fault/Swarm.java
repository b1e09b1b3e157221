package io.matriarch.testkit.sim.fault;

import io.matriarch.core.config.FailoverPolicy;
import io.matriarch.core.internal.state.LeaseTimes;
import io.matriarch.testkit.sim.world.Dice;
import io.matriarch.testkit.store.StoreFlavour;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The make-up of one run, drawn from its seed alone.
 *
 * @param nodes how many
 * @param flavour timing rules of the store
 * @param guarded every node has a guard outside of its agent
 * @param ttl of the lease
 * @param loopWait longest time between two looks
 * @param retryTimeout for calls to the store
 * @param maximumLag bytes that a new leader may lack
 * @param timelinesChecked whether it must be on the last known timeline
 * @param failsafe failsafe mode is on
 * @param replication when commits wait
 * @param rewinds copies may be realigned
 * @param primaryStartTimeout timeout with a leader's server
 * @param drift how far clocks run off, as a share; some fast, some slow
 * @param slowShare share of messages that take long
 * @param writeEvery between a client's commits
 * @param largestCommit bytes
 * @param fastFailoverScale of the times of fast failover; 0: it is off, and never switched on
 * @param disturbance how long faults come
 * @param faults the faults
 * @param sites where the nodes stand
 */
public record Swarm(
    int nodes,
    StoreFlavour flavour,
    boolean guarded,
    Duration ttl,
    Duration loopWait,
    Duration retryTimeout,
    long maximumLag,
    boolean timelinesChecked,
    boolean failsafe,
    Replication replication,
    boolean rewinds,
    Duration primaryStartTimeout,
    double drift,
    double slowShare,
    Duration writeEvery,
    int largestCommit,
    int fastFailoverScale,
    Duration disturbance,
    List<PlannedFault> faults,
    Sites sites) {
  /** The seeds from this one on draw restores in place. No search begins that high by itself. */
  public static final long RESTORES = 1_000_000_000_000L;

  /** The seeds from this one on draw slow agents and stalling disks instead. */
  public static final long SLOWNESS = 2 * RESTORES;

  /** The seeds from this one on draw agents that detach from their servers instead. */
  public static final long DETACHMENTS = 3 * RESTORES;

  private static final double USUAL_DRIFT = 0.0002;
  private static final double WORST_DRIFT = 0.019;

  /** The long runs still get about half of the processor's time. */
  private static final double SHORT = 0.75;

  private static final double IN_EPISODES = 0.5;
  private static final double WITH_FAST_FAILOVER = 0.5;

  /** The share of independent faults that is kept. With all of them a peer lease is seldom made. */
  private static final double BESIDE_FAST_FAILOVER = 0.4;

  private static final double WITH_SITES = 0.25;
  private static final double WITH_MAJORITY = 0.2;

  /** One without sites. */
  public Swarm(
      int nodes,
      StoreFlavour flavour,
      boolean guarded,
      Duration ttl,
      Duration loopWait,
      Duration retryTimeout,
      long maximumLag,
      boolean timelinesChecked,
      boolean failsafe,
      Replication replication,
      boolean rewinds,
      Duration primaryStartTimeout,
      double drift,
      double slowShare,
      Duration writeEvery,
      int largestCommit,
      int fastFailoverScale,
      Duration disturbance,
      List<PlannedFault> faults) {
    this(
        nodes,
        flavour,
        guarded,
        ttl,
        loopWait,
        retryTimeout,
        maximumLag,
        timelinesChecked,
        failsafe,
        replication,
        rewinds,
        primaryStartTimeout,
        drift,
        slowShare,
        writeEvery,
        largestCommit,
        fastFailoverScale,
        disturbance,
        faults,
        Sites.NONE);
  }

  public static Swarm of(long seed) {
    if (seed >= DETACHMENTS) {
      return DetachPlanner.deal(seed);
    }
    if (seed >= SLOWNESS) {
      return SlownessPlanner.deal(seed);
    }
    if (seed >= RESTORES) {
      // Heartbeats take most of a seed's time.
      return RestorePlanner.deal(seed, of(seed, WITH_FAST_FAILOVER / 2));
    }
    Swarm drawn = of(seed, WITH_FAST_FAILOVER);
    if (Dice.of(seed, "swarm", "sites").chance(WITH_SITES)) {
      return drawn.losingSites(seed);
    }
    return BacklogPlanner.add(
        seed,
        Dice.of(seed, "swarm", "short").chance(SHORT)
            ? OperationsPlanner.shortRun(seed, drawn)
            : OperationsPlanner.longRun(seed, drawn));
  }

  /** The short run that the seed could draw, without fast failover. */
  public static Swarm ofOperations(long seed) {
    return OperationsPlanner.shortRun(seed, withoutFastFailover(seed));
  }

  /** The run with sites that the seed could draw, without fast failover. */
  public static Swarm ofSites(long seed) {
    return withoutFastFailover(seed).losingSites(seed);
  }

  /**
   * Two sites each promote at one LSN, the first promotes again, and is then demoted. Hardly any
   * client writes, since drawn faults seldom meet one LSN twice.
   */
  public static Swarm ofTwins() {
    return new Swarm(
        2,
        StoreFlavour.EXACT,
        true,
        seconds(20),
        seconds(5),
        seconds(5),
        1_048_576,
        false,
        false,
        Replication.SYNC,
        true,
        seconds(300),
        0,
        0,
        seconds(1000),
        512,
        0,
        seconds(300),
        List.of(
            new PlannedFault(seconds(20), seconds(40), Fault.NODE_CRASH, PlannedFault.LEADER),
            new PlannedFault(seconds(100), seconds(150), Fault.CLUSTER_LOST, PlannedFault.LEADER),
            new PlannedFault(
                seconds(200), seconds(1), Fault.SWITCHOVER, PlannedFault.afterLeader(1))));
  }

  private Swarm losingSites(long seed) {
    Sites drawn = Sites.draw(Dice.of(seed, "swarm", "layout"));
    return OperationsPlanner.runWithSites(
        seed,
        new Swarm(
            drawn.layout().length(),
            flavour,
            guarded,
            ttl,
            loopWait,
            retryTimeout,
            maximumLag,
            timelinesChecked,
            failsafe,
            replication(seed, true),
            rewinds,
            primaryStartTimeout,
            drift,
            slowShare,
            writeEvery,
            largestCommit,
            fastFailoverScale,
            disturbance,
            faults,
            drawn));
  }

  /** The long run that the seed could draw, without fast failover and rolling restarts. */
  public static Swarm withoutFastFailover(long seed) {
    return of(seed, 0);
  }

  private static Swarm of(long seed, double fastShare) {
    Dice dice = Dice.of(seed, "swarm", "options");
    boolean episodes = Dice.of(seed, "swarm", "episodes").chance(IN_EPISODES);
    int nodes =
        dice.pick(
            episodes ? List.of(2, 3, 3, 3, 3, 3, 4, 4, 5) : List.of(1, 2, 3, 3, 3, 3, 3, 4, 5));
    Duration loopWait = dice.pick(List.of(seconds(10), seconds(5), seconds(2), seconds(10)));
    Duration retryTimeout = dice.pick(List.of(seconds(10), seconds(5), seconds(3)));
    Duration shortest = loopWait.plus(retryTimeout.multipliedBy(2));
    Duration ttl = dice.chance(0.5) ? shortest : shortest.plus(dice.seconds(1, 30));
    Dice fast = Dice.of(seed, "swarm", "fast failover");
    int scale = fast.chance(fastShare) ? fast.pick(List.of(1, 1, 1, 2)) : 0;
    // Heartbeats cost time, and such runs have more faults in a minute.
    Duration disturbance = dice.seconds(240, 1200).dividedBy(scale > 0 ? 2 : 1);
    List<PlannedFault> faults =
        episodes
            ? EpisodePlanner.deal(seed, nodes, disturbance)
            : FaultPlanner.deal(seed, nodes, disturbance).stream()
                .filter(any -> scale == 0 || fast.chance(BESIDE_FAST_FAILOVER))
                .toList();
    return new Swarm(
        nodes,
        dice.pick(List.of(StoreFlavour.values())),
        dice.chance(0.5) || (scale > 0 && fast.chance(0.9)),
        ttl.compareTo(seconds(20)) < 0 ? seconds(20) : ttl,
        loopWait,
        retryTimeout,
        dice.pick(List.of(0L, 16_384L, 131_072L, 1_048_576L)),
        dice.chance(0.5),
        dice.chance(episodes ? 0.15 : 0.35),
        replication(seed, episodes),
        dice.chance(0.8),
        dice.pick(List.of(seconds(300), seconds(30), seconds(10))),
        dice.chance(0.2) ? WORST_DRIFT : USUAL_DRIFT,
        dice.pick(List.of(0.0, 0.01, 0.1)),
        dice.spread(Duration.ofMillis(200), seconds(5)),
        dice.pick(List.of(512, 8192, 65_536)),
        scale,
        disturbance,
        scale > 0 ? PeerLeasePlanner.deal(seed, nodes, disturbance, faults) : faults);
  }

  private static Replication replication(long seed, boolean episodes) {
    if (Dice.of(seed, "swarm", "majority").chance(WITH_MAJORITY)) {
      return Replication.MAJORITY;
    }
    Dice dice = Dice.of(seed, "swarm", "replication");
    if (episodes && dice.chance(0.4)) {
      return dice.pick(
          List.of(Replication.QUORUM, Replication.QUORUM_TWO, Replication.QUORUM_STRICT));
    }
    return dice.chance(episodes ? 0.1 : 0.5) ? Replication.ASYNC : dice.pick(Replication.EXPLICIT);
  }

  /** Of another size. */
  public Swarm with(int otherNodes, Duration otherDisturbance, List<PlannedFault> otherFaults) {
    return new Swarm(
        otherNodes,
        flavour,
        guarded,
        ttl,
        loopWait,
        retryTimeout,
        maximumLag,
        timelinesChecked,
        failsafe,
        replication,
        rewinds,
        primaryStartTimeout,
        drift,
        slowShare,
        writeEvery,
        largestCommit,
        fastFailoverScale,
        otherDisturbance,
        List.copyOf(otherFaults),
        sites);
  }

  /** Whether an operator gives orders of a restore. */
  public boolean restores() {
    return faults.stream().anyMatch(planned -> planned.fault().ofRestore());
  }

  /** Changes after which fewer things are out of the ordinary. */
  public static List<UnaryOperator<Swarm>> plainer() {
    return List.of(
        s -> s.plain(0, s.drift, s.failsafe),
        s -> s.plain(s.slowShare, Math.min(s.drift, USUAL_DRIFT), s.failsafe),
        s -> s.plain(s.slowShare, s.drift, false));
  }

  private Swarm plain(double otherSlowShare, double otherDrift, boolean otherFailsafe) {
    return new Swarm(
        nodes,
        flavour,
        guarded,
        ttl,
        loopWait,
        retryTimeout,
        maximumLag,
        timelinesChecked,
        otherFailsafe,
        replication,
        rewinds,
        primaryStartTimeout,
        otherDrift,
        otherSlowShare,
        writeEvery,
        largestCommit,
        fastFailoverScale,
        disturbance,
        faults,
        sites);
  }

  private static Duration seconds(long seconds) {
    return Duration.ofSeconds(seconds);
  }

  /** The same with the ttl and the pauses that only members of one kind among themselves take. */
  public Swarm hurried(Duration shortTtl) {
    return new Swarm(
        nodes,
        flavour,
        guarded,
        shortTtl,
        seconds(1),
        seconds(1),
        maximumLag,
        timelinesChecked,
        failsafe,
        replication,
        rewinds,
        primaryStartTimeout,
        drift,
        slowShare,
        writeEvery,
        largestCommit,
        fastFailoverScale,
        disturbance,
        faults,
        sites);
  }

  /** While somebody has it doubled, as long as the store keeps it. */
  public Duration longestTtl() {
    return LeaseTimes.kept(ttl.multipliedBy(2), flavour.traits().longestRenewInterval());
  }

  /** In one line, without the faults. */
  public String summary() {
    return "%d nodes%s, %s store, %s, drift %.4f, disturbed for %d s, %d faults, %s"
        .formatted(
            nodes,
            sites.equals(Sites.NONE) ? "" : " in the sites " + sites.layout(),
            flavour,
            guarded ? "guarded" : "unguarded",
            drift,
            disturbance.toSeconds(),
            faults.size(),
            clusterConfig());
  }

  /** The cluster's dynamic configuration. */
  public String clusterConfig() {
    return clusterConfig(Map.of());
  }

  /** What {@code synchronous_mode} is not. */
  public Object otherMode() {
    return replication == Replication.ASYNC;
  }

  /** With some keys set otherwise. */
  public String clusterConfig(Map<String, Object> others) {
    Map<String, Object> keys = new LinkedHashMap<>();
    keys.put("ttl", ttl.toSeconds());
    keys.put("loop_wait", loopWait.toSeconds());
    keys.put("retry_timeout", retryTimeout.toSeconds());
    keys.put("maximum_lag_on_failover", maximumLag);
    keys.put("check_timeline", timelinesChecked);
    keys.put("failsafe_mode", failsafe);
    // With fast failover, a crashed primary makes way only if the key is absent.
    if (fastFailoverScale == 0
        || !primaryStartTimeout.equals(FailoverPolicy.DEFAULT.primaryStartTimeout())) {
      keys.put("primary_start_timeout", primaryStartTimeout.toSeconds());
    }
    keys.putAll(replication.keys());
    if (!sites.equals(Sites.NONE)) {
      keys.put("synchronous_cross_site", "\"" + sites.rule().text() + "\"");
    }
    if (fastFailoverScale > 0) {
      keys.put("fast_failover", true);
      keys.put("fast_failover_scale", fastFailoverScale);
    }
    if (restores()) {
      keys.put("backup", "{\"full\":\"weekly\"}");
    }
    keys.putAll(others);
    return keys.entrySet().stream()
        .map(key -> "\"" + key.getKey() + "\":" + key.getValue())
        .collect(Collectors.joining(",", "{", "}"));
  }
}
