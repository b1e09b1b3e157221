package io.matriarch.core.internal.peerlease;

import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.peerlease.PeerMessage.Kind;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.wire.PeerLeaseCodec.PeerLease;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/** A leader's messages to the other members, and the grants that it has from them. */
final class Heartbeats {
  private final List<PeerLeaseEffect> effects;
  private final SortedMap<NodeName, Peer> peers = new TreeMap<>();
  private long number;
  private MonoTime sendAt = MonoTime.MIN;

  /** The members of the last leader's peer lease that have not answered this leader yet. */
  private final Set<String> proven = new TreeSet<>();

  private String lastLeader = "";
  private MonoTime ledSince = MonoTime.MIN;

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
    List<String> unreached = List.of();
    private String lastText = "";
    private Optional<PeerMessage> lastAnswer = Optional.empty();

    /** A voter mostly repeats its last answer, five times a second. */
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

  /** The id of the peer lease that grants are collected for. */
  String id() {
    return Long.toHexString(number);
  }

  /** Goes on to the next id. Only the members' record of answering in time is kept. */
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

  /** The members of the last leader's peer lease have answered in time, so they skip probation. */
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

  /** Whether this leader has {@linkplain #succeed succeeded} another within a probation. */
  boolean isSuccessor(MonoTime now, PeerLeaseTimes times) {
    return now.isBefore(ledSince.plus(times.probation()));
  }

  /** The next message need not wait for its turn. */
  void hurry() {
    sendAt = MonoTime.MIN;
  }

  /** Sends when it is time. Voters are asked even when the store no longer lists them. */
  void send(Situation s, Kind kind, List<NodeName> voters, PeerLeaseTimes times) {
    if (!s.reached(sendAt)) {
      return;
    }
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
                    peer.member, question(s, peer, kind, times), s.now(), times.length()));
          }
        });
  }

  /**
   * A leader that hears nothing may still be heard. Its grants and waivers would then keep the
   * voters from taking over while it is suspended, so it asks only those that it hears.
   */
  private PeerMessage question(Situation s, Peer peer, Kind wanted, PeerLeaseTimes times) {
    boolean heard = s.now().isBefore(peer.answeredAt.plus(times.grant()));
    boolean justHeard = s.now().isBefore(peer.answeredAt.plus(times.probe()));
    Kind kind = peer.session == 0 ? Kind.HELLO : justHeard ? wanted : Kind.HEARTBEAT;
    return PeerMessage.question(
        s.state(), peer.member.name(), kind, id(), heard ? peer.session : 0, times.length());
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
      // The former primary is about to start as a replica.
      peer.unfit = "";
    }
    peer.barred = answer.get().barred();
    peer.unreached = answer.get().unreached();
    boolean known = proven.remove(name) && isSuccessor(now, times);
    if (known || !now.isBefore(peer.answeredAt.plus(times.margin()))) {
      peer.steadySince = known ? now.minus(times.probation()) : now;
      hurry();
    }
    peer.answeredAt = now;
    if (question.kind() == Kind.HELLO) {
      // Only the first session counts: another one has forgotten what the first has promised.
      peer.session = peer.session == 0 ? answer.get().session() : peer.session;
    } else if (question.session() == 0) {
      return;
    } else if (answer.get().kind() == Kind.YES) {
      peer.grantedUntil =
          question.kind() == Kind.WAIVER
              ? MonoTime.MAX
              : MonoTime.later(peer.grantedUntil, send.sentAt().plus(question.length()));
    } else if (!peer.grantedUntil.equals(MonoTime.MAX)) {
      // The grant may be over although this node's clock says otherwise: the machine was frozen.
      peer.refused = true;
      peer.grantedUntil = MonoTime.earlier(peer.grantedUntil, now);
    }
  }

  /** Until when too few of these voters can promise; {@link MonoTime#MAX}: for ever. */
  MonoTime grantedUntil(List<NodeName> voters) {
    return voters.stream()
        .map(name -> peers.get(name).grantedUntil)
        .sorted(Comparator.reverseOrder())
        .skip(PeerLeases.grantsNeeded(voters.size()) - 1L)
        .findFirst()
        .orElse(MonoTime.MIN);
  }

  /** The members that have answered in time for long enough, still do, and can vote. */
  List<NodeName> steady(MonoTime now, PeerLeaseTimes times) {
    return peers.entrySet().stream()
        .filter(
            entry ->
                entry
                        .getValue()
                        .answeredAt
                        .hasReached(entry.getValue().steadySince.plus(times.probation()))
                    && now.isBefore(entry.getValue().answeredAt.plus(times.margin())))
        .filter(entry -> entry.getValue().unfit.isEmpty())
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Whether another member is about to be steady, as after a start of all. */
  boolean awaitsAnother(MonoTime now, PeerLeaseTimes times) {
    if (!proven.isEmpty() && now.isBefore(ledSince.plus(times.probe()))) {
      return true;
    }
    return peers.values().stream()
        .anyMatch(
            peer ->
                now.isBefore(peer.answeredAt.plus(times.margin()))
                    && peer.answeredAt.isBefore(peer.steadySince.plus(times.probation()))
                    && peer.answeredAt.hasReached(
                        peer.steadySince.plus(times.probation()).minus(times.margin())));
  }

  /** A voter that has been silent for so long that the others should do without it. */
  Optional<NodeName> silent(List<NodeName> voters, MonoTime now, PeerLeaseTimes times) {
    return voters.stream()
        .filter(name -> now.hasReached(peers.get(name).answeredAt.plus(times.grant())))
        .findFirst();
  }

  /** Whether a member is unfit, or so silent that a probe would end a length after its answer. */
  boolean misses(NodeName name, Situation s, PeerLeaseTimes times) {
    Peer peer = peers.get(name);
    return peer != null
        && (!peer.unfit.isEmpty()
            || s.reached(peer.answeredAt.plus(times.length()).minus(times.probe())));
  }

  /** Says which of these members has told that it would be of no use, and why. */
  Optional<String> unfit(Predicate<NodeName> among) {
    return peers.entrySet().stream()
        .filter(entry -> among.test(entry.getKey()) && !entry.getValue().unfit.isEmpty())
        .map(entry -> entry.getKey() + " " + entry.getValue().unfit)
        .findFirst();
  }

  /**
   * Says why none of these voters would take over, by what they have told. What the store shows,
   * tags and too few standbys, is left to {@link io.matriarch.core.api.FastFailover}.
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
          "could not take over; see its log for its leash, watchdog and last rewind");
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
    return peers.values().stream().anyMatch(peer -> peer.refused);
  }

  /** Why a member keeps fast failover from working: it would not go by the election's rules. */
  Optional<String> objection() {
    return peers.values().stream()
        .flatMap(peer -> peer.objection.map(why -> peer.member.name() + " " + why).stream())
        .findFirst();
  }
}
