package io.tributary.client.consent;

import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Release;
import io.tributary.common.program.RoundProgram;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Names what a job makes a site send, in a few words. A review and the site's audit use them. */
@NullMarked
public final class WhatLeaves {
  private WhatLeaves() {}

  public static Optional<String> uploads(JobSpec job) {
    String kinds =
        RoundProgram.of(job).releases().stream()
            .map(WhatLeaves::kind)
            .distinct()
            .collect(Collectors.joining(" and "));
    return kinds.isEmpty()
        ? Optional.empty()
        : Optional.of(kinds + noise(job) + (job.masksUpdates() ? " under secure aggregation" : ""));
  }

  private static String kind(Release release) {
    return switch (release.payload()) {
      case UPDATE, NOISY_UPDATE -> "model updates";
      case HEAD_SUMS, NOISY_HEAD_SUMS, ANALYSIS_SUMS, CLASS_COUNTS -> "counts and sums";
      case NOISY_GRADIENTS -> "sums of gradients";
    };
  }

  /** Empty if the site only answers that it takes part. */
  public static Optional<String> evaluations(JobSpec job) {
    return switch (RoundProgram.of(job).evaluation()) {
      case VALIDATION -> Optional.of("validation results" + noise(job));
      case STATISTICS -> Optional.of("exact counts and sums of its columns");
      case COMPARISON -> Optional.of("exact scores of the compared models");
      case ROLL_CALL -> Optional.empty();
    };
  }

  /** A model's job needs it for its weights and losses, and no noise or mask hides it. */
  public static boolean tellsNumberOfRecords(JobSpec job) {
    return RoundProgram.of(job).evaluation() == RoundProgram.Evaluation.VALIDATION;
  }

  private static String noise(JobSpec job) {
    return job.protectsRecords() ? " with noise" : " without noise";
  }
}
