package io.matriarch.cli.command;

import io.matriarch.cli.CtlException;
import io.matriarch.cli.cluster.Cluster;
import java.time.OffsetDateTime;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "switchover", description = "Moves leadership away from a leader that works.")
final class SwitchoverCommand implements Runnable {
  private static final String ACTION = "switchover";

  private final Session session;

  @Mixin private SwitchoverOptions options = new SwitchoverOptions();

  @Option(
      names = {"--leader", "--primary", "--master"},
      paramLabel = "MEMBER",
      description = "Who leads now.")
  private Optional<String> leader = Optional.empty();

  @Option(
      names = "--site",
      paramLabel = "SITE",
      description = "The best replica of this site shall lead next.")
  private Optional<String> site = Optional.empty();

  @Option(names = "--scheduled", paramLabel = "TIME", description = "When; now by default.")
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
    dialog.confirm(cluster, at);
    new Move(ACTION, Optional.of(from), to, site, at).carryOut(session, cluster);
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
