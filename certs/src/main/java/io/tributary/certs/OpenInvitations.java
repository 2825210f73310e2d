package io.tributary.certs;

import io.tributary.common.config.BoundedFile;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The invitations that may still be used, one file for each site. Changes need the register's lock.
 */
@NullMarked
final class OpenInvitations {
  private static final Pattern OPEN =
      Pattern.compile("([0-9a-f]{64}) (\\d{1,12}) (\\d{1,12}) (-|[0-9a-f]{64})\n");

  record Open(String secretHash, Instant expiry, Duration life, String key) {}

  private final RegisterFiles files;
  private final Clock clock;

  OpenInvitations(RegisterFiles files, Clock clock) {
    this.files = files;
    this.clock = clock;
  }

  /** A file that is expired, damaged or gone is no invitation. */
  Optional<Open> find(SiteName site) {
    try {
      Matcher line =
          OPEN.matcher(
              new String(
                  BoundedFile.read(files.invitationFile(site), PemFiles.MAX_BYTES),
                  StandardCharsets.ISO_8859_1));
      return Optional.of(line)
          .filter(Matcher::matches)
          .map(parts ->
              new Open(
                  parts.group(1),
                  Instant.ofEpochSecond(Long.parseLong(parts.group(2))),
                  Duration.ofSeconds(Long.parseLong(parts.group(3))),
                  parts.group(4)))
          .filter(open -> clock.instant().isBefore(open.expiry()));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  void keep(SiteName site, Open open) throws IOException {
    String line =
        open.secretHash()
            + " "
            + open.expiry().getEpochSecond()
            + " "
            + open.life().toSeconds()
            + " "
            + open.key()
            + "\n";
    DurableFiles.write(files.invitationFile(site), line.getBytes(StandardCharsets.US_ASCII));
  }

  boolean withdraw(SiteName site) throws IOException {
    boolean wasThere = Files.deleteIfExists(files.invitationFile(site));
    DurableFiles.syncDirectory(files.invitations());
    return wasThere;
  }

  void dropExpired() throws IOException {
    for (SiteName site : RegisterFiles.sites(files.invitations(), ".open")) {
      if (find(site).isEmpty()) {
        Files.delete(files.invitationFile(site));
      }
    }
  }
}
