package io.matriarch.core.resource;

/**
 * A resource whose whole cluster can follow another cluster, as {@code standby_cluster} asks. Its
 * leader stays a replica.
 *
 * <p>Each method that takes a {@link io.matriarch.core.model.ReplicationSource} must accept every
 * kind of it, and a report names the source by its {@code address()}. The other members are
 * compared with a leader that is itself a replica. Threads, blocking and failures are as for a
 * member.
 */
public interface StandbyClusterResource extends ReplicatedResource {}
