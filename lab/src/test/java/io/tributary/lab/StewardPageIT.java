package io.tributary.lab;

import static io.tributary.lab.Keyboard.ENTER;
import static io.tributary.lab.Keyboard.ESCAPE;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.HostNames;
import io.tributary.certs.Validity;
import io.tributary.client.agent.ClientHost;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.simulation.LoopbackPort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two stewards at one site's page, each in a real browser and by keyboard alone. */
@Tag("slow")
@Timeout(600)
class StewardPageIT {
  private static final Path EXAMPLE = Path.of("../examples/patients");
  private static final String ALONE = "round: {cohort: 1}\n";

  @TempDir Path directory;

  @Test
  void thePageTellsWhatHasLeftAndNoDecisionIsMadeBlind() throws Exception {
    try (Browser eve = new Browser();
        Browser bob = new Browser();
        CoordinatorServer coordinator = coordinator()) {
      AdminClient operator = new AdminClient(coordinator.home());
      Path file = siteFile(coordinator.port());
      String before;
      try (ClientHost site = ClientHost.open(List.of(file), false)) {
        new Thread(site::run).start();
        eve.open(link("--person", "eve"));
        bob.open(link("--person", "bob"));
        eve.await("Nothing[\\s\\S]*Nothing[\\s\\S]*Epsilon 5[\\s\\S]*differential privacy");

        operator.submit(statistics("counts"));
        approve(eve, "counts", "exact counts and sums of its columns");
        operator.submit(privateJob("noisy", 3));
        approve(eve, "noisy", "It costs epsilon 3.33");
        operator.submit(privateJob("greedy", 6));
        eve.await("greedy[^\\n]*\\s[^\\n]*declined by this site[^\\n]*budget");

        operator.submit(privateJob("disputed", 3));
        disagree(eve, bob);
        approveANearRepeat(eve, operator);

        operator.submit(privateJob("next", 3));
        eve.await("next\\s+waits for you");
        eve.await("Results of 3 jobs\\s+\\(1 with noise, 2 without\\)[\\s\\S]*Epsilon 3.46");
        eve.await("must add noise, but its policy also allows exact statistics");
        eve.value("scrollTo(0, 0)");
        eve.picture("steward-jobs", "light", 1240, 900);
        eve.picture("steward-jobs-phone", "light", 375, 1500);
        assertThat(
                eve.value(
                        "(rows => rows.scrollWidth - rows.clientWidth)(document.querySelector('.rows'))")
                    .asInt())
            .as("what a phone hides")
            .isZero();
        eve.printsWhole();
        assertThat(eve.log("browser")).allMatch(line -> line.contains("409"));
        before = recorded(eve);
      }
      eve.await("The server does not answer");
      try (ClientHost site = ClientHost.open(List.of(file), false)) {
        new Thread(site::run).start();
        bob.open(link("--person", "vic", "--view-only"));
        bob.await(
            "viewer vic[\\s\\S]*Connected[\\s\\S]*refused by steward bob, [^\\n]*: no consent");
        assertThat(recorded(bob)).isEqualTo(before);
        eve.await("\\blive\\b");
      }
    }
  }

  private static void disagree(Browser eve, Browser bob) throws Exception {
    review(eve, "disputed", "total to 4.90");
    review(bob, "disputed", "total to 4.90");
    new Keyboard(bob).at("Reason", "no consent");
    new Keyboard(bob).at("Refuse", ENTER);
    bob.await("refused by steward bob");
    Keyboard keys = new Keyboard(eve);
    keys.at("Reason", "seems fine");
    keys.at("Approve", ENTER);
    eve.await("Nothing was decided[\\s\\S]*Decided so far\\s+refused by steward bob");
    assertThat(eve.value("document.querySelector('[name=reason]').value").asText())
        .isEqualTo("seems fine");
    eve.picture("steward-outdated", "light", 1240, 900);
    keys.press(ESCAPE);
    eve.await("disputed\\s+failed");
  }

  private void approveANearRepeat(Browser eve, AdminClient operator) throws Exception {
    Path table = directory.resolve("north.csv");
    List<String> rows = Files.readAllLines(table);
    Files.write(table, rows.subList(0, rows.size() - 1));
    operator.submit(
        JobSpec.fromYaml("name: again\nanalysis: {method: table-one, columns: [age]}\n" + ALONE));
    eve.await("again\\s+waits for you, because");
    approve(eve, "again", "Why it waits[\\s\\S]*could show fewer than 10 persons");
  }

  /** The job that waits is in the first row. */
  private static void review(Browser steward, String job, String shown) throws Exception {
    steward.await(job + "\\s+waits for you");
    Keyboard keys = new Keyboard(steward);
    keys.at("Sign out", "");
    keys.at("Review", ENTER);
    steward.await("Review job " + job + "[\\s\\S]*" + shown);
  }

  private static void approve(Browser steward, String job, String shown) throws Exception {
    review(steward, job, shown);
    new Keyboard(steward).at("Approve", ENTER);
    steward.await(job + "\\s+completed");
  }

  /** The text of all tabs, but for the line that says what the process is doing. */
  private static String recorded(Browser browser) throws Exception {
    return browser
        .value(
            "[...document.querySelectorAll('#head dl, #result, #sheet')].map(part => part.textContent).join()")
        .asText();
  }

  private static JobSpec statistics(String name) {
    return JobSpec.fromYaml(
        "name: " + name + "\nobjective: statistics\ndata: {columns: [age]}\n" + ALONE);
  }

  private static JobSpec privateJob(String name, int epsilon) throws IOException {
    return JobSpec.fromYaml(
        Files.readString(EXAMPLE.resolve("private.yaml"))
                .replace("name: private", "name: " + name)
                .replace("epsilon: 3", "epsilon: " + epsilon)
            + ALONE);
  }

  private CoordinatorServer coordinator() throws IOException {
    CertificateAuthority authority =
        new CertificateAuthority(directory.resolve("pki"), Clock.systemUTC(), Validity.DEFAULT);
    authority.init(HostNames.LOCAL, false);
    authority.issueSite(new SiteName("north"), false);
    return CoordinatorServer.start(
        CoordinatorConfig.read(
            Files.writeString(
                directory.resolve("coordinator.yaml"),
                "{home: home, tls: {directory: pki}, listen: {host: 127.0.0.1, port: 0}, admin: {port: 0}}")));
  }

  private Path siteFile(int port) throws IOException {
    Files.copy(EXAMPLE.resolve("north.csv"), directory.resolve("north.csv"));
    return Files.writeString(
        directory.resolve("north.yaml"),
        Files.readString(EXAMPLE.resolve("north.yaml"))
                .replace("7443", "" + port)
                .replaceAll("(?m)^policy:.*\n", "")
            + """
            policy: {require: differential-privacy, approval: steward, statistics: true, analyses: [table-one]}
            privacy: {epsilon: 5, delta: 1.0e-6}
            admin: {port: %d}
            """
                .formatted(LoopbackPort.free()));
  }

  private String link(String... options) throws Exception {
    ProcessBuilder command =
        new ProcessBuilder(
            System.getProperty("tributary.dist") + "/bin/tributary",
            "client",
            "page",
            "--config=" + directory.resolve("north.yaml"));
    command.command().addAll(List.of(options));
    Process process = command.start();
    String link = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).isZero();
    return link.strip();
  }
}
