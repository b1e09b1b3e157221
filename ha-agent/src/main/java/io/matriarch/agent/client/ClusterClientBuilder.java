package io.matriarch.agent.client;

import io.matriarch.agent.config.BasicCredentials;
import io.matriarch.agent.peers.Caller;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.Endpoint;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.store.ClusterStore;
import io.matriarch.core.store.StoreConnection;
import io.matriarch.core.tls.Identity;
import io.matriarch.core.tls.PemException;
import io.matriarch.core.tls.PemFile;
import io.matriarch.core.tls.TlsContexts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * Settings of a {@link ClusterClient}. It needs a {@code store} or {@code members}; the last one
 * given counts. A wrong value throws {@link IllegalArgumentException}. For one thread.
 */
public final class ClusterClientBuilder {
  /** The store wants a node's name. A client announces nothing under it. */
  private static final NodeName NOBODY = NodeName.of("cluster-client");

  private Optional<Function<RestCalls, Source>> source = Optional.empty();
  private String namespace = "service";
  private Optional<String> scope = Optional.empty();
  private Optional<BasicCredentials> credentials = Optional.empty();
  private Optional<PemFile> authorities = Optional.empty();
  private Optional<PemFile> certificate = Optional.empty();
  private Optional<PemFile> key = Optional.empty();
  private Optional<String> keyPassword = Optional.empty();
  private Optional<Supplier<SSLContext>> tls = Optional.empty();
  private Duration timeout = Duration.ofSeconds(10);
  private Duration storeTimeout = Duration.ofSeconds(20);
  private Duration pollInterval = Duration.ofSeconds(2);

  ClusterClientBuilder() {}

  /**
   * Reads the cluster from its store.
   *
   * @param connection its owner closes it, after the client
   * @param scope the cluster's name
   * @return this builder
   */
  public ClusterClientBuilder store(StoreConnection connection, String scope) {
    // With a Citus group in it, the name is not the scope in the members' files.
    this.scope = Optional.of(scope).filter(name -> !name.contains("/"));
    source =
        Optional.of(
            rest -> {
              ClusterStore store = connection.cluster(new ClusterId(namespace, scope), NOBODY);
              return new StoreSource(store, true, connection.ticker(), storeTimeout);
            });
    return this;
  }

  /**
   * Reads the cluster from a store that is open already.
   *
   * @param store its owner closes it, after the client
   * @param ticker the clock that the store was opened with
   * @return this builder
   */
  public ClusterClientBuilder store(ClusterStore store, Ticker ticker) {
    source = Optional.of(rest -> new StoreSource(store, false, ticker, storeTimeout));
    return this;
  }

  /**
   * The {@code scope} in the members' files. The client then takes no answer from a node of another
   * cluster, even if that has a member's name and address.
   */
  public ClusterClientBuilder scope(String scope) {
    this.scope = Optional.of(scope);
    return this;
  }

  /** The first part of the store's paths; by default {@code service}. */
  public ClusterClientBuilder namespace(String namespace) {
    this.namespace = namespace;
    return this;
  }

  /**
   * Reads the cluster from members' REST APIs, such as {@code http://node1:8008}. One is enough:
   * the client learns the others' addresses from the first answer.
   */
  public ClusterClientBuilder members(String... addresses) {
    List<String> given = List.of(addresses);
    if (given.isEmpty()) {
      throw new IllegalArgumentException("members: none is given; write http://host:8008");
    }
    for (String address : given) {
      if (address.contains("@")) {
        throw new IllegalArgumentException(
            "members: an address holds credentials; give them to credentials()");
      }
      if (!address.matches("(?i)https?://.*") || Endpoint.of(address).isEmpty()) {
        throw new IllegalArgumentException(
            "members: '" + address + "' is no address; write http://host:8008");
      }
    }
    source = Optional.of(rest -> new RestSource(rest, given));
    return this;
  }

  /**
   * Sends basic authentication with every request, also to the addresses that members publish.
   *
   * @param username as in {@code restapi.authentication}
   * @param password as there
   * @return this builder
   */
  public ClusterClientBuilder credentials(String username, String password) {
    credentials = Optional.of(new BasicCredentials(username, password));
    return this;
  }

  /** A PEM file with the authorities that sign members' certificates; by default Java's own. */
  public ClusterClientBuilder trust(Path authorities) {
    this.authorities = Optional.of(new PemFile("trust", authorities));
    return this;
  }

  /**
   * Shows a client certificate to members that ask for one.
   *
   * @param certificate a PEM file
   * @param key a PEM file; may be the same one
   * @param password of an encrypted key
   * @return this builder
   */
  public ClusterClientBuilder identity(Path certificate, Path key, Optional<String> password) {
    this.certificate = Optional.of(new PemFile("identity", certificate));
    this.key = Optional.of(new PemFile("identity", key));
    this.keyPassword = password;
    return this;
  }

  /**
   * A TLS context in place of {@link #trust} and {@link #identity}. The supplier is called before
   * the first HTTPS request; its exception reaches that request's caller.
   */
  public ClusterClientBuilder tls(Supplier<SSLContext> context) {
    this.tls = Optional.of(context);
    return this;
  }

  /** The wait for one member's answer; by default 10 s. Switchovers and restarts wait longer. */
  public ClusterClientBuilder timeout(Duration timeout) {
    this.timeout = positive("timeout", timeout);
    return this;
  }

  /** The wait for one call to the store, connecting included; by default 20 s. */
  public ClusterClientBuilder storeTimeout(Duration timeout) {
    this.storeTimeout = positive("storeTimeout", timeout);
    return this;
  }

  /** The longest pause between two reads of a watch; by default 2 s. */
  public ClusterClientBuilder pollInterval(Duration interval) {
    this.pollInterval = positive("pollInterval", interval);
    return this;
  }

  /**
   * Makes the client. Reads the PEM files, and waits for no server.
   *
   * @return a client that the caller closes
   * @throws IllegalArgumentException neither a store nor members are given, or a file is unusable
   */
  public ClusterClient build() {
    RestCalls rest =
        new RestCalls(new Caller(tls.or(this::fromFiles), credentials), scope, timeout);
    Source opened =
        source
            .orElseThrow(
                () ->
                    new IllegalArgumentException("no cluster is given; call store() or members()"))
            .apply(rest);
    return new ClusterClient(opened, rest, pollInterval);
  }

  private Optional<Supplier<SSLContext>> fromFiles() {
    if (authorities.isEmpty() && certificate.isEmpty()) {
      return Optional.empty();
    }
    try {
      Optional<Identity> self =
          certificate.isEmpty()
              ? Optional.empty()
              : Optional.of(Identity.read(certificate.get(), key, keyPassword));
      SSLContext context = TlsContexts.strict(self, authorities);
      return Optional.of(() -> context);
    } catch (PemException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  private static Duration positive(String name, Duration value) {
    if (value.toMillis() <= 0) {
      throw new IllegalArgumentException(
          name + ": '" + value + "' is too short; give 1 ms or more");
    }
    return value;
  }
}
