package io.matriarch.dcs.etcd;

import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.TxnResponse;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.LeaderRecord;
import io.matriarch.core.model.Term;
import io.matriarch.core.store.LeaseClaim;
import io.matriarch.core.store.LeaseResult;
import io.matriarch.core.store.LeaseToken;
import io.matriarch.core.store.OutcomeUnknownException;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreUnavailableException;
import io.matriarch.core.store.WriteResult;
import io.matriarch.core.wire.KeyLayout;
import io.matriarch.dcs.support.SharedLeases;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * One node's claims to the leader key: one holding at a time, begun by a claim, over with release,
 * definite loss, or the end of its lease. Thread safe.
 */
final class EtcdLease {
  private final KeyLayout keys;
  private final LeaderKey key;
  private final Renewal renewal;
  private final Calls calls;
  private final ReentrantLock turn = new ReentrantLock();
  private volatile Optional<Holding> current = Optional.empty();
  private Optional<Holding> givenUp = Optional.empty();
  private volatile boolean closed;
  private volatile Optional<SharedLeases<Leases.Lease>> shared = Optional.empty();

  EtcdLease(KeyLayout keys, Calls calls) {
    this.keys = keys;
    this.key = new LeaderKey(keys);
    this.renewal = new Renewal(keys, key);
    this.calls = calls;
  }

  void share(SharedLeases<Leases.Lease> leases) {
    shared = Optional.of(leases);
  }

  /** The holding, if the token names it. Does not wait for a renewal. */
  Optional<Holding> holding(LeaseToken token) {
    return current.filter(mine -> mine.isNamed(token));
  }

  LeaseResult acquire(LeaseClaim claim, Call call) throws StoreException {
    takeTurn(call);
    try {
      if (closed) {
        throw EtcdFailures.closed();
      }
      LeaseResult result =
          calls.repeatable(keys.leader(), call, attempt -> claim(attempt, claim, call.ttl()));
      if (!(result instanceof LeaseResult.Held)) {
        abandon(call);
      }
      return result;
    } finally {
      turn.unlock();
    }
  }

  LeaseResult renew(LeaseToken token, LeaderBeacon beacon, Call call) throws StoreException {
    takeTurn(call);
    try {
      Optional<Holding> mine = holding(token);
      if (mine.isEmpty()) {
        return new LeaseResult.Lost("the lease is over");
      }
      if (closed) {
        throw EtcdFailures.closed();
      }
      LeaseResult result =
          calls.repeatable(
              keys.leader(), call, attempt -> renew(attempt, mine.get(), beacon, call.ttl()));
      if (result instanceof LeaseResult.Lost) {
        abandon(call);
      }
      return result;
    } finally {
      turn.unlock();
    }
  }

  private LeaseResult renew(Attempt attempt, Holding mine, LeaderBeacon beacon, Duration ttl)
      throws Failure {
    LeaseResult result = renewal.run(attempt, mine, beacon, ttl);
    return result instanceof LeaseResult.Held held && !mine.guarantees(held)
        ? new LeaseResult.Lost("the leader key was not renewed in time")
        : result;
  }

  WriteResult release(LeaseToken token, LeaderBeacon last, Call call) throws StoreException {
    takeTurn(call);
    try {
      Optional<Holding> mine = holding(token);
      if (mine.isEmpty()) {
        return WriteResult.CONFLICT;
      }
      return release(mine.get(), last, call);
    } finally {
      turn.unlock();
    }
  }

  /** The key's revision, if it is held under exactly this token. Does not wait for a renewal. */
  OptionalLong beginPeerLease(LeaseToken token) {
    return current.map(mine -> mine.beginPeerLease(token)).orElse(OptionalLong.empty());
  }

  /** The term of a record that belongs to the live claim, also if the claim's answer was lost. */
  Optional<Term> ownTerm(KeyValue record) {
    return current
        .filter(mine -> mine.owns(record.getLease()) && !mine.isOver())
        .map(mine -> mine.term.orElse(new Term(record.getModRevision())));
  }

  /** Gives the key up; nothing can be claimed or renewed any more. */
  void close(Call call) {
    stop(call);
    inTurn(call, () -> abandon(call));
  }

  /**
   * Nothing can be claimed or renewed any more. A key that is held stays until it is released, or
   * its lease expires: its holder does not know.
   *
   * @return for how long it may stay
   */
  Duration stop(Call call) {
    closed = true;
    inTurn(
        call,
        () -> {
          if (current.filter(mine -> mine.term.isPresent()).isEmpty()) {
            abandon(call);
          }
        });
    return current.map(mine -> mine.lease.granted()).orElse(Duration.ZERO);
  }

  private void inTurn(Call call, Runnable action) {
    try {
      takeTurn(call);
    } catch (StoreException busy) {
      // What there is expires.
      return;
    }
    try {
      action.run();
    } finally {
      turn.unlock();
    }
  }

  /** May be repeated, even if an earlier one is applied only later: the lease tells whose it is. */
  private LeaseResult claim(Attempt attempt, LeaseClaim claim, Duration ttl) throws Failure {
    if (current.filter(mine -> mine.term.isPresent()).isPresent()) {
      LeaseResult renewed = renew(attempt, current.get(), LeaderBeacon.EMPTY, ttl);
      if (renewed instanceof LeaseResult.Held) {
        return renewed;
      }
      current.get().share.ifPresent(SharedLeases.Share::drop);
      current = Optional.empty();
    }
    Optional<Leases.Alive> alive = prolong(attempt);
    while (alive.isEmpty() && shared.isPresent()) {
      current =
          Optional.of(
              new Holding(claim.name(), Leases.join(attempt, shared.get(), keys.leader(), ttl)));
      alive = prolong(attempt);
    }
    if (alive.isEmpty()) {
      current = Optional.of(new Holding(claim.name(), Leases.grant(attempt, ttl)));
    }
    Holding mine = current.get();
    TxnResponse taken = key.take(attempt, claim.name(), mine.lease);
    Optional<KeyValue> inTheWay = taken.isSucceeded() ? Optional.empty() : LeaderKey.found(taken);
    if (inTheWay
        .filter(
            record ->
                isAdoptable(record, claim) || isStale(record, claim) || isLeftOver(record, mine))
        .isPresent()) {
      long revision = inTheWay.get().getModRevision();
      taken = key.replace(attempt, revision, claim.name(), mine.lease).await();
      inTheWay = taken.isSucceeded() ? Optional.empty() : LeaderKey.found(taken);
    }
    if (taken.isSucceeded()) {
      mine.took(taken.getHeader().getRevision());
    } else if (inTheWay.filter(record -> mine.owns(record.getLease())).isPresent()) {
      mine.took(inTheWay.get().getModRevision());
    } else {
      return new LeaseResult.Refused(inTheWay.flatMap(EtcdReader::holder));
    }
    if (alive.isPresent()) {
      Renewal.checkTerm(alive.get(), taken.getHeader().getRaftTerm());
    }
    LeaseResult.Held held =
        alive
            .map(proof -> mine.held(proof.sentAt(), proof.lasts()))
            .orElseGet(() -> mine.held(mine.lease.sentAt(), mine.lease.granted()));
    if (!mine.guarantees(held)) {
      throw new Failure(Failure.Kind.UNKNOWN, "the claim has outlasted its lease", null);
    }
    return held;
  }

  /** Empty if there is no claim with a live lease. */
  private Optional<Leases.Alive> prolong(Attempt attempt) throws Failure {
    if (current.isEmpty() || current.get().isOver()) {
      return Optional.empty();
    }
    Holding mine = current.get();
    Optional<Leases.Alive> alive = Leases.prolong(attempt, mine.lease);
    if (alive.isEmpty()) {
      mine.usedShare().ifPresent(SharedLeases.Share::leaseIsGone);
    }
    return alive;
  }

  /**
   * A record on the shared lease that no live claim relies on. It may be an earlier term's, or its
   * removal may be under way, so it is replaced and never adopted.
   */
  private static boolean isLeftOver(KeyValue record, Holding mine) {
    return mine.share.isPresent() && mine.owns(record.getLease()) && !mine.isOver();
  }

  /** A record of the own name that nobody is behind any more: given up here, or by evidence. */
  private boolean isAdoptable(KeyValue record, LeaseClaim claim) {
    return EtcdReader.holder(record).equals(Optional.of(claim.name()))
        && ownTerm(record).isEmpty()
        && (claim.adoptOwnRecord() || givenUp.filter(it -> it.wrote(record)).isPresent());
  }

  /** A record without a lease never expires: the claimant has waited for it, or it names nobody. */
  private static boolean isStale(KeyValue record, LeaseClaim claim) {
    Optional<String> waitedFor = claim.expired().map(LeaderRecord::fingerprint);
    return record.getLease() == 0
        && (EtcdReader.holder(record).isEmpty()
            || waitedFor.equals(Optional.of(EtcdReader.fingerprint(record))));
  }

  private WriteResult release(Holding mine, LeaderBeacon last, Call call) throws StoreException {
    try {
      boolean ours = calls.once(keys.leader(), call, attempt -> giveUp(attempt, mine, last));
      abandon(call);
      return ours ? WriteResult.APPLIED : WriteResult.CONFLICT;
    } catch (OutcomeUnknownException unknown) {
      abandon(call);
      throw unknown;
    }
  }

  /** True if it was ours until now. */
  private boolean giveUp(Attempt attempt, Holding mine, LeaderBeacon last) throws Failure {
    try {
      return key.giveUp(attempt, mine.revision, key.status(last)).isSucceeded();
    } catch (Failure failure) {
      if (!failure.is(Failure.Kind.REJECTED)) {
        throw failure;
      }
      // Servers that take no writes still end a lease, and its key with it.
      boolean ours = key.look(attempt).shows(mine.revision);
      if (mine.usedShare().isEmpty()) {
        Leases.revoke(attempt, mine.lease);
      }
      return ours;
    }
  }

  /** Ends the claim and, if there is time, its lease; if not it expires. */
  private void abandon(Call call) {
    Optional<Holding> mine = current;
    current = Optional.empty();
    mine.ifPresent(
        it -> {
          givenUp = mine;
          try {
            for (Leases.Lease lease : it.leases()) {
              Leases.giveUp(calls, lease, it.share, keys.leader(), call);
            }
          } catch (StoreException goesByItself) {
            // Nothing prolongs it.
          }
        });
  }

  private void takeTurn(Call call) throws StoreUnavailableException {
    try {
      Duration left = call.remaining(calls.ticker().now());
      if (turn.tryLock(left.toNanos(), TimeUnit.NANOSECONDS)) {
        return;
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
    throw new StoreUnavailableException("another call about the leader key takes too long", null);
  }
}
