package io.matriarch.core.config;

import io.matriarch.core.model.SyncStandbys;
import java.util.SortedSet;

/**
 * The state of the majority rule: with three or more databases, a commit is acknowledged only when
 * a majority of them has it. The leader counts the databases, and sets {@code
 * synchronous_mode_strict} and {@code synchronous_node_count} to match. Instances are immutable,
 * and no method blocks.
 *
 * @param members the names of the databases that count, including those that are down. Empty until
 *     three databases have been able to confirm commits at the same time
 * @param removed the names of the members that were removed on purpose, and may still be running
 */
public record Majority(SortedSet<String> members, SortedSet<String> removed) {
  /** The state of a cluster that has not had three databases yet. */
  public static final Majority NONE =
      new Majority(SyncStandbys.NONE.names(), SyncStandbys.NONE.names());

  /** Creates an instance with immutable, case-insensitive copies of the names. */
  public Majority {
    members = SyncStandbys.names(members);
    removed = SyncStandbys.names(removed);
  }

  /**
   * {@return how many replicas form a majority together with the primary; 0 with fewer than three
   * databases}
   */
  public int confirmations() {
    return members.size() < 3 ? 0 : members.size() / 2;
  }
}
