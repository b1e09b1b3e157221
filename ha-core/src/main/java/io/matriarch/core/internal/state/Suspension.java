package io.matriarch.core.internal.state;

import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Term;
import java.util.List;
import java.util.Optional;

/**
 * The peer lease of fast failover, as far as it concerns the rules.
 *
 * @param bound the suspender has an order that is still to be withdrawn
 * @param suspended the instant of that order has passed
 * @param forfeited replicas have taken over, or may have: the resource must never resume
 * @param spentTerm replicas may still take this term over, and no suspender covers it any more
 * @param successorsGone every member that this leader's switchover waits for has died
 * @param readyMembers the members that have answered as ready to be promoted since this leader's
 *     server crashed
 */
public record Suspension(
    boolean bound,
    boolean suspended,
    boolean forfeited,
    Optional<Term> spentTerm,
    boolean successorsGone,
    List<NodeName> readyMembers) {
  public static final Suspension NONE =
      new Suspension(false, false, false, Optional.empty(), false, List.of());
}
