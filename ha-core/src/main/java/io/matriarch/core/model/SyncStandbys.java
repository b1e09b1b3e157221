package io.matriarch.core.model;

import java.util.Collection;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Whose confirmation a commit waits for.
 *
 * @param quorum any of them will do; else they are named in order, as PostgreSQL's {@code FIRST}
 * @param count how many have to confirm; 0: nobody. More than there are names: nobody can, so that
 *     every commit waits
 * @param names members, compared without their case
 */
public record SyncStandbys(boolean quorum, int count, SortedSet<String> names) {
  /** A commit waits for nobody. */
  public static final SyncStandbys NONE = new SyncStandbys(false, 0, Collections.emptySortedSet());

  /** Keeps a copy. */
  public SyncStandbys {
    names = names(names);
  }

  /** {@return as in a sentence: a commit waits for ...} */
  @Override
  public String toString() {
    if (count == 0) {
      return "nobody";
    }
    return count > names.size()
        ? "a standby that is yet to be chosen"
        : (count == names.size() ? "" : count + " of ") + String.join(", ", names);
  }

  /**
   * {@return a set of names that does not tell case apart}
   *
   * @param names in any order
   */
  public static SortedSet<String> names(Collection<String> names) {
    TreeSet<String> all = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    all.addAll(names);
    return Collections.unmodifiableSortedSet(all);
  }
}
