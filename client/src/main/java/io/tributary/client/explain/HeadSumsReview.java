package io.tributary.client.explain;

import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Disclosure;
import io.tributary.common.program.Release;
import io.tributary.common.program.Trait;
import java.util.List;
import java.util.Locale;

/** Tells a steward what leaves the site in the exchanges that solve a head. */
final class HeadSumsReview {
  static final String NO_NOISE =
      "The sums have no noise, so targeted or repeated queries can reveal a single record.";

  private HeadSumsReview() {}

  public static List<String> sentences(JobSpec job, Release sums) {
    boolean noisy = sums.payload().hasNoise();
    return List.of(
        Disclosure.of(sums.payload()).text()
            + (Trait.POOLED_CELLS.holdsFor(job)
                ? " "
                    + Disclosure.POOLED_COUNTS.text()
                    + " "
                    + Disclosure.ROLL_CALL.text()
                    + " "
                    + Disclosure.MAIN_SCORE.text()
                : ""),
        String.format(
            Locale.ROOT,
            "These %s sums leave in each of %s%,d exchanges, with up to %,d bytes each.",
            noisy ? "noisy" : "exact",
            noisy ? "" : "up to ",
            sums.maxCount(),
            sums.maxBytes()),
        job.masksUpdates()
            ? "With secure aggregation, a coordinator that follows the protocol sees only the totals of at least %s sites."
                .formatted(job.round().quorum())
            : "The coordinator sees this site's own sums: there is no secure aggregation.",
        noisy
            ? "This site clips each record's part of them, whatever the coordinator sends, and the job's epsilon covers them."
            : Trait.POOLED_CELLS.holdsFor(job)
                ? NO_NOISE
                    + " This site's sums may be of single persons, so only the masks hide them. They hide nothing of which the other sites' part is known, such as a value that only this site has. The coordinator is trusted to say which classes and values %d persons have in all, and the others are merged. Cross tables are not checked. Two such jobs, one with and one without this site, show its exact sums. The second waits for the other sites' stewards, unless all require nothing. An outdated site in the same job can let this site's counts show."
                        .formatted(job.privacy().leastCell())
                : job.data().features() != null
                    ? NO_NOISE
                        + " A row's vector is its columns. Each sum of a class, a value or a stretch of a number is of nobody, or of at least policy.least-cell persons. Without data.person, each row counts as a person. The sums also hold the cross tables of the columns, whose cells are not checked and may be of one person. A site with fewer rows than the model has weights can reveal its rows."
                    : NO_NOISE
                        + " They show the vector of a record that is alone in its class, and can reveal others. A vector can betray its text or image.");
  }
}
