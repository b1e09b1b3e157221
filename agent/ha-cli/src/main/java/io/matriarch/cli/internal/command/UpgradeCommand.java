package io.matriarch.cli.internal.command;

import io.matriarch.agent.client.ClusterClient;
import io.matriarch.agent.client.ClusterException;
import io.matriarch.agent.client.MajorUpgrade;
import io.matriarch.agent.client.MajorUpgrade.State;
import io.matriarch.agent.client.Outcome;
import io.matriarch.cli.CtlException;
import io.matriarch.cli.internal.cluster.Cluster;
import io.matriarch.core.internal.shared.config.BlockedCommits;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.settings.ValueText;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

@Command(
    name = "upgrade",
    description = {
      "Upgrades the cluster to a new major version of PostgreSQL.",
      "One replica, called the spare, is stopped and keeps its data on the old version."
          + " Until you run --finish, you can use the spare to roll back with --back.",
      "Without options, the command shows the state of the last upgrade."
    })
final class UpgradeCommand implements Runnable {

  private final Session session;
  private final Set<String> shown = new HashSet<>();

  @Mixin private ClusterOption named = new ClusterOption();

  @Option(
      names = "--new-version",
      paramLabel = "N",
      converter = MajorVersion.class,
      description = "Start an upgrade to this major version, such as 18.")
  private Optional<Integer> version = Optional.empty();

  @Option(
      names = "--check",
      description =
          "With --new-version: only do a dry run, which runs pg_upgrade on a copy of the "
              + "schema. The cluster keeps running.")
  private boolean check;

  @Option(
      names = "--spare",
      paramLabel = "MEMBER",
      description =
          "The replica that keeps the old version for a rollback. By default, the leader "
              + "chooses a replica.")
  private Optional<String> spare = Optional.empty();

  @Option(
      names = "--no-way-back",
      description =
          "Upgrade all members and keep no spare. No member keeps usable data of the old "
              + "version, so a completed upgrade cannot be rolled back. Take a backup first. A "
              + "cluster with fewer than three members requires this option.")
  private boolean noWayBack;

  @Option(
      names = "--allow-no-replica",
      description =
          "Continue even if no replica could be upgraded in place. The primary then has no "
              + "replica until one has been cloned. This option applies only to asynchronous "
              + "replication.")
  private boolean allowNoReplica;

  @Option(
      names = "--finish",
      description =
          "Delete the old version's data on all members, and clone the spare from the "
              + "upgraded primary. This cannot be undone: afterwards, --back is impossible.")
  private boolean finish;

  @Option(
      names = "--back",
      description =
          "Roll back to the old version. If the upgrade has not been committed yet, it is "
              + "cancelled and nothing is lost. Otherwise the spare becomes the primary, and the "
              + "other members are cloned from it. This permanently loses all writes since the "
              + "upgrade, drops the logical replication slots, and empties unlogged tables.")
  private boolean back;

  @Mixin private ConfirmStoppedOption confirmedStopped = new ConfirmStoppedOption();

  @Option(names = "--force", description = "Do not ask for confirmation.")
  private boolean force;

  UpgradeCommand(Session session) {
    this.session = session;
  }

  @Override
  public void run() {
    if (Stream.of(version.isPresent(), finish, back).filter(given -> given).count() > 1) {
      throw new CtlException("give only one of --new-version, --finish and --back");
    }
    if (version.isEmpty() && (check || noWayBack || allowNoReplica || spare.isPresent())) {
      throw new CtlException(
          "--check, --spare, --no-way-back and --allow-no-replica need --new-version");
    }
    if (!confirmedStopped.members().isEmpty() && !back) {
      throw new CtlException("--confirm-stopped needs --back");
    }
    Cluster cluster = named.read(session);
    try {
      if (version.isPresent()) {
        begin(cluster);
      } else {
        goOn(cluster);
      }
    } catch (ClusterException lost) {
      throw new CtlException(lost.getMessage() + "; see matriarchctl list");
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new CtlException("interrupted; the agents continue the operation");
    }
  }

  private void begin(Cluster cluster) throws ClusterException, InterruptedException {
    ClusterClient client = cluster.client();
    MajorUpgrade.Request request =
        new MajorUpgrade.Request(
            version.orElseThrow(),
            spare.map(
                name ->
                    cluster
                        .member(name)
                        .orElseThrow(() -> new CtlException(name + " is not a member of cluster"))
                        .name()),
            noWayBack,
            allowNoReplica);
    if (check || !force) {
      follow(client, id(client.checkUpgrade(request)), Set.of(State.REHEARSED));
    }
    if (!check) {
      confirm("Upgrade %s to PostgreSQL %s now?".formatted(cluster.name(), request.version()));
      String id = id(client.startUpgrade(request));
      session
          .terminal()
          .line(
              "The upgrade continues if you close this terminal. To see its state: matriarchctl upgrade "
                  + cluster.name());
      follow(client, id, Set.of(State.UPGRADED, State.FINISHED));
    }
  }

  private void goOn(Cluster cluster) throws ClusterException, InterruptedException {
    ClusterClient client = cluster.client();
    MajorUpgrade last =
        client
            .upgrade()
            .orElseThrow(
                () -> new CtlException("no upgrade is known; begin with --new-version N --check"));
    if (finish) {
      last.notes().forEach(line -> once(note(line)));
      confirm(
          "This permanently deletes the old version's data, and a rollback becomes impossible. Finish the upgrade?");
      Outcome finished = client.finishUpgrade();
      Outcomes.require(finished);
      session.terminal().line(finished.message());
    } else if (back) {
      String amount =
          last.bytesSince().stream()
              .mapToObj(bytes -> ": about " + ValueText.size(bytes) + " of WAL so far")
              .findFirst()
              .orElse("");
      if (last.state() == State.RUNNING && amount.isEmpty()) {
        session
            .terminal()
            .line(
                last.message()
                    + " If the upgrade is cancelled before it is committed, nothing is lost.");
      }
      session
          .terminal()
          .line("A rollback permanently loses every write on the new version" + amount + ".");
      BlockedCommits.warning(
              cluster.state().config(), 0, "after a rollback until replicas are cloned")
          .ifPresent(session.terminal()::line);
      confirm("Roll back to the old version?");
      List<String> notes = afterGoingBack(cluster);
      Outcomes.require(client.takeUpgradeBack(confirmedStopped.members()));
      if (follow(client, last.id(), Set.of(State.RETURNED, State.ABANDONED)) == State.RETURNED) {
        notes.forEach(line -> once(note(line)));
      }
    } else {
      session.terminal().line(last.message());
      last.refusals().forEach(line -> once("Refused: " + line));
      last.notes().forEach(line -> once(note(line)));
    }
  }

  /** Asked beforehand, while the leader still has its slots. */
  private static List<String> afterGoingBack(Cluster cluster) {
    List<String> notes = new ArrayList<>();
    if (cluster.state().config().text().contains("archive-push")) {
      notes.add(
          "if you have run pgBackRest's stanza-upgrade, run it again now, or archiving fails");
    }
    boolean withoutSlots =
        cluster
            .leader()
            .map(leader -> cluster.client().statuses(cluster.state()).get(leader.name()))
            .filter(status -> status.wal().isPresent() && status.logicalSlots().isEmpty())
            .isPresent();
    if (!withoutSlots) {
      notes.add("logical slots are dropped; create them again, and resynchronize their consumers");
    }
    return notes;
  }

  private static String id(Outcome begun) {
    Outcomes.require(begun);
    return begun.message();
  }

  private void confirm(String question) {
    if (!force && !session.questions().confirm(question)) {
      throw new CtlException("Aborted; nothing was changed");
    }
  }

  private State follow(ClusterClient client, String id, Set<State> wanted)
      throws ClusterException, InterruptedException {
    MajorUpgrade end = client.awaitUpgrade(id, this::show);
    if (!wanted.contains(end.state())) {
      throw new CtlException(end.message());
    }
    session.terminal().line("Success: " + end.message());
    return end.state();
  }

  private void show(MajorUpgrade upgrade) {
    // Notes and estimate are about the way forward.
    upgrade.notes().stream().filter(any -> !back).forEach(line -> once(note(line)));
    upgrade
        .estimate()
        .filter(any -> !back)
        .ifPresent(
            time ->
                once(
                    "Writes will stop for about %s s. %s keeps the old version."
                        .formatted(
                            time.toSeconds(),
                            upgrade.spare().map(NodeName::value).orElse("No member"))));
    upgrade.refusals().forEach(line -> once("Refused: " + line));
    if (upgrade.state() == State.RUNNING && shown.add(upgrade.message())) {
      session.terminal().line(TimeText.fine(session.clock()) + " " + upgrade.message());
    }
  }

  private static String note(String line) {
    return "Note: " + line;
  }

  private void once(String line) {
    if (shown.add(line)) {
      session.terminal().line(line);
    }
  }

  /** Tells those who name a release, such as 18.6, what to write. */
  static final class MajorVersion implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      if (!text.matches("[0-9]{1,4}")) {
        throw new TypeConversionException(
            "'" + text + "' is not a major version; write one such as 18");
      }
      return Integer.valueOf(text);
    }
  }
}
