package io.matriarch.core.internal.sync;

import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.state.SyncState;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Signal;
import io.matriarch.core.resource.Confirmations;
import java.time.Duration;
import java.util.Collection;
import java.util.SortedSet;

/**
 * Decides when the leader, outside strict mode, discards standbys that it cannot replace: only when
 * no replica has made progress for 4 s, and a commit is waiting. Until then the standbys have every
 * acknowledged commit, and can take over if the primary dies.
 */
final class LastStandby {
  /** No event reports a commit that begins to wait, so this time is added to that commit. */
  private static final Duration LOOK_AGAIN = Duration.ofMillis(200);

  private LastStandby() {}

  /** Whether the listed standbys stay, although the leader has chosen none. */
  static boolean isKept(
      Situation s, Collection<String> listed, Confirmations seen, Standbys standbys) {
    SortedSet<String> awaited = SyncPlanner.awaited(seen).names();
    if (!mayDiscard(s, seen) || !standbys.chosen().isEmpty() || !standbys.misplaced().isEmpty()) {
      return false;
    }
    SyncState own = s.state().sync();
    Collection<MemberRecord> members = Replicas.all(s, seen);
    boolean comes =
        members.stream()
            .filter(member -> Replicas.mayConfirm(s, member) && Replicas.isAdmitted(s, member))
            .map(member -> member.name().value())
            .anyMatch(name -> seen.catchingUp().containsKey(name) && !own.progress().isLost(name));
    // The first document after a promotion lists the former leader, which has confirmed nothing.
    boolean protects = !listed.isEmpty() && (!own.promoted() || own.acknowledged() > 0);
    return members.stream()
            .filter(member -> awaited.contains(member.name().value()))
            .allMatch(member -> mayStay(s, member))
        && (comes
            || (protects && !(seen.needed() && awaited.stream().allMatch(own.progress()::isLost))));
  }

  /**
   * When to look for progress and for a waiting commit again; never while an awaited standby
   * confirms.
   */
  static MonoTime lookDue(Situation s, Confirmations seen) {
    boolean confirms =
        SyncPlanner.awaited(seen).names().stream()
            .anyMatch(
                name ->
                    seen.confirmed().containsKey(name)
                        && !s.state().sync().progress().isLost(name));
    return mayDiscard(s, seen) && !confirms
        ? s.state().resource().endedAt().plus(LOOK_AGAIN)
        : MonoTime.MAX;
  }

  /** Whether the setting names standbys that the leader may drop, and no commit waits for them. */
  static boolean isUnneeded(Situation s, Confirmations seen) {
    return mayDiscard(s, seen) && !seen.needed();
  }

  private static boolean mayDiscard(Situation s, Confirmations seen) {
    SynchronousReplication config = s.state().config().synchronous();
    return config.mode() != Mode.OFF
        && !config.strict()
        && s.running(Role.PRIMARY)
        && SyncPlanner.awaited(seen).count() > 0;
  }

  private static boolean mayStay(Situation s, MemberRecord member) {
    return (Replicas.mayConfirm(s, member) || member.signals().has(Signal.TEMPORARY_NOSYNC))
        && !SyncPlanner.leaves(member);
  }
}
