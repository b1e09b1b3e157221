package io.matriarch.core.model;

import java.util.Objects;

/**
 * What a member publishes about the TLS that the cluster sets up by itself. Immutable.
 *
 * @param certificate the certificate of the cluster's certificate authority (CA), in PEM format
 * @param encryptedKey the CA's private key, which only the members can decrypt; empty text until a
 *     restarted agent has encrypted it again
 * @param serving whether the member's server presents a certificate of that CA to other members
 */
public record MemberTls(String certificate, String encryptedKey, boolean serving) {

  /** Refuses null. */
  public MemberTls {
    Objects.requireNonNull(certificate, "certificate");
    Objects.requireNonNull(encryptedKey, "encryptedKey");
  }

  /** Omits the key. */
  @Override
  public String toString() {
    return "MemberTls[serving=" + serving + "]";
  }
}
