package io.matriarch.core.internal.election;

import io.matriarch.core.internal.state.LeaseState;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.Role;
import io.matriarch.core.store.StoreTraits.ExpirySide;
import java.util.Optional;

/** Whether the data and the name of this node are what the store takes them for. */
public final class Identity {
  /** A record that nobody renews lasts one ttl, and up to two in a store that expires lazily. */
  private static final int TTLS_OF_A_LIVING_RECORD = 3;

  private Identity() {}

  /** The data is another cluster's, and this process has never seen it otherwise. */
  public static boolean serverIsForeign(Situation s) {
    return s.state().leadership().ordersFound().isPresent()
        && s.view().isPresent()
        && !s.dataOfThisCluster()
        && !UpgradeStanding.hasOtherVersion(s);
  }

  /** Another member that has data. A pod that has published nothing yet is listed too. */
  public static Optional<MemberRecord> memberWithData(Situation s) {
    return s.view().stream()
        .flatMap(view -> view.members().values().stream())
        .filter(member -> !member.name().equals(s.self()) && !member.connUrl().isEmpty())
        .filter(member -> member.role() != Role.UNINITIALIZED)
        .findFirst();
  }

  /** The record of this node's name, if its addresses are those of another node. */
  public static Optional<MemberRecord> namesake(Situation s) {
    String own = s.state().settings().connUrl();
    return s.view()
        .flatMap(view -> view.member(s.self()))
        .filter(member -> !member.apiUrl().equals(s.state().settings().apiUrl()))
        .filter(member -> !member.connUrl().isEmpty() && !s.state().stateless())
        .filter(
            member ->
                !member
                    .asSource()
                    .map(ReplicationSource::address)
                    .equals(
                        ReplicationSource.fromConnUrl(s.self(), own)
                            .map(ReplicationSource::address)));
  }

  /**
   * Of two nodes with one name, the one with the lock keeps it, or else the one whose record
   * stands. Where nothing expires, a record that was left behind would never go, and is replaced.
   */
  public static boolean nameIsTaken(Situation s) {
    boolean adopts = s.state().settings().adoptOwnRecord() && !s.state().leadership().hasLed();
    return s.state().lease() instanceof LeaseState.None
        && s.state().traits().expiry() == ExpirySide.SERVER
        && namesake(s).isPresent()
        && s.leader()
            .filter(lock -> lock.holder().equals(s.self()))
            .filter(lock -> adopts || lock.heldByThisSession())
            .isEmpty();
  }

  /** A read has shown the namesake's record after it would have expired without renewals. */
  public static boolean namesakeLives(Situation s) {
    return s.state()
        .maintenance()
        .nameTakenSince()
        .map(since -> since.plus(s.ttl().multipliedBy(TTLS_OF_A_LIVING_RECORD)))
        .filter(end -> nameIsTaken(s) && s.view().orElseThrow().sentAt().hasReached(end))
        .isPresent();
  }
}
