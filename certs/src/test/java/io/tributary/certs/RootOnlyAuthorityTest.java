package io.tributary.certs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An authority of release b11c14c, which has neither issuer nor register, goes on. */
class RootOnlyAuthorityTest {
  private static final Path STORED = Path.of("src/test/resources/pki-b11c14c");
  private static final Clock CLOCK =
      Clock.fixed(Instant.parse("2027-11-01T00:00:00Z"), ZoneOffset.UTC);
  private static final Duration DAY = Duration.ofDays(1);
  private static final SiteName NORTH = new SiteName("north");
  private static final SiteName WEST = new SiteName("west");

  private final PeerIdentity.Site north = stored("pki/sites/north");
  private final PeerIdentity.Site northSecond = stored("north-second");
  private final PeerIdentity.Site south = stored("south");
  @TempDir Path directory;
  private Path pki;
  private SiteRegister register;

  @BeforeEach
  void copy() throws IOException {
    for (Path file : storedFiles()) {
      Files.createDirectories(directory.resolve(file).getParent());
      DurableFiles.writeOwnerOnly(
          directory.resolve(file), Files.readAllBytes(STORED.resolve(file)));
    }
    pki = directory.resolve("pki");
    register = new SiteRegister(pki, CLOCK);
  }

  private static List<Path> storedFiles() throws IOException {
    try (Stream<Path> files = Files.walk(STORED.resolve("pki"))) {
      return files.filter(Files::isRegularFile).map(STORED::relativize).toList();
    }
  }

  private static PeerIdentity.Site stored(String folder) {
    return PeerIdentity.Site.of(
        PemFiles.certificates(STORED.resolve(folder).resolve("site.pem")).get(0));
  }

  private List<X509Certificate> issue(SiteName site) {
    return PemFiles.certificates(
        new CertificateAuthority(pki, CLOCK, Validity.DEFAULT).issueSite(site, true).get(1));
  }

  private List<String> listed() {
    return register.list().stream().map(entry -> entry.site() + " " + entry.state()).toList();
  }

  /** With the root in the path, because the JDK overlooks the path length of a trust anchor. */
  private static void assertUnderTheOldRoot(List<X509Certificate> chain) throws Exception {
    X509Certificate root = TlsMaterial.loadRoot(STORED.resolve("pki/ca.pem"));
    Certificates.validate(root, List.of(chain.get(0), chain.get(1), root), CLOCK.instant());
  }

  @Test
  void listingChangesNothing() {
    assertThat(listed()).containsExactly("north valid");
    assertThat(register.exists()).isFalse();
  }

  @Test
  void issuingKeepsEveryOldFileAndKeyAndTheOldLife() throws Exception {
    List<X509Certificate> chain = issue(WEST);
    assertUnderTheOldRoot(chain);
    assertThat(Certificates.life(chain.get(0))).isEqualTo(Duration.ofDays(397));
    assertThat(listed()).containsExactly("north valid", "west valid");
    assertThat(List.of(north, northSecond, south)).noneMatch(register::isRevoked);
    for (Path file : storedFiles()) {
      assertThat(directory.resolve(file)).hasSameBinaryContentAs(STORED.resolve(file));
    }
  }

  @Test
  void anInvitedSiteEnrolsWithoutTheRootsKey() throws Exception {
    Invitation invitation = register.invite(WEST, "localhost:7443", DAY, DAY);
    Files.delete(pki.resolve("ca-key.pem"));
    assertUnderTheOldRoot(
        new SiteRegister(pki, CLOCK)
            .enrol(
                SigningRequest.in(directory.resolve("west"), WEST),
                HexFormat.of().parseHex(invitation.secret())));
  }

  @Test
  void aRenewalMakesTheKeyInUseTheOnlyOne() throws Exception {
    assertUnderTheOldRoot(register.renew(northSecond));
    assertThat(register.isRevoked(northSecond)).isFalse();
    assertThat(register.isRevoked(north)).isTrue();
  }

  @Test
  void revokingRefusesEveryKeyOfAnOldSiteAlsoAfterItsReturn() {
    register.revoke(NORTH, false);
    assertThat(listed()).containsExactly("north revoked");
    assertThat(List.of(north, northSecond)).allMatch(register::isRevoked);
    assertThatThrownBy(() -> register.renew(northSecond)).hasMessageContaining("not that of site");
    assertThat(register.isRevoked(PeerIdentity.Site.of(issue(NORTH).get(0)))).isFalse();
    assertThat(List.of(north, northSecond)).allMatch(register::isRevoked);
  }

  @Test
  void aSiteThatWasIssuedElsewhereIsKnownOnceItHasConnected() {
    assertThatThrownBy(() -> register.revoke(south.name(), false)).hasMessageContaining("--force");
    assertThat(register.isUnlisted(south)).isTrue();
    register.enlist(south);
    assertThat(register.isUnlisted(south)).isFalse();
    register.revoke(south.name(), false);
    assertThat(listed()).containsExactly("north valid", "south revoked");
  }

  @Test
  void aPersonCannotTakeAnOldSitesName() {
    assertThatThrownBy(() ->
            new CertificateAuthority(pki, CLOCK, Validity.DEFAULT)
                .issuePerson("operator", NORTH, directory.resolve("person"), false))
        .hasMessageContaining("is the name of a site");
  }

  @Test
  void withTheRootsKeyElsewhereItRevokesAndSaysHowToIssue() throws Exception {
    Path key = Files.move(pki.resolve("ca-key.pem"), directory.resolve("stick.pem"));
    register.revoke(NORTH, false);
    assertThat(register.canIssue()).isFalse();
    assertThatThrownBy(() -> issue(WEST)).hasMessageContaining("--root-key");
    var unused =
        new CertificateAuthority(pki, key, CLOCK, Validity.DEFAULT)
            .renewCoordinator(HostNames.LOCAL);
    assertUnderTheOldRoot(issue(WEST));
    assertThat(register.isRevoked(north)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6})
  void aMigrationThatWasCutAtAnyStepGoesOn(int undone) throws Exception {
    register.requireIssuer();
    for (String made :
        List.of("crl.pem", "issuer.pem", "issuer-key.pem", "revoked", "issued", "invitations")
            .subList(0, undone)) {
      Files.delete(pki.resolve(made));
    }
    assertThat(listed()).containsExactly("north valid");
    assertUnderTheOldRoot(issue(WEST));
  }

  @Test
  void aLostIssuerIsNotReplaced() throws IOException {
    var unused = issue(WEST);
    byte[] key = Files.readAllBytes(pki.resolve("issuer-key.pem"));
    Files.delete(pki.resolve("issuer.pem"));
    assertThatThrownBy(() -> issue(NORTH)).hasMessageContaining("issuer.pem");
    assertThat(pki.resolve("issuer-key.pem")).hasBinaryContent(key);
  }
}
