package io.tributary.lab.releases;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.SiteTraining;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import org.junit.jupiter.api.Test;

/** Members kept for b11c14c have their old meaning, and leave files as they are. */
@SuppressWarnings("deprecation")
class OldMembersTest {
  private static final JobSpec JOB =
      JobSpec.fromYaml(
          """
      {name: a, rounds: 1, model: {preset: gpt-tiny}, round: {cohort: 5},
       local: {learning-rate: 0.1, steps: 1}}
      """);

  @Test
  void aJobOfOldRecordsHasNoBoundsOnASitesShare() {
    var local =
        new io.tributary.common.job.LocalTraining(null, 0.1, null, null, null, null, null, null, 1);
    JobSpec unbounded = JOB.withAggregation(AggregationRules.UNBOUNDED);
    assertThat(new JobSpec("a", null, 1, JOB.task(), JOB.model(), null, local, JOB.round(), null))
        .isEqualTo(unbounded)
        .isNotEqualTo(JOB);
    assertThat(JOB.withAggregation(io.tributary.common.job.AggregationRules.DEFAULT))
        .isEqualTo(unbounded);
  }

  @Test
  void anOldAccessorAddsNoKey() {
    assertThat(new String(JOB.toJson(), UTF_8)).doesNotContain("\"task\"");
  }

  @Test
  void anOldConstructorReadsNoBareNumber() {
    assertThat(ConfigReader.readYamlText("steps: 5".getBytes(UTF_8), SiteTraining.class, "site"))
        .isEqualTo(new SiteTraining(5));
    assertThatThrownBy(
            () -> ConfigReader.readYamlText("5".getBytes(UTF_8), SiteTraining.class, "site"))
        .isInstanceOf(UserErrorException.class);
  }
}
