package io.matriarch.core.resource;

import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.ReplicationSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Says for whom a node keeps history. Immutable.
 *
 * @param followers the members that stream from this node, or would after a failover
 * @param leaderSlots the {@link ResourceReport#slots} that the leader has published, or has sent in
 *     failsafe mode; only the {@link ResourceReport#ARCHIVE_SLOTS} on a node that is tagged not to
 *     fail over or not to stream
 * @param upstream the members from this node's source to the leader; empty on the leader, and if no
 *     stream connects this node with a leader
 * @param released the members that need nothing from this node: it has the tag {@code nofailover},
 *     another node leads, and they stream from elsewhere
 */
public record Retention(
    Set<Follower> followers,
    Map<String, Long> leaderSlots,
    List<ReplicationSource> upstream,
    Set<NodeName> released) {

  /** Keeps copies, sorted where they have no order. */
  public Retention {
    followers = Collections.unmodifiableSet(new TreeSet<>(followers));
    leaderSlots = Collections.unmodifiableMap(new TreeMap<>(leaderSlots));
    upstream = List.copyOf(upstream);
    released = Collections.unmodifiableSet(new TreeSet<>(released));
  }

  /** {@return whether this node serves only its cascading replicas and will not take over} */
  public boolean cascadesOnly() {
    // The leader is among the released members of such a node.
    return !released.isEmpty();
  }
}
