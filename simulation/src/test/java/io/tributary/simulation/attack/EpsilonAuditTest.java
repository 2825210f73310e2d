package io.tributary.simulation.attack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.job.JobSpec;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.privacy.SecretStream;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The audit against a site's real steps, and against four seeded defects. Noise is secret, so each
 * outcome has a chance; that of a wrong one is below 1 in 1,000.
 */
class EpsilonAuditTest {
  private static final int VALUES = 20_000;
  private static final int[][] RECORDS =
      IntStream.range(0, EpsilonAudit.CANARIES).mapToObj(i -> new int[] {i}).toArray(int[][]::new);

  private static EpsilonAudit audit(int batchSize, int steps) {
    return new EpsilonAudit(
        JobSpec.fromYaml(
            "{name: a, rounds: 1, model: {preset: gpt-tiny}, round: {cohort: 1}, local: {learning-rate: 1, batch-size: %d, steps: %d}, privacy: {protect: record, epsilon: 2, delta: 1.0e-5}}"
                .formatted(batchSize, steps)),
        VALUES,
        new Random(1));
  }

  /** A site's steps once more, with a batch and a noise that may be wrong. */
  private static EpsilonAudit.Steps defective(
      double noiseFactor, BiFunction<JobSpec, Long, IntStream> batch) {
    return (job, model, noise) -> {
      SecretStream secret = new SecretStream(new byte[SecretStream.KEY_BYTES]);
      NoisySum sum = new NoisySum(VALUES, 1, noise * noiseFactor);
      for (long step = 0; step < job.local().steps(); step++) {
        batch.apply(job, step).forEach(record -> model.addGradient(record, secret, sum));
        double[] exact = sum.exact();
        for (int i = 0; i < VALUES; i++) {
          model.parameters()[i] -= (float) (noiseFactor == 0 ? exact[i] : sum.take(i, secret));
        }
        model.reload();
      }
    };
  }

  private static IntStream all(int times) {
    return IntStream.range(0, times * RECORDS.length).map(i -> i % RECORDS.length);
  }

  private static boolean refutesOneStep(EpsilonAudit.Steps steps) {
    return audit(1_000, 1).run(2.0, done -> {}, steps).refutes();
  }

  @Test
  void boundsAreThoseOfTheDesign() {
    assertThat(EpsilonAudit.bound(100, 100, 0)).isCloseTo(3.493, within(1e-3));
    assertThat(EpsilonAudit.bound(100, 90, 0)).isCloseTo(1.631, within(1e-3));
    assertThat(EpsilonAudit.bound(200, 150, 0)).isCloseTo(0.821, within(1e-3));
    assertThat(EpsilonAudit.bound(1000, 900, 0)).isCloseTo(2.021, within(1e-3));
    assertThat(EpsilonAudit.bound(100, 100, 1e-5)).isCloseTo(3.33, within(5e-3));
    assertThat(EpsilonAudit.bound(100, 50, 1e-5)).isZero();
  }

  @Test
  void theRealStepLeaksSomethingAndLessThanTheAccountantAllows() {
    EpsilonAudit.Result found = audit(1_000, 1).run(1.0, done -> {});

    assertThat(found.epsilon()).isCloseTo(4.75, within(0.01));
    assertThat(found.lowerBound()).isGreaterThan(0.5);
    assertThat(audit(1_000, 1).run(2.0, done -> {}).refutes()).isFalse();
    assertThat(refutesOneStep(defective(1, (job, step) -> all(1))))
        .as("without a defect")
        .isFalse();
  }

  @Test
  void noiseThatIsLeftOutIsCaught() {
    assertThat(refutesOneStep(defective(0, (job, step) -> all(1)))).isTrue();
  }

  @Test
  void aQuarterOfTheNoiseIsCaught() {
    assertThat(refutesOneStep(defective(0.25, (job, step) -> all(1)))).isTrue();
  }

  @Test
  void aRecordFourTimesInABatchIsCaught() {
    assertThat(refutesOneStep(defective(1, (job, step) -> all(4)))).isTrue();
  }

  @Test
  @Tag("slow")
  @Tag("heavy")
  void batchesFromThePublicSeedAreCaughtAndSecretOnesAreNot() {
    EpsilonAudit.Steps seeded =
        defective(1, (job, step) -> IntStream.of(EpsilonAudit.batchBySeed(job, step)));

    assertThat(audit(10, 1_000).run(1.1, done -> {}, seeded).refutes()).isTrue();
    assertThat(audit(10, 1_000).run(1.1, done -> {}).refutes()).isFalse();
  }
}
