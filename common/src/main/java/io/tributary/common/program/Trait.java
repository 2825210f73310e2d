package io.tributary.common.program;

import io.tributary.common.job.JobSpec;
import org.jspecify.annotations.NullMarked;

/**
 * What a {@link RoundProgram} declares about itself. A runner or a view asks for the trait that it
 * depends on, so it needs no change for a new program.
 */
@NullMarked
public enum Trait {
  /** The job's rounds, if it has any, are steps of an optimizer at the sites. */
  LOCAL_STEPS,
  /** The ledger and the log have more steps than the job has rounds, so their numbers differ. */
  EXTRA_STEPS,
  /** A step may return to an earlier model, which discards the uploads in between. */
  DISCARDS_STEPS,
  /** Sites turn all their records into vectors, and upload sums over these. */
  ENCODES_RECORDS,
  /** That pass is all that sites read, however many rounds the job has. */
  SINGLE_PASS,
  /** The head comes from a count of all sites' classes, so one site can add or lack a class. */
  COUNTS_CLASSES,
  /** Classes without new records keep what the initial model knew of them. */
  KEEPS_CLASSES,
  /** The head is that of the pooled records, however they are spread over the sites. */
  POOLED_HEAD,
  /** The program runs its own solver, so a falling loss is no sign of too few rounds. */
  CONVERGES,
  /** A model is fitted to exact sums of a table's rows, which a site guards as an analysis. */
  EXACT_TABLE_MODEL,
  /** Counts and scores leave only in masked sums, and the least cell applies to their totals. */
  POOLED_CELLS,
  /** The job asks each site to add only a part of the noise. */
  SHARED_NOISE;

  public boolean holdsFor(JobSpec job) {
    return RoundProgram.of(job).has(this);
  }
}
