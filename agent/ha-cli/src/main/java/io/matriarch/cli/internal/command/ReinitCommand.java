package io.matriarch.cli.internal.command;

import io.matriarch.agent.client.ClusterException;
import io.matriarch.agent.client.Member;
import io.matriarch.agent.client.Outcome;
import io.matriarch.cli.CtlException;
import io.matriarch.cli.internal.cluster.Cluster;
import io.matriarch.core.api.Command.Reinitialize;
import io.matriarch.core.api.CommandResult.Cause;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MemberStatus;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Signals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "reinit",
    description = {
      "Deletes the data of replicas and replaces it with a fresh copy from another " + "member.",
      "The old data is deleted when the new copy is complete, or before the copy if the"
          + " disk has no room for both. The deletion cannot be undone. If the old data has "
          + "diverged from the leader's or is left over from a failed rewind, and there is "
          + "room, it is by default kept as DATA_DIR.old-* until the next clone."
    })
final class ReinitCommand implements Runnable {
  private static final String ACTION = "reinitialize";
  private static final Duration LOOK_EVERY = Duration.ofSeconds(2);
  private static final Duration FIRST_LOOKS_EVERY = Duration.ofMillis(500);
  private static final int FIRST_LOOKS = 120;

  private final Session session;

  @Parameters(index = "0", paramLabel = "CLUSTER", description = "The name of the cluster.")
  private String scope;

  @Parameters(
      index = "1..*",
      paramLabel = "MEMBER",
      description =
          "The replicas to reinitialize. If you name none, the command asks for one, or fails with --force.")
  private List<String> members = List.of();

  @Mixin private GroupOption group = new GroupOption();

  @Option(
      names = "--force",
      description =
          "Do not ask for confirmation, and cancel any operation that is running on the "
              + "replica, such as a rewind.")
  private boolean force;

  @Option(
      names = "--from-leader",
      description = "Copy from the leader, even if another member has the tag clonefrom.")
  private boolean fromLeader;

  @Option(
      names = "--wait",
      description =
          "Wait until all copies are complete. Without this option, the command returns "
              + "when copying has begun.")
  private boolean wait;

  ReinitCommand(Session session) {
    this.session = session;
  }

  @Override
  public void run() {
    Cluster cluster = session.read(scope, group.named());
    MemberChoice choice = new MemberChoice(session, cluster, ACTION, force);
    List<Member> chosen = choice.chooseReplicas(members);
    cluster.blockedWithout(chosen).ifPresent(session.terminal()::error);
    choice.confirm(chosen, Optional.empty());
    MemberRequests requests = new MemberRequests(session, ACTION);
    List<Member> begun = new ArrayList<>();
    Map<NodeName, String> oldStarts = new HashMap<>();
    for (Member member : chosen) {
      if (wait) {
        startOf(cluster, member).ifPresent(at -> oldStarts.put(member.name(), at));
      }
      Optional<Outcome> answer = request(cluster, requests, member, force);
      if (answer.filter(this::isInTheWay).isPresent()
          && session.questions().confirm("Do you want to cancel it and reinitialize anyway?")) {
        answer = request(cluster, requests, member, true);
      }
      answer.filter(Outcome::isDone).ifPresent(yes -> begun.add(member));
    }
    if (wait && !begun.isEmpty()) {
      await(cluster, begun, oldStarts);
    }
    requests.finish();
  }

  private Optional<Outcome> request(
      Cluster cluster, MemberRequests requests, Member member, boolean forced) {
    Optional<Outcome> answer =
        requests.answered(
            member, cluster.client().reinitialize(member, new Reinitialize(forced, fromLeader)));
    if (answer.filter(Outcome::isDone).isPresent()
        && member.published().filter(MemberRecord::native_).isPresent()) {
      awaitBeginning(cluster, member);
    }
    answer.ifPresent(received -> requests.report(member, received));
    return answer;
  }

  /** A member accepts the order before it knows whether it can copy. */
  private void awaitBeginning(Cluster cluster, Member member) {
    for (int look = 0; look < FIRST_LOOKS; look++) {
      session.terminal().pause(FIRST_LOOKS_EVERY);
      Optional<Signals> signals = status(cluster, member).map(MemberStatus::signals);
      Optional<String> failure = signals.flatMap(told -> told.text(Signal.REINIT_FAILURE));
      if (failure.isPresent()) {
        throw new CtlException(triesAgain(member, failure.get()));
      }
      if (signals.filter(told -> !told.has(Signal.DISCARDING)).isPresent()) {
        return;
      }
    }
    // A resource that reports no stages shows its copy only by the state.
    if (!wait
        && status(cluster, member)
            .filter(now -> now.state() == RunState.CREATING_REPLICA)
            .isEmpty()) {
      throw new CtlException(
          "%s accepted the request, but has not begun to copy; matriarchctl why shows what it is waiting for"
              .formatted(member.name()));
    }
  }

  private static String triesAgain(Member member, String failure) {
    return "reinitialize failed on %s, which keeps trying until it gets DELETE /reinitialize: %s"
        .formatted(member.name(), failure);
  }

  private boolean isInTheWay(Outcome answer) {
    return !force && answer.cause() == Cause.BUSY;
  }

  private void await(Cluster cluster, List<Member> begun, Map<NodeName, String> oldStarts) {
    session.terminal().line("Waiting for reinitialize to complete on: " + names(begun));
    List<Member> left = new ArrayList<>(begun);
    List<Member> dropped = new ArrayList<>();

    Set<String> told = new HashSet<>();
    while (!left.isEmpty()) {
      session.terminal().pause(LOOK_EVERY);
      for (Member member : List.copyOf(left)) {
        MemberStatus status = status(cluster, member).orElse(null);
        Optional.ofNullable(status)
            .flatMap(now -> now.signals().text(Signal.REINIT_FAILURE))
            .map(failure -> triesAgain(member, failure))
            .filter(told::add)
            .ifPresent(session.terminal()::line);
        if (status == null
            || status.state() == RunState.CREATING_REPLICA
            || status.signals().has(Signal.DISCARDING)) {
          continue;
        }
        left.remove(member);
        // The data cannot have been replaced under a server that has kept running.
        if (status.runsAsPrimary()
            || status
                .startedAt()
                .filter(at -> at.equals(oldStarts.get(member.name())))
                .isPresent()) {
          dropped.add(member);
        } else {
          session.terminal().line("Reinitialize is completed on: " + member.name());
        }
      }
    }
    if (!dropped.isEmpty()) {
      throw new CtlException(
          "reinitialize was cancelled on "
              + names(dropped)
              + ", by a request or a promotion; repeat it while the member is a replica");
    }
  }

  /** A silent member is reported when it gets its order. */
  private static Optional<String> startOf(Cluster cluster, Member member) {
    try {
      return cluster.client().status(member).startedAt();
    } catch (ClusterException silent) {
      return Optional.empty();
    }
  }

  private static Optional<MemberStatus> status(Cluster cluster, Member member) {
    try {
      return Optional.of(cluster.client().status(member));
    } catch (ClusterException e) {
      if (e.httpStatus().isPresent()) {
        return Optional.empty();
      }
      throw new CtlException(e.getMessage());
    }
  }

  private static String names(List<Member> members) {
    return members.stream().map(member -> member.name().value()).collect(Collectors.joining(", "));
  }
}
