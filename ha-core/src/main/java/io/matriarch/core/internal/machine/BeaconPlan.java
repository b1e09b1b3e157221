package io.matriarch.core.internal.machine;

import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.state.Returning;
import io.matriarch.core.internal.state.TaskSlot;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** What a leader publishes with its lease. */
final class BeaconPlan {
  private BeaconPlan() {}

  /** Where the primary is; until it is one, what was published before. */
  static LeaderBeacon beacon(Draft draft, LeaderBeacon before) {
    Optional<ResourceReport> primary =
        draft.resource.report().filter(report -> draft.situation().runsAsLeader());
    LeaderBeacon beacon =
        primary
            .flatMap(
                report ->
                    report
                        .position()
                        .map(
                            position ->
                                new LeaderBeacon(
                                        position.offset(),
                                        report.slots(),
                                        memberSlots(draft, report))
                                    .withRequired(confirmed(draft, position, before))))
            .orElse(before);
    return beacon.withFailsafe(topology(draft));
  }

  /** Until standbys have confirmed something to this primary, what they confirmed before holds. */
  private static Optional<Position> confirmed(Draft draft, Position own, LeaderBeacon before) {
    if (draft.config.synchronous().mode() == Mode.OFF) {
      return Optional.empty();
    }
    return Optional.of(
        draft.sync.acknowledged() > 0
            ? new Position(own.epoch(), draft.sync.acknowledged())
            : before
                .required()
                .filter(earlier -> earlier.compareTo(own) <= 0)
                .orElse(new Position(0, 0)));
  }

  /** Patroni makes a physical slot for each of these names, so no permanent slot is among them. */
  private static Set<String> memberSlots(Draft draft, ResourceReport report) {
    Set<String> names = new TreeSet<>(report.slots().keySet());
    names.removeAll(draft.config.permanentSlots().keySet());
    return names;
  }

  /**
   * Who must agree before this leader goes on without the store: every member that can be asked.
   * One whose record has gone stays for a ttl: the record may only have expired, as all do while
   * the store is away, and who is not listed does not lead.
   */
  private static Optional<SortedMap<NodeName, String>> topology(Draft draft) {
    if (!draft.config.failsafeMode() || !draft.store.reachable()) {
      return Optional.empty();
    }
    SortedMap<NodeName, String> members = new TreeMap<>(draft.store.documents().failsafe());
    members.keySet().removeIf(name -> !missingLately(draft, name));
    draft
        .store
        .view()
        .ifPresent(view -> view.members().forEach((name, m) -> members.put(name, m.apiUrl())));
    members.put(draft.settings.name(), draft.settings.apiUrl());
    members.values().removeIf(String::isEmpty);
    return Optional.of(members);
  }

  private static boolean missingLately(Draft draft, NodeName name) {
    MonoTime since = draft.memory.missingSince().getOrDefault(name, MonoTime.MIN);
    return draft.now.isBefore(since.plus(draft.config.timing().ttl()));
  }

  /** Where it ended: replicas that have this have everything. */
  static LeaderBeacon lastBeacon(Draft draft, LeaderBeacon before) {
    Optional<Position> stopping = draft.tasks.running().flatMap(TaskSlot.Running::finalPosition);
    Optional<Position> stopped =
        draft
            .resource
            .report()
            .filter(report -> !report.running().alive() && report.cleanShutdown())
            .filter(report -> report.role() == Role.PRIMARY)
            .flatMap(ResourceReport::position);
    return stopping
        .or(() -> stopped)
        .map(
            end ->
                before
                    .withPosition(end.offset())
                    .withRequired(isPlanned(draft) ? Optional.of(end) : before.required()))
        .orElse(before);
  }

  /** A synchronous candidate needs only what was acknowledged, and proves that by itself. */
  private static boolean isPlanned(Draft draft) {
    boolean handingOver =
        draft.memory.returning().filter(Returning::handingOver).isPresent()
            || draft
                .tasks
                .running()
                .filter(task -> task.spec() instanceof TaskSpec.Stop stop && stop.handingOver())
                .isPresent();
    return draft.election.isEmpty()
        && (draft.config.synchronous().mode() == Mode.OFF || draft.sync.continuity().asynchronous())
        && (handingOver || draft.memory.shutdownRequested());
  }
}
