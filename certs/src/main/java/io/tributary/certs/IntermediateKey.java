package io.tributary.certs;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.certs.CertificateIssuer.Issued;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.PemFiles;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The intermediate that signs sites' certificates and the revocation list. It is read once, or made
 * if the authority has never had one. Every use needs the register's lock.
 */
@NullMarked
final class IntermediateKey {
  private static final Duration CRL_LIFE = Duration.ofDays(7);

  private final Path directory;
  private final Path rootKey;
  private final RegisterFiles files;
  private final Revocations revocations;
  private final Clock clock;
  private @Nullable Issued issuer;

  IntermediateKey(
      Path directory, Path rootKey, RegisterFiles files, Revocations revocations, Clock clock) {
    this.directory = directory;
    this.rootKey = rootKey;
    this.files = files;
    this.revocations = revocations;
    this.clock = clock;
  }

  /** Takes the intermediate of a new authority. */
  void replace(Issued intermediate) {
    issuer = intermediate;
  }

  Path publish() throws IOException {
    Map<BigInteger, Instant> serials = revocations.serials();
    Path file = directory.resolve(CertificateFiles.CRL);
    DurableFiles.write(
        file, PemFiles.pem("X509 CRL", maker().revocations(issuer(), serials, CRL_LIFE)));
    return file;
  }

  CertificateIssuer maker() {
    return new CertificateIssuer(new SecureRandom(), clock, Validity.DEFAULT);
  }

  /** A key that a crash left without its certificate has signed nothing, and is replaced. */
  private void addIssuer() {
    if (Files.notExists(rootKey)) {
      throw failed(
          ("%s has no issuer of sites yet, and %s is missing: the root's key is needed once,"
                  + " by `tributary certs issue --dir %1$s --coordinator --root-key FILE`")
              .formatted(directory, rootKey));
    }
    Issued made =
        maker().issuer(Issued.read(directory.resolve(CertificateFiles.ROOT), rootKey, clock));
    try {
      DurableFiles.writeOwnerOnly(
          directory.resolve(CertificateFiles.ISSUER_KEY),
          PemFiles.pem("PRIVATE KEY", made.key().getEncoded()));
      DurableFiles.write(
          directory.resolve(CertificateFiles.ISSUER), PemFiles.pem(List.of(made.certificate())));
      issuer = made;
      var unused = publish();
    } catch (IOException e) {
      throw files.unwritable(e);
    }
  }

  Issued issuer() {
    if (issuer == null && files.awaitsIssuer()) {
      addIssuer();
    }
    if (issuer == null) {
      issuer =
          Issued.read(
              directory.resolve(CertificateFiles.ISSUER),
              directory.resolve(CertificateFiles.ISSUER_KEY),
              clock);
    }
    return issuer;
  }
}
