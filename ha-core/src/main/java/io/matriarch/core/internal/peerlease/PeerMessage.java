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
 * A question or an answer between a voter and its leader or another voter.
 *
 * @param kind what is asked or answered
 * @param lease the id of the peer lease
 * @param session the voter's number for its part in that peer lease; 0 if it is not known yet
 * @param length the peer lease's {@link PeerLeaseTimes#length}; zero in an answer
 * @param names who speaks to whom
 * @param unfit in an answer, why the voter would be of no use in an election; else empty
 * @param barred in an answer, that the voter may vote but could not lead
 * @param unreached in an answer, the replicas that do not answer the voter
 */
public record PeerMessage(
    Kind kind,
    String lease,
    long session,
    Duration length,
    Names names,
    String unfit,
    boolean barred,
    List<String> unreached) {

  /** Cluster, sender and addressee. An older agent sends none, and they are empty then. */
  public record Names(String cluster, String from, String to) {
    static final Names NONE = new Names("", "", "");

    static Names of(NodeState sender, String to) {
      return new Names(sender.settings().cluster().basePath(), sender.self().value(), to);
    }

    /** Whether a message with these names is for that node. */
    boolean areFor(NodeState node) {
      return equals(NONE)
          || cluster.equals(node.settings().cluster().basePath())
              && to.equals(node.self().value())
              && !from.equals(to);
    }

    /** Whether an answer with these names comes from the addressee of that question. */
    boolean answer(Names question) {
      return equals(NONE) || equals(new Names(question.cluster, question.to, question.from));
    }
  }

  /** A message as an older agent sends it. */
  public PeerMessage(Kind kind, String lease, long session, Duration length) {
    this(kind, lease, session, length, Names.NONE, "");
  }

  /** A message that tells nothing of a take-over by its sender. */
  public PeerMessage(
      Kind kind, String lease, long session, Duration length, Names names, String unfit) {
    this(kind, lease, session, length, names, unfit, false, List.of());
  }

  static PeerMessage question(
      NodeState sender, NodeName to, Kind kind, String lease, long session, Duration length) {
    return new PeerMessage(kind, lease, session, length, Names.of(sender, to.value()), "");
  }

  private static final long LONGEST_MILLISECONDS = 60_000;

  /** The names are sent, and may not change. */
  public enum Kind {
    /** Asks for a session. The voter forgets the peer lease before. */
    HELLO,
    /** Asks for a grant: no promise for a while. Without a session it only asks for an answer. */
    HEARTBEAT,
    /** Asks for a grant without an end. */
    WAIVER,
    /** Asks for a promise: no more grants. */
    TAKE_OVER,
    YES,
    NO
  }

  public String text() {
    return Json.compact(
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
                unreached)));
  }

  /** Empty if the text is no such message. */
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
                      : List.of()))
          : Optional.empty();
    } catch (IllegalArgumentException unknown) {
      return Optional.empty();
    }
  }

  private static String text(Map<String, Object> fields, String name) {
    return fields.get(name) instanceof String text ? text : "";
  }
}
