package io.matriarch.core.model;

import java.util.Optional;

/**
 * A requested move of leadership.
 *
 * @param leader present: a switchover away from this leader; absent: a manual failover
 * @param candidate who shall lead next, if named
 * @param scheduledAt when, ISO-8601, if scheduled
 * @param site where the next leader shall be; dropped beside a candidate
 */
public record FailoverRequest(
    Optional<NodeName> leader,
    Optional<NodeName> candidate,
    Optional<String> scheduledAt,
    Optional<String> site) {

  /**
   * A request that names no site.
   *
   * @param leader as in the record
   * @param candidate as in the record
   * @param scheduledAt as in the record
   */
  public FailoverRequest(
      Optional<NodeName> leader, Optional<NodeName> candidate, Optional<String> scheduledAt) {
    this(leader, candidate, scheduledAt, Optional.empty());
  }

  /** Drops a site beside a candidate, as Patroni does. */
  public FailoverRequest {
    site = candidate.isPresent() ? Optional.empty() : site;
  }
}
