package io.matriarch.core.internal.state;

import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.MemberRecord;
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
 * What a node remembers about synchronous replication.
 *
 * @param mark the primary's WAL offset when its current standby setting was first seen to be active
 * @param acknowledged the highest offset that this primary has seen confirmed by as many standbys
 *     as a commit requires
 * @param required the highest offset on this primary's own timeline that enough standbys have
 *     reached; or 0
 * @param openedAt since when the resource has been seen as a primary
 * @param promoted whether the resource was seen as a running replica just before that
 * @param continuity what this process has observed without interruption about its data and the
 *     {@code sync} document
 * @param progress which replicas of this primary confirm nothing
 * @param unattended the replicas of this primary whose agents have left the store
 * @param leavingSince since when this replica has been waiting to be removed from the synchronous
 *     set
 * @param told the role and state that this node last notified the other members of
 * @param forcedTimeline the timeline that this node ended by a manual failover that may have lost
 *     commits; or 0
 * @param openWrite the id of the last write of the {@code sync} document, or 0 once that write is
 *     known to be applied. A new process starts with -1, because a write of the previous process
 *     may still be pending
 * @param written the text of that write
 * @param ordering the call in progress that changes the resource's synchronous standbys
 * @param orderedAt when the last such call ended, successfully or not
 * @param orderAt the earliest time for the next such call
 * @param seenEpoch the highest epoch that this process has heard of
 * @param remembering the epochs that the resource was last told to store with its data
 * @param rememberAt the earliest time at which it is told the same epochs again
 * @param fetched the result of fetching WAL from each member in the current election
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
    Map<NodeName, Unattended> unattended,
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

  /**
   * The primary's WAL offset when a standby setting took effect. Every commit that was acknowledged
   * under an earlier setting lies before this offset.
   */
  public record Mark(SyncStandbys setting, long offset) {
    /**
     * The placeholder between a change of the setting and the next observation. No replica can
     * reach this offset.
     */
    private static final long UNKNOWN = Long.MAX_VALUE;

    private Mark spent() {
      return new Mark(setting, UNKNOWN);
    }
  }

  /**
   * A replica without a record in the store.
   *
   * @param last the record that it had
   * @param since when that record was first missed
   */
  public record Unattended(MemberRecord last, MonoTime since) {}

  public static SyncState initial() {
    return SyncStateBuilder.builder()
        .continuity(Continuity.NONE)
        .progress(StandbyProgress.NONE)
        .unattended(Map.of())
        .told("")
        .openWrite(-1)
        .orderedAt(MonoTime.MIN)
        .orderAt(MonoTime.MIN)
        .remembering(Epochs.NONE)
        .rememberAt(MonoTime.MIN)
        .fetched(Map.of())
        .build();
  }

  /** Returns the state after an observation of the resource. */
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
              .unattended(Map.of())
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
    // Count only offsets beyond the mark. Up to the mark, a standby may still be on the timeline
    // from before the promotion.
    long reached =
        next.flatMap(
                at ->
                    Optional.of(byEnough(at.setting(), report.confirmations().get().reached()))
                        .filter(offset -> offset > at.offset()))
            .orElse(0L);
    if (required > 0 && mark.isPresent() && next.isPresent()) {
      // Also apply the previous setting, because commits since the last observation may have been
      // confirmed under it.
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

  /** Returns the state after a read of the store, which may lack the records of some replicas. */
  public SyncState read(ClusterView before, ClusterView view, MonoTime now) {
    Map<NodeName, Unattended> next = new TreeMap<>(unattended);
    before.members().forEach((name, last) -> next.put(name, new Unattended(last, now)));
    next.keySet()
        .removeIf(name -> view.members().containsKey(name) || !progress.isTracked(name.value()));
    return next.equals(unattended) ? this : withUnattended(Collections.unmodifiableMap(next));
  }

  /**
   * Returns the highest offset that as many standbys have reached as the setting requires, or 0 if
   * there are too few standbys.
   */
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

  /**
   * Records an epoch seen in the {@code sync} document or reported by a member. A newer epoch means
   * a new election, so the results of earlier WAL fetches are discarded.
   */
  public SyncState heardOf(long epoch) {
    return epoch > seenEpoch ? with().seenEpoch(epoch).fetched(Map.of()).build() : this;
  }

  public SyncState fetched(NodeName source, Fetched result) {
    Map<NodeName, Fetched> all = new TreeMap<>(fetched);
    all.put(source, result);
    return withFetched(Collections.unmodifiableMap(all));
  }

  /**
   * Records whether this replica is waiting to be removed from the synchronous set, because it is
   * about to stop or to discard its data.
   */
  public SyncState leaving(boolean now, MonoTime at) {
    if (now == leavingSince.isPresent()) {
      return this;
    }
    return with().leavingSince(now ? Optional.of(at) : Optional.empty()).build();
  }

  /**
   * Records that a call to change the synchronous standbys has ended. The mark becomes unknown,
   * because only the resource's next report shows which setting is active.
   */
  public SyncState ordered(boolean done, MonoTime now) {
    return with()
        .mark(mark.map(Mark::spent))
        .ordering(Optional.empty())
        .orderedAt(now)
        .orderAt(done ? now : now.plus(AGAIN))
        .build();
  }

  /**
   * Returns the streaming replicas that have every acknowledged commit: they have reached both the
   * mark and the highest acknowledged offset.
   */
  public SortedSet<String> complete(Confirmations seen) {
    return SyncStandbys.names(
        seen.confirmed().keySet().stream()
            .filter(name -> reachedMark(name, seen) && seen.confirmed().get(name) >= acknowledged)
            .toList());
  }

  /** Returns the streaming replicas that are known to lack an acknowledged commit. */
  public SortedSet<String> behind(Confirmations seen) {
    return SyncStandbys.names(
        seen.confirmed().keySet().stream()
            .filter(name -> seen.confirmed().get(name) < acknowledged)
            .toList());
  }

  /**
   * Whether this replica has every commit that was acknowledged before the current standby setting
   * took effect.
   */
  public boolean reachedMark(String name, Confirmations seen) {
    return mark.filter(at -> seen.confirmed().getOrDefault(name, -1L) >= at.offset()).isPresent();
  }
}
