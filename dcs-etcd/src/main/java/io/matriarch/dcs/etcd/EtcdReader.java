package io.matriarch.dcs.etcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.options.GetOption;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.LeaderRecord;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Term;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.wire.KeyLayout;
import io.matriarch.core.wire.MemberCodec;
import io.matriarch.core.wire.StatusCodec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** Reads a whole cluster in one request, to which the quorum agrees: no view is older than it. */
final class EtcdReader {

  private record Read(MonoTime sentAt, OptionalLong events, GetResponse answer) {}

  private final KeyLayout keys;
  private final Calls calls;
  private final OwnRecord own;
  private volatile Optional<Read> last = Optional.empty();
  private volatile boolean hasPeerLease;
  private final Function<KeyValue, Optional<Term>> ownTerm;

  /**
   * @param ownTerm the term of a leader key, if that is ours
   */
  EtcdReader(
      KeyLayout keys, Calls calls, Function<KeyValue, Optional<Term>> ownTerm, OwnRecord own) {
    this.own = own;
    this.keys = keys;
    this.calls = calls;
    this.ownTerm = ownTerm;
  }

  /**
   * The last view, if two witnesses agree that it stands: the watch has told nothing since, and a
   * recent keep-alive found the same revision. So a silent watch is not believed for long.
   */
  Optional<ClusterView> unchanged(OptionalLong events, Leases.Alive alive) {
    return last.filter(
            read ->
                events.isPresent()
                    && events.equals(read.events())
                    && alive.revision() == read.answer().getHeader().getRevision()
                    && calls.ticker().now().isBefore(alive.sentAt().plus(alive.lasts())))
        .map(this::view);
  }

  /** The keys behind a view, if that is the last one. */
  Optional<List<KeyValue>> keysOf(ClusterView view) {
    return last.filter(read -> read.sentAt().equals(view.sentAt()))
        .map(read -> read.answer().getKvs());
  }

  ClusterView read(OptionalLong events, Call call) throws StoreException {
    last = Optional.empty();
    ByteSequence prefix = Bytes.of(keys.base() + "/");
    GetOption all = GetOption.builder().isPrefix(true).build();
    Read read =
        calls.read(
            keys.base(),
            call,
            attempt -> {
              MonoTime sentAt = attempt.now();
              Attempt paced = hasPeerLease ? attempt.hurried() : attempt;
              return new Read(
                  sentAt, events, paced.await(client -> client.getKVClient().get(prefix, all)));
            });
    last = Optional.of(read);
    return view(read);
  }

  private ClusterView view(Read read) {
    Map<String, KeyValue> byKey = new HashMap<>();
    read.answer().getKvs().forEach(one -> byKey.put(Bytes.text(one.getKey()), one));
    own.read(byKey);
    hasPeerLease = byKey.containsKey(keys.peerLease());
    return view(read.sentAt(), byKey);
  }

  private ClusterView view(MonoTime sentAt, Map<String, KeyValue> byKey) {
    return new ClusterView(
        sentAt,
        Optional.ofNullable(byKey.get(keys.leader())).flatMap(this::leader),
        members(byKey),
        versioned(byKey, keys.config()),
        versioned(byKey, keys.initialize()),
        versioned(byKey, keys.failover()),
        versioned(byKey, keys.history()),
        versioned(byKey, keys.sync()),
        Optional.ofNullable(byKey.get(keys.failsafe())).map(one -> Bytes.text(one.getValue())),
        StatusCodec.decode(text(byKey, keys.status()), text(byKey, keys.legacyOptime())),
        versioned(byKey, keys.peerLease()));
  }

  private SortedMap<NodeName, MemberRecord> members(Map<String, KeyValue> byKey) {
    String folder = keys.members() + "/";
    SortedMap<NodeName, MemberRecord> members = new TreeMap<>();
    byKey.forEach(
        (key, one) -> {
          String name = key.startsWith(folder) ? key.substring(folder.length()) : "";
          if (isName(name)) {
            NodeName member = NodeName.of(name);
            members.put(member, MemberCodec.decode(member, Bytes.text(one.getValue())));
          }
        });
    return members;
  }

  private Optional<LeaderRecord> leader(KeyValue record) {
    Optional<Term> ours = ownTerm.apply(record);
    return holder(record)
        .map(
            holder ->
                new LeaderRecord(
                    holder,
                    ours.orElse(new Term(record.getModRevision())),
                    ours.isPresent(),
                    fingerprint(record),
                    Optional.empty(),
                    record.getLease() == 0));
  }

  static String fingerprint(KeyValue leader) {
    return Long.toString(leader.getModRevision());
  }

  /** The name in the leader key; an empty or impossible one is nobody's. */
  static Optional<NodeName> holder(KeyValue leader) {
    return Optional.of(Bytes.text(leader.getValue())).filter(EtcdReader::isName).map(NodeName::of);
  }

  private static boolean isName(String text) {
    return !text.isBlank() && text.indexOf('/') < 0;
  }

  private static Optional<Versioned> versioned(Map<String, KeyValue> byKey, String key) {
    return Optional.ofNullable(byKey.get(key))
        .map(one -> new Versioned(Bytes.text(one.getValue()), Long.toString(one.getModRevision())));
  }

  private static String text(Map<String, KeyValue> byKey, String key) {
    return versioned(byKey, key).map(Versioned::value).orElse("");
  }
}
