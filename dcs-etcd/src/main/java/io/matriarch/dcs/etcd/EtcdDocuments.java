package io.matriarch.dcs.etcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.matriarch.core.model.Call;
import io.matriarch.core.store.DocumentKind;
import io.matriarch.core.store.Expected;
import io.matriarch.core.store.StoreDocument;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreRejectedException;
import io.matriarch.core.store.WriteResult;
import io.matriarch.core.wire.KeyLayout;
import io.matriarch.core.wire.PeerLeaseCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Writes and removes documents. A version is the revision in which the document was last written,
 * which no later one ever has again.
 */
final class EtcdDocuments {
  private final KeyLayout keys;
  private final Calls calls;

  EtcdDocuments(KeyLayout keys, Calls calls) {
    this.keys = keys;
    this.calls = calls;
  }

  WriteResult put(StoreDocument document, Expected expected, Call call) throws StoreException {
    return put(key(document.kind()), document.text(), expected, call);
  }

  WriteResult remove(DocumentKind kind, Expected expected, Call call) throws StoreException {
    return remove(key(kind), expected, call);
  }

  WriteResult putSync(Optional<String> text, Expected expected, Call call) throws StoreException {
    return text.isPresent()
        ? put(keys.sync(), text.get(), expected, call)
        : remove(keys.sync(), expected, call);
  }

  /** Writes the peer lease if the leader key is still in this revision. */
  WriteResult putPeerLease(long leaderRevision, String text, Expected expected, Call call)
      throws StoreException {
    List<Cmp> checks = new ArrayList<>(List.of(compared(Bytes.of(keys.peerLease()), expected)));
    checks.add(
        new Cmp(Bytes.of(keys.leader()), Cmp.Op.EQUAL, CmpTarget.modRevision(leaderRevision)));
    try {
      return changePeerLease(checks, call, peerLease(text));
    } catch (StoreRejectedException full) {
      // A full etcd still deletes, and no take-over passes its comparison after that.
      // A document that is gone already may be an earlier deletion whose answer was lost.
      if (PeerLeaseCodec.decode(text).filter(lease -> lease.voters().isEmpty()).isEmpty()) {
        throw full;
      }
      return changePeerLease(
          checks, call, Op.delete(Bytes.of(keys.peerLease()), DeleteOption.DEFAULT));
    }
  }

  /** A leader key that was last written before the peer lease is the one that it was put under. */
  WriteResult takeOver(long revision, String text, Call call) throws StoreException {
    ByteSequence leader = Bytes.of(keys.leader());
    List<Cmp> checks =
        List.of(
            new Cmp(Bytes.of(keys.peerLease()), Cmp.Op.EQUAL, CmpTarget.modRevision(revision)),
            new Cmp(leader, Cmp.Op.GREATER, CmpTarget.createRevision(0)),
            new Cmp(leader, Cmp.Op.LESS, CmpTarget.modRevision(revision)));
    return changePeerLease(checks, call, peerLease(text), Op.delete(leader, DeleteOption.DEFAULT));
  }

  private Op peerLease(String text) {
    return Op.put(Bytes.of(keys.peerLease()), Bytes.of(text), PutOption.DEFAULT);
  }

  /** The checks let one copy of the transaction pass at most, so several servers may be asked. */
  private WriteResult changePeerLease(List<Cmp> checks, Call call, Op... ops)
      throws StoreException {
    Cmp[] all = checks.toArray(Cmp[]::new);
    TxnResponse done =
        calls.repeatable(
            keys.peerLease(),
            call,
            attempt ->
                attempt
                    .hurried()
                    .await(client -> client.getKVClient().txn().If(all).Then(ops).commit()));
    return done.isSucceeded() ? WriteResult.APPLIED : WriteResult.CONFLICT;
  }

  private WriteResult put(String key, String text, Expected expected, Call call)
      throws StoreException {
    ByteSequence at = Bytes.of(key);
    Op put = Op.put(at, Bytes.of(text), PutOption.DEFAULT);
    TxnResponse done = calls.once(key, call, attempt -> commit(attempt, at, expected, put));
    return done.isSucceeded() ? WriteResult.APPLIED : WriteResult.CONFLICT;
  }

  private WriteResult remove(String key, Expected expected, Call call) throws StoreException {
    ByteSequence at = Bytes.of(key);
    Op delete = Op.delete(at, DeleteOption.DEFAULT);
    TxnResponse done = calls.once(key, call, attempt -> commit(attempt, at, expected, delete));
    boolean absent = !done.isSucceeded() && done.getGetResponses().get(0).getKvs().isEmpty();
    return done.isSucceeded() || absent ? WriteResult.APPLIED : WriteResult.CONFLICT;
  }

  /** Where it is refused the answer shows what is there. */
  private static TxnResponse commit(Attempt attempt, ByteSequence at, Expected expected, Op op)
      throws Failure {
    return attempt.await(
        client ->
            client
                .getKVClient()
                .txn()
                .If(compared(at, expected))
                .Then(op)
                .Else(Op.get(at, GetOption.DEFAULT))
                .commit());
  }

  /** All of them must hold; none holds always. */
  private static Cmp[] compared(ByteSequence at, Expected expected) {
    if (expected instanceof Expected.Absent) {
      return new Cmp[] {new Cmp(at, Cmp.Op.EQUAL, CmpTarget.createRevision(0))};
    }
    if (expected instanceof Expected.Version exact) {
      long revision = Long.parseLong(exact.version());
      return new Cmp[] {
        new Cmp(at, Cmp.Op.EQUAL, CmpTarget.modRevision(revision)),
        // An absent key counts as written in revision 0.
        new Cmp(at, Cmp.Op.GREATER, CmpTarget.createRevision(0))
      };
    }
    return new Cmp[0];
  }

  private String key(DocumentKind kind) {
    return switch (kind) {
      case CONFIG -> keys.config();
      case INITIALIZE -> keys.initialize();
      case HISTORY -> keys.history();
      case FAILOVER -> keys.failover();
    };
  }
}
