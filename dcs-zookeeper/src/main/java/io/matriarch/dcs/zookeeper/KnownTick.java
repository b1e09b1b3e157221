package io.matriarch.dcs.zookeeper;

import io.matriarch.core.net.OwnThread;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The servers' tick, as far as it is known. No server tells it. The configuration says it, and a
 * server contradicts if it grants only sessions that are longer than two such ticks. The longer of
 * both counts: too long a tick costs timeout, too short a one could keep a lease that is over.
 * Thread safe.
 */
final class KnownTick {
  private static final Logger LOG = LoggerFactory.getLogger(KnownTick.class);
  private static final Duration TIMEOUT = Duration.ofMillis(500);
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(3);

  private final ServerTicks said;
  private final AtomicBoolean started = new AtomicBoolean();

  /** The servers that have answered, or are being asked. */
  private final Set<InetSocketAddress> asked = ConcurrentHashMap.newKeySet();

  private volatile ServerTicks ticks;

  /**
   * @param said by the configuration
   */
  KnownTick(ServerTicks said) {
    this.said = said;
    this.ticks = said;
  }

  /** What the configuration says. */
  ServerTicks said() {
    return said;
  }

  ServerTicks ticks() {
    return ticks;
  }

  /** Asks the servers at the first call only, so that a later claim does not have to. */
  void askAtStart(ServerList servers) {
    if (!started.getAndSet(true)) {
      askEach(servers);
    }
  }

  /**
   * Asks the servers that have not answered yet, in a thread of its own. They answer long before a
   * renewal proves anything, which takes most of a tick; those that do not are left alone until the
   * next call.
   */
  void askEach(ServerList servers) {
    askInBackground(servers.dialer(), servers.all().stream().filter(asked::add).toList(), TIMEOUT);
  }

  /**
   * Asks all servers in a thread of its own, because a server may have been restarted with a longer
   * tick since its last answer. A busy server gets more time than in {@link #askEach}.
   */
  void askAgain(ServerList servers) {
    askInBackground(servers.dialer(), servers.all(), LONG_TIMEOUT);
  }

  private void askInBackground(Dialer dialer, List<InetSocketAddress> servers, Duration timeout) {
    if (servers.isEmpty()) {
      return;
    }
    OwnThread.start(
        "matriarch-zookeeper-tick", () -> servers.forEach(server -> ask(dialer, server, timeout)));
  }

  /** Asks one; blocks for as long as {@link ShortestSession} does. */
  void ask(Dialer dialer, InetSocketAddress server, Duration timeout) {
    try {
      grants(ShortestSession.grantedBy(dialer, server, timeout));
    } catch (IOException noAnswer) {
      asked.remove(server);
      LOG.debug("{} does not tell its shortest session", server, noAnswer);
    }
  }

  /** A server grants no shorter session than this. */
  synchronized void grants(Duration shortest) {
    Duration tick = shortest.dividedBy(2);
    if (tick.compareTo(ticks.tick()) <= 0) {
      return;
    }
    ticks = new ServerTicks(tick);
    LOG.warn(
        "zookeeper.tick_time: {} ms is less than the servers' shortest session of {} ms allows;"
            + " using {} ms to judge leases, please write their tickTime, or have their"
            + " minSessionTimeout be twice that",
        said.tick().toMillis(),
        shortest.toMillis(),
        tick.toMillis());
  }
}
