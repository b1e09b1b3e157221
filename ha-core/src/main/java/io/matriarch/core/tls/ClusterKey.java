package io.matriarch.core.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.matriarch.core.model.ClusterId;
import java.security.GeneralSecurityException;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * A key that every member of a cluster derives from a password that they all have.
 *
 * <p>The key is PBKDF2 with HMAC-SHA256 (RFC 8018), salted with the cluster's namespace and scope,
 * so two clusters with the same password have different keys. Each use gets a key of its own by
 * HKDF-Expand (RFC 5869). Instances are immutable and thread-safe.
 */
public final class ClusterKey {
  /**
   * Four times PostgreSQL's default for SCRAM, which exposes the same passwords to guessing. Every
   * run of {@code matriarchctl} pays for these iterations. Members of all versions must agree on
   * the number.
   */
  private static final int ITERATIONS = 16_384;

  private static final String HMAC = "HmacSHA256";

  private final String password;
  private final ClusterId cluster;
  private byte[] derived = {};

  private ClusterKey(String password, ClusterId cluster) {
    this.password = password;
    this.cluster = cluster;
  }

  /**
   * Returns the key of a password. Does not block: the derivation waits for the key's first use.
   *
   * @throws IllegalArgumentException if the password is empty
   */
  public static ClusterKey derive(String password, ClusterId cluster) {
    if (password.isEmpty()) {
      throw new IllegalArgumentException("a cluster key needs a password that is not empty");
    }
    return new ClusterKey(password, cluster);
  }

  private synchronized byte[] key() throws GeneralSecurityException {
    if (derived.length == 0) {
      byte[] salt = ("matriarch cluster key " + cluster.basePath()).getBytes(UTF_8);
      derived =
          SecretKeyFactory.getInstance("PBKDF2With" + HMAC)
              .generateSecret(new PBEKeySpec(password.toCharArray(), salt, ITERATIONS, 256))
              .getEncoded();
    }
    return derived;
  }

  /**
   * Returns 32 bytes that serve as the key for one purpose only. The first call on an instance
   * takes about 0.1 s of processor time.
   */
  public byte[] forPurpose(String purpose) {
    try {
      Mac mac = Mac.getInstance(HMAC);
      mac.init(new SecretKeySpec(key(), HMAC));
      mac.update(purpose.getBytes(UTF_8));
      return mac.doFinal(new byte[] {1});
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime lacks PBKDF2 or HMAC-SHA256", e);
    }
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ClusterKey key
        && password.equals(key.password)
        && cluster.equals(key.cluster);
  }

  /** Leaves the password out, because {@code toString} prints this value. */
  @Override
  public int hashCode() {
    return cluster.hashCode();
  }
}
