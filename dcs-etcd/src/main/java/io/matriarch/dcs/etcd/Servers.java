package io.matriarch.dcs.etcd;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * All servers of one ensemble, and which of them is asked: everybody stays with one until it fails
 * somebody. Thread safe.
 */
final class Servers {
  private final Supplier<CompletableFuture<List<Address>>> addresses;
  private final ScheduledExecutorService timer;
  private final List<Runnable> moved = new CopyOnWriteArrayList<>();
  private Access access;
  private CompletableFuture<List<Address>> found;
  private List<Address> configured = List.of();
  private List<Address> learned = List.of();
  private List<Server> all = List.of();
  private int current;
  private boolean lookingAnew;
  private boolean closed;

  /**
   * @param addresses looks them up; asked again when those that it found do not answer
   */
  Servers(
      Supplier<CompletableFuture<List<Address>>> addresses,
      Access access,
      ScheduledExecutorService timer) {
    this.addresses = addresses;
    this.access = access;
    this.timer = timer;
  }

  /** All of them, the one that is to be asked first at the front; waits for their addresses. */
  List<Server> inOrder(Duration timeout) throws Failure {
    CompletableFuture<List<Address>> lookup = lookup();
    try {
      List<Address> list = lookup.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      return inOrder(list);
    } catch (ExecutionException failed) {
      forget(lookup);
      throw notFound(failed.getCause().getMessage(), failed.getCause());
    } catch (TimeoutException late) {
      throw notFound("the name service does not answer", late);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw notFound("interrupted", stopped);
    }
  }

  /** The one that is asked at present, as soon as addresses are known. Does not block. */
  CompletableFuture<Server> current() {
    CompletableFuture<List<Address>> lookup = lookup();
    return lookup
        .whenComplete(
            (list, failure) -> {
              if (failure != null) {
                forget(lookup);
              }
            })
        .thenApply(list -> inOrder(list).get(0));
  }

  /** All whose addresses are known. */
  synchronized List<Server> known() {
    return all;
  }

  /** The addresses that the configuration names, directly or by SRV records. */
  synchronized List<Address> configured() {
    return configured;
  }

  /** Uses these beside the configured ones; false if they are the same as before. */
  synchronized boolean learn(List<Address> others) {
    if (learned.equals(others)) {
      return false;
    }
    learned = others;
    arrange();
    return true;
  }

  /** Everybody connects anew, with these credentials. */
  void use(Access fresh) {
    synchronized (this) {
      access = fresh;
      all.forEach(server -> server.use(fresh));
    }
    moved.forEach(Runnable::run);
  }

  /** Others are asked from now on, if there are any. */
  void failed(Server server) {
    synchronized (this) {
      if (all.isEmpty() || all.get(current) != server) {
        return;
      }
      current = (current + 1) % all.size();
      if (all.size() == 1) {
        return;
      }
    }
    moved.forEach(Runnable::run);
  }

  /** Where there are no others, everybody leaves the old connection all the same. */
  void connectsAnew(Server server) {
    synchronized (this) {
      if (all.size() != 1 || all.get(0) != server) {
        return;
      }
    }
    moved.forEach(Runnable::run);
  }

  /**
   * None of them answered: they may have new addresses. Until these are known the old ones stay.
   */
  void allFailed() {
    synchronized (this) {
      if (lookingAnew) {
        return;
      }
      lookingAnew = true;
    }
    addresses.get().whenComplete((list, failure) -> lookedAnew(list));
  }

  private synchronized void lookedAnew(List<Address> list) {
    lookingAnew = false;
    if (list != null) {
      found = CompletableFuture.completedFuture(list);
    }
  }

  /** Runs it whenever another server or connection is used than before; it must not block. */
  void onMove(Runnable told) {
    moved.add(told);
  }

  void forgetMove(Runnable told) {
    moved.remove(told);
  }

  synchronized void close() {
    closed = true;
    all.forEach(Server::close);
  }

  private synchronized CompletableFuture<List<Address>> lookup() {
    if (found == null) {
      found = addresses.get();
    }
    return found;
  }

  private synchronized void forget(CompletableFuture<List<Address>> failed) {
    if (found == failed) {
      found = null;
    }
  }

  private synchronized List<Server> inOrder(List<Address> list) {
    if (!configured.equals(list)) {
      // Other SRV records may name another etcd, whose servers must not be mixed with these.
      learned = List.of();
      configured = list;
      arrange();
    }
    List<Server> order = new ArrayList<>(all.subList(current, all.size()));
    order.addAll(all.subList(0, current));
    return order;
  }

  /** A server that stays keeps its connection, and is still the one that is asked. */
  private void arrange() {
    Map<Address, Server> former = new HashMap<>();
    all.forEach(server -> former.put(server.address(), server));
    List<Address> wanted = Stream.concat(configured.stream(), learned.stream()).distinct().toList();
    int stays = all.isEmpty() ? -1 : wanted.indexOf(all.get(current).address());
    all =
        wanted.stream()
            .map(it -> former.containsKey(it) ? former.remove(it) : new Server(it, access, timer))
            .toList();
    former.values().forEach(Server::close);
    // Not all nodes shall ask the same one.
    current = stays >= 0 ? stays : ThreadLocalRandom.current().nextInt(all.size());
    if (closed) {
      all.forEach(Server::close);
    }
  }

  private static Failure notFound(String why, Throwable cause) {
    return new Failure(Failure.Kind.NOT_CONNECTED, why, cause);
  }
}
