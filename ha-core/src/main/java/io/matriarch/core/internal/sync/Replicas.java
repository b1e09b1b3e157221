package io.matriarch.core.internal.sync;

import io.matriarch.core.config.Majority;
import io.matriarch.core.config.SynchronousReplication.CrossSite;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.SwitchoverPreflight;
import io.matriarch.core.internal.election.Upstream;
import io.matriarch.core.internal.state.SyncState;
import io.matriarch.core.internal.state.SyncState.Unattended;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.resource.Confirmations;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * What the leader knows about its replicas. A replica confirms commits without its agent, so it
 * keeps its last record while the agent restarts or the store is down.
 */
final class Replicas {
  /** An agent that has been away for longer than this is not expected to vote in an election. */
  private static final Duration LONGEST_RESTART = Duration.ofMinutes(1);

  private Replicas() {}

  /**
   * Returns the records of all members. A streaming replica whose record this process has never
   * read gets an empty one, if an earlier process has chosen it as a standby or has counted it for
   * the majority rule.
   */
  static Collection<MemberRecord> all(Situation s, Confirmations seen) {
    SortedMap<String, MemberRecord> all = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    SortedSet<String> awaited = SyncPlanner.awaited(seen).names();
    SortedSet<String> counted = s.state().config().majority().orElse(Majority.NONE).members();
    for (String name : seen.confirmed().keySet()) {
      if ((awaited.contains(name) || counted.contains(name))
          && !name.isBlank()
          && !name.contains("/")) {
        all.put(name, MemberRecord.addressOnly(new NodeName(name), ""));
      }
    }
    s.state().sync().unattended().forEach((name, away) -> all.put(name.value(), away.last()));
    s.view().orElseThrow().members().forEach((name, member) -> all.put(name.value(), member));
    return all.values();
  }

  /** Whether the member's agent runs, or may only be restarting. */
  static boolean hasAgent(Situation s, NodeName name, boolean awaited) {
    SyncState own = s.state().sync();
    return s.member(name).isPresent()
        || (!own.progress().isSilent(name.value())
            && Optional.ofNullable(own.unattended().get(name))
                .map(Unattended::since)
                .or(() -> own.openedAt().filter(_ -> awaited))
                .filter(since -> !s.reached(since.plus(LONGEST_RESTART)))
                .isPresent());
  }

  /** Whether the member's tags allow it to be a synchronous standby. */
  static boolean mayConfirm(Situation s, MemberRecord member) {
    return !member.name().equals(s.self())
        && SwitchoverPreflight.mayConfirm(member.tags())
        && !Upstream.cascades(member, s.view().orElseThrow());
  }

  /** Whether the member's site allows it to be a synchronous standby. */
  static boolean isAdmitted(Situation s, MemberRecord member) {
    return rule(s).admits(s.site(), member.site()) || isUnread(s, member);
  }

  /** Whether the member is in a site from which the leader prefers to choose. */
  static boolean isPreferred(Situation s, MemberRecord member) {
    return rule(s).prefers(s.site(), member.site()) || isUnread(s, member);
  }

  static CrossSite rule(Situation s) {
    return s.state().config().synchronous().crossSite();
  }

  private static boolean isUnread(Situation s, MemberRecord member) {
    return s.member(member.name()).isEmpty()
        && !s.state().sync().unattended().containsKey(member.name());
  }
}
