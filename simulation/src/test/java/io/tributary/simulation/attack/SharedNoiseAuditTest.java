package io.tributary.simulation.attack;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.head.NoisyUpload;
import io.tributary.common.job.JobSpec;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SharedNoiseAuditTest {
  private static final JobSpec JOB =
      JobSpec.fromYaml(
          """
          name: shared
          model: {preset: linear-regression}
          data: {features: [{name: x, range: [0, 1]}], label: {name: y, range: [0, 1]}}
          round: {cohort: 100, quorum: 100}
          privacy: {protect: record, epsilon: 2, delta: 1.0e-5, masked: true, members: [a, b, c], shared-noise: true}
          """);

  @Test
  void theSumsOfDigitsLeakMoreThanTheAccountantAllows() {
    NoisyUpload digits = new NoisyUpload(SharedNoiseAudit.SHAPE, 200, NoisyUpload.Form.DIGITS);
    EpsilonAudit.Result found =
        new SharedNoiseAudit(JOB, digits, new Random(1)).run(null, done -> {});
    assertThat(found.epsilon()).isBetween(1.99, 2.0);
    assertThat(found.refutes()).isTrue();
  }

  @Test
  void allThatTheCoordinatorOpensLeaksSomethingAndLessThanTheAccountantAllows() {
    assertThat(new SharedNoiseAudit(JOB, new Random(1)).run(null, done -> {}).lowerBound())
        .isBetween(0.1, 2.0);
  }
}
