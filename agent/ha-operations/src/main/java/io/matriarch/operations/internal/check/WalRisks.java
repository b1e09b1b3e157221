package io.matriarch.operations.internal.check;

import static io.matriarch.agent.client.Assessment.Status.CRITICAL;
import static io.matriarch.agent.client.Assessment.Status.WARNING;

import io.matriarch.core.settings.ValueText;
import io.matriarch.operations.internal.check.MemberFacts.Slot;
import java.util.List;

/** The findings about disks, the archive and slots. */
final class WalRisks extends Risks {
  private static final String MAKE_ROOM =
      "Enlarge the disk or free space, but do not delete files in pg_wal.";

  WalRisks(Basis basis) {
    super(basis);
  }

  @Override
  void find() {
    members(
        "disk-full",
        CRITICAL,
        m -> m.downOnFullDisk() && (seen.leads(m) || seen.leaderName().isEmpty()),
        "The disk is full on %s, and PostgreSQL is down.",
        MAKE_ROOM);
    members(
        "disk-full",
        WARNING,
        m -> m.downOnFullDisk() && !seen.leads(m) && seen.leaderName().isPresent(),
        "The disk is full on the replica %s, and PostgreSQL is down.",
        MAKE_ROOM);
    members(
        "archiving-fails",
        WARNING,
        MemberFacts::archivingFails,
        "WAL archiving fails or is stalled on %s. WAL accumulates on the disk, and the archive falls behind.",
        "Look for the cause in matriarchctl list and the server log, and fix archive_command or its destination.");
    members(
        "archive-backlog",
        WARNING,
        MemberFacts::archiveFarBehind,
        "Unarchived WAL on %s exceeds half of archive_keep_size. If the backlog grows beyond archive_keep_size, a failover leaves a gap in the archive.",
        "Fix or speed up archive_command, or raise archive_keep_size.");
    members(
        "disk-nearly-full",
        WARNING,
        m ->
            !m.downOnFullDisk()
                && m.disks().stream().anyMatch(disk -> disk.freeBytes() < disk.totalBytes() / 20),
        "The data disk or the WAL disk is more than 95% full on %s.",
        "Free space or enlarge the disk. Check whether a replication slot or a failing archive_command retains WAL.");
    each(
        "archive-gap",
        WARNING,
        m -> m.archiveGap().stream(),
        (span, on) ->
            "The archive lacks WAL %s, so older backups can be recovered only up to the start of this gap."
                .formatted(span),
        "Take a new backup. To dismiss the finding instead, set archive_gap_dismissed to the end of the gap with matriarchctl edit-config.");
    each(
        "slot-holds-wal",
        WARNING,
        m -> m.slots().stream().filter(slot -> holdsWal(m, slot)).map(Slot::name),
        (slot, on) ->
            "The slot %s holds %s of WAL on %s."
                .formatted(slot, ValueText.size(walBytes(slot, on)), Words.names(on, "and")),
        "Let the slot's consumer catch up, or drop the slot. To limit the WAL that slots retain, set max_slot_wal_keep_size.");
    each(
        "slot-lost",
        WARNING,
        m -> m.slots().stream().filter(slot -> slot.lost() && seen.leads(m)).map(Slot::name),
        (slot, on) -> "The slot " + slot + " has lost WAL that its consumer needs.",
        "Drop the slot, create it again and resynchronize its consumer.");
    List<Slot> needed =
        seen.leader().map(MemberFacts::slots).orElse(List.of()).stream()
            .filter(slot -> !slot.ignored() && !slot.abandoned() && !slot.lost())
            .filter(slot -> slot.logical() || !slot.managed())
            .toList();
    each(
        "slot-would-not-survive",
        WARNING,
        m ->
            needed.stream()
                .filter(
                    slot ->
                        forecast.candidates().contains(m) && m.toldSlots() && !m.hasCopyOf(slot))
                .map(Slot::name),
        (slot, on) ->
            "The slot %s would not survive a failover to %s."
                .formatted(slot, Words.names(on, "or")),
        "For a logical slot, the log of that member says what its copy waits for. Add a physical slot to slots in the dynamic configuration. To dismiss the finding, add it to ignore_slots.");
  }

  private static boolean holdsWal(MemberFacts member, Slot slot) {
    return !slot.lost() && (slot.abandoned() || slot.walBytes() > member.maxWalBytes());
  }

  private static long walBytes(String slot, List<MemberFacts> members) {
    return members.stream()
        .flatMap(member -> member.slots().stream())
        .filter(one -> one.name().equals(slot))
        .mapToLong(Slot::walBytes)
        .max()
        .orElse(0);
  }
}
