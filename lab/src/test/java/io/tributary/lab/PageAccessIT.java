package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.HostNames;
import io.tributary.certs.SiteRegister;
import io.tributary.certs.Validity;
import io.tributary.client.agent.ClientHost;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.simulation.LoopbackPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * HTTPS, other web sites and a steward's keyboard, in a real browser that verifies certificates.
 */
@Tag("slow")
@Timeout(600)
class PageAccessIT {

  @TempDir Path directory;

  private String run(Path program, String words) throws Exception {
    Process process =
        new ProcessBuilder(
                Stream.concat(Stream.of(program.toString()), Stream.of(words.split(" ", -1)))
                    .toList())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(said).isZero();
    return said.strip();
  }

  private String tributary(String words) throws Exception {
    return run(
        Path.of(System.getProperty("tributary.dist"), "bin/tributary").toAbsolutePath(), words);
  }

  /** A hospital's root, with RSA, serves the site. The coordinator's page has its own. */
  private void certify() throws Exception {
    CertificateAuthority authority =
        new CertificateAuthority(directory.resolve("pki"), Clock.systemUTC(), Validity.DEFAULT);
    authority.init(new HostNames(List.of("fed.test", "127.0.0.1")), false);
    authority.issueSite(new SiteName("north"), false);
    authority.issuePerson("operator", new SiteName("ada"), directory.resolve("ada"), false);
    authority.issuePerson("steward/north", new SiteName("sam"), directory.resolve("sam"), false);
    String request = "req -x509 -newkey rsa:2048 -nodes -days 2 ";
    run(
        Browser.program("openssl"),
        request + "-subj /CN=hospital -keyout hospital.key -out hospital.pem");
    run(
        Browser.program("openssl"),
        request
            + "-subj /CN=north -keyout page.key -out page.pem -CA hospital.pem -CAkey hospital.key"
            + " -addext subjectAltName=DNS:north.test -addext basicConstraints=CA:FALSE");
    Files.createDirectories(directory.resolve(".pki/nssdb"));
    trust("hospital.pem");
  }

  /** Returns the home of a browser that trusts this root too. */
  private String trust(String root) throws Exception {
    run(Browser.program("certutil"), "-d sql:.pki/nssdb -A -t C,, -n " + root + " -i " + root);
    return directory.toString();
  }

  private Path example(String name, String... changes) throws IOException {
    String text =
        Files.readString(Path.of("../examples/patients", name)).replaceAll("(?m)^policy:.*\n", "");
    for (int i = 0; i < changes.length; i += 2) {
      text = text.replace(changes[i], changes[i + 1]);
    }
    return Files.writeString(directory.resolve(name), text);
  }

  @Test
  @SuppressWarnings("InlineFormatString")
  void aJobIsApprovedByKeyboardOverHttpsAndNoOtherSiteInterferes() throws Exception {
    certify();
    example("north.csv");
    String page = "https://fed.test:" + LoopbackPort.free() + "/";
    Path config =
        example(
            "coordinator.yaml",
            "7443}",
            "0}",
            "7444}",
            "0, https: {host: 127.0.0.1, url: '" + page + "'}}");
    String steward =
        """
        %d}
        policy: {approval: steward}
        admin:
          https: {host: 127.0.0.1, url: 'https://north.test:%d', certificate: page.pem, key: page.key}
        """;
    try (CoordinatorServer coordinator = CoordinatorServer.start(CoordinatorConfig.read(config));
        Browser browser = new Browser(Map.of("HOME", trust("coordinator-home/page-ca.pem")));
        ClientHost site =
            ClientHost.open(
                List.of(
                    example(
                        "north.yaml",
                        "7443}",
                        steward.formatted(coordinator.port(), LoopbackPort.free()))),
                false)) {
      new Thread(site::run).start();
      CompletableFuture<JobSummary> job =
          coordinator.run(
              JobSpec.read(
                  example("job.yaml", "cohort: 2", "cohort: 1", "rounds: 15", "rounds: 2")));
      assertThat(
              browser
                  .devTools("Page.navigate", Map.of("url", page.replace("fed.", "other.")))
                  .toString())
          .contains("ERR_CERT_COMMON_NAME_INVALID");
      browser.open(tributary("coordinator page --config coordinator.yaml --person sam"));
      browser.await("steward sam of north[\\s\\S]*patients");
      assertThat(browser.value("document.body.innerText").asText())
          .doesNotContain("New job", "Stop", "may not");

      visitAnotherSite(
          browser, page, tributary("coordinator page --config coordinator.yaml --person ada"));
      // After DNS rebinding, another site's name leads to the port on loopback.
      browser.open("http://other.test:" + coordinator.adminPort());
      assertThat(browser.value("fetch('v1/jobs').then(answer => answer.status)").asInt())
          .isEqualTo(401);

      browser.open(tributary("client page --config north.yaml --person eve"));
      approve(browser);
      assertThat(job.get().isCompleted()).isTrue();
      browser.tab("Models");
      browser.await(
          "Result of patients[\\s\\S]*accuracy\\s+0\\.\\d+[\\s\\S]*tributary predict --model");
      String pass = browser.value("localStorage.getItem('tributary /')").asText();
      new Keyboard(browser).at("Sign out", Keyboard.ENTER);
      browser.await("Sign in");
      assertThat(
              browser
                  .value(
                      "fetch('v1/me', {headers: {Authorization: arguments[0]}}).then(answer => answer.text())",
                      "Bearer " + pass)
                  .asText())
          .contains("has ended");

      browser.open(page);
      browser.await("operator ada[\\s\\S]*completed");
      new SiteRegister(directory.resolve("pki"), Clock.systemUTC())
          .revoke(new SiteName("ada"), false);
      browser.await("operator ada is revoked");
      assertThat(browser.value("document.body.innerText").asText()).doesNotContain("patients");
    }
  }

  /** A link from there works, as from a mail. Its requests and its frame do not. */
  private void visitAnotherSite(Browser browser, String page, String link) throws Exception {
    HttpServer other =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    byte[] html =
        "<!doctype html><a href='%s'>link</a><iframe src='%s'></iframe><form method=post action='%2$sv1/jobs/patients/stop'><button>Go</button></form>"
            .formatted(link, page)
            .getBytes(StandardCharsets.UTF_8);
    other.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, html.length);
            exchange.getResponseBody().write(html);
          }
        });
    other.start();
    try {
      String address = "http://other.test:" + other.getAddress().getPort();
      browser.open(address);
      browser.click("a");
      browser.await("operator ada");
      String pass = browser.value("localStorage.getItem('tributary /')").asText();
      browser.open(address);
      assertThat(browser.log("browser")).anyMatch(line -> line.contains("frame-ancestors"));
      assertThat(
              browser
                  .value(
                      "fetch(arguments[0], {method: 'POST', headers: {Authorization: arguments[1]}}).catch(String)",
                      page + "v1/jobs/patients/stop",
                      "Bearer " + pass)
                  .asText())
          .contains("Failed to fetch");
      browser.click("button");
      browser.click("pre"); // waits for the answer's page
      browser.await("other web sites are refused");
      assertThat(directory.resolve("coordinator-home/audit/000001.jsonl"))
          .content()
          .contains("other web sites")
          .doesNotContain("\"asked\"");
    } finally {
      other.stop(0);
    }
  }

  private static void approve(Browser browser) throws Exception {
    Keyboard keys = new Keyboard(browser);
    browser.await("steward eve[\\s\\S]*Review");
    browser.log("browser");
    browser.picture("steward-phone", "light", 375, 800);
    browser.picture("steward-laptop", "light", 1240, 770);
    keys.at("Review", Keyboard.ENTER);
    browser.await("What leaves[\\s\\S]*Who asks");
    browser.picture("review-phone", "dark", 375, 800);
    browser.picture("review-laptop", "light", 1240, 770);
    assertThat(browser.log("browser")).isEmpty();
    keys.at("Refuse", Keyboard.ENTER);
    browser.await("reason is missing");
    keys.at("Approve", Keyboard.ENTER);
    browser.await("approved by steward eve");
    assertThat(keys.focused()).isEqualTo("Review");
  }
}
