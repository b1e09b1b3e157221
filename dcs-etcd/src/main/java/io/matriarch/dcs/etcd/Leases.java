package io.matriarch.dcs.etcd;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.store.StoreException;
import io.matriarch.dcs.support.SharedLeases;
import java.time.Duration;
import java.util.Optional;

/** Makes leases, and prolongs and ends them one request at a time. Stateless. */
final class Leases {

  /**
   * One lease as it was granted.
   *
   * @param id the server's name for it
   * @param asked for how long it was asked
   * @param granted for how long it lives without being prolonged
   * @param sentAt instant before it was asked for
   */
  record Lease(long id, Duration asked, Duration granted, MonoTime sentAt) {
    String handle() {
      return Long.toHexString(id);
    }
  }

  /**
   * A lease was alive.
   *
   * @param sentAt instant before the question was sent
   * @param raftTerm of the servers' leader when the question was taken up
   * @param lasts how long it lives from then on, at least
   * @param revision of all keys at the server that answered
   */
  record Alive(MonoTime sentAt, long raftTerm, Duration lasts, long revision) {}

  private Leases() {}

  /** Etcd counts in seconds, and raises what is too short for it. */
  static Attempt.Pending<Lease> beginGrant(Attempt attempt, Duration ttl) throws Failure {
    long seconds = Math.max(1, ttl.plusNanos(999_999_999).toSeconds());
    MonoTime sentAt = attempt.now();
    return attempt.begin(
        client ->
            client
                .getLeaseClient()
                .grant(seconds)
                .thenApply(
                    granted ->
                        new Lease(
                            granted.getID(), ttl, Duration.ofSeconds(granted.getTTL()), sentAt)));
  }

  static Lease grant(Attempt attempt, Duration ttl) throws Failure {
    return beginGrant(attempt, ttl).await();
  }

  /**
   * Prolongs it, once. Until etcd 3.5.3 a deposed leader answered this as if it were still one. So
   * the quorum must confirm the same term, in answer to a request that was sent no earlier: a later
   * leader begins all leases anew.
   */
  static Attempt.Pending<Alive> beginProlong(Attempt attempt, Lease lease) throws Failure {
    MonoTime sentAt = attempt.now();
    return attempt.begin(
        client ->
            client
                .getLeaseClient()
                .keepAliveOnce(lease.id())
                .thenApply(
                    alive ->
                        new Alive(
                            sentAt,
                            alive.getHeader().getRaftTerm(),
                            Duration.ofSeconds(alive.getTTL()),
                            alive.getHeader().getRevision())));
  }

  /** Empty if the lease has ended. */
  static Optional<Alive> await(Attempt attempt, Attempt.Pending<Alive> prolonging) throws Failure {
    try {
      return Optional.of(prolonging.await());
    } catch (Failure failure) {
      if (failure.is(Failure.Kind.LEASE_GONE)) {
        return Optional.empty();
      }
      if (failure.is(Failure.Kind.TOKEN_OLD)) {
        forgetToken(attempt);
      }
      throw failure;
    }
  }

  /** Empty if the lease has ended. */
  static Optional<Alive> prolong(Attempt attempt, Lease lease) throws Failure {
    return await(attempt, beginProlong(attempt, lease));
  }

  /** The library does so only when a request of another kind than a keep-alive fails for it. */
  private static void forgetToken(Attempt attempt) {
    try {
      attempt.await(client -> client.getKVClient().get(Bytes.of("token")));
    } catch (Failure intended) {
      // The next request asks for a new one.
    }
  }

  /** A share in a lease of the connection, which may have expired unnoticed. */
  static SharedLeases<Lease>.Share join(
      Attempt attempt, SharedLeases<Lease> shared, String key, Duration ttl) throws Failure {
    Optional<SharedLeases<Lease>.Share> share = shared.join(key, ttl);
    return share.isPresent() ? share.get() : shared.add(key, ttl, grant(attempt, ttl));
  }

  /** Removes the key: with its lease, unless that is the share's. */
  static void giveUp(
      Calls calls, Lease lease, Optional<SharedLeases<Lease>.Share> share, String key, Call call)
      throws StoreException {
    if (share.filter(it -> it.lease().equals(lease)).isPresent()) {
      share.get().leave(call);
    } else {
      revoke(calls, lease, key, call);
    }
  }

  /** Ends it together with its key; one that is gone already counts as ended. */
  static void revoke(Calls calls, Lease lease, String key, Call call) throws StoreException {
    calls.repeatable(
        key,
        call,
        attempt -> {
          revoke(attempt, lease);
          return null;
        });
  }

  /** The same at one server. */
  static void revoke(Attempt attempt, Lease lease) throws Failure {
    try {
      attempt.await(client -> client.getLeaseClient().revoke(lease.id()));
    } catch (Failure failure) {
      if (!failure.is(Failure.Kind.LEASE_GONE)) {
        throw failure;
      }
    }
  }
}
