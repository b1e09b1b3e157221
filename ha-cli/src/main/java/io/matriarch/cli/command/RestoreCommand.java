package io.matriarch.cli.command;

import io.matriarch.agent.client.Backups;
import io.matriarch.agent.client.ClusterException;
import io.matriarch.agent.client.Outcome;
import io.matriarch.cli.CtlException;
import io.matriarch.cli.cluster.Cluster;
import io.matriarch.core.backup.RestoreTarget;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "restore",
    description =
        "Rolls the cluster back to a time, or restores a copy beside it. Without an option, shows the last restore.")
final class RestoreCommand extends BackupWork {
  private static final Duration START = Duration.ofMinutes(2);

  /** The options of pg_dump for a table. Its -t alone leaves out partitions and heirs. */
  private static final String WITH_CHILDREN =
      "WITH RECURSIVE t(id) AS (SELECT 'TABLE'::regclass UNION SELECT inhrelid FROM pg_inherits, t WHERE inhparent = id) SELECT '--table=' || id FROM t";

  @Option(
      names = "--to",
      paramLabel = "TARGET",
      description =
          "A time with its zone, such as '2027-01-31 12:00+00'; an LSN; a backup's label; name:RESTORE_POINT; or latest. Later commits are left out.")
  private Optional<String> to = Optional.empty();

  @Option(
      names = "--timeline",
      paramLabel = "N",
      description = "For a time that an earlier restore has undone.")
  private Optional<Long> timeline = Optional.empty();

  @Option(
      names = "--backup",
      paramLabel = "LABEL",
      description = "Begin with this backup, instead of the newest good one.")
  private Optional<String> backup = Optional.empty();

  @Option(names = "--member", paramLabel = "MEMBER", description = "Who restores.")
  private Optional<String> member = Optional.empty();

  @Option(names = "--beside", description = "Make a read-only copy; nothing stops.")
  private boolean beside;

  @Option(names = "--remove", description = "With --beside: delete that copy.")
  private boolean remove;

  @Option(names = "--promote", description = "Make the paused data the cluster's.")
  private boolean promote;

  @Option(names = "--finish", description = "Give the former data up.")
  private boolean finish;

  @Option(names = "--abort", description = "Return to the former data.")
  private boolean abort;

  @Option(names = "--force", description = "Do not ask.")
  private boolean force;

  RestoreCommand(Session session) {
    super(session);
  }

  @Override
  void run(Cluster cluster, Backups backups) throws ClusterException, InterruptedException {
    if (Stream.of(to.isPresent(), remove, promote, finish, abort).filter(given -> given).count()
        > 1) {
      throw new CtlException("give only one of --to, --remove, --promote, --finish and --abort");
    }
    if (to.isEmpty()
        && (beside != remove || timeline.isPresent() || member.isPresent() || backup.isPresent())) {
      throw new CtlException(
          remove && !beside
              ? "--remove needs --beside"
              : "--beside, --timeline, --backup and --member need --to TIME");
    }
    if (remove) {
      List<NodeName> members = backups.removeCopies();
      members.forEach(name -> say("The copy on " + name + " is removed."));
      if (members.isEmpty()) {
        say("No member has a copy.");
      }
    } else if (beside) {
      beside(cluster, backups.restoreBeside(target(cluster), this::show));
    } else if (to.isPresent()) {
      Outcome plan = backups.planRestore(target(cluster));
      Outcomes.require(plan);
      say(plan.message());
      confirm("Restore " + cluster.name() + " now?");
      Outcomes.require(backups.startRestore(target(cluster)));
      say(
          "The restore goes on without this terminal. To see it: matriarchctl restore "
              + cluster.name());
      tell(follow(backups, Backups.State.PAUSED));
    } else {
      goOn(
          cluster,
          backups,
          backups
              .restore()
              .orElseThrow(
                  () ->
                      new CtlException(
                          "no restore of the cluster is known; begin with --to TIME, or remove a copy with --beside --remove")));
    }
  }

  private void goOn(Cluster cluster, Backups backups, Backups.Progress last)
      throws ClusterException, InterruptedException {
    if (promote) {
      Outcomes.require(backups.promoteRestore());
      tell(follow(backups, Backups.State.PROMOTED));
      awaitPrimary(cluster);
    } else if (abort) {
      confirm(
          last.state() == Backups.State.PAUSED
              ? "Return to the former data?"
              : "Any write since the promotion is lost. Return to the former data?");
      Outcomes.require(backups.abortRestore());
      tell(follow(backups, Backups.State.FAILED));
      awaitPrimary(cluster);
    } else if (finish) {
      confirm("The former primary gives its data up. Finish the restore?");
      Outcome finished = backups.finishRestore();
      Outcomes.require(finished);
      say(finished.message());
    } else {
      tell(last);
    }
  }

  private Backups.Target target(Cluster cluster) {
    try {
      return new Backups.Target(
          RestoreTarget.parse(to.orElseThrow()).toString(),
          timeline.map(OptionalLong::of).orElse(OptionalLong.empty()),
          member(cluster, member),
          backup);
    } catch (IllegalArgumentException e) {
      throw new CtlException("--to: " + e.getMessage());
    }
  }

  private void beside(Cluster cluster, Backups.Progress copy) throws ClusterException {
    succeed(copy);
    String address =
        copy.address()
            .orElseThrow(
                () -> new CtlException("the copy has stopped since; run this command again"));
    String primary =
        primary(cluster)
            .flatMap(MemberRecord::asSource)
            .map(at -> "-h " + at.host() + " -p " + at.port())
            .orElse("-h PRIMARY");
    say(
        "To fetch a dropped table, run this on "
            + copy.member()
            + ", as root or PostgreSQL's user:");
    say(
        "  (set -o pipefail; psql %1$s -XAtc \"%2$s\" DATABASE | xargs -rd '\\n' pg_dump %1$s -d DATABASE | psql %3$s%4$s -q1 -v ON_ERROR_STOP=1 -f - DATABASE)"
            .formatted(
                address, WITH_CHILDREN, primary, address.substring(address.lastIndexOf(" -U "))));
    say(
        "psql may ask for the superuser's password, which is in the agent's file. Views and foreign keys that were dropped with the table are not fetched.");
    say("To remove the copy:");
    say("  matriarchctl restore " + cluster.name() + " --beside --remove");
  }

  private Backups.Progress follow(Backups backups, Backups.State wanted)
      throws ClusterException, InterruptedException {
    Backups.Progress end = backups.awaitRestore(this::show);
    if (end.state() != wanted) {
      throw new CtlException(end.message());
    }
    return end;
  }

  private void tell(Backups.Progress restore) {
    say(restore.message());
    restore
        .address()
        .ifPresent(
            address ->
                say(
                    "To look, run on %s: psql %s\nTo choose another time, give --to again."
                        .formatted(restore.member(), address)));
  }

  private void awaitPrimary(Cluster cluster) throws ClusterException, InterruptedException {
    for (long begun = System.nanoTime();
        System.nanoTime() - begun < START.toNanos();
        Thread.sleep(500)) {
      Optional<MemberRecord> primary = primary(cluster);
      if (primary.isPresent()) {
        say("Success: " + primary.get().name() + " is the primary.");
        return;
      }
    }
    throw new CtlException("no primary runs yet; see matriarchctl why");
  }

  private static Optional<MemberRecord> primary(Cluster cluster) throws ClusterException {
    return cluster
        .client()
        .read()
        .view()
        .flatMap(view -> view.leader().flatMap(lock -> view.member(lock.holder())))
        .filter(leader -> leader.role() == Role.PRIMARY && leader.state() == RunState.RUNNING);
  }

  private void confirm(String question) {
    if (!force && !session.questions().confirm(question)) {
      throw new CtlException("Aborted; nothing was changed");
    }
  }
}
