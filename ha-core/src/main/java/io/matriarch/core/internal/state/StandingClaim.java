package io.matriarch.core.internal.state;

import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.RunState;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/**
 * A claim to create the cluster that nobody seems to be using.
 *
 * @param version of the claim
 * @param since nobody has been seen creating a cluster, or having one, since
 */
public record StandingClaim(String version, MonoTime since) {
  private static final Duration SHORTEST = Duration.ofMinutes(1);

  private static final Set<RunState> IDLE =
      EnumSet.of(
          RunState.STOPPED,
          RunState.CRASHED,
          RunState.START_FAILED,
          RunState.INITIALIZATION_FAILED);

  /** When it counts as abandoned. */
  public MonoTime abandonedAt(Duration ttl) {
    Duration twice = ttl.multipliedBy(2);
    return since.plus(twice.compareTo(SHORTEST) < 0 ? SHORTEST : twice);
  }

  /**
   * What is standing now. Not while another member creates a cluster, or has data, so that it is
   * the one to go on with.
   *
   * @param before what stood before
   * @param leaderless the view, if it names no leader
   * @param dataHere this node has the data of a primary, or runs as a replica
   */
  public static Optional<StandingClaim> next(
      Optional<StandingClaim> before,
      Optional<ClusterView> leaderless,
      NodeName self,
      boolean dataHere,
      MonoTime now) {
    return leaderless
        .filter(
            view ->
                view.members().values().stream()
                    .filter(member -> !member.name().equals(self))
                    .noneMatch(member -> atWork(member, dataHere)))
        .flatMap(ClusterView::initialize)
        .filter(claim -> claim.value().isEmpty())
        .map(
            claim ->
                before
                    .filter(old -> old.version().equals(claim.version()))
                    .orElseGet(() -> new StandingClaim(claim.version(), now)));
  }

  /**
   * Whoever lives and is neither idle nor ended badly may be creating the cluster, in ways that we
   * do not know, too: Patroni's recovery after a custom bootstrap is a server that starts, for
   * hours. But a replica that is done starting creates nothing, so two members with data must not
   * wait for each other.
   *
   * @param dataHere this node has the data of a primary, or runs as a replica
   */
  public static boolean atWork(MemberRecord member, boolean dataHere) {
    boolean idle = IDLE.contains(member.state());
    boolean waitsForUs = dataHere && (idle || member.state() == RunState.RUNNING);
    return switch (member.role()) {
      case UNINITIALIZED -> !idle;
      case REPLICA -> !waitsForUs;
      default -> true;
    };
  }
}
