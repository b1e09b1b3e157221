package io.matriarch.core.internal.maintenance;

import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.policy.ResourceFacts;
import io.matriarch.core.internal.state.Creation;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.store.Expected;
import io.matriarch.core.store.StoreDocument;
import java.util.Optional;

/**
 * The store is to hold the cluster's system identifier: a leader sees to that; and whoever has a
 * primary's data where no cluster is yet makes it the cluster's. A replica has to win the lock
 * first, unless it was the first leader.
 */
public final class InitializeWriter implements WritePlanner {

  @Override
  public Optional<Write> plan(Situation s) {
    if (s.view().isEmpty() || s.initialized()) {
      return Optional.empty();
    }
    if (s.lease().isPresent()) {
      return write(s, Expected.ANY);
    }
    Optional<Creation> creation = s.state().bootstrap().creation();
    if (creation.isPresent()) {
      return creation.filter(own -> finishes(own, s)).flatMap(own -> write(s, own));
    }
    Optional<String> claim = claimLedUnder(s);
    if (claim.isPresent()) {
      return write(s, new Expected.Version(claim.get()));
    }
    boolean adopts =
        s.report().filter(report -> report.role() == Role.PRIMARY).isPresent()
            && s.leader().isEmpty()
            && !s.initializeClaimed()
            && !s.state().leftAlone()
            && s.state().config().unbuiltModes().isEmpty();
    return adopts ? write(s, Expected.ABSENT) : Optional.empty();
  }

  /**
   * The version of the empty claim, if this node was the last leader and led while that very claim
   * stood. It has lost the lock before it could write the identifier, and is a replica by now. No
   * other member knows whose cluster this is.
   */
  private static Optional<String> claimLedUnder(Situation s) {
    Optional<Versioned> claim = s.view().flatMap(ClusterView::initialize);
    return s.state()
        .leadership()
        .lastViewWithLeader()
        .filter(last -> s.state().leadership().hasLed() && s.leader().isEmpty())
        .filter(last -> s.running(Role.REPLICA) && !s.state().leftAlone())
        .filter(last -> last.leader().orElseThrow().holder().equals(s.self()))
        .filter(last -> last.initialize().equals(claim))
        .flatMap(ClusterView::initialize)
        .map(Versioned::version);
  }

  /**
   * What was made before is the cluster, although nobody led it yet. A primary that may run by now
   * takes the lead first: the right to go on without ends with the claim.
   */
  private static boolean finishes(Creation creation, Situation s) {
    return !creation.unfinished()
        && !ResourceFacts.mayBeWritable(s.state())
        && s.state().tasks().running().isEmpty()
        // A write over another's claim would fail, and be repeated at once.
        && creation.standsIn(s.view().orElseThrow())
        && s.reached(creation.from())
        && s.report()
            .filter(report -> report.role() == Role.PRIMARY && !report.running().alive())
            .isPresent();
  }

  private static Optional<Write> write(Situation s, Creation own) {
    return own.version().flatMap(version -> write(s, new Expected.Version(version)));
  }

  private static Optional<Write> write(Situation s, Expected expected) {
    return s.report()
        .flatMap(ResourceReport::systemId)
        .map(id -> new Write.Document(new StoreDocument.Initialize(id), expected));
  }
}
