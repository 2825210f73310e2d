package io.tributary.common.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.SignOnConfig;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.StringLength;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rights and the passes of single sign-on. */
class GroupRolesTest {
  private static final String URL = "https://fed.invalid/";
  private static final String FILE =
      """
      issuer: https://id.invalid
      client: page
      groups:
        all: {role: operator}
        audit: {role: auditor}
        heart: {role: operator, studies: [heart]}
        lung: {role: operator, studies: [lung]}
        north: {role: steward, site: north, studies: [heart]}
        south: {role: steward, site: south}
        staff: {role: viewer}
      """;

  @TempDir Path home;

  private static SignOnConfig read(String file) {
    return ConfigReader.readYamlText(Claim.bytes(file), SignOnConfig.class, "the file");
  }

  private Passes start(String file, int minutesLater) throws IOException {
    return new Passes(
        home,
        new Passes.Rules() {},
        file == null ? null : new GroupRoles(read(file), URL),
        Clock.offset(Clock.systemUTC(), Duration.ofMinutes(minutesLater)));
  }

  private static ProviderPerson ada(String groups) {
    return new ProviderPerson("7", "ada", Set.of(groups.split(" ", -1)));
  }

  @ParameterizedTest
  @CsvSource({
    "heart audit staff, OPERATOR, , heart",
    "heart lung, OPERATOR, , heart lung",
    "heart all, OPERATOR, ,",
    "audit north, AUDITOR, ,",
    "south north staff, STEWARD, north, heart",
    "staff other, VIEWER, ,"
  })
  void noGroupWidensTheRoleOfAnother(String groups, Role role, String site, String studies)
      throws IOException {
    GroupRoles roles = new GroupRoles(read(FILE), URL);
    assertThat(roles.visitor(roles.holder(ada(groups)), null))
        .contains(
            new Visitor(
                role + " \"ada\" (sso 7)" + (site == null ? "" : " of " + site),
                role,
                site,
                null,
                studies == null ? null : Set.of(studies.split(" ", -1))));
  }

  @Test
  void onlyTheExactNameOfAGroupGivesARole() {
    assertThatThrownBy(() -> start(FILE, 0).afterSignOn(ada("ALL /all al all,staff")))
        .hasMessageContaining("is in no group that has a role");
  }

  @Test
  void aSignInOutlivesARestartButNotItsTimeOrAChangedFile() throws IOException {
    String pass = start(FILE, 0).afterSignOn(ada("heart"));
    assertThat(start(FILE, 479).visitor(pass, null).studies()).containsExactly("heart");
    assertThat(start(FILE, 479).exchange(pass)).isEqualTo(pass);
    assertThatThrownBy(() -> start(FILE, 480).visitor(pass, null))
        .hasMessageContaining("has ended");
    for (String changed :
        new String[] {
          FILE.replace("heart: {role: operator", "heart: {role: viewer"),
          FILE.replace("  heart:", "  other:"),
          FILE.replace("id.invalid", "other.invalid"),
          FILE + "session-minutes: 5",
          null
        }) {
      assertThatThrownBy(() -> start(changed, 0).visitor(pass, null))
          .hasMessageContaining("have changed");
    }
  }

  @Test
  void aPassIsOfNoKindThatOlderReleasesKnowAndNoTokenBuysOne() throws IOException {
    Passes passes = start(FILE, 0);
    String pass = passes.afterSignOn(ada("heart"));
    assertThat(pass).doesNotMatch("(admin|view|person)\\..*");
    assertThatThrownBy(() -> passes.visitor(pass.replaceFirst("sso", "admin"), null))
        .isInstanceOf(NotSignedInException.class);
    String code =
        Claim.until(Instant.now().plusSeconds(60), Claim.Kind.SSO, List.of())
            .signed(Files.readString(home.resolve("admin-token")));
    assertThatThrownBy(() -> passes.exchange(code)).isInstanceOf(NotSignedInException.class);
  }

  @Test
  void withLinksOffOnlyCommandsAndMetricsNeedNoProvider() throws IOException {
    Passes before = start(FILE, 0);
    Visitor eve = new Visitor("steward eve", Role.STEWARD, null, null);
    String monitor = Files.readString(home.resolve("view-token"));
    List<String> bought =
        List.of(
            before.exchange(Passes.code(home, true)),
            before.exchange(Passes.code(home, false)),
            before.exchange(Passes.code(home, new Accounts(home).admit("eve", eve, ""))),
            before.exchange(Files.readString(home.resolve("admin-token"))));

    Passes passes = start(FILE + "links: false", 0);
    for (String pass : bought) {
      assertThatThrownBy(() -> passes.visitor(pass, null)).hasMessageContaining("links are off");
      assertThatThrownBy(() -> passes.readerOfMetrics(pass, null))
          .hasMessageContaining("links are off");
    }
    String token = Files.readString(home.resolve("admin-token"));
    assertThat(passes.visitor(token, null).who()).isEqualTo("admin token");
    assertThatThrownBy(() -> passes.exchange(token)).hasMessageContaining("links are off");
    assertThat(passes.readerOfMetrics(monitor, null).role()).isEqualTo(Role.VIEWER);
    assertThatThrownBy(() -> passes.visitor(monitor, null)).hasMessageContaining("links are off");
    assertThatThrownBy(() -> Passes.code(home, true)).hasMessageEndingWith("sign in at " + URL);

    Passes after = start(FILE, 0);
    assertThat(after.visitor(after.exchange(Passes.code(home, false)), null).role())
        .isEqualTo(Role.VIEWER);
  }

  @Property(seed = "88")
  void noNameHidesOrImitatesTheSubjectInTheAudit(
      @ForAll @StringLength(max = 200) String noise,
      @ForAll
          @StringLength(min = 1, max = 30)
          @Chars({'a', '"', '(', ')', ' ', '%', '\n', 'é', '$'})
          String subject) {
    String label = new ProviderPerson(subject, "ada\" (sso 7)\n" + noise, Set.of()).label();
    assertThat(OneLine.of(label)).isEqualTo(label).matches("\"[^\"()]+\" \\(sso [^\"() ]+\\)");
    assertThat(
            URLDecoder.decode(
                label.substring(label.indexOf("(sso ") + 5, label.length() - 1),
                StandardCharsets.UTF_8))
        .isEqualTo(subject);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          https://id.invalid | http://id.invalid | http:// is for loopback only
          https://id.invalid | http://127.0.0.1.invalid | http:// is for loopback only
          https://id.invalid | http://localhost@id.invalid | http:// is for loopback only
          https://id.invalid | https://id.invalid?x | must be https://HOST
          client: page | client: " " | admin.sign-on.client is missing
          client: page | 'client: page\\nscopes: [a b]' | each scope must be one word
          client: page | 'client: page\\nsession-minutes: 0' | must be 1 to 10080
          client: page | 'client: page\\nurl: http://fed.invalid' | admin.sign-on.url is
          {role: viewer} | {role: admin} | groups.staff.role is admin but must be one of
          {role: viewer} | null | groups.staff.role is missing
          {role: viewer} | {role: steward} | groups.staff.site is missing
          {role: viewer} | {role: operator, site: north} | belongs to a steward only
          {role: viewer} | {role: viewer, study: [a]} | unknown key groups.staff.study
          [lung] | [] | groups.lung.studies is empty
          [lung] | null | groups.lung.studies is empty
          [lung] | '' | groups.lung.studies is empty
          [lung] | [Lung] | no valid name
          [lung] | [null] | no valid name
          [lung] | lung | must be a list
          """)
  void aDoubtfulFileIsRefused(String good, String bad, String reason) {
    String file = FILE.replace(good, bad.replace("\\n", "\n"));
    assertThatThrownBy(() -> SignOnChecks.atCoordinator(read(file), 7444, null))
        .isInstanceOfAny(UserErrorException.class, IllegalArgumentException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void aSiteHasOnlyStewardsAndViewersAndNeedsAFixedAddress() {
    String site = "{issuer: 'https://id.invalid', client: page, groups: {a: {role: steward}}}";
    SignOnChecks.atSite(read(site), 7444, null);
    assertThatThrownBy(() -> SignOnChecks.atSite(read(site), 0, null))
        .hasMessageContaining("fixed address");
    assertThatThrownBy(() -> SignOnChecks.atSite(read(FILE), 7444, null))
        .hasMessageEndingWith("must be one of steward, viewer");
    assertThatThrownBy(() ->
            SignOnChecks.atSite(read(site.replace("steward", "viewer, studies: [a]")), 1, null))
        .hasMessageContaining("belongs to a coordinator's file only");
  }

  @ParameterizedTest
  @CsvSource({"ada", "ADA", "7", "Lovelace"})
  void aRevocationEndsAllSignInsOfOnePersonAndOutlivesARestart(String named) throws IOException {
    Passes passes = start(FILE, 0);
    SignIns signIns = new SignIns(home, Clock.systemUTC());
    List<String> hers =
        List.of(
            passes.afterSignOn(ada("all")),
            passes.afterSignOn(new ProviderPerson("7", "Lovelace", Set.of("all"))));
    String his = passes.afterSignOn(new ProviderPerson("8", "adam", Set.of("staff")));
    assertThatThrownBy(() -> signIns.revoke("../ad"))
        .hasMessageContainingAll("nothing was revoked", "(sso 7)");
    assertThat(signIns.revoke(named)).hasSize(2);
    for (Passes page : List.of(passes, start(FILE, 0))) {
      hers.forEach(pass ->
          assertThatThrownBy(() -> page.visitor(pass, null)).hasMessageContaining("has ended"));
      assertThat(signIns.list(new Passes.Rules() {}))
          .map(SignIns.SignIn::who)
          .containsExactly(page.visitor(his, null).who());
    }
    var unused = start(FILE + "session-minutes: 5", 0);
    assertThat(signIns.list(new Passes.Rules() {})).isEmpty();
  }

  @Test
  void aSignOnThatNobodyCouldRevokeDoesNotCount() throws IOException {
    Passes passes = start(FILE, 0);
    String pass = passes.afterSignOn(ada("all"));
    Files.writeString(home.resolve("page-signed-in").resolve(pass.split("\\.", -1)[1]), "{}");
    assertThatThrownBy(() -> passes.visitor(pass, null)).hasMessageContaining("sign in again");
  }
}
