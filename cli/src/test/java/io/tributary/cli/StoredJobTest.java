package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.certs.CertificateAuthority;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.client.data.DataSource;
import io.tributary.common.algorithm.LocalTraining.Head;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.FileDigests;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.simulation.LoopbackPort;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.jobs.StatedJobs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A job is resolved once. After that the whole job counts, whatever the defaults have become. */
@Tag("slow")
@Timeout(300)
class StoredJobTest {
  private static final String JOB =
      "name: a\nmodel: {from: m}\ndata: {classes: [bad, good]}\nrounds: 1\n";
  private static final String DECAY = "local: {weight-decay: 0.2}\n";
  private static final String OTHER_DEFAULTS =
      "local: {weight-decay: 0.2, learning-rate: 0.0007, batch-size: 5}\n";
  private static final String TABLE =
      "name: a\nmodel: {preset: logistic-regression}\ndata: {features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}\n";
  private static final String CONFIG = " --config ~coordinator.yaml";
  private static final String SIMULATE = "simulate --job ~job.yaml --data ~sites --out ~run";
  private static final String START = "coordinator start --job ~job.yaml" + CONFIG;
  private static final String ANOTHER = "holds another simulation";

  private Workspace here;
  private Path home;
  private Path certs;
  private CertificateAuthority authority;

  @BeforeEach
  void writeFiles(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    home = directory.resolve("run/coordinator");
    certs = directory.resolve("certs");
    FineTuningDefaultsTest.writeEncoder(here);
    here.writeReviews("sites/film.csv", "film");
    here.writeReviews("sites/meal.csv", "meal");
    authority = CertificateAuthority.local(certs);
    writeConfig(0);
  }

  private void writeConfig(int port) throws IOException {
    here.write(
        "coordinator.yaml",
        "{home: '%s', listen: {host: 127.0.0.1, port: %d}, admin: {port: 0}, tls: {directory: certs}}"
            .formatted(home, port));
  }

  private CoordinatorServer serve() {
    return CoordinatorServer.start(CoordinatorConfig.local(certs, home));
  }

  private String digest(String command) throws IOException {
    return here.json(command).get("modelDigest").asText();
  }

  private JobSpec stored(String name) {
    return AdminClient.orHome(home).spec(name);
  }

  /** Leaves the run that job.yaml would have begun if two of its defaults had been others. */
  private String runUnderOtherDefaults(boolean keysAreStored) throws IOException {
    here.write("job.yaml", JOB + OTHER_DEFAULTS);
    String digest = digest(SIMULATE);
    forgetOtherDefaults(JOB + DECAY, keysAreStored);
    return digest;
  }

  private void forgetOtherDefaults(String job, boolean keysAreStored) throws IOException {
    Path file = here.write("job.yaml", job);
    String run = AdminClient.orHome(home).job("a").job().runId();
    if (keysAreStored) {
      new StoredPlans(home).keepStated(run, StatedJobs.read(file));
    } else {
      Files.delete(home.resolve("fallbacks/" + run + ".stated"));
    }
    assertThat(JobFiles.read(file).local()).isNotEqualTo(stored("a").local());
  }

  private String printed(String job) throws IOException {
    Path file = here.write("job.yaml", job);
    String all = here.run(0, START + " --print-config");
    return all.substring(all.indexOf("# " + file));
  }

  @ParameterizedTest
  @ValueSource(strings = {JOB, TABLE})
  void defaultsIsAnUnknownKey(String job) throws IOException {
    here.write("job.yaml", job + "defaults: 0.5.0");
    for (String command : List.of(SIMULATE, START)) {
      assertThat(here.run(2, command)).contains("unknown key defaults");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        JOB,
        JOB + "privacy: {protect: record, epsilon: 8, delta: 1.0e-5}",
        JOB + "privacy: {masked: true}\nround: {cohort: 3}",
        "{name: a, model: {from: chat}}",
        "{name: a, model: {from: chat}, privacy: {protect: record, epsilon: 8, delta: 1.0e-5}}",
        TABLE
      })
  void thePrintedJobIsSubmittedUnchanged(String job) throws IOException {
    TinyChatModel.write(here.directory().resolve("chat"), TinyChatModel.TEMPLATE);
    here.write("whole.yaml", printed(job));
    JobSpec ofFile = submitted("job.yaml", "first");
    JobSpec whole = submitted("whole.yaml", "second");

    assertThat(whole).isEqualTo(ofFile);
    assertThat(FileDigests.of(whole)).isEqualTo(FileDigests.of(ofFile));
  }

  private JobSpec submitted(String file, String newHome) throws IOException {
    home = here.directory().resolve(newHome);
    writeConfig(0);
    try (CoordinatorServer server = serve()) {
      here.run(0, "job submit --job ~" + file + CONFIG);
      return server.jobs().spec("a").join();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRunGoesOnWithItsStoredJobAndOnlyWithThat(boolean keysAreStored) throws IOException {
    String digest = runUnderOtherDefaults(keysAreStored);
    JobSpec begun = stored("a");
    assertThat(digest(SIMULATE)).isEqualTo(digest);
    for (String option : List.of(" --seed 99", " --rounds 2", " --cohort 1")) {
      assertThat(here.run(3, SIMULATE + option)).as(option).contains(ANOTHER);
    }
    for (String changed : List.of(DECAY.replace("0.2", "0.3"), DECAY + "keep: last")) {
      here.write("job.yaml", JOB + changed);
      assertBothRefuse();
    }
    here.write("job.yaml", JOB + DECAY);
    assertThat(here.run(3, START)).contains("this very job a was run already");
    assertThat(stored("a")).isEqualTo(begun);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCoordinatorFinishesItsStoredJob(boolean keysAreStored) throws IOException {
    String job = JOB + "round: {cohort: 1}\n";
    here.write("job.yaml", job + OTHER_DEFAULTS);
    JobSpec queued = submitted("job.yaml", "home");
    forgetOtherDefaults(job + DECAY, keysAreStored);

    int port = LoopbackPort.free();
    writeConfig(port);
    SiteName film = new SiteName("film");
    authority.issueSite(film, false);
    SiteConfig config =
        SiteConfig.local(port, authority.siteDirectory(film), here.directory().resolve("film"));
    String source =
        "{path: '%s', text: text, label: label}"
            .formatted(here.directory().resolve("sites/film.csv"));
    DataSource data = ConfigReader.readYaml(here.write("data.yaml", source), DataSource.class);
    try (ClientAgent site =
        ClientAgent.open(Kinds.with(config, "data", data), AgentOptions.standard())) {
      site.start();
      assertThat(here.run(0, START)).contains("completed");
    }
    assertThat(stored("a")).isEqualTo(queued);
  }

  @Test
  void aRunDoesNotGoOnWithoutAKeyThatItStated() throws IOException {
    var unusedDigest = runUnderOtherDefaults(true);
    here.write("job.yaml", JOB);
    assertBothRefuse();
  }

  @Test
  void aRunDoesNotGoOnWithAnotherBaseModel() throws IOException {
    var unusedDigest = runUnderOtherDefaults(true);
    Path weights = here.directory().resolve("m/model.safetensors");
    byte[] bytes = Files.readAllBytes(weights);
    bytes[bytes.length - Float.BYTES]++;
    Files.write(weights, bytes);
    assertBothRefuse();
  }

  @ParameterizedTest
  @ValueSource(strings = {" --seed 99", " --rounds 2", " --cohort 1"})
  void aSimulationDoesNotGoOnWithoutAnOptionThatItBeganWith(String option) throws IOException {
    here.write("job.yaml", JOB);
    String digest = digest(SIMULATE + option);
    assertThat(here.run(3, SIMULATE)).contains(ANOTHER);
    assertThat(digest(SIMULATE + option)).isEqualTo(digest);
  }

  private void assertBothRefuse() {
    assertThat(here.run(3, SIMULATE)).contains(ANOTHER);
    assertThat(here.run(3, START)).contains("is not the same as this one");
  }

  @Test
  void aCloneOfAWholeJobKeepsItsValuesFollowsNewClassesAndContinuesItsHead() throws IOException {
    here.write("job.yaml", printed(JOB + OTHER_DEFAULTS + "round: {cohort: 2}"));
    String digest = digest(SIMULATE);
    JobSpec whole = stored("a");
    try (CoordinatorServer server = serve()) {
      assertThat(here.run(0, "job clone a --name longer --set rounds=7" + CONFIG))
          .contains("submitted with all its defaults");
      assertThat(server.jobs().spec("longer").join())
          .isEqualTo(Kinds.with(Kinds.with(whole, "name", "longer"), "rounds", 7));

      here.run(0, "job clone a --name wider --set data.classes=[bad,good,dull]" + CONFIG);
      assertThat(stored("wider").model().head().classes()).isEqualTo(3);
      assertThat(stored("wider").local()).isEqualTo(whole.local());

      here.run(0, "job clone a --name next --from-head" + CONFIG);
      assertThat(stored("next").model().initialWeights()).isEqualTo(digest);
      assertThat(stored("next").modelConfig()).isEqualTo(whole.modelConfig());
      assertThat(stored("next").local())
          .isEqualTo(Kinds.with(whole.local(), "head", Head.CONTINUED));
    }
  }
}
