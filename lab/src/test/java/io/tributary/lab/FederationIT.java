package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.examples.shakespeare.RoleSites;
import io.tributary.examples.shakespeare.SpokenPlays;
import io.tributary.lab.link.FaultyLink;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.Launcher;
import io.tributary.simulation.LocalFederation;
import io.tributary.simulation.LoopbackPort;
import io.tributary.simulation.ManagedProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Real processes of the distribution over real TLS: one killed, one lying, one silent. */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class FederationIT {
  /** Nothing here takes nearly as long, even on a busy machine; it turns a hang into a failure. */
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(5);

  private static final String JOB =
      """
      name: end-to-end
      seed: 5
      rounds: %d
      model: {width: 16, layers: 1, heads: 2, feed-forward-width: 32, context-length: 32}
      local: {learning-rate: 0.01, batch-size: 8, steps: 40, site-steps: {least: 40, most: 1000000}}
      round:
        cohort: %d
        quorum: %d
        deadline-millis: 600000
        stall-millis: 20000
        rejoin-grace-millis: %d
        evaluation-deadline-millis: 300000
        start-wait-millis: 600000
      """;

  @TempDir Path directory;

  private static Path distribution() {
    return Path.of(System.getProperty("tributary.dist"));
  }

  private JobSpec job(String yaml) throws IOException {
    Path file = directory.resolve("given-job.yaml");
    Files.writeString(file, yaml);
    return JobSpec.read(file);
  }

  private static Map<String, byte[]> texts(String... names) throws IOException {
    List<String> roles =
        RoleSites.split(SpokenPlays.read(), names.length + 3).values().stream().toList();
    Map<String, byte[]> texts = new LinkedHashMap<>();
    for (int i = 0; i < names.length; i++) {
      texts.put(names[i], roles.get(i).substring(0, 8_000).getBytes(StandardCharsets.UTF_8));
    }
    return texts;
  }

  private static JobStatus await(LocalFederation federation, Predicate<JobStatus> condition)
      throws InterruptedException {
    long deadline = System.nanoTime() + LONGEST_WAIT.toNanos();
    ManagedProcess coordinator = federation.process(LocalFederation.COORDINATOR);
    while (System.nanoTime() < deadline && coordinator.alive()) {
      try {
        JobStatus status = federation.admin().status();
        if (condition.test(status)) {
          return status;
        }
      } catch (UserErrorException notUpYet) {
        // the loop's bound decides
      }
      TimeUnit.MILLISECONDS.sleep(20); // polling another process; nothing to wait on
    }
    throw new AssertionError("it never came to that; the log:\n" + coordinator.endOfLog());
  }

  private static JobSummary summary(LocalFederation federation)
      throws IOException, InterruptedException {
    ManagedProcess coordinator = federation.process(LocalFederation.COORDINATOR);
    assertThat(coordinator.await(LONGEST_WAIT)).as("coordinator ends").isTrue();
    assertThat(coordinator.exitCode()).as(coordinator.endOfLog()).hasValue(0);
    String lastLine = coordinator.endOfLog().strip().lines().reduce("", (a, b) -> b);
    return new ObjectMapper().readValue(lastLine, JobSummary.class);
  }

  /** How many steps a site makes, by its own file. */
  private static void setSteps(FederationHome home, String site, int steps) throws IOException {
    Path config = home.siteConfig(site);
    String text = Files.readString(config).replaceAll("\n  steps: .*", "");
    Files.writeString(config, text.replace("threads: 1", "threads: 1\n  steps: " + steps));
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
  void goesOnWithOneSiteKilledOneLyingAndOneSilentAndTakesTheKilledOneBack() throws Exception {
    // More rounds than it takes to come back, however long that is: the test ends the job.
    JobSpec job = job(JOB.formatted(10_000, 5, 2, 1_000));
    FederationHome home =
        FederationHome.create(
            directory.resolve("federation"),
            job,
            texts("good-a", "good-b", "killed", "liar", "silent"),
            LoopbackPort.free(),
            Clock.systemUTC());
    setSteps(home, "killed", 1_000_000); // it cannot have finished when it is killed
    try (LocalFederation federation =
        new LocalFederation(
            home,
            Launcher.of(distribution()),
            Map.of(
                "liar",
                TestPrograms.launcher(StrangeSite.class, "nan"),
                "silent",
                TestPrograms.launcher(StrangeSite.class, "silent")))) {
      ManagedProcess coordinator = federation.startCoordinator();
      for (String site : home.sites()) {
        federation.startSite(site);
      }
      await(federation, status -> isTraining(status, "killed"));
      federation.kill("killed");
      setSteps(home, "killed", 40);
      JobStatus without =
          await(federation, status -> home.sites().stream().allMatch(site -> isIn(status, site)));
      assertThat(first(without, "good-a").state()).isEqualTo("folded");
      assertThat(first(without, "good-b").state()).isEqualTo("folded");
      assertThat(first(without, "killed").state()).isEqualTo("dropped");
      assertThat(first(without, "liar").state()).isEqualTo("refused");
      assertThat(first(without, "liar").reason()).contains("NaN");
      assertThat(first(without, "silent").state()).isIn("dropped", "late");

      federation.startSite("killed");
      JobStatus last =
          await(
              federation,
              status -> tasks(status, "killed").anyMatch(task -> task.state().equals("folded")));
      assertThat(loss(last)).isLessThan(loss(without));
      assertThat(federation.admin().stop(job.name()).state()).isEqualTo("stopped");
      assertThat(coordinator.await(LONGEST_WAIT)).as("the coordinator ends with its job").isTrue();
    }
  }

  /** How a site's tasks ended in rounds that gave a model, oldest first. */
  private static Stream<RoundRecord.Site> tasks(JobStatus status, String site) {
    return status.history().stream()
        .filter(round -> round.outcome().equals("committed"))
        .flatMap(round -> round.sites().stream())
        .filter(task -> task.site().equals(site));
  }

  private static boolean isIn(JobStatus status, String site) {
    return tasks(status, site).findAny().isPresent();
  }

  private static RoundRecord.Site first(JobStatus status, String site) {
    return tasks(status, site).findFirst().orElseThrow();
  }

  private static double loss(JobStatus status) {
    return status.history().get(status.history().size() - 1).heldOut().loss();
  }

  /** Sites end by themselves when the job does. */
  private static void endBy(LocalFederation federation, String... sites)
      throws InterruptedException {
    for (String site : sites) {
      assertThat(federation.process(site).await(LONGEST_WAIT)).as(site).isTrue();
      assertThat(federation.process(site).exitCode()).as(site).hasValue(0);
    }
  }

  @Test
  @Tag("slow")
  void theModelIsTheSimulatedOneBitForBitDespiteASecondCoordinatorAndAStop() throws Exception {
    JobSpec job =
        job(JOB.formatted(5, 3, 3, 600_000).replace(": 40", ": 10").replace(": 20000", ": 600000"));
    JsonNode simulated = simulated("fox", "hare", "owl");
    int port = LoopbackPort.free();
    try (FaultyLink link = FaultyLink.to(port);
        LocalFederation federation = threeSites(job, port);
        LocalFederation intruder =
            new LocalFederation(federation.home(), Launcher.of(distribution()))) {
      // Owl's first update passes and its second one does not: round 2 stays open.
      TestPrograms.dialThrough(link, federation.home().siteConfig("owl"));
      link.holdAt(2L * Float.BYTES * job.modelConfig().layout().trainableCount());
      ManagedProcess first = federation.startCoordinator();
      await(federation, status -> true);
      ManagedProcess second = intruder.startCoordinator();
      assertThat(second.await(LONGEST_WAIT)).isTrue();
      assertThat(second.exitCode()).hasValue(UserErrorException.Kind.REFUSED.exitCode());

      startSites(federation, "owl", "hare", "fox");
      await(federation, status -> status.round() == 2 && "collecting".equals(status.phase()));
      first.stop();
      assertThat(first.await(LONGEST_WAIT)).isTrue();
      assertThat(first.endOfLog()).contains("suspended").doesNotContain("Exception");

      link.flow();
      federation.startCoordinator();
      JobSummary summary = summary(federation);
      assertThat(summary.rounds()).isEqualTo(5);
      assertThat(summary.isCompleted()).isTrue();
      assertThat(summary.modelDigest()).isEqualTo(simulated.path("modelDigest").asText());
      assertThat(summary.heldOutLossFinal()).isEqualTo(simulated.path("finalLoss").asDouble());
      endBy(federation, "fox", "hare", "owl");
    }
  }

  /** What {@code tributary simulate} makes of the job and the texts of these sites. */
  private JsonNode simulated(String... sites) throws IOException, InterruptedException {
    Path data = Files.createDirectory(directory.resolve("data"));
    for (Map.Entry<String, byte[]> text : texts(sites).entrySet()) {
      Files.write(data.resolve(text.getKey() + ".txt"), text.getValue());
    }
    Process process =
        new ProcessBuilder(
                Launcher.of(distribution()).command().get(0),
                "simulate",
                "--job=" + directory.resolve("given-job.yaml"),
                "--data=" + data,
                "--partition=by-file",
                "--sites=" + sites.length,
                "--threads=1",
                "--out=" + directory.resolve("simulated"),
                "--output=json")
            .redirectErrorStream(true)
            .start();
    List<String> said = process.inputReader(StandardCharsets.UTF_8).lines().toList();
    assertThat(process.waitFor()).as("%s", said).isZero();
    return new ObjectMapper().readTree(said.get(said.size() - 1));
  }

  private LocalFederation threeSites(JobSpec job, int port) throws IOException {
    FederationHome home =
        FederationHome.create(
            directory.resolve("federation"),
            job,
            texts("fox", "hare", "owl"),
            port,
            Clock.systemUTC());
    return new LocalFederation(home, Launcher.of(distribution()));
  }

  private static void startSites(LocalFederation federation, String... order) throws IOException {
    for (String site : order) {
      federation.startSite(site);
    }
  }

  private static boolean isTraining(JobStatus status, String site) {
    return status.sites().stream()
        .anyMatch(each ->
            each.site().equals(site)
                && each.state().equals("training")
                && each.done() != null
                && each.done() > 0);
  }
}
