package io.tributary.lab;

import static io.tributary.lab.Keyboard.DOWN;
import static io.tributary.lab.Keyboard.ENTER;
import static io.tributary.lab.Keyboard.ESCAPE;
import static io.tributary.lab.Keyboard.TAB;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.HostNames;
import io.tributary.certs.SiteRegister;
import io.tributary.certs.Validity;
import io.tributary.common.audit.Audit;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.page.PageServer;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.coordinator.AdminClient;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A study from the first invitation to the tried model, in a real browser and by keyboard alone.
 */
@Tag("slow")
@Timeout(600)
@Tag("heavy")
class StudyLeadIT {
  @TempDir Path directory;
  private final List<Process> processes = new ArrayList<>();
  private Browser browser;
  private Keyboard keys;

  @BeforeEach
  void signIn() throws Exception {
    browser = new Browser();
    keys = new Keyboard(browser);
    Path pki = directory.resolve("pki");
    new CertificateAuthority(
            pki, pki.resolve(CertificateFiles.ROOT_KEY), Clock.systemUTC(), Validity.DEFAULT)
        .init(HostNames.LOCAL, false);
    Files.writeString(
        directory.resolve("coordinator.yaml"),
        "{home: home, tls: {directory: pki}, listen: {host: 127.0.0.1, port: 0}, admin: {port: 0}}");
    assertThat(
            start("coordinator", "start", "--config", "coordinator.yaml")
                .inputReader()
                .lines()
                .anyMatch(line -> line.contains("Watch it live")))
        .isTrue();
    browser.devTools(
        "Browser.setDownloadBehavior",
        Map.of("behavior", "allow", "downloadPath", directory.toString()));
    browser.open(PageServer.link(directory.resolve("home"), true));
    browser.await("How a study goes");
  }

  @AfterEach
  void end() throws InterruptedException {
    for (Process process : processes) {
      process.destroyForcibly().waitFor();
    }
    if (browser != null) {
      browser.close();
    }
  }

  @Test
  void aSiteIsInvitedAnalysedAndRevoked() throws Exception {
    pictures("empty");
    String invitation = invite("north");
    pictures("invitation");

    newJob(3, "Heart Risk");
    browser.await("“Job name” is");
    keys.at("Start the job", ENTER);
    browser.await("Outcome column is missing");
    assertThat(keys.focused()).isEqualTo("Job name");
    pictures("errors");
    keys.press(TAB);
    keys.at("Job name", "risk");
    keys.at("Outcome column", "ill");
    keys.at("Outcome values", "0, 1");
    keys.at("Column name", "<b>arm</b>" + TAB + "old, new");
    browser.await("Ready to start");
    keys.at("Start the job", ENTER);
    browser.await("Why it waits");
    pictures("waiting");

    // Ill are 20 of 100 in the old arm, and 60 of 100 in the new: the odds ratio is 6.
    join(
        invitation,
        "<b>arm</b>,days,ill",
        row ->
            (row < 100 ? "old," : "new,")
                + (1 + row * 7 % 90)
                + ","
                + (row % 5 < (row < 100 ? 1 : 3) ? 1 : 0));
    browser.await("Try the model");
    browser.await("<b>arm</b>.*new\\s+6\\.0");
    keys.at("Predict", ENTER);
    browser.await("Choose one");
    keys.at("<b>arm</b>", DOWN + DOWN);
    keys.at("Predict", ENTER);
    browser.await("1\\s+60.0 %");
    assertThat(download("Report", "risk-report.html"))
        .content()
        .contains("&lt;b&gt;arm", "Odds ratios");
    pictures("regression");

    cloneWithoutLosingADraft();
    surviveWithEditedYaml();
    inviteAgainAndWithdraw();
    revoke();
    assertThat(audit())
        .contains(
            "north/invite", "submitted", "risk/try", "downloaded", "risk-report", "north/revoke");
    assertThat(browser.log("browser")).isEmpty();
  }

  private void cloneWithoutLosingADraft() throws Exception {
    keys.at("Clone", ENTER);
    browser.await("Ready to start");
    assertThat(browser.value("document.querySelector('[name=name]').value").asText())
        .isEqualTo("risk-2");
    keys.at("Outcome column", "mistyped");
    keys.at("Start the job", ENTER);
    browser.await("cannot be started");
    browser.post("/back", Map.of());
    browser.await("Odds ratios");
    keys.at("Clone", ENTER);
    browser.await("Replace your draft");
    keys.at("Cancel", ENTER);
    browser.await("outcome|Outcome");
    assertThat(browser.value("document.querySelector('#yaml').value").asText())
        .contains("mistyped");
    assertThat(new AdminClient(directory.resolve("home")).jobs()).hasSize(1);
    browser.value("sessionStorage.clear()");
    browser.post("/refresh", Map.of());
    browser.await("To fill in");
  }

  private void inviteAgainAndWithdraw() throws Exception {
    keys.at("Tributary", "");
    keys.at("Sites", ENTER);
    browser.await("north\\s+connected");
    keys.at("Site name", "north" + ENTER);
    browser.await("Invite north again");
    keys.at("Invite again", ENTER);
    browser.await("north\\s+invited");
    keys.at("Withdraw the invitation of north", ENTER);
    browser.await("goes on working");
    keys.at("Withdraw the invitation", ENTER);
    browser.await("north\\s+connected[\\s\\S]*no longer invited");
    assertThat(new SiteRegister(directory.resolve("pki"), Clock.systemUTC()).invites()).isFalse();
  }

  private void surviveWithEditedYaml() throws Exception {
    newJob(4, "hazard");
    keys.at("Time column", "days");
    keys.at("Event column", "ill");
    keys.at("Event values", "0, 1");
    keys.at("Column name", "<b>arm</b>" + TAB + "old, new");
    browser.await("Ready to start");
    keys.at("The job as YAML", DOWN.repeat(15) + "seed: ");
    keys.press("x");
    browser.await("line \\d+: seed is");
    pictures("yaml");
    keys.press("\uE003" + "7");
    keys.at("Ask the sites first", ENTER);
    browser.await("north\\s+can take part");
    keys.at("Start the job", ENTER);
    browser.await("completed[\\s\\S]*Hazard ratios");
    assertThat(new AdminClient(directory.resolve("home")).spec("hazard").seed()).isEqualTo(7);
  }

  private void revoke() throws Exception {
    keys.at("Revoke north", ENTER);
    browser.await("Revoke north\\?");
    assertThat(keys.focused()).isEqualTo("Cancel");
    pictures("revoke");
    keys.press(ESCAPE);
    assertThat(keys.focused()).isEqualTo("Revoke north");
    assertThat(new SiteRegister(directory.resolve("pki"), Clock.systemUTC()).revocations())
        .isEmpty();
    keys.press(ENTER);
    keys.at("Revoke the site", ENTER);
    browser.await("north\\s+revoked");
    assertThat(processes.get(1).waitFor()).as("the site is cut off").isNotZero();
  }

  @Test
  void aModelIsFineTunedDownloadedAndTried() throws Exception {
    String commit = "a".repeat(40);
    Path cached = directory.resolve("hub/models--tiny--gpt");
    Files.writeString(Files.createDirectories(cached.resolve("refs")).resolve("main"), commit);
    writeModel(Files.createDirectories(cached.resolve("snapshots")).resolve(commit));
    writeModel(Files.createDirectories(directory.resolve("local")).resolve("gpt"));
    join(
        invite("south"),
        "text,label",
        row -> row % 2 == 0 ? row + " aaaa,calm" : row + " zzzz,urgent",
        "--text",
        "text",
        "--label",
        "label");

    newJob(0, "triage");
    keys.at("Base model", "local/gpt");
    keys.at("Classes", "calm, urgent");
    keys.at("Start the job", ENTER);
    browser.await("local/gpt cannot be fetched"); // although the coordinator has such a directory
    keys.at("Base model", "tiny/gpt");
    keys.at("Rounds", "3");
    keys.at("Privacy and more", ENTER);
    keys.at("Learning rate", "0.01");
    pictures("form");
    keys.at("Start the job", ENTER);
    browser.await("Try the model");
    try (ZipFile adapter = new ZipFile(download("Adapter", "triage-adapter.zip").toFile())) {
      assertThat(adapter.getInputStream(adapter.getEntry("triage-adapter/adapter_config.json")))
          .asString(StandardCharsets.UTF_8)
          .contains("tiny/gpt");
    }
    try (ZipFile model = new ZipFile(download("Model", "triage-model.zip").toFile())) {
      assertThat(model.getEntry("triage-model/model.safetensors").getSize()).isPositive();
    }

    keys.at("Text", "71 zz");
    processes.get(1).destroyForcibly();
    browser.awaitInAnyTab("south\\s*away");
    keys.press("zz");
    assertThat(browser.value("document.activeElement.value").asText())
        .as("a live update leaves focus and text")
        .isEqualTo("71 zzzz");
    keys.at("Predict", ENTER);
    browser.await("Prediction: urgent");
    pictures("tried");
    keys.at("Text", "a");
    assertThat(browser.value("document.body.innerText").asText()).doesNotContain("Prediction");
    assertThat(audit()).contains("triage/try").doesNotContain("zzzz");
    assertThat(browser.log("browser")).isEmpty();
  }

  @Test
  void aModelOfImagesIsTrainedAndTriedWithAnUpload() throws Exception {
    String commit = "b".repeat(40);
    Path cached = directory.resolve("hub/models--tiny--dinov2");
    Files.writeString(Files.createDirectories(cached.resolve("refs")).resolve("main"), commit);
    Files.createSymbolicLink(
        Files.createDirectories(cached.resolve("snapshots")).resolve(commit),
        Path.of("../cli/src/test/resources/vision/dinov2").toAbsolutePath());
    Path pictures = Path.of("../examples/pictures").toRealPath();
    start("client", "join", invite("north"), "--data", pictures + "/north", "--threads", "1");
    newJob(1, "spots");
    keys.at("Base model", "tiny/dinov2");
    keys.at("Classes", "clear, spot");
    keys.at("Rounds", "2");
    keys.at("Start the job", ENTER);
    browser.await("Try the model");
    keys.at("Predict", ENTER);
    browser.await("hoose an image file first");
    Path large = directory.resolve("large.bmp"); // beyond the usual limit of a request
    ImageIO.write(new BufferedImage(1000, 1000, BufferedImage.TYPE_INT_RGB), "bmp", large.toFile());
    browser.type("#trial-image", large.toString());
    keys.at("Predict", ENTER);
    browser.await("Prediction: (clear|spot)");
    pictures("image");
    browser.type("#trial-image", pictures + "/job.yaml");
    keys.at("Predict", ENTER);
    browser.await("cannot be read as an image");
    assertThat(browser.log("browser")).isEmpty();
  }

  @Test
  void aLanguageModelIsFineTunedAndWritesInAChat() throws Exception {
    String commit = "c".repeat(40);
    Path cached = directory.resolve("hub/models--tiny--chat");
    Files.writeString(Files.createDirectories(cached.resolve("refs")).resolve("main"), commit);
    writeModel(Files.createDirectories(cached.resolve("snapshots")).resolve(commit));
    join(invite("north"), "text", row -> "hi " + row + " ho ho ho", "--text", "text");
    newJob(2, "talk");
    keys.at("Base model", "tiny/chat");
    keys.at("Rounds", "2");
    keys.at("Start the job", ENTER);
    browser.await("Try the model");
    for (String message : List.of("hi 1", "hi 2")) {
      keys.at("Text to continue", message + ENTER);
      browser.await(message + "[\\s\\S]*\\bSend\\b");
    }
    assertThat(browser.value("document.querySelectorAll('.turn').length").asInt()).isEqualTo(4);
    pictures("chat");
    assertThat(browser.log("browser")).isEmpty();
  }

  private static void writeModel(Path place) throws IOException {
    TransformerConfig config = new TransformerConfig(256, 16, 1, 2, 64, 32);
    ModelExport.plan("tiny", config, ModelExport.Format.SAFETENSORS, WeightType.F32, place)
        .write(InitialWeights.create(config.layout(), 1), place);
  }

  /** Returns the invitation as it was copied. */
  private String invite(String site) throws Exception {
    browser.devTools(
        "Browser.grantPermissions",
        Map.of("permissions", List.of("clipboardReadWrite", "clipboardSanitizedWrite")));
    keys.at("Invite a site", ENTER);
    browser.await("No site yet");
    keys.at("Site name", site + ENTER);
    browser.await(site + "\\s+invited");
    keys.at("Copy the message", ENTER);
    browser.await("Copied");
    return browser.value("navigator.clipboard.readText()").asText().split("\"", -1)[1];
  }

  private void join(String invitation, String header, IntFunction<String> rows, String... options)
      throws IOException {
    Files.write(
        directory.resolve("data.csv"),
        Stream.concat(Stream.of(header), IntStream.range(0, 200).mapToObj(rows)).toList());
    start(
        Stream.concat(
                Stream.of("client", "join", invitation, "--data", "data.csv", "--threads", "1"),
                Stream.of(options))
            .toArray(String[]::new));
  }

  private void newJob(int template, String name) throws Exception {
    keys.at("New job", ENTER);
    browser.await("To fill in");
    keys.at("Fine-tune a classifier", DOWN.repeat(template));
    keys.at("Job name", name);
  }

  private Path download(String label, String name) throws Exception {
    try (WatchService changes = directory.getFileSystem().newWatchService()) {
      directory.register(changes, StandardWatchEventKinds.ENTRY_CREATE);
      keys.at("Download " + label, ENTER);
      browser.await("is saving " + name);
      while (directory.resolve(name).toFile().length() == 0) {
        WatchKey change = changes.take();
        change.pollEvents();
        change.reset();
      }
    }
    return directory.resolve(name);
  }

  private String audit() {
    Path home = directory.resolve("home");
    return Audit.page(home, Audit.page(home, 0).next()).lines().toString();
  }

  private void pictures(String name) throws Exception {
    browser.value("scrollTo(0, 0)");
    browser.picture(name + "-phone", "dark", 375, 1500);
    browser.picture(name, "light", 1240, 900);
  }

  private Process start(String... words) throws IOException {
    ProcessBuilder command =
        new ProcessBuilder(System.getProperty("tributary.dist") + "/bin/tributary");
    command.command().addAll(List.of(words));
    command
        .environment()
        .putAll(
            Map.of(
                "HF_HUB_OFFLINE",
                "1",
                "HF_HUB_CACHE",
                directory.resolve("hub").toString(),
                "TRIBUTARY_CACHE",
                directory.resolve("cache").toString()));
    Process process =
        command
            .directory(directory.toFile())
            .redirectError(directory.resolve(words[0] + ".log").toFile())
            .start();
    processes.add(process);
    return process;
  }
}
