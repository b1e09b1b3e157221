package io.matriarch.dcs.etcd;

import io.etcd.jetcd.KeyValue;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Term;
import io.matriarch.core.store.LeaseResult;
import io.matriarch.core.store.LeaseToken;
import io.matriarch.dcs.support.SharedLeases;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One claim to the leader key, its lease, and what came of it. One thread at a time changes it; any
 * may call {@link #owns} and {@link #beginPeerLease}, and read the term.
 */
final class Holding {
  final NodeName name;

  /** Present if other elections use the claim's lease too. */
  final Optional<SharedLeases<Leases.Lease>.Share> share;

  /** What is known to stand beside the leader key, by key. */
  final Map<String, String> written = new HashMap<>();

  volatile Leases.Lease lease;

  /** A lease with a changed ttl, which the key may be bound to at any moment. */
  volatile Optional<Leases.Lease> next = Optional.empty();

  /** The revision that took the key. It stays when the key moves, unless it has a peer lease. */
  volatile Optional<Term> term = Optional.empty();

  /** The revision that wrote the key last; each write compares it. */
  long revision;

  boolean unpublished;

  private boolean hasPeerLease;

  /** Terms from this one on name the holding: the caller may have missed the end of a move. */
  private long firstTerm;

  /** Outlasts a change of the lease, so that a token from before that still renews. */
  private final String handle;

  Holding(NodeName name, Leases.Lease lease) {
    this(name, lease, Optional.empty());
  }

  Holding(NodeName name, SharedLeases<Leases.Lease>.Share share) {
    this(name, share.lease(), Optional.of(share));
  }

  private Holding(
      NodeName name, Leases.Lease lease, Optional<SharedLeases<Leases.Lease>.Share> share) {
    this.share = share;
    this.name = name;
    this.lease = lease;
    handle = lease.handle();
  }

  synchronized void took(long in) {
    firstTerm = in;
    term = Optional.of(new Term(in));
    revision = in;
  }

  /**
   * The key has been bound to the next lease; the former one expires empty. A move looks like an
   * adoption to a voter and so ends a peer lease, which the holder learns by a new term.
   */
  synchronized void moved(long in) {
    if (hasPeerLease) {
      term = Optional.of(new Term(in));
      hasPeerLease = false;
    }
    lease = next.orElseThrow();
    next = Optional.empty();
    revision = in;
  }

  boolean isNamed(LeaseToken token) {
    return handle.equals(token.handle()) && term.isPresent() && token.term().value() >= firstTerm;
  }

  /** The revision that a peer lease is written under; empty unless this is the newest token. */
  synchronized OptionalLong beginPeerLease(LeaseToken token) {
    if (!handle.equals(token.handle()) || !term.equals(Optional.of(token.term()))) {
      return OptionalLong.empty();
    }
    hasPeerLease = true;
    return OptionalLong.of(revision);
  }

  /** The share, as long as the key has not moved to a lease of its own. */
  Optional<SharedLeases<Leases.Lease>.Share> usedShare() {
    return share.filter(it -> it.lease().equals(lease));
  }

  /** The key on a shared lease may be removed at any moment, or be another claim's. */
  boolean isOver() {
    return usedShare().filter(SharedLeases.Share::isOver).isPresent();
  }

  /** False if the guarantee cannot be given, because the share is over. */
  boolean guarantees(LeaseResult.Held held) {
    MonoTime end = held.countedFrom().plus(held.guarantee());
    return usedShare().map(it -> it.extend(end)).orElse(true);
  }

  /** Whether this claim wrote the record. A shared lease does not tell that; the revision does. */
  boolean wrote(KeyValue record) {
    return owns(record.getLease()) && (share.isEmpty() || record.getModRevision() == revision);
  }

  boolean owns(long id) {
    return leases().stream().anyMatch(one -> one.id() == id);
  }

  List<Leases.Lease> leases() {
    // The next one is read first: it becomes the lease before it is forgotten.
    return next.map(coming -> List.of(lease, coming)).orElseGet(() -> List.of(lease));
  }

  LeaseResult.Held held(MonoTime sentAt, Duration lasts) {
    return new LeaseResult.Held(new LeaseToken(term.orElseThrow(), handle), sentAt, lasts);
  }
}
