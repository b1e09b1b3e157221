package io.matriarch.operations.internal.restart;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.model.FailoverRequest;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.RunState;
import io.matriarch.operations.internal.restart.Model.Node;
import io.matriarch.operations.internal.restart.Run.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PlannerTest {
  private static final Request ALL = new Request(Set.of(), false, Duration.ofMinutes(10));
  private static final Request PENDING = new Request(Set.of(), true, ALL.timeout());
  private static final String ON = "{\"synchronous_mode\":true}";
  private static final String STRICT =
      "{\"synchronous_mode\":true,\"synchronous_mode_strict\":true}";
  private static final List<String> MODES =
      List.of(
          "{}",
          ON,
          STRICT,
          "{\"synchronous_mode\":true,\"synchronous_node_count\":2}",
          "{\"synchronous_mode\":\"quorum\",\"synchronous_mode_strict\":true}");

  @Test
  void aRestartMustLeaveTheMajorityItsReplicas() {
    String five =
        """
        {"synchronous_mode": "quorum", "synchronous_majority": true,
         "synchronous_mode_strict": true, "synchronous_node_count": 2,
         "majority": {"members": {"n1": true, "n2": true, "n3": true, "n4": true, "n5": true}}}
        """;

    assertThat(steps(changed(5, five))).last().asString().startsWith("switch over from n1");
    assertThat(steps(changed(3, five)))
        .last()
        .asString()
        .contains("2 replicas must confirm", "synchronous_mode_strict=false");
  }

  @Test
  void theLeadStaysInItsSite() {
    Model model = new Model(3, "{}");
    model.nodes.forEach(node -> node.site = Optional.of("north"));
    model.node("n2").site = Optional.of("south");
    play(model, ALL, new Random(1), false, "sites");
    assertThat(model.leader).isSameAs(model.node("n3"));
  }

  @Test
  void theLeadStaysWhereStrictModeHasAStandbyForIt() {
    assertThat(steps(aloneInItsSite())).last().asString().startsWith("switch over from n1");

    Model model = aloneInItsSite();
    model.node("n1").tags.put("nosync", true);
    assertThat(steps(model))
        .last()
        .asString()
        .startsWith("restart n1 in place, because")
        .contains("would have no synchronous standby");
  }

  private static Model aloneInItsSite() {
    Model model =
        changed(3, STRICT.replaceFirst("}$", ",\"synchronous_cross_site\":\"remote_only\"}"));
    model.nodes.forEach(node -> node.site = Optional.of("south"));
    model.node("n1").site = Optional.of("north");
    return model;
  }

  @Test
  void theLeaderDoesNotRestartInPlaceBecauseItsRestartedReplicaHasVanished() {
    Model model = new Model(2, "{}");
    Run run = Run.of("id", ALL).back(model.snapshot().replicas().get(0));
    model.nodes.remove(model.node("n2"));
    assertThat(Planner.next(model.snapshot(), run, Set.of()))
        .isEqualTo(new Step.Wait("n2 to come back"));
  }

  @Test
  void everyRunEndsWithTheNewValuesAndHarmsNothingOnItsWay() {
    int done = 0;
    for (int seed = 0; seed < 2000; seed++) {
      Random random = new Random(seed);
      Model model = new Model(1 + random.nextInt(5), MODES.get(random.nextInt(MODES.size())));
      for (Node node : model.replicas()) {
        switch (random.nextInt(10)) {
          case 0 -> node.tags.put("nofailover", true);
          case 1 -> node.tags.put("nosync", true);
          case 2 -> node.tags.put("replicatefrom", node.name.value().equals("n2") ? "n1" : "n2");
          default -> {}
        }
      }
      model.nodes.forEach(any -> model.synchronize());
      model.wanted.replaceAll((name, value) -> value + random.nextInt(3) - 1);
      Request request = random.nextBoolean() ? ALL : PENDING;
      boolean failover = random.nextInt(4) == 0;

      List<String> steps = play(model, request, random, failover, "seed " + seed);

      String end = steps.get(steps.size() - 1);
      if (end.equals("done")) {
        done++;
        assertThat(model.nodes)
            .as("seed %d", seed)
            .allMatch(node -> node.values.equals(model.wanted) && node.ready())
            .allMatch(node -> node.starts > 0 || request.onlyPending());
      } else {
        // A failover can bring a primary with the higher limit back.
        boolean undone = failover && end.contains("still has a pending restart for max_");
        assertThat(undone || end.startsWith("Commits would wait during the restart"))
            .as("seed %d: %s", seed, steps)
            .isTrue();
      }
      assertThat(steps.stream().filter(step -> step.startsWith("switch")).count())
          .as("seed %d: %s", seed, steps)
          .isLessThanOrEqualTo(failover ? 2 : 1);
    }
    assertThat(done).isGreaterThan(1600);
  }

  /** Commands arrive late or never, and the run goes through the store before each step. */
  private static List<String> play(
      Model model, Request request, Random random, boolean failover, String name) {
    Run run = Run.of("id", request);
    Optional<Step> sent = Optional.empty();
    int failoverAt = failover ? random.nextInt(60) : -1;
    for (int turn = 0; turn < 5000; turn++) {
      if (turn == failoverAt) {
        model.replicas().stream()
            .filter(node -> node.ready() && !node.tags.containsKey("nofailover"))
            .findFirst()
            .ifPresent(model::promote);
        sent = Optional.empty();
      }
      Snapshot cluster = model.snapshot();
      Step step = Planner.next(cluster, run, Set.of());
      if (step instanceof Step.Done || step instanceof Step.Fail) {
        return Stream.concat(run.steps().stream(), Stream.of(step.toString())).toList();
      }
      if (step instanceof Step.Restarted back) {
        run = stored(run.back(back.server()));
      } else if (!(step instanceof Step.Wait)) {
        assertThat(sent.orElse(step).getClass()).as(name).isEqualTo(step.getClass());
        sent.ifPresent(last -> assertThat(target(last)).as(name).isEqualTo(target(step)));
        assertHarmless(model, step, name + ": " + run.steps() + ", " + step);
        run = stored(run.beginning(step, cluster.server(target(step)).orElseThrow(), Map.of()));
        sent = Optional.of(step);
      }
      if (sent.isPresent() && random.nextInt(3) == 0) {
        if (sent.get() instanceof Step.Switchover move) {
          model.promote(model.node(move.to()));
        } else {
          model.stop(model.node(target(sent.get())));
        }
        sent = Optional.empty();
      }
      model.advance(random);
    }
    throw new AssertionError(
        name + " does not end: " + Planner.next(model.snapshot(), run, Set.of()));
  }

  private static void assertHarmless(Model model, Step step, String name) {
    Node node = model.node(target(step));
    assertThat(model.nodes).as(name).allMatch(Node::ready);
    if (step instanceof Step.Switchover move) {
      Node next = model.node(move.to());
      assertThat(next.tags).as(name).doesNotContainKey("nofailover");
      assertThat(next.values).as(name).isEqualTo(model.wanted);
      assertThat(next.synchronous || model.config.synchronous().mode() == Mode.OFF)
          .as(name)
          .isTrue();
    }
    if (node.equals(model.leader)) {
      for (String limit : Model.LIMITS) {
        assertThat(model.replicas())
            .as(name)
            .allMatch(replica -> replica.values.get(limit) >= model.wanted.get(limit));
      }
      assertThat(
              model.replicas().isEmpty()
                  || node.values.get("shared_buffers").equals(model.wanted.get("shared_buffers"))
                  || model.replicas().stream()
                      .anyMatch(
                          r ->
                              r.values
                                  .get("shared_buffers")
                                  .equals(model.wanted.get("shared_buffers"))))
          .as("tried on a replica, %s", name)
          .isTrue();
    } else if (model.config.synchronous().strict() && node.synchronous) {
      assertThat(model.replicas()).as(name).anyMatch(r -> !r.equals(node) && model.mayConfirm(r));
    }
  }

  private static NodeName target(Step step) {
    return step instanceof Step.Switchover move ? move.from() : ((Step.Restart) step).member();
  }

  private static Run stored(Run run) {
    String text = Json.compact(Map.of(Run.KEY, run.encode(Instant.EPOCH)));
    Run read = Run.in(Json.object(text).orElseThrow()).orElseThrow();
    assertThat(read).isEqualTo(run);
    return read;
  }

  /** The steps of a run, which the forecast must have named. */
  private static List<String> steps(Model model) {
    Snapshot before = model.snapshot();
    List<Step> forecast = Planner.preview(before, PENDING, Set.of()).steps();
    List<String> steps = new ArrayList<>(play(model, PENDING, new Random(1), false, ""));
    steps.remove("done");
    assertThat(forecast.stream().map(Step::toString)).containsExactlyElementsOf(steps);
    return steps;
  }

  private static Model changed(int nodes, String config, Map<String, Integer> values) {
    Model model = new Model(nodes, config);
    model.wanted.putAll(values);
    return model;
  }

  private static Model changed(int nodes, String config) {
    return changed(nodes, config, Map.of("shared_buffers", 256));
  }

  private static Step first(Model model, String... members) {
    Set<NodeName> names = Stream.of(members).map(NodeName::of).collect(Collectors.toSet());
    return Planner.next(
        model.snapshot(), Run.of("id", new Request(names, true, ALL.timeout())), Set.of());
  }

  @Test
  void theSynchronousStandbyIsTheLastReplica() {
    assertThat(steps(changed(3, STRICT)))
        .containsExactly("restart n3", "restart n2", "switch over from n1 to n3");
  }

  @Test
  void aLoweredLimitGoesToThePrimaryFirst() {
    assertThat(steps(changed(3, "{}", Map.of("max_connections", 50))))
        .containsExactly("restart n1", "restart n2", "restart n3");
    assertThat(steps(changed(3, "{}", Map.of("max_connections", 50, "shared_buffers", 256))))
        .containsExactly("restart n2", "restart n1", "restart n2", "restart n3");
    assertThat(steps(changed(3, "{}", Map.of("max_connections", 50, "max_wal_senders", 20))))
        .containsExactly("restart n2", "restart n3", "restart n1", "restart n2", "restart n3");
  }

  @Test
  void aPrimaryThatNobodyMayReplaceRestartsInPlace() {
    Model two = changed(2, "{}");
    two.node("n2").tags.put("nofailover", true);

    assertThat(steps(two)).containsExactly("restart n2", "restart n1");
    assertThat(steps(changed(1, "{}"))).containsExactly("restart n1");
  }

  @Test
  void aCascadeBeginsAtItsEnd() {
    Model model = changed(3, "{}");
    model.node("n3").tags.put("replicatefrom", "n2");

    assertThat(steps(model))
        .containsExactly("restart n3", "restart n2", "switch over from n1 to n2");
  }

  @Test
  void strictModeCannotSpareItsOnlyStandby() {
    assertThat(steps(changed(2, STRICT)))
        .singleElement()
        .asString()
        .contains("wait during the restart of n2");
    assertThat(steps(changed(2, ON))).containsExactly("restart n2", "switch over from n1 to n2");
  }

  @Test
  void aStandbyClusterCannotLowerALimitBeforeItsSource() {
    Model model =
        changed(2, "{\"standby_cluster\":{\"host\":\"far\"}}", Map.of("max_connections", 50));

    assertThat(play(model, PENDING, new Random(1), false, ""))
        .containsExactly(
            "restart n2",
            "n2 still has a pending restart for max_connections; lower the limit on the primary first");
  }

  @Test
  void aMemberThatIsDownIsWaitedForUnlessItIsLeftOut() {
    Model model = changed(4, "{}");
    model.node("n3").state = RunState.STOPPED;

    assertThat(first(model)).hasToString("waiting for n3 to stream (stopped)");
    assertThat(first(model, "n1", "n2", "n4")).hasToString("restart n2");
  }

  @Test
  void theSynchronousStandbyWaitsForItsReplacementAlsoIfThatIsLeftOut() {
    Model model = changed(3, ON);
    model.node("n3").state = RunState.UNKNOWN;

    assertThat(first(model, "n2")).hasToString("waiting for n3 to answer");
  }

  @Test
  void namedMembersMustRespectTheOrderOfLimits() {
    assertThat(first(changed(2, "{}", Map.of("max_connections", 50)), "n2").toString())
        .endsWith("lower the limit on the primary first");
    assertThat(first(changed(2, "{}", Map.of("max_connections", 200)), "n1").toString())
        .startsWith("n2 needs the raised limits before the primary");
  }

  @Test
  void aPauseHoldsTheRunAndAScheduledSwitchoverIsNotOverwritten() {
    Model model = changed(2, "{}");
    model.move =
        Optional.of(
            new FailoverRequest(
                Optional.of(model.leader.name),
                Optional.empty(),
                Optional.of("2099-01-01T00:00Z")));
    assertThat(first(model)).isInstanceOf(Step.Fail.class);

    model.config = ClusterConfig.parse("{\"pause\":true}");
    assertThat(first(model)).hasToString("waiting for the end of the pause");
  }

  @Test
  void aFailedStartIsSeenWithoutTheAnswerButAnOldOneDoesNotCount() {
    Model model = changed(2, "{}");
    Node replica = model.node("n2");
    replica.tags.put("failed_start", "FATAL: no");
    Run run =
        Run.of("id", PENDING)
            .beginning(first(model), model.snapshot().server(replica.name).orElseThrow(), Map.of());
    assertThat(Planner.next(model.snapshot(), run, Set.of())).hasToString("restart n2");

    replica.starts++;
    assertThat(Planner.next(model.snapshot(), run, Set.of()))
        .isEqualTo(new Step.TakeBack(replica.name, "FATAL: no", List.of()));
  }

  @Test
  void aBrokenMemberIsReplacedFirstButNoReplicaDuringAnElection() {
    Model model = new Model(3, ON);
    Set<NodeName> all = model.nodes.stream().map(node -> node.name).collect(Collectors.toSet());
    assertThat(Planner.replacing(model.snapshot(), all)).hasToString("restart n3");
    assertThat(Planner.replacing(model.snapshot(), Set.of(model.leader.name)))
        .hasToString("switch over from n1 to n2");
    assertThat(Planner.replacing(model.snapshot(), Set.of())).hasToString("done");
    assertThat(Planner.replacing(model.snapshot(), Set.of(NodeName.of("n4"))))
        .hasToString("restart n4");

    model.stop(model.leader);
    assertThat(Planner.replacing(model.snapshot(), all)).hasToString("waiting for a leader");
    model.node("n2").state = RunState.START_FAILED;
    assertThat(Planner.replacing(model.snapshot(), all)).hasToString("restart n2");
  }
}
