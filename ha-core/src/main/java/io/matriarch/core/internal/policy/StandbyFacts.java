package io.matriarch.core.internal.policy;

import io.matriarch.core.internal.election.OtherCandidates;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.internal.plan.FactSet;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.state.ResourceState;
import io.matriarch.core.internal.state.StandingClaim;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.resource.Divergence;
import java.util.Optional;

/** Facts about a standby cluster. */
public final class StandbyFacts implements FactFinder {
  @Override
  public FactSet find(Situation s) {
    if (!s.state().inStandbyCluster()) {
      return FactSet.EMPTY;
    }
    Optional<Divergence> compared =
        s.lease()
            .flatMap(
                held ->
                    s.state()
                        .resource()
                        .verdict()
                        .filter(verdict -> verdict.term().equals(held.token().term())))
            .map(ResourceState.Verdict::divergence);
    // FIRST_MEMBER and ONLY_REMOTE_LEFT lead to a claim, which a promise in failsafe mode forbids.
    boolean free = s.reached(s.state().promises().failsafeUntil());
    return FactSet.found()
        .with(Fact.STANDBY_CLUSTER, true)
        .with(Fact.FIRST_MEMBER, free && isFirst(s))
        .with(Fact.ONLY_REMOTE_LEFT, free && isOnlyRemoteLeft(s))
        .with(Fact.CLONE_BLOCKS_CANDIDATE, cloneFailed(s) && OtherCandidates.anyByRecord(s))
        .with(Fact.FOLLOWS_REMOTE, s.followsRemote())
        .with(Fact.REMOTE_COMPARED, compared.isPresent())
        .with(Fact.REMOTE_DIVERGED, compared.equals(Optional.of(Divergence.DIVERGED)))
        .toSet();
  }

  /** A record does not show all that bars a member, so none is waited for without end. */
  private static boolean isOnlyRemoteLeft(Situation s) {
    return s.view().isPresent()
        && s.leader().isEmpty()
        && !s.state().settings().tags().nofailover()
        && s.leaderlessFor(s.ttl().multipliedBy(OtherCandidates.anyByRecord(s) ? 3 : 1));
  }

  private static boolean cloneFailed(Situation s) {
    return s.state()
        .tasks()
        .failures()
        .filter(last -> last.of(TaskSpec.Reinitialize.class))
        .isPresent();
  }

  /** A copy from the archive alone could stay far behind a member that returns with data. */
  private static boolean clonesAgain(Situation s) {
    return s.initialized()
        && s.state()
            .config()
            .standbyCluster()
            .filter(remote -> !remote.source().equals(ReplicationSource.ARCHIVE))
            .isPresent()
        && (s.lease().isPresent() || s.leaderlessFor(s.ttl().multipliedBy(3)));
  }

  private static boolean isFirst(Situation s) {
    boolean abandoned =
        s.state()
            .bootstrap()
            .standingClaim()
            .filter(claim -> s.reached(claim.abandonedAt(s.ttl())))
            .isPresent();
    return s.view().isPresent()
        && (s.initialize().isEmpty() || abandoned || clonesAgain(s))
        && s.view().get().members().values().stream()
            .filter(member -> !member.name().equals(s.self()))
            .noneMatch(member -> StandingClaim.atWork(member, false));
  }
}
