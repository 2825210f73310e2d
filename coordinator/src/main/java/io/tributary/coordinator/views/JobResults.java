package io.tributary.coordinator.views;

import io.tributary.common.analysis.report.AnalysisReport;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.ShownState;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.Json;
import io.tributary.coordinator.results.JobResult;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.store.DeletedJobs;
import java.nio.file.Path;

/** Reads the result of a completed analysis from its model directory. */
public final class JobResults {
  private JobResults() {}

  public static JobResult of(JobView job) {
    if (JobViews.state(job) != ShownState.COMPLETED) {
      throw UserErrorException.refused(
          "job "
              + job.job()
              + " is "
              + JobViews.stateName(job)
              + ": only a completed analysis has a result");
    }
    AnalysisReport report = report(directory(job), job.modelDigest());
    return new JobResult(Json.fields(report.result()), report.text());
  }

  /** Refuses a directory that holds anything but the result of this digest. */
  public static AnalysisReport report(Path models, String digest) {
    if (!new ModelDirectory(models).describes(digest)) {
      throw UserErrorException.failed(
          models
              + " lacks the result "
              + digest
              + ": restore it from a backup, or from finished/ in a site's state directory");
    }
    return AnalysisReport.in(models)
        .orElseThrow(() ->
            UserErrorException.refused(
                "the job is no analysis: `tributary job show` has its scores"));
  }

  /** Whether the job had a model, and its files were deleted. */
  public static boolean isDeleted(JobView job) {
    return job.modelDigest() != null && job.modelDirectory() == null;
  }

  /** The directory of a job's model or result; fails with the reason if there is none. */
  public static Path directory(JobView job) {
    if (isDeleted(job)) {
      throw DeletedJobs.refusal(job.job());
    }
    if (job.modelDigest() == null) {
      throw UserErrorException.failed(
          "job %s is %s and has no model yet: see `tributary job show %1$s`"
              .formatted(job.job(), JobViews.stateName(job)));
    }
    return Path.of(job.modelDirectory());
  }
}
