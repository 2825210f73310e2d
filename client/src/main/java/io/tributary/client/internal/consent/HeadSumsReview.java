package io.tributary.client.internal.consent;

import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Release;
import java.util.List;
import java.util.Locale;

/** Tells a steward what leaves the site in the exchanges that solve a head. */
public final class HeadSumsReview {
  private HeadSumsReview() {}

  public static List<String> sentences(JobSpec job, Release sums) {
    boolean noisy = sums.payload().hasNoise();
    return List.of(
        String.format(
            Locale.ROOT,
            noisy
                ? "To solve the model's last layer, noisy sums leave in each of %,d exchanges, with up to %,d bytes each. They are the counts of the classes, the mean and spread of the model's vectors of the records, gradients and errors."
                : "To solve the model's last layer, exact sums leave in each of up to %,d exchanges, with up to %,d bytes each. They are the number of records of each class, sums of the model's vectors of the records (their mean, spread, gradient and curvature), and those losses that this site's policy lets leave.",
            sums.maxCount(),
            sums.maxBytes()),
        job.masksUpdates()
            ? "With secure aggregation, a coordinator that follows the protocol sees only the totals of at least %s sites."
                .formatted(job.round().quorum())
            : "The coordinator sees this site's own sums: there is no secure aggregation.",
        noisy
            ? "This site clips each record's part of them, whatever the coordinator sends, and the job's epsilon covers them."
            : job.data().features() != null
                ? "The sums have no noise. A row's vector is its columns. Each sum of a class, a value or a stretch of a number is of no row, or of at least policy.least-cell rows. Combinations of columns are not checked, and a site with fewer rows than the model has weights can reveal its rows."
                : "The sums have no noise. They show the vector of a record that is alone in its class, and can reveal others. A vector can betray its text or image.");
  }
}
