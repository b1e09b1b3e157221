package io.matriarch.core.config;

import io.matriarch.core.internal.shared.config.MajorityKeys;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The settings for synchronous replication, which determine the replicas that must confirm a
 * commit. Pass an instance to a node's builder to configure a new cluster, or to {@code
 * ClusterClient} to change a running cluster. Instances are immutable.
 *
 * <pre>{@code
 * SynchronousReplication.quorum(1).withStrict(true).withCrossSite(CrossSite.PREFER_REMOTE)
 * }</pre>
 *
 * @param mode whether commits wait for standbys, and how those standbys are chosen
 * @param strict whether commits keep waiting while no standby is available
 * @param standbys the number of standbys that must confirm each commit, if that many are available
 * @param maximumLag the lag in bytes above which a synchronous standby is replaced; 0 for no limit
 * @param crossSite the sites from which the standbys are chosen
 */
public record SynchronousReplication(
    Mode mode, boolean strict, int standbys, long maximumLag, CrossSite crossSite) {
  /**
   * Asynchronous replication, which applies unless the dynamic configuration enables {@code
   * synchronous_mode}.
   */
  public static final SynchronousReplication OFF =
      new SynchronousReplication(Mode.OFF, false, 1, 0);

  /**
   * Creates settings that choose standbys regardless of their site.
   *
   * @param mode whether commits wait for standbys, and how those standbys are chosen
   * @param strict whether commits keep waiting while no standby is available
   * @param standbys the number of standbys that must confirm each commit
   * @param maximumLag the lag in bytes above which a synchronous standby is replaced; 0 for no
   *     limit
   */
  public SynchronousReplication(Mode mode, boolean strict, int standbys, long maximumLag) {
    this(mode, strict, standbys, maximumLag, CrossSite.ANY);
  }

  /**
   * {@return settings with which each commit waits for specific standbys that the leader has
   * chosen} The settings are not strict, and ignore sites.
   *
   * @param standbys the number of standbys that must confirm each commit
   * @throws IllegalArgumentException if {@code standbys} is less than 1
   */
  public static SynchronousReplication on(int standbys) {
    return new SynchronousReplication(Mode.ON, false, standbys, 0).checked();
  }

  /**
   * {@return settings with which each commit waits for whichever standbys confirm it first} The
   * settings are not strict, and ignore sites.
   *
   * @param standbys the number of standbys that must confirm each commit
   * @throws IllegalArgumentException if {@code standbys} is less than 1
   */
  public static SynchronousReplication quorum(int standbys) {
    return new SynchronousReplication(Mode.QUORUM, false, standbys, 0).checked();
  }

  /**
   * {@return a copy of these settings with strict mode enabled or disabled}
   *
   * @param value true to make commits wait while no standby is available; false to let the primary
   *     acknowledge them without a standby in that case
   * @throws IllegalArgumentException if {@code value} is true and the mode is {@link Mode#OFF}
   */
  public SynchronousReplication withStrict(boolean value) {
    return new SynchronousReplication(mode, value, standbys, maximumLag, crossSite).checked();
  }

  /**
   * {@return a copy of these settings with a different rule for the sites of the standbys}
   *
   * @param value the rule, which applies to the sites that are set in the members' builders or
   *     configuration files
   * @throws IllegalArgumentException if the mode is {@link Mode#OFF} and {@code value} is not
   *     {@link CrossSite#ANY}
   */
  public SynchronousReplication withCrossSite(CrossSite value) {
    return new SynchronousReplication(mode, strict, standbys, maximumLag, value).checked();
  }

  /**
   * {@return a copy of these settings with a different {@code maximum_lag_on_syncnode}}
   *
   * @param bytes the lag above which a synchronous standby is replaced; 0 for no limit
   * @throws IllegalArgumentException if {@code bytes} is negative, or is positive while the mode is
   *     {@link Mode#OFF}
   */
  public SynchronousReplication withMaximumLag(long bytes) {
    return new SynchronousReplication(mode, strict, standbys, bytes, crossSite).checked();
  }

  /**
   * {@return these settings as a patch for {@link ConfigChange#patch}} The patch contains all
   * related keys of the dynamic configuration. Except for {@code synchronous_mode}, a key that has
   * its default value is mapped to null, which removes any value that was stored earlier. These
   * settings are an explicit choice, so the patch also disables the {@link Majority majority rule}.
   *
   * @throws IllegalArgumentException if these settings are invalid
   */
  public Map<String, Object> asPatch() {
    checked();
    Map<String, Object> patch = new LinkedHashMap<>();
    patch.put("synchronous_mode", mode == Mode.QUORUM ? "quorum" : (Object) (mode == Mode.ON));
    patch.put("synchronous_mode_strict", strict ? true : null);
    patch.put("synchronous_node_count", standbys == 1 ? null : standbys);
    patch.put("maximum_lag_on_syncnode", maximumLag == 0 ? null : maximumLag);
    patch.put("synchronous_cross_site", crossSite == CrossSite.ANY ? null : crossSite.text());
    patch.put(MajorityKeys.ENABLED, null);
    patch.put(MajorityKeys.STATE, null);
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
    /** Commits do not wait for any replica. */
    OFF,
    /**
     * Each commit waits for specific standbys that the leader has chosen, as with PostgreSQL's
     * {@code FIRST}.
     */
    ON,
    /**
     * Each commit waits for the required number of standbys, whichever confirm it first, as with
     * PostgreSQL's {@code ANY}.
     */
    QUORUM
  }

  /**
   * The values of {@code synchronous_cross_site}, which determines the sites from which the leader
   * chooses synchronous standbys. A replica without a site is neither local nor remote. If the
   * primary has no site, every value behaves like {@link #ANY}.
   */
  public enum CrossSite {
    /** Chooses replicas regardless of their site. */
    ANY,
    /**
     * Prefers replicas outside the primary's site, and uses other replicas only if there are too
     * few of those.
     */
    PREFER_REMOTE,
    /** Chooses only replicas outside the primary's site. */
    REMOTE_ONLY,
    /**
     * Prefers replicas in the primary's site, and uses other replicas only if there are too few of
     * those.
     */
    PREFER_LOCAL,
    /** Chooses only replicas in the primary's site. */
    LOCAL_ONLY,
    /** Chooses one replica from each site in turn, with the primary's site last. */
    BALANCED;

    /**
     * {@return whether this rule prefers the replica's site when choosing standbys}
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
     * {@return whether this rule allows a replica in the given site to be a synchronous standby}
     *
     * @param primary the primary's site
     * @param replica the replica's site
     */
    public boolean admits(Optional<String> primary, Optional<String> replica) {
      return (this != LOCAL_ONLY && this != REMOTE_ONLY) || prefers(primary, replica);
    }

    /** {@return this value as it is written in the configuration, such as {@code prefer_remote}} */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
