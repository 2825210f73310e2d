package io.tributary.common.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.SignOnConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PassesTest {
  private static final Visitor EVE = new Visitor("steward eve", Role.STEWARD, null, null);
  private static final Passes.Rules SITE =
      new Passes.Rules() {
        @Override
        public Role ownerRole() {
          return Role.STEWARD;
        }
      };

  @TempDir Path home;

  private Passes start(Duration later) throws IOException {
    return new Passes(home, SITE, null, Clock.offset(Clock.systemUTC(), later));
  }

  @Test
  void aCodeWorksOnceWithinAnHourAndItsPassForAWeek() throws IOException {
    Passes passes = start(Duration.ZERO);
    String code = Passes.code(home, true);
    assertThatThrownBy(() -> passes.visitor(code, null)).isInstanceOf(NotSignedInException.class);
    String pass = passes.exchange(code);
    assertThatThrownBy(() -> passes.exchange(code)).hasMessageContaining("is used");
    assertThat(passes.exchange(pass)).isEqualTo(pass);
    assertThatThrownBy(() -> start(Duration.ZERO).exchange(code)).hasMessageContaining("restart");
    assertThatThrownBy(() -> start(Duration.ofMinutes(61)).exchange(Passes.code(home, true)))
        .hasMessageContaining("an hour");
    assertThat(start(Duration.ofDays(6)).visitor(pass, null).who()).isEqualTo(Audit.user());
    assertThatThrownBy(() -> start(Duration.ofDays(7)).visitor(pass, null))
        .hasMessageContaining("has ended");
  }

  @Test
  void aSitesLinkForNobodyApprovesOnlyOnLoopback() throws IOException {
    Passes passes = start(Duration.ZERO);
    String pass = passes.exchange(Passes.code(home, true));
    assertThat(passes.visitor(pass, null).role()).isEqualTo(Role.STEWARD);
    assertThat(passes.visitor(pass, "proxy").role()).isEqualTo(Role.VIEWER);
    String eve = passes.exchange(Passes.code(home, new Accounts(home).admit("eve", EVE, "")));
    assertThat(passes.visitor(eve, "proxy").role()).isEqualTo(Role.STEWARD);
  }

  @ParameterizedTest
  @CsvSource({"https://north.test/page/, VIEWER", "http://127.0.0.1:7444/, STEWARD"})
  void whereSignOnNamesAProxyALinkForNobodyOnlyReads(String url, Role role) throws IOException {
    SignOnConfig config =
        ConfigReader.readJson(
            "{'issuer': 'https://login.test', 'client': 'page', 'groups': {'a': {'role': 'steward'}}, 'url': '%s'}"
                .formatted(url)
                .replace('\'', '"')
                .getBytes(StandardCharsets.UTF_8),
            SignOnConfig.class,
            "sign-on");
    Passes passes = new Passes(home, SITE, new GroupRoles(config, url), Clock.systemUTC());
    assertThat(passes.visitor(passes.exchange(Passes.code(home, true)), null).role())
        .isEqualTo(role);
  }

  @Test
  void aSignOutOutlivesARestartAndSparesTheMonitorsToken() throws IOException {
    Passes passes = start(Duration.ZERO);
    String pass = passes.exchange(Passes.code(home, true));
    String monitor = Files.readString(home.resolve("view-token"));
    assertThat(passes.signOut(pass)).isTrue();
    assertThat(passes.signOut(monitor)).isFalse();
    assertThatThrownBy(() -> start(Duration.ZERO).visitor(pass, null))
        .hasMessageContaining("has ended");
    assertThat(passes.visitor(monitor, null).role()).isEqualTo(Role.VIEWER);
  }

  @Test
  void aNameThatIsAdmittedAnewOrInAnotherRoleRevivesNoPass() throws IOException {
    Passes passes = start(Duration.ZERO);
    Accounts accounts = new Accounts(home);
    String looks =
        passes.exchange(
            Passes.code(
                home,
                accounts.admit("eve", new Visitor("viewer eve", Role.VIEWER, null, null), "")));
    String decides = passes.exchange(Passes.code(home, accounts.admit("eve", EVE, "")));
    assertThatThrownBy(() -> passes.visitor(looks, null)).hasMessageContaining("revoked");
    accounts.admit("eve", EVE, "");
    assertThat(passes.visitor(decides, null)).isEqualTo(EVE);
    accounts.remove("eve");
    accounts.admit("eve", EVE, "");
    assertThatThrownBy(() -> passes.visitor(decides, null)).hasMessageContaining("revoked");
  }

  /** The signatures are those of Python's hmac. */
  @Test
  void theSecretsOfEarlierReleasesWorkAndAtASiteStillOnlyLook() throws IOException {
    Files.writeString(home.resolve("page-key"), "a".repeat(64));
    Passes passes = start(Duration.ZERO);
    assertThat(home.resolve("view-token"))
        .hasContent("view.zzzzzzzzzz.b984ceac20cddb4308da29c46041d875");
    String token = Files.readString(home.resolve("admin-token"));
    Instant end = Instant.now().plusSeconds(600);
    for (String secret : List.of("admin.zzzzzzzzz-1f.f51f8f39cf033f046cb4500fce5b56c7", token)) {
      assertThat(passes.visitor(passes.exchange(secret), null).role()).isEqualTo(Role.VIEWER);
    }
    assertThatThrownBy(() ->
            passes.exchange(Claim.until(end, Claim.Kind.ADMIN, List.of("user eve")).signed(token)))
        .isInstanceOf(NotSignedInException.class);
  }

  @Property(seed = "62")
  void aClaimWithAnyCharacterChangedProvesNothing(
      @ForAll @IntRange(max = 999) int place,
      @ForAll @IntRange(min = 32, max = 126) int character) {
    Claim claim = new Claim(Claim.Kind.PERSON, "mjq0a1b2-1f", List.of("steward eve", "eve", "7"));
    String good = claim.signed("key");
    StringBuilder text = new StringBuilder(good);
    text.setCharAt(place % good.length(), (char) character);
    assertThat(Claim.verified(good, "key")).contains(claim);
    assertThat(Claim.verified(text.toString(), "key").isPresent())
        .isEqualTo(good.contentEquals(text));
  }
}
