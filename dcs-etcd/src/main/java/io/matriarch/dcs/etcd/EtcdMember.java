package io.matriarch.dcs.etcd;

import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.WriteResult;
import io.matriarch.core.wire.KeyLayout;
import io.matriarch.core.wire.MemberCodec;
import io.matriarch.dcs.support.SharedLeases;
import java.time.Duration;
import java.util.Optional;

/**
 * Keeps the node's own record, with a lease that each announcement prolongs. One announcement at a
 * time.
 */
final class EtcdMember {

  /** What was written last, with which lease, and the revision it got. */
  private record Written(Leases.Lease lease, String key, String text, long revision) {
    boolean says(String otherKey, String otherText) {
      return key.equals(otherKey) && text.equals(otherText);
    }
  }

  private final KeyLayout keys;
  private final Calls calls;
  private final OwnRecord record;
  private Optional<Leases.Lease> lease = Optional.empty();
  private volatile Optional<Leases.Alive> prolonged = Optional.empty();
  private Optional<Written> last = Optional.empty();
  private volatile Optional<SharedLeases<Leases.Lease>> shared = Optional.empty();
  private volatile Optional<SharedLeases<Leases.Lease>.Share> share = Optional.empty();

  EtcdMember(KeyLayout keys, Calls calls, OwnRecord record) {
    this.record = record;
    this.keys = keys;
    this.calls = calls;
  }

  void share(SharedLeases<Leases.Lease> leases) {
    shared = Optional.of(leases);
  }

  /** The record's share in a lease of the connection. Does not block. */
  Optional<SharedLeases<Leases.Lease>.Share> share() {
    return share;
  }

  synchronized WriteResult announce(MemberRecord self, Call call) throws StoreException {
    String key = keys.member(self.name());
    String text = MemberCodec.encode(self);
    Optional<Leases.Lease> before = lease.filter(it -> !it.asked().equals(call.ttl()));
    Optional<SharedLeases<Leases.Lease>.Share> shareBefore = share;
    if (before.isPresent()) {
      lease = Optional.empty();
    }
    calls.repeatable(key, call, attempt -> announce(attempt, key, text, call.ttl()));
    if (before.isPresent()) {
      // The record is bound to the new one by now.
      Leases.giveUp(calls, before.get(), shareBefore, key, call);
    }
    return WriteResult.APPLIED;
  }

  /** The last keep-alive, if that was answered. Does not block. */
  Optional<Leases.Alive> prolonged() {
    return prolonged;
  }

  /** Takes the record away; nothing may be announced after. */
  synchronized void withdraw(Call call) {
    try {
      if (lease.isPresent()) {
        Leases.giveUp(calls, lease.get(), share, keys.members(), call);
      }
    } catch (StoreException goesByItself) {
      // Nothing prolongs its lease.
    }
    lease = Optional.empty();
  }

  private Void announce(Attempt attempt, String key, String text, Duration ttl) throws Failure {
    if (lease.isPresent() && !isAlive(attempt, lease.get())) {
      lease = Optional.empty();
    }
    while (lease.isEmpty() && shared.isPresent()) {
      share = Optional.of(Leases.join(attempt, shared.get(), key, ttl));
      last = Optional.empty();
      lease = share.map(it -> it.lease());
      if (!isAlive(attempt, lease.get())) {
        lease = Optional.empty();
      }
    }
    if (lease.isEmpty()) {
      lease = Optional.of(Leases.grant(attempt, ttl));
    }
    Leases.Lease mine = lease.get();
    boolean same = last.filter(it -> it.lease() == mine && it.says(key, text)).isPresent();
    if (same && record.isUntouched()) {
      return null;
    }
    long doubts = record.asking(key);
    if (!same || revision(attempt, key) != last.get().revision()) {
      last = Optional.of(new Written(mine, key, text, put(attempt, key, text, mine)));
    }
    record.stands(last.get().revision(), doubts);
    return null;
  }

  private boolean isAlive(Attempt attempt, Leases.Lease lease) throws Failure {
    try {
      prolonged = Leases.prolong(attempt, lease);
      if (prolonged.isEmpty()) {
        share.ifPresent(SharedLeases.Share::leaseIsGone);
        return false;
      }
      MonoTime end = prolonged.get().sentAt().plus(prolonged.get().lasts());
      return share.map(it -> it.extend(end)).orElse(true);
    } catch (Failure failure) {
      prolonged = Optional.empty();
      throw failure;
    }
  }

  /** In which revision it was written last; 0: it is not there. */
  private static long revision(Attempt attempt, String key) throws Failure {
    GetOption option = GetOption.builder().withKeysOnly(true).build();
    return attempt
        .await(client -> client.getKVClient().get(Bytes.of(key), option))
        .getKvs()
        .stream()
        .mapToLong(KeyValue::getModRevision)
        .sum();
  }

  private static long put(Attempt attempt, String key, String text, Leases.Lease lease)
      throws Failure {
    PutOption bound = PutOption.builder().withLeaseId(lease.id()).build();
    return attempt
        .await(client -> client.getKVClient().put(Bytes.of(key), Bytes.of(text), bound))
        .getHeader()
        .getRevision();
  }
}
