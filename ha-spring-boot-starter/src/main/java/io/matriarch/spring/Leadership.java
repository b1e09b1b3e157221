package io.matriarch.spring;

import io.matriarch.core.api.LeadershipPermit;
import io.matriarch.core.api.NotLeadingException;
import java.time.Instant;
import java.util.Optional;

/** The bean that gives a {@link LeaderOnly} method its permit. */
public interface Leadership {
  /**
   * The permit under which the calling thread entered its {@link LeaderOnly} method, even if a
   * later term has begun since. Does not block.
   *
   * @return the permit, which may have become invalid
   * @throws NotLeadingException the calling thread is in no such method
   */
  LeadershipPermit permit();

  /**
   * When the turn that the calling thread runs was due. A leader that repeats the turn of a former
   * one gets the same instant, unless a later turn has become due, so it can serve as a key against
   * duplicates outside the database. Does not block.
   *
   * @return empty unless Spring's scheduler has called a job whose turns are remembered
   * @throws NotLeadingException the calling thread is in no {@link LeaderOnly} method
   */
  default Optional<Instant> turn() {
    return Optional.empty();
  }
}
