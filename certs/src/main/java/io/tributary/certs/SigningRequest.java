package io.tributary.certs;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.refused;

import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.SignatureException;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Objects;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequestBuilder;
import org.bouncycastle.util.io.pem.PemReader;

/** A site's request for a certificate (PKCS#10), whose signature shows that it has the key. */
public final class SigningRequest {
  /** The request in a site's directory, beside its key. */
  public static final String FILE = "site.csr";

  /** Ours have 230 bytes. The bound also limits how deeply a stranger can nest ASN.1. */
  private static final int MAX_BYTES = 1024;

  private final byte[] der;
  private final SiteName site;
  private final PublicKey key;

  /**
   * Reads and verifies a request. Only its common name and its key count.
   *
   * @throws UserErrorException when it is none, its key is not of P-256, or its signature does not
   *     hold
   */
  public SigningRequest(byte[] der) {
    this.der = der.clone();
    try {
      Checks.range("its length", der.length, 1, MAX_BYTES);
      PKCS10CertificationRequest request = new PKCS10CertificationRequest(der);
      SubjectPublicKeyInfo info = request.getSubjectPublicKeyInfo();
      if (!org.bouncycastle.asn1.sec.SECObjectIdentifiers.secp256r1.equals(
          info.getAlgorithm().getParameters())) {
        throw new InvalidKeyException("its key is not of P-256");
      }
      KeyFactory keys = KeyFactory.getInstance("EC");
      ECPublicKey stated =
          (ECPublicKey) keys.generatePublic(new X509EncodedKeySpec(info.getEncoded()));
      // From the point alone: one key has one fingerprint, or a revoked one could come back.
      this.key = keys.generatePublic(new ECPublicKeySpec(stated.getW(), stated.getParams()));
      if (!request.isSignatureValid(new JcaContentVerifierProviderBuilder().build(key))) {
        throw new SignatureException("its signature does not hold");
      }
      this.site =
          new SiteName(
              request.getSubject().getRDNs(BCStyle.CN)[0].getFirst().getValue().toString());
    } catch (IOException
        | GeneralSecurityException
        | OperatorCreationException
        | PKCSException
        | RuntimeException e) {
      throw refused(
          "the request is no PKCS#10 with a P-256 key, a good signature and a site's name as CN:"
              + " `tributary certs request` makes one",
          e);
    }
  }

  /** Reads a PEM file. */
  public static SigningRequest read(Path file) {
    String text = new String(PemFiles.read(file), StandardCharsets.ISO_8859_1);
    try (PemReader reader = new PemReader(new StringReader(text))) {
      return new SigningRequest(
          Objects.requireNonNull(reader.readPemObject(), "it is no PEM file").getContent());
    } catch (IOException | RuntimeException e) {
      throw failed(file + " cannot be used: " + e.getMessage(), e);
    }
  }

  /** The request in a site's directory; if there is none, it is made with a new key. */
  public static SigningRequest in(Path directory, SiteName site) {
    Path keyFile = directory.resolve(CertificateFiles.SITE_KEY);
    if (!Files.exists(keyFile)) {
      return withNewKey(directory, site);
    }
    if (!Files.exists(directory.resolve(FILE))) {
      throw refused(directory + " holds a key that was made elsewhere: choose another --dir");
    }
    SigningRequest request = read(directory.resolve(FILE));
    if (!request.site.equals(site)) {
      throw refused(
          "%s is the directory of site %s, not of %s: choose another --dir"
              .formatted(directory, request.site, site));
    }
    if (!TlsMaterial.belongTogether(PemFiles.privateKey(keyFile, "EC"), request.key)) {
      throw failed(
          "%s is not the key of %s beside it: restore both, or delete the key to get a new one"
              .formatted(keyFile, FILE));
    }
    return request;
  }

  /** Makes a key and its request in a site's directory, in place of those that are there. */
  public static SigningRequest withNewKey(Path directory, SiteName site) {
    KeyPair pair = CertificateIssuer.siteKey();
    byte[] der =
        CertificateIssuer.checked(() ->
            new JcaPKCS10CertificationRequestBuilder(
                    CertificateIssuer.name(site.value()), pair.getPublic())
                .build(CertificateIssuer.signer(pair.getPrivate()))
                .getEncoded());
    Path keyFile = directory.resolve(CertificateFiles.SITE_KEY);
    try { // The key goes first and comes last: after a kill there is none, or one with its request.
      DurableFiles.createOwnerOnlyDirectories(directory);
      Files.deleteIfExists(keyFile);
      DurableFiles.write(directory.resolve(FILE), PemFiles.pem("CERTIFICATE REQUEST", der));
      DurableFiles.writeOwnerOnly(
          keyFile, PemFiles.pem("PRIVATE KEY", pair.getPrivate().getEncoded()));
    } catch (IOException e) {
      throw failed(
          "the key cannot be written (" + OneLine.of(e) + "): choose a --dir that you may write to",
          e);
    }
    return new SigningRequest(der);
  }

  /** The name that is asked for. */
  public SiteName site() {
    return site;
  }

  /** The key to be certified. */
  public PublicKey key() {
    return key;
  }

  /** The request as it is sent. */
  public byte[] der() {
    return der.clone();
  }
}
