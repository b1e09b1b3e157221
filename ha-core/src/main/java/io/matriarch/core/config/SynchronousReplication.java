package io.matriarch.core.config;

import java.util.Locale;
import java.util.Optional;

/**
 * When a commit waits for replicas.
 *
 * @param mode whether it does, and for which
 * @param strict it waits as well while there is no replica that could answer
 * @param standbys for how many it waits, if there are so many
 * @param maximumLag how far, in bytes, a replica may be behind to be waited for; 0: any distance
 * @param crossSite in which sites the replicas are that it waits for
 */
public record SynchronousReplication(
    Mode mode, boolean strict, int standbys, long maximumLag, CrossSite crossSite) {
  /** What holds unless the dynamic configuration says something else. */
  public static final SynchronousReplication OFF =
      new SynchronousReplication(Mode.OFF, false, 1, 0);

  /**
   * Replication that pays no heed to sites.
   *
   * @param mode as in the record
   * @param strict as in the record
   * @param standbys as in the record
   * @param maximumLag as in the record
   */
  public SynchronousReplication(Mode mode, boolean strict, int standbys, long maximumLag) {
    this(mode, strict, standbys, maximumLag, CrossSite.ANY);
  }

  /** The values of {@code synchronous_mode}. */
  public enum Mode {
    /** A commit waits for nobody. */
    OFF,
    /** It waits for replicas that are named in order. */
    ON,
    /** It waits for any that are enough. */
    QUORUM
  }

  /**
   * The values of {@code synchronous_cross_site}. A replica without a site is neither local nor
   * remote. A primary without one chooses as with {@link #ANY}.
   */
  public enum CrossSite {
    /** Sites do not matter. */
    ANY,
    /** Replicas in other sites than the primary's; the rest only where those are too few. */
    PREFER_REMOTE,
    /** Only replicas in other sites. */
    REMOTE_ONLY,
    /** Replicas in the primary's site; the rest only where those are too few. */
    PREFER_LOCAL,
    /** Only replicas in the primary's site. */
    LOCAL_ONLY,
    /** One replica of each site in turn, the primary's site last. */
    BALANCED;

    /**
     * {@return whether the replica is in a site that standbys are taken from first}
     *
     * @param primary the primary's site
     * @param replica the replica's site
     */
    public boolean prefers(Optional<String> primary, Optional<String> replica) {
      return primary.isEmpty()
          || switch (this) {
            case ANY -> true;
            case PREFER_LOCAL, LOCAL_ONLY -> replica.equals(primary);
            case PREFER_REMOTE, REMOTE_ONLY, BALANCED ->
                replica.isPresent() && !replica.equals(primary);
          };
    }

    /**
     * {@return whether the replica's site lets it be a standby at all}
     *
     * @param primary the primary's site
     * @param replica the replica's site
     */
    public boolean admits(Optional<String> primary, Optional<String> replica) {
      return (this != LOCAL_ONLY && this != REMOTE_ONLY) || prefers(primary, replica);
    }

    /** {@return the value as the configuration spells it} */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
