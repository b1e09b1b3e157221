package io.matriarch.core.internal.peerlease;

import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.peerlease.PeerMessage.Kind;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tests whether a voter can reach the other replicas. Without this test, a broken link would show
 * only during a take-over. The voter sends each replica a heartbeat without a session, which only
 * asks for an answer.
 */
final class VoterLinks {
  /** Is sent in place of a peer lease's ID, so that no answer is mistaken for a grant. */
  static final String ID = "link";

  /**
   * A link counts as lost after this many unanswered messages. The last of them may still be in
   * transit.
   */
  private static final int UNANSWERED_UNTIL_LOST = 4;

  private final List<PeerLeaseEffect> effects;
  private final Map<NodeName, Integer> unanswered = new TreeMap<>();
  private MonoTime sendAt = MonoTime.MIN;

  VoterLinks(List<PeerLeaseEffect> effects) {
    this.effects = effects;
  }

  /**
   * Sends the messages that are due. No timer is needed, because the leader's heartbeats cause
   * regular steps.
   */
  void step(Situation s, PeerLeaseTimes times) {
    if (!isDue(s.now()) || s.otherLeader().isEmpty()) {
      return;
    }
    sendAt = s.now().plus(times.length());
    Map<NodeName, MemberRecord> members = s.view().orElseThrow().members();
    NodeName leader = s.otherLeader().get().holder();
    unanswered.keySet().removeIf(name -> !members.containsKey(name) || name.equals(leader));
    members.forEach(
        (name, member) -> {
          if (!name.equals(s.self()) && !name.equals(leader) && !member.apiUrl().isEmpty()) {
            unanswered.merge(name, 1, Integer::sum);
            PeerMessage question =
                PeerMessage.question(s.state(), name, Kind.HEARTBEAT, ID, 0, times.length());
            effects.add(new PeerLeaseEffect.Send(member, question, s.now(), times.length()));
          }
        });
  }

  boolean isDue(MonoTime now) {
    return now.hasReached(sendAt);
  }

  void answered(PeerLeaseEffect.Send send, PeerMessage answer) {
    if (answer.names().answer(send.message().names())) {
      unanswered.remove(send.member().name());
    }
  }

  List<String> unreached() {
    return unanswered.entrySet().stream()
        .filter(entry -> entry.getValue() >= UNANSWERED_UNTIL_LOST)
        .map(entry -> entry.getKey().value())
        .toList();
  }
}
