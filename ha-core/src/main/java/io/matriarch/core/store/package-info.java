/**
 * What a store (DCS) must offer: eight blocking calls and a watch. One that serves only elections
 * needs no more than {@link io.matriarch.core.store.LeaseStore}.
 *
 * <p>All calls come from the library's lanes, one at a time per lane, never from the thread that
 * decides. Each names what its failure means for the caller's knowledge: not applied ({@link
 * io.matriarch.core.store.StoreUnavailableException}), unknown ({@link
 * io.matriarch.core.store.OutcomeUnknownException}), refused for a lasting cause ({@link
 * io.matriarch.core.store.StoreRejectedException}). Anything else that is thrown counts as unknown.
 *
 * <p>Exclusion: only one claimant can win, so use a transaction or compare-and-set. The term rises
 * with each acquisition, and renewals are checked against it.
 *
 * <p>Expiry: with {@code SERVER} the store ends the lease. With {@code OBSERVER} the members time
 * an unchanged record; then each renewal, and nothing else, must change its fingerprint.
 *
 * <p>Validity counts from before the request was sent, on the given ticker, for the lifetime that
 * the server granted. Only {@code renew} prolongs the lease: if the client pings by itself, end the
 * lease with a timer. Keep the member's lease separate.
 *
 * <p>The SPI speaks of leaders and members instead of keys, because Kubernetes keeps several in one
 * object. A routine read may be answered from a watch, but only with evidence that the watch is
 * live.
 *
 * <p>Once the document {@code peer_lease} exists, members ask another etcd server after 0.2 s of
 * silence, and leave a ZooKeeper server after 0.4 s and a Kubernetes one after 0.6 s, once per ttl
 * at most.
 */
package io.matriarch.core.store;
