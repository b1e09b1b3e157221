package io.matriarch.core.internal.shared.config;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether strict mode would block commits, and words the warning. Every command that leaves
 * fewer replicas uses this class, so that all of them agree and name the same remedy.
 */
public final class BlockedCommits {
  private static final String WAY_OUT =
      "To go on with one copy, run matriarchctl edit-config -s synchronous_mode_strict=false";

  private BlockedCommits() {}

  /**
   * Returns how many of these replicas could confirm commits. A cascading replica counts if its
   * source is not among them, because it then streams from the primary.
   *
   * @param site the primary's site
   */
  public static long confirmers(
      ClusterConfig config, Optional<String> site, Collection<MemberRecord> replicas) {
    List<NodeName> names = replicas.stream().map(MemberRecord::name).toList();
    return replicas.stream()
        .filter(member -> !member.tags().nosync() && !member.tags().nostream())
        .filter(member -> member.tags().replicatefrom().filter(names::contains).isEmpty())
        .filter(member -> config.synchronous().crossSite().admits(site, member.site()))
        .count();
  }

  /**
   * Returns a warning without a final period, or empty if this many replicas are enough.
   *
   * @param when how long commits wait, such as "until node2 is back"
   */
  public static Optional<String> warning(ClusterConfig config, long confirmers, String when) {
    int needed = config.standbyCluster().isPresent() ? 0 : config.fewestConfirmations();
    if (Math.max(0, confirmers) >= needed) {
      return Optional.empty();
    }
    return Optional.of(
        "Commits would wait %s, because %s must confirm them. %s"
            .formatted(when, needed == 1 ? "a replica" : needed + " replicas", WAY_OUT));
  }
}
