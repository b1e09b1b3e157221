package io.matriarch.testkit.sim.check;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * All causes for which a broken invariant is no finding. Each is a physical limit or an operator's
 * choice, and the manual tells users of it. {@code spec/simulator.md} gives both, and a test holds
 * its table to this one.
 */
public enum Exemption {
  PAUSE("S1 S3 L1"),
  NO_LEASH("S1 S3"),
  ADOPTION("S1 S3"),
  KEY_REMOVED("S1 S4 E1 E2 E4"),
  FROZEN_MACHINE("S1 S4 S18"),
  FROZEN_PROCESS("E4"),
  FAILOVER_BY_HAND("S2 S13 S15 S25"),
  CANCELLED_WAIT("S13"),
  UNREAD_LSN("S2"),
  AHEAD_CANNOT_LEAD("S2"),
  UNNOTICED_RESTORE("S13 S15 S16"),
  STOP_NOT_RECORDED("S15"),
  STOP_NOT_AWAITED("S15 S25"),
  TWIN_TIMELINE("S15"),
  BEGUN_BEFORE_PAUSE("S8"),
  SUSPENDED_BEFORE_PAUSE("S8"),
  FORGOTTEN_PROMISE("S10"),
  STANDBY_LEADER("S11"),
  SLOW_STANDBY("S20"),
  STARVED_AGENT("L9"),
  STRICT_MODE("S22 L1"),

  NO_PROOF("L1"),
  FOREIGN_TIMELINE("L1"),
  SYNC_FORGOTTEN("L1"),
  TOO_FAR_BEHIND("L1"),
  NOT_IN_TOPOLOGY("L1"),
  NO_IDENTIFIER("L1"),
  FOREIGN_DATA("L1");

  private final String invariants;

  Exemption(String invariants) {
    this.invariants = invariants;
  }

  /** The invariants that it may excuse. */
  public List<Invariant> invariants() {
    return Stream.of(invariants.split(" ")).map(Invariant::valueOf).toList();
  }

  /** Its name in reports and in the page. */
  public String title() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
