package io.matriarch.server.setup;

import io.matriarch.agent.config.HostPort;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import io.matriarch.core.internal.shared.config.BlockedCommits;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import io.matriarch.server.store.AdminPort;
import io.matriarch.server.store.KeyReplacement;
import io.matriarch.server.store.Keys;
import io.matriarch.server.store.LocalNode;
import io.matriarch.server.store.Membership;
import io.matriarch.server.store.OwnStore;
import io.matriarch.server.store.Refusal;
import io.matriarch.server.store.StoreData;
import io.matriarch.server.store.StoreServer;
import io.matriarch.server.store.StoreStatus;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.yaml.snakeyaml.Yaml;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "store",
    description = {
      "Shows the servers of the built-in store, which of them vote, and how many may " + "fail.",
      "The command exits with 1 if a server is not in service, if the servers cannot "
          + "all reach each other, or if store replace-keys is unfinished."
    })
final class Store implements Callable<Integer> {
  @Mixin Machine machine = new Machine();

  @Override
  public Integer call() throws IOException {
    Survey survey = Survey.of(machine.node().store());
    Console.say(survey.table() + "\n" + survey.verdict());
    if (survey.answers().values().stream().anyMatch(StoreStatus::besidePrimary)) {
      Console.say(
          "The store's leader is on the primary's machine, which slows a failover. The store elects another leader automatically once all nodes are running and no maintenance is in progress.");
    }
    return survey.isWhole() && !survey.replacesKeys() ? 0 : 1;
  }

  /**
   * Returns the options that contain {@code --dir}, which may be given before or after the
   * subcommand.
   */
  private Machine either(Machine after) {
    return after.dir.isPresent() ? after : machine;
  }

  @Command(
      name = "run",
      description = {
        "Runs this node's server of the built-in store in the foreground.",
        "The service matriarch-store runs this command."
      })
  int run(@Mixin Machine given) throws GeneralSecurityException, InterruptedException {
    return new StoreServer(either(given).node()).run();
  }

  @Command(
      name = "restart",
      description = {
        "Restarts this node's server of the built-in store.",
        "The command refuses if the store would lose its majority during the restart."
      })
  void restart(
      @Mixin Machine given,
      @Option(
              names = "--force",
              description =
                  "Restart even if the store loses its majority, and is therefore unavailable, "
                      + "until the server is back.")
          boolean force)
      throws IOException, InterruptedException {
    Machine here = either(given);
    OwnStore store = here.node().store();
    store.refuseIfRemoved();
    Optional<StoreStatus> own = StoreStatus.of(store.listen(), store.keys());
    if (!force
        && own.filter(it -> it.serves() && it.voters().contains(it.number())).isPresent()
        && Survey.of(store).spare() < 1) {
      throw new Refusal(
          "the store would lose its majority during the restart; see matriarch store, or add --force");
    }
    here.stopStore();
    // Fail if the data is still locked, which means that another process supervisor runs the
    // server.
    new StoreData(store).lock().close();
    here.startStore(store);
    Console.say(Survey.of(store).verdict());
  }

  @Command(
      name = "remove",
      description = {
        "Removes a node from the cluster.",
        "Run this command on another node. The services of the removed node stop, but its"
            + " database is not deleted. Its keys stay valid until you run matriarch store "
            + "replace-keys. To use the machine again, run matriarch reset on it."
      })
  void remove(
      @Mixin Machine given,
      @Parameters(paramLabel = "NAME", description = "The name of the node to remove.") String name,
      @Option(
              names = "--force",
              description = "Remove the node even if too few nodes remain for automatic failover.")
          boolean force)
      throws IOException, InterruptedException {
    LocalNode node = either(given).node();
    Keys keys = node.store().keys();
    Survey before = Survey.of(node.store());
    Membership.Node leaving =
        before
            .view()
            .membership()
            .named(name)
            .orElseThrow(
                () ->
                    new Refusal(
                        "the cluster has no node '" + name + "'; matriarch store lists them"));
    List<Membership.Node> left =
        before.nodes().stream()
            .filter(other -> !other.equals(leaving) && before.serves(other.number()))
            .toList();
    if (left.isEmpty()) {
      throw new Refusal(
          before.view().serves()
              ? name + " is the only node that runs; join another one first"
              : before.verdict());
    }
    if (!force
        && before.serves(leaving.number())
        && before.spare() > 0
        && (left.size() < 3
            || (!leaving.witness()
                && left.stream().filter(other -> !other.witness()).count() < 2))) {
      throw new Refusal(
          "without "
              + name
              + " there is no automatic failover; join another node first, or add --force");
    }
    HostPort contact = left.get(0).listen();
    stopCounting(node, name, left);
    AdminPort.ask(contact, keys, Map.of("request", "remove", "name", name), AdminPort.PATIENCE);
    Console.say(
        name
            + " is removed. Its keys still work until you run matriarch store replace-keys. To use its machine again, run matriarch reset there.");
    if (!leaving.witness()) {
      forget(node, name, contact);
    }
    Survey.attempt(node.store()).ifPresent(after -> Console.say(after.verdict()));
  }

  /**
   * Removes the node from the majority rule. This comes before its server stops, so that no commit
   * waits for it.
   *
   * @param left the other nodes that run
   */
  private static void stopCounting(LocalNode node, String name, List<Membership.Node> left)
      throws IOException, InterruptedException {
    try {
      Object document = new Yaml().load(ctl(node, "show-config"));
      ClusterConfig config =
          ClusterConfig.parse(Json.compact(Json.asObject(document).orElse(Map.of())));
      long replicas = left.stream().filter(other -> !other.witness()).count() - 1;
      BlockedCommits.warning(
              MajorityKeys.without(config, name), replicas, "until more replicas stream")
          .ifPresent(Console::say);
      if (config.majority().filter(rule -> rule.members().contains(name)).isPresent()) {
        ctl(node, "edit-config", "--force", "-s", "majority.members." + name + "=false");
      }
    } catch (Refusal failed) {
      // A damaged cluster must not keep the operator from removing a node.
      Console.say(
          "%s may still count for the majority rule; see matriarchctl check. %s"
              .formatted(name, failed.getMessage()));
    }
  }

  private static String ctl(LocalNode node, String command, String... options)
      throws IOException, InterruptedException {
    String file = node.file().toString();
    return Programs.run(
        Stream.concat(
                Stream.of(
                    Programs.own("matriarchctl"), "-c", file, command, node.cluster().scope()),
                Stream.of(options))
            .toArray(String[]::new));
  }

  @Command(
      name = "replace-keys",
      description = {
        "Replaces the keys of the built-in store on all nodes.",
        "Afterwards, removed nodes can no longer access the store, and all earlier join "
            + "tokens are invalid. This cannot be undone. All nodes must be running. If the "
            + "command is interrupted, run it again."
      })
  void replaceKeys(@Mixin Machine given)
      throws IOException, GeneralSecurityException, InterruptedException {
    OwnStore store = either(given).node().store();
    store.refuseIfRemoved();
    Survey before = Survey.of(store);
    for (Membership.Node node : before.nodes()) {
      if (!before.serves(node.number())) {
        throw new Refusal(
            node.name()
                + " is not connected to the store, and would not get the new keys; bring it back or remove it first");
      }
    }
    if (!before.isWhole()) {
      throw new Refusal(before.links().closed().get(0).text() + "; open the firewall first");
    }
    // Update the store's leader last, so that only one election is needed.
    Comparator<Membership.Node> order =
        Comparator.comparing(node -> before.answers().get(node.number()).leads());
    KeyReplacement.run(before.nodes().stream().sorted(order).toList(), store.keys());
    Console.await(
        () ->
            Survey.attempt(store).filter(Survey::isWhole).isPresent()
                ? Optional.empty()
                : Optional.of("the store's servers connect with the new keys"),
        "see matriarch store");
    Console.say(
        """
        The store has new keys on %s. The old keys and all tokens are now invalid.
        A removed node with PostgreSQL also knows the passwords in matriarch.yml, so change those.\
        """
            .formatted(
                String.join(", ", before.nodes().stream().map(Membership.Node::name).toList())));
  }

  /**
   * Stops {@code matriarchctl check} from reporting a removed member as missing. This waits until
   * the member's record has left the store, and then reloads the agents.
   */
  static void forget(LocalNode node, String name, HostPort contact)
      throws IOException, InterruptedException {
    String scope = node.cluster().scope();
    if (node.isWitness()) {
      // A witness cannot request the reload, because it does not have the REST API's password.
      Console.say(
          "If matriarchctl check reports "
              + name
              + " as missing, run matriarchctl reload "
              + scope
              + " on a node with PostgreSQL.");
      return;
    }
    Console.await(
        () ->
            StoreStatus.of(contact, node.store().keys())
                    .filter(status -> status.serves() && !status.agents().contains(name))
                    .isPresent()
                ? Optional.empty()
                : Optional.of("the agent of " + name + " is still listed"),
        "stop it, and run matriarchctl reload " + scope);
    ctl(node, "reload", "--force");
  }
}
