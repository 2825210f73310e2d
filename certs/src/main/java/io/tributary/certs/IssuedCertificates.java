package io.tributary.certs;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Reads the certificates that a register has recorded for each site, and verifies them. */
@NullMarked
final class IssuedCertificates {

  private final Path directory;
  private final RegisterFiles files;
  private final InheritedSites inherited;

  IssuedCertificates(Path directory, RegisterFiles files, InheritedSites inherited) {
    this.directory = directory;
    this.files = files;
    this.inherited = inherited;
  }

  List<X509Certificate> certificates(SiteName site) {
    if (Files.notExists(files.issuedFile(site))) {
      return List.of();
    }
    try { // verified: a flipped bit in a key would have another key revoked than the site's
      List<X509Certificate> all = PemFiles.certificates(files.issuedFile(site));
      PublicKey signer =
          TlsMaterial.loadRoot(directory.resolve(CertificateFiles.ISSUER)).getPublicKey();
      for (X509Certificate each : all) {
        each.verify(signer);
      }
      return all;
    } catch (GeneralSecurityException | UserErrorException e) {
      throw failed(
          "%s cannot be used (%s): restore it; or delete it, run `tributary certs revoke --force` and invite the site again"
              .formatted(files.issuedFile(site), e.getMessage()),
          e);
    }
  }

  /** For lists of all sites, which one damaged file must not stop. */
  List<X509Certificate> readable(SiteName site) {
    try {
      return certificates(site);
    } catch (UserErrorException e) {
      return List.of();
    }
  }

  List<X509Certificate> unverified(SiteName site) {
    try {
      return PemFiles.certificates(files.issuedFile(site));
    } catch (UserErrorException e) {
      return List.of();
    }
  }

  Optional<X509Certificate> newest(SiteName site) {
    return certificates(site).stream().reduce((earlier, later) -> later);
  }

  /** A site's recorded certificates; while it has none, those that the root signed. */
  List<X509Certificate> withInherited(SiteName site, List<X509Certificate> recorded) {
    return Files.notExists(files.issuedFile(site)) ? inherited.certificates(site) : recorded;
  }
}
