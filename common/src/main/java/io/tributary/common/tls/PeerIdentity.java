package io.tributary.common.tls;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.PeerRefusedException.Reason;
import java.net.URI;
import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Who is at the other end of a connection, as its verified certificate says.
 *
 * <p>TLS proves possession of a key that our authority certified; this says for what. It is asked
 * twice, inside the handshake (so that the peer gets an alert) and after it by {@link PeerGate} (so
 * that a resumed session or a lax provider lets no stranger in).
 */
public sealed interface PeerIdentity {
  /** Returns the certificate that proved it. */
  X509Certificate certificate();

  /** A site, named by the only subject alternative name of its certificate. */
  record Site(SiteName name, X509Certificate certificate) implements PeerIdentity {
    /** Reads whose a certificate is; throws a {@link UserErrorException} unless it is a site's. */
    public static Site of(X509Certificate certificate) {
      try {
        return (Site) PeerIdentity.of(certificate, CertificateRole.SITE);
      } catch (PeerRefusedException e) {
        throw failed(
            "the certificate of " + Certificates.owner(certificate) + " " + e.getMessage(), e);
      }
    }
  }

  /**
   * A person, named {@code tributary://operator/NAME}, {@code tributary://auditor/NAME} or {@code
   * tributary://steward/SITE/NAME}. A limit follows as {@code ?studies=heart,lung}. A release that
   * knows no limits finds no valid name there, so it refuses the certificate.
   *
   * @param name from the same stock as those of sites
   * @param site of a steward; else null
   */
  record Person(String role, SiteName name, String site, X509Certificate certificate)
      implements PeerIdentity {
    private static final Pattern URI =
        Pattern.compile(
            "tributary://(?:(operator|auditor)|steward/([a-z0-9._-]+))/([^?]+)(?:\\?studies=([a-z0-9._,-]+))?");

    /** Reads the name alone; role, dates and issuer are the caller's. */
    public static Optional<Person> of(X509Certificate certificate) {
      return onlyUri(certificate)
          .map(URI::matcher)
          .filter(Matcher::matches)
          .flatMap(parts ->
              SiteName.ifValid(parts.group(3))
                  .map(name ->
                      new Person(
                          Objects.toString(parts.group(1), "steward"),
                          name,
                          parts.group(2),
                          certificate)));
    }

    /** The only studies whose jobs they may touch, sorted; empty if they have no such limit. */
    public Optional<Set<String>> studies() {
      Matcher parts = onlyUri(certificate).map(URI::matcher).filter(Matcher::matches).orElseThrow();
      return Optional.ofNullable(parts.group(4))
          .map(names -> new TreeSet<>(List.of(names.split(",", -1))));
    }

    /** Their role and name, and their limit if they have one. */
    public String withLimit() {
      return this
          + studies().map(names -> " (studies: " + String.join(", ", names) + ")").orElse("");
    }

    @Override
    public String toString() {
      return role + " " + name + (site == null ? "" : " of " + site);
    }
  }

  /**
   * As {@link #of(X509Certificate, CertificateRole)}, at a port where a person may come in a site's
   * place.
   */
  static PeerIdentity calling(X509Certificate certificate, CertificateRole expected)
      throws PeerRefusedException {
    return of(
        certificate,
        expected == CertificateRole.SITE && Person.of(certificate).isPresent()
            ? CertificateRole.PERSON
            : expected);
  }

  /** The coordinator; which host it is has been checked by TLS. */
  record Coordinator(X509Certificate certificate) implements PeerIdentity {}

  /**
   * Reads the peer of a finished handshake.
   *
   * @param expected COORDINATOR at a site, SITE at the coordinator
   * @throws PeerRefusedException when there is no certificate, it is out of date, or it is not of
   *     exactly that role
   */
  static PeerIdentity of(SSLSession session, CertificateRole expected, Clock clock)
      throws PeerRefusedException {
    Certificate[] chain;
    try {
      chain = session.getPeerCertificates();
    } catch (SSLPeerUnverifiedException e) {
      throw new PeerRefusedException(Reason.MISSING, "is missing", e);
    }
    if (chain.length == 0 || !(chain[0] instanceof X509Certificate certificate)) {
      throw new PeerRefusedException(Reason.MISSING, "is missing");
    }
    requireInDate(certificate, clock.instant());
    return calling(certificate, expected);
  }

  /** Checks role and names only; dates and issuer are the caller's. */
  static PeerIdentity of(X509Certificate certificate, CertificateRole expected)
      throws PeerRefusedException {
    expected.require(certificate);
    return switch (expected) {
      case SITE -> new Site(siteName(certificate), certificate);
      case PERSON ->
          Person.of(certificate)
              .orElseThrow(() ->
                  new PeerRefusedException(
                      Reason.WRONG_ROLE, "names no operator, steward or auditor"));
      case COORDINATOR -> new Coordinator(certificate);
      case RECEIPTS ->
          throw new PeerRefusedException(
              Reason.WRONG_ROLE, "is a receipt signer's, which speaks no TLS");
    };
  }

  /** Checks the validity period against an instant. */
  static void requireInDate(X509Certificate certificate, Instant now) throws PeerRefusedException {
    if (now.isAfter(certificate.getNotAfter().toInstant())) {
      throw new PeerRefusedException(
          Reason.EXPIRED, "expired at " + certificate.getNotAfter().toInstant());
    }
    if (now.isBefore(certificate.getNotBefore().toInstant())) {
      throw new PeerRefusedException(
          Reason.NOT_YET_VALID, "is not valid before " + certificate.getNotBefore().toInstant());
    }
  }

  private static SiteName siteName(X509Certificate certificate) throws PeerRefusedException {
    return onlyUri(certificate)
        .flatMap(SiteName::fromUri)
        .orElseThrow(() ->
            new PeerRefusedException(
                Reason.WRONG_ROLE, "names no site (exactly one URI tributary://site/NAME)"));
  }

  private static Optional<String> onlyUri(X509Certificate certificate) {
    Collection<List<?>> names;
    try {
      names = certificate.getSubjectAlternativeNames();
    } catch (CertificateParsingException e) {
      return Optional.empty();
    }
    // A second name of any kind would make the identity a matter of who reads it.
    if (names != null && names.size() == 1) {
      List<?> name = names.iterator().next();
      boolean isUri = Integer.valueOf(6).equals(name.get(0)); // RFC 5280: [6] is a URI
      if (isUri && name.get(1) instanceof String uri) {
        return Optional.of(uri);
      }
    }
    return Optional.empty();
  }
}
