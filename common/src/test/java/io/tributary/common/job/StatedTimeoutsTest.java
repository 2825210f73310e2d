package io.tributary.common.job;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.stated.UnresolvedJob;
import java.util.List;
import org.junit.jupiter.api.Test;

class StatedTimeoutsTest {
  private static final String DEFAULTS =
      ", deadline-millis: 600000, evaluation-deadline-millis: 120000, start-wait-millis: 600000";

  @SuppressWarnings("InlineFormatString")
  private static StatedJob file(String more) {
    String yaml =
        "{name: a, seed: 1, rounds: 1, model: {preset: gpt-tiny}, local: {learning-rate: 1, steps: 1}, round: {cohort: 2%s}}";
    return StatedJob.parse(yaml.formatted(more).getBytes(UTF_8), "the job");
  }

  private static JobSpec job(String more) {
    return file(more).resolve(() -> 2).job();
  }

  private static JobSpec fineTuning(String more) {
    BaseModel base = new BaseModel("a", null, "0".repeat(64), 1, false, false);
    String yaml = "{name: a, rounds: 1, model: {from: a}, round: {cohort: 2%s}}".formatted(more);
    return UnresolvedJob.of(yaml.getBytes(UTF_8), "the job")
        .orElseThrow()
        .resolved(
            new TransformerConfig(256, 16, 1, 2, 24, 16).edit().base(base).build(), null, () -> 2);
  }

  @Test
  void aTimeThatEqualsItsDefaultCountsAsStatedAndChangesNoDigest() {
    assertThat(file("").statedTimes()).isEmpty();
    assertThat(file(DEFAULTS).statedTimes())
        .containsExactly("deadline-millis", "evaluation-deadline-millis", "start-wait-millis");
    assertThat(file(", deadline-millis: 14400000, stall-millis: 600000").statedTimes())
        .containsExactly("deadline-millis", "stall-millis");
    assertThat(job(DEFAULTS).toJson()).isEqualTo(job("").toJson());
  }

  @Test
  void onlyAWholeJobStatesNoneOfItsDefaultTimes() {
    String rest = ", quorum: 2, over-selection: 1, rejoin-grace-millis: 30000, max-attempts: 3";
    assertThat(file(DEFAULTS + rest).statedTimes()).hasSize(3);
    assertThat(StatedJob.copyOf(job(DEFAULTS)).statedTimes()).isEmpty();
  }

  @Test
  void storingSubmittingAndPrintingChangeNothing() {
    for (JobSpec job : List.of(job(""), job(DEFAULTS), fineTuning(""), fineTuning(DEFAULTS))) {
      assertThat(JobSpec.fromJson(job.toJson())).isEqualTo(job);
      assertThat(Submission.read(job.toJson(), "the job").job()).isEqualTo(job);
      assertThat(JobSpec.fromYaml(JobYaml.forReading(job))).isEqualTo(job);
    }
  }
}
