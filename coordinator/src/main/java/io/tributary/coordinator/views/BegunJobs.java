package io.tributary.coordinator.views;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Finds the stored job that a file goes on with. */
@NullMarked
public final class BegunJobs {
  private BegunJobs() {}

  /** Returns the job of the same name with its stated keys. */
  public static Optional<Submission> like(StatedJob file, Supplier<JobReader> jobs) {
    try {
      return Optional.of(named(file.keys().path("name").asText(), jobs.get()));
    } catch (UserErrorException e) {
      return Optional.empty(); // a new home or a new job; its start reports anything else
    }
  }

  public static Submission named(String name, JobReader jobs) {
    return new Submission(
        jobs.spec(name),
        Set.of(),
        jobs.stated(name).map(json -> StatedJob.fromJson(json, "job " + name)));
  }
}
