package io.matriarch.dcs.etcd;

import io.matriarch.core.config.Json;
import io.matriarch.core.model.Endpoint;
import io.matriarch.core.net.OwnThread;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Hashtable;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.InitialDirContext;
import javax.net.ssl.HttpsURLConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds servers by the SRV records of a domain. */
final class SrvRecords {
  private static final Logger LOG = LoggerFactory.getLogger(SrvRecords.class);

  /**
   * One kind of service.
   *
   * @param tls whether it speaks TLS
   * @param peers whether servers talk to each other there; they tell where clients are welcome
   */
  private record Service(String name, boolean tls, boolean peers) {}

  private static final int PATIENCE_MILLIS = 2000;

  /** In the order in which they are looked for. */
  private static final List<Service> SERVICES =
      List.of(
          new Service("_etcd-client-ssl", true, false),
          new Service("_etcd-client", false, false),
          new Service("_etcd-ssl", true, false),
          new Service("_etcd", false, false),
          new Service("_etcd-server-ssl", true, true),
          new Service("_etcd-server", false, true));

  private final String domain;
  private final String suffix;
  private final EtcdTls tls;
  private final String nameServer;

  /** Asks the machine's name servers. */
  SrvRecords(String domain, String suffix, EtcdTls tls) {
    this(domain, suffix, tls, "dns:");
  }

  /**
   * @param suffix appended to the service's name after a hyphen; empty: none
   * @param tls for asking servers that name only each other
   * @param nameServer URL of it, as JNDI has it
   */
  SrvRecords(String domain, String suffix, EtcdTls tls, String nameServer) {
    this.domain = domain;
    this.suffix = suffix.isEmpty() ? "" : "-" + suffix;
    this.tls = tls;
    this.nameServer = nameServer;
  }

  /** Looks them up in a thread of its own: name servers may take their time. */
  CompletableFuture<List<Address>> find() {
    CompletableFuture<List<Address>> found = new CompletableFuture<>();
    OwnThread.start(
        "matriarch-etcd-srv",
        () -> {
          try {
            found.complete(lookUp());
          } catch (NamingException | RuntimeException failed) {
            found.completeExceptionally(failed);
          }
        });
    return found;
  }

  private List<Address> lookUp() throws NamingException {
    Hashtable<String, String> environment = new Hashtable<>();
    environment.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
    environment.put(Context.PROVIDER_URL, nameServer);
    environment.put("com.sun.jndi.dns.timeout.initial", "1000");
    environment.put("com.sun.jndi.dns.timeout.retries", "2");
    InitialDirContext dns = new InitialDirContext(environment);
    try {
      for (Service service : SERVICES) {
        List<Address> found =
            lookUp(dns, service.name() + suffix + "._tcp." + domain, service.tls());
        if (service.peers()) {
          found = clientAddresses(found);
        }
        if (!found.isEmpty()) {
          return found;
        }
      }
    } finally {
      dns.close();
    }
    throw new NamingException("no server of etcd is named by SRV records of " + domain);
  }

  /** As the first of them that answers tells. */
  private List<Address> clientAddresses(List<Address> peers) {
    for (Address peer : peers) {
      try {
        List<Address> found = members(peer);
        if (!found.isEmpty()) {
          return found;
        }
      } catch (IOException silent) {
        LOG.warn("{} does not tell where etcd's clients are welcome: {}", peer, silent.toString());
      }
    }
    return List.of();
  }

  private List<Address> members(Address peer) throws IOException {
    URL url = URI.create((peer.tls() ? "https://" : "http://") + peer + "/members").toURL();
    HttpURLConnection connection = (HttpURLConnection) url.openConnection();
    connection.setConnectTimeout(PATIENCE_MILLIS);
    connection.setReadTimeout(PATIENCE_MILLIS);
    if (connection instanceof HttpsURLConnection secure) {
      secure.setSSLSocketFactory(tls.forSockets().getSocketFactory());
    }
    try (InputStream answer = connection.getInputStream()) {
      String text = new String(answer.readAllBytes(), StandardCharsets.UTF_8);
      return Json.array(text).orElse(List.of()).stream()
          .flatMap(member -> Json.asObject(member).stream())
          .flatMap(member -> Json.asArray(member.get("clientURLs")).stream())
          .flatMap(List::stream)
          .map(Object::toString)
          .flatMap(client -> address(client).stream())
          .toList();
    }
  }

  private static Optional<Address> address(String client) {
    return Endpoint.of(client)
        .filter(place -> place.port() > 0)
        .map(place -> new Address(place.host(), place.port(), client.startsWith("https")));
  }

  @SuppressWarnings("BanJNDI") // DNS answers with text alone, not with objects
  private static List<Address> lookUp(InitialDirContext dns, String name, boolean tls)
      throws NamingException {
    List<Address> found = new ArrayList<>();
    try {
      Attribute records = dns.getAttributes(name, new String[] {"SRV"}).get("SRV");
      for (Object record : records == null ? List.of() : Collections.list(records.getAll())) {
        // Priority, weight, port, host.
        String[] parts = record.toString().split(" ");
        String host =
            parts[3].endsWith(".") ? parts[3].substring(0, parts[3].length() - 1) : parts[3];
        found.add(new Address(host, Integer.parseInt(parts[2]), tls));
      }
    } catch (NameNotFoundException none) {
      // The next service may be there.
    }
    // An answer's order changes from one to the next.
    found.sort(Comparator.comparing(Address::toString));
    return found;
  }
}
