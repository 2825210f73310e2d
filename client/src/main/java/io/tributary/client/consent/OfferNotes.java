package io.tributary.client.consent;

import io.tributary.common.audit.Audit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.Obstacle;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes into the audit what an offered job is. The lines of the wire have only its digest, and the
 * job itself is not kept for ever.
 */
@NullMarked
record OfferNotes(Audit audit) {
  void examined(AnnouncedRun run, JobSpec job) {
    note(
        "examined-job",
        "run",
        run.id,
        "job",
        run.digest.hex(),
        "submitted-by",
        run.submittedBy,
        "purpose",
        job.purpose(),
        "reference",
        job.reference(),
        "uploads",
        WhatLeaves.uploads(job).orElse(null),
        "evaluations",
        WhatLeaves.evaluations(job).orElse(null),
        "metrics",
        WhatLeaves.tellsNumberOfRecords(job) ? "records" : null);
  }

  /** A job that its plan refuses is never announced, so this is its only line with a name. */
  void checked(JobSpec job, Digest digest, CheckAnswer answer) {
    note(
        "checked-job",
        "name",
        job.name(),
        "job",
        digest.hex(),
        "purpose",
        job.purpose(),
        "reference",
        job.reference(),
        "masked",
        job.masksUpdates(),
        "reason",
        answer.getObstacle() == Obstacle.OBSTACLE_PASSING ? null : answer.getReason(),
        "metrics",
        answer.hasUsableRows() || answer.getRoughExamples() > 0 ? "records" : null);
  }

  private void note(String did, @Nullable Object... facts) {
    if (audit.admits("", Stream.of(facts).filter(Objects::nonNull).toList())) {
      audit.note("site", did, facts);
    }
  }
}
