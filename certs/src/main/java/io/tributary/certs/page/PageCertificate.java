package io.tributary.certs.page;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.certs.HostNames;
import io.tributary.certs.PageRoot;
import io.tributary.common.config.HttpsConfig;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.page.Https;
import io.tributary.common.tls.CertificateRole;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PeerRefusedException;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.TlsMaterial;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.GeneralName;

/**
 * Reads the certificate of {@code admin.https}, and refuses at the start what every browser would
 * refuse later.
 */
public final class PageCertificate {
  private PageCertificate() {}

  /** Reads the files that a configuration names, or else those of the home's {@link PageRoot}. */
  public static Https load(HttpsConfig stated, Path home, boolean requirePostQuantum, Clock clock) {
    HttpsConfig config =
        stated.certificate() == null ? PageRoot.filesFor(stated, home, clock) : stated;
    List<X509Certificate> chain =
        PemFiles.certificates(existing("certificate", config.certificate()));
    X509Certificate own = chain.get(0);
    String subject = "the page's certificate " + config.certificate();
    String algorithm = own.getPublicKey().getAlgorithm();
    if (!Set.of("RSA", "EC").contains(algorithm) || !CertificateRole.COORDINATOR.isAllowedBy(own)) {
      throw failed(
          subject + " is of no use to browsers: give a TLS server's, with an RSA or ECDSA key");
    }
    try {
      PeerIdentity.requireInDate(own, clock.instant());
    } catch (PeerRefusedException e) {
      throw failed(subject + " " + e.getMessage() + ": renew it, or leave admin.https out", e);
    }
    List<String> names = names(own);
    Predicate<String> certifies = host -> names.stream().anyMatch(name -> covers(name, host));
    String host = URI.create(config.url()).getHost();
    if (!certifies.test(host)) {
      throw failed(
          "admin.https.url names %s, but %s has the subject alternative names %s: use one of them, or another certificate"
              .formatted(host, subject, names));
    }
    PrivateKey key = PemFiles.privateKey(existing("key", config.key()), algorithm);
    if (!TlsMaterial.belongTogether(key, own.getPublicKey())) {
      throw failed(config.key() + " is not the key of " + subject + ": check admin.https.key");
    }
    if (PageRoot.restsOnAFederation(own)) {
      throw failed(
          subject
              + " has a root that could vouch for any web site to a browser: remove that root from the browsers, and leave admin.https.certificate and admin.https.key out");
    }
    return new Https(config, chain, key, requirePostQuantum, certifies);
  }

  private static Path existing(String key, String file) {
    if (Files.notExists(Path.of(file))) {
      throw failed(
          "admin.https.%s is %s but there is no such file: check the path".formatted(key, file));
    }
    return Path.of(file);
  }

  private static List<String> names(X509Certificate certificate) {
    try {
      return Stream.ofNullable(certificate.getSubjectAlternativeNames())
          .flatMap(Collection::stream)
          .filter(name ->
              name.get(0) instanceof Integer tag
                  && (tag == GeneralName.dNSName || tag == GeneralName.iPAddress))
          .map(name -> String.valueOf(name.get(1)))
          .toList();
    } catch (CertificateParsingException e) {
      return List.of();
    }
  }

  /** One by one: another authority may certify more names, or odder ones, than ours does. */
  private static boolean covers(String name, String host) {
    try {
      return new HostNames(List.of(name)).cover(host);
    } catch (UserErrorException | IllegalArgumentException e) {
      return false;
    }
  }
}
