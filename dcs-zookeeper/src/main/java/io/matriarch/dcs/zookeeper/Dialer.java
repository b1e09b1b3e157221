package io.matriarch.dcs.zookeeper;

import io.matriarch.core.net.HostNames;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** Reaches a server under its present address, with the present credentials. Thread safe. */
final class Dialer {
  /** The time in which a machine that is there accepts or refuses a connection. */
  private static final int KNOCK_MILLIS = 200;

  private final HostNames names = new HostNames();
  private volatile Credentials credentials;
  private volatile Optional<String> refusal = Optional.empty();

  Dialer(Credentials credentials) {
    this.credentials = credentials;
  }

  Credentials credentials() {
    return credentials;
  }

  void use(Credentials next) {
    credentials = next;
  }

  /** Blocks while the name is looked up. The result is unresolved if the name is not known. */
  InetSocketAddress resolve(InetSocketAddress server) {
    return new InetSocketAddress(names.toDial(server.getHostString()), server.getPort());
  }

  /** The server's name is looked up again before the next attempt. */
  void failed(InetSocketAddress server) {
    names.failed(server.getHostString());
  }

  /**
   * Connects the socket, and blocks for at most the timeout in each step.
   *
   * @return the socket itself, or a TLS socket on top of it
   */
  Socket connect(Socket socket, InetSocketAddress server, Duration timeout) throws IOException {
    socket.setTcpNoDelay(true);
    socket.setSoTimeout((int) timeout.toMillis());
    socket.connect(resolve(server), (int) timeout.toMillis());
    Optional<Credentials.Tls> tls = credentials.tls();
    if (tls.isEmpty()) {
      return socket;
    }
    SSLSocket secure =
        (SSLSocket)
            tls.get()
                .context()
                .getSocketFactory()
                .createSocket(socket, server.getHostString(), server.getPort(), true);
    if (tls.get().verifiesHost()) {
      SSLParameters parameters = secure.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      secure.setSSLParameters(parameters);
    }
    secure.startHandshake();
    return secure;
  }

  /** Whether its machine neither accepts nor refuses a connection soon. Blocks. */
  boolean isSilent(InetSocketAddress server) {
    try (Socket socket = new Socket()) {
      socket.connect(resolve(server), KNOCK_MILLIS);
      return false;
    } catch (IOException failed) {
      return failed instanceof SocketTimeoutException || failed instanceof NoRouteToHostException;
    }
  }

  /** Keeps the reason and its remedy for messages, until a session is connected. */
  void refused(String line) {
    refusal = Optional.of(line);
  }

  void accepted() {
    refusal = Optional.empty();
  }

  Optional<String> refusal() {
    return refusal;
  }
}
