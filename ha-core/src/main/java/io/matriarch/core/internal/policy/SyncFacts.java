package io.matriarch.core.internal.policy;

import io.matriarch.core.internal.election.EarlyStream;
import io.matriarch.core.internal.election.EpochClosing;
import io.matriarch.core.internal.election.LostData;
import io.matriarch.core.internal.election.MissedTerm;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.SyncMembers;
import io.matriarch.core.internal.election.TakeOverVotes;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.internal.plan.FactSet;
import io.matriarch.core.internal.sync.SyncPlanner;
import io.matriarch.core.resource.ResourceReport.RunPhase;

/** Facts about synchronous replication. */
public final class SyncFacts implements FactFinder {

  @Override
  public FactSet find(Situation s) {
    boolean promotable =
        s.lease().isPresent()
            && !s.state().stateless()
            && !ResourceFacts.mayBeWritable(s.state())
            && s.report().filter(report -> report.running() == RunPhase.RUNNING).isPresent();
    return FactSet.found()
        .with(
            Fact.SYNC_PENDING,
            promotable
                && (MissedTerm.isUnchecked(s)
                    || !SyncPlanner.mayOpen(s)
                    || LostData.awaited(s).isPresent()))
        .with(Fact.SYNC_LEAVING, !s.reached(SyncMembers.leavesAt(s)) && SyncMembers.isToLeave(s))
        .with(Fact.DETACH_DUE, TakeOverVotes.detachDue(s))
        .with(Fact.CLOSE_DUE, EpochClosing.isDue(s) && EpochClosing.mayElect(s))
        .with(Fact.WINNER_FOLLOWABLE, EarlyStream.next(s).isPresent())
        .with(Fact.LEADER_MAY_LIVE, EpochClosing.leaderMayLive(s))
        .with(Fact.COPY_LISTED, SyncMembers.waitsToDiscard(s))
        .with(Fact.SYNC_SUPERSEDED, SyncMembers.superseded(s))
        .with(
            Fact.SYNC_EXCLUDED,
            SyncMembers.excluded(s)
                || MissedTerm.losesCommits(s)
                || LostData.betterCopy(s).isPresent())
        .with(
            Fact.SYNC_REPLACED,
            !s.state().stateless() && (SyncMembers.replaced(s) || SyncMembers.outlived(s)))
        .with(
            Fact.SYNC_UNASKED,
            (SyncMembers.asksBeforeClaim(s) && !s.surveyDone()) || LostData.isUnasked(s))
        .toSet();
  }
}
