/**
 * Clusters' keys in etcd, laid out as the ancestor lays them out.
 *
 * <p>The leader key and the member's own record have a lease each. Nothing prolongs a lease but the
 * call that is meant to: the server lets the leader key lapse when no renewal came, and no timer of
 * ours is needed for it. One client per server, and one server is asked at a time: whichever gave
 * the last answer. So it is known what became of a request, and a server that is dead or frozen
 * costs a share of the caller's time, once.
 *
 * <p>A call that timed out here may still be applied there. Whatever writes for the leader is
 * therefore bound to the revision in which the leader key was taken.
 *
 * <p>The store asks the next server as well if one is silent, and the first answer counts. A quorum
 * request confirms each keep-alive, because a deposed etcd leader could answer it. The client's
 * automatic keep-alive would renew for a hung agent and is not used.
 *
 * <p>The shared threads of gRPC end about two seconds after the last connection. Start an
 * application server with {@code -Dio.netty.jfr.enabled=false}: otherwise Netty's listener for the
 * flight recorder keeps the classes of each deployment.
 *
 * <p>A routine read is answered from the watch while the keep-alive shows an unchanged revision.
 *
 * <p>The store asks etcd for its members once a minute, and uses an advertised address once that
 * member has answered there. A new ttl moves the leader key to a new lease.
 */
package io.matriarch.dcs.etcd;
