/**
 * The cluster store on Consul, with Patroni's keys. Applications open it by the name {@code
 * consul}.
 *
 * <p>Elections beyond a connection's first 16 share one watch of their whole namespace.
 *
 * <p>The leader's renewal reads all keys, and answers the routine read too.
 *
 * <p>A session has a lock delay of one ttl, 60 s at most, and no lease counts for longer. Members
 * remove a leader key that was not renewed for a ttl, and no delay follows then. A leader whose
 * session has ended holds the key without one until the delay is over.
 */
package io.matriarch.dcs.consul;
