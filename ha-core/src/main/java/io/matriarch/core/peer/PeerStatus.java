package io.matriarch.core.peer;

import io.matriarch.core.model.MemberStatus;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Signals;
import io.matriarch.core.model.Tags;
import java.util.Optional;

/**
 * What a member answered, or that it did not.
 *
 * @param name the member asked
 * @param reachable it answered with something usable; if false, only {@link #deniesBeingPrimary}
 *     has a meaning
 * @param primary it runs writable
 * @param position the further of received and replayed, or written on a primary; epoch 0 if the
 *     answer does not tell the timeline
 * @param tags its effective tags; who is tagged never to lead keeps nobody from it
 * @param watchdogFailed it must not lead because its watchdog is required and unusable
 * @param streaming whether a replica's stream is live; empty if it does not tell
 */
public record PeerStatus(
    NodeName name,
    boolean reachable,
    boolean primary,
    Optional<Position> position,
    Tags tags,
    boolean watchdogFailed,
    Optional<Boolean> streaming) {

  /**
   * {@return what is known of a member that did not answer}
   *
   * @param name the member
   */
  public static PeerStatus unreachable(NodeName name) {
    return new PeerStatus(name, false, false, Optional.empty(), Tags.NONE, false, Optional.empty());
  }

  /**
   * {@return what is known of a member whose server starts as a replica and does not answer yet}
   *
   * @param name the member
   */
  public static PeerStatus startingReplica(NodeName name) {
    return new PeerStatus(
        name, false, false, Optional.empty(), Tags.NONE, false, Optional.of(false));
  }

  /**
   * {@return the part of an answer that elections go by} Unreachable if the server did not answer.
   *
   * @param status the whole answer
   */
  public static PeerStatus of(MemberStatus status) {
    boolean starts = status.state() == RunState.STARTING && status.role() == Role.REPLICA;
    return status.wal().isEmpty()
        ? starts ? startingReplica(status.name()) : unreachable(status.name())
        : new PeerStatus(
            status.name(),
            true,
            status.runsAsPrimary(),
            status.lsn().map(lsn -> new Position(status.timeline().orElse(0), lsn.bytes())),
            status.signals().addTo(status.tags()),
            status.watchdogFailed(),
            status.streaming());
  }

  /** {@return whether the member has said that it runs or starts as a replica} */
  public boolean deniesBeingPrimary() {
    return reachable ? !primary : equals(startingReplica(name));
  }

  /** {@return the signals among its tags} */
  public Signals signals() {
    return Signals.of(tags);
  }
}
