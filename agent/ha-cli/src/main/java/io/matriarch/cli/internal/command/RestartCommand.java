package io.matriarch.cli.internal.command;

import io.matriarch.agent.client.Member;
import io.matriarch.agent.client.Outcome;
import io.matriarch.agent.client.RollingRestart;
import io.matriarch.cli.CtlException;
import io.matriarch.cli.internal.cluster.Cluster;
import io.matriarch.cli.internal.cluster.RoleFilter;
import io.matriarch.core.api.CommandResult.Cause;
import io.matriarch.core.internal.shared.config.Values;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.RestartConditions;
import io.matriarch.operations.internal.restart.Planner;
import io.matriarch.operations.internal.restart.Server;
import io.matriarch.operations.internal.restart.Snapshot;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "restart",
    description = "Restarts PostgreSQL on members, now or at a scheduled time.")
final class RestartCommand implements Runnable {
  private static final String ACTION = "restart";
  private static final Duration LONGEST_REPLAY = Duration.ofSeconds(30);
  private static final Duration BETWEEN_LOOKS = Duration.ofMillis(200);

  private final Session session;

  @Parameters(index = "0", paramLabel = "CLUSTER", description = "The name of the cluster.")
  private String scope;

  @Parameters(index = "1..*", paramLabel = "MEMBER", description = "The members to restart.")
  private List<String> members = List.of();

  @Mixin private GroupOption group = new GroupOption();
  @Mixin private MemberOptions options = new MemberOptions();

  @Option(
      names = "--any",
      description = "Restart only one of the selected members, chosen at random.")
  private boolean any;

  @Option(
      names = "--rolling",
      description =
          "Restart the replicas one at a time, and then switch over so that the former "
              + "primary restarts as a replica. The agents continue the rolling restart if you "
              + "close the terminal.")
  private boolean rolling;

  @Option(
      names = "--scheduled",
      paramLabel = "TIME",
      description =
          "Restart at this time, such as 2027-01-31T22:00+00:00. A time without an offset "
              + "is in your local time zone. Default: now.")
  private Optional<String> scheduled = Optional.empty();

  @Option(
      names = "--pg-version",
      paramLabel = "VERSION",
      description =
          "Restart a member only if its running PostgreSQL version is lower than this one, "
              + "such as 15.4.")
  private Optional<String> version = Optional.empty();

  @Option(
      names = "--pending",
      description =
          "Restart only the members that have a pending restart, for example after a "
              + "parameter change.")
  private boolean pending;

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      description =
          "If the primary's restart takes longer than this many seconds, a replica may take"
              + " over. Default: primary_start_timeout. With --rolling, this is instead the time "
              + "limit for each step, by default 600.")
  private Optional<String> timeout = Optional.empty();

  RestartCommand(Session session) {
    this.session = session;
  }

  @Override
  public void run() {
    Cluster cluster = session.read(scope, group.named());
    if (rolling) {
      roll(cluster);
      return;
    }
    MemberChoice choice = new MemberChoice(session, cluster, ACTION, options.force());
    List<Member> chosen = choice.choose(members, options.role());
    Optional<OffsetDateTime> at = TimeText.parse(when(), session.clock());
    // Scheduled restarts happen at the same time, and all others one after another.
    (at.isPresent() ? Stream.of(chosen) : chosen.stream().map(List::of))
        .forEach(away -> cluster.blockedWithout(away).ifPresent(session.terminal()::error));
    choice.confirm(chosen, at);
    if (any) {
      chosen = List.of(chosen.get(ThreadLocalRandom.current().nextInt(chosen.size())));
    }
    RestartConditions conditions = conditions(cluster, at);
    List<Member> due =
        chosen.stream()
            .filter(each -> !pending || at.isPresent() || each.pendingRestart())
            .toList();
    if (at.isPresent()) {
      schedule(cluster, due, conditions, at);
    } else {
      restart(cluster, due, conditions);
    }
  }

  private void roll(Cluster cluster) {
    if (any || scheduled.isPresent() || version.isPresent()) {
      throw new CtlException(
          "--rolling takes no --any, --scheduled or --pg-version; name members, or use --pending");
    }
    MemberChoice choice = new MemberChoice(session, cluster, ACTION, options.force());
    List<Member> chosen =
        new MemberChoice(session, cluster, ACTION, true).choose(members, options.role());
    boolean all = members.isEmpty() && options.role() == RoleFilter.ANY;
    RollingRestart.Request request;
    try {
      request =
          new RollingRestart.Request(
              all ? Set.of() : chosen.stream().map(Member::name).collect(Collectors.toSet()),
              pending,
              timeout
                  .map(text -> Duration.ofSeconds(seconds(text)))
                  .orElse(RollingRestart.Request.ALL.timeout()));
    } catch (IllegalArgumentException outOfRange) {
      throw new CtlException("--" + outOfRange.getMessage());
    }
    new RollingPreview(session.terminal(), cluster).warn(request);
    choice.confirm(chosen, Optional.empty());
    Outcomes.require(cluster.client().startRollingRestart(request));
    new RollingProgress(session).follow(cluster);
  }

  private void schedule(
      Cluster cluster,
      List<Member> due,
      RestartConditions conditions,
      Optional<OffsetDateTime> at) {
    MemberRequests requests = new MemberRequests(session, ACTION);
    boolean all = true;
    for (Member member : due) {
      if (options.force() && member.scheduledRestart().isPresent()) {
        requests.answered(member, cluster.client().cancelRestart(member));
      }
      Outcome outcome = cluster.client().restart(member, conditions, at);
      requests.answered(member, outcome).ifPresent(answer -> report(member, answer));
      all &= outcome.isDone();
    }
    requests.finish();
    if (!all) {
      throw new CtlException("the restart is not scheduled on every member");
    }
  }

  /** Replicas come first, except for a lowered limit. The first failure spares the others. */
  private void restart(Cluster cluster, List<Member> due, RestartConditions conditions) {
    Set<NodeName> names = due.stream().map(Member::name).collect(Collectors.toSet());
    List<Server> order =
        Planner.inPlace(
            Snapshot.of(cluster.view(), cluster.state().config(), Map.of()),
            server -> names.contains(server.name()));
    MemberRequests requests = new MemberRequests(session, ACTION);
    for (int i = 0; i < order.size(); i++) {
      Member member = cluster.member(order.get(i).name().value()).orElseThrow();
      if (order.subList(0, i).stream().anyMatch(Server::leader)) {
        awaitReplay(cluster, member);
      }
      Outcome outcome = cluster.client().restart(member, conditions, Optional.empty());
      requests.answered(member, outcome).ifPresent(answer -> report(member, answer));
      if (!outcome.isDone() && outcome.cause() != Cause.NOT_NEEDED) {
        String left =
            order.stream()
                .skip(i + 1L)
                .map(server -> server.name().value())
                .distinct()
                .collect(Collectors.joining(", "));
        throw new CtlException(
            "the restart of %s is not done%s"
                .formatted(member.name(), left.isEmpty() ? "" : "; not restarted: " + left));
      }
    }
  }

  /** A replica starts with a lowered limit only after it has replayed the primary's restart. */
  private void awaitReplay(Cluster cluster, Member replica) {
    long deadline = System.nanoTime() + LONGEST_REPLAY.toNanos();
    Optional<Lsn> mark = Optional.empty();
    do {
      Snapshot now =
          Snapshot.of(
              cluster.view(), cluster.state().config(), cluster.client().statuses(cluster.state()));
      mark = mark.or(() -> now.leader().filter(Server::ready).map(Server::lsn));
      Server server = now.server(replica.name()).orElseThrow();
      if (!server.running() || mark.filter(lsn -> server.lsn().compareTo(lsn) >= 0).isPresent()) {
        return;
      }
      LockSupport.parkNanos(BETWEEN_LOOKS.toNanos());
    } while (System.nanoTime() - deadline < 0);
    session
        .terminal()
        .error(
            "Warning: %s has not replayed the primary's restart, and will need another one"
                .formatted(replica.name()));
  }

  private String when() {
    return scheduled.orElseGet(
        () ->
            options.force()
                ? "now"
                : session
                    .questions()
                    .ask(
                        "When should the restart take place (e.g. %s) "
                            .formatted(TimeText.inAnHour(session.clock())),
                        "now"));
  }

  private RestartConditions conditions(Cluster cluster, Optional<OffsetDateTime> at) {
    String older =
        version.orElseGet(
            () ->
                options.force()
                    ? ""
                    : session
                        .questions()
                        .ask(
                            "Restart if the PostgreSQL version is less than provided (e.g. 9.5.2) ",
                            ""));
    Optional<String> olderThan =
        Optional.of(older).filter(text -> !text.isEmpty()).map(RestartCommand::checked);
    if (at.isPresent() && cluster.isPaused()) {
      throw new CtlException("Can't schedule restart in the paused state");
    }
    return new RestartConditions(
        Optional.empty(),
        olderThan,
        pending,
        timeout.map(text -> Duration.ofSeconds(seconds(text))));
  }

  private static String checked(String text) {
    if (!text.matches("\\d{2,}\\.\\d+|\\d+\\.\\d+\\.\\d+")) {
      throw new CtlException(
          "--pg-version: '" + text + "' is not a PostgreSQL version; write for example 15.4");
    }
    return text;
  }

  private static long seconds(String text) {
    long seconds = Values.integer(text, "s").orElse(0);
    if (seconds <= 0) {
      throw new CtlException(
          "--timeout: '" + text + "' is not a duration; write a number of seconds");
    }
    return seconds;
  }

  private void report(Member member, Outcome answer) {
    String line =
        switch (Outcomes.status(answer)) {
          case 200 -> "Success: restart on member " + member.name();
          case 202 -> "Success: restart scheduled on member " + member.name();
          case 409 -> "Failed: another restart is already scheduled on member " + member.name();
          default ->
              "Failed: restart for member %s, %s"
                  .formatted(member.name(), Outcomes.details(answer));
        };
    session.terminal().line(line);
  }
}
