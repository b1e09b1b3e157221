package io.matriarch.server.setup;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.internal.shared.config.BlockedCommits;
import io.matriarch.postgres.internal.predecessor.DynamicConfigCache;
import io.matriarch.server.store.LocalNode;
import io.matriarch.server.store.OwnStore;
import io.matriarch.server.store.Refusal;
import io.matriarch.server.store.StoreData;
import io.matriarch.server.store.StoreStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "recover-store",
    description = {
      "Rebuilds the built-in store from this node, after most of its voting servers are"
          + " permanently lost.",
      "This node becomes the only node of a new store with new keys, and all other "
          + "nodes must join again. This cannot be undone, but no database is deleted. The "
          + "lost machines must stay switched off, or there will be two primaries (split "
          + "brain). If the primary's machine has survived, run the command there."
    })
final class Recover implements Callable<Integer> {
  @Mixin Machine machine = new Machine();

  @Option(names = "--force", description = "Do not ask for confirmation.")
  boolean force;

  @Option(
      names = "--no-start",
      description =
          "Do not start the store and the agent. The command prints how to start them with "
              + "your own process supervisor.")
  boolean noStart;

  @Override
  @SuppressWarnings("try") // The lock is held but never referenced.
  public Integer call() throws IOException, GeneralSecurityException, InterruptedException {
    machine.requireUsable();
    LocalNode node = machine.node();
    OwnStore store = node.store();
    store.refuseIfRemoved();
    String identifier = systemIdentifier(node.database());
    requireNoMajority(store).ifPresent(survey -> Console.say(survey.table()));
    Console.say(
        """
        This makes %s the only node of a new store, and all others must join again.
        The lost machines must be off, and stay off. If they are only unreachable, there will be two primaries (split brain).
        If the primary's machine has survived, run this command there instead.\
        """
            .formatted(node));
    new DynamicConfigCache(node.database())
        .read()
        .map(ClusterConfig::parse)
        .flatMap(config -> BlockedCommits.warning(config, 0, "until other nodes have joined"))
        .ifPresent(Console::say);
    Console.confirm(force);
    if (!force) {
      requireNoMajority(store);
    }
    machine.stopStore();
    machine.prepare(store);
    StoreData data = new StoreData(store);
    try (FileChannel lock = data.lock()) {
      data.recover(node, identifier);
      store.keys().renew(node.name(), store.listen().host(), Instant.now());
    }
    if (noStart) {
      Console.say("Now start:\n" + machine.commands(node));
    } else {
      machine.startStore(store);
      machine.startAgent(node);
      Console.await(
          () ->
              StoreStatus.of(store.listen(), store.keys())
                      .filter(status -> status.agents().contains(node.name()))
                      .isPresent()
                  ? Optional.empty()
                  : Optional.of("the agent has not connected to the new store yet"),
          "see " + machine.log(Machine.AGENT));
    }
    Console.say(
        """
        The store is recovered. Run this on every other surviving node, and later on new machines:

          %s

        The last primary becomes the leader again automatically. If that primary is lost, fail over to the most advanced
        member in matriarchctl list. Any commits that this member lacks are then lost:

          %s failover --candidate %s
        Applications that connect with ca.crt need no change. The store has a new certificate authority, so a
        program that connects to the store directly needs new copies of store.pem and store-ca.crt, and a restart.\
        """
            .formatted(Invite.line(node, Duration.ofHours(1)), machine.ctl(), node));
    return 0;
  }

  /**
   * Refuses the recovery if the store still has a majority. Voters that answer count even if they
   * are not serving, because they may be in the middle of an election.
   */
  private static Optional<Survey> requireNoMajority(OwnStore store) throws IOException {
    Optional<Survey> survey = Survey.attempt(store);
    if (survey.flatMap(Survey::shutOut).isPresent()) {
      throw new Refusal(survey.get().shutOut().get());
    }
    if (survey
        .filter(
            it ->
                it.view().serves()
                    || 2 * it.view().voters().stream().filter(it.answers()::containsKey).count()
                        > it.view().voters().size())
        .isPresent()) {
      throw new Refusal(
          "a majority of the store answers, so there is nothing to recover; see matriarch store");
    }
    return survey;
  }

  /**
   * Reads the database's system identifier, which is the first eight bytes of {@code pg_control} in
   * every PostgreSQL version.
   */
  private static String systemIdentifier(Path database) throws IOException {
    Path control = database.resolve("global/pg_control");
    if (Files.notExists(control) || Files.size(control) < Long.BYTES) {
      throw new Refusal(database + ": holds no database; run this on a node that has one");
    }
    return Long.toUnsignedString(
        ByteBuffer.wrap(Files.readAllBytes(control)).order(ByteOrder.nativeOrder()).getLong());
  }
}
