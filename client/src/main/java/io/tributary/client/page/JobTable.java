package io.tributary.client.page;

import io.tributary.client.history.JobRecord;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The jobs on a site's page, one row each. */
@NullMarked
final class JobTable {
  private static final int MAX_ROWS = 200;

  private JobTable() {}

  static Sheet.Section of(List<JobRecord> jobs) {
    return new Sheet.Table(
        jobs.size() <= MAX_ROWS
            ? "Jobs"
            : "The newest %d of %d jobs; tributary client jobs lists all"
                .formatted(MAX_ROWS, jobs.size()),
        List.of(
            "job",
            "state",
            "review",
            "offered",
            "decided",
            "what left",
            "cost so far",
            "scores here"),
        jobs.stream().limit(MAX_ROWS).map(JobTable::row).toList());
  }

  private static List<Object> row(JobRecord job) {
    return Sheet.row(
        job.name(),
        job.waits()
            ? Cell.of(
                "waits for you" + (job.question() == null ? "" : ", because " + job.question()),
                Look.WARN)
            : job.progress(),
        job.reviewable() ? Cell.of(job.digest(), Look.REVIEW) : null,
        job.asked(),
        job.decided(),
        job.whatLeft(),
        Cell.of(job.cost(), job.sentResults() && job.epsilon() == null ? Look.WARN : Look.PLAIN),
        job.scores());
  }
}
