package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.simulation.LoopbackPort;
import java.io.File;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** Chromium, by the WebDriver protocol of the chromedriver on the PATH. */
final class Browser implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Only turns a hang into a failure: a wait may span thirty rounds on a busy machine. */
  private static final int WAIT_MILLIS = 300_000;

  /** Between the margins. */
  private static final int A4_PIXELS = 718;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Process driver;
  private String base;

  static Path program(String name) {
    Optional<Path> found =
        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
            .map(folder -> Path.of(folder, name))
            .filter(Files::isExecutable)
            .findFirst();
    Assumptions.assumeTrue(found.isPresent(), name + " is not on the PATH");
    return found.orElseThrow();
  }

  Browser() throws Exception {
    this(Map.of());
  }

  /** With these variables; HOME has the roots that it trusts. */
  Browser(Map<String, String> environment) throws Exception {
    String chromium = program("chromium").toString();
    int port = LoopbackPort.free();
    ProcessBuilder command =
        new ProcessBuilder(program("chromedriver").toString(), "--port=" + port);
    command.environment().putAll(environment);
    driver = command.redirectErrorStream(true).start();
    assertThat(driver.inputReader().lines().anyMatch(line -> line.contains("started successfully")))
        .isTrue();
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--headless",
                "--disable-gpu",
                "--disable-lcd-text",
                "--disable-quic",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--disable-dev-shm-usage",
                "--hide-scrollbars",
                "--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"));
    if (System.getProperty("user.name").equals("root")) {
      flags.add("--no-sandbox");
    }
    base = "http://127.0.0.1:" + port + "/session";
    base +=
        "/"
            + post(
                    "",
                    Map.of(
                        "capabilities",
                        Map.of(
                            "alwaysMatch",
                            Map.of(
                                "goog:chromeOptions",
                                Map.of("binary", chromium, "args", flags),
                                "timeouts",
                                Map.of("implicit", 30_000, "script", WAIT_MILLIS + 30_000),
                                "goog:loggingPrefs",
                                Map.of("browser", "ALL", "performance", "ALL")))))
                .path("sessionId")
                .asText();
  }

  JsonNode post(String path, Map<String, ?> body) throws Exception {
    HttpResponse<String> answer =
        http.send(
            HttpRequest.newBuilder(URI.create(base + path))
                .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body)))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    return JSON.readTree(answer.body()).path("value");
  }

  void open(String url) throws Exception {
    post("/url", Map.of("url", url));
  }

  /** The value of an expression, or of its promise. */
  JsonNode value(String script, Object... arguments) throws Exception {
    return post("/execute/sync", Map.of("script", "return " + script, "args", arguments));
  }

  /** Waits until the page's text has a pattern. */
  void await(String pattern) throws Exception {
    await(pattern, "innerText");
  }

  /** The same, also in the tabs that are not open. No space stands between a table's cells. */
  void awaitInAnyTab(String pattern) throws Exception {
    await(pattern, "textContent");
  }

  void tab(String name) throws Exception {
    click(
        ".tabs label:nth-child(%s)"
            .formatted(
                value(
                    "[...document.querySelectorAll('.tabs label')].findIndex(tab => tab.textContent === arguments[0]) + 1",
                    name)));
  }

  private void await(String pattern, String text) throws Exception {
    assertThat(
            value(
                    """
                    new Promise(done => {
                      const look = () => RegExp(arguments[0]).test(document.body[arguments[2]]) && end();
                      const changes = new MutationObserver(look);
                      const end = () => { changes.disconnect(); done(document.body[arguments[2]]); };
                      changes.observe(document.body, {subtree: true, childList: true, attributes: true, characterData: true});
                      setTimeout(end, arguments[1]);
                      look();
                    })
                    """,
                    pattern,
                    WAIT_MILLIS,
                    text)
                .asText())
        .containsPattern(pattern);
  }

  void click(String selector) throws Exception {
    post(element(selector) + "/click", Map.of());
  }

  void type(String selector, String keys) throws Exception {
    post(element(selector) + "/value", Map.of("text", keys));
  }

  private String element(String selector) throws Exception {
    return "/element/"
        + post("/element", Map.of("using", "css selector", "value", selector))
            .elements()
            .next()
            .asText();
  }

  /** Writes target/pictures/NAME.png; nothing may be wider than the window. */
  void picture(String name, String theme, int width, int height) throws Exception {
    devTools(
        "Emulation.setEmulatedMedia",
        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", theme))));
    devTools(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    assertThat(value("document.documentElement.scrollWidth").asInt()).isLessThanOrEqualTo(width);
    Files.write(
        Files.createDirectories(Path.of("target/pictures")).resolve(name + ".png"),
        Base64.getDecoder()
            .decode(devTools("Page.captureScreenshot", Map.of()).path("data").asText()));
  }

  /** Checks that on paper no table is cut off, and none lies over what follows it. */
  void printsWhole() throws Exception {
    devTools("Emulation.setEmulatedMedia", Map.of("media", "print"));
    devTools(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", A4_PIXELS, "height", 1000, "deviceScaleFactor", 1, "mobile", false));
    assertThat(
            value(
                "[...document.querySelectorAll('.rows')].filter(rows => rows.scrollHeight > rows.clientHeight + 1 || rows.scrollWidth > rows.clientWidth + 1).map(rows => rows.ariaLabel)"))
        .isEmpty();
    devTools("Emulation.setEmulatedMedia", Map.of("media", ""));
    devTools("Emulation.clearDeviceMetricsOverride", Map.of());
  }

  JsonNode devTools(String command, Map<String, ?> parameters) throws Exception {
    return post("/goog/cdp/execute", Map.of("cmd", command, "params", parameters));
  }

  /** What came since the last call: of the console, or of the network. */
  List<String> log(String type) throws Exception {
    return post("/se/log", Map.of("type", type)).findValuesAsText("message");
  }

  @Override
  public void close() {
    http.sendAsync(
            HttpRequest.newBuilder(URI.create(base)).DELETE().build(),
            HttpResponse.BodyHandlers.discarding())
        .handle((answer, failure) -> driver.destroyForcibly())
        .join();
  }
}
