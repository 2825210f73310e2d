package io.tributary.common.job;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.base.Submission;
import io.tributary.common.base.UnresolvedJob;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.internal.JobYaml;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.time.Timeout;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StatedTimeoutsTest {
  private static final String DEFAULTS =
      ", deadline-millis: 600000, evaluation-deadline-millis: 120000, start-wait-millis: 600000";

  private static JobSpec job(String more) {
    return JobSpec.fromYaml(
        "{name: a, seed: 1, rounds: 1, model: {preset: gpt-tiny}, local: {learning-rate: 1, steps: 1}, round: {cohort: 2%s}}"
            .formatted(more));
  }

  private static JobSpec fineTuning(String more) {
    BaseModel base = new BaseModel("a", null, "0".repeat(64), 1, false, false);
    String yaml = "{name: a, rounds: 1, model: {from: a}, round: {cohort: 2%s}}".formatted(more);
    return UnresolvedJob.of(yaml.getBytes(UTF_8), "the job")
        .orElseThrow()
        .resolved(
            new TransformerConfig(256, 16, 1, 2, 24, 16).edit().base(base).build(), null, () -> 2);
  }

  private static List<Timeout> stated(JobSpec job) {
    return Stream.of(Timeout.values())
        .filter(
            each ->
                !each.isDefault(
                    (Long) Kinds.parameters(job.round()).get(each.key()),
                    job.model().base() != null))
        .toList();
  }

  @Test
  void aTimeThatEqualsItsDefaultCountsAsStated() {
    assertThat(stated(job(""))).isEmpty();
    assertThat(stated(job(DEFAULTS)))
        .containsExactly(Timeout.DEADLINE, Timeout.EVALUATION_DEADLINE, Timeout.START_WAIT);
    assertThat(stated(fineTuning(""))).isEmpty();
    assertThat(stated(fineTuning(", deadline-millis: 14400000, stall-millis: 600000")))
        .containsExactly(Timeout.DEADLINE, Timeout.STALL);
  }

  @Test
  void aFileThatStatesEveryKeyOfRoundIsNotTakenForAStoredJob() {
    assertThat(
            job(
                DEFAULTS
                    + ", quorum: 2, over-selection: 1, rejoin-grace-millis: 30000, max-attempts: 3"))
        .isEqualTo(job(DEFAULTS));
  }

  @Test
  void theBuilderStatesWhatAFileStates() {
    assertThat(
            RoundRules.builder()
                .cohort(2)
                .deadlineMillis(600_000L)
                .evaluationDeadlineMillis(120_000L)
                .startWaitMillis(600_000L)
                .build())
        .isEqualTo(job(DEFAULTS).round());
  }

  @Test
  void storingSubmittingAndPrintingChangeNothing() {
    for (JobSpec job : List.of(job(""), job(DEFAULTS), fineTuning(""), fineTuning(DEFAULTS))) {
      assertThat(JobSpec.fromJson(job.toJson())).isEqualTo(job);
      assertThat(Submission.read(job.toJson(), "the job").job()).isEqualTo(job);
      assertThat(JobSpec.fromYaml(JobYaml.forReading(job))).isEqualTo(job);
    }
  }

  @Test
  void theFirstReleaseKnowsEveryKey() {
    assertThat(TaskJobs.unknownToOldSite(job(DEFAULTS))).isEmpty();
  }

  @Test
  void aFileGoesOnWithTheJobThatAnEarlierReleaseHasStoredForIt() {
    JobSpec stored = job("");

    assertThat(TaskJobs.continuing(stored.toJson(), job(DEFAULTS))).isEqualTo(stored);
    assertThat(TaskJobs.continuing(stored.toJson(), job(", deadline-millis: 5")))
        .isNotEqualTo(stored);
  }
}
