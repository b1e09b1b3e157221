package io.matriarch.core.internal.shared.rewind;

/**
 * Marks the stamp of a <em>forced</em> timeline, which a manual failover began without proof that
 * the new primary had every acknowledged commit. The stamp is part of the history of all later
 * timelines, so a member that returns after further failovers still finds the mark.
 *
 * <p>The mark is a leading zero in the epoch of {@code SERIES EPOCH COPY}. <b>That is a stored
 * format.</b> Earlier versions read the same epoch from it, but would not rank a stamp with a
 * fourth word.
 */
public final class Stamps {
  private Stamps() {}

  /** Returns the stamp with the mark. An empty stamp stays empty. */
  public static String forced(String stamp) {
    return stamp.replaceFirst(" ", " 0");
  }

  public static boolean isForced(String stamp) {
    return stamp.matches("\\S+ 0\\d+ \\S*");
  }
}
