package io.matriarch.core.internal.state;

import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.resource.Confirmations;
import java.time.Duration;
import java.util.Collections;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Finds the replicas that stream and confirm nothing. A lost machine and a stalled disk look alike
 * from the primary, so only confirmations count, not whether the replica's agent answers.
 *
 * @param streaming the replicas of the last look, by their names in lower case
 * @param suspectUntil until when a replica that was silent is chosen only after the others
 * @param catchUp how fast each streaming replica works off its backlog
 */
public record StandbyProgress(
    SortedMap<String, Standby> streaming,
    SortedMap<String, MonoTime> suspectUntil,
    SortedMap<String, CatchUp> catchUp) {

  public static final StandbyProgress NONE =
      new StandbyProgress(
          Collections.emptySortedMap(), Collections.emptySortedMap(), Collections.emptySortedMap());

  /** TCP retransmits after 0.2, 0.6 and 1.4 s, so a loss of one second ends before this. */
  private static final Duration SILENT_AFTER = Duration.ofMillis(1600);

  /** When all replicas stand still for this long, the cause is the primary or its network. */
  private static final Duration COMMON_STALL = Duration.ofSeconds(1);

  /**
   * Without a standby there is no failover, so the last one gets longer than one that can be
   * replaced. After a freeze of 3 s, TCP retransmits at about 3.3 s.
   */
  private static final Duration LOST_AFTER = Duration.ofSeconds(4);

  /** A longer time between two looks is not counted: the primary itself may have been frozen. */
  private static final Duration LONGEST_GAP = Duration.ofSeconds(1);

  /** A replica with a high priority and a bad disk must not come back at once, again and again. */
  private static final Duration SUSPECT_FOR = Duration.ofSeconds(60);

  private static final Duration LOOK_AGAIN = Duration.ofMillis(400);

  /** How a replica answers the WAL that it is sent. */
  public enum Pace {
    /** It has everything, or has moved since the look before. */
    CONFIRMS,
    /** Two looks have found it behind, at the same LSN. */
    STUCK,
    /** It has been stuck for too long, while another replica confirmed or there was no other. */
    SILENT
  }

  /**
   * One replica.
   *
   * @param behindSince when a look first found it behind at this LSN; empty if it has everything
   * @param stuckFor how long it was seen behind at this LSN while the primary had no trouble
   * @param seenAt when the last look ended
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

    private Standby unmoved(MonoTime at, MonoTime now, boolean only) {
      // A third look is needed: the primary's machine may have been paused between the first two.
      boolean silent = pace != Pace.CONFIRMS && behindFor(SILENT_AFTER, at);
      Standby next =
          new Standby(
              confirmed,
              behindSince,
              Pace.STUCK,
              stuckFor.plus(LeaseTimes.shorter(now.since(seenAt), LONGEST_GAP)),
              now);
      return silent || (only && next.isLost())
          ? next.with(behindSince, Pace.SILENT, next.stuckFor)
          : next;
    }

    private Standby with(Optional<MonoTime> since, Pace newPace, Duration stuck) {
      return new Standby(confirmed, since, newPace, stuck, seenAt);
    }
  }

  /** Takes in a look at the primary that began at {@code askedAt} and ended {@code now}. */
  public StandbyProgress seen(Confirmations seen, Lsn primary, MonoTime askedAt, MonoTime now) {
    SortedMap<String, Standby> next = new TreeMap<>();
    seen.confirmed()
        .forEach(
            (name, offset) -> {
              Lsn confirmed = new Lsn(offset);
              // With remote_apply no replica is prompt once commits have ceased to wait for it.
              boolean behind = (seen.prompt() || isLost(name)) && offset < primary.bytes();
              next.put(
                  key(name),
                  standby(name)
                      .filter(old -> old.confirmed().equals(confirmed))
                      .filter(old -> behind && old.behindSince().isPresent())
                      .map(old -> old.unmoved(askedAt, now, seen.confirmed().size() == 1))
                      .orElse(
                          new Standby(
                              confirmed,
                              Optional.of(now).filter(any -> behind),
                              Pace.CONFIRMS,
                              Duration.ZERO,
                              now)));
            });
    int streams = next.size();
    if (next.values().stream().allMatch(standby -> standby.behindFor(COMMON_STALL, askedAt))) {
      next.replaceAll(
          (name, standby) ->
              isSilent(name) || (streams == 1 && standby.isLost())
                  ? standby
                  : standby.with(Optional.of(now), Pace.STUCK, standby.stuckFor()));
    }
    SortedMap<String, MonoTime> suspects = new TreeMap<>(suspectUntil);
    suspects.values().removeIf(now::hasReached);
    next.forEach(
        (name, standby) -> {
          if (standby.pace() == Pace.SILENT) {
            suspects.put(name, now.plus(SUSPECT_FOR));
          }
        });
    return new StandbyProgress(
        Collections.unmodifiableSortedMap(next),
        Collections.unmodifiableSortedMap(suspects),
        sampled(seen, primary.bytes(), now));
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

  /** How long commits would wait for this replica's backlog. */
  public CatchUp.Verdict backlog(String name) {
    return Optional.ofNullable(catchUp.get(key(name)))
        .map(CatchUp::verdict)
        .orElse(CatchUp.Verdict.UNKNOWN);
  }

  /**
   * The primary has trouble of its own, which may be why its replicas do not confirm. The time
   * until they count as lost begins again.
   */
  public StandbyProgress excused() {
    SortedMap<String, Standby> next = new TreeMap<>(streaming);
    next.replaceAll(
        (name, standby) ->
            standby.isLost()
                ? standby
                : standby.with(standby.behindSince(), standby.pace(), Duration.ZERO));
    return new StandbyProgress(Collections.unmodifiableSortedMap(next), suspectUntil, catchUp);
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

  /** Until when this replica is chosen only after the others; {@link MonoTime#MIN} if it is not. */
  public MonoTime suspectUntil(String name) {
    return suspectUntil.getOrDefault(key(name), MonoTime.MIN);
  }

  /** When the next look can tell more of a stuck replica; never for any other. */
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
    return Optional.ofNullable(streaming.get(key(name)));
  }

  private static String key(String name) {
    return name.toLowerCase(Locale.ROOT);
  }
}
