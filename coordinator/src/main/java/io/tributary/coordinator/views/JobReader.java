package io.tributary.coordinator.views;

import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobResult;
import io.tributary.coordinator.results.JobView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/** Where one may ask about a home's jobs, whether a coordinator runs in it or not. */
public interface JobReader {
  /** The running job, or else the newest one. */
  JobStatus status();

  /** All jobs, oldest first. */
  List<JobView> jobs();

  /** One job in full. */
  JobDetails job(String name);

  /** One job as it was submitted. */
  JobSpec spec(String name);

  /** The keys that a job has stated, as opaque JSON; empty if they were not stored. */
  default Optional<String> stated(String name) {
    return Optional.empty();
  }

  /**
   * The history and the privacy of a job's model, with the keys of docs/reference/model-history.md.
   * It is empty for a job without a model.
   */
  default Map<String, Object> history(String name) {
    return Map.of();
  }

  /** The labels that sites have sent because a job lacks them. */
  default List<String> sentLabels(String name) {
    return List.of();
  }

  /** The result of a completed analysis. */
  default JobResult result(String name) {
    return JobResults.of(job(name).job());
  }

  /**
   * Makes a directory with a job's model, including its base model, or with its result. Digests are
   * checked.
   *
   * @param out must not exist, or be empty
   * @param progress hears how many bytes have arrived, and of how many
   * @return the job as it stood
   */
  default JobView fetch(String name, Path out, BiConsumer<Long, Long> progress) throws IOException {
    return new JobFetch(() -> job(name), StoredModel::new, progress)
        .into(out, spec(name), () -> result(name), () -> history(name));
  }
}
