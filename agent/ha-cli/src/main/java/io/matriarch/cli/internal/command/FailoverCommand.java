package io.matriarch.cli.internal.command;

import io.matriarch.agent.client.Member;
import io.matriarch.cli.CtlException;
import io.matriarch.cli.internal.cluster.Cluster;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "failover",
    description = {
      "Promotes the member that you name, even if the cluster has no leader (manual "
          + "failover).",
      "Commits that the candidate has not received are lost. If the cluster has no "
          + "leader, first make sure that the former primary is down, or there will be two "
          + "primaries (split brain). If the leader is healthy, use switchover instead."
    })
final class FailoverCommand implements Runnable {
  private static final String ACTION = "failover";

  private final Session session;

  @Mixin private SwitchoverOptions options = new SwitchoverOptions();

  @Mixin private ConfirmStoppedOption stopped = new ConfirmStoppedOption();

  FailoverCommand(Session session) {
    this.session = session;
  }

  @Override
  public void run() {
    SwitchoverDialog dialog = new SwitchoverDialog(session, ACTION, options.force());
    Cluster cluster = dialog.begin(options);
    options
        .candidate()
        .filter(any -> cluster.leaderName().isEmpty())
        .flatMap(name -> unfit(cluster, name))
        .ifPresent(line -> session.terminal().error(line));
    Optional<String> to = dialog.candidate(cluster, options.candidate());
    if (!options.force() && !cluster.isStandbyCluster() && cluster.leaderName().isEmpty()) {
      session
          .terminal()
          .error(
              "Warning: this command does not stop a former primary that still runs. Make sure that it is down, or there will be two primaries.");
    }
    to.flatMap(cluster::member).ifPresent(candidate -> accept(cluster, candidate));
    to.flatMap(cluster::member).flatMap(cluster::blockedOn).ifPresent(session.terminal()::error);
    dialog.confirm(cluster, Optional.empty());
    new Move(ACTION, Optional.empty(), to, Optional.empty(), Optional.empty(), stopped.members())
        .carryOut(session, cluster);
  }

  /** The refusal that follows has Patroni's words, which give no remedy. */
  private static Optional<String> unfit(Cluster cluster, String name) {
    Optional<Member> member = cluster.member(name);
    if (member.isEmpty()) {
      return Optional.of(
          "The store does not list %s. Start its agent, or fix its connection to the store."
              .formatted(name));
    }
    return member
        .filter(it -> it.tags().nofailover() && SwitchoverDialog.unfit(it).isEmpty())
        .map(
            it ->
                "%s has the tag nofailover. Remove the tag from its configuration file, and run matriarchctl reload %s."
                    .formatted(name, cluster.name()));
  }

  /** An asynchronous node may lack what clients were told is safe. */
  private void accept(Cluster cluster, Member candidate) {
    SwitchoverDialog.unfit(candidate)
        .ifPresent(
            why ->
                session
                    .terminal()
                    .error(
                        "Warning: %s %s. After the failover, run matriarchctl check, and follow its advice before applications write."
                            .formatted(candidate.name(), why)));
    boolean risky = cluster.isSynchronous() && !cluster.inSync(candidate);
    if (risky
        && !options.force()
        && !session
            .questions()
            .confirm(
                "Are you sure you want to failover to the asynchronous node %s?"
                    .formatted(candidate.name()))) {
      throw new CtlException("Aborting failover");
    }
  }
}
