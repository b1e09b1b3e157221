package io.matriarch.postgres.internal.instance;

import io.matriarch.core.internal.shared.rewind.RewindCheck;
import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.settings.LastGoodValues;
import io.matriarch.core.settings.Problem;
import io.matriarch.postgres.internal.os.ProgramFolders;
import io.matriarch.postgres.internal.parameters.ConfigurationFiles;
import io.matriarch.postgres.internal.parameters.EffectiveSettings;
import io.matriarch.postgres.internal.parameters.LocalConfig;
import io.matriarch.postgres.internal.parameters.OldArchive;
import io.matriarch.postgres.internal.parameters.SourceArchive;
import io.matriarch.postgres.internal.version.MajorVersions;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What is known about an instance beside its files and processes. Thread safe. */
public final class InstanceState {
  private static final Logger LOG = LoggerFactory.getLogger(InstanceState.class);

  private final LocalConfig local;
  private final OldArchive oldArchive;
  private volatile EffectiveSettings settings;
  private String stored;
  private volatile List<String> ignored = List.of();
  private volatile boolean filling;
  private volatile boolean diverged;
  private volatile boolean lostCommits;
  private volatile boolean seenAsPrimary;
  private volatile boolean promoting;
  private volatile Optional<Lsn> singleUserLsn = Optional.empty();
  private volatile Optional<RewindRefusal> rewindRefusal = Optional.empty();
  private volatile Optional<RewindCheck> lastRewind = Optional.empty();
  private final Map<String, String> findings = new ConcurrentHashMap<>();
  private volatile OptionalLong ranOutWith = OptionalLong.empty();

  /** Begins with the cluster's configuration as it was last seen, if the data directory has it. */
  InstanceState(LocalConfig local) {
    this.local = local;
    stored = lastSeen(local);
    oldArchive = new OldArchive(local.get().dataDir());
    settings = EffectiveSettings.merge(local.get(), stored, major(), oldArchive::withholds);
  }

  /** Local and cluster's configuration together, as far as it is known. */
  public EffectiveSettings settings() {
    return settings;
  }

  /** True while the data directory is being filled for the first time. */
  public boolean isFilling() {
    return filling;
  }

  /** Takes over a cluster's configuration, and whatever the node's own says now. */
  public synchronized EffectiveSettings configure(String newest) {
    LastGoodValues<Problem> good = withLastGoodValues(newest);
    List<String> lines = new ArrayList<>(good.problems().stream().map(Problem::toString).toList());
    EffectiveSettings configured = EffectiveSettings.merge(local.get(), good.document());
    lines.addAll(oldArchive.complaints(configured));
    lines.addAll(new SourceArchive(local.get().dataDir()).complaints(configured));
    lines.stream()
        .filter(line -> !ignored.contains(line))
        .forEach(line -> LOG.warn("ignored: {}", line));
    stored = newest;
    ignored = List.copyOf(lines);
    settings =
        EffectiveSettings.merge(local.get(), good.document(), major(), oldArchive::withholds);
    return settings;
  }

  /** Takes over the node's own configuration as it is now. */
  public synchronized void reconfigure() {
    configure(stored);
  }

  /** The values of the cluster's configuration that cannot be used, one line each. */
  public List<String> ignored() {
    return ignored;
  }

  /** A new member remembers no last good values, but its clone has those of its source. */
  public LastGoodValues<Problem> withLastGoodValues(String clusterConfig) {
    Function<String, List<Problem>> problems =
        text -> EffectiveSettings.merge(local.get(), text).unusable();
    List<String> earlier =
        problems.apply(clusterConfig).isEmpty()
            ? List.of()
            : List.of(settings.clusterConfig(), lastSeen(local));
    return LastGoodValues.of(clusterConfig, earlier, problems, Problem::path);
  }

  /** True if the data were found to have what the leader has not. */
  public boolean hasDiverged() {
    return diverged;
  }

  public void diverged(boolean now) {
    diverged = now;
    lostCommits &= now;
  }

  /**
   * Whether the data may have acknowledged commits that a manual failover has lost. Such data is
   * never rewound or overwritten, and only an operator deletes it.
   */
  public boolean holdsLostCommits() {
    return lostCommits;
  }

  public void holdsLostCommits(boolean now) {
    lostCommits = now;
  }

  /**
   * Records whether the server runs as a primary. A server that becomes one, even by a manual
   * promotion, has left its former leader, so the comparison with that leader no longer applies.
   */
  public void seenAsPrimary(boolean now) {
    if (now && !seenAsPrimary) {
      diverged(false);
    }
    seenAsPrimary = now;
  }

  /** Why the data are not rewound although that is allowed. */
  record RewindRefusal(String reason, MonoTime until) {}

  public void rewindRefused(String reason, MonoTime until) {
    rewindRefusal = Optional.of(new RewindRefusal(reason, until));
  }

  /** Another source, or other data: what was said of a rewind does not count any more. */
  public void rewindUndecided() {
    rewindRefusal = Optional.empty();
  }

  /** True if a rewind was found not to be possible a moment ago. */
  public boolean rewindRefused(MonoTime now) {
    return rewindRefusal.filter(refusal -> now.isBefore(refusal.until())).isPresent();
  }

  /** What was known before the last successful run of {@code pg_rewind} on these data. */
  public Optional<RewindCheck> lastRewind() {
    return lastRewind;
  }

  public void lastRewind(Optional<RewindCheck> check) {
    lastRewind = check;
  }

  Optional<String> rewindRefusal() {
    return rewindRefusal.map(RewindRefusal::reason);
  }

  /** True if this is not what was found the last time. */
  public boolean isNews(String check, String finding) {
    return !finding.equals(findings.put(check, finding));
  }

  /** How much room there was when the last copy began, if it did not suffice. */
  public OptionalLong ranOutWith() {
    return ranOutWith;
  }

  public void ranOutWith(OptionalLong bytes) {
    ranOutWith = bytes;
  }

  /** True while a promotion waits for the end of replay. */
  public boolean isPromoting() {
    return promoting;
  }

  public void promoting(boolean now) {
    promoting = now;
  }

  /** How far the last recovery in single-user mode has said that it is. */
  public Optional<Lsn> singleUserLsn() {
    return singleUserLsn;
  }

  public void singleUserLsn(Lsn lsn) {
    singleUserLsn = Optional.of(lsn);
  }

  public void filling(boolean now) {
    filling = now;
  }

  /** The major version of the data. Each task that creates or starts a server configures again. */
  private int major() {
    return ProgramFolders.versionOf(local.get().dataDir()).orElse(MajorVersions.OLDEST);
  }

  private static String lastSeen(LocalConfig local) {
    try {
      return Files.readString(local.get().dataDir().resolve(ConfigurationFiles.CLUSTER_CONFIG));
    } catch (IOException noneYet) {
      return "{}";
    }
  }
}
