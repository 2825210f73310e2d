package io.tributary.common.masks;

import com.google.protobuf.ByteString;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.tls.CertificateRole;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.v1.SignedStatement;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.X509EncodedKeySpec;
import java.time.Instant;
import java.util.List;

/**
 * Signatures by the keys of the sites' TLS certificates.
 *
 * @param root of the federation
 */
public record SiteCertificates(X509Certificate root) implements SiteVerifier {
  private static final List<String> KINDS = List.of("EC", "RSA", "Ed25519");

  /** Signs a text; the statement has the site's chain and no body. */
  public static SignedStatement sign(TlsMaterial site, ByteString text) {
    try {
      Signature signer = TlsMaterial.signature(site.chain().get(0).getPublicKey());
      signer.initSign(site.key());
      signer.update(text.asReadOnlyByteBuffer());
      return SignedStatement.newBuilder()
          .setSignature(ByteString.copyFrom(signer.sign()))
          .setCertificate(
              ByteString.copyFrom(
                  site.chain().stream().map(Certificates::der).map(ByteString::copyFrom).toList()))
          .build();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the certificate's key cannot sign", e);
    }
  }

  @Override
  public ByteString certifiedKey(ByteString chain, SiteName site, Instant at)
      throws StatementException {
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      List<X509Certificate> path =
          factory.generateCertificates(chain.newInput()).stream()
              .map(X509Certificate.class::cast)
              .filter(each -> !each.equals(root))
              .toList();
      Certificates.validate(root, path, at);
      if (!PeerIdentity.Site.of(path.get(0)).name().equals(site)
          || !path.stream().allMatch(CertificateRole.SITE::isAllowedBy)) {
        throw new StatementException(
            "the key statement of " + site + " has a certificate that is not that site's");
      }
      return ByteString.copyFrom(path.get(0).getPublicKey().getEncoded());
    } catch (GeneralSecurityException | RuntimeException e) { // the parser's, on hostile bytes
      throw new StatementException(
          "the key statement of %s has no site certificate of this federation that was valid at %s"
              .formatted(site, at),
          e);
    }
  }

  @Override
  public boolean holds(ByteString publicKey, ByteString text, ByteString signature) {
    return KINDS.stream()
        .anyMatch(kind -> {
          try {
            PublicKey key =
                KeyFactory.getInstance(kind)
                    .generatePublic(new X509EncodedKeySpec(publicKey.toByteArray()));
            Signature verifier = TlsMaterial.signature(key);
            verifier.initVerify(key);
            verifier.update(text.asReadOnlyByteBuffer());
            return verifier.verify(signature.toByteArray());
          } catch (GeneralSecurityException e) {
            return false; // a key of another kind, or no signature at all
          }
        });
  }
}
