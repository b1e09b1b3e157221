package io.matriarch.core.api;

/**
 * What a commit on the primary depends on, as its server was last seen. It describes the server's
 * defaults: a session, role or database that lowers {@code synchronous_commit} waits for nobody.
 */
public enum Durability {
  /**
   * The primary acknowledges commits alone, so they can be lost with its disk. Standbys that you
   * name in {@code synchronous_standby_names} yourself are not counted.
   */
  ONE_DISK,
  /** The primary acknowledges a commit only once a standby has it too. */
  REPLICATED,
  /** Commits wait for a standby that does not stream, so the primary acknowledges none. */
  BLOCKED,
  /** No running primary was seen. A replica always says this. */
  UNKNOWN
}
