/**
 * The state machine of a node: {@code step(state, occurrence) -> (state, effects, wakeAt, guard)}.
 * Pure and deterministic.
 *
 * <p>Duties of the host, in order: (1) call {@link
 * io.matriarch.core.internal.machine.HaMachine#step} from one thread, with times that never go
 * back; (2) publish the guard's orders before it performs the effects; (3) perform every effect,
 * each on the lane it belongs to, and hand back exactly one completion for each that has an id; (4)
 * call again at {@code wakeAt} if nothing happened before; (5) after {@code Exit} do nothing more
 * but release what is held.
 *
 * <p>A lease is valid from before its request was sent, for the time that the store granted, less
 * 500 ms or 2 %, whichever is more. The clock is Linux's boot clock, which runs during a suspend.
 * Only a definite success extends a lease, and renewals come at least every quarter of it. A
 * primary whose key has vanished gets the time for one read and one claim, within its former lease.
 *
 * <p>The leash gets absolute deadlines, so a late message extends nothing. It is not the
 * postmaster's parent, because its death must not stop a healthy server. Failsafe mode grants the
 * same permit as a lease, counted from before the members were asked. A node that creates the
 * cluster has one for 30 s, even with a shorter {@code ttl}. In a standby cluster the lease gives
 * no permit, so no rule can make a primary.
 */
package io.matriarch.core.internal.machine;
