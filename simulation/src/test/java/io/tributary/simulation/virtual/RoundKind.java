package io.tributary.simulation.virtual;

import io.tributary.common.job.JobSpec;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** A job for each kind of round. Each states how it trains, so that no new default changes it. */
enum RoundKind {
  TRAINING(table("")),
  SERVER_STATE(table("server: {optimizer: momentum}")),
  SITE_STATE(table("algorithm: {name: scaffold, sites: 4}")),
  LATE_WORK(
      table("algorithm: {name: fedbuff}").replace("cohort: 4", "cohort: 3, over-selection: 2")),
  BEST_MODEL(table("keep: best")),
  DP_SGD(table("privacy: {protect: record, epsilon: 8, delta: 1.0e-5}")),
  SOLVED_HEAD(pretrained("head-only")),
  ADAPTERS(pretrained("lora")),
  NOISY_HEAD(
      tableHead("head: noisy, head-version: 2")
          + ", privacy: {protect: record, epsilon: 8, delta: 1.0e-5}"),
  JOINT_STEPS(
      """
      rounds: 3, round: {cohort: 4, quorum: 3}, model: {from: writer, tuning: {kind: lora}},
      local: {sample-rate: 0.1, learning-rate: 0.01}, privacy: {protect: record, epsilon: 8, delta: 1.0e-5}
      """),
  CONTINUED_HEAD(
      pretrained("head-only")
          .replace("from: tiny", "from: earlier")
          .replace("solved", "continued")),
  TABLE_HEAD(tableHead("head: solved")),
  ANALYSIS("round: {cohort: 4}, analysis: {method: logistic, outcome: y, covariates: [x]}"),
  STATISTICS("round: {cohort: 4}, objective: statistics, data: {columns: [x]}");

  private final String keys;

  RoundKind(String keys) {
    this.keys = keys;
  }

  private static String table(String more) {
    return """
    rounds: 3, round: {cohort: 4, quorum: 3}, model: {preset: logistic-regression},
    data: {held-out-share: 0.5, features: [{name: x, range: [0, 20]}], label: {name: y, classes: [0, 1]}},
    local: {optimizer: sgd, learning-rate: 0.1, batch-size: 8, steps: 1},
    """
        + more;
  }

  private static String tableHead(String local) {
    return """
    rounds: 1, round: {cohort: 4, quorum: 3}, model: {preset: logistic-regression}, local: {%s},
    data: {features: [{name: x, knots: [0, 10, 20]}], label: {name: y, classes: [0, 1]}}
    """
        .formatted(local);
  }

  private static String pretrained(String tuning) {
    return """
    rounds: 2, round: {cohort: 4, quorum: 3}, model: {from: tiny, tuning: {kind: %s}},
    data: {classes: [x, y, z]}, local: {head: solved, learning-rate: 0.1, batch-size: 8, steps: 1}
    """
        .formatted(tuning);
  }

  JobSpec job(Path directory, boolean masked) throws IOException {
    UnequalReviews.writeEncoder(directory);
    UnequalReviews.writeDecoder(directory);
    if (this == CONTINUED_HEAD) {
      writeEarlierModel(directory);
    }
    JobSpec job = JobFiles.fromYaml("{name: job, " + keys + "}", directory, name());
    return masked ? job.withMasks() : job;
  }

  private static void writeEarlierModel(Path directory) throws IOException {
    JobSpec earlier = SOLVED_HEAD.job(directory, false);
    float[] weights = new float[earlier.modelConfig().layout().parameterCount()];
    for (int i = 0; i < weights.length; i++) {
      weights[i] = (i % 5 - 2) / 16f;
    }
    String unusedDigest =
        NewModelDirectory.write(
            directory.resolve("earlier"),
            "earlier",
            1,
            earlier.modelConfig(),
            weights,
            Map.of(),
            earlier.data().classes());
  }

  /** Every kind without secure aggregation, and with it where a job may have both. */
  static Stream<Arguments> all() {
    return Stream.of(values())
        .flatMap(kind ->
            Stream.of(false, true)
                .filter(
                    masked -> !masked || !Set.of(SITE_STATE, LATE_WORK, STATISTICS).contains(kind))
                .map(masked -> Arguments.of(kind, masked)));
  }
}
