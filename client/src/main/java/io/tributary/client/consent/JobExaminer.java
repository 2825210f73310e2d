package io.tributary.client.consent;

import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.Digest;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Finds out whether a job could run at this site, whatever its steward says. */
@NullMarked
public interface JobExaminer {
  enum Kind {
    FITS,
    /** The data is still being read. */
    READING,
    /** The job fits, but cannot be laid before the steward now. */
    POSTPONED,
    /** The job names other sites. */
    NOT_ASKED,
    /** The reason tells nothing of what the records hold. */
    UNFIT,
    /** The reason may tell of what the records hold. */
    UNFIT_RECORDS,
    OVER_BUDGET,
    /** A task has reached a bound of its run, which no examination would find. */
    USED_UP
  }

  record Finding(Kind kind, String reason) {
    public static final Finding FITS = new Finding(Kind.FITS, "");

    public boolean declines() {
      return kind != Kind.FITS && kind != Kind.READING && kind != Kind.POSTPONED;
    }
  }

  /** Why the site's file rules the job out, if it does. Reads no data. */
  Optional<String> objection(JobSpec job);

  /** The labels of this site that the job lacks, with their records. */
  default Map<String, Integer> unknownLabels(JobSpec job) {
    return Map.of();
  }

  /** Also asks a person, if the run is a near repeat. */
  Finding examine(String run, Digest digest, JobSpec job);

  /** How many rounds of a run this site's copy of the log has. */
  int publishedRounds(String run);
}
