package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.HostNames;
import io.tributary.certs.Validity;
import io.tributary.client.agent.ClientHost;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.Json;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.simulation.LoopbackPort;
import java.io.IOException;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Single sign-on against npm's {@code oidc-provider}. The coordinator is a client with a secret,
 * and the site one without. Names and groups come only from the provider's userinfo.
 */
@Tag("slow")
@Timeout(600)
class SingleSignOnIT {
  @TempDir Path directory;
  private final CookieManager cookies = new CookieManager();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).cookieHandler(cookies).build();
  private String issuer;
  private String page;
  private String sitePage;
  private Path node;
  private Path library;
  private Process provider;
  private CoordinatorServer coordinator;

  /** The provider does not run yet. */
  @BeforeEach
  void startCoordinator() throws Exception {
    node = Browser.program("node");
    library = Browser.program("tsc").getParent().resolveSibling("oidc-provider");
    Assumptions.assumeTrue(
        Files.isDirectory(library), "npm's oidc-provider is not installed beside tsc");
    issuer = "http://127.0.0.1:" + LoopbackPort.free();
    page = "http://127.0.0.1:" + LoopbackPort.free() + "/";
    sitePage = "http://127.0.0.1:" + LoopbackPort.free() + "/";
    CertificateAuthority authority =
        new CertificateAuthority(directory.resolve("pki"), Clock.systemUTC(), Validity.DEFAULT);
    authority.init(new HostNames(List.of("127.0.0.1")), false);
    authority.issueSite(new SiteName("north"), false);
    Files.writeString(directory.resolve("secret"), "a secret: 100%\n");
    String admin =
        """
        admin:
          port: %d
          sign-on:
            issuer: %s
            client: coordinator
            secret-file: secret
            scopes: [groups]
            groups: {operators: {role: operator}}
            links: false
        """
            .formatted(URI.create(page).getPort(), issuer);
    coordinator =
        CoordinatorServer.start(
            CoordinatorConfig.read(
                example("coordinator.yaml", "7443}", "0}", "admin: {port: 7444}", admin)));
  }

  @AfterEach
  void stop() throws Exception {
    stopProvider();
    if (coordinator != null) {
      coordinator.close();
    }
  }

  private Path example(String name, String... changes) throws IOException {
    String text =
        Files.readString(Path.of("../examples/patients", name)).replaceAll("(?m)^policy:.*\n", "");
    for (int i = 0; i < changes.length; i += 2) {
      text = text.replace(changes[i], changes[i + 1]);
    }
    return Files.writeString(directory.resolve(name), text);
  }

  private void startProvider() throws Exception {
    String script = Path.of(getClass().getResource("provider.mjs").toURI()).toString();
    provider =
        new ProcessBuilder(node.toString(), script, library.toString(), issuer, page, sitePage)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    awaitLine("ready");
  }

  private void awaitLine(String line) {
    assertThat(provider.inputReader().lines().anyMatch(line::equals)).as(line).isTrue();
  }

  private void order(String order) throws IOException {
    provider.getOutputStream().write((order + "\n").getBytes(StandardCharsets.UTF_8));
    provider.getOutputStream().flush();
    awaitLine(order);
  }

  private void stopProvider() throws InterruptedException {
    if (provider != null) {
      provider.destroyForcibly().waitFor();
    }
  }

  private String audit(String home) throws IOException {
    return Files.readString(directory.resolve(home + "/audit/000001.jsonl")).replace("\\\"", "\"");
  }

  @Test
  void peopleSignInAtBothPagesAndAJobEndsWhileTheProviderIsDown() throws Exception {
    example("north.csv");
    String steward =
        """
        %d}
        policy: {approval: steward}
        admin:
          port: %d
          sign-on: {issuer: '%s', client: north, scopes: [groups], groups: {stewards: {role: steward}}}
        """
            .formatted(coordinator.port(), URI.create(sitePage).getPort(), issuer);
    try (Browser browser = new Browser();
        ClientHost site =
            ClientHost.open(List.of(example("north.yaml", "7443}", steward)), false)) {
      new Thread(site::run).start();
      CompletableFuture<JobSummary> job =
          coordinator.run(
              JobSpec.read(
                  example("job.yaml", "cohort: 2", "cohort: 1", "rounds: 15", "rounds: 2")));
      startProvider();

      browser.open(sitePage);
      browser.await("Sign in with your organisation[\\s\\S]*Open the link");
      browser.picture("sign-on", "light", 1240, 770);
      logIn(browser, "bob");
      browser.await("\"<b>bob</b>\" \\(sso id-bob\\) is in no group that has a role");
      browser.picture("sign-on-refused", "dark", 375, 800);
      assertThat(browser.value("localStorage.getItem('tributary /')").isNull()).isTrue();
      assertThat(audit("north-home"))
          .contains("\"person \"<b>bob</b>\" (sso id-bob)\",\"did\":\"was-refused\"");
      logIn(browser, "eve");
      browser.await("steward \"eve\" \\(sso id-eve\\)[\\s\\S]*Review");
      browser.picture("signed-in", "light", 1240, 770);

      browser.devTools("Network.clearBrowserCookies", Map.of());
      browser.open(page + "#job=patients");
      logIn(browser, "ada");
      browser.await("operator \"ada\" \\(sso id-ada\\)[\\s\\S]*patients");
      assertThat(browser.value("location.href").asText()).isEqualTo(page + "#job=patients");
      String pass = browser.value("localStorage.getItem('tributary /')").asText();
      browser.click("#leave");
      browser.await("Sign in with your organisation");
      assertThat(browser.value("document.body.innerText").asText())
          .doesNotContain("patients", "Open the link");
      assertThat(me(pass)).contains("has ended");

      stopProvider();
      browser.click("#sign-on button");
      browser.await("the sign-in provider " + issuer + " cannot be reached");
      browser.picture("sign-on-down", "light", 1240, 770);
      assertThat(job).isNotDone();
      browser.open(sitePage);
      browser.await("Review");
      Keyboard keys = new Keyboard(browser);
      keys.at("Review", Keyboard.ENTER);
      browser.await("What it costs");
      keys.at("Approve", Keyboard.ENTER);
      assertThat(job.get().isCompleted()).isTrue();
      assertThat(audit("north-home")).contains("steward \"eve\" (sso id-eve)\",\"did\":\"approved");
      assertThat(audit("coordinator-home"))
          .contains("(sso id-ada)\",\"did\":\"signed-in", "(sso id-ada)\",\"did\":\"signed-out")
          .doesNotContain("a secret", pass);
    }
  }

  /** Each look for an element waits until its page has come. */
  private static void logIn(Browser browser, String name) throws Exception {
    browser.await("Sign in with your organisation");
    browser.click("#sign-on button");
    browser.type("input[name=login]", name);
    browser.click("#log-in");
    browser.post("/element", Map.of("using", "css selector", "value", "#link"));
  }

  @Test
  void eachFaultIsRefusedForItsOwnReasonAndARotatedKeyWorks() throws Exception {
    assertThat(post("begin", "").path("error").asText()).contains("cannot be reached");
    startProvider();
    Map<String, String> reasons =
        Map.of(
            "issuer", "Unexpected JWT issuer",
            "audience", "Unexpected JWT audience",
            "nonce", "Unexpected JWT nonce",
            "signature", "Invalid signature",
            "expired", "Expired JWT");
    for (Map.Entry<String, String> fault : reasons.entrySet()) {
      order(fault.getKey());
      assertRefused(visitProvider(), fault.getValue());
    }
    order("nothing");
    String mine = visitProvider();
    String theirs = visitProvider();
    assertRefused(mine.replace("state=", "state=x"), "wrong state");
    assertRefused(mine.replaceFirst("\\?.*", "") + theirs.replaceFirst("[^?]*", ""), "wrong state");
    assertRefused(mine.replace("iss=", "iss=x"), "does not come from the issuer");
    // The provider sees that a stolen code does not fit this attempt's PKCE verifier.
    assertRefused(
        mine.replaceFirst("code=[^&]*", theirs.replaceFirst(".*(code=[^&]*).*", "$1")),
        "invalid_grant");
    assertThat(audit("coordinator-home")).doesNotContain("signed-in");

    String pass = post("finish", mine).asText();
    assertThat(me(pass)).contains("(sso id-ada)");
    assertRefused(mine, "is used");

    String oldKeys = get(issuer + "/jwks").body();
    order("rotate");
    assertThat(get(issuer + "/jwks").body())
        .doesNotContain(Json.MAPPER.readTree(oldKeys).at("/keys/0/n").asText());
    assertThat(me(post("finish", visitProvider()).asText())).contains("(sso id-ada)");
  }

  private void assertRefused(String returned, String reason) throws Exception {
    assertThat(post("finish", returned).path("error").asText()).contains(reason);
    assertThat(audit("coordinator-home")).contains(reason);
  }

  /** Does what a browser does, and returns what its page would send to finish the sign-in. */
  private String visitProvider() throws Exception {
    cookies.getCookieStore().removeAll();
    JsonNode begun = post("begin", "");
    URI at = URI.create(begun.path("url").asText());
    while (!at.toString().startsWith(page)) {
      HttpResponse<String> answer =
          get(at + (at.getPath().startsWith("/interaction/") ? "?login=ada" : ""));
      at =
          at.resolve(
              answer
                  .headers()
                  .firstValue("Location")
                  .orElseThrow(() -> new AssertionError(answer.body())));
    }
    return begun.path("attempt").asText() + "?" + at.getRawQuery();
  }

  private HttpResponse<String> get(String url) throws Exception {
    return send(HttpRequest.newBuilder(URI.create(url)));
  }

  private JsonNode post(String step, String body) throws Exception {
    return Json.MAPPER.readTree(
        send(HttpRequest.newBuilder(URI.create(page + "v1/sign-on/" + step))
                .POST(HttpRequest.BodyPublishers.ofString(body)))
            .body());
  }

  private String me(String pass) throws Exception {
    return send(HttpRequest.newBuilder(URI.create(page + "v1/me")).header("Tributary-Pass", pass))
        .body();
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }
}
