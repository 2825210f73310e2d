package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.agent.ClientHost;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.PageServer;
import io.tributary.common.store.Json;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.simulation.LoopbackPort;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.security.KeyStore;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Who may do what on the pages, over HTTPS with the certificate verified. */
@Timeout(120)
@Tag("slow")
class PageAccessTest extends ExampleFederation {
  /** All that others than an operator may ask. A route that is not listed must refuse them. */
  private static final String SHARED =
      """
      GET /v1/jobs: auditor steward viewer
      GET /v1/jobs/NAME/spec: auditor steward viewer
      GET /v1/jobs/NAME/yaml: auditor steward viewer
      GET /v1/jobs/NAME/stated: auditor steward viewer
      GET /v1/status: auditor viewer
      GET /v1/overview/N: auditor viewer
      GET /v1/comparison/NAME: auditor viewer
      GET /v1/sites: auditor viewer
      GET /v1/jobs/NAME: auditor viewer
      GET /v1/jobs/NAME/history: auditor viewer
      GET /v1/jobs/NAME/result: auditor viewer
      GET /v1/jobs/NAME/tensors: auditor viewer
      GET /v1/jobs/NAME/rounds/N: auditor viewer
      GET /v1/audit/NAME/page/N: auditor steward
      GET /v1/enrolments: auditor
      GET /v1/jobs/NAME/outputs: auditor
      POST /v1/jobs/NAME/export/report: auditor
      POST /v1/jobs/NAME/export/tables: auditor
      GET /v1/tasks/NAME: auditor
      GET /v1/tasks/NAME/file: auditor
      POST /v1/tasks/NAME/cancel: auditor
      """;

  private static final String ANALYSIS =
      """
      name: line
      analysis: {method: linear, outcome: cholesterol, covariates: [age]}
      round: {cohort: 3}
      """;

  private SSLContext trust;
  private HttpClient http;
  private String url;

  /** A browser at a page. */
  private final class Tab {
    final String page;
    final String pass;

    Tab(String page, String pass) {
      this.page = page;
      this.pass = pass;
    }

    HttpRequest.Builder request(String route, String body) {
      String[] parts = route.split(" /", 2);
      return HttpRequest.newBuilder(URI.create(page + parts[1]))
          .header("Authorization", "Bearer " + pass)
          .method(parts[0], HttpRequest.BodyPublishers.ofString(body));
    }

    JsonNode ask(int code, String route) throws Exception {
      return ask(code, route, "");
    }

    JsonNode ask(int code, String route, String body) throws Exception {
      HttpResponse<String> answer = send(request(route, body));
      assertThat(answer.statusCode()).as("%s: %s", route, answer.body()).isEqualTo(code);
      return Json.MAPPER.readTree(answer.body());
    }

    List<String> may() throws Exception {
      return ask(200, "GET /v1/me").path("may").valueStream().map(JsonNode::asText).toList();
    }

    Iterator<String> events() throws Exception {
      return http.send(request("GET /v1/events", "").build(), HttpResponse.BodyHandlers.ofLines())
          .body()
          .filter(line -> line.startsWith("data:"))
          .iterator();
    }
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  @BeforeEach
  void serveOverHttps() throws Exception {
    copy("patients");
    run(0, "certs init --dir ~pki");
    url = "https://localhost:" + LoopbackPort.free() + "/";
    change("coordinator.yaml", "7443}", "0}");
    change("coordinator.yaml", "7444}", "0, https: {url: '" + url + "', host: 127.0.0.1}}");
    serve();
    KeyStore roots = KeyStore.getInstance("JKS");
    roots.load(null, null);
    roots.setCertificateEntry(
        "root", TlsMaterial.loadRoot(directory.resolve("coordinator-home/page-ca.pem")));
    TrustManagerFactory managers = TrustManagerFactory.getInstance("PKIX");
    managers.init(roots);
    trust = SSLContext.getInstance("TLS");
    trust.init(null, managers.getTrustManagers(), null);
    http = HttpClient.newBuilder().sslContext(trust).build();
  }

  private Tab signIn(String command) throws Exception {
    String[] link = run(0, command).lines().findFirst().orElseThrow().split("#code=", 2);
    return new Tab(link[0], new Tab(link[0], "none").ask(200, "POST /v1/pass", link[1]).asText());
  }

  private Tab person(String role, String name) throws Exception {
    run(0, "certs issue --dir ~pki --" + role + " " + name);
    return signIn(
        "coordinator page --config ~coordinator.yaml --person " + name.replaceFirst("@.*", ""));
  }

  private String read(String file) throws IOException {
    return Files.readString(directory.resolve(file));
  }

  private String audit(String end) throws IOException {
    return read(end + "-home/audit/000001.jsonl").replace("\"", "");
  }

  @Test
  void everyRouteServesItsRolesAndAuditsTheRefusalOfAllOthers() throws Exception {
    Map<String, Tab> tabs =
        Map.of(
            "operator",
            person("operator", "ada"),
            "auditor",
            person("auditor", "bob"),
            "steward",
            person("steward", "eve@north"),
            "viewer",
            signIn("coordinator page --config ~coordinator.yaml --view-only"));
    List<String> routes = tabs.get("operator").may();
    assertThat(routes)
        .contains("POST /v1/jobs")
        .containsAll(SHARED.lines().map(line -> line.replaceFirst(":.*", "")).toList());
    String loopback = PageServer.address(coordinator.home()); // spares two hundred handshakes
    for (String role : tabs.keySet()) {
      Tab tab = new Tab(loopback, tabs.get(role).pass);
      String who = tab.ask(200, "GET /v1/me").path("who").asText();
      List<String> allowed =
          routes.stream()
              .filter(route ->
                  role.equals("operator")
                      || SHARED
                          .lines()
                          .anyMatch(line -> line.startsWith(route + ":") && line.contains(role)))
              .toList();
      assertThat(tab.may()).as(role).isEqualTo(allowed);
      for (String route : routes) {
        String request = route.replace("NAME", "x").replace("/N", "/0");
        if (allowed.contains(route)) {
          assertThat(send(tab.request(request, "")).statusCode())
              .as("%s %s", role, route)
              .isNotIn(401, 403, 405, 500);
        } else {
          tab.ask(403, request);
          assertThat(audit("coordinator"))
              .containsPattern(who + ",did:was-refused,.*request:" + request + ",");
        }
        if (role.equals("operator")) {
          new Tab(loopback, "none").ask(401, request);
        }
      }
      assertThat(audit("coordinator")).contains(who + ",did:signed-in").doesNotContain(tab.pass);
    }
    assertThat(audit("coordinator"))
        .contains("operator ada,did:asked,request:POST /v1/jobs/x/stop");
    tabs.get("operator").ask(201, "POST /v1/jobs", read("job.yaml"));
    tabs.get("operator").ask(413, "POST /v1/jobs", "#".repeat(2 << 20));
    tabs.get("steward").ask(403, "GET /metrics?sites=true");
    assertThat(tabs.get("auditor").events().next()).contains("patients", "<h2>Sites");
    assertThat(tabs.get("steward").events().next())
        .contains("patients")
        .doesNotContain("<h2>Sites");
    tabs.get("operator")
        .ask(
            201,
            "POST /v1/jobs",
            read("job.yaml").replace("name: patients", "name: theirs") + "sites: [east, south]");
    assertThat(tabs.get("auditor").ask(200, "GET /v1/sheet?job=theirs").toString())
        .contains("south");
    tabs.get("steward").ask(409, "GET /v1/jobs/theirs/yaml");
    tabs.get("steward").ask(409, "GET /v1/jobs/theirs/stated");
    tabs.get("steward").ask(200, "GET /v1/jobs/patients/yaml");
    for (String route : List.of("GET /v1/sheet?job=theirs", "GET /v1/jobs")) {
      assertThat(tabs.get("steward").ask(200, route).toString())
          .contains("theirs")
          .doesNotContain("south");
    }
  }

  @Test
  void aCertificateBuysALinkWhosePassEndsWithThatCertificate() throws Exception {
    run(0, "certs issue --dir ~pki --operator ada");
    Tab ada =
        signIn(
            "coordinator page --identity ~pki/people/ada --coordinator localhost:"
                + coordinator.port());
    assertThat(ada.page).isEqualTo(url);
    ada.ask(404, "POST /v1/links");
    coordinator.close();
    serve();
    Iterator<String> events = ada.events();
    run(0, "certs revoke --dir ~pki --person ada");
    assertThat(events).toIterable().as("a whole stream has over sixty").hasSizeLessThan(30);
    assertThat(ada.ask(401, "GET /v1/jobs").toString()).contains("operator ada is revoked");
    assertThat(audit("coordinator")).contains("operator ada,did:was-refused");
    run(3, "coordinator page --config ~coordinator.yaml --person ada");

    Tab bob = person("auditor", "bob");
    coordinator.close();
    run(0, "certs init --dir ~pki --force");
    serve();
    assertThat(
            new Tab(PageServer.address(coordinator.home()), bob.pass)
                .ask(401, "GET /v1/jobs")
                .toString())
        .contains("new root");
  }

  @Test
  void otherWebSitesAndHostNamesAreRefusedButAReverseProxyIsNot() throws Exception {
    Tab owner = signIn("coordinator page --config ~coordinator.yaml");
    String head = "GET /v1/jobs HTTP/1.0\r\nAuthorization: Bearer " + owner.pass + "\r\nHost: ";
    assertThat(raw(true, head + "localhost\r\nOrigin: https://localhost"))
        .contains("200 OK", "frame-ancestors 'none'");
    assertThat(raw(true, head + "localhost\r\nOrigin: https://localhost:8"))
        .contains("403 Forbidden");
    assertThat(raw(true, head + "other.test")).contains("403 Forbidden");
    assertThat(raw(false, head + "localhost\r\nSec-Fetch-Site: same-site"))
        .contains("403 Forbidden");
    assertThat(
            raw(
                false,
                head + "proxy.test\r\nOrigin: https://front.test\r\nSec-Fetch-Site: same-origin"))
        .contains("200 OK");
    new Tab(url, read("coordinator-home/admin-token")).ask(401, "GET /v1/jobs");
    assertThatThrownBy(() -> send(HttpRequest.newBuilder(URI.create(url.replace("https", "http")))))
        .isInstanceOf(IOException.class);
  }

  @Test
  void aLinkForNobodyActsOnlyOnLoopback() throws Exception {
    String command = "coordinator page --config ~coordinator.yaml";
    Tab owner = signIn(command);
    assertThat(owner.page).isEqualTo(PageServer.address(coordinator.home()));
    assertThat(owner.may()).contains("POST /v1/jobs");
    Tab away = new Tab(url, owner.pass);
    away.ask(200, "GET /v1/jobs");
    away.ask(403, "POST /v1/jobs", read("job.yaml"));

    String me = "GET /v1/me HTTP/1.0\r\nAuthorization: Bearer %s\r\nHost: %s";
    assertThat(raw(false, me.formatted(owner.pass, "localhost:9000"))).contains("\"operator\"");
    for (String proxied :
        List.of(
            "fed.test",
            "127.0.0.1.fed.test",
            "127.0.0.1\r\nX-Forwarded-For: 127.0.0.1",
            "127.0.0.1\r\nOrigin: https://fed.test")) {
      assertThat(raw(false, me.formatted(owner.pass, proxied))).contains("\"viewer\"");
      assertThat(raw(false, me.formatted(read("coordinator-home/admin-token"), proxied)))
          .contains("401");
    }

    String code = run(0, command).strip().split("#code=", 2)[1];
    String pass = new Tab(url, "none").ask(200, "POST /v1/pass", code).asText();
    new Tab(owner.page, pass).ask(403, "POST /v1/jobs", read("job.yaml"));
  }

  private String raw(boolean tls, String head) throws IOException {
    try (Socket socket =
        tls
            ? trust.getSocketFactory().createSocket("localhost", URI.create(url).getPort())
            : new Socket("localhost", coordinator.adminPort())) {
      socket.getOutputStream().write((head + "\r\n\r\n").getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void whatNoBrowserWouldAcceptStopsTheStart() throws Exception {
    coordinator.close();
    String local = "url: 'https://localhost', certificate: pki/";
    for (Map.Entry<String, String> wrong :
        Map.of(
                "url: 'http://localhost'",
                "must be https://HOST",
                "url: 'https://other.test', certificate: pki/coordinator.pem, key: pki/coordinator-key.pem",
                "names other.test, but",
                local + "coordinator.pem, key: pki/coordinator-key.pem",
                "could vouch for any web site",
                local + "coordinator.pem",
                "go together",
                local + "none.pem, key: pki/ca-key.pem",
                "no such file",
                local + "coordinator.pem, key: pki/ca-key.pem",
                "is not the key",
                local + "receipts.pem, key: pki/receipts-key.pem",
                "no use to browsers")
            .entrySet()) {
      change("coordinator.yaml", "https: .*", "https: {" + wrong.getKey() + "}}");
      assertThatThrownBy(this::serve)
          .isInstanceOf(UserErrorException.class)
          .hasMessageContaining(wrong.getValue());
    }
  }

  @Test
  void aStewardReadsWhatTheCommandPrintsAndDecidesOnOneDigest() throws Exception {
    run(0, "certs issue --dir ~pki --site north");
    change("north.yaml", "7443}", coordinator.port() + "}\npolicy: {approval: steward}");
    change("job.yaml", "cohort: 2", "cohort: 1");
    change("job.yaml", "rounds: 15", "rounds: 1");
    ClientHost site = ClientHost.open(List.of(directory.resolve("north.yaml")), false);
    open.push(site);
    new Thread(site::run).start();
    CompletableFuture<JobSummary> job =
        coordinator.run(JobSpec.read(directory.resolve("job.yaml")));
    Tab eve = signIn("client page --config ~north.yaml --person eve");
    for (Iterator<String> events = eve.events(); !events.next().contains("waits for you<td"); ) {
      assertThat(job).isNotDone();
    }
    String digest = eve.ask(200, "GET /v1/approvals").at("/0/digest").asText();
    String at = "POST /v1/approvals/" + digest;
    for (Tab looks :
        List.of(
            new Tab(eve.page, read("north-home/admin-token")),
            new Tab(eve.page, read("north-home/view-token")),
            signIn("client page --config ~north.yaml --person bob --view-only"))) {
      for (String route : eve.may()) {
        looks.ask(403, route.replace("NAME", digest));
      }
    }
    eve.ask(409, at + "/approve", choice("nothing", ""));
    Tab bob = signIn("client page --config ~north.yaml --person bob");
    String seen = bob.ask(200, at + "/read").path("seen").asText();
    eve.ask(400, at + "/refuse", choice(seen, " "));
    eve.ask(200, at + "/refuse", choice(seen, "no consent"));
    assertThat(bob.ask(409, at + "/approve", choice(seen, "")).toString())
        .contains("has changed since you opened this review");
    assertThat(job.get().reason()).contains("its steward refuses: no consent");

    // A namesake, and other kinds of jobs.
    String yaml = read("job.yaml");
    for (String other :
        List.of(
            yaml.replace("rounds: 1", "rounds: 2"),
            read("statistics.yaml"),
            yaml + "privacy: {protect: record, epsilon: 3, delta: 1e-6}\n",
            ANALYSIS)) {
      Files.writeString(directory.resolve("other.yaml"), other);
      String printed = run(0, "client explain --config ~north.yaml --job ~other.yaml");
      String review =
          "POST /v1/approvals/" + Sha256.hex(JobSpec.fromYaml(other).toJson()) + "/read";
      JsonNode shown = eve.ask(200, review);
      assertThat(printed)
          .startsWith(shown.at("/findings/summary/0").textValue())
          .contains(shown.at("/findings/details").textValue());
      for (String part : List.of("/findings/summary", "/request", "/findings/leaves")) {
        assertThat(printed)
            .containsSubsequence(
                shown.requiredAt(part).valueStream().map(JsonNode::asText).toList());
      }
    }
    JsonNode anew = eve.ask(200, at + "/read");
    assertThat(anew.toString()).contains("cholesterol", "refused by steward eve");
    String approval = choice(anew.path("seen").asText(), "");
    eve.ask(422, "POST /v1/approvals/patients/approve", approval);
    eve.ask(200, at + "/approve", approval);
    eve.ask(409, at + "/approve", approval); // a double click
    run(0, "job resume patients --wait --config ~coordinator.yaml");
    assertThat(run(0, "client jobs --config ~north.yaml"))
        .containsOnlyOnce("approved by steward eve")
        .contains(digest.substring(0, 12) + " approved");
    for (String did : List.of("refused", "read-job", "approved")) {
      assertThat(audit("north"))
          .contains("steward eve,did:" + did + ",name:patients,job:" + digest);
    }
    assertThat(run(0, "client page --config ~north.yaml --list")).contains("steward eve  until");
    run(0, "client page --config ~north.yaml --revoke eve");
    assertThat(run(0, "client page --config ~north.yaml --list")).doesNotContain("eve");
    eve.ask(401, at + "/refuse", "too late");
  }

  private static String choice(String seen, String reason) {
    return Json.of(Map.of("seen", seen, "reason", reason));
  }
}
