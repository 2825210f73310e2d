package io.tributary.common.tls;

import com.google.protobuf.ByteString;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Sha256;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** What authority, coordinator, client and doctor all read from a certificate in the same way. */
public final class Certificates {
  /** dNSName and iPAddress of RFC 5280. */
  private static final Set<Object> HOST_NAME_TYPES = Set.of(2, 7);

  /** Certificates begin this much in the past, for machines whose clocks run behind. */
  public static final Duration CLOCK_SKEW = Duration.ofMinutes(5);

  private static final Duration LONGEST_WARNING = Duration.ofDays(365);

  private Certificates() {}

  /** The names and addresses for which a server's certificate holds. */
  public static List<String> hosts(X509Certificate server) {
    try {
      return Stream.ofNullable(server.getSubjectAlternativeNames())
          .flatMap(Collection::stream)
          .filter(name -> HOST_NAME_TYPES.contains(name.get(0)))
          .map(name -> String.valueOf(name.get(1)))
          .toList();
    } catch (CertificateParsingException e) {
      throw UserErrorException.failed(
          "the coordinator's certificate has names that cannot be read", e);
    }
  }

  /** SHA-256 of a certificate, as {@code openssl x509 -fingerprint -sha256} computes it. */
  public static String fingerprint(X509Certificate certificate) {
    return Sha256.hex(der(certificate));
  }

  /** SHA-256 of a key's SubjectPublicKeyInfo; a renewal leaves it as it is. */
  public static String fingerprint(PublicKey key) {
    return Sha256.hex(key.getEncoded());
  }

  /** The encoding of a certificate. */
  public static byte[] der(X509Certificate certificate) {
    try {
      return certificate.getEncoded();
    } catch (CertificateEncodingException e) {
      throw new IllegalStateException("a certificate that was read cannot be written", e);
    }
  }

  /** Reads the chain of a coordinator's answer; it is not verified yet. */
  public static List<X509Certificate> chain(List<ByteString> encoded) {
    return PemFiles.certificates(
        ByteString.copyFrom(encoded).toByteArray(), "the coordinator's answer");
  }

  /** When a certificate expires. */
  public static Instant end(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }

  /** For how long a certificate was issued. */
  public static Duration life(X509Certificate certificate) {
    return Duration.between(
        certificate.getNotBefore().toInstant().plus(CLOCK_SKEW), end(certificate));
  }

  /** When a client renews: at two thirds of the life. */
  public static Instant renewal(X509Certificate certificate) {
    return end(certificate).minus(life(certificate).dividedBy(3));
  }

  /** A warning in the last quarter of a certificate's life, a year before its end at most. */
  public static Optional<String> warning(X509Certificate certificate, Instant now) {
    Duration left = Duration.between(now, end(certificate));
    if (left.compareTo(life(certificate).dividedBy(4)) > 0 || left.compareTo(LONGEST_WARNING) > 0) {
      return Optional.empty();
    }
    String remedy =
        certificate.getBasicConstraints() >= 0
            ? "the federation needs a new root, by `tributary certs init`, and every site joins"
                + " again"
            : PeerIdentity.Person.of(certificate).isPresent()
                ? "the operator issues another one by `tributary certs issue`"
                : CertificateRole.SITE.isAllowedBy(certificate)
                    ? "its client renews it while it runs and reaches the coordinator; after the expiry"
                        + " the site needs a new invitation"
                    : "the operator renews it with `tributary certs issue --coordinator`, and starts"
                        + " the coordinator again";
    return Optional.of(
        "the certificate of %s %s at %s: %s"
            .formatted(
                owner(certificate),
                left.isNegative() ? "expired" : "expires in " + left.toDays() + " days,",
                end(certificate),
                remedy));
  }

  /** Whose certificate it is, for people. */
  public static String owner(X509Certificate certificate) {
    return OneLine.of(
        certificate.getSubjectX500Principal().getName().replaceAll("^CN=|,O=Tributary$", ""));
  }

  /** Checks by PKIX that a chain led to the root at that time. */
  public static void validate(X509Certificate root, List<X509Certificate> chain, Instant time)
      throws GeneralSecurityException {
    PKIXParameters parameters = new PKIXParameters(Set.of(new TrustAnchor(root, null)));
    parameters.setRevocationEnabled(false);
    parameters.setDate(Date.from(time));
    CertPathValidator.getInstance("PKIX")
        .validate(CertificateFactory.getInstance("X.509").generateCertPath(chain), parameters);
  }
}
