package io.matriarch.dcs.consul;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.store.StoreException;
import io.matriarch.dcs.consul.ConsulKeys.Session;
import io.matriarch.dcs.support.SharedLeases;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The sessions that may hold this client's leader key: one, or two while the key moves. A session
 * that is forgotten here expires. Calls come one at a time; {@link #named} is thread safe.
 */
final class LeaderSessions {
  private static final Duration LONGEST_WAIT = Duration.ofSeconds(1);

  private final ConsulClient client;
  private final ConsulKeys consul;
  private final Map<String, Session> own = new ConcurrentHashMap<>();
  private final Map<String, SharedLeases<Session>.Share> shares = new ConcurrentHashMap<>();
  private final String key;
  private Optional<CompletableFuture<Session>> coming = Optional.empty();
  private volatile Optional<SharedLeases<Session>> shared = Optional.empty();

  LeaderSessions(ConsulClient client, ConsulKeys consul, String key) {
    this.client = client;
    this.consul = consul;
    this.key = key;
  }

  /** From now on the sessions are the connection's, and hold other elections' keys too. */
  void share(SharedLeases<Session> sessions) {
    shared = Optional.of(sessions);
  }

  boolean areShared() {
    return shared.isPresent();
  }

  Optional<SharedLeases<Session>.Share> shareIn(String id) {
    return Optional.ofNullable(shares.get(id));
  }

  /**
   * Keeps the key from being swept before then, also from a session that it may be moving to.
   *
   * @param id the session that holds the key; empty if none does
   * @return false if it is too late for that
   */
  boolean guarantee(String id, MonoTime end) {
    shares.values().forEach(share -> share.extend(end));
    return id.isEmpty() || isUsable(id);
  }

  private boolean isUsable(String id) {
    return shared.isEmpty() || shareIn(id).filter(share -> !share.isOver()).isPresent();
  }

  private Session open(Call call) throws StoreException {
    if (shared.isEmpty()) {
      return consul.createLeaderSession(call);
    }
    SharedLeases<Session>.Share share =
        consul.join(shared.get(), key, () -> consul.createLeaderSession(call), call);
    shares.put(share.lease().id(), share);
    add(share.lease());
    return share.lease();
  }

  Optional<Session> named(String id) {
    return Optional.ofNullable(own.get(id));
  }

  /** Begins to get a live session for a claim: the one of an earlier claim, or a new one. */
  CompletableFuture<Session> forClaim(Call call) {
    Optional<Session> earlier = fitting(call);
    return client.beside(
        () ->
            earlier.isPresent() && consul.renew(earlier.get().id(), call)
                ? earlier.get()
                : open(call));
  }

  /** Fails while one of the configured checks fails, because Consul then grants no session. */
  void requireChecks(Call call) throws StoreException {
    if (consul.hasChecks()) {
      add(client.await(forClaim(call), call));
    }
  }

  /** A session with the call's ttl. A renewal does not wait long for it; the next one gets it. */
  Optional<Session> forMove(Call call) {
    Optional<Session> ready = fitting(call);
    if (ready.isPresent()) {
      return ready;
    }
    CompletableFuture<Session> creation =
        coming
            .filter(earlier -> !earlier.isCompletedExceptionally())
            .orElseGet(() -> client.beside(() -> open(call)));
    coming = Optional.of(creation);
    Duration wait =
        Collections.min(List.of(LONGEST_WAIT, call.remaining(client.ticker.now()).dividedBy(4)));
    try {
      add(client.await(creation, new Call(client.ticker.now().plus(wait), call.ttl())));
      coming = Optional.empty();
    } catch (StoreException notYet) {
      return Optional.empty();
    }
    return fitting(call);
  }

  private Optional<Session> fitting(Call call) {
    return own.values().stream()
        .filter(session -> session.ttl().equals(call.ttl()) && isUsable(session.id()))
        .findAny();
  }

  void add(Session session) {
    own.put(session.id(), session);
  }

  /** Does not wait: no guarantee rests on a session's TTL. */
  void prolong(Call call) {
    own.keySet().forEach(id -> client.beside(() -> consul.renew(id, call)));
  }

  void keepOnly(String id) {
    own.keySet().retainAll(List.of(id));
    // The other shares run out, since a late move may yet bind the key to one of them.
    shares.keySet().retainAll(List.of(id));
  }

  void forgetAll() {
    own.clear();
    shares.values().forEach(SharedLeases.Share::drop);
    shares.clear();
    coming = Optional.empty();
  }

  boolean isEmpty() {
    return own.isEmpty();
  }

  void destroyAll(Call call) throws StoreException {
    for (SharedLeases<Session>.Share share : shares.values()) {
      share.leave(call);
    }
    if (shared.isEmpty()) {
      for (Session session : own.values()) {
        consul.destroy(session, call);
      }
    }
  }
}
