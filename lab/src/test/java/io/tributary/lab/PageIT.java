package io.tributary.lab;

import static io.tributary.lab.FourHospitals.SITES;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.common.page.LargeChart;
import io.tributary.common.page.Metrics;
import io.tributary.common.page.PageServer;
import io.tributary.common.page.Sheet;
import io.tributary.coordinator.JobSheet;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.Launcher;
import io.tributary.simulation.LocalFederation;
import io.tributary.simulation.LoopbackPort;
import io.tributary.simulation.ManagedProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The pages in a real browser; the pictures are left in target/pictures. */
@Tag("slow")
@Timeout(900)
class PageIT {

  @TempDir Path directory;
  private FederationHome home;

  private LocalFederation federation(Path place, int rounds, int steps) throws IOException {
    home = FourHospitals.create(place, rounds, steps);
    return new LocalFederation(home, Launcher.of(Path.of(System.getProperty("tributary.dist"))));
  }

  private void start(LocalFederation federation) throws Exception {
    ManagedProcess coordinator = federation.startCoordinator();
    for (String site : SITES) {
      federation.startSite(site);
    }
    while (!CoordinatorHome.isInhabited(home.coordinatorHome())) {
      assertThat(coordinator.await(Duration.ofMillis(100))).isFalse();
    }
  }

  @Test
  @Tag("heavy")
  void aFederationIsWatchedAndSteeredThroughKills() throws Exception {
    try (Browser browser = new Browser();
        LocalFederation federation = federation(directory, 40, 20_000)) {
      start(federation);
      browser.open(PageServer.address(home.coordinatorHome()));
      browser.await("Sign in");
      browser.open(PageServer.link(home.coordinatorHome(), true));
      browser.click("a[href='#job=patients']");
      browser.await("Round 1\\d of 40, running");
      browser.tab("Sites");
      // A site that is killed between two tasks has no trouble to show. A silent one gets a task.
      assertThat(run("sh", "-c", "kill -STOP " + federation.process("south").pid()))
          .startsWith("0:");
      browser.await("south\\s.*\\d s ago");
      federation.kill("south");
      browser.await("south\\s+away\\s+([5-9]|\\d\\d) s ago.*in .*round");
      browser.tab("Audit");
      browser.await("verified up to round");
      browser.tab("Result");
      browser.picture("phone", "light", 375, 1900);
      browser.picture("dark", "dark", 1240, 1400);
      browser.await("of 4 updates");
      browser.picture("light", "light", 1240, 770);
      assertThat(
              browser.value("document.querySelector('g.pooled path').getAttribute('d')").asText())
          .as("no line to rounds that others judged")
          .matches("M[^M]+L.*M.*");
      browser.click("[data-verb=pause]");
      browser.await("of 40, paused");
      assertThat(federation.admin().jobs().get(0).state()).isEqualTo("paused");
      assertThat(browser.value("location.hash").asText()).isEqualTo("#job=patients");
      assertThat(browser.value("document.activeElement.textContent").asText()).isEqualTo("Resume");
      assertThat(browser.devTools("Accessibility.getFullAXTree", Map.of()).path("nodes"))
          .filteredOn(
              node -> node.at("/role/value").asText().matches("button|link|image|region|heading"))
          .isNotEmpty()
          .noneMatch(node -> node.at("/name/value").asText().isBlank());
      browser.tab("Rounds");
      browser.post("/refresh", Map.of());
      browser.await("\\n11\\s+committed[\\s\\S]*\\n1\\s+committed");
      browser.printsWhole();
      String hash = browser.value("document.querySelector('dd.code').textContent").asText();

      browser.open(PageServer.link(home.siteDirectory("north").resolve("home"), true));
      browser.await("Audit");
      browser.tab("Audit");
      browser.await(hash);
      browser.tab("Jobs");
      browser.await("patients\\s+paused[^\\n]*\\s[\\s\\S]*model updates without noise, \\d+ times");
      browser.picture("site", "light", 1240, 1400);
      browser.open(PageServer.address(home.coordinatorHome()) + "#job=patients");
      browser.await("paused");
      assertThat(browser.log("browser")).isEmpty();

      federation.kill(LocalFederation.COORDINATOR);
      browser.await("this is the last that was seen");
      federation.startCoordinator();
      federation.startSite("south");
      browser.await("\\blive\\b");
      browser.click("[data-verb=resume]");
      browser.await("of 40, running");
      browser.type("[data-verb=clone]", "\n");
      browser.await("Ready to start");
      browser.click("#start");
      browser.await("Round 0 of 40, queued");
      browser.click("[data-verb=stop]");
      browser.click("dialog[open] .danger");
      browser.await("of 40, stopped");
      browser.click("[data-view=jobs]");
      browser.click("a[href='#job=patients']");
      browser.await("Round 40 of 40, completed");
      assertThat(browser.log("browser"))
          .as("only of the times without a coordinator")
          .allMatch(line -> line.contains("net::ERR_"));
      assertThat(browser.log("performance"))
          .filteredOn(line -> line.contains("\"Network.requestWillBeSent\""))
          .isNotEmpty()
          .noneMatch(line -> line.matches(".*\"url\":\"https?://(?!127.0.0.1:).*"));
      assertThat(home.log(LocalFederation.COORDINATOR))
          .content()
          .contains("Watch it live")
          .doesNotContain("code=");

      assertThat(federation.process(LocalFederation.COORDINATOR).await(Duration.ofMinutes(1)))
          .isTrue();
      // The live page calls the ended coordinator until it is left, and the log is the browser's.
      browser.open("about:blank");
      assertThat(browser.log("browser")).allMatch(line -> line.contains("net::ERR_"));
      browser.open(
          JobSheet.report(
                  home.coordinatorHome(),
                  home.certificates().resolve("ca.pem"),
                  "patients",
                  Map.of(),
                  directory.resolve("report.html"),
                  false)
              .get(0)
              .toUri()
              .toString());
      browser.await("accuracy before[\\s\\S]*Training and validation loss[\\s\\S]*ROC curve");
      assertThat(browser.value("document.body.innerText").asText()).doesNotContain("verified");
      browser.picture("report", "light", 1240, 1200);
      browser.devTools("Emulation.setEmulatedMedia", Map.of("media", "print"));
      browser.await("ROC curve[\\s\\S]*verified up to round 40");
      assertThat(browser.log("browser")).isEmpty();
    }
  }

  private record Shown(Supplier<Sheet> sheets) implements PageServer.Subject {
    @Override
    public Sheet sheet(String job) {
      return sheets.get();
    }

    @Override
    public void measure(Metrics into, boolean siteNames) {}

    @Override
    public boolean isReady() {
      return true;
    }
  }

  @Test
  void hostileNamesAndReasonsStayText() throws Exception {
    String evil =
        "'\"></title></pre><img src=//evil.example onerror=alert(1)><script>alert(2)</script>";
    Sheet.Series series = new Sheet.Series(evil, List.of(new Sheet.Point(1, 1, false)));
    Sheet sheet =
        new Sheet(
            List.of(
                new Sheet.Head(evil, Sheet.Cell.of(evil), List.of(evil), Sheet.facts(evil, evil)),
                new Sheet.Text(evil, evil),
                new Sheet.Chart(evil, false, List.of(series)),
                new LargeChart(evil, evil, true, List.of(series, series)),
                new Sheet.Table(
                    evil,
                    List.of(evil, "b"),
                    List.of(
                        Sheet.row(
                            Sheet.Cell.of(evil, Sheet.Look.JOB), evil + "\n\ndata:[]\n\n")))));
    try (Browser browser = new Browser();
        PageServer server =
            PageServer.start(directory, 0, Optional.empty(), new Shown(() -> sheet))) {
      assertThat(server.port()).isPositive();
      for (String url :
          List.of(
              PageServer.link(directory, false),
              sheet
                  .write(directory.resolve("r.html"), false, Map.of())
                  .get(0)
                  .toUri()
                  .toString())) {
        browser.open(url);
        browser.await("evil");
        assertThat(browser.value("document.querySelector('td').textContent").asText())
            .isEqualTo(evil);
        assertThat(
                browser
                    .value(
                        "document.querySelectorAll('img, [onerror], body script').length +"
                            + " document.querySelector('main button').offsetWidth")
                    .asInt())
            .isZero();
        assertThat(browser.log("browser")).isEmpty();
      }
    }
  }

  @Test
  @Tag("measures")
  void aThousandSitesThatAllMoveAreShownByASmallPage() throws Exception {
    AtomicLong drawn = new AtomicLong(System.currentTimeMillis());
    Supplier<Sheet> sheets =
        () -> { // its title is the earliest time of which the sheet before knew nothing
          long since = drawn.getAndSet(System.currentTimeMillis());
          return new Sheet(
              List.of(
                  new Sheet.Head("" + since, Sheet.Cell.of(""), List.of(), Map.of()),
                  new Sheet.Table(
                      "Sites",
                      List.of("site", "state", "last seen", "progress", "why"),
                      IntStream.range(0, 1_000)
                          .mapToObj(i ->
                              Sheet.row(
                                  "site-" + i,
                                  "training",
                                  Sheet.Cell.of("just now", Sheet.Look.GOOD),
                                  Sheet.Cell.progress((since + i) % 1_000, 1_000),
                                  null))
                          .toList())));
        };
    try (Browser browser = new Browser();
        PageServer server = PageServer.start(directory, 0, Optional.empty(), new Shown(sheets))) {
      browser.open(PageServer.link(directory, false));
      browser.await("site-0");
      browser.value("document.querySelector('tr:nth-child(1000)').scrollIntoView()");
      browser.await("site-999");
      JsonNode behind =
          browser.value(
              """
              new Promise(done => {
                const all = [], title = document.querySelector('main h1');
                new MutationObserver(() => requestAnimationFrame(() => setTimeout(() =>
                  all.push(Date.now() - title.textContent) > 24 && done(all.slice(5).sort((a, b) => a - b))))).observe(title, {subtree: true, characterData: true});
              })
              """);
      browser.open("http://127.0.0.1:" + server.port() + "/?again");
      browser.await("site-0");
      double paint =
          browser
              .value(
                  "new Promise(done => new PerformanceObserver(list =>"
                      + " done(list.getEntries()[0].startTime)).observe({type: 'paint', buffered:"
                      + " true}))")
              .asDouble();
      int bytes =
          sheets.get().html().length()
              + browser
                  .value(
                      "performance.getEntries().reduce((sum, each) => sum + (each.transferSize ??"
                          + " 0), 0)")
                  .asInt();
      System.out.printf(
          "BENCHMARK the page of 1,000 sites: first paint %.0f ms, %d KB,"
              + " on the screen %s ms behind at worst (median %s)%n",
          paint, bytes / 1_000, behind.get(19), behind.get(10));
      assertThat(bytes).isLessThanOrEqualTo(250_000);
    }
  }

  private String run(Object... command) throws Exception {
    Path said = directory.resolve("said");
    int exitCode =
        new ProcessBuilder(Stream.of(command).map(String::valueOf).toList())
            .redirectErrorStream(true)
            .redirectOutput(said.toFile())
            .start()
            .waitFor();
    return exitCode + ": " + Files.readString(said);
  }

  @Test
  void theRealTensorBoardReadsASimulationsEvents() throws Exception {
    Path tensorboard = Browser.program("tensorboard");
    Path out = directory.resolve("out");
    assertThat(
            run(
                System.getProperty("tributary.dist") + "/bin/tributary",
                "simulate",
                "--job",
                "../examples/patients/job.yaml",
                "--data",
                "../examples/patients/north.csv",
                "--sites",
                2,
                "--out",
                out))
        .startsWith("0:");
    int port = LoopbackPort.free();
    Process server =
        new ProcessBuilder(
                tensorboard.toString(),
                "--logdir",
                out + "/tensorboard",
                "--host",
                "127.0.0.1",
                "--port",
                "" + port,
                "--load_fast=false",
                "--reload_task=blocking",
                "--reload_interval=0")
            .redirectErrorStream(true)
            .start();
    try {
      assertThat(server.inputReader().lines().anyMatch(line -> line.contains("CTRL+C"))).isTrue();
      try (InputStream in =
          URI.create(
                  "http://127.0.0.1:"
                      + port
                      + "/data/plugin/scalars/scalars?tag=held-out/loss&run="
                      + out.resolve("tensorboard").toFile().list()[0])
              .toURL()
              .openStream()) {
        assertThat(
                new ObjectMapper()
                    .readTree(in)
                    .valueStream()
                    .map(point -> point.get(2).floatValue()))
            .hasSize(16)
            .containsExactlyElementsOf(
                Files.readAllLines(out.resolve("report-rounds.csv")).stream()
                    .skip(1)
                    .map(line -> (float) Double.parseDouble(line.split(",", -1)[4]))
                    .toList());
      }
    } finally {
      server.destroyForcibly();
    }
  }

  /** Grafana publishes its schema as types of TypeScript. */
  @Test
  void theDashboardFitsGrafanasSchema() throws Exception {
    Path compiler = Browser.program("tsc");
    Path schema = compiler.getParent().resolveSibling("@grafana/schema");
    Assumptions.assumeTrue(
        Files.isDirectory(schema), "npm's @grafana/schema is not installed beside tsc");
    String dashboard =
        Files.readString(Path.of(System.getProperty("tributary.dist"), "deploy/grafana.json"));
    for (String json : List.of(dashboard, dashboard.replace("gridPos", "place"))) {
      Path file =
          Files.writeString(
              directory.resolve("d.ts"),
              "import type {Dashboard} from '"
                  + schema
                  + "';\nexport const d: Dashboard = "
                  + json);
      assertThat(run(compiler, "--noEmit", "--strict", "--skipLibCheck", file))
          .contains(json.equals(dashboard) ? "0: " : "place")
          .startsWith(json.equals(dashboard) ? "0" : "2");
    }
  }
}
