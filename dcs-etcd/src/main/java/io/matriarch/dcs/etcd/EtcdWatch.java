package io.matriarch.dcs.etcd;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import io.matriarch.core.store.ChangeListener;
import io.matriarch.core.store.WatchHandle;
import io.matriarch.core.wire.KeyLayout;
import io.matriarch.dcs.support.Backoff;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Watches one cluster's keys on whichever server is asked at present, while there are listeners.
 * Thread safe; does not block.
 *
 * <p>A watch begins with what is written after it; once the server has confirmed it, one hint tells
 * of everything before. So after a gap nothing is asked for that the server may have compacted.
 */
final class EtcdWatch {
  /** A watch that has lasted this long was no failure in a row. */
  private static final Duration LASTED = Duration.ofSeconds(10);

  private final String prefix;
  private final String members;
  private final Set<String> telling;
  private final Servers servers;
  private final Backoff backoff;
  private final OwnRecord record;
  private final ScheduledExecutorService timer;
  private final List<ChangeListener> listeners = new CopyOnWriteArrayList<>();
  private final Runnable moved = this::moved;
  private volatile Stream current;
  private final AtomicLong events = new AtomicLong();
  private final AtomicInteger failures = new AtomicInteger();
  private boolean closed;

  EtcdWatch(
      KeyLayout keys,
      Servers servers,
      ScheduledExecutorService timer,
      Backoff backoff,
      OwnRecord record) {
    this.backoff = backoff;
    this.record = record;
    this.prefix = keys.base() + "/";
    this.members = keys.members() + "/";
    this.telling =
        Set.of(
            keys.leader(),
            keys.config(),
            keys.failover(),
            keys.sync(),
            keys.initialize(),
            keys.peerLease());
    this.servers = servers;
    this.timer = timer;
  }

  WatchHandle watch(ChangeListener listener) {
    // Equal listeners are different ones here.
    ChangeListener own = listener::changed;
    synchronized (this) {
      listeners.add(own);
      if (listeners.size() == 1 && !closed) {
        servers.onMove(moved);
        begin();
      }
    }
    return () -> remove(own);
  }

  /** Grows with each change of any key, and after each gap; empty during one. */
  OptionalLong events() {
    Stream now = current;
    return now != null && now.live ? OptionalLong.of(events.get()) : OptionalLong.empty();
  }

  synchronized void close() {
    closed = true;
    listeners.clear();
    end();
  }

  private synchronized void remove(ChangeListener own) {
    if (listeners.remove(own) && listeners.isEmpty()) {
      end();
    }
  }

  private void end() {
    servers.forgetMove(moved);
    Stream last = current;
    current = null;
    record.watched(false);
    if (last != null) {
      last.close();
    }
  }

  private synchronized void begin() {
    Stream next = new Stream();
    current = next;
    record.watched(false);
    servers
        .current()
        .thenAcceptAsync(next::open, timer)
        .exceptionally(
            failure -> {
              next.broken();
              return null;
            });
  }

  private synchronized void moved() {
    if (current != null) {
      Stream last = current;
      begin();
      last.close();
    }
  }

  private synchronized void again(Stream broken) {
    if (current == broken) {
      begin();
    }
  }

  /** Asked on threads of the library, which hold locks of its own meanwhile. */
  private boolean isCurrent(Stream stream) {
    return current == stream;
  }

  /** A key's first version below the members is one that has joined. */
  private boolean tells(KeyValue changed) {
    String key = Bytes.text(changed.getKey());
    return telling.contains(key) || key.startsWith(members) && changed.getVersion() == 1;
  }

  private void hint() {
    listeners.forEach(ChangeListener::changed);
  }

  /** One watch on one server. It is of no more interest once another has taken its place. */
  private final class Stream implements Watch.Listener {
    private final long begunNanos = System.nanoTime();
    private Server server;
    private Client client;
    private Watch.Watcher watcher;
    private boolean ended;
    private volatile boolean live;
    private volatile Optional<Failure> failure = Optional.empty();

    private void open(Server at) {
      WatchOption option =
          WatchOption.builder()
              .isPrefix(true)
              .withCreateNotify(true)
              .withRequireLeader(true)
              .build();
      try {
        synchronized (this) {
          if (!ended) {
            server = at;
            client = at.client();
            watcher = client.getWatchClient().watch(Bytes.of(prefix), option, this);
          }
        }
      } catch (Failure | RuntimeException failed) {
        broken();
      }
    }

    private void close() {
      Watch.Watcher last;
      synchronized (this) {
        ended = true;
        last = watcher;
      }
      if (last != null) {
        last.close();
      }
    }

    @Override
    public void onNext(WatchResponse response) {
      boolean begins = response.isCreatedNotify();
      events.incrementAndGet();
      live = true;
      if (begins && isCurrent(this)) {
        record.watched(true);
      }
      response
          .getEvents()
          .forEach(event -> record.changed(Bytes.text(event.getKeyValue().getKey())));
      boolean tells = response.getEvents().stream().anyMatch(event -> tells(event.getKeyValue()));
      if ((begins || tells) && isCurrent(this)) {
        hint();
      }
    }

    @Override
    public void onError(Throwable thrown) {
      failure = Optional.of(Failure.of(thrown));
      broken();
    }

    @Override
    public void onCompleted() {
      broken();
    }

    /** The library would go on by itself, on the same server; a new watch takes its place. */
    private void broken() {
      live = false;
      if (isCurrent(this)) {
        record.watched(false);
        timer.execute(this::close);
        timer.schedule(this::leave, pause().toNanos(), TimeUnit.NANOSECONDS);
      }
    }

    private Duration pause() {
      boolean lasted = System.nanoTime() - begunNanos > LASTED.toNanos();
      return backoff.afterWatch(
          failures.updateAndGet(before -> lasted ? 1 : before + 1),
          failure.map(it -> EtcdFailures.unavailable(it, prefix)));
    }

    /** Not before a pause: where nobody answers it would go round and round. */
    private void leave() {
      Server left = server;
      if (left != null) {
        failure.ifPresent(it -> left.adjust(client, it));
        if (isCurrent(this)) {
          servers.failed(left);
        }
      }
      again(this);
    }
  }
}
