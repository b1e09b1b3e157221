package io.matriarch.core.api;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.internal.election.Rehearsal;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.peer.PeerStatus;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The outcome of the election that would follow if the leader were lost now. Immutable.
 *
 * @param winners the members that would claim the leader lock; the store lets one of them have it
 * @param objections why a member cannot take over, in words for people that follow its name. A
 *     member that is neither here nor a winner is fit, and yields to a winner
 */
public record Succession(List<NodeName> winners, SortedMap<NodeName, String> objections) {

  /** Keeps copies. */
  public Succession {
    winners = List.copyOf(winners);
    objections = Collections.unmodifiableSortedMap(new TreeMap<>(objections));
  }

  /**
   * Judges each member by the rules of the real election, as if it ran this version and could reach
   * the store and all that answered. Any thread; no IO.
   *
   * @param view the store's keys
   * @param config the dynamic configuration in force
   * @param answers what the members say of themselves; the leader's answer is ignored
   * @return who would take over, and why the others would not
   */
  public static Succession of(
      ClusterView view, ClusterConfig config, Collection<PeerStatus> answers) {
    Rehearsal rehearsal = Rehearsal.of(view, config, answers);
    return new Succession(rehearsal.winners(), rehearsal.objections());
  }
}
