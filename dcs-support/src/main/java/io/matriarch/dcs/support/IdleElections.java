package io.matriarch.dcs.support;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.store.LeaseResult;
import io.matriarch.core.store.SharedLeaseStore;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.WatchHandle;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the rounds of {@link SharedLeaseStore#keep} for one connection. Elections with the same ttl
 * and interval are served by one round. Thread safe; no method waits for a server.
 *
 * @param <T> what the store needs to know of one election
 */
public final class IdleElections<T> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IdleElections.class);
  private static final Duration LONGEST_ROUND = Duration.ofSeconds(5);

  /** A round has as much of the ttl as a single renewal. */
  private static final int ROUNDS_PER_TTL = 6;

  /** Failures and newcomers bring a round forward, but only to this part of the interval. */
  private static final int MOST_ROUNDS_PER_INTERVAL = 4;

  /**
   * The requests of one round.
   *
   * @param <T> what the store needs to know of one election
   */
  public interface Round<T> {
    /**
     * Renews and checks the elections, and tells each one the outcome. Blocks until the deadline at
     * most, on a thread that serves only rounds.
     *
     * @param elections at least one, all with the same ttl and interval
     * @param call until when
     * @throws StoreException the round is repeated soon
     */
    void run(List<Kept<T>> elections, Call call) throws StoreException;
  }

  private record Pace(Duration ttl, Duration interval) {}

  private final Ticker ticker;
  private final Round<T> round;
  private final Background background;
  private final Map<Pace, Group> groups = new HashMap<>();
  private boolean closed;

  /**
   * Starts no thread yet.
   *
   * @param store its name, for the thread's
   * @param ticker the connection's clock
   * @param round asks the server
   */
  public IdleElections(String store, Ticker ticker, Round<T> round) {
    this.ticker = ticker;
    this.round = round;
    background = new Background("matriarch-" + store + "-rounds", ticker);
  }

  /**
   * {@return as {@link SharedLeaseStore#keep}; empty if this is closed}
   *
   * @param keys is handed to each round
   * @param idle as there
   * @param listener as there
   */
  public synchronized Optional<WatchHandle> keep(
      T keys, SharedLeaseStore.Idle idle, SharedLeaseStore.Listener listener) {
    if (closed) {
      return Optional.empty();
    }
    Group group = groups.computeIfAbsent(new Pace(idle.ttl(), idle.interval()), Group::new);
    Kept<T> kept = new Kept<>(keys, idle, listener);
    group.elections.add(kept);
    group.runBy(idle.due());
    return Optional.of(
        () -> {
          kept.end();
          group.remove(kept);
        });
  }

  /** Wakes all elections. Waits for a second at most until a running round has ended. */
  @Override
  public void close() {
    List<Kept<T>> all;
    synchronized (this) {
      closed = true;
      all = groups.values().stream().flatMap(group -> group.elections.stream()).toList();
    }
    all.forEach(Kept::changed);
    background.close();
  }

  /** Guarded by the outer object. */
  private final class Group {
    private final Pace pace;
    private final Set<Kept<T>> elections = new LinkedHashSet<>();
    private final Background.Job job = background.job(this::run);
    private MonoTime startedAt = MonoTime.MIN;

    Group(Pace pace) {
      this.pace = pace;
    }

    void runBy(MonoTime due) {
      Duration gap = pace.interval().dividedBy(MOST_ROUNDS_PER_INTERVAL);
      job.runBy(MonoTime.later(due, startedAt.plus(gap)));
    }

    void remove(Kept<T> kept) {
      synchronized (IdleElections.this) {
        elections.remove(kept);
      }
    }

    private void run() {
      List<Kept<T>> open;
      MonoTime now;
      synchronized (IdleElections.this) {
        elections.removeIf(kept -> !kept.isOpen());
        if (elections.isEmpty()) {
          groups.remove(pace, this);
          return;
        }
        open = List.copyOf(elections);
        now = ticker.now();
        startedAt = now;
        runBy(now.plus(pace.interval()));
      }
      Duration timeout =
          Collections.min(List.of(LONGEST_ROUND, pace.ttl().dividedBy(ROUNDS_PER_TTL)));
      try {
        round.run(open, new Call(now.plus(timeout), pace.ttl()));
      } catch (StoreException | RuntimeException e) {
        // If the trouble lasts, each election meets it in its own calls and reports it.
        LOG.debug("a round for {} idle elections failed: {}", open.size(), e.toString());
        synchronized (IdleElections.this) {
          runBy(now);
        }
      }
    }
  }

  /**
   * One election in a round. Thread safe; does not block.
   *
   * @param <T> what the store needs to know of it
   */
  public static final class Kept<T> {
    private final T keys;
    private final SharedLeaseStore.Idle idle;
    private final SharedLeaseStore.Listener listener;
    private volatile boolean open = true;

    private Kept(T keys, SharedLeaseStore.Idle idle, SharedLeaseStore.Listener listener) {
      this.keys = keys;
      this.idle = idle;
      this.listener = listener;
    }

    /** {@return what the store gave to {@link IdleElections#keep}} */
    public T keys() {
      return keys;
    }

    /** {@return what the election asked for} */
    public SharedLeaseStore.Idle idle() {
      return idle;
    }

    /** {@return false once the election makes its own calls again} */
    public boolean isOpen() {
      return open;
    }

    /**
     * Confirms the election, unless it has woken.
     *
     * @param sentAt the instant before the round's first request was sent
     * @param lease gives the proof if the election leads; an empty one wakes a leader. It may
     *     change the store's state, since the election makes no call meanwhile
     */
    public synchronized void confirm(MonoTime sentAt, Supplier<Optional<LeaseResult.Held>> lease) {
      if (!open) {
        return;
      }
      Optional<LeaseResult.Held> held = lease.get();
      if (held.isPresent() == idle.token().isPresent()) {
        open = listener.confirmed(sentAt, held);
      } else {
        changed();
      }
    }

    /** Wakes the election. */
    public synchronized void changed() {
      if (open) {
        open = false;
        listener.changed();
      }
    }

    private synchronized void end() {
      open = false;
    }
  }
}
