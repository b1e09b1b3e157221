package io.matriarch.server.setup;

import io.matriarch.agent.config.HostPort;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.settings.Section;
import io.matriarch.server.store.AdminPort;
import io.matriarch.server.store.Disk;
import io.matriarch.server.store.Keys;
import io.matriarch.server.store.Links;
import io.matriarch.server.store.LocalNode;
import io.matriarch.server.store.Membership;
import io.matriarch.server.store.OwnStore;
import io.matriarch.server.store.Refusal;
import io.matriarch.server.store.StoreData;
import io.matriarch.server.store.StoreStatus;
import io.matriarch.server.store.Token;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "join",
    sortOptions = false,
    description =
        "Makes this machine a node of a cluster. On a node that has lost its place in the store, it keeps the database.")
final class Join implements Callable<Integer> {
  static final String VARIABLE = "MATRIARCH_TOKEN";

  @Parameters(
      paramLabel = "HOST[:PORT]",
      description = "a node of the cluster, and its --store-port")
  String contactText = "";

  @Option(
      names = "--token",
      paramLabel = "TOKEN",
      description = "from init or matriarch token; by default the variable " + VARIABLE)
  String tokenText = System.getenv().getOrDefault(VARIABLE, "");

  @Option(names = "--witness", description = "run only the store, and no PostgreSQL")
  boolean witness;

  @Option(
      names = "--replace",
      paramLabel = "NAME",
      description = "take the place of this lost node")
  String replaced = "";

  @Mixin NewNode options = new NewNode();

  @Override
  public Integer call() throws IOException, GeneralSecurityException, InterruptedException {
    token();
    options.check();
    Machine machine = options.machine;
    if (Files.exists(machine.file())) {
      again(machine.node());
    } else {
      first();
    }
    LocalNode node = machine.node();
    if (options.noStart) {
      Console.say("Now start:\n" + machine.commands(node));
      return 0;
    }
    machine.startStore(node.store());
    if (!node.isWitness()) {
      Console.say("Starting the agent. It goes on if you end this command.");
      machine.startAgent(node);
      machine.awaitDatabase(node);
    }
    if (!replaced.isEmpty() && !replaced.equals(node.name())) {
      Store.forget(node, replaced, node.store().listen());
    }
    machine.warnOfReboot(node);
    Links.requireOpen(node.store());
    Console.await(
        () -> Survey.of(node.store()).pendingVotes(),
        "open the store's ports between all nodes, and see matriarch store");
    Console.say(node + " has joined the cluster " + node.cluster().scope() + ".");
    Console.say(Survey.of(node.store()).verdict());
    return 0;
  }

  private void first() throws IOException, GeneralSecurityException, InterruptedException {
    Section cluster = describe();
    Membership all = StoreStatus.decode(cluster.section("status")).membership();
    String host = options.address.isPresent() ? options.address.get() : addressTowards(contact());
    OwnStore store = options.machine.store(new HostPort(host, options.storePort));
    requireNoOtherCluster(store, cluster);
    String name =
        options
            .name
            .or(() -> all.at(store.listen()).map(Membership.Node::name))
            .orElse(freeName(all));
    // An interrupted join may have removed that node already, and has then left its own entry.
    if (!replaced.isEmpty() && all.named(replaced).isEmpty() && all.at(store.listen()).isEmpty()) {
      throw new Refusal(
          "--replace: the cluster has no node '" + replaced + "'; matriarch store lists them");
    }
    options.requireFreePorts(host, witness);
    Map<String, Object> document =
        options.document(
            new ClusterId(
                cluster.text("namespace").orElseThrow(), cluster.text("scope").orElseThrow()),
            name,
            store);
    if (!witness) {
      options.requireNoDatabase(name, host, "");
      Path programs =
          Programs.postgres(
              options.binDir, OptionalInt.of((int) cluster.integer("major", "").orElseThrow()));
      options.addDatabase(document, store, options.database(name), programs, cluster);
      OwnStore.shareNames(cluster, NewNode.below(document, OwnStore.SECTION));
    }
    Links.requireOpen(
        new Membership.Node(0, name, store.listen(), witness),
        witness ? List.of() : List.of(options.pgPort, options.apiPort),
        all,
        token());
    options.machine.prepare(store);
    if (!witness) {
      options.prepareDatabase(options.database(name));
    }
    enter(name, store, cluster);
    options.write(document);
  }

  private void again(LocalNode node)
      throws IOException, GeneralSecurityException, InterruptedException {
    if (witness && !node.isWitness()) {
      throw new Refusal(
          "--witness: "
              + node.file()
              + " is the file of a node with PostgreSQL; leave the option out");
    }
    witness = node.isWitness();
    OwnStore store = node.store();
    Section cluster = describe();
    if (!cluster.text("scope").orElseThrow().equals(node.cluster().scope())) {
      throw otherCluster(node.file());
    }
    requireNoOtherCluster(store, cluster);
    options.requireSame(node);
    Optional<Long> listed =
        StoreStatus.decode(cluster.section("status"))
            .membership()
            .at(store.listen())
            .map(Membership.Node::number);
    boolean belongs =
        listed.isPresent()
            && listed.equals(new StoreData(store).number(token().fingerprint()))
            && Files.exists(store.keys().path(Keys.STORE_CA_KEY));
    boolean damaged =
        replaced.equals(node.name())
            && StoreStatus.of(store.listen(), store.keys()).filter(StoreStatus::serves).isEmpty();
    if (!belongs || damaged) {
      options.machine.stopStore();
      options.machine.prepare(store);
      enter(node.name(), store, cluster);
    }
  }

  /** Gets a new number, and prepares an empty server for it. */
  @SuppressWarnings("try") // The lock is only held.
  private void enter(String name, OwnStore store, Section cluster)
      throws IOException, GeneralSecurityException {
    StoreData data = new StoreData(store);
    try (FileChannel lock = data.lock()) {
      Console.say("Joining as " + name + " at " + store.listen().host());
      Membership.Node self = new Membership.Node(0, name, store.listen(), witness);
      Section admitted =
          AdminPort.ask(
              contact(),
              token(),
              Map.of("request", "admit", "node", self.encode(), "replace", replaced));
      for (String file : Keys.shared(witness)) {
        Disk.update(
            store.keys().path(file),
            (String) cluster.all().get(file),
            file.equals(Keys.CA) ? Disk.PUBLIC : Disk.SECRET);
      }
      store.keys().renew(name, store.listen().host(), Instant.now());
      data.join(StoreStatus.decode(admitted));
    }
  }

  private Section describe() throws GeneralSecurityException {
    return AdminPort.ask(contact(), token(), Map.of("request", "describe", "witness", witness));
  }

  private void requireNoOtherCluster(OwnStore store, Section cluster) throws IOException {
    String authority = Disk.read(store.keys().path(Keys.CA));
    StoreData data = new StoreData(store);
    if (!authority.isEmpty() && !authority.equals(cluster.all().get(Keys.CA))) {
      throw otherCluster(store.keysDir());
    }
    if (authority.isEmpty() && data.exists() && data.number(token().fingerprint()).isEmpty()) {
      throw otherCluster(store.dataDir());
    }
  }

  private static Refusal otherCluster(Path path) {
    return new Refusal(
        path
            + ": belongs to another cluster; remove this node there, and move its files away first");
  }

  private String freeName(Membership all) throws IOException {
    String host = NewNode.hostName();
    return IntStream.iterate(1, n -> n + 1)
        .mapToObj(n -> n == 1 ? host : host + "-" + n)
        .filter(name -> name.equals(replaced) || all.named(name).isEmpty())
        .findFirst()
        .orElseThrow();
  }

  /** Asks the routing table, and sends nothing. */
  private static String addressTowards(HostPort contact) throws IOException {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(contact.host(), contact.port()));
      return socket.getLocalAddress().getHostAddress();
    }
  }

  private HostPort contact() {
    try {
      return HostPort.parse(contactText, OwnStore.DEFAULT_PORT);
    } catch (IllegalArgumentException e) {
      throw new Refusal(
          "'" + contactText + "' " + e.getMessage() + "; write the HOST or HOST:PORT of a node");
    }
  }

  private Token token() {
    return Token.parse(tokenText)
        .orElseThrow(
            () ->
                new Refusal(
                    "--token is missing or not whole; run matriarch token on a node of the cluster, and copy its line"));
  }
}
