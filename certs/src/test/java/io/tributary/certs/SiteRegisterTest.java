package io.tributary.certs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SiteRegisterTest {
  private static final SiteName NORTH = new SiteName("north");
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration MONTH = Duration.ofDays(30);
  @TempDir Path pki;
  @TempDir Path sites;

  @BeforeEach
  void makeAuthorityWithItsRootOffline() throws IOException {
    CertificateAuthority.local(pki);
    Files.delete(pki.resolve("ca-key.pem"));
  }

  private SiteRegister onDay(int day) {
    return new SiteRegister(pki, Clock.offset(Clock.systemUTC(), Duration.ofDays(day)));
  }

  private SigningRequest request(String machine) {
    return SigningRequest.in(sites.resolve(machine), NORTH);
  }

  private PeerIdentity.Site signed(String machine) {
    return PeerIdentity.Site.of(onDay(0).sign(NORTH, request(machine).key(), MONTH).get(0));
  }

  @Test
  void aSecretIsNotStoredAndServesOneKeyOfOneSiteUntilItExpires() {
    Invitation invitation = Invitation.parse(onDay(0).invite(NORTH, "[::1]:7", DAY, MONTH).line());
    byte[] secret = invitation.secretBytes();
    assertThat(pki.resolve("invitations/north.open")).content().doesNotContain(invitation.secret());
    assertThat(onDay(2).invites()).isFalse();
    assertThatThrownBy(() -> onDay(2).enrol(request("a"), secret)).hasMessageContaining("expired");
    assertThatThrownBy(() -> onDay(0).enrol(request("a"), new byte[16]))
        .hasMessageContaining("unknown");
    assertThatThrownBy(() ->
            onDay(0).enrol(SigningRequest.in(sites.resolve("c"), new SiteName("south")), secret))
        .hasMessageContaining("unknown");
    List<X509Certificate> chain = onDay(0).enrol(request("a"), secret);
    assertThat(onDay(0).enrol(request("a"), secret)).as("a lost answer").isEqualTo(chain);
    assertThatThrownBy(() -> onDay(0).enrol(request("b"), secret))
        .hasMessageContaining("another key");
    onDay(0).confirm(PeerIdentity.Site.of(chain.get(0)));
    assertThat(onDay(0).invites()).isFalse();
  }

  @Test
  @Tag("slow")
  void renewalsKeepKeyAndLifeAndDoNotPileUp() {
    PeerIdentity.Site site = signed("a");
    assertThat(onDay(10).renew(site).get(0)).isEqualTo(site.certificate());
    for (int day = 20; day <= 200; day += 20) {
      X509Certificate next = onDay(day).renew(site).get(0);
      assertThat(next.getPublicKey()).isEqualTo(site.certificate().getPublicKey());
      assertThat(Certificates.life(next)).isEqualTo(MONTH);
      assertThat(Certificates.end(next)).isAfter(Certificates.end(site.certificate()));
      site = PeerIdentity.Site.of(next);
    }
    assertThat(PemFiles.certificates(pki.resolve("issued/north.pem"))).hasSize(2);
  }

  @Test
  void aNewKeyRevokesTheOldOneForGood() {
    PeerIdentity.Site old = signed("a");
    assertThat(onDay(0).isRevoked(signed("b"))).isFalse();
    assertThat(onDay(0).isRevoked(old)).isTrue();
    assertThatThrownBy(() -> onDay(20).renew(old)).hasMessageContaining("not that of site");
    assertThatThrownBy(() -> signed("a")).hasMessageContaining("revoked");
  }

  @Test
  void revocationReachesAKeyThatTheRegisterHasLostAndFailsClosed() throws IOException {
    PeerIdentity.Site site = signed("a");
    Files.delete(pki.resolve("issued/north.pem"));
    assertThatThrownBy(() -> onDay(0).revoke(NORTH, false))
        .hasMessageContaining("nothing was revoked");
    onDay(0).revoke(NORTH, true);
    assertThat(onDay(0).isRevoked(signed("b"))).isFalse();
    assertThat(onDay(0).isRevoked(site)).isTrue();
    Files.move(pki.resolve("revoked"), sites.resolve("lost"));
    assertThatThrownBy(() -> onDay(0).isRevoked(site)).hasMessageContaining("cannot be read");
  }

  @Test
  @Tag("slow")
  void noChangedByteOfARequestGivesAnotherKeyOrName() {
    byte[] der = request("a").der();
    int refusals = 0;
    for (int i = 0; i < der.length; i++) {
      byte[] changed = der.clone();
      changed[i] ^= 0x10;
      try { // the parser overlooks the tag of the empty attributes
        SigningRequest read = new SigningRequest(changed);
        assertThat(List.of(read.key(), read.site())).containsExactly(request("a").key(), NORTH);
      } catch (UserErrorException e) {
        refusals++;
      }
    }
    assertThat(refusals).isGreaterThanOrEqualTo(der.length - 1);
  }

  @Test
  void aKeyThatABackupLacksIsRefusedAndADamagedFileHarmsNoOtherSite() throws IOException {
    PeerIdentity.Site forgotten = signed("a");
    Files.delete(pki.resolve("issued/north.pem"));
    X509Certificate newest = signed("b").certificate();
    assertThat(onDay(0).isRevoked(forgotten)).isTrue();
    Files.writeString(pki.resolve("issued/east.pem"), "damage");
    onDay(0).revoke(NORTH, false);
    assertThat(onDay(0).publishRevocations()).exists();
    assertThat(onDay(0).list())
        .extracting(SiteRegister.Entry::state)
        .containsExactly("damaged", "revoked");
    assertThat(onDay(0).isRevoked(newest.getPublicKey())).isTrue();
  }
}
