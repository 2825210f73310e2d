package io.tributary.lab.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.certs.CertificateAuthority;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.lab.TestPrograms;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * docs/design/protocol.md is enough to write a site: one in plain Python, written from it, works
 * beside a Java site over real TLS, and is killed at each moment of an upload without changing a
 * bit.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("slow")
class WireSiteIT {
  private static final String PROGRAM =
      Digest.sha256("slope * x + offset".getBytes(StandardCharsets.UTF_8)).hex();
  private static final List<Double> WEST = List.of(-2.0, -1.5, -1.0);
  private static final List<Double> EAST = List.of(1.0, 1.5, 2.0);
  private static final String EAST_POINTS = "1:3,1.5:4,2:5";
  private static final String PLAIN =
      "rounds: 40, local: {learning-rate: 0.1, epochs: 1}, update: {}";

  /** Everything of a job that such a site has to do by itself. */
  private static final String DEMANDING =
      "rounds: 8, update: {clipping-norm: 0.3}, local: {learning-rate: 0.1, epochs: 3,"
          + " final-learning-rate: 0.05, learning-rate-schedule: linear}";

  private static final int DEMANDING_ROUNDS = 8;

  @TempDir Path directory;

  private static JobSpec job(String terms) {
    return job(2, terms);
  }

  private static JobSpec job(int cohort, String terms) {
    return JobSpec.fromYaml(
        """
        {name: line, round: {cohort: %d, rejoin-grace-millis: 300000}, %s,
        model: {external: {program: %s, tensors: [{name: slope, shape: [1]}, {name: offset, shape: [1]}]}}}
        """
            .formatted(cohort, terms, PROGRAM));
  }

  /** A federation in a directory of its own, with one Java site and room for another. */
  private static final class Federation implements AutoCloseable {
    private final Path home;
    private final CertificateAuthority authority;
    private final CoordinatorServer coordinator;
    private final ClientAgent west;

    Federation(Path home) {
      this.home = home;
      authority = CertificateAuthority.local(home.resolve("certs"));
      coordinator =
          CoordinatorServer.start(CoordinatorConfig.local(home.resolve("certs"), state()));
      west = javaSite("west", WEST);
    }

    Path state() {
      return home.resolve("coordinator");
    }

    Path certificates(String site) {
      SiteName name = new SiteName(site);
      var unused = authority.issueSite(name, false);
      return authority.siteDirectory(name);
    }

    ClientAgent javaSite(String name, List<Double> x) {
      SiteConfig config =
          SiteConfig.local(coordinator.port(), certificates(name), home.resolve(name));
      ClientAgent agent = ClientAgent.open(config, AgentOptions.with(unused -> new LineTrainer(x)));
      agent.start();
      return agent;
    }

    @Override
    public void close() {
      west.close();
      coordinator.close();
    }
  }

  private JobSummary withTwoJavaSites(JobSpec job) {
    try (Federation federation = new Federation(directory.resolve("java"));
        ClientAgent east = federation.javaSite("east", EAST)) {
      assertThat(east.site()).isNotNull();
      return federation.coordinator.run(job).join();
    }
  }

  private static float[] weights(JobSummary end) {
    ModelDirectory model = new ModelDirectory(Path.of(end.modelDirectory()));
    return model.weights(model.description());
  }

  /** Every update once, its receipt at the site, and a log that holds. */
  private static void everythingIsCountedOnce(Path home, Path state, Path receipts, int rounds)
      throws Exception {
    try (Ledger ledger = SqliteLedger.readOnly(state.resolve("ledger.db"))) {
      JobRow run = ledger.jobs().get(0);
      for (int round = 1; round <= rounds; round++) {
        List<UploadRow> uploads = ledger.uploads(run.runId(), round);
        assertThat(uploads)
            .as("uploads of round %d", round)
            .allMatch(upload -> upload.state() == UploadRow.State.FOLDED && upload.attempt() == 1)
            .extracting(upload -> upload.site().value())
            .containsExactlyInAnyOrder("west", "east");
        byte[] kept = Files.readAllBytes(receipts.resolve(run.runId() + "-" + round));
        assertThat(uploads)
            .filteredOn(upload -> upload.site().value().equals("east"))
            .extracting(UploadRow::receipt)
            .containsExactly(SignedStatement.parseFrom(kept));
      }
      try (var files = Files.list(receipts)) {
        assertThat(files).hasSize(rounds);
      }
    }
    TestPrograms.succeeds(
        "log", "verify", "--home=" + state, "--ca=" + home.resolve("certs").resolve("ca.pem"));
  }

  @Test
  void aSiteInPythonGivesTheModelThatAJavaSiteGives() throws Exception {
    Path home = directory.resolve("python");
    JobSummary end;
    Path receipts;
    try (Federation federation = new Federation(home);
        PythonSite east =
            PythonSite.at(
                federation.coordinator.port(),
                federation.certificates("east"),
                home.resolve("east"),
                EAST_POINTS)) {
      east.start();
      end = federation.coordinator.run(job(PLAIN)).join();
      assertThat(east.exitCode()).as(east.log()).isZero();
      assertThat(east.log()).isEmpty();
      assertThat(east.update()).doesNotExist();
      receipts = east.receipts();
    }
    assertThat(end.isCompleted()).as(end.reason()).isTrue();
    assertThat(weights(end)[0]).isCloseTo(2, within(1e-3f));
    assertThat(weights(end)[1]).isCloseTo(1, within(1e-3f));
    everythingIsCountedOnce(home, home.resolve("coordinator"), receipts, 40);
    JobSummary both = withTwoJavaSites(job(PLAIN));
    assertThat(weights(end)).as("bit for bit").containsExactly(weights(both));
    assertThat(end.heldOutLossFinal()).isEqualTo(both.heldOutLossFinal());
  }

  /** Three members among four sites have a threshold of three: no sum opens without east. */
  @Test
  @Timeout(120)
  void aSiteInPythonContributesToMaskedSumsAndOpensThem() throws Exception {
    List<Double> northPoints = List.of(0.5, -0.5);
    List<Double> southPoints = List.of(-1.0, 0.0, 0.25, 1.0);
    JobSpec job =
        job(
            4,
            "rounds: 2, local: {learning-rate: 0.1, epochs: 1}, update: {max-weight: 4},"
                + " privacy: {masked: true, members: [east, north, west]}");
    Path home = directory.resolve("east");
    try (Federation federation = new Federation(directory);
        PythonSite east =
            PythonSite.at(
                federation.coordinator.port(),
                federation.certificates("east"),
                home,
                EAST_POINTS,
                "cryptography");
        ClientAgent north = federation.javaSite("north", northPoints);
        ClientAgent south = federation.javaSite("south", southPoints)) {
      assertThat(north.site()).isNotEqualTo(south.site());
      east.start();
      CompletableFuture<JobSummary> run = federation.coordinator.run(job);
      assertThat(east.exitCode()).as(east.log()).isZero();
      JobSummary end = run.get();
      assertThat(end.isCompleted()).as(end.reason()).isTrue();
      assertThat(east.log().lines()).containsOnly("round 1: asking for 1 of 4 key statements");
      List<List<Double>> sites = List.of(WEST, EAST, northPoints, southPoints);
      assertThat(weights(end))
          .containsExactly(averaged(averaged(new float[2], sites), sites), within(1e-6f));
      try (var files = Files.list(home.resolve("masks"))) {
        assertThat(files.findFirst().orElseThrow())
            .content()
            .contains("\"key\": null", "\"round\": 2");
      }
    }
  }

  /** A round in the open: the mean of the sites' lines, weighted by their points. */
  private static float[] averaged(float[] line, List<List<Double>> sites) {
    int points = sites.stream().mapToInt(List::size).sum();
    double[] mean = new double[2];
    for (List<Double> site : sites) {
      double slope = line[0];
      double offset = line[1];
      for (double x : site) {
        double step = 0.1 * (2 * x + 1 - slope * x - offset);
        slope += step * x;
        offset += step;
      }
      mean[0] += slope * site.size() / points;
      mean[1] += offset * site.size() / points;
    }
    return new float[] {(float) mean[0], (float) mean[1]};
  }

  @Test
  void killedAtEachMomentOfAnUploadItLosesNothingAndNothingCountsTwice() throws Exception {
    Path home = directory.resolve("killed");
    JobSummary end;
    Path receipts;
    try (Federation federation = new Federation(home);
        HeldLink link =
            HeldLink.to(federation.coordinator.port(), home.resolve("east").resolve("update"));
        PythonSite east =
            PythonSite.at(
                link.port(), federation.certificates("east"), home.resolve("east"), EAST_POINTS)) {
      CompletableFuture<JobSummary> run = federation.coordinator.run(job(DEMANDING));
      for (HeldLink.Moment moment : HeldLink.Moment.values()) {
        CompletableFuture<Void> held = link.holdAt(moment);
        east.start();
        CompletableFuture.anyOf(held, run).get(10, TimeUnit.MINUTES);
        assertThat(held).as("%s comes before the end; %s", moment, east.log()).isCompleted();
        assertThat(east.update()).exists();
        east.kill();
        link.cutAndPass();
      }
      east.start();
      end = run.get(10, TimeUnit.MINUTES);
      assertThat(east.exitCode()).as(east.log()).isZero();
      assertThat(east.update()).doesNotExist();
      receipts = east.receipts();
    }
    assertThat(end.isCompleted()).as(end.reason()).isTrue();
    everythingIsCountedOnce(home, home.resolve("coordinator"), receipts, DEMANDING_ROUNDS);
    assertThat(weights(end))
        .as("bit for bit")
        .containsExactly(weights(withTwoJavaSites(job(DEMANDING))));
  }
}
