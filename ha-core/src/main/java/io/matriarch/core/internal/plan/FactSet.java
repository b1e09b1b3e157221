package io.matriarch.core.internal.plan;

import java.util.Arrays;
import java.util.List;

/**
 * A set of facts.
 *
 * @param low one bit for each of the first 64 facts
 * @param middle for the next 64
 * @param high for the others
 */
public record FactSet(long low, long middle, long high) {
  public static final FactSet EMPTY = new FactSet(0, 0, 0);

  private static FactSet of(Fact fact) {
    return found().with(fact, true).toSet();
  }

  public static FactSet of(Fact... facts) {
    return Arrays.stream(facts).map(FactSet::of).reduce(EMPTY, FactSet::union);
  }

  public FactSet with(Fact fact, boolean holds) {
    if (!holds) {
      return this;
    }
    return union(of(fact));
  }

  /** Begins a set to which facts are added one by one. */
  public static Found found() {
    return new Found();
  }

  /** A set that is being put together; a finder makes one of dozens of facts in every step. */
  public static final class Found {
    private final long[] words = new long[3];

    private Found() {}

    public Found with(Fact fact, boolean holds) {
      if (holds) {
        words[fact.ordinal() / Long.SIZE] |= 1L << fact.ordinal();
      }
      return this;
    }

    public FactSet toSet() {
      return new FactSet(words[0], words[1], words[2]);
    }
  }

  public boolean has(Fact fact) {
    long bits = fact.ordinal() < Long.SIZE ? low : fact.ordinal() < 2 * Long.SIZE ? middle : high;
    return (bits & 1L << fact.ordinal()) != 0;
  }

  public boolean hasAll(FactSet others) {
    return (low & others.low) == others.low
        && (middle & others.middle) == others.middle
        && (high & others.high) == others.high;
  }

  public boolean hasNone(FactSet others) {
    return (low & others.low) == 0 && (middle & others.middle) == 0 && (high & others.high) == 0;
  }

  public FactSet union(FactSet others) {
    return new FactSet(low | others.low, middle | others.middle, high | others.high);
  }

  public FactSet without(FactSet others) {
    return new FactSet(low & ~others.low, middle & ~others.middle, high & ~others.high);
  }

  public List<Fact> toList() {
    return Arrays.stream(Fact.values()).filter(this::has).toList();
  }
}
