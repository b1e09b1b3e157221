package io.matriarch.agent.peers;

import io.matriarch.agent.config.BasicCredentials;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * Who calls members, and whom TLS trusts.
 *
 * @param tls asked before the first HTTPS request; empty for Java's defaults
 */
public record Caller(Optional<Supplier<SSLContext>> tls, Optional<BasicCredentials> credentials) {
  /** The header {@code Authorization}, if there are credentials. */
  public Optional<String> authorization() {
    return credentials
        .map(login -> (login.username() + ":" + login.password()).getBytes(StandardCharsets.UTF_8))
        .map(pair -> "Basic " + Base64.getEncoder().encodeToString(pair));
  }
}
