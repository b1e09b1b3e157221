package io.matriarch.server.store;

import io.matriarch.core.tls.Identity;
import io.matriarch.core.tls.PemFile;
import io.matriarch.core.tls.TlsContexts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * A node's keys and certificates. All methods but those that give a path block on the disk.
 *
 * <p>A cluster has two authorities. One signs for PostgreSQL and the REST API. The other signs for
 * the store, and a recovery replaces it without troubling applications. A node holds their keys and
 * signs its own certificates, so it can return after any time. A witness lacks the first key.
 */
public record Keys(Path directory) {
  public static final String CA = "ca.crt";
  public static final String CA_KEY = "ca.key";
  public static final String CERTIFICATE = "node.crt";
  public static final String KEY = "node.key";
  public static final String STORE_CA = "store-ca.crt";
  public static final String STORE_CA_KEY = "store-ca.key";
  public static final String STORE_IDENTITY = "store.pem";

  public Path path(String file) {
    return directory.resolve(file);
  }

  /** Writes a new authority's key and certificate into one file, so that they always agree. */
  public void newAuthority(String file, String cluster)
      throws IOException, GeneralSecurityException {
    Identity made = Certificates.authority(cluster + " " + file.replace(".key", ""), Instant.now());
    Disk.update(
        path(file),
        Certificates.pem(made.key()) + Certificates.pem(made.chain().get(0)),
        Disk.SECRET);
  }

  /** The files that a joining node gets. */
  public static List<String> shared(boolean witness) {
    return witness ? List.of(CA, STORE_CA_KEY) : List.of(CA, CA_KEY, STORE_CA_KEY);
  }

  /**
   * Makes each certificate that is missing or due. One that another authority has signed for
   * PostgreSQL is the operator's, and stays.
   *
   * @return whether one was made
   */
  public boolean renew(String name, String host, Instant now)
      throws IOException, GeneralSecurityException {
    boolean store = renewForStore(name, host, now);
    return (Files.exists(path(CA_KEY)) && renewForNode(name, host, now)) || store;
  }

  private boolean renewForStore(String name, String host, Instant now)
      throws IOException, GeneralSecurityException {
    X509Certificate issuer = certificate(STORE_CA_KEY);
    Disk.update(path(STORE_CA), Certificates.pem(issuer), Disk.PUBLIC);
    if (Files.exists(path(STORE_IDENTITY))) {
      X509Certificate old = certificate(STORE_IDENTITY);
      if (!Certificates.isDue(old, name, host, now) && Certificates.isSigned(old, issuer)) {
        return false;
      }
    }
    KeyPair key = Certificates.newKey();
    X509Certificate made =
        Certificates.issue(identity(STORE_CA_KEY), name, host, key.getPublic(), now);
    Disk.update(
        path(STORE_IDENTITY),
        Certificates.pem(key.getPrivate()) + Certificates.pem(made) + Certificates.pem(issuer),
        Disk.SECRET);
    return true;
  }

  /** The key stays, because two files cannot be replaced in one step. */
  private boolean renewForNode(String name, String host, Instant now)
      throws IOException, GeneralSecurityException {
    X509Certificate issuer = certificate(CA_KEY);
    if (Files.notExists(path(CA))) {
      Disk.update(path(CA), Certificates.pem(issuer), Disk.PUBLIC);
    }
    PublicKey key;
    if (Files.exists(path(CERTIFICATE))) {
      X509Certificate old = certificate(CERTIFICATE);
      if (!Certificates.isDue(old, name, host, now) || !Certificates.isSigned(old, issuer)) {
        return false;
      }
      key = old.getPublicKey();
    } else {
      KeyPair pair = Certificates.newKey();
      Disk.update(path(KEY), Certificates.pem(pair.getPrivate()), Disk.SECRET);
      key = pair.getPublic();
    }
    Disk.update(
        path(CERTIFICATE),
        Certificates.pem(Certificates.issue(identity(CA_KEY), name, host, key, now)),
        Disk.PUBLIC);
    return true;
  }

  /** Names the store: no other cluster has this text, and a recovery changes it. */
  public String fingerprint() throws IOException, GeneralSecurityException {
    return HexFormat.of()
        .formatHex(Certificates.fingerprint(certificate(STORE_CA_KEY).getPublicKey()));
  }

  /** For either end of a connection between two nodes' stores. */
  SSLContext tls() throws IOException {
    return TlsContexts.server(identity(STORE_IDENTITY), Optional.of(pem(STORE_CA)));
  }

  // Identity.read would spend a signature on each call, to check files that only this class writes.
  Identity identity(String file) throws IOException {
    return new Identity(pem(file).certificates(), pem(file).privateKey("", Optional.empty()));
  }

  X509Certificate certificate(String file) throws IOException {
    return pem(file).certificates().get(0);
  }

  private PemFile pem(String file) {
    return new PemFile("own_store.keys_dir", path(file));
  }
}
