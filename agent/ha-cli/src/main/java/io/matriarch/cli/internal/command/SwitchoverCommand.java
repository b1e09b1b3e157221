package io.matriarch.cli.internal.command;

import io.matriarch.cli.CtlException;
import io.matriarch.cli.internal.cluster.Cluster;
import java.time.OffsetDateTime;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "switchover",
    description = {
      "Makes a replica the new primary in a planned change, without losing commits.",
      "The current leader must be running. It stops accepting writes, sends its "
          + "remaining WAL to the candidate, and becomes a replica."
    })
final class SwitchoverCommand implements Runnable {
  private static final String ACTION = "switchover";

  private final Session session;

  @Mixin private SwitchoverOptions options = new SwitchoverOptions();

  @Option(
      names = {"--leader", "--primary", "--master"},
      paramLabel = "MEMBER",
      description = "The current leader. The command fails if another member is the leader.")
  private Optional<String> leader = Optional.empty();

  @Option(
      names = "--site",
      paramLabel = "SITE",
      description =
          "Switch over to the most suitable replica in this site (zone or data center). "
              + "Cannot be combined with --candidate.")
  private Optional<String> site = Optional.empty();

  @Option(
      names = "--scheduled",
      paramLabel = "TIME",
      description =
          "Switch over at this time, such as 2027-01-31T22:00+00:00. A time without an "
              + "offset is in your local time zone. Default: now.")
  private Optional<String> scheduled = Optional.empty();

  SwitchoverCommand(Session session) {
    this.session = session;
  }

  @Override
  public void run() {
    if (site.isPresent() && options.candidate().isPresent()) {
      throw new CtlException("--site and --candidate exclude each other; give one of them");
    }
    SwitchoverDialog dialog = new SwitchoverDialog(session, ACTION, options.force());
    Cluster cluster = dialog.begin(options);
    String from = dialog.leader(cluster, leader);
    Optional<String> to =
        site.isPresent() ? Optional.empty() : dialog.candidate(cluster, options.candidate());
    Optional<OffsetDateTime> at = TimeText.parse(when(), session.clock());
    if (at.isPresent() && cluster.isPaused()) {
      throw new CtlException("Can't schedule switchover in the paused state");
    }
    dialog.warnOfLostSlots(cluster, to);
    SwitchoverDialog.warnOfLostRows(session.terminal(), cluster);
    to.flatMap(cluster::member).flatMap(cluster::blockedOn).ifPresent(session.terminal()::error);
    dialog.confirm(cluster, at);
    new Move(ACTION, Optional.of(from), to, site, at, Set.of()).carryOut(session, cluster);
  }

  private String when() {
    return scheduled.orElseGet(
        () ->
            options.force()
                ? "now"
                : session
                    .questions()
                    .ask(
                        "When should the switchover take place (e.g. %s ) "
                            .formatted(TimeText.inAnHour(session.clock())),
                        "now"));
  }
}
