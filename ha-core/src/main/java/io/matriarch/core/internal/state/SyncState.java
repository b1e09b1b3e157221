package io.matriarch.core.internal.state;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.Confirmations;
import io.matriarch.core.resource.ResourceReport;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * What a node remembers of those who confirm its commits.
 *
 * @param marks where the primary was when it was first seen to wait for a replica, by that one's
 *     name: what was acknowledged without it lies before
 * @param openedAt since when the resource is seen as a primary
 * @param leavingSince this replica is to stop, and is waited for until others know
 * @param told what the others were last given a hint to look at
 * @param forcedTimeline the timeline that this node ended by a manual failover that may have lost
 *     commits; 0: none
 * @param ordering the order to the resource under way
 * @param orderedAt when the last one ended, well or not
 * @param orderAt not to be given again before this instant
 */
@RecordBuilder
public record SyncState(
    SortedMap<String, Long> marks,
    Optional<MonoTime> openedAt,
    Optional<MonoTime> leavingSince,
    String told,
    long forcedTimeline,
    Optional<InFlight> ordering,
    MonoTime orderedAt,
    MonoTime orderAt)
    implements SyncStateBuilder.With {
  private static final Duration AGAIN = Duration.ofSeconds(1);

  public static SyncState initial() {
    return SyncStateBuilder.builder()
        .marks(Collections.emptySortedMap())
        .told("")
        .orderedAt(MonoTime.MIN)
        .orderAt(MonoTime.MIN)
        .build();
  }

  /** Takes a look at the resource in. */
  public SyncState seen(ResourceReport report, MonoTime now) {
    boolean primary = report.running().alive() && report.role() == Role.PRIMARY;
    if (!primary) {
      return marks.isEmpty() && openedAt.isEmpty()
          ? this
          : with().marks(Collections.emptySortedMap()).openedAt(Optional.empty()).build();
    }
    SortedSet<String> awaited =
        report.confirmations().flatMap(Confirmations::standbys).orElse(SyncStandbys.NONE).names();
    if (awaited.equals(marks.keySet()) && openedAt.isPresent()) {
      return this;
    }
    SortedMap<String, Long> next = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    next.putAll(marks);
    next.keySet().retainAll(awaited);
    report
        .position()
        .map(Position::offset)
        .ifPresent(position -> awaited.forEach(name -> next.putIfAbsent(name, position)));
    return with()
        .marks(Collections.unmodifiableSortedMap(next))
        .openedAt(openedAt.or(() -> Optional.of(now)))
        .build();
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
        .ordering(Optional.empty())
        .orderedAt(now)
        .orderAt(done ? now : now.plus(AGAIN))
        .build();
  }

  /** This replica has everything that was acknowledged before it was waited for. */
  public boolean confirmed(String name, Confirmations seen) {
    Long mark = marks.get(name);
    return mark != null && seen.confirmed().getOrDefault(name, -1L) >= mark;
  }
}
