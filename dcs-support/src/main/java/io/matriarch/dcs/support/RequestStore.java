package io.matriarch.dcs.support;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.store.ChangeListener;
import io.matriarch.core.store.ClusterAdmin;
import io.matriarch.core.store.DocumentKind;
import io.matriarch.core.store.Expected;
import io.matriarch.core.store.StoreDocument;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreUnavailableException;
import io.matriarch.core.store.SynchronousStore;
import io.matriarch.core.store.WatchHandle;
import io.matriarch.core.store.WriteResult;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The watch and the end of a store whose server answers single requests. One thread follows the
 * server, begins anew after each failure, and gives hints. Thread safe.
 */
public abstract class RequestStore implements SynchronousStore, ClusterAdmin {
  static final Duration CLOSE_TIME = Duration.ofSeconds(3);

  private static final Logger LOG = LoggerFactory.getLogger(RequestStore.class);

  private static final Duration LONGEST_DELAY = Duration.ofSeconds(1);
  private static final int MOST_OWN_WATCHES = 16;

  volatile Runnable afterClose = () -> {};
  volatile Function<Map<String, Object>, Set<String>> reload = section -> Set.of();

  /** How many stores the connection had when this one was made. */
  volatile int earlierStores;

  private final Ticker ticker;
  private final List<ChangeListener> listeners = new CopyOnWriteArrayList<>();
  private final AtomicReference<Backoff> backoff = new AtomicReference<>();
  private volatile boolean closed;
  private Optional<ServerWatch<?>.Subscription> watch = Optional.empty();
  private List<?> heard = List.of();
  private Set<NodeName> members = Set.of();
  private MonoTime silentFrom = MonoTime.MAX;

  /**
   * Starts nothing.
   *
   * @param ticker the clock of all deadlines
   */
  protected RequestStore(Ticker ticker) {
    this.ticker = ticker;
  }

  /**
   * Follows the server on the watch's thread. It is called again when it ends, and it must end when
   * the thread is interrupted.
   *
   * @param views gets the cluster at once and after each change; members and status may be missing
   * @throws StoreException the watch has a gap
   */
  protected abstract void follow(Consumer<ClusterView> views) throws StoreException;

  /**
   * {@return the cluster, as {@link #read} promises it}
   *
   * @param call until when
   * @throws StoreException nothing new is known
   */
  protected abstract ClusterView view(Call call) throws StoreException;

  /**
   * Removes the member's record; called once, when the store is closed.
   *
   * @param call until when
   * @param withLease a leader lock that is held is given up first
   * @throws StoreException the rest is left to expire
   */
  protected abstract void leave(Call call, boolean withLease) throws StoreException;

  /**
   * To be called first in each call of the store.
   *
   * @throws StoreUnavailableException the store is closed
   */
  protected final void checkOpen() throws StoreUnavailableException {
    if (closed) {
      throw new StoreUnavailableException("the store has been closed", null);
    }
  }

  /**
   * {@return a part in a watch of many clusters; by default none, and {@link #follow} is used} Is
   * asked once, if the connection has many stores: servers limit the connections of a client. Must
   * not block.
   *
   * @param views as for {@link #follow}; gets nothing at a gap
   */
  protected Optional<ServerWatch<?>.Subscription> followWithOthers(
      Consumer<Optional<ClusterView>> views) {
    return Optional.empty();
  }

  /**
   * {@return how many stores of a connection get a watch of their own; by default 16} Those beyond
   * share a watch, which also brings what other clusters do. Must not block.
   */
  protected int mostOwnWatches() {
    return MOST_OWN_WATCHES;
  }

  /**
   * {@return this store's back-off} Reads and documents pass through it already; a subclass passes
   * claims, renewals and announcements through it. Does not block.
   */
  protected final Backoff backoff() {
    // Not made by the constructor, which cannot ask a subclass for its name yet.
    return backoff.updateAndGet(made -> made != null ? made : new Backoff(traits().name(), ticker));
  }

  @Override
  public final Set<String> reloadCredentials(Map<String, Object> section) {
    return reload.apply(section);
  }

  /** {@return whether the watch has begun, and has had no gap since} Does not block. */
  protected final synchronized boolean isWatched() {
    return !heard.isEmpty();
  }

  /**
   * {@return whether a document was as expected, and so was written or removed}
   *
   * @param name its key below the cluster's path, such as {@code config}
   * @param text its content; empty: it is removed
   * @param expected what must be there before
   * @param call until when
   * @throws StoreException as {@link #put} says
   */
  protected abstract boolean write(String name, Optional<String> text, Expected expected, Call call)
      throws StoreException;

  @Override
  public final WriteResult put(StoreDocument document, Expected expected, Call call)
      throws StoreException {
    return change(document.kind().name(), Optional.of(document.text()), expected, call);
  }

  @Override
  public final WriteResult remove(DocumentKind kind, Expected expected, Call call)
      throws StoreException {
    return change(kind.name(), Optional.empty(), expected, call);
  }

  @Override
  public final WriteResult putSync(Optional<String> text, Expected expected, Call call)
      throws StoreException {
    return change("sync", text, expected, call);
  }

  private WriteResult change(String name, Optional<String> text, Expected expected, Call call)
      throws StoreException {
    checkOpen();
    return backoff().write(call, () -> write(name.toLowerCase(Locale.ROOT), text, expected, call))
        ? WriteResult.APPLIED
        : WriteResult.CONFLICT;
  }

  @Override
  public final ClusterView read(Call call) throws StoreException {
    checkOpen();
    return backoff().read(call, () -> readOnce(call));
  }

  private ClusterView readOnce(Call call) throws StoreException {
    try {
      return checked(view(call));
    } catch (StoreException e) {
      if (!(e.getCause() instanceof TooManyRequests)) {
        restartWatch(); // Its connection may be lost as well.
      }
      throw e;
    }
  }

  final synchronized void restartWatch() {
    if (!heard.isEmpty()) {
      watch.ifPresent(subscription -> subscription.restart());
    }
  }

  /**
   * {@return the same view} Restarts a watch that has not told what it shows: a dead connection
   * looks like a quiet one. Does not block.
   *
   * @param view what the server has answered to a request
   */
  protected final synchronized ClusterView checked(ClusterView view) {
    if (heard.isEmpty() || heard.equals(watched(view))) {
      silentFrom = MonoTime.MAX;
    } else if (view.sentAt().hasReached(silentFrom)) {
      silentFrom = MonoTime.MAX;
      restartWatch();
    } else {
      silentFrom = MonoTime.earlier(silentFrom, ticker.now().plus(LONGEST_DELAY));
    }
    return view;
  }

  @Override
  public final synchronized WatchHandle watch(ChangeListener listener) {
    listeners.add(listener);
    if (watch.isEmpty() && !closed) {
      watch =
          earlierStores >= mostOwnWatches()
              ? followWithOthers(this::told).or(this::followAlone)
              : followAlone();
      watch.ifPresent(subscription -> subscription.logTo(backoff().log));
    }
    return () -> listeners.remove(listener);
  }

  private Optional<ServerWatch<?>.Subscription> followAlone() {
    ServerWatch<Optional<ClusterView>> own =
        new ServerWatch<>(
            traits().name(),
            Optional.empty(),
            changes -> follow(view -> changes.accept(Map.of("", Optional.of(view)))));
    own.log = backoff().log;
    return Optional.of(own.subscribe("", view -> told(view.orElse(Optional.empty()))));
  }

  private void told(Optional<ClusterView> view) {
    boolean joined = view.filter(this::hasNewMember).isPresent();
    if (isNews(view.map(RequestStore::watched).orElse(List.of())) && view.isPresent() || joined) {
      listeners.forEach(ChangeListener::changed);
    }
  }

  private synchronized boolean hasNewMember(ClusterView view) {
    Set<NodeName> before = members;
    members = view.members().keySet();
    return !before.containsAll(members);
  }

  private synchronized boolean isNews(List<?> now) {
    boolean news = !now.equals(heard);
    heard = now;
    silentFrom = MonoTime.MAX;
    return news;
  }

  private static List<?> watched(ClusterView view) {
    return List.of(
        view.leader().map(leader -> List.of(leader.holder(), leader.term())),
        view.config(),
        view.initialize(),
        view.failover(),
        view.sync(),
        view.peerLease());
  }

  @Override
  public final void close() {
    end(ticker.now().plus(CLOSE_TIME), true);
    afterClose.run();
  }

  final void end(MonoTime deadline, boolean withLease) {
    Optional<ServerWatch<?>.Subscription> subscription;
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      subscription = watch;
    }
    boolean interrupted = Thread.interrupted();
    try {
      if (subscription.isPresent()) {
        subscription.get().close();
      }
      leave(new Call(deadline, CLOSE_TIME), withLease);
    } catch (StoreException e) {
      LOG.debug("left to expire: {}", e.getMessage());
    } catch (InterruptedException e) {
      interrupted = true;
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
