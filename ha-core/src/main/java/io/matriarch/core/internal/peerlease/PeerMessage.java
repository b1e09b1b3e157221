package io.matriarch.core.internal.peerlease;

import io.matriarch.core.config.Json;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.model.NodeName;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A question or an answer between a voter and its leader, or between two voters.
 *
 * @param kind what is asked or answered
 * @param lease the ID of the peer lease
 * @param session the voter's session number for that peer lease; 0 if the sender does not know it
 *     yet
 * @param length the peer lease's {@link PeerLeaseTimes#length}; zero in an answer
 * @param names the cluster, the sender and the addressee
 * @param unfit in an answer, why the voter would be useless in an election; otherwise empty
 * @param barred in an answer, whether the voter can vote but could not lead
 * @param unreached in an answer, the replicas that do not answer the voter
 * @param ready in an answer, whether the voter knows of nothing that would delay its promotion.
 *     Earlier Matriarch versions do not send this field, and never count as ready.
 */
public record PeerMessage(
    Kind kind,
    String lease,
    long session,
    Duration length,
    Names names,
    String unfit,
    boolean barred,
    List<String> unreached,
    boolean ready) {

  /**
   * The cluster, sender and addressee of a message. They reveal that a published address leads to
   * the wrong agent. Earlier Matriarch versions send no names, and all three are then empty.
   */
  public record Names(String cluster, String from, String to) {
    static final Names NONE = new Names("", "", "");

    static Names of(NodeState sender, String to) {
      return new Names(sender.settings().cluster().basePath(), sender.self().value(), to);
    }

    /** Whether a message with these names is addressed to the given node. */
    boolean areFor(NodeState node) {
      return equals(NONE)
          || cluster.equals(node.settings().cluster().basePath())
              && to.equals(node.self().value())
              && !from.equals(to);
    }

    /** Whether an answer with these names comes from the addressee of the given question. */
    boolean answer(Names question) {
      return equals(NONE) || equals(new Names(question.cluster, question.to, question.from));
    }
  }

  /** Creates a message without names, as earlier Matriarch versions send it. */
  public PeerMessage(Kind kind, String lease, long session, Duration length) {
    this(kind, lease, session, length, Names.NONE, "");
  }

  /** Creates a message that reports no obstacle to a take-over by its sender. */
  public PeerMessage(
      Kind kind, String lease, long session, Duration length, Names names, String unfit) {
    this(kind, lease, session, length, names, unfit, false, List.of(), false);
  }

  static PeerMessage question(
      NodeState sender, NodeName to, Kind kind, String lease, long session, Duration length) {
    return new PeerMessage(kind, lease, session, length, Names.of(sender, to.value()), "");
  }

  private static final long LONGEST_MILLISECONDS = 60_000;

  /** The kinds of messages. The constants' names are sent over the network, and must not change. */
  public enum Kind {
    /** Asks for a session. The voter forgets its previous peer lease. */
    HELLO,
    /**
     * Asks for a grant, during which the voter gives no promise. Without a session, it only asks
     * for an answer.
     */
    HEARTBEAT,
    /** Asks for a grant that never ends. */
    WAIVER,
    /** Asks for a promise never to grant this peer lease again. */
    TAKE_OVER,
    YES,
    NO
  }

  public String text() {
    Map<String, Object> fields =
        new TreeMap<>(
            Map.of(
                "kind",
                kind.name(),
                "lease",
                lease,
                "session",
                Long.toString(session),
                "length_ms",
                length.toMillis(),
                "cluster",
                names.cluster(),
                "from",
                names.from(),
                "to",
                names.to(),
                "unfit",
                unfit,
                "barred",
                barred,
                "unreached",
                unreached));
    fields.put("ready", ready);
    return Json.compact(fields);
  }

  /** Parses a message, and returns empty if the text is not a valid message. */
  public static Optional<PeerMessage> parse(String text) {
    Map<String, Object> fields = Json.object(text).orElse(Map.of());
    try {
      return fields.get("lease") instanceof String lease
              && fields.get("length_ms") instanceof Number length
              && length.longValue() >= 0
              && length.longValue() <= LONGEST_MILLISECONDS
          ? Optional.of(
              new PeerMessage(
                  Kind.valueOf(String.valueOf(fields.get("kind"))),
                  lease,
                  Long.parseLong(String.valueOf(fields.get("session"))),
                  Duration.ofMillis(length.longValue()),
                  new Names(text(fields, "cluster"), text(fields, "from"), text(fields, "to")),
                  text(fields, "unfit"),
                  Boolean.TRUE.equals(fields.get("barred")),
                  fields.get("unreached") instanceof List<?> all
                      ? all.stream().map(String::valueOf).toList()
                      : List.of(),
                  Boolean.TRUE.equals(fields.get("ready"))))
          : Optional.empty();
    } catch (IllegalArgumentException unknown) {
      return Optional.empty();
    }
  }

  private static String text(Map<String, Object> fields, String name) {
    return fields.get(name) instanceof String text ? text : "";
  }
}
