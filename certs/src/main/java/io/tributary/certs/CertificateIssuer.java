package io.tributary.certs;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.common.tls.CertificateRole;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Date;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLNumber;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Makes keys and certificates in memory; {@link CertificateAuthority} decides where they go.
 *
 * <p>Flags follow RFC 5280: basic constraints and key usage are critical, key identifiers are not,
 * and subject alternative names are not because no subject is empty. The extended key usage is
 * critical on the receipt signer only, whose private purpose no other reader may overlook.
 */
final class CertificateIssuer {
  private static final int SERIAL_BITS = 128;
  private static final int ROOT_LABEL_BYTES = 4;

  private final SecureRandom random;
  private final Clock clock;
  private final Validity validity;

  CertificateIssuer(SecureRandom random, Clock clock, Validity validity) {
    this.random = random;
    this.clock = clock;
    this.validity = validity;
  }

  /** A certificate and its key. */
  record Issued(X509Certificate certificate, PrivateKey key) {
    /** Reads a root or an intermediate that can issue now. */
    static Issued read(Path file, Path keyFile, Clock clock) {
      X509Certificate certificate = TlsMaterial.loadRoot(file);
      PrivateKey key = PemFiles.privateKey(keyFile, certificate.getPublicKey().getAlgorithm());
      if (clock.instant().isAfter(Certificates.end(certificate))) {
        throw failed(
            "%s expired at %s: make a new authority with `tributary certs init`"
                .formatted(file, Certificates.end(certificate)));
      }
      if (!TlsMaterial.belongTogether(key, certificate.getPublicKey())) {
        throw failed(
            keyFile + " is not the key of " + file + ": restore both from the same backup");
      }
      return new Issued(certificate, key);
    }
  }

  /**
   * Makes a root: P-384, signs certificates and revocation lists, with one intermediate below it.
   */
  Issued root() {
    return root("Tributary root ", 1, null);
  }

  /** Makes a root for browsers, which vouches for these hosts alone. */
  Issued pageRoot(HostNames hosts) {
    return root("Tributary page root ", 0, hosts.constraints());
  }

  private Issued root(String title, int pathLength, NameConstraints constraints) {
    return checked(() -> {
      KeyPair pair = ellipticCurve("secp384r1");
      // The label tells two roots apart in messages: two names alike would hide a mix-up.
      byte[] label = new byte[ROOT_LABEL_BYTES];
      random.nextBytes(label);
      X500Name name = name(title + HexFormat.of().formatHex(label));
      X509v3CertificateBuilder builder =
          authority(
              builder(name, name, pair.getPublic(), validity.root(), null),
              pathLength,
              pair.getPublic(),
              pair.getPublic());
      if (constraints != null) {
        builder.addExtension(Extension.nameConstraints, true, constraints);
      }
      return new Issued(sign(builder, pair.getPrivate()), pair.getPrivate());
    });
  }

  /**
   * Makes the intermediate: it lives as long as the root, and what it signs is good as a site only.
   *
   * <p>Under a root of path length 0 it takes the root's own name. That makes it self-issued, and
   * such a certificate does not count towards the path length (RFC 5280, 4.2.1.9).
   */
  Issued issuer(Issued root) {
    return checked(() -> {
      KeyPair pair = siteKey();
      X500Name name =
          root.certificate().getBasicConstraints() == 0
              ? subject(root)
              : name(Certificates.owner(root.certificate()).replace("root", "issuer"));
      X509v3CertificateBuilder builder =
          builder(
                  subject(root),
                  name,
                  pair.getPublic(),
                  validity.root(),
                  Certificates.end(root.certificate()))
              .addExtension(
                  Extension.extendedKeyUsage,
                  false,
                  new ExtendedKeyUsage(KeyPurposeId.id_kp_clientAuth));
      return new Issued(
          sign(
              authority(builder, 0, pair.getPublic(), root.certificate().getPublicKey()),
              root.key()),
          pair.getPrivate());
    });
  }

  private static X509v3CertificateBuilder authority(
      X509v3CertificateBuilder builder, int pathLength, PublicKey own, PublicKey above)
      throws GeneralSecurityException, IOException {
    JcaX509ExtensionUtils identifiers = new JcaX509ExtensionUtils();
    return builder
        .addExtension(Extension.basicConstraints, true, new BasicConstraints(pathLength))
        .addExtension(
            Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign))
        .addExtension(
            Extension.subjectKeyIdentifier, false, identifiers.createSubjectKeyIdentifier(own))
        .addExtension(
            Extension.authorityKeyIdentifier,
            false,
            identifiers.createAuthorityKeyIdentifier(above));
  }

  /** Makes a revocation list, DER, of serial numbers and when each was revoked. */
  byte[] revocations(Issued issuer, Map<BigInteger, Instant> revoked, Duration life) {
    return checked(() -> {
      X509v2CRLBuilder list =
          new X509v2CRLBuilder(
                  subject(issuer), Date.from(clock.instant().minus(Validity.CLOCK_SKEW)))
              .setNextUpdate(Date.from(clock.instant().plus(life)))
              .addExtension(
                  Extension.cRLNumber, false, new CRLNumber(BigInteger.valueOf(clock.millis())))
              .addExtension(
                  Extension.authorityKeyIdentifier,
                  false,
                  new JcaX509ExtensionUtils()
                      .createAuthorityKeyIdentifier(issuer.certificate().getPublicKey()));
      revoked.forEach((serial, at) ->
          list.addCRLEntry(
              serial, Date.from(at), org.bouncycastle.asn1.x509.CRLReason.unspecified));
      return list.build(signer(issuer.key())).getEncoded();
    });
  }

  private static X500Name subject(Issued authority) {
    return X500Name.getInstance(authority.certificate().getSubjectX500Principal().getEncoded());
  }

  static ContentSigner signer(PrivateKey key) throws OperatorCreationException {
    return new JcaContentSignerBuilder("SHA384withECDSA").build(key);
  }

  static KeyPair siteKey() {
    return checked(() -> ellipticCurve("secp256r1"));
  }

  Issued coordinator(Issued root, HostNames hosts) {
    return server(root, "Tributary coordinator", hosts);
  }

  Issued page(Issued root, HostNames hosts) {
    return server(root, "Tributary page", hosts);
  }

  private Issued server(Issued root, String commonName, HostNames hosts) {
    return checked(() ->
        endEntity(
            root,
            ellipticCurve("secp256r1"),
            commonName,
            CertificateRole.COORDINATOR,
            hosts.subjectAlternativeNames()));
  }

  X509Certificate site(Issued issuer, SiteName site, PublicKey key, Duration life) {
    return client(issuer, "site", site, Set.of(), key, life);
  }

  /**
   * That of a site or a person; the kind is what its URI has before the name.
   *
   * @param studies to which a person is limited; none for no limit
   */
  X509Certificate client(
      Issued issuer,
      String kind,
      SiteName site,
      Set<String> studies,
      PublicKey key,
      Duration life) {
    String limit = studies.isEmpty() ? "" : "?studies=" + String.join(",", new TreeSet<>(studies));
    GeneralName uri =
        new GeneralName(
            GeneralName.uniformResourceIdentifier, "tributary://" + kind + "/" + site + limit);
    return checked(() ->
        endEntity(issuer, key, life, site.value(), CertificateRole.SITE, new GeneralNames(uri)));
  }

  /** Makes the receipt signer's certificate: Ed25519, and of no use in TLS. */
  Issued receipts(Issued root) {
    return checked(() ->
        endEntity(
            root,
            KeyPairGenerator.getInstance("Ed25519").generateKeyPair(),
            "Tributary receipts",
            CertificateRole.RECEIPTS,
            null));
  }

  private Issued endEntity(
      Issued root, KeyPair pair, String commonName, CertificateRole role, GeneralNames names)
      throws GeneralSecurityException, IOException, OperatorCreationException {
    return new Issued(
        endEntity(root, pair.getPublic(), validity.leaf(), commonName, role, names),
        pair.getPrivate());
  }

  private X509Certificate endEntity(
      Issued root,
      PublicKey key,
      Duration life,
      String commonName,
      CertificateRole role,
      GeneralNames names)
      throws GeneralSecurityException, IOException, OperatorCreationException {
    X509v3CertificateBuilder builder =
        builder(subject(root), name(commonName), key, life, Certificates.end(root.certificate()));
    JcaX509ExtensionUtils identifiers = new JcaX509ExtensionUtils();
    KeyPurposeId purpose =
        KeyPurposeId.getInstance(new ASN1ObjectIdentifier(role.extendedKeyUsage()));
    builder
        .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
        .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
        .addExtension(
            Extension.extendedKeyUsage,
            role == CertificateRole.RECEIPTS,
            new ExtendedKeyUsage(purpose))
        .addExtension(
            Extension.subjectKeyIdentifier, false, identifiers.createSubjectKeyIdentifier(key))
        .addExtension(
            Extension.authorityKeyIdentifier,
            false,
            // The identifier alone: with issuer and serial too, a renewed root would not fit.
            identifiers.createAuthorityKeyIdentifier(root.certificate().getPublicKey()));
    if (names != null) {
      builder.addExtension(Extension.subjectAlternativeName, false, names);
    }
    return sign(builder, root.key());
  }

  private X509v3CertificateBuilder builder(
      X500Name issuer, X500Name subject, PublicKey key, Duration life, Instant noLaterThan) {
    Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS); // all that X.509 can say
    Instant end = now.plus(life);
    if (noLaterThan != null && end.isAfter(noLaterThan)) {
      end = noLaterThan; // a leaf that outlives its root would only seem valid
    }
    return new JcaX509v3CertificateBuilder(
        issuer, serial(), Date.from(now.minus(Validity.CLOCK_SKEW)), Date.from(end), subject, key);
  }

  /** 128 random bits, positive and never zero, in at most 17 of the 20 octets allowed. */
  private BigInteger serial() {
    return new BigInteger(SERIAL_BITS, random).max(BigInteger.ONE);
  }

  private X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key)
      throws GeneralSecurityException, OperatorCreationException {
    return new JcaX509CertificateConverter().getCertificate(builder.build(signer(key)));
  }

  private static KeyPair ellipticCurve(String curve) throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec(curve));
    return generator.generateKeyPair();
  }

  static X500Name name(String commonName) {
    return new X500NameBuilder(BCStyle.INSTANCE)
        .addRDN(BCStyle.O, "Tributary")
        .addRDN(BCStyle.CN, commonName)
        .build();
  }

  interface Making<T> {
    T make() throws GeneralSecurityException, IOException, OperatorCreationException;
  }

  /** Every algorithm used is in every Java, so a failure is no fault of the user's. */
  static <T> T checked(Making<T> making) {
    try {
      return making.make();
    } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
      throw new IllegalStateException("this Java cannot make the certificate", e);
    }
  }
}
