package io.matriarch.core.internal.state;

import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedSet;

/**
 * The last routine writes of this node, so that only changes are written again.
 *
 * @param announced the member record as last published; empty if it is to be written again
 * @param announcedAt when that write was sent or failed; {@link MonoTime#MIN} before the first
 * @param retainedFor the followers for which WAL was last kept
 * @param nameTakenSince every view since then has shown another node's record under this name
 */
@RecordBuilder
public record MaintenanceState(
    Optional<MemberRecord> announced,
    MonoTime announcedAt,
    SortedSet<NodeName> retainedFor,
    Optional<MonoTime> nameTakenSince)
    implements MaintenanceStateBuilder.With {
  static final MaintenanceState NONE =
      new MaintenanceState(
          Optional.empty(), MonoTime.MIN, Collections.emptySortedSet(), Optional.empty());

  /** Notes a write of the member record, or with an empty record its failure. */
  public MaintenanceState announced(Optional<MemberRecord> record, MonoTime at) {
    return new MaintenanceState(record, at, retainedFor, nameTakenSince);
  }
}
