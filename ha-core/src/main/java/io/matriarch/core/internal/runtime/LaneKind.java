package io.matriarch.core.internal.runtime;

/** Calls that must not wait for each other: each kind has threads of its own. */
enum LaneKind {
  /** Acquire, renew, release; nothing else. */
  LEASE("lease"),
  /** Reads and writes of everything else. */
  STORE("store"),
  /** Looks at the resource. */
  PROBE("probe"),
  /** Whatever else is done to the resource beside tasks. */
  MAINTENANCE("chore"),
  /**
   * Comparisons with the leader, which hang if it has just died and must not delay its successor.
   */
  COMPARISON("compare"),
  /** What the watchdog is told. */
  WATCHDOG("watchdog"),
  /** Writes of fast failover, which must not wait behind a read. */
  PEER_LEASE("peer-lease"),
  /** Orders to suspend, and probes of the leader. */
  SUSPENDER("suspender");

  private final String word;

  LaneKind(String word) {
    this.word = word;
  }

  String word() {
    return word;
  }
}
