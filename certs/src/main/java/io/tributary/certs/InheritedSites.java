package io.tributary.certs;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The sites whose certificates the root signed itself, in an authority that was made without an
 * issuer. Nobody recorded them, so they are known from two places:
 *
 * <pre>
 * sites/NAME/site.pem   if it was issued to there, and is still there
 * inherited/NAME.pem    those with which the site has connected
 * </pre>
 *
 * <p>They are kept out of {@code issued/} on purpose. Such a site may have several valid keys, and
 * the one that lies here need not be the one in use. Nothing here decides who is let in, so a file
 * that cannot be read is passed over.
 */
final class InheritedSites {
  private final Path rootFile;
  private final Path handedOut;
  private final Path seen;

  InheritedSites(Path directory) {
    this.rootFile = directory.resolve(CertificateFiles.ROOT);
    this.handedOut = directory.resolve(CertificateFiles.SITES_DIRECTORY);
    this.seen = directory.resolve("inherited");
  }

  /** The root, if it is one of Tributary's that was made without an issuer. */
  Optional<X509Certificate> root() {
    try {
      return Optional.of(TlsMaterial.loadRoot(rootFile))
          .filter(root -> root.getBasicConstraints() == 0)
          .filter(root -> Certificates.owner(root).startsWith("Tributary root "));
    } catch (UserErrorException e) {
      return Optional.empty(); // whoever needs the root reports it
    }
  }

  /** The sites of which a certificate is known. */
  List<SiteName> sites() {
    return root().isEmpty()
        ? List.of()
        : Stream.concat(named(handedOut, ""), named(seen, ".pem"))
            .distinct()
            .filter(site -> !certificates(site).isEmpty())
            .toList();
  }

  /** A site's certificates; those that it has connected with come last. */
  List<X509Certificate> certificates(SiteName site) {
    return Stream.of(handedOut.resolve(site.value()).resolve(CertificateFiles.SITE), file(site))
        .flatMap(file -> read(file).stream())
        .filter(certificate -> isOf(site, certificate))
        .toList();
  }

  /** Whether this is such a site, and has not connected with this certificate before. */
  boolean isNew(PeerIdentity.Site site) {
    return !read(file(site.name())).contains(site.certificate())
        && isOf(site.name(), site.certificate());
  }

  /** Keeps the certificate if it {@link #isNew}; returns whether it was. */
  boolean add(PeerIdentity.Site site) throws IOException {
    if (!isNew(site)) {
      return false;
    }
    List<X509Certificate> all = new ArrayList<>(read(file(site.name())));
    all.add(site.certificate());
    DurableFiles.createOwnerOnlyDirectories(seen);
    DurableFiles.write(file(site.name()), PemFiles.pem(all));
    return true;
  }

  private boolean isOf(SiteName site, X509Certificate certificate) {
    Optional<X509Certificate> root = root();
    if (root.isEmpty() || !Certificates.owner(certificate).equals(site.value())) {
      return false;
    }
    try {
      certificate.verify(root.get().getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  private Path file(SiteName site) {
    return seen.resolve(site + ".pem");
  }

  private static Stream<SiteName> named(Path folder, String ending) {
    return Files.isDirectory(folder) && Files.isReadable(folder)
        ? RegisterFiles.sites(folder, ending).stream()
        : Stream.empty();
  }

  private static List<X509Certificate> read(Path file) {
    try {
      return Files.exists(file) ? PemFiles.certificates(file) : List.of();
    } catch (UserErrorException e) {
      return List.of();
    }
  }
}
