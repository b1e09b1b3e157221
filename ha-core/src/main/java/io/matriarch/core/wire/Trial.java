package io.matriarch.core.wire;

import io.matriarch.core.config.Json;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One thing that a take-over needs, as a member has tried it for {@code matriarchctl check}.
 * Immutable; no method blocks.
 *
 * @param need what was tried
 * @param peer the other member's name, if the need is about two; else empty text
 * @param outcome how it ended
 * @param detail why it did not pass, for people. Anybody may read it, so it quotes no command, role
 *     or message of a server
 */
public record Trial(Need need, String peer, Outcome outcome, String detail) {

  /** In the order of a failover. */
  public enum Need {
    /** The peer's REST API answers this member. */
    API,
    /** The server would obey a reload. */
    RELOAD,
    /** The server can parse its rules of who may connect. */
    ACCESS_RULES,
    /** The server's directories take writes. */
    FILES,
    /** The script that must allow a promotion can be started. */
    PRE_PROMOTE,
    /** So can callbacks and the server's programs. */
    PROGRAMS,
    /** The peer's published address leads this member to the peer's server. */
    ADDRESS,
    /** That server accepts this member's password, which no promotion changes. */
    PASSWORD,
    /** That server lets this member replicate. */
    LOGIN,
    /**
     * As primary this member may have other rules than {@link #LOGIN} has met; they admit the peer.
     */
    ADMISSION,
    /** This member can hand its password to its WAL receiver. */
    PASSWORD_FILE,
    /** The server has a walsender and a slot for each follower. */
    CAPACITY,
    /** As primary it would admit the present primary's clients. */
    CLIENTS,
    /** As primary its transactions would not be read-only by default. */
    WRITES
  }

  /** How a trial ended. */
  public enum Outcome {
    /** It works. */
    PASSED,
    /** It does not work. */
    FAILED,
    /** No clear answer came in time. */
    UNKNOWN,
    /** It cannot be tried in this cluster, and asking again does not help. */
    SKIPPED
  }

  /**
   * {@return a trial that concerns no other member}
   *
   * @param need what was tried
   * @param fault why it failed; empty if it passed
   */
  public static Trial of(Need need, Optional<String> fault) {
    return new Trial(need, "", fault.isEmpty() ? Outcome.PASSED : Outcome.FAILED, fault.orElse(""));
  }

  /**
   * {@return the same trial, made with another member}
   *
   * @param other that member
   */
  public Trial with(NodeName other) {
    return new Trial(need, other.value(), outcome, detail);
  }

  /**
   * {@return whether a member would stream from the candidate itself after its promotion} Only such
   * pairs are tried.
   *
   * @param member a replica, or the leader, which follows when it returns
   * @param candidate the next primary
   * @param view the store's keys before the leader is lost
   */
  public static boolean wouldFollow(MemberRecord member, NodeName candidate, ClusterView view) {
    boolean cascades =
        member
            .tags()
            .replicatefrom()
            .filter(source -> !source.equals(candidate) && !source.equals(member.name()))
            .filter(source -> view.leader().filter(lock -> lock.holder().equals(source)).isEmpty())
            .flatMap(view::member)
            .isPresent();
    return !member.name().equals(candidate) && !member.tags().nostream() && !cascades;
  }

  /**
   * {@return a JSON array}
   *
   * @param trials of one member
   */
  public static List<Map<String, String>> encode(List<Trial> trials) {
    return trials.stream()
        .map(
            trial ->
                Map.of(
                    "need",
                    trial.need.name(),
                    "peer",
                    trial.peer,
                    "outcome",
                    trial.outcome.name(),
                    "detail",
                    trial.detail))
        .toList();
  }

  /**
   * {@return the trials of needs that this version knows} Never fails.
   *
   * @param json what {@link #encode} has made; may be null
   */
  public static List<Trial> decode(Object json) {
    return Json.asArray(json).orElse(List.of()).stream()
        .flatMap(entry -> Json.asObject(entry).flatMap(Trial::read).stream())
        .toList();
  }

  private static Optional<Trial> read(Map<String, Object> fields) {
    return named(Need.values(), fields.get("need"))
        .map(
            need ->
                new Trial(
                    need,
                    String.valueOf(fields.getOrDefault("peer", "")),
                    named(Outcome.values(), fields.get("outcome")).orElse(Outcome.UNKNOWN),
                    String.valueOf(fields.getOrDefault("detail", ""))));
  }

  private static <E extends Enum<E>> Optional<E> named(E[] all, Object name) {
    return Stream.of(all).filter(one -> one.name().equals(name)).findAny();
  }
}
