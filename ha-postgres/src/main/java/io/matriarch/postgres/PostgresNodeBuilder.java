package io.matriarch.postgres;

import io.matriarch.core.api.HaNode;
import io.matriarch.core.api.HaNodeBuilder;
import io.matriarch.core.api.HaThreads;
import io.matriarch.core.api.NodeListener;
import io.matriarch.core.api.NodeSettings;
import io.matriarch.core.api.Promotion;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.Timing;
import io.matriarch.core.internal.shared.node.ServedNode;
import io.matriarch.core.internal.shared.node.VetoTimeout;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Endpoint;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Tags;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.peer.PeerGateway;
import io.matriarch.core.resource.Watchdog;
import io.matriarch.core.store.ClusterStore;
import io.matriarch.core.store.StoreConnection;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreRejectedException;
import io.matriarch.core.store.StoreUnavailableException;
import io.matriarch.postgres.internal.leash.Leash;
import io.matriarch.postgres.internal.leash.MissingLeash;
import io.matriarch.postgres.internal.predecessor.ConfigHistoryFile;
import io.matriarch.postgres.internal.predecessor.DynamicConfigCache;
import io.matriarch.postgres.internal.predecessor.Incarnation;
import io.matriarch.postgres.internal.predecessor.ScheduledRestartFile;
import io.matriarch.postgres.internal.resource.PostgresResource;
import io.matriarch.postgres.internal.tls.AutomaticTls;
import io.matriarch.postgres.internal.watchdog.Watchdogs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds a {@link PostgresNode}. Most programs use {@code PostgresMember} in {@code ha-agent}
 * instead, which adds the REST API and the peers, and has the same defaults. Needed are a store, a
 * data directory, the roles' passwords, and peers with the address of the own API, without which
 * there is no failover. What says "of a new cluster" counts when this node creates it; afterwards
 * the configuration in the store does, which is changed by commands. Not thread safe; builds one
 * node.
 */
public final class PostgresNodeBuilder {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresNodeBuilder.class);
  private static final String SOCKETS = "unix_socket_directories";
  private static final int MOST_READS = 4;
  private static final Duration BETWEEN_READS = Duration.ofMillis(500);
  private static final Duration READ_STORE = Duration.ofSeconds(5);

  /** A store's client can need several seconds for its first answer on a busy machine. */
  private static final Duration CHECK_STORE = Duration.ofSeconds(20);

  private static final Duration OBSERVE = Duration.ofSeconds(10);

  private final String scope;
  private final NodeName name;
  private final NewClusterConfig dynamic = new NewClusterConfig();
  private String namespace = "service";
  private StoreConnection connection;
  private Optional<OwnStore> ownStore = Optional.empty();
  private Optional<PostgresConfig> whole = Optional.empty();
  private Path dataDirectory;
  private Optional<Path> programs = Optional.empty();
  private String listen = "127.0.0.1";
  private int port = 5432;
  private Optional<String> advertised = Optional.empty();
  private OptionalInt advertisedPort = OptionalInt.empty();
  private Optional<String> proxy = Optional.empty();
  private Credentials superuser;
  private Credentials replication;
  private Consumer<PostgresConfigBuilder> more = server -> {};
  private PeerGateway peers;
  private String apiUrl = "";
  private Tags tags = Tags.NONE;
  private String site = "";
  private boolean mayBootstrap = true;
  private Optional<ClusterSetup> setup = Optional.empty();
  private Optional<SynchronousReplication> synchronous = Optional.empty();
  private final List<NodeListener> listeners = new ArrayList<>();
  private Optional<HaThreads> threads = Optional.empty();
  private Optional<Watchdogs.Part> watchdog = Optional.empty();
  private Optional<LeashMode> leashMode = Optional.empty();
  private Consumer<HaNodeBuilder> veto = node -> {};

  private record OwnStore(ClusterStore keys, Ticker ticker) {}

  PostgresNodeBuilder(String scope, String name) {
    this.scope = scope;
    this.name = NodeName.of(name);
  }

  PostgresNodeBuilder(PostgresConfig server) {
    scope = server.scope();
    name = server.name();
    listen = server.listenAddresses().get(0);
    port = server.port();
    whole = Optional.of(server);
  }

  /**
   * First part of the keys' path in the store; default: {@code service}.
   *
   * @param value shared by all members
   * @return this builder
   */
  public PostgresNodeBuilder namespace(String value) {
    namespace = value;
    return this;
  }

  /**
   * Where leader and members are written down, e.g. {@code Stores.connect("zookeeper",
   * Map.of("hosts", "zk1:2181"))}.
   *
   * @param value may be shared; stays open when the node ends
   * @return this builder
   */
  public PostgresNodeBuilder store(StoreConnection value) {
    connection = value;
    ownStore = Optional.empty();
    return this;
  }

  /**
   * A store that was opened for this cluster and member alone, in place of a connection.
   *
   * @param value used by this node alone, which closes it
   * @param clock the one that the store was opened with
   * @return this builder
   */
  public PostgresNodeBuilder store(ClusterStore value, Ticker clock) {
    ownStore = Optional.of(new OwnStore(value, clock));
    return this;
  }

  /**
   * The server's data.
   *
   * @param value need not exist; copies are made beside it, or inside where that cannot be done
   * @return this builder
   */
  public PostgresNodeBuilder dataDirectory(Path value) {
    refuseIfWhole("dataDirectory");
    dataDirectory = value;
    return this;
  }

  /**
   * Chooses the leash, the watchdog process that stops the primary if this program dies or freezes.
   * The default is {@link LeashMode#ON}. Building blocks while the leash is compiled: once on a
   * machine, for a minute at most.
   *
   * @param mode with {@link LeashMode#OFF}, a killed program causes split brain
   * @return this builder
   */
  public PostgresNodeBuilder leash(LeashMode mode) {
    leashMode = Optional.of(mode);
    return this;
  }

  /**
   * A guard that ends the server if this program dies or freezes while it is the primary: a {@code
   * DeviceWatchdog} beside the {@link #leash}, or a {@code Leash} of your own making in its place.
   *
   * @param value used by this node alone, which closes it
   * @param required this node does not lead while it cannot be used; {@code Leash.compiled} is
   *     meant for that. A {@code Leash} that is not required counts as {@link LeashMode#ON}
   * @return this builder
   */
  public PostgresNodeBuilder watchdog(Watchdog value, boolean required) {
    watchdog = Optional.of(new Watchdogs.Part("watchdog", Objects.requireNonNull(value), required));
    return this;
  }

  /**
   * Where {@code postgres} and its tools are; default: {@link InstalledServer} finds them.
   *
   * @param directory e.g. {@code /usr/lib/postgresql/15/bin}
   * @return this builder
   */
  public PostgresNodeBuilder programs(Path directory) {
    refuseIfWhole("programs");
    programs = Optional.of(directory);
    return this;
  }

  /**
   * Where the server listens; default: 127.0.0.1, port 5432.
   *
   * @param host one address, or {@code *} for all
   * @param onPort 1 to 65535
   * @return this builder
   */
  public PostgresNodeBuilder listen(String host, int onPort) {
    refuseIfWhole("listen");
    listen = host;
    port = onPort;
    return this;
  }

  /**
   * Where clients and other members reach the server; default: where it listens.
   *
   * @param host name or address
   * @return this builder
   */
  public PostgresNodeBuilder advertise(String host) {
    advertised = Optional.of(host);
    return this;
  }

  /**
   * The address at which clients and other members reach the server, if its port differs too, as
   * behind NAT. Patroni calls it {@code connect_address}.
   *
   * @param host name or address
   * @param onPort 1 to 65535
   * @return this builder
   * @throws IllegalArgumentException this is no port
   */
  public PostgresNodeBuilder advertise(String host, int onPort) {
    advertisedPort = OptionalInt.of(checkedPort("advertise", onPort));
    return advertise(host);
  }

  /**
   * The address of a connection pool in front of the server, published as the member's {@code
   * proxy_url}; default: none.
   *
   * @param host name or address
   * @param onPort 1 to 65535
   * @return this builder
   * @throws IllegalArgumentException this is no port
   */
  public PostgresNodeBuilder proxy(String host, int onPort) {
    proxy = Optional.of(url(host, checkedPort("proxy", onPort)));
    return this;
  }

  /**
   * The administrative role, which a new cluster is created with.
   *
   * @param user its name
   * @param password never printed
   * @return this builder
   */
  public PostgresNodeBuilder superuser(String user, String password) {
    refuseIfWhole("superuser");
    superuser = Credentials.of(user, password);
    return this;
  }

  /**
   * The role with which replicas stream; created in a new cluster.
   *
   * @param user its name
   * @param password never printed
   * @return this builder
   */
  public PostgresNodeBuilder replication(String user, String password) {
    refuseIfWhole("replication");
    replication = Credentials.of(user, password);
    return this;
  }

  /**
   * Anything else about the local server; counts more than what is said here.
   *
   * @param adjusts is given a builder with all that was said here
   * @return this builder
   */
  public PostgresNodeBuilder server(Consumer<PostgresConfigBuilder> adjusts) {
    refuseIfWhole("server");
    more = more.andThen(adjusts);
    return this;
  }

  /**
   * How long leadership of a new cluster outlives its last renewal: whole seconds, at least 3;
   * default: 10. The pauses between looks and retries follow it, a third each and 10 s at most. As
   * long as a member of another kind takes part it counts as 20 at least, and a store may keep only
   * longer ones: ZooKeeper five ticks of its servers.
   *
   * @param value the same for all members, whoever creates the cluster
   * @return this builder
   */
  public PostgresNodeBuilder ttl(Duration value) {
    dynamic.ttl(value);
    return this;
  }

  /**
   * How far in a new cluster a replica may be behind and still take over: as many bytes may be lost
   * at most, and what was written since the primary last published its position; default: 1 MiB.
   *
   * @param bytes of WAL
   * @return this builder
   */
  public PostgresNodeBuilder maximumLag(long bytes) {
    dynamic.put("maximum_lag_on_failover", bytes);
    return this;
  }

  /**
   * When commits of a new cluster wait for replicas; default: quorum mode with the {@link
   * io.matriarch.core.config.Majority majority rule}, which any value given here replaces. Change a
   * running cluster with {@code ClusterClient.setSynchronousReplication}. {@link #buildChecked}
   * warns if the cluster exists with another value.
   *
   * @param value e.g. {@code SynchronousReplication.quorum(1)}. If it is strict, no commit is
   *     acknowledged until a second member streams
   * @return this builder
   * @throws IllegalArgumentException the configuration could not hold the value
   */
  public PostgresNodeBuilder synchronousReplication(SynchronousReplication value) {
    dynamic.merge(named(value::asPatch));
    synchronous = Optional.of(value);
    return this;
  }

  /**
   * Switches {@code fast_failover} on in a new cluster, which is the default. It needs the compiled
   * {@link #leash}. Replicas then replace a primary whose machine is gone in about two seconds. The
   * price: if this program pauses for more than a second, as in a long garbage collection, the
   * primary's writes wait until it goes on.
   *
   * @return this builder
   */
  public PostgresNodeBuilder fastFailover() {
    return fastFailover(true);
  }

  /**
   * Enables or disables {@linkplain #fastFailover() fast failover} in a new cluster.
   *
   * @param enabled with false, the replicas wait for the ttl before they replace a dead primary
   * @return this builder
   */
  public PostgresNodeBuilder fastFailover(boolean enabled) {
    dynamic.put("fast_failover", enabled);
    return this;
  }

  /**
   * Registers the code that fills a new cluster; by default none. Any member may create the
   * cluster, so give all members the same code.
   *
   * @param value replaces an earlier one
   * @return this builder
   */
  public PostgresNodeBuilder onCreate(ClusterSetup value) {
    setup = Optional.of(value);
    return this;
  }

  /**
   * A server parameter of all members of a new cluster.
   *
   * @param parameter e.g. {@code max_connections}
   * @param value text, number or boolean
   * @return this builder
   */
  public PostgresNodeBuilder parameter(String parameter, Object value) {
    dynamic.parameter(parameter, value);
    return this;
  }

  /**
   * Anything else of a new cluster's dynamic configuration, as a JSON object that is merged into
   * what was said before, e.g. {@code {"failsafe_mode": false}}.
   *
   * @param json an object
   * @return this builder
   * @throws IllegalArgumentException this is no JSON object
   */
  public PostgresNodeBuilder configuration(String json) {
    dynamic.merge(json);
    return this;
  }

  /**
   * The whole dynamic configuration of a new cluster, as Patroni's {@code bootstrap.dcs}. It
   * replaces this builder's defaults and earlier calls, and is stored as it is. If it sets none of
   * {@code synchronous_mode}, {@code maximum_lag_on_failover} and {@code
   * synchronous_standby_names}, the default of {@link #synchronousReplication} is added. A value in
   * it that cannot be used is not refused: the running node treats it as any such value in the
   * store.
   *
   * @param json an object
   * @return this builder
   * @throws IllegalArgumentException this is no JSON object
   */
  public PostgresNodeBuilder bootstrapConfiguration(String json) {
    dynamic.replace(json);
    return this;
  }

  /**
   * Whether this node creates the cluster if it has no data and the store knows none; default:
   * true.
   *
   * @param value false: it waits for a leader, like an agent without a {@code bootstrap} section
   * @return this builder
   */
  public PostgresNodeBuilder mayBootstrap(boolean value) {
    mayBootstrap = value;
    return this;
  }

  /**
   * How other members are asked.
   *
   * @param value used by this node alone, which closes it
   * @return this builder
   */
  public PostgresNodeBuilder peers(PeerGateway value) {
    peers = value;
    return this;
  }

  /**
   * Where the others ask this node; without it nobody can take this one's place or let it take
   * over.
   *
   * @param value e.g. {@code http://10.0.0.1:8008/patroni}
   * @return this builder
   */
  public PostgresNodeBuilder apiUrl(String value) {
    apiUrl = value;
    return this;
  }

  /**
   * The zone or data center that this member runs in; default: none. The dynamic key {@code
   * synchronous_cross_site} chooses standbys by it.
   *
   * @param value the same text, in the same case, on all members that may fail together; blank:
   *     none
   * @return this builder
   */
  public PostgresNodeBuilder site(String value) {
    site = Objects.requireNonNull(value, "site");
    return this;
  }

  /**
   * What is particular about this member; default: nothing.
   *
   * @param value e.g. {@code new Tags(Map.of("nofailover", true))}
   * @return this builder
   */
  public PostgresNodeBuilder tags(Tags value) {
    tags = value;
    return this;
  }

  /**
   * Lets the application forbid this member's promotion; by default nothing forbids it. {@link
   * PromotionVeto} describes when the callback runs, and what follows a refusal.
   *
   * @param timeout how long the callback may take, 30 seconds at most. The cluster has no primary
   *     meanwhile, so keep it short. A callback that takes longer has refused
   * @param callback replaces an earlier one
   * @return this builder
   * @throws IllegalArgumentException the timeout is not positive, or is too long
   */
  public PostgresNodeBuilder promotionVeto(Duration timeout, PromotionVeto callback) {
    Objects.requireNonNull(callback, "callback");
    return promotionVeto(timeout, cause -> callback.reasonToRefuse());
  }

  /**
   * Lets the application forbid this member's promotion, with a callback that learns its cause.
   *
   * @param timeout how long the callback may take, 30 seconds at most. The cluster has no primary
   *     meanwhile, so keep it short. A callback that takes longer has refused
   * @param callback replaces an earlier one of either form
   * @return this builder
   * @throws IllegalArgumentException the timeout is not positive, or is too long
   */
  public PostgresNodeBuilder promotionVeto(Duration timeout, Promotion.Veto callback) {
    Duration checked = named(() -> VetoTimeout.checked(timeout));
    Objects.requireNonNull(callback, "callback");
    veto = node -> node.promotionVeto(checked, callback);
    return this;
  }

  /**
   * Adds a listener for promotions, changes of role, decisions and the node's end. Call this method
   * once for each listener.
   *
   * @param value called on a thread for it alone
   * @return this builder
   */
  public PostgresNodeBuilder listener(NodeListener value) {
    listeners.add(Objects.requireNonNull(value, "listener"));
    return this;
  }

  /**
   * Threads to be shared with other nodes; default: threads of its own.
   *
   * @param value closed by whoever made it, after this node
   * @return this builder
   */
  public PostgresNodeBuilder threads(HaThreads value) {
    threads = Optional.of(value);
    return this;
  }

  /**
   * Describes the local server as this builder does now, e.g. for {@link PostgresNode#reload}. May
   * be called after the node was built, and looks at file names only.
   *
   * @return the server's configuration
   * @throws IllegalArgumentException something is missing or cannot be used, as in {@link #build}
   */
  public PostgresConfig serverConfig() {
    if (whole.isPresent()) {
      return whole.get();
    }
    require(dataDirectory, "dataDirectory", "name the server's data directory");
    require(superuser, "superuser", "name the administrative role and its password");
    require(replication, "replication", "name the role that replicas stream with");
    return named(
        () -> {
          PostgresConfigBuilder server =
              PostgresConfig.builder(name.value(), scope, dataDirectory)
                  .binDir(programs.orElseGet(() -> InstalledServer.find(dataDirectory)))
                  .listen(List.of(listen), port)
                  .superuser(superuser)
                  .replication(replication)
                  .initdbOptions(NewClusterConfig.INITDB)
                  .bootstrapPgHba(NewClusterConfig.hba(replication.user()));
          more.accept(server);
          return server.parameters(withSocketDirectory(server.build().parameters())).build();
        });
  }

  /**
   * The packages of Debian and Red Hat put the Unix socket into a directory that only the user
   * postgres can write. For any other user, PostgreSQL would not start.
   */
  private Map<String, String> withSocketDirectory(Map<String, String> given) {
    Map<String, String> parameters = new LinkedHashMap<>(given);
    if (!Files.isWritable(Path.of("/var/run/postgresql"))) {
      parameters.putIfAbsent(SOCKETS, dynamic.parameter(SOCKETS).orElse("/tmp"));
    }
    return parameters;
  }

  /**
   * Makes the node, without the checks of {@link #buildChecked()}. Touches nothing but the {@link
   * #leash}, except that it looks into the store, for five seconds at most, if an earlier process
   * of this node may have been killed as the leader: what that one left need not expire then.
   *
   * @return a node that has not started
   * @throws IllegalArgumentException something is missing or cannot be used; one line says what,
   *     and the remedy
   * @throws IllegalStateException the thread was interrupted while the leash was compiled
   */
  public PostgresNode build() {
    try (Assembly assembly = new Assembly()) {
      return assembly.node(assembly.leash(), assembly.viewAfterCrash());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("PostgresNode " + name + ": interrupted while built", e);
    }
  }

  /**
   * Makes the node after the checks with which the agent starts. Blocks for about 20 s at most, and
   * while the {@link #leash} is compiled. If the store does not answer in 20 s, the name is not
   * checked and a warning says so. After a refusal the builder and all that it was given can be
   * used again.
   *
   * <p>Any answer at the address in the store's record of this name counts as another node. Serve
   * this node's API after this call, or tell the {@linkplain #peers peers} which API is its own.
   *
   * @return a node that has not started
   * @throws StartRefusedException the store rejects this node, another process runs under its name,
   *     the cluster cannot use that name, the data directory cannot be used, or another program has
   *     the server's port. Unless the server was given as a {@link PostgresConfig}, also if another
   *     member uses the data directory, or if the leash is not available and no server is running
   *     yet
   * @throws IllegalArgumentException as in {@link #build}
   * @throws InterruptedException the thread was interrupted
   */
  public PostgresNode buildChecked() throws StartRefusedException, InterruptedException {
    try (Assembly assembly = new Assembly()) {
      assembly.lockDataDirectory();
      return assembly.checkedNode(assembly.viewForCheck());
    }
  }

  /**
   * As {@link #buildChecked()}, for a program that has waited for the store itself.
   *
   * @param view the cluster as it was just read; the store is not read again
   * @return a node that has not started
   * @throws StartRefusedException as there
   * @throws InterruptedException the thread was interrupted
   */
  public PostgresNode buildChecked(ClusterView view)
      throws StartRefusedException, InterruptedException {
    try (Assembly assembly = new Assembly()) {
      assembly.lockDataDirectory();
      return assembly.checkedNode(Optional.of(view));
    }
  }

  /** Puts one node together. Closing releases what it opened, unless a node has taken that over. */
  private final class Assembly implements AutoCloseable {
    private final PostgresConfig server;
    private final String connUrl;
    private final String bootstrap;
    private final ClusterId cluster;
    private final Incarnation incarnation;
    private final Ticker ticker;
    private final ClusterStore keys;
    private final PostgresResource resource;
    private Optional<DataDirectoryLock> lock = Optional.empty();
    private boolean takenOver;

    Assembly() {
      require(
          ownStore.isPresent() ? ownStore.get() : connection,
          "store",
          "say where leader and members are written down");
      server = serverConfig();
      require(peers, "peers", "say how the other members are asked");
      if (hasOwnLeash() && leashMode.filter(mode -> mode != LeashMode.OFF).isPresent()) {
        throw wrong("watchdog: is a second leash; remove it, and keep leash");
      }
      connUrl = connUrl() + server.database();
      bootstrap = named(() -> dynamic.toJson(server));
      cluster = named(() -> new ClusterId(namespace, scope));
      incarnation = Incarnation.of(cluster, name, server.dataDir());
      ticker = ownStore.map(OwnStore::ticker).orElseGet(() -> connection.ticker());
      keys =
          ownStore
              .map(OwnStore::keys)
              .orElseGet(() -> named(() -> connection.cluster(cluster, name)));
      resource = named(() -> new PostgresResource(server, ticker));
      resource.tagged(tags);
      setup.ifPresent(given -> resource.onCreate(call -> given.run(call::connect)));
    }

    private boolean hasOwnLeash() {
      return watchdog.filter(own -> own.watchdog() instanceof Leash).isPresent();
    }

    void lockDataDirectory() throws StartRefusedException {
      try {
        if (whole.isEmpty()) {
          lock = Optional.of(DataDirectoryLock.acquire(server.dataDir()));
        }
      } catch (IOException e) {
        throw new StartRefusedException(e.getMessage());
      }
    }

    Optional<Watchdog> leash() throws InterruptedException {
      return hasOwnLeash() ? Optional.empty() : mode().leash(server.dataDir());
    }

    private LeashMode mode() {
      return leashMode.orElse(LeashMode.ON);
    }

    /** If the store cannot be read now, the dead process's leader key has to expire. */
    Optional<ClusterView> viewAfterCrash() {
      try {
        return incarnation.hadPredecessor() ? Optional.of(read(READ_STORE)) : Optional.empty();
      } catch (StoreException unreadable) {
        return Optional.empty();
      }
    }

    /**
     * Without a view the node cannot adopt its predecessor's key, and would end a healthy primary.
     */
    private ClusterView read(Duration time) throws StoreException {
      Call call = within(time);
      for (int reads = 1; ; reads++) {
        try {
          return keys.read(call);
        } catch (StoreUnavailableException | StoreRejectedException e) {
          // After a refusal the store turns to another server, which may grant the read.
          boolean repeats = incarnation.hadPredecessor() || e instanceof StoreRejectedException;
          if (!repeats || reads == MOST_READS || ticker.now().hasReached(call.deadline())) {
            throw e;
          }
          LockSupport.parkNanos(BETWEEN_READS.toNanos());
        }
      }
    }

    Optional<ClusterView> viewForCheck() throws StartRefusedException {
      try {
        return Optional.of(read(CHECK_STORE));
      } catch (StoreRejectedException e) {
        throw new StartRefusedException("the store refuses this node: " + e.getMessage());
      } catch (StoreException e) {
        LOG.warn("PostgresNode {} starts without a check of its name: {}", name, e.getMessage());
        return Optional.empty();
      }
    }

    PostgresNode checkedNode(Optional<ClusterView> view)
        throws StartRefusedException, InterruptedException {
      Optional<MemberRecord> namesake = view.flatMap(read -> read.member(name));
      if (namesake.isPresent()) {
        StartupCheck.name(namesake.get(), peers);
      }
      if (view.isPresent()) {
        StartupCheck.nameDiffersInMoreThanCase(name, view.get());
      }
      StartupCheck.nameFitsSynchronousMode(
          name,
          ClusterConfig.parse(
              view.flatMap(ClusterView::config).map(Versioned::value).orElse(bootstrap)));
      StartupCheck.server(resource, server, within(OBSERVE));
      view.flatMap(ClusterView::config)
          .map(stored -> ClusterConfig.parse(stored.value()).synchronous())
          .filter(stored -> !stored.equals(synchronous.orElse(stored)))
          .ifPresent(
              stored ->
                  LOG.warn(
                      "PostgresNode {}: synchronousReplication counts only for a new cluster, and this one has {}; change it with ClusterClient",
                      name,
                      stored));
      Optional<Watchdog> leash = leash();
      if (whole.isEmpty()
          && leash.orElse(null) instanceof MissingLeash missing
          && !resource.observe(within(OBSERVE)).running().alive()) {
        throw new StartRefusedException("the leash cannot be used: " + missing.problem());
      }
      return node(leash, view);
    }

    PostgresNode node(Optional<Watchdog> leash, Optional<ClusterView> view) {
      DynamicConfigCache cache = new DynamicConfigCache(server.dataDir());
      ConfigHistoryFile history = new ConfigHistoryFile(cluster, name, server.dataDir());
      ChangeSignal changes = new ChangeSignal();
      NodeSettings settings =
          new NodeSettings(
              cluster,
              name,
              connUrl,
              proxy.map(url -> url + server.database()).orElse(""),
              apiUrl,
              tags,
              mayBootstrap ? Optional.of(bootstrap) : Optional.empty(),
              view.filter(incarnation::leftLeaderKey).isPresent(),
              Optional.empty());
      HaNodeBuilder node =
          new HaNodeBuilder(settings)
              .site(site)
              .store(keys)
              .resource(resource)
              .peers(peers)
              .clusterKey(() -> resource.clusterKey(cluster))
              .ticker(ticker)
              .initialConfig(cache.read())
              .configHistory(history.read())
              .listener(changes);
      listeners.forEach(node::listener);
      veto.accept(node);
      ScheduledRestartFile restart = new ScheduledRestartFile(server.dataDir());
      restart.read().ifPresent(node::scheduledRestart);
      threads.ifPresent(node::threads);
      guard(node, leash);
      HaNode ha = node.build();
      takenOver = true;
      resource.tls().join(cluster, hosts(), () -> AutomaticTls.View.of(ha.status()));
      resource.testFitness(() -> ha.status().view());
      resource.afterEachLook(
          () -> {
            incarnation.keep(ha.status());
            restart.keep(ha);
          });
      changes.first(
          () -> {
            cache.keep(ha.status(), resource::withLastGoodValues);
            incarnation.keep(ha);
            restart.keep(ha);
            history.keep(ServedNode.of(ha).configHistory());
          });
      return new PostgresNode(ha, resource, changes, peers, apiUrl, tags, lock);
    }

    /** The names and addresses for the server's certificate. */
    private Set<String> hosts() {
      Set<String> hosts = new TreeSet<>(server.listenAddresses());
      Stream.concat(Stream.of(connUrl), proxy.stream())
          .forEach(url -> Endpoint.of(url).ifPresent(place -> hosts.add(place.host())));
      hosts.removeAll(Set.of("*", "0.0.0.0", "::"));
      return hosts;
    }

    private void guard(HaNodeBuilder node, Optional<Watchdog> leash) {
      // A device answers at once, so it comes first: the leash gets the rest of the time.
      List<Watchdogs.Part> parts = new ArrayList<>(watchdog.stream().toList());
      boolean always =
          mode() == LeashMode.REQUIRED || parts.stream().anyMatch(Watchdogs.Part::required);
      boolean toStart = mode() == LeashMode.ON && !always;
      leash.ifPresent(
          made ->
              parts.add(
                  new Watchdogs.Part("leash", made, toStart || mode() == LeashMode.REQUIRED)));
      node.fastFailover(Suspenders.of(parts));
      if (toStart) {
        node.watchdogRequiredToStart(new Watchdogs(parts));
      } else if (!parts.isEmpty()) {
        node.watchdog(new Watchdogs(parts), always);
      }
    }

    private Call within(Duration limit) {
      return new Call(ticker.now().plus(limit), Timing.DEFAULT.ttl());
    }

    @Override
    public void close() {
      if (!takenOver) {
        lock.ifPresent(DataDirectoryLock::close);
        resource.close();
        if (ownStore.isEmpty()) {
          keys.close();
        }
      }
    }
  }

  private String connUrl() {
    String host = advertised.orElse(listen);
    if (host.isBlank() || host.equals("*") || host.equals("0.0.0.0") || host.equals("::")) {
      throw wrong(
          "listen: '%s' is no address that others can reach; name one with advertise"
              .formatted(host));
    }
    return url(host, advertisedPort.orElse(port));
  }

  private static String url(String host, int port) {
    return "postgres://" + (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port + "/";
  }

  private int checkedPort(String method, int value) {
    if (value < 1 || value > 65535) {
      throw wrong(method + ": port " + value + " is not between 1 and 65535");
    }
    return value;
  }

  private void refuseIfWhole(String method) {
    if (whole.isPresent()) {
      throw wrong(method + ": the server was given as a PostgresConfig; set it there");
    }
  }

  /** Puts the member's name before a refusal, since a program may have several. */
  private <T> T named(Supplier<T> step) {
    try {
      return step.get();
    } catch (IllegalArgumentException e) {
      throw wrong(e.getMessage());
    }
  }

  private void require(Object given, String what, String remedy) {
    if (given == null) {
      throw wrong(what + ": is missing; " + remedy);
    }
  }

  private IllegalArgumentException wrong(String line) {
    return new IllegalArgumentException("PostgresNode " + name + ": " + line);
  }
}
