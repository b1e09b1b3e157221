package io.matriarch.agent.config;

import static java.util.stream.Collectors.joining;

import io.matriarch.core.model.Endpoint;
import java.util.List;

/** What an application needs to find the primary among all servers, but for role and database. */
public enum ConnectionString {
  /**
   * The client's kernel gives up after two seconds without an answer from the server's kernel, so a
   * long query is not affected. Linux also counts the time for which a server reads nothing of a
   * bulk load against {@code tcp_user_timeout}.
   */
  LIBPQ(
      "For a bulk load, leave tcp_user_timeout out: it also ends a COPY that the server holds up"
          + " for 2 s.") {
    @Override
    public String of(List<Endpoint> servers, boolean tls) {
      List<String> ports = servers.stream().map(server -> "" + server.port()).toList();
      return "host="
          + servers.stream().map(Endpoint::host).collect(joining(","))
          + " port="
          + (ports.stream().distinct().count() == 1 ? ports.get(0) : String.join(",", ports))
          + " target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=2000"
          + " keepalives_idle=1 keepalives_interval=1"
          + (tls ? " sslmode=verify-full sslrootcert=ca.crt" : "");
    }
  },

  /** The driver's only timeout, {@code socketTimeout}, would also end a long query. */
  JDBC(
      "The JDBC driver leaves its timeouts to the machine, so a client hangs on a silent primary"
          + " unless you use matriarch connect or LeaderDataSource, or run: sysctl"
          + " net.ipv4.tcp_keepalive_time=1 net.ipv4.tcp_keepalive_intvl=1"
          + " net.ipv4.tcp_keepalive_probes=2 net.ipv4.tcp_retries2=3") {
    @Override
    public String of(List<Endpoint> servers, boolean tls) {
      // The driver finds no IPv6 address in a certificate.
      String mode = servers.stream().anyMatch(ConnectionString::isIpv6) ? "ca" : "full";
      return servers.stream()
              .map(at -> (isIpv6(at) ? "[" + at.host() + "]" : at.host()) + ":" + at.port())
              .collect(joining(",", "jdbc:postgresql://", "/postgres"))
          + "?targetServerType=primary&connectTimeout=2&tcpKeepAlive=true"
          + (tls ? "&sslmode=verify-" + mode + "&sslrootcert=ca.crt" : "");
    }
  };

  private final String limit;

  ConnectionString(String limit) {
    this.limit = limit;
  }

  /**
   * {@return the string for these servers}
   *
   * @param tls whether the client verifies them by {@code ca.crt} in its working directory
   */
  public abstract String of(List<Endpoint> servers, boolean tls);

  /** {@return a sentence on what the string does not do} */
  public String limit() {
    return limit;
  }

  private static boolean isIpv6(Endpoint server) {
    return server.host().contains(":");
  }
}
