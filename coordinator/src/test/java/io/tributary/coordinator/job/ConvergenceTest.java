package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConvergenceTest {
  private static final JobSpec JOB =
      JobSpec.fromYaml(
          "{name: t, rounds: 20, round: {cohort: 2}, local: {learning-rate: 1, final-learning-rate: 0.001, steps: 1}, model: {preset: gpt-tiny}}");

  private static String warning(JobSpec job, IntToDoubleFunction loss) {
    Convergence convergence = new Convergence(job);
    for (int round = 0; round <= 20; round++) {
      convergence.add(
          round,
          loss.applyAsDouble(round),
          loss.applyAsDouble(round) - loss.applyAsDouble(round - 1));
    }
    return convergence.warning().orElse("");
  }

  @Test
  void aPlateauHasConvergedEvenWithNoise() {
    assertThat(warning(JOB, round -> 0.4 + Math.exp(-round))).isEmpty();
    assertThat(warning(JOB, round -> 0.4 + Math.exp(-round) + 0.001 * Math.sin(round))).isEmpty();
  }

  @Test
  void aCurveThatOnlyTheLearningRateFlattensHasNot() {
    assertThat(
            warning(
                JOB,
                round ->
                    0.69
                        - 1e-6
                            * IntStream.rangeClosed(1, round)
                                .mapToDouble(each -> JOB.local().learningRate(each, 20))
                                .sum()))
        .contains("still fell");
  }

  @Test
  void aRiseCountsUnlessTheBestRoundIsKept() {
    IntToDoubleFunction overfits = round -> 0.4 + 0.02 * Math.abs(round - 8);
    assertThat(warning(JOB, overfits)).contains("rose by 0.24 from round 8 to 20");
    assertThat(warning(Kinds.with(JOB, "keep", JobSpec.Keep.BEST), overfits)).isEmpty();
  }
}
