package io.matriarch.core.internal.sync;

import io.matriarch.core.api.Durability;
import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.SynchronousReplication.CrossSite;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.Confirmations;
import java.util.Optional;

/**
 * Reports to the public API whether synchronous replication is in effect on this node. No rule
 * depends on these answers.
 */
public final class InForce {
  private static final String CHANGING =
      "the leader is still changing the server's setting or the synchronous set";

  private InForce() {}

  /** {@return how durable a commit is, according to the latest report on the server} */
  public static Durability durability(Situation s) {
    if (!s.running(Role.PRIMARY)) {
      return Durability.UNKNOWN;
    }
    if (!s.state().capabilities().synchronous() || skipsStandbys(s)) {
      return Durability.ONE_DISK;
    }
    return SyncPlanner.confirmations(s).map(seen -> durability(s, seen)).orElse(Durability.UNKNOWN);
  }

  private static Durability durability(Situation s, Confirmations seen) {
    int awaited = SyncPlanner.awaited(seen).count();
    if (awaited == 0 || (streaming(seen) == 0 && LastStandby.isUnneeded(s, seen))) {
      return Durability.ONE_DISK;
    }
    return streaming(seen) < awaited ? Durability.BLOCKED : Durability.REPLICATED;
  }

  /** {@return why the configured replication mode is not in effect, or empty if it is} */
  public static Optional<String> obstacle(Situation s) {
    if (s.lease().isEmpty() || !s.running(Role.PRIMARY)) {
      return Optional.of("this member does not run as the primary");
    }
    if (s.view().isEmpty()) {
      return Optional.of("the leader cannot read the store");
    }
    if (!s.state().capabilities().synchronous()) {
      return Optional.empty();
    }
    // A pending change of the setting could invalidate what the latest report shows.
    Optional<Confirmations> seen = SyncPlanner.confirmations(s);
    if (seen.isEmpty() || !SyncPlanner.seesOwnSteps(s.state()) || SyncPlanner.next(s).isPresent()) {
      return Optional.of(CHANGING);
    }
    if (s.state().config().synchronous().mode() == Mode.OFF) {
      return seen.get().standbys().isEmpty() ? Optional.empty() : Optional.of(CHANGING);
    }
    return obstacle(s, seen.get());
  }

  private static Optional<String> obstacle(Situation s, Confirmations seen) {
    SynchronousReplication wanted = s.state().config().synchronous();
    if (skipsStandbys(s)) {
      return Optional.of("synchronous_commit is off or local, so no commit waits; set it to on");
    }
    if (wanted.crossSite() != CrossSite.ANY && s.site().isEmpty()) {
      return Optional.of("the primary has no site, so sites are ignored; give each member one");
    }
    if (wanted.strict() && SyncPlanner.awaited(seen).count() > 0 && streaming(seen) == 0) {
      return Optional.empty();
    }
    SyncSet set = SyncPlanner.set(s, s.sync().orElseThrow(), seen);
    SyncStandbys chosen = set.wanted();
    if (chosen.count() < wanted.standbys()) {
      return Optional.of(
          "only %d of %d standbys can be chosen; start a replica, or check its tags and site"
              .formatted(chosen.count(), wanted.standbys()));
    }
    boolean listed = set.listed().standbys().size() - set.listed().quorum() >= wanted.standbys();
    return listed && set.inForce().equals(chosen) && streaming(seen) >= chosen.count()
        ? Optional.empty()
        : Optional.of("the leader waits for " + chosen + " to catch up");
  }

  private static long streaming(Confirmations seen) {
    return SyncPlanner.awaited(seen).names().stream()
        .filter(name -> seen.confirmed().containsKey(name))
        .count();
  }

  private static boolean skipsStandbys(Situation s) {
    return s.report().orElseThrow().skipsStandbys();
  }
}
