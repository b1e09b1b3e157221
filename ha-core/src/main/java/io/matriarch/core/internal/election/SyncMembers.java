package io.matriarch.core.internal.election;

import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.internal.state.SurveyState;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Who may take over in synchronous replication: whoever provably has every commit that was
 * acknowledged. Only listed members can; in quorum mode enough of the others must say that they are
 * not ahead. Patroni lets a member take over that is not listed, by the word of one more; but how
 * far it is proves nothing where two primaries have begun the same timeline.
 */
public final class SyncMembers {
  private SyncMembers() {}

  /** The mode is on, and the member is not among those that have what was acknowledged. */
  public static boolean passedOver(Situation s, NodeName member) {
    return s.sync().filter(sync -> !sync.lists(member)).isPresent();
  }

  /** This node must not take over, unless somebody decides that it does. */
  public static boolean excluded(Situation s) {
    return passedOver(s, s.self()) && !FailoverRequests.decidedFor(s, s.self());
  }

  /**
   * The timeline that this node ends by an operator's order without proof that it has all; or 0.
   */
  public static long forcedTimeline(Situation s) {
    boolean forced =
        FailoverRequests.decidedFor(s, s.self())
            && s.sync().filter(sync -> !sync.provesComplete(s.self())).isPresent();
    return forced
        ? s.report().flatMap(ResourceReport::position).map(Position::epoch).orElse(0L)
        : 0;
  }

  /** A primary that runs: another node has begun to lead since, and may have been written to. */
  public static boolean replaced(Situation s) {
    return s.sync().filter(sync -> !sync.leader().equalsIgnoreCase(s.self().value())).isPresent();
  }

  /**
   * This replica is to stop, and its leader's commits wait for it, by the store: it would hold them
   * up.
   */
  public static boolean isToLeave(Situation s) {
    boolean stops =
        s.state().memory().shutdownRequested()
            || s.state().requests().restart().isPresent()
            || s.state().requests().rebuild().isPresent();
    return stops
        && s.running(Role.REPLICA)
        && s.otherLeader().isPresent()
        && !s.state().config().paused()
        && !s.state().settings().tags().nosync()
        && s.sync().filter(sync -> sync.lists(s.self())).isPresent();
  }

  /** When it stops all the same. */
  public static MonoTime leavesAt(NodeState state) {
    return state
        .sync()
        .leavingSince()
        .map(since -> since.plus(state.config().timing().loopWait().multipliedBy(2)))
        .orElse(MonoTime.MIN);
  }

  static Optional<String> objection(Situation s) {
    return s.sync()
        .filter(sync -> passedOver(s, s.self()))
        .map(
            sync ->
                "I may lack acknowledged commits: waiting for one of the synchronous members "
                    + String.join(", ", names(sync)));
  }

  /** Who still has to say how far it is before this node may lead. */
  static Optional<String> missingVotes(Situation s, Position own) {
    Optional<Sync> sync = s.sync().filter(any -> any.quorum() > 0);
    if (sync.isEmpty()) {
      return Optional.empty();
    }
    SurveyState survey = s.survey();
    List<String> silent = new ArrayList<>();
    long votes = 0;
    for (String name : names(sync.get())) {
      boolean votesForMe =
          survey.answers().values().stream()
              .filter(peer -> peer.name().value().equalsIgnoreCase(name))
              .anyMatch(peer -> vouches(peer, own));
      votes += votesForMe ? 1 : 0;
      if (!votesForMe && !name.equalsIgnoreCase(s.self().value())) {
        silent.add(name);
      }
    }
    boolean ownSet = sync.get().leader().equalsIgnoreCase(s.self().value());
    return votes >= sync.get().quorum() || ownSet
        ? Optional.empty()
        : Optional.of(
            "I may lack acknowledged commits: waiting for %d of the synchronous members %s"
                .formatted(sync.get().quorum() - votes, String.join(", ", silent)));
  }

  /** What it has this node has as well. */
  private static boolean vouches(PeerStatus peer, Position own) {
    return Candidacy.counts(peer)
        && peer.position()
            .filter(position -> position.offset() > 0)
            .filter(position -> Candidacy.comparable(position, own).compareTo(own) <= 0)
            .isPresent();
  }

  private static Set<String> names(Sync sync) {
    TreeSet<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    names.addAll(sync.standbys());
    names.add(sync.leader());
    return names;
  }
}
