package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.ExplainedYaml;
import io.tributary.common.stated.JobMethod;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.training.jobs.StatedJobs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JobMethodTest {
  private static final String DP_SGD = "privacy: {protect: record, epsilon: 8, delta: 1.0e-5}";

  private static Workspace here;

  @BeforeAll
  static void writeEncoder(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    FineTuningDefaultsTest.writeEncoder(here);
  }

  private static StatedJob stated(String model, String keys) throws IOException {
    return StatedJobs.read(
        here.write(
            "job.yaml",
            "{name: a, data: {classes: [bad, good]}, model: {from: m, %s}, %s}"
                .formatted(model, keys)));
  }

  private static JobSpec job(StatedJob stated) {
    return stated.resolve(() -> 4).job();
  }

  private static List<String> warnings(StatedJob stated) {
    return JobMethod.warnings(stated, job(stated));
  }

  @Test
  void theDefaultMethodHasNoWarning() throws IOException {
    assertThat(warnings(stated("", ""))).isEmpty();
    assertThat(JobMethod.name(job(stated("", ""))))
        .contains("LoRA with a head that is fitted as on pooled data");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "'' | local: {steps: 3}, " + DP_SGD + " | local.steps",
        "'' | local: {head: trained} | local.head: trained",
        "'' | local: {steps: 3} | local.steps",
        "'' | local: {epochs: 3} | local.epochs",
        "'' | aggregation: {rule: median} | aggregation",
        "'' | update: {clipping-norm: 1} | update.clipping-norm",
        "'' | algorithm: {name: ditto} | algorithm.name ditto",
        "'' | round: {cohort: 1001} | round.cohort",
        "head: {prior: [0.5, 0.5]} | '' | model.head.prior",
        "tuning: {kind: head-only} | local: {batch-size: 3} | local.batch-size"
      })
  void aTrainedHeadIsNamedWithItsCause(String model, String keys, String cause) throws IOException {
    assertThat(warnings(stated(model, keys)))
        .singleElement()
        .asString()
        .containsSubsequence("trained and not fitted from sums", "because", cause);
  }

  @Test
  void aJobThatBeganWithATrainedHeadIsNotBlamedOnItsOwnDefaults() throws IOException {
    JobSpec begun = job(stated("", "local: {head: trained}"));
    assertThat(JobMethod.warnings(stated("", ""), begun))
        .singleElement()
        .asString()
        .contains("because the job began so");
  }

  @Test
  void aWholeJobThatGetsBoundsSaysThatItsHeadIsNoLongerSolved() throws IOException {
    StatedJob copy =
        StatedJob.copyOf(job(stated("", "")))
            .edited(List.of(), Map.of("update.clipping-norm", "1"), "--set", "it");
    assertThat(warnings(copy))
        .singleElement()
        .asString()
        .startsWith("local.head: solved has no effect, because update.clipping-norm");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "tuning: {kind: head-only} | local: {head: solved, steps: 3} | local.steps",
        "'' | rounds: 0, local: {batch-size: 3} | local.batch-size",
        "'' | local: {gradient-clipping-norm: 2}, " + DP_SGD + " | local.gradient-clipping-norm",
        "'' | aggregation: {max-share: 0.5}, privacy: {masked: true} | aggregation.max-share",
        "'' | aggregation: {max-norm-ratio: 3}, round: {cohort: 3} | aggregation.max-norm-ratio",
        "'' | local: {learning-rate: 0.1, learning-rate-schedule: linear} | local.learning-rate-schedule",
        "'' | rounds: 1, local: {final-learning-rate: 0.1} | local.final-learning-rate",
        "'' | stop-after: 3 | stop-after"
      })
  void aKeyWithoutEffectIsNamed(String model, String keys, String key) throws IOException {
    assertThat(warnings(stated(model, keys)))
        .last()
        .asString()
        .startsWith(key + " has no effect, because");
  }

  @Test
  void everyPrintedValueHasItsOriginAndTheTextIsStillTheJob() throws IOException {
    StatedJob stated =
        stated(
            "",
            "seed: 7, local: {class-weights: {bad: 2}}, purpose: '%s'"
                .formatted("why: # not ".repeat(20) + "now"));
    String yaml = ExplainedYaml.of(stated, job(stated));

    assertThat(JobSpec.fromYaml(yaml)).isEqualTo(job(stated));
    assertThat(yaml)
        .contains(
            "seed: 7  # set in the file",
            "batch-size: 8  # default under a head fitted from sums",
            "width: 16  # from the checkpoint",
            "cohort: 4  # default: all sites",
            "weight-decay: 0.01  # default\n");
  }

  @Test
  void sgdHasItsOwnRateUnlessTheRunBeganWithoutIt() throws IOException {
    StatedJob sgd = stated("", "local: {optimizer: sgd}");
    assertThat(job(sgd).local().learningRate()).isGreaterThan(0.01);

    JobSpec begun = job(stated("", "local: {optimizer: sgd, learning-rate: 0.001}"));
    assertThat(List.of(Submission.of(sgd, begun), Submission.of(begun)))
        .allMatch(Submission.of(sgd, job(sgd))::goesOnWith);
  }

  @Test
  void statedKeysThatGiveAnotherJobAreNotKept() throws IOException {
    Submission sent =
        new Submission(job(stated("", DP_SGD)), Set.of(), Optional.of(stated("", "")));
    assertThat(Submission.read(sent.toJson(), "it").stated()).isEmpty();
  }
}
