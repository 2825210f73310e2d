package io.tributary.simulation.virtual;

import io.tributary.common.job.JobSpec;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Path;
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

  private static String pretrained(String tuning) {
    return """
        rounds: 2, round: {cohort: 4, quorum: 3}, model: {from: tiny, tuning: {kind: %s}},
        data: {classes: [x, y, z]}, local: {head: solved, learning-rate: 0.1, batch-size: 8, steps: 1}
        """
        .formatted(tuning);
  }

  JobSpec job(Path directory, boolean masked) throws IOException {
    UnequalReviews.writeEncoder(directory);
    JobSpec job = JobFiles.fromYaml("{name: job, " + keys + "}", directory, name());
    return masked ? job.withMasks() : job;
  }

  /** Every kind without secure aggregation, and with it where a job may have both. */
  static Stream<Arguments> all() {
    return Stream.of(values())
        .flatMap(
            kind ->
                Stream.of(false, true)
                    .filter(
                        masked ->
                            !masked || !Set.of(SITE_STATE, LATE_WORK, STATISTICS).contains(kind))
                    .map(masked -> Arguments.of(kind, masked)));
  }
}
