package io.tributary.common.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.WeightedMean;
import io.tributary.common.config.UserErrorException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TaskJobsTest {
  private static final String JOB =
      """
     name: task
     rounds: 2
     model: {preset: shakespeare-tiny}
     local: {learning-rate: 0.01, batch-size: 4, steps: 3}
     round: {cohort: 9}
     """;
  private static final String TASK = "task: language-model\n";

  @Test
  void aJobThatSaysTaskHasNoBoundThatItDoesNotState() {
    assertThat(JobSpec.fromYaml(JOB + TASK).aggregation()).isEqualTo(AggregationRules.UNBOUNDED);
    assertThat(JobSpec.fromYaml(JOB + TASK + "aggregation: {max-share: 0.5}").aggregation().rule())
        .isEqualTo(new WeightedMean(0.5, Double.POSITIVE_INFINITY));
    assertThat(JobSpec.fromYaml(JOB).aggregation()).isEqualTo(AggregationRules.DEFAULT);
  }

  @Test
  void aJobWithBothKeysReadsBackAsItselfUnlessTheyDiffer() {
    for (JobSpec job : List.of(JobSpec.fromYaml(JOB), JobSpec.fromYaml(JOB + TASK))) {
      assertThat(JobSpec.fromYaml(TaskJobs.withBothKeys(job).toString())).isEqualTo(job);
    }
    assertThatThrownBy(() -> JobSpec.fromYaml(JOB + "task: infilling\nobjective: language-model"))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("task is infilling but objective is language-model");
  }

  @Test
  void anOldSiteIsNotToldWhatOnlyTheCoordinatorActsOn() {
    JobSpec job = JobSpec.fromYaml(JOB + "keep: best\nstop-after: 3");
    assertThat(TaskJobs.unknownToOldSite(job)).isEmpty();
    assertThat(TaskJobs.isOne(job.toJson())).isFalse();
    assertThat(TaskJobs.isOne(TaskJobs.forOldSite(job))).isTrue();
    assertThat(JobSpec.fromJson(TaskJobs.forOldSite(job))).isEqualTo(JobSpec.fromYaml(JOB + TASK));
  }

  @Test
  void whatASiteMustActOnIsNeverHiddenFromAnOldOne() {
    Map.of(
            JOB + "update: {encoding: int8}",
            "update.encoding",
            JOB + "privacy: {masked: true}",
            "privacy.",
            JOB.replace("steps: 3", "steps: 3, gradient-clipping-norm: none"),
            "local.gradient-clipping-norm: none")
        .forEach(
            (job, key) ->
                assertThat(TaskJobs.unknownToOldSite(JobSpec.fromYaml(job)).orElseThrow())
                    .startsWith(key));
  }
}
