package io.matriarch.system.faults;

import io.matriarch.core.tls.ClientCertificates;
import io.matriarch.system.cluster.DataOwner;
import io.matriarch.system.cluster.Database;
import io.matriarch.system.cluster.EtcdMetrics;
import io.matriarch.system.cluster.EtcdProgram;
import io.matriarch.system.cluster.Launcher;
import io.matriarch.system.cluster.NodeFile;
import io.matriarch.system.cluster.NodeRest;
import io.matriarch.system.cluster.NodeSpec;
import io.matriarch.system.cluster.Passwords;
import io.matriarch.system.cluster.PatroniProgram;
import io.matriarch.system.cluster.PeerLeaseStatus;
import io.matriarch.system.cluster.ServerPrograms;
import io.matriarch.system.cluster.Timing;
import io.matriarch.system.cluster.TrialException;
import io.matriarch.system.cluster.Wait;
import io.matriarch.system.load.Writer;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Three machines with pgBackRest, and with the cluster of {@code init} and {@code join} or with
 * Patroni and etcd. Its processes end with the namespaces of this one. For one thread.
 */
final class Installation {
  static final Duration LONGEST = Duration.ofMinutes(3);

  private static final String ARCHIVE =
      """
      mkdir bin repo
      cat >pgbackrest.conf <<END
      [global]
      repo1-path=$PWD/repo
      repo1-retention-full=9
      compress-type=lz4
      log-level-file=off
      start-fast=y
      END
      cat >bin/pgbackrest <<END
      #!/bin/sh
      export PGBACKREST_CONFIG=$PWD/pgbackrest.conf PGBACKREST_LOCK_PATH=$PWD/\\$NODE/locks
      case " \\$* " in
        *" help "*) ;;
        *" archive-get "* | *" archive-push "*) [ ! -e $PWD/slow ] || sleep 0.3 ;;
      esac
      exec '$MATRIARCH_PGBACKREST' "\\$@"
      END
      chmod +x bin/pgbackrest
      """;

  private static final String JOIN =
      "$(sed -E 's/MATRIARCH_TOKEN=([^ ]+) (.*)/\\2 --token \\1/' invitation | grep -o 'join .*')";
  private static final String NEW_NODE =
      "--no-start --dir $PWD/$NODE --name $NODE --address $ADDRESS";

  private static final String PARAMETERS =
      "{shared_buffers: 1GB, max_wal_size: 4GB, max_connections: %d}";

  private static final String PATRONI =
      """
      cat >$NODE/patroni.yml <<END
      scope: demo
      name: $NODE
      etcd3: {hosts: '%s'}
      restapi: {listen: '$ADDRESS:8008', connect_address: '$ADDRESS:8008'}
      watchdog: {mode: 'off'}
      bootstrap:
        initdb: [encoding: UTF8, data-checksums]
        dcs:
          synchronous_mode: true
          failsafe_mode: true
          postgresql: {use_pg_rewind: true, parameters: %s}
      postgresql:
        listen: $ADDRESS:5432
        connect_address: $ADDRESS:5432
        data_dir: $PWD/$NODE/data
        pgpass: $PWD/$NODE/pgpass
        remove_data_directory_on_rewind_failure: true
        basebackup: {checkpoint: fast}
        authentication:
          superuser: {username: postgres, password: '$PGPASSWORD'}
          replication: {username: replicator, password: '$PGPASSWORD'}
        pg_hba:
        - local all all peer
        - hostssl all,replication all all scram-sha-256
        recovery_conf:
          restore_command: pgbackrest --stanza=demo --pg1-path=$PWD/$NODE/data archive-get %%f %%p
        parameters:
          archive_command: pgbackrest --stanza=demo --pg1-path=$PWD/$NODE/data archive-push %%p
          archive_mode: 'on'
          archive_timeout: 60
          ssl: 'on'
          ssl_cert_file: $PWD/server.crt
          ssl_key_file: $PWD/server.key
          unix_socket_directories: $PWD/$NODE
      END
      """;

  /** A server in single-user mode recovers, runs the statement and ends. */
  private static final String RESTORE =
      """
      first=$(ls repo/backup/demo | grep 'F$' | head -n 1)
      pgbackrest --stanza=demo --pg1-path=$PWD/restored --set=$first restore
      : >restored/postgresql.auto.conf
      echo "restore_command = 'pgbackrest --stanza=demo --pg1-path=$PWD/restored archive-get %%f %%p'" \\
        >restored/postgresql.conf
      echo "COPY (SELECT id FROM %s) TO '$PWD/rows'" |
        postgres --single -F -D restored -c hot_standby=off postgres
      test -f rows
      """;

  /** The serial collector with a small young generation collects a full heap again and again. */
  private static final String EMBEDDED =
      "env SUPERUSER_PASSWORD=$PGPASSWORD REPLICATION_PASSWORD=$PGPASSWORD '%s/bin/java'"
          + " -Xms1280m -Xmx1280m -Xmn64m -XX:+UseSerialGC -Xlog:gc:$NODE-gc.log -cp '%s/*' '%s'"
          + " $NODE $ADDRESS %s $PWD/$NODE";

  private final Path work;
  private final ServerPrograms programs;
  private final boolean ours;
  private final Path launcher;
  private final Namespaces network;
  private final List<NodeSpec> nodes = new ArrayList<>();
  private final List<NodeSpec> witnesses = new ArrayList<>();
  private final Map<NodeSpec, Place> places = new HashMap<>();
  private final Map<NodeSpec, NodeRest> rests = new HashMap<>();
  private final Map<NodeSpec, Process> agents = new HashMap<>();
  private final Map<NodeSpec, Process> stores = new HashMap<>();
  private final List<Process> started = new ArrayList<>();
  private final Place clients = new Place("clients", "", Optional.empty());
  private Passwords passwords = Passwords.random();
  private final Map<Place, ServiceUnit> units = new HashMap<>();
  private Optional<DiskStalls> stalls = Optional.empty();
  private boolean embedded;
  private boolean hurried;
  private long lastWakeUp = System.nanoTime();

  /** Makes the machines, whose files lie in this empty directory. */
  Installation(Path work, ServerPrograms programs, boolean ours)
      throws IOException, InterruptedException {
    this(work, programs, ours, Launcher.find());
  }

  /** The same with this {@code bin/matriarch}, which may be that of a released version. */
  Installation(Path work, ServerPrograms programs, boolean ours, Path launcher)
      throws IOException, InterruptedException {
    this.launcher = launcher;
    this.work = work;
    this.programs = programs;
    this.ours = ours;
    network = Namespaces.open(0);
    DataOwner.ofThisProcess().create(work);
    for (String name : List.of("node1", "node2", "node3")) {
      Place place = network.add(name);
      NodeSpec node = new NodeSpec(name, place.address(), 5432, 8008, work.resolve(name));
      DataOwner.ofThisProcess().create(node.home());
      nodes.add(node);
      places.put(node, place);
    }
  }

  /** Sets the cluster up with pgbench's tables of this scale. Blocks for a minute or more. */
  void install(int scale, int connections) throws IOException, InterruptedException, SQLException {
    NodeSpec first = nodes.get(0);
    String parameters = PARAMETERS.formatted(connections);
    run(clients, ARCHIVE);
    if (ours) {
      setUp(
          first,
          "init --cluster demo -s 'backup={full: weekly}' -s 'postgresql.parameters=%s' >invitation"
              .formatted(parameters));
    } else {
      run(
          clients,
          "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=demo"
              + " -keyout server.key -out server.crt");
      for (NodeSpec node : nodes) {
        run(places.get(node), PATRONI.formatted(addresses(":2379"), parameters));
        rests.put(node, new NodeRest(node.rest()));
        startStore(node);
      }
    }
    start(first);
    Wait.until("a primary", LONGEST, () -> rests.get(first).isOk("/primary"));
    if (!ours) {
      run(
          places.get(first),
          "pgbackrest --stanza=demo --pg1-path=$PWD/node1/data --pg1-socket-path=$PWD/node1"
              + " stanza-create");
    }
    run(clients, "pgbench -i -q -s " + scale);
    sql(first, Writer.CREATE);
    for (NodeSpec node : nodes.subList(1, nodes.size())) {
      if (ours) {
        setUp(node, JOIN);
      }
      start(node);
    }
    awaitReady();
    if (ours) {
      Wait.until("the first backup and its drill", LONGEST, this::hasProvenBackup);
    }
  }

  /**
   * Sets the cluster of {@code init} and {@code join} up without any setting, backups or data.
   *
   * @param witness whether the third machine has only a server of the store
   */
  void installPlain(boolean witness) throws IOException, InterruptedException, SQLException {
    NodeSpec first = nodes.get(0);
    setUp(first, "init --cluster demo >invitation");
    start(first);
    Wait.until("a primary", LONGEST, () -> rests.get(first).isOk("/primary"));
    sql(first, Writer.CREATE);
    if (witness) {
      witnesses.add(nodes.remove(2));
    }
    for (NodeSpec node : nodes.subList(1, nodes.size())) {
      setUp(node, JOIN);
      start(node);
    }
    for (NodeSpec node : witnesses) {
      run(places.get(node), "matriarch " + JOIN + " --witness " + NEW_NODE);
      startStore(node);
    }
    awaitReady();
  }

  /** Sets up applications that embed a member, in an installation that was made for etcd. */
  void installEmbedded() throws IOException, InterruptedException, SQLException {
    embedded = true;
    for (NodeSpec node : nodes) {
      rests.put(node, new NodeRest(node.rest()));
      startStore(node);
    }
    for (NodeSpec node : nodes) {
      start(node);
    }
    sql(awaitReady(), Writer.CREATE);
  }

  private void setUp(NodeSpec node, String command) throws IOException, InterruptedException {
    run(
        places.get(node),
        "matriarch %s %s --bin-dir '%s'".formatted(command, NEW_NODE, programs.directory()));
    Path path = node.home().resolve("matriarch.yml");
    String file = Files.readString(path);
    Files.writeString(path, file + NodeFile.NO_WATCHDOG);
    passwords = new Passwords(password(file, "postgres"), password(file, "replicator"));
    String authority = node.home().resolve("keys/ca.crt").toString();
    rests.put(
        node,
        new NodeRest(
            node.rest(),
            ClientCertificates.read("ctl", Map.of("cacert", authority)).verifying(),
            "operator:" + password(file, "operator")));
  }

  private static String password(String file, String user) {
    return file.replaceFirst("(?s).*username: " + user + "\\s.*?([0-9a-f]{32}).*", "$1");
  }

  private boolean hasProvenBackup() throws InterruptedException, SQLException {
    Map<String, Object> backups = rests.get(primary()).document("/ha/backups").orElseThrow();
    return ((Number) backups.get("last_backup")).longValue() > 0
        && !backups.containsKey("unproven");
  }

  private void startStore(NodeSpec node) throws IOException {
    List<String> members =
        nodes.stream().map(n -> EtcdProgram.member(n.name(), n.address() + ":2380")).toList();
    String command =
        ours
            ? "matriarch --supervise store run --dir $PWD/$NODE"
            : String.join(
                " ",
                EtcdProgram.require()
                    .command(
                        node.name(),
                        node.home().resolve("etcd"),
                        "$ADDRESS:2379",
                        "$ADDRESS:2380",
                        members));
    // The store's unit has this priority.
    stores.put(node, spawn(places.get(node), -10, "store", "echo power on; exec " + command));
  }

  private void start(NodeSpec node) throws IOException {
    if (!stores.containsKey(node)) {
      startStore(node);
    }
    String command = "matriarch $PWD/$NODE/matriarch.yml";
    if (embedded) {
      command =
          EMBEDDED.formatted(
              System.getProperty("java.home"),
              launcher.getParent().resolveSibling("lib"),
              Launcher.project().resolve("testing/system-tests/alarms/FullHeap.java"),
              addresses(":2379"));
    } else if (!ours) {
      List<String> patroni = PatroniProgram.require().agent().command();
      command = patroni.get(patroni.size() - 1) + " $PWD/$NODE/patroni.yml";
    }
    Place place = places.get(node);
    int niceness = units.containsKey(place) ? units.get(place).niceness() : 0;
    agents.put(node, spawn(place, niceness, "agent", "exec " + command));
  }

  /** No other machine hears from it again, not even that its connections have ended. */
  void powerOff(NodeSpec node) throws InterruptedException {
    network.isolate(places.get(node));
    new Signals().kill(places.get(node)::processes);
    agents.remove(node);
    stores.remove(node);
  }

  /** The same as {@link #powerOff}, but the clients' connections also fall silent. */
  void powerOffSilently(NodeSpec node) throws InterruptedException {
    network.mute(places.get(node));
    powerOff(node);
  }

  /** Starts the machines that are off. */
  void powerOn() throws IOException, InterruptedException {
    network.heal();
    for (NodeSpec node : nodes) {
      if (!agents.containsKey(node)) {
        start(node);
      }
    }
  }

  /** The machine stands still for this long, as a virtual one does for a snapshot. */
  void freezeMachine(NodeSpec node, Duration time) throws InterruptedException {
    freeze(places.get(node)::processes, time);
  }

  void freezeAgent(NodeSpec node, Duration time) throws InterruptedException {
    freeze(() -> List.of(agents.get(node).toHandle()), time);
  }

  /** All servers of the store stand still for this long. */
  void freezeStore(Duration time) throws InterruptedException {
    freeze(() -> stores.values().stream().flatMap(Process::children).toList(), time);
  }

  private static void freeze(Supplier<List<ProcessHandle>> victims, Duration time)
      throws InterruptedException {
    Signals signals = new Signals();
    try {
      signals.freeze(victims);
      Wait.pause(time);
    } finally {
      signals.thaw();
    }
  }

  /** Must come before the set-up if {@link #stallDisks} is to work. Needs a C compiler. */
  void prepareDiskStalls() throws IOException, InterruptedException {
    stalls = Optional.of(new DiskStalls(work.resolve("stalls")));
  }

  /**
   * No sync returns on these machines for this long. etcd does not call the C library, so its
   * servers there are frozen instead.
   */
  void stallDisks(List<NodeSpec> some, Duration time) throws InterruptedException {
    DiskStalls disks = stalls.orElseThrow();
    try {
      some.forEach(node -> disks.stall(places.get(node)));
      freeze(
          () -> ours ? List.of() : some.stream().map(n -> stores.get(n).toHandle()).toList(), time);
    } finally {
      disks.end();
    }
  }

  /** This machine's link loses packets for this long, including those of clients. */
  void losePackets(NodeSpec node, int percent, Duration time) throws InterruptedException {
    network.lose(places.get(node), percent, time);
  }

  /** No packet passes between this machine and the others for this long. Clients still reach it. */
  void isolate(NodeSpec node, Duration time) throws InterruptedException {
    network.blip(places.get(node), time);
  }

  /** No packet passes between these two machines until {@link #powerOn}. */
  void cutLink(NodeSpec one, NodeSpec other) throws InterruptedException {
    network.cut(places.get(one), places.get(other));
    network.cut(places.get(other), places.get(one));
  }

  /** Stops the agent and its server in an orderly way, as systemd does, and starts it again. */
  void restartAgent(NodeSpec node) throws IOException, InterruptedException {
    end(agents.get(node), "the agent of " + node.name());
    start(node);
  }

  /**
   * Restarts the machine, whose agent and server are then scheduled as under {@code
   * matriarch.service}. A restart of the agent alone would keep the leash with its former rights.
   */
  void rebootAsUnit(NodeSpec node) throws IOException, InterruptedException {
    Path unit = launcher.getParent().resolveSibling("etc/matriarch.service");
    units.put(places.get(node), ServiceUnit.read(unit, node.home()));
    end(agents.get(node), "the agent of " + node.name());
    powerOff(node);
    powerOn();
  }

  /** Restarts a server of the store, and blocks until it has its vote again. */
  void restartStore(NodeSpec node) throws IOException, InterruptedException {
    end(stores.get(node), "the store's server on " + node.name());
    Path log = work.resolve(node.name() + "-store.log");
    int before = Files.readString(log).length();
    startStore(node);
    Wait.until(
        "the return of the store's server on " + node.name(),
        LONGEST,
        () -> Files.readString(log).indexOf("s; voters", before) >= 0);
  }

  private static void end(Process service, String name) throws InterruptedException {
    service.destroy();
    if (!service.waitFor(LONGEST.toSeconds(), TimeUnit.SECONDS)) {
      throw new TrialException(name + " does not end");
    }
  }

  void killPostmaster(NodeSpec node) throws IOException {
    String pid = Files.readAllLines(node.dataDirectory().resolve("postmaster.pid")).get(0);
    ProcessHandle.of(Long.parseLong(pid))
        .orElseThrow(() -> new TrialException(node.name() + " has no postmaster"))
        .destroyForcibly();
  }

  void switchOver(NodeSpec from, NodeSpec to) throws InterruptedException {
    String order = "{\"leader\": \"%s\", \"candidate\": \"%s\"}".formatted(from.name(), to.name());
    NodeRest.Answer answer = rests.get(from).send("POST", "/switchover", order);
    if (answer.code() != 200) {
      throw new TrialException("the switchover to " + to.name() + " failed: " + answer.body());
    }
  }

  /** Returns when the replica has begun to copy. */
  void reinitialize(NodeSpec replica) throws InterruptedException {
    NodeRest.Answer answer = rests.get(replica).send("POST", "/reinitialize", "{}");
    if (answer.code() != 200) {
      throw new TrialException(replica.name() + " is not reinitialized: " + answer.body());
    }
  }

  /**
   * Patroni takes one step of a rejoin in each loop, and sleeps for 10 s between two loops. While
   * this is on, the waits for replicas wake its agents every second. It must be off during a fault.
   */
  void hurry(boolean on) {
    hurried = on && !ours;
  }

  private void until(String what, Wait.Condition condition) throws InterruptedException {
    Wait.until(
        what,
        LONGEST,
        () -> {
          if (condition.holds()) {
            return true;
          }
          if (hurried && System.nanoTime() - lastWakeUp > TimeUnit.SECONDS.toNanos(1)) {
            for (NodeSpec node : nodes) {
              wake(node);
            }
            lastWakeUp = System.nanoTime();
          }
          return false;
        });
  }

  /** Starts Patroni's next loop now, with a request that leaves its configuration as it is. */
  boolean wake(NodeSpec node) throws InterruptedException {
    return configure(node, "{\"synchronous_mode\": true}");
  }

  /** Patches the dynamic configuration through this node; false if the node has not accepted it. */
  boolean configure(NodeSpec node, String patch) throws InterruptedException {
    try {
      return rests.get(node).send("PATCH", "/config", patch).code() == 200;
    } catch (TrialException notListening) {
      return false;
    }
  }

  /** The cluster's {@code ttl} in seconds. */
  int ttl() throws InterruptedException, SQLException {
    Map<String, Object> configuration =
        rests
            .get(primary())
            .document("/config")
            .orElseThrow(() -> new TrialException("the primary does not show its configuration"));
    return configuration.get("ttl") instanceof Number ttl ? ttl.intValue() : Timing.DEFAULT.ttl();
  }

  /** While the archive is slow, each of its calls takes 300 ms longer. */
  void slowArchive(boolean slow) throws IOException {
    if (slow) {
      Files.writeString(work.resolve("slow"), "");
    } else {
      Files.deleteIfExists(work.resolve("slow"));
    }
  }

  /** Waits until the server has no segment left to archive. */
  void awaitArchived(NodeSpec primary) throws InterruptedException {
    await(primary, "count(*) = 0 FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'");
  }

  /** The writers' rows in a restore of the first backup and of the whole archive. */
  Set<Long> restore() throws IOException, InterruptedException, SQLException {
    NodeSpec primary = primary();
    sql(primary, "SELECT pg_switch_wal()");
    awaitArchived(primary);
    run(clients, RESTORE.formatted(Writer.TABLE));
    return Files.readAllLines(work.resolve("rows")).stream()
        .map(Long::valueOf)
        .collect(Collectors.toSet());
  }

  /** Waits until all replicas stream and have caught up, and returns their primary. */
  NodeSpec awaitStreaming() throws InterruptedException, SQLException {
    String streaming =
        "SELECT count(*) FROM pg_stat_replication WHERE application_name LIKE 'node_'"
            + " AND state = 'streaming' AND pg_current_wal_lsn() - replay_lsn < 1e6";
    String all = Integer.toString(nodes.size() - 1);
    until("replicas that stream", () -> sql(primary(), streaming).contains(all));
    return primary();
  }

  /** The same, until there is a synchronous standby and fast failover is in force. */
  NodeSpec awaitReady() throws InterruptedException, SQLException {
    NodeSpec primary = awaitStreaming();
    awaitStandby();
    if (ours) {
      Wait.until(
          "fast failover on " + primary.name(),
          LONGEST,
          () ->
              PeerLeaseStatus.of(primary.name(), rests.get(primary)).voters() == nodes.size() - 1);
    }
    return primary;
  }

  /** Waits for a synchronous standby, in either mode. */
  NodeSpec awaitStandby() throws InterruptedException {
    return awaitReplica("/sync", "/quorum");
  }

  /** Waits for a replica that answers one of these health checks with 200. */
  NodeSpec awaitReplica(String... paths) throws InterruptedException {
    List<NodeSpec> found = new ArrayList<>();
    until(
        "a replica for " + String.join(" or ", paths),
        () -> {
          for (NodeSpec node : nodes) {
            for (String path : paths) {
              if (rests.get(node).isOk(path)) {
                return found.add(node);
              }
            }
          }
          return false;
        });
    return found.get(0);
  }

  /** Waits until this query, without its first word, is true on the node. */
  void await(NodeSpec node, String query) throws InterruptedException {
    Wait.until(
        query + " on " + node.name(), LONGEST, () -> sql(node, "SELECT " + query).contains("t"));
  }

  NodeSpec primary() throws SQLException {
    try (Connection connection = database().unhurried().primary("bench")) {
      List<String> address = column(connection, "SELECT host(inet_server_addr())");
      return nodes.stream().filter(n -> address.contains(n.address())).findFirst().orElseThrow();
    }
  }

  /** Waits for the end of an election in the store, if there is one. */
  NodeSpec storeLeader() throws IOException, InterruptedException {
    List<NodeSpec> found = new ArrayList<>();
    Wait.until(
        "a leader of the store",
        LONGEST,
        () -> {
          for (NodeSpec node : Stream.concat(nodes.stream(), witnesses.stream()).toList()) {
            if (leadsStore(node)) {
              return found.add(node);
            }
          }
          return false;
        });
    return found.get(0);
  }

  /** Blocks until the store's leader is on another machine. Matriarch moves its own by itself. */
  void separateStoreLeader(NodeSpec primary) throws IOException, InterruptedException {
    if (!ours && storeLeader().equals(primary)) {
      moveEtcdLeader(awaitReplica("/replica"));
    }
    Wait.until(
        "a store leader apart from the primary", LONGEST, () -> !storeLeader().equals(primary));
  }

  /** Blocks until etcd's leader is on this machine. */
  void moveEtcdLeader(NodeSpec to) throws InterruptedException {
    Wait.until(
        "etcd's leader on " + to.name(),
        LONGEST,
        () -> {
          NodeSpec from = storeLeader();
          if (from.equals(to)) {
            return true;
          }
          String id =
              askEtcd(to, "status", "{}")
                  .replaceFirst("(?s).*\"member_id\":\\s*(\"\\d+\").*", "$1");
          askEtcd(from, "transfer-leadership", "{\"targetID\": %s}".formatted(id));
          return false;
        });
  }

  private static String askEtcd(NodeSpec node, String method, String body)
      throws InterruptedException {
    return new NodeRest(node.address() + ":2379")
        .send("POST", "/v3/maintenance/" + method, body)
        .body();
  }

  /** The built-in store tells its role in its log, which also speaks for a dead machine. */
  boolean leadsStore(NodeSpec node) throws IOException, InterruptedException {
    if (!ours) {
      return EtcdMetrics.of(node.address() + ":2379").leads();
    }
    String log = Files.readString(work.resolve(node.name() + "-store.log"));
    return Stream.of(" follows; voters", " looks for a majority", "power on")
        .allMatch(other -> log.lastIndexOf(other) < log.lastIndexOf(" leads; voters"));
  }

  /** The first column of the result, if there is one. */
  List<String> sql(NodeSpec node, String sql) throws SQLException {
    try (Connection connection = database().unhurried().node(node, "bench")) {
      connection.setNetworkTimeout(Runnable::run, (int) LONGEST.toMillis());
      return column(connection, sql);
    }
  }

  private static List<String> column(Connection connection, String sql) throws SQLException {
    List<String> values = new ArrayList<>();
    try (Statement statement = connection.createStatement()) {
      if (statement.execute(sql)) {
        ResultSet rows = statement.getResultSet();
        while (rows.next()) {
          values.add(rows.getString(1));
        }
      }
    }
    return values;
  }

  Database database() {
    return new Database(nodes, passwords);
  }

  Passwords passwords() {
    return passwords;
  }

  /** The machines that have a database. */
  List<NodeSpec> nodes() {
    return nodes;
  }

  /** Everything that runs on this machine. */
  List<ProcessHandle> processes(NodeSpec node) {
    return places.get(node).processes();
  }

  long agentPid(NodeSpec node) {
    return agents.get(node).pid();
  }

  /** The built-in store's server is the child of the shell that supervises it. */
  long storePid(NodeSpec node) {
    Process store = stores.get(node);
    return store.children().findFirst().orElse(store.toHandle()).pid();
  }

  /** Starts a script on the clients' machine, where libpq finds the primary. */
  Process client(String script) throws IOException {
    Process process = spawn(clients, 0, "load", script);
    started.add(process);
    return process;
  }

  void endClients() {
    while (!started.isEmpty()) {
      endLastClient();
    }
  }

  void endLastClient() {
    Process client = started.removeLast();
    List<ProcessHandle> children = client.descendants().toList();
    client.destroyForcibly();
    children.forEach(ProcessHandle::destroyForcibly);
  }

  /** Runs a script on the clients' machine, and blocks until it has succeeded. */
  void run(String script) throws IOException, InterruptedException {
    run(clients, script);
  }

  /** Runs a script on this machine, and blocks until it has succeeded. */
  void runOn(NodeSpec node, String script) throws IOException, InterruptedException {
    run(places.get(node), script);
  }

  private void run(Place place, String script) throws IOException, InterruptedException {
    Process process = spawn(place, 0, "commands", script);
    if (!process.waitFor(LONGEST.toSeconds(), TimeUnit.SECONDS) || process.exitValue() != 0) {
      process.destroyForcibly();
      throw new TrialException(
          "a command failed or did not end; see " + place.name() + "-commands.log");
    }
  }

  /** Starts a script as the owner of the data, in the work directory. */
  private Process spawn(Place place, int niceness, String log, String script) throws IOException {
    List<String> words = new ArrayList<>(List.of("nice", "-n", Integer.toString(niceness)));
    boolean inUnit = log.equals("agent") && units.containsKey(place);
    words.addAll(inUnit ? units.get(place).prefix() : DataOwner.ofThisProcess().prefix());
    List<String> shell = List.of("sh", "-ec", script);
    words.addAll(stalls.map(disks -> disks.under(place, shell)).orElse(shell));
    ProcessBuilder builder = new ProcessBuilder(place.here(words)).directory(work.toFile());
    String path =
        "%s/bin:%s:%s:%s"
            .formatted(work, launcher.getParent(), programs.directory(), System.getenv("PATH"));
    Map<String, String> environment = builder.environment();
    environment.putAll(Map.of("PATH", path, "HOME", work.toString(), "NODE", place.name()));
    environment.put("ADDRESS", place.address());
    if (place.equals(clients)) {
      environment.put("PGHOST", addresses(""));
      environment.put("PGTARGETSESSIONATTRS", "read-write");
    }
    if (place.equals(clients) || embedded || (!ours && log.equals("commands"))) {
      environment.put("PGPASSWORD", passwords.superuser());
    }
    Path file = work.resolve(place.name() + "-" + log + ".log");
    // A backend that outlives its postmaster may read its input, and would wait on a pipe for good.
    return builder
        .redirectInput(new File("/dev/null"))
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(file.toFile()))
        .start();
  }

  private String addresses(String port) {
    return nodes.stream().map(node -> node.address() + port).collect(Collectors.joining(","));
  }
}
