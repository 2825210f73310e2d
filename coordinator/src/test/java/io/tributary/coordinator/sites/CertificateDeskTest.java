package io.tributary.coordinator.sites;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.certs.SiteRegister;
import io.tributary.common.audit.Audit;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PemFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificateDeskTest {
  private static final Path STORED = Path.of("../certs/src/test/resources/pki-b11c14c");
  private static final Clock CLOCK =
      Clock.fixed(Instant.parse("2027-11-01T00:00:00Z"), ZoneOffset.UTC);

  @Test
  void aRevocationCountsAlthoughTheRegisterWasBegunAfterTheStart(@TempDir Path pki)
      throws IOException {
    Files.copy(STORED.resolve("pki/ca.pem"), pki.resolve("ca.pem"));
    PeerIdentity.Site south =
        PeerIdentity.Site.of(PemFiles.certificates(STORED.resolve("south/site.pem")).get(0));
    try (Audit audit = new Audit(pki, null, null, CLOCK);
        CertificateDesk desk = new CertificateDesk(pki, List.of(), CLOCK, audit)) {
      desk.check(south);
      new SiteRegister(pki, CLOCK).revoke(south.name(), true);
      assertThatThrownBy(() -> desk.check(south)).hasMessageContaining("revoked");
    }
  }
}
