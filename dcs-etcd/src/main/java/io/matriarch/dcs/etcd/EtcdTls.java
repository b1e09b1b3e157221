package io.matriarch.dcs.etcd;

import io.grpc.netty.GrpcSslContexts;
import io.matriarch.core.tls.ClientCertificates;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolNegotiator;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSessionContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What TLS connections need, made of PEM files. Each connection reads them anew, so that renewed
 * ones count without a restart; while they cannot be used, those before them do. Thread safe.
 */
final class EtcdTls extends SslContext {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdTls.class);

  private final String section;
  private final Map<String, Object> values;
  private JdkSslContext usable;
  private String complaint = "";

  /**
   * What the section's {@code cacert}, {@code cert} and {@code key} say; without the first Java's
   * own authorities are believed, without the third the key is in the second.
   *
   * @param section its name, for messages
   * @throws IllegalArgumentException a file cannot be used
   */
  EtcdTls(String section, Map<String, Object> values) {
    this.section = section;
    this.values = values;
    // Without files nothing can be wrong, and setting TLS up is a quarter of a short command's
    // time.
    ClientCertificates files = ClientCertificates.read(section, values);
    if (!files.authorities().isEmpty() || files.identity().isPresent()) {
      usable = read();
    }
  }

  private synchronized JdkSslContext usable() {
    if (usable == null) {
      usable = read();
    }
    return usable;
  }

  /** Blocks for as long as reading the files takes. */
  private synchronized JdkSslContext current() {
    try {
      usable = read();
      complaint = "";
    } catch (IllegalArgumentException wrong) {
      if (!complaint.equals(wrong.getMessage())) {
        complaint = wrong.getMessage();
        LOG.warn("{}. What it held before is used until then", complaint);
      }
    }
    return usable();
  }

  private JdkSslContext read() {
    ClientCertificates files = ClientCertificates.read(section, values);
    try {
      SslContextBuilder builder =
          GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
      if (!files.authorities().isEmpty()) {
        builder.trustManager(files.authorities());
      }
      files.identity().ifPresent(self -> builder.keyManager(self.key(), self.chain()));
      return (JdkSslContext) builder.build();
    } catch (SSLException e) {
      throw new IllegalArgumentException(section + ": TLS cannot be set up: " + e.getMessage(), e);
    }
  }

  /** The same for connections that are no gRPC. */
  SSLContext forSockets() {
    return current().context();
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator) {
    return current().newEngine(allocator);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
    return current().newEngine(allocator, host, port);
  }

  @Override
  public boolean isClient() {
    return true;
  }

  @Override
  public synchronized List<String> cipherSuites() {
    return usable().cipherSuites();
  }

  @Override
  @SuppressWarnings("deprecation") // abstract there
  public synchronized ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return usable().applicationProtocolNegotiator();
  }

  @Override
  public synchronized SSLSessionContext sessionContext() {
    return usable().sessionContext();
  }
}
