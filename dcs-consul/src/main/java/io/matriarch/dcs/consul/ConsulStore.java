package io.matriarch.dcs.consul;

import io.matriarch.core.config.Values;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.store.Expected;
import io.matriarch.core.store.LeaseClaim;
import io.matriarch.core.store.LeaseResult;
import io.matriarch.core.store.LeaseToken;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreTraits;
import io.matriarch.core.store.WriteResult;
import io.matriarch.core.wire.KeyLayout;
import io.matriarch.core.wire.MemberCodec;
import io.matriarch.core.wire.StatusCodec;
import io.matriarch.dcs.consul.ConsulKeys.Entry;
import io.matriarch.dcs.consul.ConsulKeys.Session;
import io.matriarch.dcs.support.RequestStore;
import io.matriarch.dcs.support.SectionReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/** One cluster's keys in Consul. Every write is a transaction. */
final class ConsulStore extends RequestStore {
  private static final Duration WAIT = Duration.ofMinutes(2);
  private static final Duration ANSWER = Duration.ofSeconds(10);

  private final ConsulClient client;
  private final ConsulKeys consul;
  private final KeyLayout keys;
  private final String everything;
  private final String consistency;
  private final ConsulLease lease;
  private final ConsulService service;
  private volatile Optional<Session> memberSession = Optional.empty();
  private volatile Duration memberTtl = Duration.ZERO;

  ConsulStore(ConsulClient client, SectionReader section, ClusterId cluster, NodeName node) {
    super(client.ticker);
    this.client = client;
    consul = new ConsulKeys(client, cluster.scope() + "-" + node.value(), section.list("checks"));
    keys = new KeyLayout(cluster);
    everything = "/v1/kv" + ConsulClient.escaped(keys.base()) + "/?recurse";
    lease = new ConsulLease(consul, keys, client.ticker);
    service = new ConsulService(client, section, cluster.scope(), node);
    consistency = section.text("consistency").orElse("default");
    if (!List.of("default", "consistent", "stale").contains(consistency)) {
      throw section.wrong(
          "consistency", "'" + consistency + "' is not known; write default, consistent or stale");
    }
  }

  @Override
  public StoreTraits traits() {
    return new StoreTraits("consul", StoreTraits.ExpirySide.SERVER, Duration.ofHours(1));
  }

  /** Always with the quorum's consent, since elections are decided on it. */
  @Override
  protected ClusterView view(Call call) throws StoreException {
    MonoTime sentAt = client.ticker.now();
    Map<String, Entry> entries = ConsulKeys.entries(client.get(everything + "&consistent", call));
    if (entries.isEmpty()) {
      // Without rights a list is empty, as if nobody led; the read of one key is refused.
      consul.get(keys.leader(), call);
    }
    return view(sentAt, entries);
  }

  private ClusterView view(MonoTime sentAt, Map<String, Entry> entries) {
    SortedMap<NodeName, MemberRecord> members = new TreeMap<>();
    String folder = keys.members() + "/";
    entries.forEach(
        (key, entry) ->
            name(key.startsWith(folder) ? key.substring(folder.length()) : "")
                .ifPresent(name -> members.put(name, MemberCodec.decode(name, entry.text()))));
    Function<String, Optional<Versioned>> document =
        key ->
            Optional.ofNullable(entries.get(key))
                .map(entry -> new Versioned(entry.text(), Long.toString(entry.modifyIndex())));
    Function<String, Optional<String>> text = key -> document.apply(key).map(Versioned::value);
    return new ClusterView(
        sentAt,
        Optional.ofNullable(entries.get(keys.leader())).flatMap(lease::record),
        members,
        document.apply(keys.config()),
        document.apply(keys.initialize()),
        document.apply(keys.failover()),
        document.apply(keys.history()),
        document.apply(keys.sync()),
        text.apply(keys.failsafe()),
        StatusCodec.decode(
            text.apply(keys.status()).orElse(""), text.apply(keys.legacyOptime()).orElse("")));
  }

  static Optional<NodeName> name(String text) {
    return text.isBlank() || text.contains("/") ? Optional.empty() : Optional.of(NodeName.of(text));
  }

  @Override
  protected void follow(Consumer<ClusterView> views) throws StoreException {
    String query = everything + "&" + consistency + "&wait=" + WAIT.toSeconds() + "s&index=";
    long index = 0;
    while (true) {
      MonoTime sentAt = client.ticker.now();
      ConsulClient.Answer answer =
          client.get(
              query + index, new Call(sentAt.plus(index == 0 ? ANSWER : WAIT.plus(ANSWER)), WAIT));
      views.accept(view(sentAt, ConsulKeys.entries(answer)));
      // An index goes back when the servers are restored from a snapshot.
      index = answer.index() < index ? 0 : answer.index();
    }
  }

  @Override
  public LeaseResult acquire(LeaseClaim claim, Call call) throws StoreException {
    checkOpen();
    return lease.acquire(claim, call);
  }

  @Override
  public LeaseResult renew(LeaseToken token, LeaderBeacon beacon, Call call) throws StoreException {
    checkOpen();
    return lease.renew(token, beacon, call);
  }

  @Override
  public WriteResult release(LeaseToken token, LeaderBeacon last, Call call) throws StoreException {
    checkOpen();
    return lease.release(token, last, call);
  }

  @Override
  public WriteResult announce(MemberRecord self, Call call) throws StoreException {
    checkOpen();
    Session session = memberSession.filter(any -> memberTtl.equals(call.ttl())).orElse(null);
    if (session == null || !consul.renew(session, call)) {
      session = consul.createSession(call);
      memberSession = Optional.of(session);
      memberTtl = call.ttl();
    }
    String key = keys.member(self.name());
    String text = MemberCodec.encode(self);
    String id = session.id();
    boolean stands =
        consul
                .get(key, call)
                .filter(entry -> entry.text().equals(text) && entry.session().equals(id))
                .isPresent()
            || consul
                .apply(
                    List.of(
                        ConsulKeys.operation("delete", key), ConsulKeys.lock(key, text, session)),
                    call)
                .isPresent();
    service.update(self, call);
    return stands ? WriteResult.APPLIED : WriteResult.CONFLICT;
  }

  @Override
  protected boolean write(String name, Optional<String> text, Expected expected, Call call)
      throws StoreException {
    String key = keys.base() + "/" + name;
    List<Map<String, Object>> steps = new ArrayList<>();
    if (expected instanceof Expected.Version version) {
      steps.add(ConsulKeys.hasIndex(key, Values.integer(version.version(), "").orElse(0)));
    } else if (expected instanceof Expected.Absent) {
      steps.add(ConsulKeys.operation("check-not-exists", key));
    }
    steps.add(
        text.map(value -> ConsulKeys.set(key, value)).orElse(ConsulKeys.operation("delete", key)));
    return consul.apply(steps, call).isPresent()
        || text.isEmpty() && consul.get(key, call).isEmpty();
  }

  @Override
  public void removeCluster(Call call) throws StoreException {
    checkOpen();
    consul.apply(List.of(ConsulKeys.operation("delete-tree", keys.base() + "/")), call);
  }

  @Override
  protected void leave(Call call, boolean withLease) throws StoreException {
    if (withLease) {
      lease.close(call);
    }
    if (memberSession.isPresent()) {
      consul.destroy(memberSession.get(), call);
    }
    service.deregister(call);
  }
}
