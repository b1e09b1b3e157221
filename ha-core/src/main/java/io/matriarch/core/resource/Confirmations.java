package io.matriarch.core.resource;

import io.matriarch.core.model.SyncStandbys;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The state of synchronous replication, as reported by a running resource. Instances are immutable.
 *
 * <p>The resource must read these values <em>before</em> it reads the position for the same report.
 * The node takes the position from the first report in which commits wait for a replica. Once the
 * replica has confirmed that position, the node assumes that the replica has every acknowledged
 * commit. All commits that were acknowledged without the replica must therefore lie before that
 * position.
 *
 * @param standbys the standbys that the node set with {@link SynchronousResource#waitFor}. On a
 *     primary, commits wait for them now; on a replica, commits will wait for them after a
 *     promotion. Empty if the resource uses its own setting
 * @param confirmed for each replica that streams from this resource, by node name, the offset up to
 *     which the replica has confirmed data in the way that a commit requires
 * @param reached for the same replicas, an offset that the replica's own reported position has
 *     reached. A position never lies inside a log record, so this offset is lower than the
 *     confirmed offset if that may lie inside a record
 * @param catchingUp for each replica that is connected but cannot confirm commits yet, the offset
 *     up to which it has the data. Commits keep waiting while such an offset advances
 * @param prompt whether a healthy replica confirms the report's position even if no further writes
 *     happen. If true, the node replaces a standby that stays behind. Pass false while replicas
 *     have no reason to send a confirmation
 * @param needed whether a commit waits for the standbys now, or much has been committed without
 *     them. While this is false, the node keeps a standby that it cannot replace, so that the
 *     standby can still take over. Pass true if the resource cannot tell
 */
public record Confirmations(
    Optional<SyncStandbys> standbys,
    SortedMap<String, Long> confirmed,
    SortedMap<String, Long> reached,
    SortedMap<String, Long> catchingUp,
    boolean prompt,
    boolean needed) {

  /** Creates an instance with immutable copies of the maps, in which names are case-insensitive. */
  public Confirmations {
    confirmed = copy(confirmed);
    reached = copy(reached);
    catchingUp = copy(catchingUp);
  }

  /**
   * Creates an instance for a resource whose replicas confirm promptly, and confirm only whole log
   * records.
   *
   * @param standbys the standbys that the node set with {@link SynchronousResource#waitFor}
   * @param confirmed the offset that each streaming replica has confirmed
   */
  public Confirmations(Optional<SyncStandbys> standbys, SortedMap<String, Long> confirmed) {
    this(standbys, confirmed, confirmed, new TreeMap<>(), true, true);
  }

  private static SortedMap<String, Long> copy(SortedMap<String, Long> offsets) {
    SortedMap<String, Long> copy = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    copy.putAll(offsets);
    return Collections.unmodifiableSortedMap(copy);
  }
}
