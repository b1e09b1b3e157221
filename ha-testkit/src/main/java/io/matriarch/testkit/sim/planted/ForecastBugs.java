package io.matriarch.testkit.sim.planted;

import io.matriarch.core.api.Succession;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.internal.machine.HaMachine;
import io.matriarch.core.internal.machine.LeaseManager;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.internal.policy.ElectionFacts;
import io.matriarch.core.internal.policy.rules.HaPolicy;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.testkit.sim.check.Forecaster;
import java.util.List;

/** A {@code check} that differs from the election. */
final class ForecastBugs {
  private ForecastBugs() {}

  static List<PlantedBug> all() {
    return List.of(
        PlantedBug.inOperations(
            "check does not know of the synchronous mode", IgnoresTheMode::new, "L6"),
        PlantedBug.inOperations(
            "the election passes over a tag that check heeds", ForecastBugs::ignoringTags, "S20"));
  }

  private static HaMachine ignoringTags() {
    ElectionFacts honest = new ElectionFacts();
    return PlantedBug.finding(
        ElectionFacts.class,
        s ->
            honest
                .find(s)
                .with(
                    Fact.ELIGIBLE,
                    s.state().settings().tags().nofailover()
                        && s.eligibility().reasons().size() == 1));
  }

  private static final class IgnoresTheMode extends HaMachine implements Forecaster {
    private IgnoresTheMode() {
      super(HaPolicy.standard(), new LeaseManager());
    }

    @Override
    public Succession forecast(ClusterView view, ClusterConfig config, List<PeerStatus> answers) {
      return Succession.of(view, ClusterConfig.DEFAULT, answers);
    }
  }
}
