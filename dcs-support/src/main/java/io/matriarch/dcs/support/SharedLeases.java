package io.matriarch.dcs.support;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreRejectedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leases or sessions that the stores of one connection share: usually one for each ttl.
 *
 * <p>The other users keep such a lease alive, so the server no longer removes the key of a store
 * that is silent or has gone. A sweep removes each key of the lease that has no live {@link Share}.
 * A removal compares the key's version, and may arrive late. A store must therefore write a key
 * anew that it finds on its lease, before it relies on it. A lease ends with its last share.
 *
 * <p>Thread safe. Only {@link Share#leave} waits for a server.
 *
 * @param <L> the store's name for a lease
 */
public final class SharedLeases<L> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SharedLeases.class);
  private static final Duration REQUEST_TIME = Duration.ofSeconds(3);
  private static final int MOST_SWEEPS_PER_TTL = 20;

  /**
   * The requests of a sweep. Each blocks until the call's deadline at most.
   *
   * @param <L> the store's name for a lease
   */
  public interface Server<L> {
    /**
     * {@return the keys that may be bound to the lease}
     *
     * @param lease which one
     * @param left keys whose share ended lately, for a server that cannot list a lease's keys
     * @param call until when
     * @throws StoreException the sweep is repeated
     */
    Collection<String> keys(L lease, Set<String> left, Call call) throws StoreException;

    /**
     * {@return the key's version, if the key is bound to this lease}
     *
     * @param lease which one
     * @param key its path
     * @param call until when
     * @throws StoreException the sweep is repeated
     */
    OptionalLong version(L lease, String key, Call call) throws StoreException;

    /**
     * Removes the key if it still has this version.
     *
     * @param key its path
     * @param version as {@link #version} gave it
     * @param call until when
     * @throws StoreException the sweep is repeated
     */
    void remove(String key, long version, Call call) throws StoreException;

    /**
     * Ends the lease with all its keys.
     *
     * @param lease which one
     * @param call until when
     * @throws StoreException it is left to expire
     */
    void end(L lease, Call call) throws StoreException;
  }

  private final Ticker ticker;
  private final Server<L> server;
  private final Background background;
  private final List<Lease> open = new ArrayList<>();

  /**
   * Starts no thread yet.
   *
   * @param store its name, for the thread's
   * @param ticker the connection's clock
   * @param server makes the requests
   */
  public SharedLeases(String store, Ticker ticker, Server<L> server) {
    this.ticker = ticker;
    this.server = server;
    background = new Background("matriarch-" + store + "-sweep", ticker);
  }

  /**
   * {@return a share that lasts for a ttl; empty if a lease has to be made} Two claimants of one
   * key never get the same lease. The lease may have expired, so the caller renews it first.
   *
   * @param key the path that is to be bound
   * @param ttl that the lease was asked for with
   */
  public synchronized Optional<Share> join(String key, Duration ttl) {
    return open.stream()
        .filter(lease -> lease.ttl.equals(ttl) && !lease.isUsedFor(key))
        .findFirst()
        .map(lease -> lease.enter(key));
  }

  /**
   * {@return as {@link #join}, or else a share in the new lease} If another caller was faster, the
   * new lease stays empty and expires.
   *
   * @param key the path that is to be bound
   * @param ttl that the lease was asked for with
   * @param made a lease that the server has just granted
   */
  public synchronized Share add(String key, Duration ttl, L made) {
    return join(key, ttl)
        .orElseGet(
            () -> {
              Lease lease = new Lease(made, ttl);
              open.add(lease);
              return lease.enter(key);
            });
  }

  /** Ends the sweeps, within a second. Leases that are still used are left to expire. */
  @Override
  public void close() {
    background.close();
  }

  /** Guarded by the outer object, which is never locked during a request. */
  private final class Lease {
    private final L name;
    private final Duration ttl;
    private final Map<String, Share> shares = new HashMap<>();

    /** Until when a key is looked for: a write whose answer was lost may still bring it back. */
    private final Map<String, MonoTime> left = new HashMap<>();

    private final Background.Job sweeps = background.job(this::sweep);
    private boolean gone;
    private boolean failing;

    Lease(L name, Duration ttl) {
      this.name = name;
      this.ttl = ttl;
    }

    Share enter(String key) {
      Share share = new Share(this, key, ticker.now().plus(ttl));
      shares.put(key, share);
      sweeps.runBy(share.until);
      return share;
    }

    boolean isUsedFor(String key) {
      synchronized (SharedLeases.this) {
        Share share = shares.get(key);
        return share != null && !share.isOver();
      }
    }

    /** True if this was the last share; nobody can join any more then. */
    boolean remove(Share share) {
      if (!shares.remove(share.key, share)) {
        return false;
      }
      left.put(share.key, ticker.now().plus(ttl.multipliedBy(2)));
      return shares.isEmpty() && open.remove(this);
    }

    void sweepSoon() {
      sweeps.runBy(soon());
    }

    private MonoTime soon() {
      return ticker.now().plus(ttl.dividedBy(MOST_SWEEPS_PER_TTL));
    }

    private void sweep() {
      MonoTime begun = ticker.now();
      Set<String> suspects;
      boolean unused;
      synchronized (SharedLeases.this) {
        if (gone) {
          return;
        }
        shares.values().stream().filter(Share::isOver).toList().forEach(this::remove);
        suspects = Set.copyOf(left.keySet());
        unused = shares.isEmpty();
        gone = unused;
        MonoTime next =
            shares.values().stream()
                .map(share -> share.until)
                .reduce(MonoTime.MAX, MonoTime::earlier);
        sweeps.runBy(MonoTime.later(soon(), MonoTime.earlier(next, begun.plus(ttl))));
      }
      try {
        removeUnused(server.keys(name, suspects, call()));
        if (unused) {
          server.end(name, call());
        }
        synchronized (SharedLeases.this) {
          left.values().removeIf(begun::hasReached);
        }
        failing = false;
      } catch (StoreException | RuntimeException e) {
        if (!failing && !unused && !suspects.isEmpty()) {
          LOG.warn(
              "{} may stay in the store until it can be removed: {}",
              Collections.min(suspects),
              e.getMessage());
          failing = true;
        }
        sweepSoon();
      }
    }

    /** A key that the server refuses to remove does not keep the others. */
    private void removeUnused(Collection<String> keys) throws StoreException {
      Optional<StoreRejectedException> refusal = Optional.empty();
      for (String key : keys) {
        try {
          removeIfUnused(key, call());
        } catch (StoreRejectedException e) {
          refusal = Optional.of(e);
        }
      }
      if (refusal.isPresent()) {
        throw refusal.get();
      }
    }

    /** A share that begins after the second check writes another version. */
    void removeIfUnused(String key, Call call) throws StoreException {
      if (isUsedFor(key)) {
        return;
      }
      OptionalLong version = server.version(name, key, call);
      if (version.isPresent() && !isUsedFor(key)) {
        server.remove(key, version.getAsLong(), call);
      }
    }

    private Call call() {
      return new Call(ticker.now().plus(REQUEST_TIME), ttl);
    }
  }

  /** One store's right to keep one key on a lease. Once it is over it stays so. */
  public final class Share {
    private final Lease lease;
    private final String key;
    private MonoTime until;

    private Share(Lease lease, String key, MonoTime until) {
      this.lease = lease;
      this.key = key;
      this.until = until;
    }

    /** {@return the lease that the key is to be bound to} */
    public L lease() {
      return lease.name;
    }

    /** {@return whether the key may be removed, or is gone with the lease} */
    public boolean isOver() {
      synchronized (SharedLeases.this) {
        return lease.gone || !equals(lease.shares.get(key)) || ticker.now().hasReached(until);
      }
    }

    /**
     * Keeps the sweep away from the key. To be called before a guarantee is given.
     *
     * @param end of the guarantee
     * @return false if the share is over, and no guarantee may be given
     */
    public boolean extend(MonoTime end) {
      synchronized (SharedLeases.this) {
        if (isOver()) {
          return false;
        }
        until = MonoTime.later(until, end);
        return true;
      }
    }

    /** Ends all shares in the lease, because the server does not know it any more. */
    public void leaseIsGone() {
      synchronized (SharedLeases.this) {
        lease.gone = true;
        open.remove(lease);
      }
    }

    /** Ends the share, and has the key removed soon. */
    public void drop() {
      synchronized (SharedLeases.this) {
        lease.remove(this);
        lease.sweepSoon();
      }
    }

    /**
     * Ends the share and removes the key now; the last share ends the lease instead.
     *
     * @param call until when this blocks at most
     * @throws StoreException the key is removed later, or expires
     */
    public void leave(Call call) throws StoreException {
      boolean last;
      synchronized (SharedLeases.this) {
        if (lease.gone) {
          return;
        }
        last = lease.remove(this);
        lease.gone = last;
      }
      if (last) {
        server.end(lease.name, call);
        return;
      }
      try {
        lease.removeIfUnused(key, call);
      } catch (StoreException later) {
        lease.sweepSoon();
        throw later;
      }
    }
  }
}
