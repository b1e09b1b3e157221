package io.matriarch.server.setup;

import static io.matriarch.server.setup.NewNode.below;
import static io.matriarch.server.setup.NewNode.map;

import io.matriarch.agent.config.HostPort;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.settings.Section;
import io.matriarch.operations.internal.backup.pgbackrest.FirstRestore;
import io.matriarch.postgres.internal.parameters.NewClusterDefaults;
import io.matriarch.server.store.Disk;
import io.matriarch.server.store.Keys;
import io.matriarch.server.store.LocalNode;
import io.matriarch.server.store.OwnStore;
import io.matriarch.server.store.Refusal;
import io.matriarch.server.store.StoreData;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.YAMLException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "init",
    sortOptions = false,
    description = {
      "Creates a new cluster, with this machine as its first node.",
      "The command writes the configuration file and the TLS certificates, and starts "
          + "the built-in store, the agent and PostgreSQL. It then prints the join command "
          + "for the other machines. If the command is interrupted, run it again."
    })
final class Init implements Callable<Integer> {
  private static final SecureRandom RANDOM = new SecureRandom();
  static final String ADOPTED_SUPERUSER = "matriarch";
  static final String ADOPTED_REPLICATOR = "matriarch_replicator";
  static final String CREATE_ROLES = "create the roles";
  static final String STOP_SERVER = "stop the server";
  private static final String START = "start";
  private static final String RESTORE = "restore into ";

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description =
          "The name of the cluster. Default: main. With --from-backup, the default is the "
              + "name of the original cluster, with -copy appended for a copy.")
  String cluster = "main";

  @Option(
      names = "--adopt",
      description =
          "Use the PostgreSQL server that already runs on --pg-port instead of creating an "
              + "empty one. The server keeps its data and is restarted once. The command lists "
              + "its changes and asks for confirmation first.")
  boolean adopt;

  @Option(
      names = "--force",
      description =
          "With --adopt: do not ask for confirmation. With --from-backup --as replacement: "
              + "skip the check that the original cluster has stopped. If the original still "
              + "runs, both clusters write to the same archive.")
  boolean force;

  @Option(
      names = {"-s", "--set"},
      paramLabel = "KEY=VALUE",
      description =
          "Set a key of the initial dynamic configuration, as matriarchctl edit-config "
              + "--set does. You can repeat this option.")
  Map<String, String> settings = new LinkedHashMap<>();

  @Mixin FromBackup fromBackup = new FromBackup();

  @Mixin NewNode options = new NewNode();

  @Override
  public Integer call() throws IOException, GeneralSecurityException, InterruptedException {
    NewNode.requireName("--cluster", cluster);
    fromBackup.check(adopt);
    options.check();
    Machine machine = options.machine;
    if (!Files.exists(machine.file())) {
      create();
    } else if (Files.exists(nextStep())) {
      requireSame(machine.node(), false);
      Console.say("Continuing with the existing " + machine.file() + "");
    } else {
      requireSame(machine.node(), true);
      machine.sayUnchanged(machine.node());
      // Print a new token only while the cluster lacks nodes. Otherwise every repeated run would
      // put a needless secret into its output.
      if (Survey.attempt(machine.node().store()).filter(it -> it.nodes().size() > 2).isEmpty()) {
        invite(machine.node());
      }
      return 0;
    }
    LocalNode node = machine.node();
    Optional<Path> restored = unfinishedRestore(machine);
    if (restored.isPresent()) {
      FirstRestore.move(restored.get(), node.database());
      Disk.update(nextStep(), START, Disk.PUBLIC);
    }
    if (!options.noStart) {
      machine.startStore(node.store());
    }
    if (Disk.read(nextStep()).equals(CREATE_ROLES)) {
      Adoption.createRoles(node);
      Disk.update(nextStep(), STOP_SERVER, Disk.PUBLIC);
    }
    if (Disk.read(nextStep()).equals(STOP_SERVER)) {
      Adoption.stop(node);
      Disk.update(nextStep(), START, Disk.PUBLIC);
    }
    if (options.noStart) {
      Console.say("Now start:\n" + machine.commands(node));
    } else {
      Console.say("Starting the agent and PostgreSQL");
      machine.startAgent(node);
      machine.awaitDatabase(node);
      machine.warnOfReboot(node);
      Console.say(node + " is the primary of the cluster " + node.cluster().scope() + ".");
      machine.sayConnectionString(node);
    }
    invite(node);
    Files.delete(nextStep());
    return 0;
  }

  private static void invite(LocalNode node) throws IOException, GeneralSecurityException {
    Console.say(
        "Run this on two more machines within an hour. It gives full access, so keep it secret:\n\n  "
            + Invite.line(node, Duration.ofHours(1)));
  }

  /**
   * Refuses the command if its options contradict the existing node. An unfinished {@code init} may
   * be repeated without its options. After a finished one, an omitted {@code --cluster} or {@code
   * --adopt} is compared too.
   */
  private void requireSame(LocalNode node, boolean finished) throws IOException {
    node.store().refuseIfRemoved();
    String scope = node.cluster().scope();
    if (!node.root().has("bootstrap")
        || (!scope.equals(cluster)
            && ((finished && !fromBackup.wanted) || options.isGiven("--cluster")))) {
      throw new Refusal(
          "%s: exists, so this machine belongs to a cluster, %s; to add a node, run matriarch token, and to start over, run matriarch reset"
              .formatted(node.file(), scope));
    }
    if (adopt != Adoption.isAdopted(node) && (finished || adopt)) {
      throw new Refusal(
          "--adopt: this node was set up %s it; repeat that command, or run matriarch reset"
              .formatted(adopt ? "without" : "with"));
    }
    fromBackup.requireSame(node.file());
    options.requireSame(node);
    Map<String, Object> first = node.root().section("bootstrap").section("dcs").all();
    settings.forEach(
        (key, value) -> {
          Map<String, Object> asked = new LinkedHashMap<>(first);
          set(asked, key, value);
          if (!Json.value(Json.compact(asked)).equals(Json.value(Json.compact(first)))) {
            throw new Refusal(
                "--set %s: the cluster was set up with another value; change it with %s edit-config"
                    .formatted(key, options.machine.ctl()));
          }
        });
  }

  /**
   * Returns the marker file that exists while {@code init} is unfinished. It names the next step to
   * run once the configuration file has been written.
   */
  private Path nextStep() {
    return options.machine.unfinished("init");
  }

  /** Returns the directory of a restore whose data has not been moved to the data directory yet. */
  static Optional<Path> unfinishedRestore(Machine machine) throws IOException {
    return Optional.of(Disk.read(machine.unfinished("init")))
        .filter(step -> step.matches(RESTORE + "/.*\\.restore-[\\w.-]+"))
        .map(step -> Path.of(step.substring(RESTORE.length())));
  }

  /**
   * Creates the node's keys, its store and its configuration file. The configuration file is
   * written last and nothing starts without it, so all earlier steps can be repeated after an
   * interruption.
   */
  @SuppressWarnings("try") // The lock is held but never referenced.
  private void create() throws IOException, GeneralSecurityException, InterruptedException {
    String host = options.address.isPresent() ? options.address.get() : onlyAddress();
    String name = options.name.orElse(NewNode.hostName());
    OwnStore store = options.machine.store(new HostPort(host, options.storePort));
    StoreData data = new StoreData(store);
    if (!Files.exists(nextStep()) && (data.exists() || Files.exists(store.keys().path(Keys.CA)))) {
      throw new Refusal(
          "%s or %s holds files of another cluster; run matriarch reset, or move them away"
              .formatted(store.dataDir(), store.keysDir()));
    }
    options.examine(host, false);
    if (fromBackup.wanted) {
      restore(name, store);
      return;
    }
    if (unfinishedRestore(options.machine).isPresent()) {
      throw new Refusal(
          "a restore is unfinished; repeat init with --from-backup, or run matriarch reset");
    }
    Map<String, Object> document = describe(name, store);
    options.prepare(store, Path.of((String) below(document, "postgresql").get("data_dir")));
    try (FileChannel lock = data.lock()) {
      Disk.update(nextStep(), adopt ? CREATE_ROLES : START, Disk.PUBLIC);
      found(name, store);
      options.write(document);
    }
  }

  private void found(String name, OwnStore store) throws IOException, GeneralSecurityException {
    for (String authority : List.of(Keys.CA_KEY, Keys.STORE_CA_KEY)) {
      if (Files.notExists(store.keys().path(authority))) {
        store.keys().newAuthority(authority, cluster);
      }
    }
    store.keys().renew(name, store.listen().host(), Instant.now());
    new StoreData(store).found(name);
  }

  /**
   * Creates the node from a backup. The files are restored first, because the cluster's name, roles
   * and configuration are read from them.
   */
  @SuppressWarnings("try") // The lock is held but never referenced.
  private void restore(String name, OwnStore store)
      throws IOException, GeneralSecurityException, InterruptedException {
    Path data = options.database(name);
    options.requireNoDatabase(name, store.listen().host(), "");
    // Check only the syntax of the --set values here, because the configuration that they change
    // has not been restored yet.
    settings.forEach((key, value) -> set(new LinkedHashMap<>(), key, value));
    Optional<String> named = Optional.of(cluster).filter(any -> options.isGiven("--cluster"));
    FromBackup.Run run = fromBackup.plan(options, data, named);
    options.prepare(store, data);
    try (FileChannel lock = new StoreData(store).lock()) {
      Optional<Path> other =
          unfinishedRestore(options.machine).filter(it -> !it.equals(run.folder));
      if (other.isPresent()) {
        FromBackup.discard(other.get());
      }
      Disk.update(nextStep(), RESTORE + run.folder, Disk.PUBLIC);
      run.fetch();
      cluster = named.orElse(run.cluster());
      List<String> rules = new ArrayList<>(run.rules());
      boolean adopted = rules.containsAll(nodeRules(ADOPTED_SUPERUSER, ADOPTED_REPLICATOR));
      String superuser = fromBackup.superuser.orElse(adopted ? ADOPTED_SUPERUSER : "postgres");
      String replicator = adopted ? ADOPTED_REPLICATOR : "replicator";
      List<String> lacking = nodeRules(superuser, replicator);
      if (!superuser.equals(Disk.OWNER.name())) {
        lacking.add(AgentSocket.passwordRule(superuser));
      }
      lacking.removeAll(rules);
      lacking.forEach(rule -> Console.say("pg_hba gets a new line for the nodes: " + rule));
      rules.addAll(0, lacking);
      Map<String, Object> dynamic = run.configuration(cluster);
      below(dynamic, "postgresql").put("pg_hba", rules);
      if (!settings.isEmpty()) {
        applySettings(dynamic);
      }
      Map<String, Object> document =
          options.document(new ClusterId("service", cluster), name, store);
      options.addDatabase(document, store, data, run.programs, logins(superuser, replicator));
      document.put("bootstrap", bootstrap(dynamic));
      run.finish(dynamic, below(document, "postgresql"), force);
      options.preferSocket(document, Section.ofYaml(dynamic));
      found(name, store);
      options.write(document, run.note());
    }
  }

  private static Section logins(String superuser, String replicator) {
    return Section.ofYaml(
        map(
            "restapi",
            map("authentication", login("operator")),
            "postgresql",
            map(
                "authentication",
                map("superuser", login(superuser), "replication", login(replicator)))));
  }

  /**
   * Returns the {@code pg_hba} rules for the agents' two roles. They allow any address, because
   * nodes may join from any network.
   */
  private static List<String> nodeRules(String superuser, String replicator) {
    return new ArrayList<>(
        List.of(
            "hostssl replication " + replicator + " all scram-sha-256",
            "hostssl all " + superuser + " all scram-sha-256"));
  }

  private static Map<String, Object> bootstrap(Map<String, Object> dynamic) {
    return map("initdb", List.of(map("encoding", "UTF8"), "data-checksums"), "dcs", dynamic);
  }

  private Map<String, Object> describe(String name, OwnStore store)
      throws IOException, InterruptedException {
    // With --adopt, the agents get new roles, so that the passwords of the existing roles need not
    // change.
    String superuser = adopt ? ADOPTED_SUPERUSER : "postgres";
    String replicator = adopt ? ADOPTED_REPLICATOR : "replicator";
    Section model = logins(superuser, replicator);
    List<String> rules = nodeRules(superuser, replicator);
    Map<String, Object> dynamic = NewClusterDefaults.fixed();
    below(dynamic, "postgresql").put("pg_hba", rules);
    Map<String, Object> document = options.document(new ClusterId("service", cluster), name, store);
    if (adopt) {
      if (options.dataDir.isPresent()) {
        throw new Refusal("--data-dir: an adopted server keeps its directory; omit the option");
      }
      Adoption server =
          new Adoption(options.pgPort, options.binDir, List.of(superuser, replicator));
      options.addDatabase(document, store, server.data(), server.programs(), model);
      rules.add(AgentSocket.passwordRule(superuser));
      rules.addAll(server.rules());
      server.keepSettings(below(document, "postgresql"), dynamic, store.listen().host());
      applySettingsAndTiming(dynamic);
      server.announce(store);
      Console.confirm(force);

      document.put("bootstrap", map("dcs", dynamic));
    } else {
      options.requireNoDatabase(
          name, store.listen().host(), "add --adopt to take a running PostgreSQL over, or ");
      options.addDatabase(
          document,
          store,
          options.database(name),
          Programs.postgres(options.binDir, OptionalInt.empty()),
          model);
      if (!superuser.equals(Disk.OWNER.name())) {
        rules.add(AgentSocket.passwordRule(superuser));
      }
      rules.add(AgentSocket.PEER_RULE);
      // List the subnets explicitly. With samenet, a later primary in another subnet would reject
      // the clients in this subnet.
      subnets().forEach(subnet -> rules.add("hostssl all all " + subnet + " scram-sha-256"));
      rules.add("host all all 127.0.0.1/32 scram-sha-256");
      rules.add("host all all ::1/128 scram-sha-256");
      if (options.machine.dir.isEmpty()) {
        Sizes sizes = Sizes.of(options.machine, options.database(name));
        below(dynamic, "postgresql").put("parameters", sizes.parameters());
        applySettingsAndTiming(dynamic);
        Console.say(sizes.describe(below(below(dynamic, "postgresql"), "parameters")));
      } else {
        applySettingsAndTiming(dynamic);
      }
      document.put("bootstrap", bootstrap(dynamic));
    }
    options.preferSocket(document, Section.ofYaml(dynamic));
    return document;
  }

  private void applySettingsAndTiming(Map<String, Object> dynamic) {
    settings.forEach((key, value) -> set(dynamic, key, value));
    NewClusterDefaults.complete(dynamic);
    requireValid(dynamic);
  }

  private void applySettings(Map<String, Object> dynamic) {
    settings.forEach((key, value) -> set(dynamic, key, value));
    requireValid(dynamic);
  }

  private static void requireValid(Map<String, Object> dynamic) {
    ClusterConfig.parse(Json.compact(dynamic)).problems().stream()
        .findFirst()
        .ifPresent(
            problem -> {
              throw new Refusal(
                  "--set " + problem.path() + ": " + problem.wrong() + "; " + problem.remedy());
            });
  }

  private static void set(Map<String, Object> dynamic, String key, String value) {
    // Do not split the name of a PostgreSQL parameter, which may itself contain dots.
    String[] path = key.split("\\.", key.startsWith("postgresql.parameters.") ? 3 : -1);
    Map<String, Object> section = dynamic;
    for (int i = 0; i < path.length - 1; i++) {
      section = below(section, path[i]);
    }
    try {
      section.put(path[path.length - 1], new Yaml().load(value));
    } catch (YAMLException e) {
      throw new Refusal("--set " + key + ": the value is not YAML; put it in quotes");
    }
  }

  private static Map<String, Object> login(String user) {
    byte[] password = new byte[16];
    RANDOM.nextBytes(password);
    return map("username", user, "password", HexFormat.of().formatHex(password));
  }

  private static Set<String> subnets() throws IOException {
    Set<String> subnets = new TreeSet<>();
    for (NetworkInterface device : NetworkInterface.networkInterfaces().toList()) {
      for (InterfaceAddress own : device.getInterfaceAddresses()) {
        byte[] address = own.getAddress().getAddress();
        for (int bit = own.getNetworkPrefixLength(); bit < address.length * 8; bit++) {
          address[bit / 8] &= (byte) ~(0x80 >> (bit % 8));
        }
        if (!own.getAddress().isLinkLocalAddress()) {
          subnets.add(
              InetAddress.getByAddress(address).getHostAddress()
                  + "/"
                  + own.getNetworkPrefixLength());
        }
      }
    }
    return subnets;
  }

  private static String onlyAddress() throws IOException {
    List<String> found =
        NetworkInterface.networkInterfaces()
            .flatMap(NetworkInterface::inetAddresses)
            .filter(
                one ->
                    one instanceof Inet4Address
                        && !one.isLoopbackAddress()
                        && !one.isLinkLocalAddress())
            .map(InetAddress::getHostAddress)
            .toList();
    if (found.size() != 1) {
      throw new Refusal(
          "--address is missing; give the address at which the other nodes reach this machine"
              + (found.isEmpty() ? "" : ": " + String.join(" or ", found)));
    }
    return found.get(0);
  }
}
