package io.matriarch.testkit.sim.planted;

import io.matriarch.core.internal.election.EpochClosing;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.machine.HaMachine;
import io.matriarch.core.internal.machine.LeaseManager;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.internal.plan.FactSet;
import io.matriarch.core.internal.policy.ElectionFacts;
import io.matriarch.core.internal.policy.FactFinder;
import io.matriarch.core.internal.policy.SyncFacts;
import io.matriarch.core.internal.policy.rules.HaPolicy;
import io.matriarch.core.internal.sync.SyncPlanner;
import io.matriarch.core.internal.sync.SyncStep;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.Confirmations;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.wire.SyncCodec;
import io.matriarch.core.wire.SyncCodec.Epoch;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** Synchronous replication that loses what was acknowledged. */
final class SyncBugs {
  private SyncBugs() {}

  static List<PlantedBug> all() {
    return List.of(
        bug(
            "a replica is promoted before the store says that it takes over",
            () -> PlantedBug.finding(honest -> without(FactSet.of(Fact.SYNC_PENDING), honest))),
        PlantedBug.inCluster(
            "a replica takes over that is no synchronous member",
            () -> PlantedBug.finding(SyncBugs::blindForMembers),
            "S13"),
        bug(
            "a candidate needs nobody's word in quorum mode",
            () -> PlantedBug.finding(SyncBugs::blindForVotes)),
        bug(
            "commits wait for one replica less than the store says",
            () -> steps(SyncBugs::waitsForFewer)),
        PlantedBug.inCluster(
            "commits wait for ever for a replica that is gone",
            () -> steps((s, step) -> isFewer(s, step) ? Optional.empty() : step),
            "L3"),
        bug(
            "commits cease to wait for a replica that may still take over",
            () -> steps(SyncBugs::keepsWhoIsGone)),
        bug(
            "a replica may take over as soon as it is waited for",
            () -> documents((s, sync) -> listing(awaited(s), sync))),
        PlantedBug.inCluster(
            "strict mode acknowledges alone while there is no replica",
            () -> steps((s, step) -> alone(s) ? waitForNobody(s) : step),
            "S14"),
        PlantedBug.inCluster(
            "the majority rule ends while its replicas are down",
            () ->
                steps(
                    (s, step) ->
                        alone(s) && s.state().config().majority().isPresent()
                            ? waitForNobody(s)
                            : step),
            "S28"),
        bug(
            "commits never wait, while replicas are listed as synchronous",
            () ->
                steps(
                    (s, step) ->
                        s.running(Role.PRIMARY)
                                && s.sync().filter(sync -> !sync.standbys().isEmpty()).isPresent()
                            ? waitForNobody(s)
                            : step)),
        bug(
            "the document stays when the mode is switched off",
            () ->
                steps(
                    (s, step) ->
                        step.filter(
                            next -> !(next instanceof SyncStep.Put put && put.text().isEmpty())))),
        bug("every member may take over", () -> documents((s, sync) -> listing(members(s), sync))),
        bug(
            "commits cease to wait once all is settled",
            () -> steps((s, step) -> step.isEmpty() || isFewer(s, step) ? waitForNobody(s) : step)),
        bug(
            "a replica is not told whom to wait for before it is promoted",
            () ->
                steps(
                    (s, step) ->
                        s.running(Role.PRIMARY) ? step : document(step).flatMap(any -> step))),
        bug(
            "a new leader does not write down that it leads",
            () ->
                steps(
                    (s, step) ->
                        s.running(Role.PRIMARY) || document(step).isEmpty()
                            ? step
                            : Optional.empty())));
  }

  private static PlantedBug bug(String title, Supplier<HaMachine> machine) {
    return PlantedBug.inCluster(title, machine, "S13", "S14", "S16", "S19", "L1", "L2");
  }

  private static FactFinder without(FactSet gone, FactFinder honest) {
    return honest instanceof SyncFacts
        ? s -> {
          FactSet facts = honest.find(s);
          return facts.without(gone);
        }
        : honest;
  }

  private static FactFinder blindForMembers(FactFinder honest) {
    FactFinder withoutVotes = blindForVotes(honest);
    return honest instanceof ElectionFacts
        ? s ->
            withoutVotes
                .find(s)
                .with(
                    Fact.ELIGIBLE,
                    s.eligibility().reasons().stream().allMatch(SyncBugs::tellsOfCommits))
        : without(FactSet.of(Fact.SYNC_EXCLUDED), honest);
  }

  private static FactFinder blindForVotes(FactFinder honest) {
    return honest instanceof ElectionFacts
        ? s -> {
          FactSet facts = honest.find(s);
          return facts.with(
              Fact.CANDIDACY_WON,
              facts.has(Fact.SURVEY_FRESH)
                  && s.candidacy().reasons().stream().allMatch(SyncBugs::tellsOfCommits));
        }
        : honest;
  }

  private static boolean tellsOfCommits(String reason) {
    return reason.contains("lack acknowledged commits");
  }

  static HaMachine steps(BiFunction<Situation, Optional<SyncStep>, Optional<SyncStep>> bug) {
    return new HaMachine(
        HaPolicy.standard(), new LeaseManager(), s -> bug.apply(s, SyncPlanner.next(s)));
  }

  /** What the bug makes of each document, unless that stands there already. */
  static HaMachine documents(BiFunction<Situation, Sync, Sync> bug) {
    return steps(
        (s, step) -> {
          Optional<Sync> wrong = document(step).map(honest -> bug.apply(s, honest));
          if (wrong.isEmpty()) {
            return step;
          }
          SyncStep.Put put = (SyncStep.Put) step.orElseThrow();
          Optional<String> text = wrong.map(SyncCodec::encode);
          return s.sync().map(SyncBugs::unnumbered).equals(wrong.map(SyncBugs::unnumbered))
                  && !EpochClosing.hasVoted(s)
              ? Optional.empty()
              : Optional.of(new SyncStep.Put(text, put.expected()));
        });
  }

  private static Optional<Sync> document(Optional<SyncStep> step) {
    return step.filter(next -> next instanceof SyncStep.Put)
        .flatMap(next -> ((SyncStep.Put) next).text())
        .flatMap(SyncCodec::decode);
  }

  /** The same document with other standbys. */
  static Sync listing(Collection<String> names, Sync honest) {
    SortedMap<String, String> copies = new TreeMap<>();
    names.forEach(name -> copies.put(name, honest.copyOf(name)));
    copies.put(honest.leader(), honest.copyOf(honest.leader()));
    return new Sync(
        honest.leader(),
        List.copyOf(names),
        honest.quorum(),
        honest.epoch().map(e -> new Epoch(e.number(), copies, e.series(), e.adopted())));
  }

  private static String unnumbered(Sync sync) {
    return SyncCodec.encode(sync).replaceFirst("\"number\":\\d+", "");
  }

  private static Collection<String> awaited(Situation s) {
    return inForce(s).map(SyncStandbys::names).orElseGet(TreeSet::new);
  }

  private static Collection<String> members(Situation s) {
    return s.view().orElseThrow().members().keySet().stream()
        .map(NodeName::value)
        .filter(name -> !name.equals(s.self().value()))
        .toList();
  }

  private static Optional<SyncStandbys> inForce(Situation s) {
    return s.report().flatMap(ResourceReport::confirmations).flatMap(Confirmations::standbys);
  }

  /** A primary's document is to name fewer than it does. */
  private static boolean isFewer(Situation s, Optional<SyncStep> step) {
    int listed = s.sync().map(sync -> sync.standbys().size()).orElse(0);
    return s.running(Role.PRIMARY)
        && document(step).filter(sync -> sync.standbys().size() < listed).isPresent();
  }

  private static boolean alone(Situation s) {
    return s.running(Role.PRIMARY)
        && s.state().config().synchronous().strict()
        && s.report()
            .flatMap(ResourceReport::confirmations)
            .filter(seen -> seen.confirmed().isEmpty())
            .isPresent();
  }

  private static Optional<SyncStep> keepsWhoIsGone(Situation s, Optional<SyncStep> step) {
    return isFewer(s, step) ? waitForNobody(s) : step;
  }

  /** Once all is settled the count is lowered, and left so while its replicas stream. */
  private static Optional<SyncStep> waitsForFewer(Situation s, Optional<SyncStep> step) {
    SyncStandbys order =
        inForce(s).filter(any -> s.running(Role.PRIMARY)).orElse(SyncStandbys.NONE);
    long promised = s.sync().map(sync -> sync.standbys().size() - sync.quorum()).orElse(0L);
    if (!order.quorum() || promised < 2) {
      return step;
    }
    if (order.count() < promised) {
      Set<String> streaming =
          s.report().flatMap(ResourceReport::confirmations).orElseThrow().confirmed().keySet();
      return streaming.containsAll(order.names()) ? Optional.empty() : step;
    }
    return step.or(
        () ->
            Optional.of(
                new SyncStep.Order(
                    Optional.of(new SyncStandbys(true, order.count() - 1, order.names())))));
  }

  private static Optional<SyncStep> waitForNobody(Situation s) {
    boolean waits = inForce(s).filter(order -> order.count() > 0).isPresent();
    return waits && s.running(Role.PRIMARY)
        ? Optional.of(new SyncStep.Order(Optional.of(SyncStandbys.NONE)))
        : Optional.empty();
  }
}
