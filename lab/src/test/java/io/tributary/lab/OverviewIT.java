package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.HostNames;
import io.tributary.certs.Validity;
import io.tributary.client.agent.ClientHost;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.PageServer;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.JobSheet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Several studies on one page, in a real browser. Three sites run, and east is away. */
@Tag("slow")
@Timeout(600)
class OverviewIT {
  private static final Path EXAMPLE = Path.of("../examples/patients");
  private static final List<String> SITES = List.of("north", "south", "west");
  @TempDir Path directory;

  @Test
  @Tag("heavy")
  void studiesAreStartedFoundAndComparedBehindAProxyWithAPassword() throws Exception {
    try (Browser browser = new Browser();
        CoordinatorServer coordinator = coordinator();
        ClientHost sites = sites(coordinator.port());
        PasswordProxy proxy = new PasswordProxy(PageServer.address(coordinator.home()))) {
      new Thread(sites::run).start();
      browser.open(proxy.through(PageServer.link(coordinator.home(), true)));
      browser.await("How a study goes");
      trainAPredictor(browser);
      makeTableOne(browser);
      missASite(browser, coordinator.home());
      searchAndCompare(browser);
      assertThat(browser.log("browser")).isEmpty();
      openManyWindows(browser);

      browser.value("localStorage.setItem('tributary /tributary/', 'expired')");
      browser.await("Sign in");
      assertThat(browser.value("fetch('healthz').then(answer => answer.status)").asInt())
          .as("the proxy's password outlives the page's pass")
          .isEqualTo(200);
    }
  }

  private static void trainAPredictor(Browser browser) throws Exception {
    newJob(browser, "predictor", "heart-risk");
    browser.type("[name=purpose]", "Predict heart disease at admission");
    browser.type("[name=reference]", "ethics vote 114");
    browser.await("<b>id</b> \\(not at north\\)");
    assertThat(all(browser, "datalist option", "value"))
        .contains("visits", "disease")
        .doesNotContain("unlisted");
    browser.type("[name='data.label.name']", "disease");
    browser.type("[name='data.label.classes']", "healthy, ill");
    column(browser, "age", "Range", "20 to 90");
    column(browser, "chest-pain", "Levels", "typical, atypical, none");
    column(browser, "smoker", "Levels", "no, yes");
    browser.await("Ready to start");
    List<String> typed = all(browser, "#view-new :is(input:not([type]), :checked)", "value");
    browser.post("/refresh", Map.of());
    browser.await("Ready to start");
    assertThat(all(browser, "#view-new :is(input:not([type]), :checked)", "value"))
        .isEqualTo(typed);
    pictures(browser, "predictor", 1000);
    browser.click("#start");
    browser.await("Round 1 of 1, completed[\\s\\S]*ethics vote 114");
    browser.await("Scores by site[\\s\\S]*all sites\\s.*\\nnorth\\s.*\\nsouth\\s.*\\nwest\\s");
    assertThat(all(browser, "#result .curves li span", "textContent"))
        .as("one round is no curve")
        .isEmpty();
    pictures(browser, "job", 2900);
  }

  private static void makeTableOne(Browser browser) throws Exception {
    newJob(browser, "table-one", "baseline");
    column(browser, "age", "Levels", "");
    column(browser, "smoker", "Levels", "no, yes");
    browser.click("#start");
    browser.await("completed[\\s\\S]*300 used[\\s\\S]*smoker");
    pictures(browser, "table-one", 1200);
  }

  private void missASite(Browser browser, Path home) throws Exception {
    String job =
        Files.readString(EXAMPLE.resolve("job.yaml"))
                .replace("rate: 0.05, final-learning-rate: 0.005", "rate: 0.001")
            + "dataset: visits\n";
    AdminClient admin = new AdminClient(home);
    admin.submit(
        JobSpec.fromYaml(
            job.replace("name: patients", "name: heart-mlp").replace("logistic-regression", "mlp")
                + "sites: [east, north, south]"));
    browser.value("location.hash = 'job=heart-mlp'");
    browser.await("Sites that took no part\\s+east");
    Path report = directory.resolve("report.html");
    JobSheet.report(home, directory.resolve("pki/ca.pem"), "heart-mlp", Map.of(), report, false);
    assertThat(report).content().containsPattern("Sites that took no part.*east");

    admin.submit(
        JobSpec.fromYaml(job.replace("name: patients", "name: rural") + "sites: [east, west]"));
    browser.value("location.hash = 'job=rural'");
    browser.await("waiting[\\s\\S]*Why it waits\\s+.*east");
    pictures(browser, "lacking", 800);
  }

  private static void searchAndCompare(Browser browser) throws Exception {
    browser.click("[data-view=jobs]");
    browser.await("4 of 4 jobs");
    assertThat(all(browser, "#jobs tbody tr", "innerText").get(3))
        .containsPattern(
            "(?s)heart-risk.*completed.*0\\.\\d{4}\\s+accuracy.*north, south, west.*user ");
    browser.click("#jobs [value=heart-risk]");
    browser.click("#jobs [value=heart-mlp]");
    browser.await("Settings that differ");
    pictures(browser, "overview", 1000);
    assertThat(all(browser, "#comparison td:first-child", "textContent"))
        .contains("data.features: cholesterol")
        .doesNotContain("data.features: age");
    browser.click("[data-sort=job]");
    assertThat(all(browser, "#jobs a", "textContent"))
        .containsExactly("baseline", "heart-mlp", "heart-risk", "rural");
    browser.type("[type=search]", "HEART east");
    browser.post("/refresh", Map.of());
    browser.await("1 of 4 jobs[\\s\\S]*Settings that differ");
    assertThat(all(browser, "#jobs a", "textContent")).containsExactly("heart-mlp");
    assertThat(all(browser, ".curves:first-child li span", "textContent"))
        .containsExactly("heart-risk", "heart-mlp");
  }

  /** Windows, unlike tabs, are all visible. A browser has six connections for all of them. */
  private static void openManyWindows(Browser browser) throws Exception {
    String address = browser.value("location.origin + location.pathname").asText() + "#job=rural";
    List<String> windows = new ArrayList<>();
    for (int i = 0; i < 7; i++) {
      windows.add(browser.post("/window/new", Map.of("type", "window")).path("handle").asText());
      browser.post("/window", Map.of("handle", windows.get(i)));
      browser.open(address);
      browser.await("Why it waits");
    }
    assertThat(
            browser
                .value("performance.getEntriesByType('resource').map(each => each.name)")
                .toString())
        .contains("v1/sheet");
    browser.click("[data-verb=pause]");
    for (String window : windows) {
      browser.post("/window", Map.of("handle", window));
      browser.await("of 15, paused");
    }
  }

  private static void newJob(Browser browser, String template, String name) throws Exception {
    browser.click("[data-view=new]");
    browser.await("To fill in");
    browser.click("[value=" + template + "]");
    browser.type("[name=name]", name);
    for (String site : SITES) {
      browser.click(".picker [value=" + site + "]");
    }
    browser.type("[name=dataset]", "visits");
  }

  private static void column(Browser browser, String name, String part, String text)
      throws Exception {
    browser.click(".picker [value=" + name + "]");
    browser.type(".column:last-child [aria-label^=" + part + "]", text);
  }

  private static List<String> all(Browser browser, String selector, String property)
      throws Exception {
    return browser
        .value(
            "[...document.querySelectorAll(arguments[0])].map(each => each[arguments[1]])",
            selector,
            property)
        .valueStream()
        .map(JsonNode::asText)
        .toList();
  }

  private static void pictures(Browser browser, String name, int height) throws Exception {
    assertThat(browser.value("document.body.innerText").asText())
        .doesNotContainPattern("`|\\dT\\d\\d:|last word|trouble|masks|held-out|folded");
    browser.value("scrollTo(0, 0)");
    browser.picture(name + "-phone", "dark", 375, 1700);
    browser.picture(name, "light", 1240, height);
  }

  private CoordinatorServer coordinator() throws IOException {
    CertificateAuthority authority =
        new CertificateAuthority(directory.resolve("pki"), Clock.systemUTC(), Validity.DEFAULT);
    authority.init(HostNames.LOCAL, false);
    for (String site : List.of("east", "north", "south", "west")) {
      authority.issueSite(new SiteName(site), false);
    }
    return CoordinatorServer.start(
        CoordinatorConfig.read(
            Files.writeString(
                directory.resolve("coordinator.yaml"),
                "{home: home, tls: {directory: pki}, listen: {host: 127.0.0.1, port: 0}, admin: {port: 0}}")));
  }

  /** Each has 100 rows and its own name for the first column. West does not list its columns. */
  private ClientHost sites(int port) throws IOException {
    List<String> rows = new ArrayList<>(Files.readAllLines(EXAMPLE.resolve("north.csv")));
    String header = rows.remove(0);
    List<Path> files = new ArrayList<>();
    for (int i = 0; i < SITES.size(); i++) {
      String site = SITES.get(i);
      Files.writeString(
          directory.resolve(site + ".csv"),
          header.replaceFirst("id", List.of("id", "<b>id</b>", "unlisted").get(i))
              + "\n"
              + String.join("\n", rows.subList(100 * i, 100 * (i + 1))));
      files.add(
          Files.writeString(
              directory.resolve(site + ".yaml"),
              Files.readString(EXAMPLE.resolve("north.yaml"))
                      .replaceAll("(?m)^policy:.*\n", "")
                      .replace("data: north.csv", "datasets: {visits: {path: north.csv}}")
                      .replace("north", site)
                      .replace("7443", "" + port)
                  + (site.equals("west") ? "" : "policy: {list-names: true}")));
    }
    return ClientHost.open(files, false);
  }
}
