package io.tributary.certs;

import io.tributary.certs.CertificateIssuer.Issued;
import io.tributary.common.config.HttpsConfig;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PemFiles;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate of a page that names none. People import its root into their browsers, so that
 * root is limited to the page's host, and its key is never stored: it signs nothing else.
 *
 * <pre>
 * HOME/page-ca.pem       the root, for browsers
 *     /page-tls.pem      the page's certificate
 *     /page-tls-key.pem  its key
 * </pre>
 */
public final class PageRoot {
  private static final Logger LOG = LoggerFactory.getLogger(PageRoot.class);

  /** The longest that Apple's systems accept is 825 days. */
  private static final Duration LIFE = Duration.ofDays(820);

  private static final Duration RENEWED_BEFORE = Duration.ofDays(30);

  private PageRoot() {}

  /**
   * Returns the page with its own files, which are made anew for another host or near their end.
   */
  public static HttpsConfig filesFor(HttpsConfig page, Path home, Clock clock) {
    Path root = home.resolve("page-ca.pem");
    Path certificate = home.resolve("page-tls.pem");
    Path key = home.resolve("page-tls-key.pem");
    String host = URI.create(page.url()).getHost();
    if (Files.notExists(root) || Files.notExists(key) || !serves(certificate, host, clock)) {
      var issuer = new CertificateIssuer(new SecureRandom(), clock, new Validity(LIFE, LIFE));
      HostNames names = new HostNames(List.of(host));
      Issued authority = issuer.pageRoot(names);
      Issued own = issuer.page(authority, names);
      try {
        // The certificate goes first and comes last, so that a crash leaves no mixed set.
        Files.deleteIfExists(certificate);
        DurableFiles.write(root, PemFiles.pem(List.of(authority.certificate())));
        DurableFiles.writeOwnerOnly(key, PemFiles.pem("PRIVATE KEY", own.key().getEncoded()));
        DurableFiles.write(certificate, PemFiles.pem(List.of(own.certificate())));
      } catch (IOException e) {
        throw UserErrorException.failed(
            "the page's certificate cannot be written into %s (%s): check its disk"
                .formatted(home, OneLine.of(e)),
            e);
      }
      LOG.warn(
          "the page has a new certificate: each person must import {} into their browser", root);
    }
    return page.withFiles(certificate, key);
  }

  private static boolean serves(Path file, String host, Clock clock) {
    try {
      X509Certificate certificate = PemFiles.certificates(file).getFirst();
      return HostNames.of(certificate).cover(host)
          && Certificates.end(certificate).isAfter(clock.instant().plus(RENEWED_BEFORE));
    } catch (UserErrorException missingOrDamaged) {
      return false;
    }
  }

  /** Whether a federation's root has issued it. That root can vouch for any host. */
  public static boolean restsOnAFederation(X509Certificate certificate) {
    return certificate
        .getIssuerX500Principal()
        .getName()
        .matches("CN=Tributary root [0-9a-f]+,O=Tributary");
  }
}
