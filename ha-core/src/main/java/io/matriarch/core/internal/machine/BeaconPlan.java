package io.matriarch.core.internal.machine;

import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.election.Detachment;
import io.matriarch.core.internal.election.PausedPrimaryGuard;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.UpgradeStanding;
import io.matriarch.core.internal.maintenance.UpgradeWriter;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.shared.backup.BackupSchedule;
import io.matriarch.core.internal.shared.upgrade.UnleashedPrimary;
import io.matriarch.core.internal.shared.upgrade.UpgradeRun;
import io.matriarch.core.internal.state.Returning;
import io.matriarch.core.internal.state.TaskSlot;
import io.matriarch.core.internal.state.WatchdogState;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import java.util.Collections;
import java.util.List;
import java.util.Map;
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
                                withConfirmed(
                                    draft,
                                    new LeaderBeacon(
                                            position.offset(),
                                            report.slots(),
                                            memberSlots(draft, report))
                                        .withSite(draft.settings.site())
                                        .withFailsafeMode(draft.config.failsafeMode()),
                                    position,
                                    before)))
            .or(() -> UpgradeWriter.toPublish(draft.situation(), before))
            .orElseGet(
                () ->
                    before.withFailsafeMode(before.failsafeMode() && draft.config.failsafeMode()));
    Situation s = draft.situation();
    LeaderBeacon noted = UnleashedPrimary.withNote(beacon, s.self(), needsUnleashedNote(draft));
    LeaderBeacon unguarded =
        PausedPrimaryGuard.withNote(s, noted, PausedPrimaryGuard.needsNote(s, before));
    return Detachment.withNote(s, unguarded, before).withFailsafe(topology(draft));
  }

  /**
   * Only a restore and a rollback read that note, so it is written only while one of them is
   * possible or in progress.
   */
  private static boolean needsUnleashedNote(Draft draft) {
    return (draft.watchdog.need() == WatchdogState.Need.NONE
            || draft.watchdog.problem().isPresent())
        && (BackupSchedule.of(draft.config.text()).isPresent()
            || UpgradeStanding.run(draft.situation())
                .map(UpgradeRun::phase)
                .filter(phase -> !phase.isBeforeCommit() && !phase.hasEnded())
                .isPresent());
  }

  /**
   * Whether the leader must publish now instead of at its next renewal. That is so if the store
   * does not yet show that it could go on in failsafe mode or without its leash, or if a new member
   * is missing from the failsafe topology.
   */
  static boolean isUrgent(Draft draft, LeaderBeacon before) {
    Situation s = draft.situation();
    if (!UnleashedPrimary.isNoted(before, s.self()) && needsUnleashedNote(draft)) {
      // This note is due before the server accepts its first write.
      return true;
    }
    boolean failsafe =
        draft.config.failsafeMode()
            && !before.failsafeMode()
            && s.view().filter(view -> !view.status().failsafeMode()).isPresent();
    return s.runsAsLeader()
        && s.position().isPresent()
        && (failsafe
            || omitsMember(draft, before)
            || Detachment.isOutdated(s, before)
            || PausedPrimaryGuard.needsNote(s, before) != PausedPrimaryGuard.namesMe(s, before));
  }

  /** A member that is missing from the topology would not take over if this leader stopped. */
  private static boolean omitsMember(Draft draft, LeaderBeacon before) {
    Set<NodeName> listed = before.failsafe().orElse(draft.store.documents().failsafe()).keySet();
    return topology(draft).filter(members -> !listed.containsAll(members.keySet())).isPresent();
  }

  /** Until standbys have confirmed something to this primary, what they confirmed before holds. */
  private static LeaderBeacon withConfirmed(
      Draft draft, LeaderBeacon beacon, Position own, LeaderBeacon before) {
    if (draft.config.synchronous().mode() == Mode.OFF) {
      return beacon;
    }
    if (draft.sync.required() > 0) {
      return beacon.withRequired(
          Optional.of(new Position(own.epoch(), draft.sync.required())),
          draft
              .resource
              .report()
              .flatMap(ResourceReport::confirmations)
              .map(seen -> List.copyOf(seen.confirmed().keySet()))
              .orElse(List.of()));
    }
    // A failover by hand may have given it up.
    return before
            .required()
            .filter(earlier -> earlier.epoch() <= own.epoch() && earlier.offset() <= own.offset())
            .isPresent()
        ? beacon.withRequired(before.required(), before.streaming())
        : beacon.withRequired(Optional.of(new Position(0, 0)), List.of());
  }

  /** Patroni makes a physical slot for each of these names, so no permanent slot is among them. */
  private static Set<String> memberSlots(Draft draft, ResourceReport report) {
    Set<String> names = new TreeSet<>(report.slots().keySet());
    names.removeAll(draft.config.permanentSlots().keySet());
    names.removeIf(name -> name.startsWith(ResourceReport.ARCHIVE_SLOTS));
    return names;
  }

  /**
   * Who must agree before this leader goes on without the store: every member that can be asked.
   * One whose record has gone stays for a ttl: the record may only have expired, as all do while
   * the store is away, and who is not listed does not lead. A member that the sync document lists
   * stays without a limit, because it may be the only one that has every commit.
   */
  private static Optional<SortedMap<NodeName, String>> topology(Draft draft) {
    if (!draft.config.failsafeMode() || !draft.store.reachable()) {
      return Optional.empty();
    }
    SortedMap<NodeName, String> members = new TreeMap<>(draft.store.documents().failsafe());
    members.keySet().removeIf(name -> !missingLately(draft, name) && !isSynchronous(draft, name));
    draft
        .store
        .view()
        .ifPresent(view -> view.members().forEach((name, m) -> members.put(name, m.apiUrl())));
    members.put(draft.settings.name(), draft.settings.apiUrl());
    // A renamed member would be asked under its former name too, and refuse.
    Map<NodeName, String> all = Map.copyOf(members);
    members
        .keySet()
        .removeIf(
            name ->
                !name.equals(draft.settings.name())
                    && draft.store.view().flatMap(view -> view.member(name)).isEmpty()
                    && Collections.frequency(all.values(), all.get(name)) > 1);
    members.values().removeIf(String::isEmpty);
    return Optional.of(members);
  }

  private static boolean isSynchronous(Draft draft, NodeName name) {
    return draft.store.documents().sync().filter(sync -> sync.lists(name)).isPresent();
  }

  private static boolean missingLately(Draft draft, NodeName name) {
    MonoTime since = draft.promises.missingSince().getOrDefault(name, MonoTime.MIN);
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
    LeaderBeacon last =
        stopping
            .or(() -> stopped)
            .or(() -> draft.switchover.returning().flatMap(Returning::end))
            .map(
                end ->
                    (isPlanned(draft)
                            ? before.withRequired(Optional.of(end), List.of())
                            : before.withRequired(
                                before.required(), streamedTo(end, draft, before)))
                        .withPosition(end.offset()))
            .orElse(before)
            .withFailsafeMode(draft.config.failsafeMode());
    Situation s = draft.situation();
    boolean mayGoOn = stopping.isEmpty() && draft.resource.mayWrite();
    LeaderBeacon noted =
        UnleashedPrimary.withNote(last, s.self(), mayGoOn && needsUnleashedNote(draft));
    boolean unguarded =
        stopping.isEmpty() && PausedPrimaryGuard.namesMe(s, before) && s.running(Role.PRIMARY);
    return Detachment.withNote(s, PausedPrimaryGuard.withNote(s, noted, unguarded), before);
  }

  /** An unlisted member may lead only if it is named here, and a stop is to lose nothing. */
  private static List<String> streamedTo(Position end, Draft draft, LeaderBeacon before) {
    return before.streaming().stream()
        .filter(
            name ->
                draft.survey.answers().values().stream()
                    .anyMatch(
                        peer ->
                            peer.name().value().equalsIgnoreCase(name)
                                && peer.position()
                                    .filter(at -> at.compareTo(end) >= 0)
                                    .isPresent()))
        .toList();
  }

  /** A synchronous candidate needs only what was acknowledged, and proves that by itself. */
  private static boolean isPlanned(Draft draft) {
    // A stop stays a planned one after the wait for its candidate was given up.
    boolean handingOver =
        draft
                .switchover
                .returning()
                .filter(stop -> stop.handingOver() || stop.end().isPresent())
                .isPresent()
            || draft
                .tasks
                .running()
                .filter(task -> task.spec() instanceof TaskSpec.Stop stop && stop.handingOver())
                .isPresent();
    // Replicas that have seen no document yet elect as if the mode were still off.
    boolean neverInForce = draft.store.documents().sync().isEmpty() && draft.sync.required() == 0;
    return draft.election.isEmpty()
        && (draft.config.synchronous().mode() == Mode.OFF
            || draft.sync.continuity().asynchronous()
            || neverInForce)
        && (handingOver || draft.requests.shutdownRequested());
  }
}
