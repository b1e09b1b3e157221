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
 * A voter's test of its links to the other replicas, which only a take-over would use otherwise. It
 * sends them a heartbeat without a session, which asks for nothing but an answer.
 */
final class VoterLinks {
  /** In place of a peer lease's id, so that no answer is taken for a grant. */
  static final String ID = "link";

  /** The last of them may still be under way. */
  private static final int UNANSWERED_UNTIL_LOST = 4;

  private final List<PeerLeaseEffect> effects;
  private final Map<NodeName, Integer> unanswered = new TreeMap<>();
  private MonoTime sendAt = MonoTime.MIN;

  VoterLinks(List<PeerLeaseEffect> effects) {
    this.effects = effects;
  }

  /** Needs no timer: the leader's heartbeats cause the steps. */
  void step(Situation s, PeerLeaseTimes times) {
    if (s.now().isBefore(sendAt) || s.otherLeader().isEmpty()) {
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
