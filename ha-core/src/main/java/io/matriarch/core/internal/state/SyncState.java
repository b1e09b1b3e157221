package io.matriarch.core.internal.state;

import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.Confirmations;
import io.matriarch.core.resource.ResourceReport;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * What a node remembers of those who confirm its commits.
 *
 * @param mark where the primary was when its present setting was first seen in force
 * @param acknowledged the highest offset that this primary saw confirmed as a commit has to be
 * @param required the highest position on its own timeline that enough standbys have reached; or 0
 * @param openedAt since when the resource is seen as a primary
 * @param promoted it was seen as a running replica just before
 * @param continuity what this process has witnessed of its copy and of the document
 * @param progress which replicas of this primary confirm nothing
 * @param leavingSince this replica is to stop, and is waited for until others know
 * @param told what the others were last given a hint to look at
 * @param forcedTimeline the timeline that this node ended by a manual failover that may have lost
 *     commits; 0: none
 * @param openWrite the last write of the document, until it is known to be applied; then 0. A new
 *     process begins with -1, for what an earlier one has sent
 * @param written the text of that write
 * @param ordering the order to the resource under way
 * @param orderedAt when the last one ended, well or not
 * @param orderAt not to be given again before this instant
 * @param seenEpoch the highest epoch that this process has heard of
 * @param remembering what the copy was last told to remember
 * @param rememberAt the same is not told again before this instant
 * @param fetched what came of fetching from each member in the present election
 */
@RecordBuilder
public record SyncState(
    Optional<Mark> mark,
    long acknowledged,
    long required,
    Optional<MonoTime> openedAt,
    boolean promoted,
    Continuity continuity,
    StandbyProgress progress,
    Optional<MonoTime> leavingSince,
    String told,
    long forcedTimeline,
    long openWrite,
    Optional<String> written,
    Optional<InFlight> ordering,
    MonoTime orderedAt,
    MonoTime orderAt,
    long seenEpoch,
    Epochs remembering,
    MonoTime rememberAt,
    Map<NodeName, Fetched> fetched)
    implements SyncStateBuilder.With {
  private static final Duration AGAIN = Duration.ofSeconds(1);

  /** What was acknowledged under any earlier setting lies before this offset. */
  public record Mark(SyncStandbys setting, long offset) {
    /** The offset between an order and the next look, which no replica reaches. */
    private static final long UNKNOWN = Long.MAX_VALUE;

    private Mark spent() {
      return new Mark(setting, UNKNOWN);
    }
  }

  public static SyncState initial() {
    return SyncStateBuilder.builder()
        .continuity(Continuity.NONE)
        .progress(StandbyProgress.NONE)
        .told("")
        .openWrite(-1)
        .orderedAt(MonoTime.MIN)
        .orderAt(MonoTime.MIN)
        .remembering(Epochs.NONE)
        .rememberAt(MonoTime.MIN)
        .fetched(Map.of())
        .build();
  }

  /** Takes a look at the resource in. */
  public SyncState seen(ResourceReport report, MonoTime now) {
    boolean alive = report.running().alive();
    if (!alive || report.role() != Role.PRIMARY) {
      return openedAt.isEmpty() && promoted == alive
          ? this
          : with()
              .mark(Optional.empty())
              .acknowledged(0)
              .required(0)
              .progress(StandbyProgress.NONE)
              .openedAt(Optional.empty())
              .promoted(alive)
              .build();
    }
    Optional<SyncStandbys> setting = report.confirmations().flatMap(Confirmations::standbys);
    Optional<Mark> next =
        setting.flatMap(
            inForce ->
                mark.filter(old -> old.setting().equals(inForce) && old.offset() != Mark.UNKNOWN)
                    .or(() -> report.position().map(at -> new Mark(inForce, at.offset()))));
    long confirmed =
        setting
            .map(inForce -> byEnough(inForce, report.confirmations().get().confirmed()))
            .orElse(0L);
    // Up to the mark, a standby may still be on the timeline before the promotion.
    long reached =
        next.flatMap(
                at ->
                    Optional.of(byEnough(at.setting(), report.confirmations().get().reached()))
                        .filter(offset -> offset > at.offset()))
            .orElse(0L);
    if (required > 0 && mark.isPresent() && next.isPresent()) {
      // Commits since the last look may have been confirmed under the setting of that time.
      long before = byEnough(mark.get().setting(), report.confirmations().get().reached());
      reached = Math.max(reached, Math.min(before, next.get().offset()));
    }
    if (report.confirmations().isEmpty()) {
      next = mark.map(Mark::spent);
    }
    return next.equals(mark)
            && confirmed <= acknowledged
            && reached <= required
            && openedAt.isPresent()
        ? this
        : with()
            .mark(next)
            .acknowledged(Math.max(acknowledged, confirmed))
            .required(Math.max(required, reached))
            .openedAt(openedAt.or(() -> Optional.of(now)))
            .build();
  }

  /** The offset that as many standbys have as the setting asks for; 0 if they are too few. */
  private static long byEnough(SyncStandbys setting, Map<String, Long> offsets) {
    return setting.count() == 0
        ? 0
        : setting.names().stream()
            .map(name -> offsets.getOrDefault(name, 0L))
            .sorted(Comparator.reverseOrder())
            .skip(setting.count() - 1L)
            .findFirst()
            .orElse(0L);
  }

  /** A document or a member has told of this epoch. A newer one begins another election. */
  public SyncState heardOf(long epoch) {
    return epoch > seenEpoch ? with().seenEpoch(epoch).fetched(Map.of()).build() : this;
  }

  public SyncState fetched(NodeName source, Fetched result) {
    Map<NodeName, Fetched> all = new TreeMap<>(fetched);
    all.put(source, result);
    return withFetched(Collections.unmodifiableMap(all));
  }

  /** Whether this replica is to stop and still waited for. */
  public SyncState leaving(boolean now, MonoTime at) {
    if (now == leavingSince.isPresent()) {
      return this;
    }
    return with().leavingSince(now ? Optional.of(at) : Optional.empty()).build();
  }

  /** An order ended; whom the resource waits for its next report says. */
  public SyncState ordered(boolean done, MonoTime now) {
    return with()
        .mark(mark.map(Mark::spent))
        .ordering(Optional.empty())
        .orderedAt(now)
        .orderAt(done ? now : now.plus(AGAIN))
        .build();
  }

  /** The streaming replicas that have reached the mark, and all that was seen acknowledged. */
  public SortedSet<String> complete(Confirmations seen) {
    return SyncStandbys.names(
        seen.confirmed().keySet().stream()
            .filter(name -> reachedMark(name, seen) && seen.confirmed().get(name) >= acknowledged)
            .toList());
  }

  /** The streaming replicas that lack something that was seen acknowledged. */
  public SortedSet<String> behind(Confirmations seen) {
    return SyncStandbys.names(
        seen.confirmed().keySet().stream()
            .filter(name -> seen.confirmed().get(name) < acknowledged)
            .toList());
  }

  /** This replica has everything that was acknowledged before the present setting took effect. */
  public boolean reachedMark(String name, Confirmations seen) {
    return mark.filter(at -> seen.confirmed().getOrDefault(name, -1L) >= at.offset()).isPresent();
  }
}
