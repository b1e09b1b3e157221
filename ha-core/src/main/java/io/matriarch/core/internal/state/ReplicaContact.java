package io.matriarch.core.internal.state;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Whether a primary still hears from its replicas. A replica that is cut off stays listed until its
 * connection times out, so only its confirmations tell.
 *
 * @param confirmed the members that have streamed from this primary, with their last confirmation
 * @param offset the primary's own at the last look
 * @param writing the primary's offset moved between the last two looks
 * @param lookedAt when the last look began
 * @param silentSince no look since this one has found a replica that confirms
 */
public record ReplicaContact(
    SortedMap<NodeName, Long> confirmed,
    long offset,
    boolean writing,
    MonoTime lookedAt,
    Optional<MonoTime> silentSince) {

  public static final ReplicaContact NONE =
      new ReplicaContact(Collections.emptySortedMap(), 0, false, MonoTime.MIN, Optional.empty());

  /**
   * Takes in a look. A replica confirms if it has come further, or has all that the previous look
   * found. A replica that is no member any more is forgotten.
   */
  public ReplicaContact seen(
      Map<String, Long> streaming, long newOffset, Set<NodeName> members, MonoTime at) {
    SortedMap<NodeName, Long> next = new TreeMap<>();
    boolean heard = false;
    for (NodeName member : members) {
      Long before = confirmed.get(member);
      Long now = streaming.get(member.value());
      if (now != null) {
        heard |= !now.equals(before) || now >= offset;
        next.put(member, now);
      } else if (before != null) {
        next.put(member, before);
      }
    }
    return new ReplicaContact(
        Collections.unmodifiableSortedMap(next),
        newOffset,
        lookedAt.isFinite() && newOffset != offset,
        at,
        heard || next.isEmpty() ? Optional.empty() : silentSince.or(() -> Optional.of(at)));
  }

  /** The same replicas, none of which counts as silent yet. */
  public ReplicaContact unjudged() {
    return new ReplicaContact(confirmed, offset, writing, lookedAt, Optional.empty());
  }
}
