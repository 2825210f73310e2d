package io.tributary.certs;

import static io.tributary.common.config.UserErrorException.refused;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Marks keys and sites as revoked, and tells whether one is. Changes need the register's lock. */
@NullMarked
final class Revocations {

  private final RegisterFiles files;
  private final IssuedCertificates recorded;

  Revocations(RegisterFiles files, IssuedCertificates recorded) {
    this.files = files;
    this.recorded = recorded;
  }

  /**
   * Whether a site's certificate is revoked; throws a {@link UserErrorException} when that cannot
   * be told.
   */
  boolean isRevoked(PeerIdentity.Site site) {
    PublicKey key = site.certificate().getPublicKey();
    if (isRevoked(key)) {
      return true;
    }
    Path file = files.issuedFile(site.name());
    if (Files.notExists(file)) {
      return isMarked(markOf(site.name()));
    }
    byte[] all = PemFiles.read(file);
    byte[] own =
        PemFiles.pem(List.of(site.certificate())); // mostly the newest: then nothing is parsed
    return !Arrays.equals(all, Math.max(0, all.length - own.length), all.length, own, 0, own.length)
        && recorded.newest(site.name()).filter(known -> known.getPublicKey().equals(key)).isEmpty();
  }

  /** Whether a key is revoked. */
  boolean isRevoked(PublicKey key) {
    return isMarked(markOf(key));
  }

  void revoke(SiteName site) throws IOException {
    mark(markOf(site));
  }

  void revoke(PublicKey key) throws IOException {
    mark(markOf(key));
  }

  /** The time at which each recorded certificate was revoked, by its serial number. */
  Map<BigInteger, Instant> serials() throws IOException {
    Map<BigInteger, Instant> serials = new TreeMap<>();
    for (SiteName site : RegisterFiles.sites(files.issued(), ".pem")) {
      for (X509Certificate each : recorded.readable(site)) {
        if (isRevoked(each.getPublicKey())) {
          serials.put(
              each.getSerialNumber(),
              Files.getLastModifiedTime(markOf(each.getPublicKey())).toInstant());
        }
      }
    }
    return serials;
  }

  private boolean isMarked(Path mark) {
    if (Files.notExists(mark) && Files.isDirectory(files.revoked())) {
      return false;
    }
    return Files.exists(mark)
        || RegisterFiles.names(files.revoked()).contains(mark.getFileName().toString());
  }

  void requireNotRevoked(PublicKey key) {
    if (isRevoked(key)) {
      throw refused(
          "this key is revoked: the site deletes its "
              + CertificateFiles.SITE_KEY
              + " and asks again");
    }
  }

  private void mark(Path file) throws IOException {
    if (!Files.exists(file)) {
      Files.createFile(file);
    }
    DurableFiles.syncDirectory(files.revoked());
  }

  private Path markOf(SiteName site) {
    return files.revoked().resolve(site + ".site");
  }

  private Path markOf(PublicKey key) {
    return files.revoked().resolve(Certificates.fingerprint(key) + ".key");
  }
}
