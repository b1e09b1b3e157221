package io.matriarch.cli.command;

import io.matriarch.agent.client.Backups;
import io.matriarch.agent.client.ClusterException;
import io.matriarch.cli.cluster.Cluster;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(name = "backup", description = "Backs the cluster up now.")
final class BackupCommand extends BackupWork {
  @Option(names = "--full", description = "Take a full backup, even if none is due.")
  private boolean full;

  BackupCommand(Session session) {
    super(session);
  }

  @Override
  void run(Cluster cluster, Backups backups) throws ClusterException, InterruptedException {
    succeed(backups.backUp(full, this::show));
  }
}
