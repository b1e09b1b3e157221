package io.matriarch.dcs.consul;

import io.matriarch.dcs.support.SectionReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import org.apache.http.conn.ssl.NoopHostnameVerifier;
import org.apache.http.conn.ssl.SSLConnectionSocketFactory;
import org.apache.http.conn.ssl.TrustAllStrategy;
import org.apache.http.ssl.SSLContextBuilder;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/** TLS sockets from the PEM files that the section names. The files are read once. */
final class ConsulTls {
  private static final char[] NO_PASSWORD = {};

  private ConsulTls() {}

  static SSLConnectionSocketFactory sockets(SectionReader section) {
    boolean verify = section.flag("verify", true);
    String key = "cacert";
    try {
      SSLContextBuilder context = SSLContextBuilder.create();
      if (!verify) {
        context.loadTrustMaterial(TrustAllStrategy.INSTANCE);
      } else if (section.text(key).isPresent()) {
        KeyStore trusted = emptyStore();
        for (Certificate authority : certificates(section.text(key).get())) {
          trusted.setCertificateEntry("authority" + trusted.size(), authority);
        }
        context.loadTrustMaterial(trusted, null);
      }
      key = "cert";
      if (section.text(key).isPresent()) {
        Certificate[] chain = certificates(section.text(key).get());
        key = section.text("key").isPresent() ? "key" : "cert";
        KeyStore identity = emptyStore();
        identity.setKeyEntry("client", privateKey(section.text(key).get()), NO_PASSWORD, chain);
        context.loadKeyMaterial(identity, NO_PASSWORD);
      }
      return verify
          ? new SSLConnectionSocketFactory(context.build())
          : new SSLConnectionSocketFactory(context.build(), NoopHostnameVerifier.INSTANCE);
    } catch (IOException | GeneralSecurityException e) {
      throw section.wrong(
          key,
          "'"
              + section.text(key).orElse("")
              + "' cannot be used; name a PEM file without a password that this user can read");
    }
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }

  private static Certificate[] certificates(String file)
      throws IOException, GeneralSecurityException {
    try (InputStream pem = Files.newInputStream(Path.of(file))) {
      return CertificateFactory.getInstance("X.509")
          .generateCertificates(pem)
          .toArray(Certificate[]::new);
    }
  }

  private static PrivateKey privateKey(String file) throws IOException {
    try (PEMParser pem = new PEMParser(Files.newBufferedReader(Path.of(file)))) {
      for (Object next = pem.readObject(); next != null; next = pem.readObject()) {
        if ((next instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : next)
            instanceof PrivateKeyInfo key) {
          return new JcaPEMKeyConverter().getPrivateKey(key);
        }
      }
    }
    throw new IOException("no private key");
  }
}
