package io.matriarch.spring;

import io.matriarch.core.api.LeadershipPermit;
import io.matriarch.core.api.NotLeadingException;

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
}
