package io.matriarch.testkit.sim.run;

import io.matriarch.core.api.NodeSettings;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import io.matriarch.core.internal.machine.HaMachine;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import io.matriarch.core.internal.shared.upgrade.UpgradeRun;
import io.matriarch.core.internal.state.WatchdogState;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.FailoverRequest;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.Tags;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.wire.FailoverCodec;
import io.matriarch.operations.internal.restart.Run;
import io.matriarch.testkit.sim.check.Checker;
import io.matriarch.testkit.sim.check.ClusterFacts;
import io.matriarch.testkit.sim.check.Exemption;
import io.matriarch.testkit.sim.check.Findings;
import io.matriarch.testkit.sim.check.Invariant;
import io.matriarch.testkit.sim.check.Stalemates;
import io.matriarch.testkit.sim.client.AckLedger;
import io.matriarch.testkit.sim.client.WriterClient;
import io.matriarch.testkit.sim.fault.Fault;
import io.matriarch.testkit.sim.fault.FaultTargets;
import io.matriarch.testkit.sim.fault.PlannedFault;
import io.matriarch.testkit.sim.fault.RestoreOrder;
import io.matriarch.testkit.sim.fault.Swarm;
import io.matriarch.testkit.sim.net.Latency;
import io.matriarch.testkit.sim.net.SimNetwork;
import io.matriarch.testkit.sim.node.RollingRestarts;
import io.matriarch.testkit.sim.node.SimNode;
import io.matriarch.testkit.sim.postgres.RemoteSite;
import io.matriarch.testkit.sim.postgres.SimPostgres;
import io.matriarch.testkit.sim.postgres.Wal;
import io.matriarch.testkit.sim.store.SimStore;
import io.matriarch.testkit.sim.world.Dice;
import io.matriarch.testkit.sim.world.SimClock;
import io.matriarch.testkit.sim.world.World;
import io.matriarch.testkit.store.HeldLease;
import io.matriarch.testkit.store.StoreKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/** One world with a cluster in it. */
public final class SimCluster implements FaultTargets {
  /** Not fit to lead, or not the one to. */
  private static final Set<String> NOT_ELECTED = Set.of("600.16", "600.25", "600.50", "600.90");

  private static final ClusterId ID = new ClusterId("service", "sim");

  private final World world;
  private final Swarm swarm;
  private final RemoteSite remote;
  private final SimNetwork network;
  private final SimStore store;
  private final List<SimNode> nodes = new ArrayList<>();
  private final AckLedger ledger;
  private final RollingRestarts rolling;
  private final Optional<RestoreOperator> restores;
  private final WriterClient writer;
  private final List<Checker> checkers = new ArrayList<>();
  private final Map<String, Object> configured = new TreeMap<>();
  private boolean followsOtherClusters;

  /**
   * @param threw takes the name of a node whose machine threw, and what it threw
   */
  public SimCluster(
      World world, Swarm swarm, HaMachine machine, BiConsumer<String, RuntimeException> threw) {
    this.world = world;
    this.swarm = swarm;
    Announcer announcer = new Announcer(world, nodes, checkers, threw);
    this.network = new SimNetwork(swarm.nodes() + 1);
    this.remote = new RemoteSite(world, swarm.nodes(), network);
    this.store = new SimStore(world, network, swarm.flavour(), swarm.slowShare(), announcer);
    this.ledger = new AckLedger(announcer::acknowledged);
    SimNode.Surroundings around =
        new SimNode.Surroundings(
            world,
            network,
            new Latency(world.dice("network", "latency"), swarm.slowShare()),
            store,
            source ->
                source.kind() == ReplicationSource.Kind.REMOTE
                    ? Optional.of(remote.primary())
                    : node(source.name()).map(SimNode::server),
            this::node,
            this::settings,
            machine,
            announcer,
            swarm.fastFailoverScale() > 0);
    for (int index = 0; index < swarm.nodes(); index++) {
      nodes.add(node(world, index, around, announcer));
    }
    if (swarm.faults().stream().anyMatch(planned -> planned.fault().ofRemoteCluster())) {
      followOtherClusters();
    }
    this.rolling = new RollingRestarts(around, nodes, this::rolled);
    this.restores =
        swarm.restores()
            ? Optional.of(
                new RestoreOperator(
                    this,
                    () -> checkers.forEach(Checker::orderingRestore),
                    wanted -> checkers.forEach(checker -> checker.restoreTargeted(wanted))))
            : Optional.empty();
    this.writer =
        new WriterClient(
            world,
            nodes.stream().map(SimNode::server).toList(),
            ledger,
            (server, commit) ->
                checkers.forEach(checker -> checker.cancelled(nodes.get(server.host()), commit)),
            swarm.writeEvery(),
            swarm.largestCommit());
  }

  private SimNode node(World world, int index, SimNode.Surroundings around, Announcer announcer) {
    String name = String.valueOf((char) ('a' + index));
    Dice dice = world.dice(name, "clock");
    SimClock clock = new SimClock(world, dice.seconds(0, 100_000));
    clock.runAt(1 + dice.fraction(-swarm.drift(), swarm.drift()));
    SimPostgres server =
        new SimPostgres(world, index, name, network, around.neighbours(), announcer);
    server.rewinds(swarm.rewinds());
    return new SimNode(index, clock, server, watchdog(world), around);
  }

  /** In some of the clusters that have one, leading depends on it. */
  private WatchdogState.Need watchdog(World world) {
    boolean required = world.dice("cluster", "watchdog").chance(0.4);
    if (!swarm.guarded()) {
      return WatchdogState.Need.NONE;
    }
    return required ? WatchdogState.Need.REQUIRED : WatchdogState.Need.WANTED;
  }

  private NodeSettings settings(NodeName name) {
    return new NodeSettings(
        ID,
        name,
        "postgres://" + name + ":5432/postgres",
        "",
        "http://" + name + ":8008/patroni",
        Tags.NONE,
        Optional.of(swarm.clusterConfig()),
        false,
        swarm.sites().of(node(name).orElseThrow().index()));
  }

  /** Without this, {@code standby_cluster} is a mode that the nodes cannot carry out. */
  void followOtherClusters() {
    followsOtherClusters = true;
    nodes.forEach(SimNode::followOtherClusters);
  }

  void check(Checker checker) {
    checkers.add(checker);
  }

  /** Starts all agents, on empty hosts, and the client. */
  void start() {
    nodes.forEach(SimNode::startAgent);
    writer.start();
    tick();
  }

  private void tick() {
    checkers.forEach(Checker::secondPassed);
    restores.ifPresent(RestoreOperator::repeat);
    world.after(Duration.ofSeconds(1), this::tick);
  }

  @Override
  public World world() {
    return world;
  }

  @Override
  public RemoteSite remote() {
    return remote;
  }

  @Override
  public boolean standbyCluster() {
    return followsOtherClusters && configured.containsKey("standby_cluster");
  }

  @Override
  public void changeSynchronousMode(boolean begin) {
    configure(
        "synchronous_mode",
        begin ? Optional.of(swarm.replication().exchangedMode()) : Optional.empty());
  }

  @Override
  public void changeSynchronousCount(boolean begin) {
    configure(
        "synchronous_node_count",
        begin ? Optional.of(swarm.replication().otherCount()) : Optional.empty());
  }

  @Override
  public void restoreDisk(SimNode node) {
    if (node.server().hasSnapshot()) {
      boolean wasUp = node.up();
      node.crash();
      checkers.forEach(checker -> checker.restoringDisk(node));
      node.server().restoreSnapshot();
      if (wasUp) {
        node.boot();
      }
    }
  }

  @Override
  public void crash(SimNode node) {
    checkers.forEach(checker -> checker.crashing(node));
    node.crash();
  }

  @Override
  public void losingSite(SimNode node) {
    node.site().ifPresent(site -> checkers.forEach(checker -> checker.losingSite(site)));
  }

  @Override
  public void beginRollingRestart(SimNode node) {
    rolling.begin(node);
  }

  private void rolled(Run run) {
    store.keepReadsCurrent(run.state() == Run.State.RUNNING);
    checkers.forEach(checker -> checker.rolled(run));
  }

  @Override
  public void want(RestoreOrder order, boolean begin) {
    restores.orElseThrow().want(order, begin);
  }

  /** The operator leads an open restore to its end. False if there is none. */
  boolean endsRestore() {
    return restores.filter(RestoreOperator::endsOne).isPresent();
  }

  void historyReplaced(Wal base) {
    checkers.forEach(checker -> checker.historyReplaced(base));
  }

  boolean rolls() {
    return rolling.running();
  }

  @Override
  public void restoreStore() {
    store.restoreSnapshot();
    checkers.forEach(Checker::storeRestored);
  }

  Optional<SimNode> node(NodeName name) {
    return nodes.stream().filter(node -> node.name().equals(name)).findFirst();
  }

  @Override
  public SimNetwork network() {
    return network;
  }

  @Override
  public SimStore store() {
    return store;
  }

  @Override
  public List<SimNode> nodes() {
    return List.copyOf(nodes);
  }

  @Override
  public Optional<SimNode> leader() {
    return store.image().lease().map(HeldLease::holder).flatMap(this::node);
  }

  @Override
  public void stealLease() {
    leader()
        .ifPresent(
            holder -> {
              checkers.forEach(checker -> checker.leaderKeyStolen(holder));
              store.operate(
                  keys -> {
                    keys.removeLeader();
                    return true;
                  });
            });
  }

  @Override
  public void configure(String key, Optional<Object> value) {
    value.ifPresentOrElse(given -> configured.put(key, given), () -> configured.remove(key));
    configured.compute(Run.KEY, (any, old) -> rolling.json().orElse(null));
    UpgradeRun.stored(store.image().view(MonoTime.MIN, "", store.flavour()))
        .ifPresent(run -> configured.put(UpgradeRun.KEY, Json.compact(run.encode())));
    Map<String, Object> next = withLeadersKeys();
    store.operate(
        keys -> {
          keys.write(StoreKeys.CONFIG, swarm.clusterConfig(next));
          return true;
        });
    checkers.forEach(Checker::configured);
  }

  /** An operator's edit keeps what the leader has stored for the majority rule. */
  private Map<String, Object> withLeadersKeys() {
    Map<String, Object> stored =
        store
            .image()
            .document(StoreKeys.CONFIG)
            .flatMap(document -> Json.object(document.value()))
            .orElse(Map.of());
    Map<String, Object> all = new TreeMap<>(configured);
    Json.asObject(stored.get(MajorityKeys.STATE))
        .ifPresent(
            state -> {
              all.put(MajorityKeys.STATE, Json.compact(state));
              Json.asObject(state.get("applied")).orElseThrow().forEach(all::putIfAbsent);
            });
    return all;
  }

  @Override
  public void turnFailsafe(boolean begin) {
    configure("failsafe_mode", begin ? Optional.of(!swarm.failsafe()) : Optional.empty());
  }

  @Override
  public void turnSynchronous(boolean begin) {
    configure("synchronous_mode", begin ? Optional.of(swarm.otherMode()) : Optional.empty());
  }

  @Override
  public void doubleTtl(boolean begin) {
    long ttl = swarm.longestTtl().toSeconds();
    configure("ttl", begin ? Optional.of(ttl) : Optional.empty());
  }

  @Override
  public void requestFailover(Optional<SimNode> candidate) {
    store.operate(
        keys -> {
          candidate.ifPresentOrElse(
              node ->
                  keys.write(
                      StoreKeys.FAILOVER, FailoverCodec.encode(Optional.of(failoverTo(node)))),
              () -> keys.erase(StoreKeys.FAILOVER));
          return true;
        });
  }

  /** The operator confirms that the primary of a pause has stopped only if that is true. */
  private FailoverRequest failoverTo(SimNode candidate) {
    return FailoverRequest.failover(
        candidate.name(),
        nodes.stream()
            .filter(node -> !node.server().writable())
            .map(SimNode::name)
            .filter(
                name -> store.image().status().slots().containsKey(LeaderBeacon.UNGUARDED + name))
            .toList());
  }

  public AckLedger ledger() {
    return ledger;
  }

  /**
   * Limits that operators set (the lag, the timeline, the failsafe topology, synchronous members
   * that are lost) may leave nobody who may lead. Then it is for an operator to name one: the most
   * advanced of those whose copy is whole. What came from another cluster is none of them, even if
   * it runs.
   */
  void nameALeaderIfNobodyMayLead(Stalemates stalemates, Findings findings) {
    List<SimNode> members =
        nodes.stream().filter(node -> node.server().alive() && !isForeign(node.server())).toList();
    boolean barred =
        nodes.stream().anyMatch(SimCluster::notElected)
            && members.stream().allMatch(SimCluster::notElected);
    List<SimNode> whole = members.stream().filter(node -> node.server().hasWholeCopy()).toList();
    Optional<SimNode> best =
        whole.stream().max(Comparator.comparing(node -> node.server().wal().get().position()));
    Optional<Exemption> why =
        best.filter(node -> barred && !isNamed(node))
            .flatMap(node -> stalemates.exemption(node, whole));
    if (why.isPresent()) {
      findings.excused(Invariant.L1, why.get());
      configure("check_timeline", Optional.of(false));
      requestFailover(best);
    }
  }

  private boolean isNamed(SimNode node) {
    return store
        .image()
        .document(StoreKeys.FAILOVER)
        .flatMap(document -> FailoverCodec.decode(document.value()))
        .equals(Optional.of(failoverTo(node)));
  }

  /**
   * What came from another cluster is thrown away where the cluster itself is alive, even if it
   * runs as a replica of nobody: an agent that finds this ends and leaves it alone.
   */
  void removeForeignCopies(Findings findings) {
    if (leader().isPresent()) {
      nodes.stream()
          .map(SimNode::server)
          .filter(server -> isForeign(server) && !server.writable())
          .forEach(
              server -> {
                findings.excused(Invariant.L1, Exemption.FOREIGN_DATA);
                server.loseData();
              });
    }
  }

  private boolean isForeign(SimPostgres server) {
    return server.hasData()
        && identifier().filter(own -> !own.equals(server.systemId())).isPresent();
  }

  private Optional<String> identifier() {
    return store
        .image()
        .document(StoreKeys.INITIALIZE)
        .map(Versioned::value)
        .filter(id -> !id.isEmpty());
  }

  private static boolean notElected(SimNode node) {
    return node.agent()
        .flatMap(living -> living.state().decision())
        .filter(decision -> NOT_ELECTED.contains(decision.rule().id()))
        .isPresent();
  }

  /** One primary or standby leader with the lease, and every other node streams from it. */
  boolean converged() {
    Optional<SimNode> leader = leader();
    long writers = nodes.stream().filter(node -> node.server().writable()).count();
    return writers == (standbyCluster() ? 0 : 1)
        && leader.filter(this::serves).isPresent()
        && nodes.stream().allMatch(node -> node == leader.get() || follows(node, leader.get()));
  }

  private boolean serves(SimNode leader) {
    SimPostgres server = leader.server();
    return standbyCluster()
        ? server.streaming() && server.hasSource(remote.primary().name() + ":5432")
        : server.writable() && (!server.stalls() || mustWait(leader));
  }

  /** The leader's commits have waited for long. */
  boolean stalls() {
    return leader().filter(node -> node.server().stalls()).isPresent();
  }

  /** The operator has asked for a standby, and no node may be one. */
  private boolean mustWait(SimNode leader) {
    ClusterConfig config = ClusterConfig.parse(swarm.clusterConfig(configured));
    return config.synchronous().strict()
        && nodes.stream()
            .filter(node -> node.index() != leader.index())
            .noneMatch(node -> ClusterFacts.mayBeStandby(config, leader.site(), node.site()));
  }

  private static boolean follows(SimNode node, SimNode leader) {
    return node.server().streaming()
        && node.server().hasSource(leader.name() + ":5432")
        && node.server().wal().orElseThrow().isPrefixOf(leader.server().wal().orElseThrow());
  }

  Duration longestRecovery() {
    boolean stopsSlowly =
        swarm.faults().stream()
            .map(PlannedFault::fault)
            .anyMatch(Set.of(Fault.SLOW_STOP, Fault.ENDLESS_STOP)::contains);
    // A leader that stopped as planned is awaited for primary_start_timeout, even without its disk.
    boolean losesDisk =
        swarm.faults().stream()
            .map(PlannedFault::fault)
            .anyMatch(
                Set.of(
                        Fault.MEMBER_REPLACED,
                        Fault.DATA_LOST,
                        Fault.COPY_EXCHANGED,
                        Fault.DISK_RESTORED)
                    ::contains);
    return swarm
        .longestTtl()
        .plusSeconds(60)
        .plusSeconds(stopsSlowly ? 560 : losesDisk ? 300 : 200);
  }
}
