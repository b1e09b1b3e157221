package io.matriarch.core.internal.election;

import io.matriarch.core.internal.state.Fetched;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Signals;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * The count in a synchronous election. Any {@code quorum + 1} listed members include one that has
 * every acknowledged commit, so a candidate that lacks nothing of theirs has those too. Once they
 * have closed the document's epoch, its leader finds too few standbys for another commit.
 *
 * @param missing how many more votes the candidate needs
 * @param awaited the listed members that have not voted for it
 */
public record Votes(long missing, List<String> awaited) {
  /** The count of a candidate that knows nothing of epochs. */
  public static Votes count(
      Sync sync, NodeName candidate, Position own, Collection<PeerStatus> answers) {
    Copy copy = new Copy(candidate, own);
    return count(sync, copy, answers, Map.of());
  }

  /**
   * Counts the answers. A member votes with its WAL, whether it may lead or not.
   *
   * @param own the candidate, which closes the epoch itself before it takes over
   * @param fetched what came of fetching from each member in this election
   */
  public static Votes count(
      Sync sync, Copy own, Collection<PeerStatus> answers, Map<NodeName, Fetched> fetched) {
    boolean listed = own.isListedIn(sync);
    List<String> awaited = new ArrayList<>(sync.standbys());
    awaited.add(sync.leader());
    awaited.removeIf(own.name().value()::equalsIgnoreCase);
    long needed = listed && sync.provesComplete(own.name()) ? 0 : sync.quorum() + (listed ? 0 : 1);
    for (PeerStatus peer : answers) {
      Copy voter = Copy.of(peer, own.position()).filter(c -> c.isListedIn(sync)).orElse(null);
      if (voter == null) {
        continue;
      }
      Fetched result = fetched.get(peer.name());
      boolean compared = result != null && result.reached(voter.position());
      boolean closes =
          sync.epoch().isPresent() && own.epochs().isPresent() && voter.epochs().isPresent();
      boolean votes =
          closes
              ? voter.hasClosed(sync) && (compared || own.covers(voter, sync))
              : votesByTimeline(peer, voter, own, sync, compared);
      if (votes && awaited.removeIf(peer.name().value()::equalsIgnoreCase)) {
        // The last leader has every commit, and acknowledges no more.
        needed = closes && sync.leader().equalsIgnoreCase(peer.name().value()) ? 0 : needed - 1;
      }
    }
    return new Votes(Math.max(0, needed), List.copyOf(SyncStandbys.names(awaited)));
  }

  /** The vote of Patroni or an older agent, and every vote under a document of theirs. */
  private static boolean votesByTimeline(
      PeerStatus peer, Copy voter, Copy own, Sync sync, boolean compared) {
    Signals signals = peer.signals();
    int order = voter.position().compareTo(own.position());
    if (signals.has(Signal.STALE) || order > 0) {
      return false;
    }
    // Only a copy that was compared is known to be on the voter's history.
    boolean related = sync.epoch().isEmpty() || own.epochs().isEmpty() || compared;
    // A listed member that is as far takes over itself, if it may.
    boolean yields = order < 0 || peer.tags().nofailover();
    return own.isListedIn(sync) || (related && yields && signals.has(Signal.VOTING));
  }
}
