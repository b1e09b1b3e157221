/**
 * A client for programs that observe and operate a cluster without being a member. Start with
 * {@link io.matriarch.agent.client.ClusterClient#builder}. Members may be Matriarch's or Patroni's.
 *
 * <p>{@code watch} reports leader, members, synchronous set, pause and configuration, and catches
 * up after an outage. {@code patchConfig} merges with compare-and-set. {@code apply} stores a
 * reviewed change unless the configuration has changed since; only in a store is that atomic.
 */
package io.matriarch.agent.client;
