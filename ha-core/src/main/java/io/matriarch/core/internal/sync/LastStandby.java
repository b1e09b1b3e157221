package io.matriarch.core.internal.sync;

import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.state.SyncState;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.Confirmations;
import java.time.Duration;
import java.util.Collection;
import java.util.SortedSet;

/**
 * Outside strict mode, the leader gives up standbys that it cannot replace only when a commit needs
 * that. Until then they have every acknowledged commit, and can take over if the primary dies.
 */
final class LastStandby {
  /** No event reports a commit that begins to wait, so this time is added to that commit. */
  private static final Duration LOOK_AGAIN = Duration.ofMillis(200);

  private LastStandby() {}

  /** Whether the listed standbys stay, although the leader has chosen none. */
  static boolean isKept(
      Situation s, Collection<String> listed, Confirmations seen, Standbys standbys) {
    SyncState own = s.state().sync();
    SortedSet<String> names = SyncPlanner.awaited(seen).names();
    return isUnneeded(s, seen)
        && standbys.chosen().isEmpty()
        && standbys.misplaced().isEmpty()
        && !listed.isEmpty()
        // The first document after a promotion still lists the former leader.
        && (!own.promoted() || own.acknowledged() > 0)
        && s.view().orElseThrow().members().values().stream()
            .filter(member -> names.contains(member.name().value()))
            .allMatch(member -> mayStay(s, member));
  }

  /** When to look for a waiting commit again; never while an awaited standby confirms. */
  static MonoTime lookDue(Situation s, Confirmations seen) {
    boolean confirms =
        SyncPlanner.awaited(seen).names().stream()
            .anyMatch(
                name ->
                    seen.confirmed().containsKey(name)
                        && !s.state().sync().progress().isLost(name));
    return isUnneeded(s, seen) && !confirms
        ? s.state().resource().endedAt().plus(LOOK_AGAIN)
        : MonoTime.MAX;
  }

  /** Whether the setting names standbys that the leader may drop, and no commit waits for them. */
  static boolean isUnneeded(Situation s, Confirmations seen) {
    SynchronousReplication config = s.state().config().synchronous();
    return config.mode() != Mode.OFF
        && !config.strict()
        && s.running(Role.PRIMARY)
        && SyncPlanner.awaited(seen).count() > 0
        && !seen.needed();
  }

  private static boolean mayStay(Situation s, MemberRecord member) {
    return Standbys.mayConfirm(s, member) && !SyncPlanner.leaves(member);
  }
}
