package io.matriarch.testkit.sim.check;

import java.util.Optional;

/** What the checkers hold. {@code spec/simulator.md} says what each one means. */
public enum Invariant {
  S0,
  S1("with a primary"),
  S2,
  S3,
  S4,
  S5,
  S7,
  S8,
  S10,
  S11,
  S12,
  S13("in a synchronous mode"),
  S14("in strict mode"),
  S15,
  S16("in a synchronous mode"),
  S18,
  S19,
  S20("without a leader"),
  S21("of rolling restarts"),
  S22("of rolling restarts"),
  S23("after the loss of a site"),
  S24,
  S25,
  S26,
  S27,
  S28("under the majority rule"),
  L1,
  L2("without a leader"),
  L3("in which commits stall"),
  L4("of suspensions"),
  L5("with fast failover in force"),
  L6("without a leader"),
  L7,
  L8("after the loss of a site"),
  L9,
  F1,
  E1,
  E2,
  E4,
  E5;

  private final String seconds;

  Invariant() {
    this("");
  }

  Invariant(String seconds) {
    this.seconds = seconds;
  }

  /** The seconds in which its checker may be armed or not; empty if that is always armed. */
  public Optional<String> seconds() {
    return Optional.of(seconds).filter(text -> !text.isEmpty());
  }
}
