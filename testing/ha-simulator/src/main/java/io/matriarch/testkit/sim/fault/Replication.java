package io.matriarch.testkit.sim.fault;

import java.util.EnumSet;
import java.util.List;
import java.util.Map;

/** When commits wait for replicas in a simulated cluster. */
public enum Replication {
  ASYNC("false", false, 1),
  SYNC("true", false, 1),
  SYNC_TWO("true", false, 2),
  SYNC_STRICT("true", true, 1),
  QUORUM("\"quorum\"", false, 1),
  QUORUM_TWO("\"quorum\"", false, 2),
  QUORUM_STRICT("\"quorum\"", true, 1),
  /** The default of a new cluster, in which the leader sets strict mode and the count. */
  MAJORITY("\"quorum\"", false, 1);

  /** Those in which the operator has set all keys. */
  static final List<Replication> EXPLICIT = List.copyOf(EnumSet.range(ASYNC, QUORUM_STRICT));

  private final String mode;
  private final boolean strict;
  private final int count;

  Replication(String mode, boolean strict, int count) {
    this.mode = mode;
    this.strict = strict;
    this.count = count;
  }

  /** {@code synchronous_mode} with the two synchronous modes exchanged. */
  public String exchangedMode() {
    return this == ASYNC ? mode : mode.equals(SYNC.mode) ? QUORUM.mode : SYNC.mode;
  }

  /** The {@code synchronous_node_count} that it does not have. */
  public int otherCount() {
    return count == 1 ? 2 : 1;
  }

  /** Of the dynamic configuration. */
  Map<String, Object> keys() {
    return switch (this) {
      case ASYNC -> Map.of();
      case MAJORITY -> Map.of("synchronous_mode", mode, "synchronous_majority", true);
      default ->
          Map.of(
              "synchronous_mode",
              mode,
              "synchronous_mode_strict",
              strict,
              "synchronous_node_count",
              count);
    };
  }
}
