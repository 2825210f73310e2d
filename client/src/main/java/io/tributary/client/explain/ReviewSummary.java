package io.tributary.client.explain;

import io.tributary.client.config.MetricNames;
import io.tributary.client.consent.WhatLeaves;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.Sheet;
import io.tributary.common.program.JobNoise;
import io.tributary.common.program.RoundProgram;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The three sentences that open a review: what leaves, who can read it, and what it costs. */
@NullMarked
public final class ReviewSummary {
  private ReviewSummary() {}

  /** Takes what the job has cost so far, which is null before it has begun. */
  public static List<String> of(JobSpec job, UpdateExplanation leaving, @Nullable Double spent) {
    Optional<String> evaluations =
        WhatLeaves.evaluations(job)
            .filter(_ -> job.hasNoModel() || !leaving.withheld().contains(MetricNames.LOSS));
    return List.of(
        leaves(job, evaluations), readers(job, evaluations.isPresent()), cost(job, leaving, spent));
  }

  private static String leaves(JobSpec job, Optional<String> evaluations) {
    List<String> all = new ArrayList<>(WhatLeaves.uploads(job).stream().toList());
    evaluations.ifPresent(all::add);
    if (all.isEmpty()) {
      return "This site sends no result of its records.";
    } else if (WhatLeaves.tellsNumberOfRecords(job)) {
      all.add("and its number of records");
    }
    return "This site sends " + String.join(", ", all) + ", but not the records themselves.";
  }

  private static String readers(JobSpec job, boolean evaluates) {
    boolean uploads = !RoundProgram.of(job).releases().isEmpty();
    String others =
        uploads
            ? ", and the job's sites get the " + (job.method().isAnalysis() ? "result." : "model.")
            : ".";
    if (!uploads
        || !job.masksUpdates()
        || (job.method().isAnalysis() && job.analysis().showsSites())) {
      return "The coordinator can read this site's own numbers" + others;
    }
    return "A coordinator that follows the protocol can read only totals of at least %d sites%s%s"
        .formatted(
            job.round().quorum(),
            evaluates ? ", apart from this site's size and validation results" : "",
            others);
  }

  private static String cost(JobSpec job, UpdateExplanation leaving, @Nullable Double spent) {
    if (!job.protectsRecords()) {
      return "It takes nothing of the privacy budget, but without noise nothing bounds what it reveals of a record.";
    }
    return spent == null
        ? leaving.cost()
        : "It has cost epsilon %s so far, and promises %s at its own delta."
            .formatted(Sheet.number(spent), new JobNoise(job).epsilonText());
  }
}
