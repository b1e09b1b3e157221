package io.matriarch.dcs.etcd;

import com.google.common.util.concurrent.MoreExecutors;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.net.HostNames;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One server and the client that talks to it, which is made when it is first needed. Thread safe.
 */
final class Server {
  private static final Logger LOG = LoggerFactory.getLogger(Server.class);
  private static final Duration CONNECT_TIME = Duration.ofSeconds(2);

  /** The shortest that the library allows; a server takes it amiss without a call that goes on. */
  private static final Duration PING_AFTER = Duration.ofSeconds(10);

  /** As long as any other answer may take with the default {@code retry_timeout}. */
  private static final Duration PING_ANSWERED_WITHIN = Duration.ofSeconds(10);

  private static final long SETTLED_MILLIS = 1000;

  /** Time for what is under way on a slow connection, and for a new one to come up. */
  private static final long ANSWERED_MILLIS = 15_000;

  /** Shorter calls may just have asked too much of a busy server. */
  private static final Duration SILENCE = Duration.ofMillis(400);

  private final HostNames names = new HostNames();
  private final Address address;
  private final ScheduledExecutorService timer;
  private final List<Client> discarded = new ArrayList<>();
  private Access access;
  private Client client;

  /** The connection before this one, which was silent; until this one has answered. */
  private Optional<Client> doubted = Optional.empty();

  private Optional<MonoTime> unansweredSince = Optional.empty();
  private boolean closed;

  /** Servers whose authentication is switched off refuse whoever wants to log in. */
  private boolean anonymous;

  Server(Address address, Access access, ScheduledExecutorService timer) {
    this.address = address;
    this.access = access;
    this.timer = timer;
  }

  Address address() {
    return address;
  }

  /** A server at another address that is shown the same credentials. */
  synchronized Server at(Address other) {
    Server server = new Server(other, access, timer);
    server.anonymous = anonymous;
    return server;
  }

  /** The address in a spelling that the JVM looks up again after a failure. */
  Address dialled() {
    return new Address(names.toDial(address.host()), address.port(), address.tls());
  }

  synchronized Access access() {
    return access;
  }

  synchronized Client client() throws Failure {
    if (closed) {
      throw new Failure(Failure.Kind.NOT_CONNECTED, "the connection has been closed", null);
    }
    if (client == null) {
      client = connect();
    }
    return client;
  }

  /**
   * Makes the next client fit what a failure tells.
   *
   * @return whether the same request has better prospects now
   */
  synchronized boolean adjust(Client failed, Failure failure) {
    switch (failure.kind()) {
      case TOKEN_OLD -> {
        // The client has forgotten its token and asks for a new one.
        return true;
      }
      case AUTH_SWITCHED -> {
        if (access.credentials().isEmpty()) {
          return false;
        }
        if (client == failed) {
          anonymous = !anonymous;
          LOG.info("{} {}", address, anonymous ? "asks for no user" : "asks for a user again");
          discard(failed, SETTLED_MILLIS);
        }
        return true;
      }
      case NOT_CONNECTED -> discard(failed, SETTLED_MILLIS);
      default -> {}
    }
    return false;
  }

  synchronized void asked(MonoTime now) {
    if (unansweredSince.isEmpty()) {
      unansweredSince = Optional.of(now);
    }
  }

  /** With whatever it was. */
  synchronized void answered(Client by) {
    unansweredSince = Optional.empty();
    if (by == client) {
      doubted = Optional.empty();
    } else if (doubted.equals(Optional.of(by))) {
      // It was only slow, and its successor would still have to log in.
      doubted = Optional.empty();
      if (client != null) {
        discard(client, ANSWERED_MILLIS);
      }
      discarded.remove(by);
      client = by;
    }
  }

  synchronized Optional<Attempt.Route> doubted() {
    return doubted.map(old -> new Attempt.Route(this, old));
  }

  /** The next call connects anew with these; calls that are under way go on. */
  synchronized void use(Access fresh) {
    access = fresh;
    anonymous = false;
    doubted = Optional.empty();
    if (client != null) {
      discard(client, ANSWERED_MILLIS);
    }
  }

  /**
   * An answer did not come in time. If nobody got any since that call began, the connection may
   * have gone without an end, as behind a firewall that forgets; the library's pings notice late.
   *
   * @return whether the next call connects anew
   */
  synchronized boolean unanswered(Client asked, MonoTime begun, MonoTime now) {
    boolean silent =
        unansweredSince
            .filter(since -> begun.hasReached(since))
            .filter(since -> now.hasReached(since.plus(SILENCE)))
            .isPresent();
    if (!silent || client != asked) {
      return false;
    }
    unansweredSince = Optional.empty();
    doubted = doubted.or(() -> Optional.of(asked));
    discard(asked, ANSWERED_MILLIS);
    return true;
  }

  /**
   * The next call connects anew, and at once: a client waits longer after each attempt, up to two
   * minutes, and cannot be told to do otherwise. The old one is closed when whatever else was sent
   * over it has settled; the library complains about what comes after its end.
   */
  private void discard(Client failed, long settledMillis) {
    if (client == failed) {
      client = null;
      names.failed(address.host());
      discarded.add(failed);
      timer.schedule(() -> end(failed), settledMillis, TimeUnit.MILLISECONDS);
    }
  }

  private synchronized void end(Client settled) {
    if (discarded.remove(settled)) {
      doubted = doubted.filter(old -> old != settled);
      settled.close();
    }
  }

  synchronized void close() {
    closed = true;
    if (client != null) {
      client.close();
      client = null;
    }
    discarded.forEach(Client::close);
    discarded.clear();
    doubted = Optional.empty();
  }

  /**
   * Nothing is repeated below us, and no call waits for a connection that fails: which server is
   * asked next, and for how long, is decided above. Calls begin on the caller's thread, so that the
   * deadline which is bound to it holds for them.
   */
  private Client connect() {
    GrpcLogging.silence();
    GrpcProviders.addMissing();
    ClientBuilder builder =
        Client.builder()
            .target(target())
            .loadBalancerPolicy(GrpcProviders.BALANCER)
            .waitForReady(false)
            .retryMaxAttempts(0)
            .interceptor(new SingleKeepAlive())
            .interceptor(new AnswerThreads())
            .connectTimeout(CONNECT_TIME)
            .keepaliveTime(PING_AFTER)
            .keepaliveTimeout(PING_ANSWERED_WITHIN)
            .keepaliveWithoutCalls(false)
            .executorService(MoreExecutors.newDirectExecutorService());
    access
        .credentials()
        .filter(it -> !anonymous)
        .ifPresent(it -> builder.user(it.user()).password(it.password()));
    if (address.tls()) {
      builder.sslContext(access.tls());
    }
    return builder.build();
  }

  /** Its address for the library, which wants the brackets around an IPv6 address escaped. */
  String target() {
    try {
      return new URI(GrpcProviders.RESOLVER, "", "/" + dialled(), null, null).toString();
    } catch (URISyntaxException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  @Override
  public String toString() {
    return address.toString();
  }
}
