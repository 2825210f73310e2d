package io.tributary.common.signon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import io.tributary.common.access.NotSignedInException;
import io.tributary.common.access.Role;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.SignOnConfig;
import io.tributary.common.page.Download;
import io.tributary.common.page.Metrics;
import io.tributary.common.page.PageServer;
import io.tributary.common.page.Route;
import io.tributary.common.page.Sheet;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A page against a provider that is odd or broken. {@code SingleSignOnIT} has a real one. */
@Tag("slow")
@Timeout(60)
class SingleSignOnTest {
  private static final Map<String, ?> ADA = Map.of("name", "Ada", "groups", List.of("ops"));
  private static final String SIGNED_IN = "operator \"Ada\" (sso 7)";

  @TempDir Path home;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private FakeProvider provider;
  private PageServer server;
  private String pass = "none";

  private record Page(Audit audit, List<Route> routes) implements PageServer.Subject {
    @Override
    public Sheet sheet(String job) {
      return new Sheet(List.of());
    }

    @Override
    public void measure(Metrics into, boolean siteNames) {}

    @Override
    public boolean isReady() {
      return true;
    }
  }

  private interface Issuing {
    String idToken(String authorizationUrl) throws Exception;
  }

  @BeforeEach
  void startProvider() throws Exception {
    provider = new FakeProvider();
  }

  @AfterEach
  void stop() {
    if (server != null) {
      server.close();
    }
    provider.close();
  }

  private void start(String keys) throws IOException {
    if (server != null) {
      server.close();
    }
    String file =
        "{issuer: '%s', client: page, groups: {ops: {role: operator}}, %s}"
            .formatted(provider.issuer, keys);
    Download endless =
        new Download(
            "endless",
            "application/zip",
            -1,
            out -> {
              while (true) {
                out.write(new byte[1 << 10]);
              }
            });
    server =
        PageServer.start(
            home,
            0,
            Optional.empty(),
            Optional.of(
                ConfigReader.readYamlText(
                        file.getBytes(StandardCharsets.UTF_8), SignOnConfig.class, "the file")
                    .resolvedAgainst(home)),
            new Page(
                new Audit(home, null, null, Clock.systemUTC()),
                List.of(Route.download("/v1/file", call -> endless, Role.OPERATOR))));
  }

  private HttpRequest.Builder to(String path) {
    return HttpRequest.newBuilder(URI.create(PageServer.address(home) + path))
        .header("Tributary-Pass", pass);
  }

  private HttpRequest posting(String path, String body) {
    return to(path).POST(HttpRequest.BodyPublishers.ofString(body)).build();
  }

  private JsonNode ask(HttpRequest request) throws Exception {
    return Json.MAPPER.readTree(http.send(request, HttpResponse.BodyHandlers.ofString()).body());
  }

  private JsonNode begin() throws Exception {
    return ask(posting("v1/sign-on/begin", ""));
  }

  private JsonNode finish(JsonNode begun, String query) throws Exception {
    String state = FakeProvider.parameter(begun.path("url").asText(), "state");
    return ask(
        posting("v1/sign-on/finish", begun.path("attempt").asText() + "?state=" + state + query));
  }

  /** Who is signed in, or why not. */
  private String signIn(Issuing issuing) throws Exception {
    JsonNode begun = begin();
    provider.issue(issuing.idToken(begun.path("url").asText()));
    JsonNode finished = finish(begun, "&code=c");
    if (finished.has("error")) {
      return finished.path("error").asText();
    }
    pass = finished.asText();
    return ask(to("v1/me").build()).path("who").asText();
  }

  private String signIn(Map<String, ?> claims) throws Exception {
    return signIn(url -> provider.signed(provider.claims(url, claims)));
  }

  private String audit() throws IOException {
    return Files.readString(home.resolve("audit/000001.jsonl"));
  }

  @Test
  void onlyAPublicKeySignsAnIdToken() throws Exception {
    start("");
    assertThat(signIn(ADA)).isEqualTo(SIGNED_IN);
    assertThat(signIn(url -> new PlainJWT(provider.claims(url, ADA)).serialize()))
        .contains("Signed ID token expected");
    byte[] known = provider.key.toECPublicKey().getEncoded();
    assertThat(
            signIn(url -> {
              JWTClaimsSet claims = provider.claims(url, ADA);
              return FakeProvider.signed(claims, JWSAlgorithm.HS256, new MACSigner(known));
            }))
        .contains("Another algorithm expected");
    assertThat(signIn(url -> "no token")).contains("gives no readable tokens");
  }

  @Test
  void groupsAreFoundWhereProvidersPutThemAndNeverGuessed() throws Exception {
    start("");
    assertThat(signIn(Map.of("name", "Ada", "groups", "ops"))).isEqualTo(SIGNED_IN);
    assertThat(signIn(Map.of("groups", "ops,staff")))
        .contains("is in no group", "names the groups ops,staff");
    assertThat(signIn(Map.of("groups", Map.of("ops", false)))).contains("no list of texts");
    assertThat(signIn(Map.of())).contains("names no groups");
    assertThat(signIn(Map.of("_claim_names", Map.of("groups", "src1")))).contains("too many");
    assertThat(signIn(Map.of("sub", "", "groups", "ops"))).contains("subject is empty");
    assertThat(signIn(Map.of("sub", "7".repeat(321), "groups", "ops"))).contains("too long");

    provider.answer("/userinfo", 200, Map.of("sub", "7", "name", "Ada", "groups", List.of("ops")));
    assertThat(signIn(Map.of())).isEqualTo(SIGNED_IN);
    assertThat(signIn(Map.of("groups", List.of()))).contains("is in no group");
    assertThat(signIn(Map.of("sub", "8"))).contains("about another person");
    provider.answer("/userinfo", 500, "");
    assertThat(signIn(Map.of())).contains("HTTP 500");
    assertThat(signIn(Map.of("groups", "ops"))).isEqualTo("operator (sso 7)");

    start("groups-claim: resource_access.a.b.roles");
    Map<String, ?> nested = Map.of("a.b", Map.of("roles", List.of("ops")));
    assertThat(signIn(Map.of("name", "Ada", "resource_access", nested))).isEqualTo(SIGNED_IN);
  }

  @Test
  void aDescriptionWithAnotherIssuerOrAnUnsafeEndpointIsNotUsed() throws Exception {
    start("url: 'https://fed.invalid/tributary'");
    assertThat(FakeProvider.parameter(begin().path("url").asText(), "redirect_uri"))
        .isEqualTo("https://fed.invalid/tributary/");
    for (Map.Entry<String, String> wrong :
        Map.of(
                "issuer", provider.issuer + "/",
                "authorization_endpoint", "javascript:void(0)",
                "token_endpoint", "http://id.invalid/token",
                "jwks_uri", "file:///keys")
            .entrySet()) {
      Object right = provider.description.put(wrong.getKey(), wrong.getValue());
      assertThat(begin().path("error").asText()).contains("cannot be used", wrong.getValue());
      provider.description.put(wrong.getKey(), right);
    }
  }

  @Test
  void neitherTheSecretNorAStrangersWordsAreRepeated() throws Exception {
    assertThatThrownBy(() -> start("secret-file: secret"))
        .hasMessageContaining("admin.sign-on.secret-file cannot be read");
    Files.writeString(home.resolve("secret"), "hush-hush\n");
    start("secret-file: secret");
    provider.description.put(
        "token_endpoint_auth_methods_supported", List.of("client_secret_post"));
    CompletableFuture<String> sent = new CompletableFuture<>();
    provider.paths.put(
        "/token",
        exchange -> {
          sent.complete(
              new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          FakeProvider.send(
              exchange, 401, Map.of("error", "invalid_client", "error_description", sent.join()));
        });
    JsonNode begun = begin();
    assertThat(finish(begun, "&code=c").toString())
        .contains("does not accept admin.sign-on.client")
        .doesNotContain("hush");
    assertThat(sent.get()).contains("client_secret=hush-hush", "code_verifier=");
    provider.paths.put(
        "/token",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(502, -1);
          }
        });
    assertThat(finish(begun, "&code=c").toString()).contains("answers with HTTP 502");
    assertThat(finish(begun, "&error=access_denied").toString()).contains("(access_denied)");
    assertThat(finish(begun, "&error=call_me").toString()).contains("has not signed you in");
    assertThat(finish(begun, "&code=a&code=b").toString()).contains("malformed");
    assertThat(finish(begun, "&code=%zz").toString()).contains("malformed");
    assertThat(ask(posting("v1/sign-on/finish", "")).toString()).contains("wrong state");
    assertThat(audit()).contains("access_denied").doesNotContain("hush", "call_me", "%zz");
  }

  /** There are more sign-ins than the page has threads. */
  @Test
  void aProviderThatHangsKeepsNobodyElseWaiting() throws Exception {
    start("");
    assertThat(signIn(ADA)).isEqualTo(SIGNED_IN);
    provider.paths.put(FakeProvider.DESCRIPTION, exchange -> {});
    BlockingQueue<String> answers = new LinkedBlockingQueue<>();
    for (int i = 0; i < 50; i++) {
      var unused =
          http.sendAsync(posting("v1/sign-on/begin", ""), HttpResponse.BodyHandlers.ofString())
              .thenAccept(answer -> answers.add(answer.body()));
    }
    for (int i = 0; i < 30; i++) {
      assertThat(answers.take()).contains("too many sign-ins");
    }
    assertThat(ask(to("v1/me").build()).path("who").asText()).isEqualTo(SIGNED_IN);
  }

  @Test
  void theEndOfASignInEndsItsStreamAndItsDownload() throws Exception {
    start("");
    assertThat(signIn(ADA)).isEqualTo(SIGNED_IN);
    try (InputStream events =
            http.send(to("v1/events").build(), HttpResponse.BodyHandlers.ofInputStream()).body();
        InputStream file =
            http.send(to("v1/file").build(), HttpResponse.BodyHandlers.ofInputStream()).body()) {
      ask(posting("v1/sign-out", ""));
      // An event comes every 750 ms, and a stream that is not ended has over sixty.
      assertThat(new String(events.readAllBytes(), StandardCharsets.UTF_8).lines())
          .hasSizeLessThan(40);
      assertThatThrownBy(() -> file.transferTo(OutputStream.nullOutputStream()))
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void viewTokenReadsOnlyMetricsWhereLinksAreOff() throws Exception {
    start("links: false");
    pass = Files.readString(home.resolve("view-token"));
    assertThat(
            http.send(to("metrics").build(), HttpResponse.BodyHandlers.discarding()).statusCode())
        .isEqualTo(200);
    assertThat(ask(to("v1/sheet").build()).toString()).contains("links are off");
    assertThat(ask(posting("v1/pass", pass)).toString()).contains("links are off");
  }

  @Test
  void anAttemptEndsWithItsUseItsTimeOrARestart() throws NotSignedInException {
    Instant[] now = {Instant.EPOCH};
    Clock clock =
        new Clock() {
          @Override
          public Instant instant() {
            return now[0];
          }

          @Override
          public ZoneId getZone() {
            return ZoneOffset.UTC;
          }

          @Override
          public Clock withZone(ZoneId zone) {
            return this;
          }
        };
    Attempts attempts = new Attempts(clock);
    Attempts.Attempt used = attempts.begin();
    Attempts.Attempt late = attempts.begin();
    attempts.spend(used);
    assertThatThrownBy(() -> attempts.spend(used)).hasMessageContaining("is used");
    assertThatThrownBy(() -> new Attempts(clock).resume(late.secret(), late.state()))
        .hasMessageContaining("wrong state");
    now[0] = Instant.ofEpochSecond(899);
    assertThat(attempts.resume(late.secret(), late.state())).isEqualTo(late);
    now[0] = Instant.ofEpochSecond(900);
    assertThatThrownBy(() -> attempts.resume(late.secret(), late.state()))
        .hasMessageContaining("15 minutes");
    assertThatThrownBy(() -> attempts.resume("9" + late.secret(), late.state()))
        .hasMessageContaining("wrong state");
  }

  @Test
  void microsoftsProvidersAreUnderstoodOrExplained() throws Exception {
    start("");
    provider.answer("/userinfo", 401, "");
    assertThat(signIn(Map.of("upn", "Ada", "groups", "ops"))).isEqualTo(SIGNED_IN);
    assertThat(signIn(Map.of("unique_name", "Ada", "groups", "ops"))).isEqualTo(SIGNED_IN);
    assertThat(signIn(Map.of("group", "ops", "realm", Map.of("roles", "private"))))
        .contains("sends these claims: group, realm.roles.")
        .doesNotContain("cannot be used", "private");
    JsonNode begun = begin();
    provider.issue(provider.signed(provider.claims(begun.path("url").asText(), ADA)));
    String code = "code=" + "c".repeat(15_000);
    assertThat(
            http.send(to("?" + code).build(), HttpResponse.BodyHandlers.discarding()).statusCode())
        .isEqualTo(200);
    assertThat(finish(begun, "&" + code).asText()).startsWith("sso.");
    assertThat(ask(to("?" + code + code).build()).toString()).contains("too large");
    provider.answer(
        "/token",
        401,
        Map.of("error", "invalid_client", "error_description", "AADSTS7000222: hush"));
    assertThat(finish(begin(), "&code=c").toString())
        .contains("AADSTS7000222")
        .doesNotContain("hush");
    assertThat(finish(begin(), "&error=x&error_description=MSIS9605+hush").toString())
        .contains("MSIS9605")
        .doesNotContain("hush");
  }

  @Test
  void onlyAVerifiedAddressGivesARole() throws Exception {
    start("groups-claim: email");
    String refused = "does not say that it has verified";
    assertThat(signIn(Map.of("email", "ops"))).contains(refused);
    assertThat(signIn(Map.of("email", "ops", "email_verified", false))).contains(refused);
    assertThat(signIn(Map.of("email", "ops", "email_verified", "true", "preferred_username", "x")))
        .startsWith("operator \"ops\"");
    provider.answer("/userinfo", 200, Map.of("sub", "7", "email", "other", "email_verified", true));
    assertThat(signIn(Map.of("email", "ops"))).contains(refused);
    provider.answer("/userinfo", 200, Map.of("sub", "7", "email", "ops", "email_verified", true));
    assertThat(signIn(Map.of("email", "ops"))).startsWith("operator");
    start("groups-claim: preferred_username");
    assertThat(signIn(Map.of("preferred_username", "ops", "email", "ops", "email_verified", false)))
        .contains(refused);
  }
}
