package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobStudy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A job's {@code validation-sites}, in simulations and at real sites. */
@Timeout(120)
@Tag("slow")
class ValidationSitesTest extends ExampleFederation {
  private static final String SIMULATE =
      "simulate --job ~job.yaml --data ~sites --precision float32 --workers 1";
  private static final String SCORED = "/externalValidation/status/history/0/heldOut";
  private static final String SHOW = "job show patients --config ~coordinator.yaml";

  /** Writes a job that east validates, and returns east's file. */
  private Path write(DataKind kind, String keys) throws IOException {
    Workspace here = new Workspace(directory);
    kind.write(here);
    kind.job(here, keys + " validation-sites: [east]");
    return kind.write(here, "sites/east", 0, 60, 0);
  }

  /** {@code --test} scores the same file record by record, with the model's own threshold. */
  @ParameterizedTest
  @EnumSource(
      names = {"ROWS", "TEXTS", "TEXTS_WITH_LABEL_SETS", "TAGGED_TEXTS", "CONVERSATIONS", "IMAGES"})
  void aSiteScoresAllOfItsRecordsAsATestSetDoes(DataKind kind) throws IOException {
    Path east = write(kind, "");
    JsonNode run = json(SIMULATE + " --config ~reading.yaml --test " + east);
    JsonNode scored = run.at(SCORED);
    assertThat(scored.at("/sites").findValuesAsText("site")).containsExactly("east");
    assertThat(scored.path("loss").asDouble())
        .isPositive()
        .isCloseTo(run.path("testLoss").asDouble(), within(1e-4));
    if (kind == DataKind.CONVERSATIONS) {
      assertThat(scored.path("rightAnswers")).isNotEmpty().isEqualTo(run.path("testRightAnswers"));
      return;
    }
    for (String score : new String[] {"accuracy", "f1", "threshold"}) {
      assertThat(scored.path("scores").path(score).asDouble())
          .as(score)
          .isCloseTo(run.path("testScores").path(score).asDouble(), within(1e-6));
    }
  }

  @Test
  void theModelAndItsValidationScoresAreThoseOfAFederationWithoutTheSite() throws IOException {
    Path east = write(DataKind.ROWS, "keep: best,");
    JsonNode with = json(SIMULATE + " --out ~run");
    assertThat(with.at(SCORED + "/exampleCount").asInt()).isEqualTo(60);
    assertThat(run(0, SIMULATE + " --out ~run"))
        .contains("external validation at east: 60 examples");
    assertThat(Files.readString(directory.resolve("run/report.html")))
        .contains("External validation: scores by class", "External validation: sites");

    Files.delete(east);
    change("job.yaml", "validation-sites: \\[east]", "");
    JsonNode without = json(SIMULATE);
    for (String key : new String[] {"modelDigest", "scores", "finalLoss", "cohort", "quorum"}) {
      assertThat(with.required(key)).as(key).isEqualTo(without.required(key));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"ROWS", "TEXTS"})
  void underDifferentialPrivacyTheScoresHaveNoiseAndACost(DataKind kind) throws IOException {
    write(kind, DataKind.PRIVATE + ",");
    JsonNode scored = json(SIMULATE).at(SCORED);
    assertThat(scored.path("exampleCount").asInt()).isEqualTo(60);
    assertThat(scored.findValues("scores")).allMatch(JsonNode::isNull);
    assertThat(scored.at("/privacy/metric").asText()).isEqualTo("accuracy");
    assertThat(scored.at("/privacy/renyiCosts/0").asDouble()).isPositive();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "[west] | names west, but the simulated sites are east, north, south",
        "[east, north, south] | leave at least one to train",
        "[] | validation-sites is empty",
        "[east], sites: [east, north, south] | east is in validation-sites and in sites",
      })
  void sitesThatCannotValidateAreRefusedBeforeTraining(String sites, String why)
      throws IOException {
    write(DataKind.ROWS, "");
    change("job.yaml", "\\[east]", sites);
    assertThat(run(2, SIMULATE)).contains(why);
  }

  @Test
  void aSiteThatIsAwayHoldsUpNothingAndValidatesAfterARestart() throws Exception {
    federate("patients");
    change("job.yaml", "rounds: 15", "rounds: 2");
    change("job.yaml", "cohort: 2", "cohort: 1");
    JobSpec withoutKey = JobSpec.read(directory.resolve("job.yaml"));
    change("job.yaml", "rounds: 2", "rounds: 2\nvalidation-sites: [south]");
    assertThat(JobStudy.without(JobSpec.read(directory.resolve("job.yaml"))).toJson())
        .as("what the sites that train get, also older ones")
        .isEqualTo(withoutKey.toJson());
    assertThat(run(0, "client explain --config ~south.yaml --job ~job.yaml"))
        .contains("only validates", "no model update leaves", "losses over 300 predictions")
        .doesNotContain("one update of", "0".repeat(64));
    assertThat(run(0, "client explain --config ~north.yaml --job ~job.yaml"))
        .contains("one update of");

    start("north");
    var unusedSummary = train();
    await(SHOW, "south: not connected");

    closeAll();
    serve();
    start("south");
    await(SHOW, "job patients-validation: completed");
    JsonNode job = json(SHOW);
    assertThat(job.at("/job/sites").toString()).isEqualTo("[\"north\"]");
    assertThat(job.at("/job/missingSites").isMissingNode()).isTrue();
    assertThat(job.at(SCORED + "/exampleCount").asInt()).isEqualTo(300);
    assertThat(job.at("/externalValidation/job/modelDigest")).isEqualTo(job.at("/job/modelDigest"));
  }

  @Test
  void anOpenCohortLeavesThemOutAndOneThatNeverComesIsNamed() throws Exception {
    federate("patients");
    run(0, "certs issue --dir ~pki --site west");
    change("job.yaml", "rounds: 15", "rounds: 3\nvalidation-sites: [south, west]");
    change("job.yaml", "cohort: 2", "start-wait-millis: 2000");
    start("north", "south");
    while (json("site list --config ~coordinator.yaml").findValues("connected").stream()
            .filter(JsonNode::asBoolean)
            .count()
        < 2) {
      TimeUnit.MILLISECONDS.sleep(20); // polling, as a person does
    }
    run(0, "job submit --config ~coordinator.yaml --job ~job.yaml");
    await(SHOW, "job patients-validation: completed");
    assertThat(json(SHOW).at("/status/history").findValuesAsText("site")).containsOnly("north");
    assertThat(run(0, SHOW)).contains("south, but not west", "west: it was not connected");
  }
}
