package io.matriarch.core.internal.peerlease;

import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.peerlease.PeerMessage.Kind;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.wire.PeerLeaseCodec.PeerLease;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Sends the leader's heartbeats to the other members, and tracks the grants that they return. The
 * methods that every step calls use loops, because streams cost an idle leader much more time.
 */
final class Heartbeats {
  private final List<PeerLeaseEffect> effects;
  private final SortedMap<NodeName, Peer> peers = new TreeMap<>();
  private long number;
  private MonoTime sendAt = MonoTime.MIN;

  /** The members of the previous leader's peer lease that have not answered this leader yet. */
  private final Set<String> proven = new TreeSet<>();

  private String lastLeader = "";
  private MonoTime ledSince = MonoTime.MIN;

  private boolean synchronous;
  private MonoTime lapsedAt = MonoTime.MIN;
  private MonoTime unsteadyUntil = MonoTime.MIN;

  private static final class Peer {
    MemberRecord member;
    long session;
    MonoTime grantedUntil = MonoTime.MIN;
    boolean refused;
    MonoTime askedAt = MonoTime.MIN;
    MonoTime answeredAt = MonoTime.MIN;
    MonoTime steadySince = MonoTime.MAX;
    Optional<String> objection = Optional.empty();
    String unfit = "";
    boolean barred;
    MonoTime readyAt = MonoTime.MIN;
    List<String> unreached = List.of();
    private String lastText = "";
    private Optional<PeerMessage> lastAnswer = Optional.empty();

    /**
     * Parses an answer. The result is cached, because a voter usually repeats its last answer five
     * times a second.
     */
    Optional<PeerMessage> read(String text) {
      if (!text.equals(lastText)) {
        lastText = text;
        lastAnswer = PeerMessage.parse(text);
      }
      return lastAnswer;
    }
  }

  Heartbeats(long firstNumber, List<PeerLeaseEffect> effects) {
    this.number = firstNumber;
    this.effects = effects;
  }

  /** Returns the ID of the peer lease for which grants are being collected. */
  String id() {
    return Long.toHexString(number);
  }

  /**
   * Switches to the ID of the next peer lease. All sessions and grants are discarded, but each
   * member's progress in its probation is kept.
   */
  void renumber() {
    number++;
    sendAt = MonoTime.MIN;
    for (Peer peer : peers.values()) {
      peer.session = 0;
      peer.grantedUntil = MonoTime.MIN;
      peer.refused = false;
    }
  }

  void forget() {
    peers.clear();
  }

  /**
   * Lets the members of the previous leader's peer lease skip the probation, because they have
   * already shown that they answer in time.
   */
  void succeed(PeerLease last, Situation s, PeerLeaseTimes times) {
    proven.clear();
    last.voters().forEach(voter -> proven.add(voter.value()));
    proven.add(last.leader());
    proven.remove(s.self().value());
    steady(s.now(), times).forEach(member -> proven.remove(member.value()));
    lastLeader = last.leader();
    ledSince = s.now();
    hurry();
  }

  /**
   * Whether this leader has {@linkplain #succeed succeeded} another leader less than one probation
   * ago.
   */
  boolean isSuccessor(MonoTime now, PeerLeaseTimes times) {
    return now.isBefore(ledSince.plus(times.probation()));
  }

  /** Notes that the voters have not answered in time. */
  void lapsed(MonoTime now, PeerLeaseTimes times) {
    if (now.isBefore(lapsedAt.plus(times.series()))) {
      unsteadyUntil = now.plus(times.series());
    }
    lapsedAt = now;
  }

  /**
   * In a synchronous mode, members vote as soon as they answer, so that a short stall is not
   * followed by seconds without fast failover. After two lapses the probation applies again,
   * because a flapping link or a starved agent would otherwise keep suspending the primary.
   */
  private boolean skipsProbation(MonoTime now) {
    return synchronous && now.hasReached(unsteadyUntil);
  }

  /** Makes the next heartbeat due at once. */
  void hurry() {
    sendAt = MonoTime.MIN;
  }

  /**
   * Sends a round of messages if one is due. Voters get a message even if their records have left
   * the store.
   *
   * @param length how long a grant is to last
   */
  void send(Situation s, Kind kind, List<NodeName> voters, PeerLeaseTimes times, Duration length) {
    if (!s.reached(sendAt)) {
      return;
    }
    synchronous = s.state().config().synchronous().mode() != Mode.OFF;
    sendAt = s.now().plus(times.heartbeat());
    s.reached(sendAt);
    s.view()
        .ifPresent(
            view -> {
              peers
                  .keySet()
                  .removeIf(name -> view.member(name).isEmpty() && !voters.contains(name));
              view.members().values().stream()
                  .filter(member -> !member.name().equals(s.self()) && !member.apiUrl().isEmpty())
                  .forEach(
                      member ->
                          peers.computeIfAbsent(member.name(), any -> new Peer()).member = member);
            });
    peers.forEach(
        (name, peer) -> {
          boolean heard =
              voters.contains(name) || s.now().isBefore(peer.answeredAt.plus(times.length()));
          if (heard || s.now().hasReached(peer.askedAt.plus(times.length()))) {
            peer.askedAt = s.now();
            effects.add(
                new PeerLeaseEffect.Send(
                    peer.member, question(s, peer, kind, times, length), s.now(), length));
          }
        });
  }

  /**
   * Builds the message for one member. The leader asks for a grant or a waiver only if the member
   * has answered recently. A leader that can send but not receive would otherwise keep the voters
   * from taking over while its own server is suspended.
   */
  private PeerMessage question(
      Situation s, Peer peer, Kind wanted, PeerLeaseTimes times, Duration length) {
    boolean heard = s.now().isBefore(peer.answeredAt.plus(times.grant()));
    boolean justHeard = s.now().isBefore(peer.answeredAt.plus(times.probe()));
    Kind kind = peer.session == 0 ? Kind.HELLO : justHeard ? wanted : Kind.HEARTBEAT;
    return PeerMessage.question(
        s.state(), peer.member.name(), kind, id(), heard ? peer.session : 0, length);
  }

  void answered(PeerLeaseEffect.Send send, String text, MonoTime now) {
    Peer peer = peers.get(send.member().name());
    PeerMessage question = send.message();
    if (peer == null || !question.lease().equals(id())) {
      return;
    }
    Optional<PeerMessage> answer = peer.read(text).filter(it -> it.lease().equals(id()));
    if (answer.isEmpty()) {
      String words = text.matches("[\\w ]{1,40}") ? " (" + text + ")" : "";
      peer.objection =
          Optional.of("takes no part" + words + "; upgrade it, or check the REST credentials");
      return;
    }
    if (!answer.get().names().answer(question.names())) {
      peer.objection =
          Optional.of(
              "has published an address that led to another agent; correct its restapi.connect_address and restart its agent");
      return;
    }
    peer.objection = Optional.empty();
    PeerLeaseTimes times = new PeerLeaseTimes(question.length());
    String name = send.member().name().value();
    peer.unfit = answer.get().unfit().matches("[\\w ]{0,40}") ? answer.get().unfit() : "is unfit";
    if (isSuccessor(now, times) && name.equals(lastLeader)) {
      // The former primary is about to start as a replica, so its missing replica is no reason to
      // exclude it.
      peer.unfit = "";
    }
    peer.barred = answer.get().barred();
    peer.readyAt = answer.get().ready() ? send.sentAt() : MonoTime.MIN;
    peer.unreached = answer.get().unreached();
    boolean known = proven.remove(name) && isSuccessor(now, times);
    if (known || !now.isBefore(peer.answeredAt.plus(times.margin()))) {
      peer.steadySince = known ? now.minus(times.probation()) : now;
      hurry();
    }
    peer.answeredAt = now;
    if (question.kind() == Kind.HELLO) {
      // Keep the first session. A later session belongs to a voter that has forgotten the promises
      // of the first one.
      if (peer.session == 0 && answer.get().session() != 0) {
        peer.session = answer.get().session();
        if (skipsProbation(now)) {
          hurry();
        }
      }
    } else if (question.session() == 0) {
      return;
    } else if (answer.get().kind() == Kind.YES) {
      peer.grantedUntil =
          question.kind() == Kind.WAIVER
              ? MonoTime.MAX
              : MonoTime.later(peer.grantedUntil, send.sentAt().plus(question.length()));
    } else if (!peer.grantedUntil.equals(MonoTime.MAX)) {
      // A refusal ends the grant even if it is still valid on this node's clock, because this
      // machine may have been frozen.
      peer.refused = true;
      peer.grantedUntil = MonoTime.earlier(peer.grantedUntil, now);
    }
  }

  /**
   * Returns the instant until which enough of these voters have granted the peer lease, so that no
   * take-over is possible. {@link MonoTime#MAX} means that enough voters have given a waiver.
   */
  MonoTime grantedUntil(List<NodeName> voters) {
    MonoTime[] grants = new MonoTime[voters.size()];
    for (int i = 0; i < grants.length; i++) {
      grants[i] = peers.get(voters.get(i)).grantedUntil;
    }
    Arrays.sort(grants);
    return voters.isEmpty()
        ? MonoTime.MIN
        : grants[grants.length - PeerLeases.grantsNeeded(grants.length)];
  }

  /**
   * Returns the members that have passed the probation, still answer in time, and are fit to vote.
   */
  List<NodeName> steady(MonoTime now, PeerLeaseTimes times) {
    List<NodeName> steady = new ArrayList<>();
    for (Map.Entry<NodeName, Peer> entry : peers.entrySet()) {
      Peer peer = entry.getValue();
      if ((skipsProbation(now)
              || peer.answeredAt.hasReached(peer.steadySince.plus(times.probation())))
          && now.isBefore(peer.answeredAt.plus(times.margin()))
          && peer.unfit.isEmpty()) {
        steady.add(entry.getKey());
      }
    }
    return steady;
  }

  /** Returns the members that are ready to be promoted, by a heartbeat sent at or after then. */
  List<NodeName> readySince(MonoTime then) {
    return peers.values().stream()
        .filter(peer -> peer.readyAt.hasReached(then) && peer.unfit.isEmpty() && !peer.barred)
        .map(peer -> peer.member.name())
        .toList();
  }

  /**
   * Whether another member is about to pass its probation, as happens after all members have
   * started together.
   */
  boolean awaitsAnother(MonoTime now, PeerLeaseTimes times) {
    if (!proven.isEmpty() && now.isBefore(ledSince.plus(times.probe()))) {
      return true;
    }
    return !skipsProbation(now)
        && peers.values().stream()
            .anyMatch(
                peer ->
                    now.isBefore(peer.answeredAt.plus(times.margin()))
                        && peer.answeredAt.isBefore(peer.steadySince.plus(times.probation()))
                        && peer.answeredAt.hasReached(
                            peer.steadySince.plus(times.probation()).minus(times.margin())));
  }

  /**
   * Returns a voter that has been silent for so long that the leader should replace the peer lease
   * with one that excludes this voter.
   */
  Optional<NodeName> silent(List<NodeName> voters, MonoTime now, PeerLeaseTimes times) {
    for (NodeName name : voters) {
      if (now.hasReached(peers.get(name).answeredAt.plus(times.grant()))) {
        return Optional.of(name);
      }
    }
    return Optional.empty();
  }

  /**
   * Whether the member is unfit or has fallen silent. The silence is long enough when a probe that
   * starts now would end one {@linkplain PeerLeaseTimes#length length} after the member's last
   * answer.
   */
  boolean misses(NodeName name, Situation s, PeerLeaseTimes times) {
    Peer peer = peers.get(name);
    return peer != null
        && (!peer.unfit.isEmpty()
            || s.reached(peer.answeredAt.plus(times.length()).minus(times.probe())));
  }

  /**
   * Returns the name and reason of the first of these members that has reported itself unfit for an
   * election.
   */
  Optional<String> unfit(Predicate<NodeName> among) {
    for (Map.Entry<NodeName, Peer> entry : peers.entrySet()) {
      if (!entry.getValue().unfit.isEmpty() && among.test(entry.getKey())) {
        return Optional.of(entry.getKey() + " " + entry.getValue().unfit);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns why none of these voters could take over, according to their answers. Reasons that the
   * store shows, such as tags or too few standbys, are reported by {@link
   * io.matriarch.core.api.FastFailover} instead.
   */
  Optional<String> noTakeOver(Situation s, List<NodeName> voters) {
    Optional<String> why = Optional.empty();
    for (NodeName name : voters) {
      if (!peers.get(name).member.tags().nofailover()
          && s.sync().map(sync -> sync.lists(name)).orElse(true)) {
        why = obstacle(s, peers.get(name), voters).map(what -> name + " " + what);
        if (why.isEmpty()) {
          break;
        }
      }
    }
    return why;
  }

  private static Optional<String> obstacle(Situation s, Peer peer, List<NodeName> voters) {
    if (peer.barred) {
      return Optional.of(
          "could not take over if needed; check its log for problems with its leash, its watchdog or its last rewind");
    }
    List<NodeName> reached = new ArrayList<>(voters);
    boolean enough =
        !reached.removeIf(name -> peer.unreached.contains(name.value()))
            || reached.size() > voters.size() - PeerLeases.grantsNeeded(voters.size())
                && TakeOverAttempt.canElect(s, reached.stream());
    return enough
        ? Optional.empty()
        : Optional.of(
            "does not reach the REST API of "
                + voters.stream().filter(name -> !reached.contains(name)).toList());
  }

  boolean anyRefused() {
    for (Peer peer : peers.values()) {
      if (peer.refused) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns why a member prevents fast failover. A member whose answer is not a valid message from
   * the addressed agent might not follow the election's rules.
   */
  Optional<String> objection() {
    for (Peer peer : peers.values()) {
      if (peer.objection.isPresent()) {
        return Optional.of(peer.member.name() + " " + peer.objection.get());
      }
    }
    return Optional.empty();
  }
}
