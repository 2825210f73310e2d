package io.tributary.common.exchange;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.analysis.SumFormat;
import io.tributary.common.config.Kinds;
import io.tributary.common.head.HeadSolver;
import io.tributary.common.head.HeadSums;
import io.tributary.common.head.LastLayer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TuningRules;

/** The sizes and bounds of the exchanges of a job with {@code local.head: solved}. */
public final class Exchanges {
  /** The outcome in the record of the head that was solved before round 1. */
  public static final String SOLVED = "solved";

  /** Refuses a job that asks for a solved head in vain. */
  public static final String CANNOT_SOLVE =
      "local.head is solved, which needs a new head on model.from and plain FedAvg, without DP-SGD, bounds or server momentum: leave it out, or see docs/design/solved-head.md";

  /** A solve samples at most this many sites, unless the cohort is larger. */
  private static final int SAMPLED_SITES = 200;

  private Exchanges() {}

  /** Whether a job solves its head. */
  public static boolean areIn(JobSpec job) {
    return job.local().head() == LocalTraining.Head.SOLVED;
  }

  /** Whether each of a job's rounds is a solve, so that nothing is trained. */
  public static boolean areAllOf(JobSpec job) {
    return areIn(job) && job.model().tuning().kind() == TuningRules.Kind.HEAD_ONLY;
  }

  /** Returns the job with a head that is trained. */
  public static JobSpec without(JobSpec job) {
    return areIn(job) ? job.withLocal(Kinds.with(job.local(), "head", null)) : job;
  }

  public static LastLayer layer(JobSpec job) {
    return LastLayer.of(job.modelConfig()).orElseThrow();
  }

  /** Returns the most exchanges that a job can have. */
  public static int most(JobSpec job) {
    return !areIn(job) ? 0 : HeadSolver.MAX_EXCHANGES * (areAllOf(job) ? job.rounds() : 2);
  }

  /** Returns the highest sequence that a job can reach. */
  public static int lastSequence(JobSpec job) {
    return job.rounds() + most(job);
  }

  /** Returns the most sites in any sum of a job. */
  public static int mostSites(JobSpec job) {
    return Math.max(job.round().cohort(), areIn(job) ? SAMPLED_SITES : 0);
  }

  public static SumFormat format(JobSpec job) {
    return new SumFormat(mostSites(job));
  }

  /** Returns how many values a site uploads. */
  public static int values(JobSpec job, boolean census) {
    int words = HeadSums.wordCount(layer(job).shape(), census);
    // The spool tells sums from updates by their length, so a word of zeros keeps the two apart.
    boolean likeUpdate =
        (long) format(job).values(words) * MaskFormat.VALUE_BYTES == job.updateBytes();
    return format(job).values(likeUpdate ? words + 1 : words);
  }

  /** Returns the length of an upload without its masks' trailer; 0 if the job has no exchanges. */
  public static long bytes(JobSpec job, boolean census) {
    return areIn(job) ? (long) values(job, census) * MaskFormat.VALUE_BYTES : 0;
  }

  /** Returns the greater of the two. */
  public static long mostBytes(JobSpec job) {
    return Math.max(bytes(job, true), bytes(job, false));
  }
}
