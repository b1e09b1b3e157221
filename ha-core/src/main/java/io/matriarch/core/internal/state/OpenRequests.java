package io.matriarch.core.internal.state;

import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What has been asked of this node.
 *
 * @param pending what waits for an answer, by reply id
 * @param restart a restart that was taken up
 * @param rebuild a fresh copy that was ordered
 * @param stepDown leadership is to be given up, for as long as there is a lease to be given up
 */
public record OpenRequests(
    SortedMap<Long, Pending> pending,
    Optional<RestartOrder> restart,
    Optional<ReinitializeOrder> rebuild,
    boolean stepDown) {
  public static final OpenRequests EMPTY =
      new OpenRequests(new TreeMap<>(), Optional.empty(), Optional.empty(), false);

  public OpenRequests {
    pending = Collections.unmodifiableSortedMap(new TreeMap<>(pending));
  }

  public OpenRequests with(long replyId, Pending request) {
    SortedMap<Long, Pending> all = new TreeMap<>(pending);
    all.put(replyId, request);
    return new OpenRequests(all, restart, rebuild, stepDown);
  }

  public OpenRequests without(long replyId) {
    SortedMap<Long, Pending> others = new TreeMap<>(pending);
    others.remove(replyId);
    return new OpenRequests(others, restart, rebuild, stepDown);
  }

  public OpenRequests restart(Optional<RestartOrder> order) {
    return new OpenRequests(pending, order, rebuild, stepDown);
  }

  public OpenRequests rebuild(Optional<ReinitializeOrder> order) {
    return new OpenRequests(pending, restart, order, stepDown);
  }

  public OpenRequests stepDown(boolean ordered) {
    return new OpenRequests(pending, restart, rebuild, ordered);
  }
}
