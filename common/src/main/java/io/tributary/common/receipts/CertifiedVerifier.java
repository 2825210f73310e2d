package io.tributary.common.receipts;

import com.google.protobuf.ByteString;
import io.tributary.common.tls.CertificateRole;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PeerRefusedException;
import io.tributary.common.wire.v1.SignedStatement;
import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.EdECPublicKey;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import org.bouncycastle.crypto.params.Ed25519PublicKeyParameters;
import org.bouncycastle.crypto.signers.Ed25519Signer;

/**
 * Verifies what a receipt signer of one federation signed while its certificate was in date: by the
 * statement's own time, so that a receipt proves as much in ten years as today. No clock is asked.
 *
 * <p>The signature is checked before the body is read. The JDK's PKIX decides over the certificate;
 * only after a refusal is the plainest reason looked for, so wording can never let anything pass.
 */
public final class CertifiedVerifier implements StatementVerifier {
  /** Largest certificate; ours have about 600 bytes. */
  public static final int MAX_CERTIFICATE_BYTES = 8 * 1024;

  private static final String AUTHORITY_KEY_IDENTIFIER = "2.5.29.35";
  private static final String SUBJECT_KEY_IDENTIFIER = "2.5.29.14";
  private static final int MAX_TURNED_BITS = 4;

  private final X509Certificate root;

  /** The certificate of the last statement, parsed: in a log they are all the same. */
  private volatile Parsed last = new Parsed(ByteString.EMPTY, null);

  private volatile X509Certificate trusted; // the last whose path led to the root

  private record Parsed(ByteString bytes, X509Certificate certificate) {}

  /**
   * Trusts one root.
   *
   * @param root the federation's, from a place that the statements did not come from
   */
  public CertifiedVerifier(X509Certificate root) {
    this.root = root;
  }

  @Override
  public Receipt receipt(SignedStatement statement) throws StatementException {
    X509Certificate certificate = signedBy(statement, Ed25519ReceiptSigner.RECEIPT_DOMAIN);
    Receipt receipt = StatementBodies.receipt(statement.getBody());
    requireTrusted(certificate, receipt.committedAt());
    return receipt;
  }

  @Override
  public LogEntry entry(SignedStatement statement) throws StatementException {
    X509Certificate certificate = signedBy(statement, Ed25519ReceiptSigner.ENTRY_DOMAIN);
    LogEntry entry = StatementBodies.entry(statement.getBody());
    requireTrusted(certificate, entry.publishedAt());
    return entry;
  }

  /** Returns the certificate whose key made the signature; nothing else is known of it yet. */
  private X509Certificate signedBy(SignedStatement statement, ByteString domain)
      throws StatementException {
    ByteString signature = statement.getSignature();
    if (signature.size() != Ed25519ReceiptSigner.SIGNATURE_BYTES) {
      throw new StatementException(
          "the signature has %s bytes, not %s: this is no signed statement, or it was cut"
              .formatted(signature.size(), Ed25519ReceiptSigner.SIGNATURE_BYTES));
    }
    StatementBodies.requireSize(statement.getBody());
    X509Certificate certificate = certificate(statement.getCertificate());
    if (!Ed25519ReceiptSigner.ALGORITHM.equals(algorithm(certificate))) {
      throw new StatementException(
          "the signer's certificate has no " + Ed25519ReceiptSigner.ALGORITHM + " key");
    }
    if (!holds(certificate.getPublicKey(), domain, statement)) {
      throw new StatementException(
          "the signature does not hold: the statement was changed after it was signed, or is of"
              + " another kind");
    }
    return certificate;
  }

  private static boolean holds(PublicKey key, ByteString domain, SignedStatement statement) {
    try {
      // Bouncy Castle's, as in the signer: the JDK's is much slower.
      Ed25519Signer verifier = new Ed25519Signer();
      byte[] encoded = key.getEncoded(); // ends with the point
      verifier.init(
          false,
          new Ed25519PublicKeyParameters(
              encoded, encoded.length - Ed25519PublicKeyParameters.KEY_SIZE));
      byte[] text = domain.concat(statement.getBody()).toByteArray();
      verifier.update(text, 0, text.length);
      return verifier.verifySignature(statement.getSignature().toByteArray());
    } catch (IllegalArgumentException e) {
      return false; // a key or signature outside its range is no better than a wrong one
    }
  }

  private X509Certificate certificate(ByteString bytes) throws StatementException {
    Parsed known = last;
    if (known.bytes().equals(bytes) && known.certificate() != null) {
      return known.certificate();
    }
    if (bytes.isEmpty() || bytes.size() > MAX_CERTIFICATE_BYTES) {
      throw new StatementException(
          "the signer's certificate has %s bytes, not 1 to %s"
              .formatted(bytes.size(), MAX_CERTIFICATE_BYTES));
    }
    try {
      byte[] der = bytes.toByteArray();
      X509Certificate certificate =
          (X509Certificate)
              CertificateFactory.getInstance("X.509")
                  .generateCertificate(new ByteArrayInputStream(der));
      if (!Arrays.equals(certificate.getEncoded(), der)) {
        throw new StatementException("the signer's certificate is followed by other bytes");
      }
      if (!endsInWholeBytes(der, certificate.getSignature())) {
        throw new StatementException("the signer's certificate is not in its one encoding");
      }
      last = new Parsed(bytes, certificate);
      return certificate;
    } catch (CertificateException | RuntimeException e) { // the parser's, on hostile bytes
      throw new StatementException("the signer's certificate cannot be read", e);
    }
  }

  /**
   * Whether the signature is all of the last BIT STRING. The parser would also take one that calls
   * its last bits unused where these are zero: the same certificate in other bytes.
   */
  private static boolean endsInWholeBytes(byte[] der, byte[] signature) {
    int unusedBits = der.length - signature.length - 1;
    return unusedBits >= 0
        && der[unusedBits] == 0
        && Arrays.equals(der, unusedBits + 1, der.length, signature, 0, signature.length);
  }

  private void requireTrusted(X509Certificate certificate, Instant time) throws StatementException {
    try {
      if (certificate.equals(trusted)) {
        certificate.checkValidity(Date.from(time)); // all of the path that depends on the time
      } else {
        Certificates.validate(root, List.of(certificate), time);
        trusted = certificate;
      }
    } catch (GeneralSecurityException refusal) {
      throw new StatementException(
          "the signer's certificate " + reason(certificate, time), refusal);
    }
    try {
      CertificateRole.RECEIPTS.require(certificate);
    } catch (PeerRefusedException e) {
      throw new StatementException("the signer's certificate " + e.getMessage(), e);
    }
  }

  private String reason(X509Certificate certificate, Instant time) {
    try {
      certificate.verify(root.getPublicKey());
    } catch (GeneralSecurityException e) {
      if (namesRoot(certificate)) {
        return "is damaged or forged: it names the root in ca.pem as its issuer, but the root's"
            + " signature on it does not hold";
      }
      return "was issued by another authority than the one in ca.pem: this is another federation's"
          + " statement, or ca.pem is another's";
    }
    try {
      PeerIdentity.requireInDate(certificate, time);
      CertificateRole.RECEIPTS.require(certificate);
    } catch (PeerRefusedException e) {
      return e.getMessage() + ", and the statement is of " + time;
    }
    return "is not valid under the root in ca.pem";
  }

  /**
   * Whether the certificate says that the root issued it, in its issuer's name and in the key
   * identifier where both have one. A few turned bits are taken for damage: other names and keys
   * differ in many.
   */
  private boolean namesRoot(X509Certificate certificate) {
    byte[] issuerKey = certificate.getExtensionValue(AUTHORITY_KEY_IDENTIFIER);
    byte[] rootKey = root.getExtensionValue(SUBJECT_KEY_IDENTIFIER);
    return isNearly(
            certificate.getIssuerX500Principal().getEncoded(),
            root.getSubjectX500Principal().getEncoded())
        && (issuerKey == null || rootKey == null || isNearly(keyId(issuerKey), keyId(rootKey)));
  }

  /**
   * The identifier stands last in both extensions, and is a SHA-1 by custom (RFC 5280, 4.2.1.2).
   */
  private static byte[] keyId(byte[] extension) {
    return Arrays.copyOfRange(extension, Math.max(0, extension.length - 20), extension.length);
  }

  private static boolean isNearly(byte[] one, byte[] other) {
    int turnedBits = 0;
    for (int i = 0; i < Math.min(one.length, other.length); i++) {
      turnedBits += Integer.bitCount((one[i] ^ other[i]) & 0xff);
    }
    return one.length == other.length && turnedBits <= MAX_TURNED_BITS;
  }

  /** The JDK calls both Edwards curves EdDSA; their parameters tell them apart. */
  static String algorithm(X509Certificate certificate) {
    return certificate.getPublicKey() instanceof EdECPublicKey key
        ? key.getParams().getName()
        : certificate.getPublicKey().getAlgorithm();
  }
}
