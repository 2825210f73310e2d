package io.tributary.certs;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.tls.SiteName;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

class InvitationTest {
  @Test
  void aLineCarriesAnyAddressWithoutASlashAndGivesItBack() {
    String root = "a".repeat(64);
    String secret = "b".repeat(32);
    Instant expiry = Instant.parse("2030-01-02T03:04:05Z");
    Map.of(
            "fed.example.org:7443", "fed.example.org:7443",
            "https:7443", "https:7443",
            "https://fed.example.org/", "https+fed.example.org+",
            "https://[::1]:8443/a/b", "https+[::1]:8443+a+b")
        .forEach((address, written) -> {
          Invitation invitation =
              new Invitation(new SiteName("north"), address, root, secret, expiry);
          assertThat(invitation.line())
              .isEqualTo("tributary://north@%s/%s/%s/%s".formatted(written, root, secret, expiry));
          assertThat(Invitation.parse(invitation.line())).isEqualTo(invitation);
        });
  }
}
