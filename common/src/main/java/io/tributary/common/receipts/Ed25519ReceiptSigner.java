package io.tributary.common.receipts;

import static io.tributary.common.config.UserErrorException.failed;

import com.google.protobuf.ByteString;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.CertificateRole;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PeerRefusedException;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.v1.SignedStatement;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.EdECPrivateKey;
import java.time.Instant;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.signers.Ed25519Signer;

/**
 * Signs with the federation's receipt key: Ed25519 over a prefix that names the kind of statement,
 * and the body. The prefix keeps a signature of one kind from standing for another.
 *
 * <p>Ed25519 (RFC 8032) is deterministic: signing the same body again gives the same bytes, also by
 * another library. Bouncy Castle signs, in 0.05 ms; the Java platform's own code took 0.7 ms, a
 * twenty-fifth of all that a coordinator of a hundred sites did.
 */
public final class Ed25519ReceiptSigner implements ReceiptSigner {
  static final String ALGORITHM = "Ed25519";
  static final int SIGNATURE_BYTES = 64;
  static final ByteString RECEIPT_DOMAIN = ByteString.copyFromUtf8("tributary receipt v1\0");
  static final ByteString ENTRY_DOMAIN = ByteString.copyFromUtf8("tributary log entry v1\0");

  private static final byte[] NO_SECRET = {};

  private final X509Certificate certificate;
  private final ByteString certificateBytes;
  private final Ed25519PrivateKeyParameters key;

  /**
   * Takes the key.
   *
   * @param material of {@link TlsMaterial#load} with role RECEIPTS
   * @throws UserErrorException of kind FAILED when it is not a receipt signer's own Ed25519 key, or
   *     its certificate was not issued by the root itself
   */
  public Ed25519ReceiptSigner(TlsMaterial material) {
    this.certificate = material.chain().get(0);
    if (material.role() != CertificateRole.RECEIPTS || material.chain().size() != 1) {
      throw failed(
          "receipts are signed with a receipt signer's certificate that the root itself issued");
    }
    if (!ALGORITHM.equals(CertifiedVerifier.algorithm(certificate))) {
      throw failed(
          "the receipt signer's key is of %s but must be of %s"
              .formatted(certificate.getPublicKey().getAlgorithm(), ALGORITHM));
    }
    this.key = parameters(material.key());
    try {
      this.certificateBytes = ByteString.copyFrom(certificate.getEncoded());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("a certificate that was read cannot be written", e);
    }
  }

  @Override
  public SignedStatement sign(Receipt receipt) {
    requireInDate(receipt.committedAt());
    return sign(RECEIPT_DOMAIN, StatementBodies.encode(receipt));
  }

  @Override
  public SignedStatement sign(LogEntry entry) {
    requireInDate(entry.publishedAt());
    return sign(ENTRY_DOMAIN, StatementBodies.encode(entry));
  }

  /**
   * A statement that no site could verify is not made: the update stays where it is until the key
   * is new.
   */
  private void requireInDate(Instant time) {
    try {
      PeerIdentity.requireInDate(certificate, time);
    } catch (PeerRefusedException e) {
      throw failed(
          ("nothing can be signed at %s: the receipt signer's certificate %s. Nothing is lost:"
                  + " check the clock, or give the coordinator a new receipt certificate, and"
                  + " start it again")
              .formatted(time, e.getMessage()));
    }
  }

  private SignedStatement sign(ByteString domain, ByteString body) {
    Ed25519Signer signer = new Ed25519Signer();
    signer.init(true, key);
    update(signer, domain);
    update(signer, body);
    return SignedStatement.newBuilder()
        .setBody(body)
        .setSignature(ByteString.copyFrom(signer.generateSignature()))
        .setCertificate(certificateBytes)
        .build();
  }

  private static void update(Ed25519Signer signer, ByteString bytes) {
    signer.update(bytes.toByteArray(), 0, bytes.size());
  }

  private static Ed25519PrivateKeyParameters parameters(PrivateKey key) {
    byte[] secret =
        key instanceof EdECPrivateKey edwards ? edwards.getBytes().orElse(NO_SECRET) : NO_SECRET;
    if (secret.length != Ed25519PrivateKeyParameters.KEY_SIZE) {
      throw failed("the receipt signer's private key cannot be read: it must be a file's own key");
    }
    return new Ed25519PrivateKeyParameters(secret);
  }
}
