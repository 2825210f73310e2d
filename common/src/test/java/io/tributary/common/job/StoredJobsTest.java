package io.tributary.common.job;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.stated.StatedJob;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class StoredJobsTest {
  private static final String FILE =
      """
      name: done
      rounds: 2
      objective: language-model
      model: {context-length: 16, width: 4, heads: 1, layers: 1, feed-forward-width: 8}
      local: {learning-rate: 0.02, batch-size: 4, steps: 3}
      round: {cohort: 2, quorum: 2}
      """;

  /** From the ledger of release b11c14c. */
  private static final byte[] STORED =
      """
      {"aggregation":{"rule":"weighted-mean"},"data":{"held-out-share":0.1},\
      "local":{"batch-size":4,"final-learning-rate":0.02,"gradient-clipping-norm":1.0,\
      "learning-rate":0.02,"learning-rate-schedule":"cosine","optimizer":"adamw",\
      "proximal-mu":0.0,"steps":3,"weight-decay":0.01},\
      "model":{"context-length":16,"feed-forward-width":8,"heads":1,"layers":1,\
      "vocabulary-size":256,"width":4},"name":"done",\
      "round":{"cohort":2,"deadline-millis":600000,"evaluation-deadline-millis":120000,\
      "max-attempts":2,"over-selection":1.0,"quorum":2,"rejoin-grace-millis":120000,\
      "start-wait-millis":120000},"rounds":2,"seed":0,\
      "server":{"final-learning-rate":1.0,"learning-rate":1.0,"learning-rate-schedule":"cosine",\
      "optimizer":"sgd"},"task":"language-model","update":{"max-abs":8.0,"max-weight":1048576}}\
      """
          .getBytes(UTF_8);

  @Test
  void aStoredJobWithTaskKeepsTheBehaviourOfItsRelease() {
    JobSpec job = JobSpec.fromJson(STORED);

    assertThat(job.objective()).isEqualTo(Objective.LANGUAGE_MODEL);
    assertThat(job.aggregation()).isEqualTo(AggregationRules.UNBOUNDED);
    assertThat(job.round().evaluationQuorum()).isEqualTo(0.01);
    assertThat(job.round().stallMillis()).isEqualTo(RoundRules.MAX_WAIT_MILLIS);
    assertThat(JobSpec.fromJson(job.toJson())).isEqualTo(job);
  }

  @Test
  void inAJobFileTaskIsAnUnknownKey() {
    assertThat(JobSpec.fromYaml(FILE).aggregation()).isEqualTo(AggregationRules.DEFAULT);
    assertThatThrownBy(() -> JobSpec.fromYaml(FILE.replace("objective", "task")))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("unknown key task");
  }

  @Test
  void theStoredKeysOfAFileWithTaskAreRead() {
    String stored =
        """
        {"defaults":[],"format":1,"keys":{"name":"done","task":"classification"}}
        """;

    assertThat(StatedJob.fromJson(stored, "the job").keys())
        .hasToString("{\"name\":\"done\",\"objective\":\"classification\"}");
  }
}
