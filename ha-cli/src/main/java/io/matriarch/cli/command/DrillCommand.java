package io.matriarch.cli.command;

import io.matriarch.agent.client.Backups;
import io.matriarch.agent.client.ClusterException;
import io.matriarch.cli.cluster.Cluster;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "drill",
    description = "Restores the newest backup beside a replica, checks it, and removes it.")
final class DrillCommand extends BackupWork {
  @Option(names = "--member", paramLabel = "MEMBER", description = "Who restores.")
  private Optional<String> member = Optional.empty();

  DrillCommand(Session session) {
    super(session);
  }

  @Override
  void run(Cluster cluster, Backups backups) throws ClusterException, InterruptedException {
    succeed(backups.drill(member(cluster, member), this::show));
  }
}
