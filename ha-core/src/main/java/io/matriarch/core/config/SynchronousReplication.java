package io.matriarch.core.config;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * When a commit waits for replicas. Immutable. A node's builder takes it for a new cluster, and a
 * {@code ClusterClient} changes it in a running one.
 *
 * <pre>{@code
 * SynchronousReplication.quorum(1).withStrict(true).withCrossSite(CrossSite.PREFER_REMOTE)
 * }</pre>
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

  /**
   * {@return replication in which a commit waits for standbys that the leader has chosen} It is not
   * strict, and ignores sites.
   *
   * @param standbys for how many
   * @throws IllegalArgumentException they are fewer than one
   */
  public static SynchronousReplication on(int standbys) {
    return new SynchronousReplication(Mode.ON, false, standbys, 0).checked();
  }

  /**
   * {@return replication in which a commit waits for whichever standbys are fastest} It is not
   * strict, and ignores sites.
   *
   * @param standbys for how many
   * @throws IllegalArgumentException they are fewer than one
   */
  public static SynchronousReplication quorum(int standbys) {
    return new SynchronousReplication(Mode.QUORUM, false, standbys, 0).checked();
  }

  /**
   * {@return the same with another strictness}
   *
   * @param value true: commits wait while no standby is left; false: the primary then acknowledges
   *     them alone
   * @throws IllegalArgumentException the mode is off, and cannot be strict
   */
  public SynchronousReplication withStrict(boolean value) {
    return new SynchronousReplication(mode, value, standbys, maximumLag, crossSite).checked();
  }

  /**
   * {@return the same with standbys from other sites, or from the primary's}
   *
   * @param value compares the sites that the members' builders or files name
   * @throws IllegalArgumentException the mode is off, and has no standbys
   */
  public SynchronousReplication withCrossSite(CrossSite value) {
    return new SynchronousReplication(mode, strict, standbys, maximumLag, value).checked();
  }

  /**
   * {@return the same with another {@code maximum_lag_on_syncnode}}
   *
   * @param bytes a standby that is further behind is replaced; 0: none is
   * @throws IllegalArgumentException they are negative, or the mode is off
   */
  public SynchronousReplication withMaximumLag(long bytes) {
    return new SynchronousReplication(mode, strict, standbys, bytes, crossSite).checked();
  }

  /**
   * {@return all five keys of the dynamic configuration, for {@link ConfigChange#patch}} A key at
   * its default is null, so that nothing of an earlier value stays.
   *
   * @throws IllegalArgumentException the configuration could not hold this value
   */
  public Map<String, Object> asPatch() {
    checked();
    Map<String, Object> patch = new LinkedHashMap<>();
    patch.put("synchronous_mode", mode == Mode.QUORUM ? "quorum" : (Object) (mode == Mode.ON));
    patch.put("synchronous_mode_strict", strict ? true : null);
    patch.put("synchronous_node_count", standbys == 1 ? null : standbys);
    patch.put("maximum_lag_on_syncnode", maximumLag == 0 ? null : maximumLag);
    patch.put("synchronous_cross_site", crossSite == CrossSite.ANY ? null : crossSite.text());
    return Collections.unmodifiableMap(patch);
  }

  /** Not in the constructor, which has always taken any value. */
  private SynchronousReplication checked() {
    Objects.requireNonNull(mode, "mode");
    Objects.requireNonNull(crossSite, "crossSite");
    if (standbys < 1) {
      throw wrong("standbys: " + standbys + " is too few; give 1 or more, or use OFF");
    }
    if (maximumLag < 0) {
      throw wrong("maximumLag: " + maximumLag + " is negative; give bytes, or 0 for no limit");
    }
    if (mode == Mode.OFF && !equals(OFF)) {
      throw wrong("mode: OFF takes no other setting; begin with on(1) or quorum(1)");
    }
    return this;
  }

  private static IllegalArgumentException wrong(String line) {
    return new IllegalArgumentException("SynchronousReplication." + line);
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
