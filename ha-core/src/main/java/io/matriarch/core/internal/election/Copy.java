package io.matriarch.core.internal.election;

import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Epochs.Opening;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Signal;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.ResourceReport.HistoryEntry;
import io.matriarch.core.wire.EpochsCodec;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A member's data, as an election compares it: by the rank of its timeline, and then by LSN.
 *
 * @param name the member
 * @param position timeline number and end of its WAL
 * @param epochs what it remembers; empty if its agent knows nothing of epochs
 * @param timeline empty if its agent knows nothing of stamps
 */
public record Copy(
    NodeName name, Position position, Optional<Epochs> epochs, Optional<Timeline> timeline) {
  private static final String TIMELINE = "timeline";

  /** A copy of which only the position is known. */
  Copy(NodeName name, Position position) {
    this(name, position, Optional.empty(), Optional.empty());
  }

  /** The own copy. */
  public static Copy of(
      NodeName name, Position position, List<HistoryEntry> history, Epochs epochs) {
    return new Copy(
        name, position, Optional.of(epochs), Optional.of(Timeline.of(position, history)));
  }

  /** Empty if the answer tells of no usable WAL. */
  public static Optional<Copy> of(PeerStatus peer, Position own) {
    Optional<Epochs> epochs = EpochsCodec.decode(peer.signals().values().get(Signal.EPOCHS));
    return peer.position()
        .filter(position -> Candidacy.tellsItsCopy(peer) && position.offset() > 0)
        .map(
            position ->
                new Copy(
                    peer.name(), Candidacy.comparable(position, own), epochs, timelineOf(peer)));
  }

  static Optional<Timeline> timelineOf(PeerStatus peer) {
    return Timeline.named(peer.signals().object(Signal.EPOCHS).get(TIMELINE));
  }

  /** The value of {@link Signal#EPOCHS}. */
  public Map<String, Object> tag() {
    Map<String, Object> fields = EpochsCodec.encode(epochs.orElseThrow());
    timeline.ifPresent(it -> fields.put(TIMELINE, it.name()));
    return fields;
  }

  /** The document names this member, and no other copy under its name. */
  public boolean isListedIn(Sync sync) {
    return sync.lists(name) && epochs.map(own -> names(sync, name, own)).orElse(true);
  }

  public static boolean names(Sync sync, NodeName member, Epochs epochs) {
    String listed = sync.copyOf(member.value());
    return listed.isEmpty() || listed.equals(epochs.copy());
  }

  /** It confirms nothing more to the document's leader, whatever happens to its agent. */
  boolean hasClosed(Sync sync) {
    return epochs.filter(own -> own.closed() >= sync.number()).isPresent();
  }

  public Optional<Long> rank(Sync sync) {
    return timeline.flatMap(it -> it.rank(sync));
  }

  public boolean isForeign(Sync sync) {
    return timeline.filter(it -> it.isForeign(sync)).isPresent();
  }

  /** The ranks prove that this copy has every acknowledged commit of the other one. */
  boolean covers(Copy other, Sync sync) {
    Optional<Long> own = rank(sync);
    return own.isPresent()
        && (timeline.equals(other.timeline)
            ? position.offset() >= other.position.offset()
            : other.rank(sync).filter(theirs -> theirs < own.get()).isPresent());
  }

  /** The other copy may have more. Without a rank, its timeline's number counts. */
  boolean isBehind(Copy other, Sync sync) {
    return other.rank(sync).isPresent()
        ? !covers(other, sync)
        : other.position.compareTo(position) > 0;
  }

  /** An older agent tells only the number. */
  boolean mayShareTimeline(Copy other) {
    return other.timeline.isEmpty()
        ? position.epoch() == other.position.epoch()
        : timeline.equals(other.timeline);
  }

  /** The rank that it has last remembered; 0 if none. */
  long joined() {
    return epochs.flatMap(Epochs::joined).map(Opening::epoch).orElse(0L);
  }
}
