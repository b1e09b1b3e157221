/**
 * Decides which replicas a commit waits for, and keeps the store's {@code sync} document consistent
 * with that choice. The classes only plan writes, and perform no I/O. The section "The synchronous
 * set" of {@code docs/protocol.md} explains the protocol with examples.
 *
 * <p>The invariant is that at most {@code quorum} of the standbys in the {@code sync} document lack
 * an acknowledged commit. The leader changes the document and {@code synchronous_standby_names}
 * (the <em>setting</em>) one write at a time. After each change of the setting, the leader notes
 * its own LSN as the <em>mark</em>. The document relies on a replica for past commits only after
 * the replica has confirmed the mark.
 *
 * <p>A standby stays listed until its replacement has confirmed the mark, and commits wait for both
 * in the meantime. A new leader also keeps the former members listed. Without epochs, its first
 * commits wait for all of them.
 *
 * <ul>
 *   <li>{@code Standbys} chooses the replicas that the leader wants, from the {@code Replicas} that
 *       it knows. {@code LastStandby} decides when commits may stop waiting.
 *   <li>{@code SyncSet} finds the next safe write towards that choice. {@code SyncSetTest} checks
 *       every state of the planner and the votes in clusters of up to four nodes.
 *   <li>{@code EpochPlanner} adds the epoch, the adopted timelines and the copy IDs to each
 *       document.
 *   <li>{@code SyncPlanner} combines these into the node's next {@code SyncStep}.
 *   <li>{@code InForce} reports the result to the public API.
 * </ul>
 *
 * <p>The election that relies on the document is in {@code EpochClosing}, {@code Timeline}, {@code
 * Votes} and {@code Fetching}. Under a document without an epoch, as Patroni writes it, the
 * election compares timeline numbers instead of ranks.
 */
package io.matriarch.core.internal.sync;
