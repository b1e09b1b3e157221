package io.matriarch.core.internal.state;

import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.Confirmations;
import java.time.Duration;
import java.util.Collections;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Detects replicas that make no progress. For the primary, a stalled disk has the same effect as a
 * lost machine, so only the confirmations count, not whether the replica's agent answers.
 *
 * @param standbys the replicas that were connected at the last observation, and those that commits
 *     were waiting for, by their names in lower case
 * @param suspectUntil for each replica that was silent, until when it is the last choice for a
 *     synchronous standby
 * @param catchUp how fast each streaming replica catches up
 */
public record StandbyProgress(
    SortedMap<String, Standby> standbys,
    SortedMap<String, MonoTime> suspectUntil,
    SortedMap<String, CatchUp> catchUp) {

  public static final StandbyProgress NONE =
      new StandbyProgress(
          Collections.emptySortedMap(), Collections.emptySortedMap(), Collections.emptySortedMap());

  /**
   * A replica that confirms nothing for this long counts as silent. TCP retransmits after 0.2, 0.6
   * and 1.4 s, so one second of packet loss does not reach this limit.
   */
  private static final Duration SILENT_AFTER = Duration.ofMillis(1600);

  /**
   * If all replicas make no progress for this long, the cause is assumed to be the primary or its
   * network.
   */
  private static final Duration COMMON_STALL = Duration.ofSeconds(1);

  /**
   * A replica that confirms nothing for this long counts as lost. The last standby is kept for this
   * time, longer than one that can be replaced, because without a standby there is no failover. The
   * value outlasts a freeze of 3 s, after which TCP retransmits at about 3.3 s.
   */
  private static final Duration LOST_AFTER = Duration.ofSeconds(4);

  /**
   * At most this much of the time between two observations counts against a replica, because the
   * primary itself may have been frozen.
   */
  private static final Duration LONGEST_GAP = Duration.ofSeconds(1);

  /**
   * How long a replica that was silent remains the last choice. Without this delay, a replica with
   * a high priority and a bad disk would be chosen and dropped over and over.
   */
  private static final Duration SUSPECT_FOR = Duration.ofSeconds(60);

  private static final Duration LOOK_AGAIN = Duration.ofMillis(400);

  /** Whether a replica confirms the WAL that the primary sends to it. */
  public enum Pace {
    /** The replica has confirmed all WAL, or has advanced since the previous observation. */
    CONFIRMS,
    /** Two observations in a row have found the replica behind the primary, at the same LSN. */
    STUCK,
    /**
     * The replica has been stuck for too long, while another replica was confirming WAL, or for so
     * long that it counts as lost.
     */
    SILENT
  }

  /**
   * The progress of one replica.
   *
   * @param behindSince when the replica was first seen behind the primary at this LSN; empty if it
   *     has confirmed all WAL
   * @param stuckFor how long it has been seen behind at this LSN while the primary itself was
   *     healthy
   * @param seenAt when the last observation ended
   */
  public record Standby(
      Lsn confirmed,
      Optional<MonoTime> behindSince,
      Pace pace,
      Duration stuckFor,
      MonoTime seenAt) {
    private boolean isLost() {
      return stuckFor.compareTo(LOST_AFTER) >= 0;
    }

    private boolean behindFor(Duration time, MonoTime at) {
      return behindSince.filter(since -> at.hasReached(since.plus(time))).isPresent();
    }

    private Standby unmoved(MonoTime at, MonoTime now) {
      // A replica becomes silent at the third observation at the earliest, because the primary's
      // machine may have been frozen between the first two.
      boolean silent = pace != Pace.CONFIRMS && behindFor(SILENT_AFTER, at);
      Standby next =
          new Standby(
              confirmed,
              behindSince,
              Pace.STUCK,
              stuckFor.plus(LeaseTimes.shorter(now.since(seenAt), LONGEST_GAP)),
              now);
      return silent || next.isLost() ? next.with(behindSince, Pace.SILENT, next.stuckFor) : next;
    }

    private Standby with(Optional<MonoTime> since, Pace newPace, Duration stuck) {
      return new Standby(confirmed, since, newPace, stuck, seenAt);
    }
  }

  /**
   * Returns the state after an observation of the primary that began at {@code askedAt} and ended
   * {@code now}.
   */
  public StandbyProgress seen(Confirmations seen, Lsn primary, MonoTime askedAt, MonoTime now) {
    SortedMap<String, Standby> next = new TreeMap<>();
    SortedMap<String, Long> connected = new TreeMap<>(seen.catchingUp());
    connected.putAll(seen.confirmed());
    for (String name : seen.standbys().orElse(SyncStandbys.NONE).names()) {
      Lsn last = standby(name).map(Standby::confirmed).orElse(new Lsn(0));
      next.put(key(name), observed(name, last, /* behind= */ true, askedAt, now));
    }
    connected.forEach(
        (name, offset) -> {
          // A lost replica counts as behind even if no prompt confirmation is expected. With
          // remote_apply, none is expected once commits have stopped waiting for the replica.
          boolean behind = (seen.prompt() || isLost(name)) && offset < primary.bytes();
          next.put(key(name), observed(name, new Lsn(offset), behind, askedAt, now));
        });
    if (next.values().stream().allMatch(standby -> standby.behindFor(COMMON_STALL, askedAt))) {
      next.replaceAll(
          (name, standby) ->
              isSilent(name) || standby.isLost()
                  ? standby
                  : standby.with(Optional.of(now), Pace.STUCK, standby.stuckFor()));
    }
    SortedMap<String, MonoTime> suspects = new TreeMap<>(suspectUntil);
    suspects.values().removeIf(now::hasReached);
    next.forEach(
        (name, standby) -> {
          if (standby.pace() == Pace.SILENT && connected.containsKey(name)) {
            suspects.put(name, now.plus(SUSPECT_FOR));
          }
        });
    return new StandbyProgress(
        Collections.unmodifiableSortedMap(next),
        Collections.unmodifiableSortedMap(suspects),
        sampled(seen, primary.bytes(), now));
  }

  private Standby observed(
      String name, Lsn confirmed, boolean behind, MonoTime askedAt, MonoTime now) {
    return standby(name)
        .filter(old -> old.confirmed().equals(confirmed) && behind && old.behindSince().isPresent())
        .map(old -> old.unmoved(askedAt, now))
        .orElse(
            new Standby(
                confirmed,
                Optional.of(now).filter(_ -> behind),
                Pace.CONFIRMS,
                Duration.ZERO,
                now));
  }

  private SortedMap<String, CatchUp> sampled(Confirmations seen, long primary, MonoTime now) {
    SortedMap<String, CatchUp> next = new TreeMap<>();
    seen.confirmed()
        .forEach(
            (name, offset) -> {
              CatchUp before = catchUp.get(key(name));
              next.put(
                  key(name),
                  before == null
                      ? CatchUp.first(offset, primary, now)
                      : before.next(offset, primary, now));
            });
    return Collections.unmodifiableSortedMap(next);
  }

  /** Estimates how long commits would wait for this replica to catch up. */
  public CatchUp.Verdict backlog(String name) {
    return Optional.ofNullable(catchUp.get(key(name)))
        .map(CatchUp::verdict)
        .orElse(CatchUp.Verdict.UNKNOWN);
  }

  /**
   * Restarts the time after which stuck replicas count as lost. This is used when the primary has a
   * problem of its own, which may be why its replicas confirm nothing.
   */
  public StandbyProgress excused() {
    SortedMap<String, Standby> next = new TreeMap<>(standbys);
    next.replaceAll(
        (name, standby) ->
            standby.isLost()
                ? standby
                : standby.with(standby.behindSince(), standby.pace(), Duration.ZERO));
    return new StandbyProgress(Collections.unmodifiableSortedMap(next), suspectUntil, catchUp);
  }

  /** Whether this replica is connected, or commits wait for it. */
  public boolean isTracked(String name) {
    return standby(name).isPresent();
  }

  /** Whether this replica has confirmed nothing for so long that commits need not wait for it. */
  public boolean isLost(String name) {
    return standby(name).filter(Standby::isLost).isPresent();
  }

  public Pace pace(String name) {
    return standby(name).map(Standby::pace).orElse(Pace.CONFIRMS);
  }

  public boolean isSilent(String name) {
    return pace(name) == Pace.SILENT;
  }

  /**
   * Returns until when this replica is the last choice for a synchronous standby, or {@link
   * MonoTime#MIN} if it is not.
   */
  public MonoTime suspectUntil(String name) {
    return suspectUntil.getOrDefault(key(name), MonoTime.MIN);
  }

  /**
   * Returns when the primary should next be observed to check on this stuck replica. Returns {@link
   * MonoTime#MAX} if the replica is healthy or needs no more checks.
   */
  public MonoTime lookDue(String name, MonoTime lastLook) {
    return standby(name)
        .filter(
            standby ->
                standby.pace() == Pace.STUCK
                    || (standby.pace() == Pace.SILENT && !standby.isLost()))
        .map(
            standby ->
                standby
                    .behindSince()
                    .filter(any -> standby.pace() == Pace.STUCK)
                    .map(since -> since.plus(SILENT_AFTER))
                    .orElse(MonoTime.MAX))
        .map(silentAt -> MonoTime.earlier(silentAt, lastLook.plus(LOOK_AGAIN)))
        .orElse(MonoTime.MAX);
  }

  private Optional<Standby> standby(String name) {
    return Optional.ofNullable(standbys.get(key(name)));
  }

  private static String key(String name) {
    return name.toLowerCase(Locale.ROOT);
  }
}
