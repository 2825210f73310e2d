package io.tributary.client.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.agent.TestJobs;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.SiteSteps;
import io.tributary.common.job.JobSpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

public final class SiteTrainingTest {
  /** One epoch, or what a site chooses within the range; with something in every other part. */
  public static LocalTraining local(SiteSteps range) {
    return LocalTraining.builder()
        .optimizer(LocalTraining.Optimizer.SGD)
        .learningRate(0.1)
        .finalLearningRate(0.05)
        .learningRateSchedule(LocalTraining.Schedule.LINEAR)
        .weightDecay(0.02)
        .gradientClippingNorm(0.5)
        .batchSize(4)
        .epochs(1)
        .build()
        .withProximalMu(0.3)
        .withSiteSteps(range);
  }

  private static JobSpec job(SiteSteps range) {
    return TestJobs.job().withLocal(local(range));
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 25, 40})
  void aNumberWithinTheRangeTakesTheJobsPlace(int steps) {
    SiteSteps range = new SiteSteps(10, 40);

    JobSpec chosen = TrainingChoices.chosen(new SiteTraining(steps, null), job(range));

    assertThat(chosen)
        .isEqualTo(
            TestJobs.job()
                .withLocal(
                    LocalTraining.builder()
                        .optimizer(LocalTraining.Optimizer.SGD)
                        .learningRate(0.1)
                        .finalLearningRate(0.05)
                        .learningRateSchedule(LocalTraining.Schedule.LINEAR)
                        .weightDecay(0.02)
                        .gradientClippingNorm(0.5)
                        .batchSize(4)
                        .steps(steps)
                        .build()
                        .withProximalMu(0.3)
                        .withSiteSteps(range)));
  }

  @Test
  void withoutAChoiceTheJobIsAsItWas() {
    for (JobSpec job : new JobSpec[] {job(null), job(new SiteSteps(10, 40))}) {
      assertThat(TrainingChoices.chosen(SiteTraining.AS_THE_JOB_SAYS, job)).isEqualTo(job);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {9, 41})
  void aNumberOutsideTheRangeIsRefusedWithBoth(int steps) {
    assertThatThrownBy(
            () -> TrainingChoices.chosen(new SiteTraining(steps, null), job(new SiteSteps(10, 40))))
        .isInstanceOf(TaskRefusedException.class)
        .hasMessageContaining("training.steps is " + steps)
        .hasMessageContaining("local.site-steps are 10 to 40")
        .hasMessageContaining("the site must choose a number within them");
  }

  @Test
  void aJobThatLeavesNoChoiceIsRefused() {
    assertThatThrownBy(() -> TrainingChoices.chosen(new SiteTraining(5, null), job(null)))
        .isInstanceOf(TaskRefusedException.class)
        .hasMessageContaining("training.steps is 5 but the job has no local.site-steps")
        .hasMessageContaining("must remove training.steps");
  }

  @Test
  void refusesANumberThatNoJobCouldHave() {
    assertThatThrownBy(() -> new SiteTraining(0, null)).hasMessageContaining("training.steps is 0");
    assertThatThrownBy(() -> new SiteTraining(null, 0))
        .hasMessageContaining("training.threads is 0");
  }
}
