package io.matriarch.dcs.consul;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.LeaderRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Term;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.store.LeaseClaim;
import io.matriarch.core.store.LeaseResult;
import io.matriarch.core.store.LeaseToken;
import io.matriarch.core.store.OutcomeUnknownException;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.WriteResult;
import io.matriarch.core.wire.FailsafeCodec;
import io.matriarch.core.wire.KeyLayout;
import io.matriarch.core.wire.StatusCodec;
import io.matriarch.dcs.consul.ConsulKeys.Entry;
import io.matriarch.dcs.consul.ConsulKeys.Session;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader key, bound to a session of its own. Its create index is the term. The guarantee is the
 * session's lock delay and not its TTL, because a session can end at any moment. A release deletes
 * the key while the session lives, so no delay follows it. Calls come one at a time, from any
 * thread.
 */
final class ConsulLease {
  /** The cluster's keys as a renewal found them. */
  record Proof(MonoTime sentAt, Map<String, Entry> entries) {}

  private static final Logger LOG = LoggerFactory.getLogger(ConsulLease.class);

  private final ConsulKeys consul;
  private final KeyLayout keys;
  private final Ticker ticker;
  private volatile Optional<Session> session = Optional.empty();
  private volatile Optional<LeaseToken> held = Optional.empty();
  private volatile Optional<String> abandoned = Optional.empty();
  private volatile Map<String, String> published = Map.of();
  private volatile Optional<Proof> proof = Optional.empty();
  private volatile boolean delayed;

  ConsulLease(ConsulKeys consul, KeyLayout keys, Ticker ticker) {
    this.consul = consul;
    this.keys = keys;
    this.ticker = ticker;
  }

  Optional<LeaderRecord> record(Entry key) {
    return ConsulStore.name(key.text())
        .map(
            holder ->
                new LeaderRecord(
                    holder,
                    new Term(key.createIndex()),
                    isOurs(key),
                    Long.toString(key.modifyIndex()),
                    Optional.empty()));
  }

  /** Of the last renewal, if that succeeded. */
  Optional<Proof> proof() {
    return proof;
  }

  private boolean isOurs(Entry key) {
    return session.filter(own -> own.id().equals(key.session())).isPresent();
  }

  LeaseResult acquire(LeaseClaim claim, Call call) throws StoreException {
    Optional<Entry> found = consul.get(keys.leader(), call);
    if (found.filter(key -> !isOurs(key) && !mayReplace(key, claim)).isPresent()) {
      delayed = false;
      return refused(found);
    }
    MonoTime sentAt = ticker.now();
    Session own = session.orElse(null);
    if (own == null || !consul.renew(own, call)) {
      found = found.filter(key -> !isOurs(key));
      own = consul.createLeaderSession(call);
      session = Optional.of(own);
    }
    List<Map<String, Object>> steps = new ArrayList<>();
    if (found.filter(this::isOurs).isPresent()) {
      steps.add(ConsulKeys.isHeldBy(keys.leader(), own));
    } else {
      steps.add(
          found
              .map(key -> ConsulKeys.hasIndex(keys.leader(), key.modifyIndex()))
              .orElse(ConsulKeys.operation("check-not-exists", keys.leader())));
      steps.add(ConsulKeys.operation("delete", keys.leader()));
      steps.add(ConsulKeys.lock(keys.leader(), claim.name().value(), own));
    }
    Optional<Entry> key = consul.apply(steps, call).map(touched -> touched.get(touched.size() - 1));
    if (key.isEmpty()) {
      key = consul.get(keys.leader(), call); // An earlier claim of ours may have come late.
    }
    if (key.isEmpty() && !delayed) {
      LOG.info(
          "Consul refuses the free key {} until the lock delay of its last session is over",
          keys.leader());
    }
    delayed = key.isEmpty();
    if (key.filter(this::isOurs).isEmpty()) {
      return refused(key);
    }
    LeaseToken token = new LeaseToken(new Term(key.get().createIndex()), own.id());
    held = Optional.of(token);
    published = Map.of();
    return new LeaseResult.Held(token, sentAt, own.lockDelay());
  }

  private boolean mayReplace(Entry key, LeaseClaim claim) {
    return record(key).isEmpty() && key.session().isEmpty()
        || key.text().equals(claim.name().value())
            && (claim.adoptOwnRecord() || abandoned.equals(Optional.of(key.session())));
  }

  private LeaseResult refused(Optional<Entry> key) {
    return new LeaseResult.Refused(key.flatMap(this::record).map(LeaderRecord::holder));
  }

  LeaseResult renew(LeaseToken token, LeaderBeacon beacon, Call call) throws StoreException {
    Optional<Session> own = sessionOf(token);
    if (own.isEmpty()) {
      return new LeaseResult.Lost("the lease is over");
    }
    MonoTime sentAt = ticker.now();
    Map<String, String> documents = documents(beacon);
    List<Map<String, Object>> steps =
        guarded(own.get(), documents.equals(published) ? Map.of() : documents);
    steps.add(ConsulKeys.operation("get-tree", keys.base() + "/"));
    proof = Optional.empty();
    published = Map.of();
    // A server renews a session without asking the others; only the transaction proves the lease.
    Optional<List<Entry>> found =
        consul.renew(own.get(), call) ? consul.apply(steps, call) : Optional.empty();
    if (found.isEmpty()) {
      abandon();
      return new LeaseResult.Lost("the leader key is not ours any more");
    }
    published = documents;
    Map<String, Entry> entries = new TreeMap<>();
    found.get().forEach(entry -> entries.put(entry.key(), entry));
    proof = Optional.of(new Proof(sentAt, entries));
    return new LeaseResult.Held(token, sentAt, own.get().lockDelay());
  }

  WriteResult release(LeaseToken token, LeaderBeacon last, Call call) throws StoreException {
    Optional<Session> own = sessionOf(token);
    if (own.isEmpty()) {
      return WriteResult.CONFLICT;
    }
    List<Map<String, Object>> steps = guarded(own.get(), documents(last));
    steps.add(ConsulKeys.operation("delete", keys.leader()));
    try {
      boolean applied = consul.apply(steps, call).isPresent();
      abandon();
      return applied ? WriteResult.APPLIED : WriteResult.CONFLICT;
    } catch (OutcomeUnknownException unknown) {
      abandon();
      throw unknown;
    }
  }

  void close(Call call) throws StoreException {
    Optional<Session> own = session;
    if (own.isPresent()) {
      // The key goes first: the end of a session that holds it would start the lock delay.
      consul.apply(
          List.of(
              ConsulKeys.isHeldBy(keys.leader(), own.get()),
              ConsulKeys.operation("delete", keys.leader())),
          call);
      consul.destroy(own.get(), call);
    }
  }

  private Optional<Session> sessionOf(LeaseToken token) {
    return session.filter(
        own -> own.id().equals(token.handle()) && held.equals(Optional.of(token)));
  }

  /** The session is never renewed again, and expires. */
  private void abandon() {
    proof = Optional.empty();
    abandoned = session.map(Session::id);
    session = Optional.empty();
  }

  private List<Map<String, Object>> guarded(Session own, Map<String, String> documents) {
    List<Map<String, Object>> steps =
        new ArrayList<>(List.of(ConsulKeys.isHeldBy(keys.leader(), own)));
    documents.forEach((key, text) -> steps.add(ConsulKeys.set(key, text)));
    return steps;
  }

  private Map<String, String> documents(LeaderBeacon beacon) {
    Map<String, String> documents = new TreeMap<>();
    if (beacon.position() > 0) {
      documents.put(keys.status(), StatusCodec.encode(beacon));
    }
    beacon
        .failsafe()
        .ifPresent(members -> documents.put(keys.failsafe(), FailsafeCodec.encode(members)));
    return documents;
  }
}
