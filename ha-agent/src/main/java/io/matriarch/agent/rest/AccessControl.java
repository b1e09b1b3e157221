package io.matriarch.agent.rest;

import io.matriarch.agent.config.BasicCredentials;
import io.matriarch.agent.config.RestSection;
import io.matriarch.agent.config.TlsSection;
import io.matriarch.core.model.ClusterView;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Optional;
import java.util.function.Supplier;

/** Who may change something: the checks, in their order. Immutable. */
final class AccessControl {
  private static final String SCHEME = "Basic ";
  private static final String CHALLENGE = "Basic realm=\"Patroni\"";

  private final RestSection section;
  private final Allowlist allowlist;
  private final Supplier<Optional<ClusterView>> lastView;

  AccessControl(RestSection section, Supplier<Optional<ClusterView>> lastView) {
    this.section = section;
    this.allowlist = Allowlist.of(section.allowlist(), section.allowlistIncludeMembers());
    this.lastView = lastView;
  }

  /** The refusal, or empty if the request may go on. May block to look up host names. */
  Optional<Answer> refusal(Request request, Route.Guard guard) {
    if (guard == Route.Guard.OPEN) {
      return Optional.empty();
    }
    boolean page = guard == Route.Guard.PAGE;
    if (!request.method().equals("GET")
        && OtherSites.sent(request)
        && (page || !OtherSites.admitted(request, section))) {
      return Optional.of(Answer.text(403, "a page of another site may not change the cluster"));
    }
    if (!isAllowed(request, guard)) {
      return Optional.of(Answer.text(403, "Access is denied"));
    }
    if (lacksCertificate(request)) {
      return Optional.of(Answer.text(403, "client certificate required"));
    }
    Optional<Answer> refusal =
        section
            .authentication()
            .flatMap(credentials -> refusal(request.header("Authorization"), credentials));
    if (page && section.authentication().isEmpty()) {
      return Optional.of(Answer.text(403, "the page only shows; set restapi.authentication"));
    }
    // A challenge would make the browser ask for the password itself, and cache it.
    return page ? refusal.map(any -> Answer.text(403, "wrong user name or password")) : refusal;
  }

  /** Whether the request has passed a check that the configuration asks for. */
  boolean trusts(Request request) {
    boolean checked =
        section.authentication().isPresent()
            || !section.allowlist().isEmpty()
            || request.hasClientCertificate();
    return checked && refusal(request, Route.Guard.GUARDED).isEmpty();
  }

  /** Whether {@link #refusal} may look up host names for a message of fast failover. */
  boolean mayBlock() {
    return !section.allowlist().isEmpty();
  }

  private boolean isAllowed(Request request, Route.Guard guard) {
    return guard == Route.Guard.FAILSAFE
        ? allowlist.allowsWithoutMembers(request.client())
        : allowlist.allows(request.client(), lastView.get());
  }

  private boolean lacksCertificate(Request request) {
    boolean asked =
        section.tls().filter(tls -> tls.verifyClient() != TlsSection.VerifyClient.NONE).isPresent();
    return asked && request.encrypted() && !request.hasClientCertificate();
  }

  /** The refusal, if the header is not what the credentials demand. */
  private static Optional<Answer> refusal(Optional<String> header, BasicCredentials credentials) {
    if (header.isEmpty()) {
      return Optional.of(refused("no auth header received"));
    }
    return matches(header.get(), credentials)
        ? Optional.empty()
        : Optional.of(refused("not authenticated"));
  }

  private static boolean matches(String header, BasicCredentials credentials) {
    if (!header.startsWith(SCHEME)) {
      return false;
    }
    try {
      byte[] given = Base64.getDecoder().decode(header.substring(SCHEME.length()).strip());
      return MessageDigest.isEqual(given, bytes(credentials)); // takes equally long in any case
    } catch (IllegalArgumentException notBase64) {
      return false;
    }
  }

  private static byte[] bytes(BasicCredentials credentials) {
    return (credentials.username() + ":" + credentials.password()).getBytes(StandardCharsets.UTF_8);
  }

  private static Answer refused(String why) {
    return Answer.text(401, why).withHeader("WWW-Authenticate", CHALLENGE);
  }
}
