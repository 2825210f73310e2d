package io.tributary.training.jobs;

import io.tributary.common.base.UnresolvedJob;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Lets a job that was begun under earlier defaults go on from the same file. */
@NullMarked
public final class StoredJobs {
  private StoredJobs() {}

  /**
   * The file's job with the defaults that the stored one was resolved with. If the file has
   * changed, the result differs from the stored job, which the caller refuses as usual.
   *
   * @param today the same file as {@link JobFiles} reads it
   * @param stored finds the job of a name, or throws a {@link UserErrorException}
   */
  public static JobSpec continued(Path file, JobSpec today, Function<String, JobSpec> stored) {
    if (today.model().base() == null) {
      return today;
    }
    JobSpec begun;
    try {
      begun = stored.apply(today.name());
    } catch (UserErrorException e) {
      return today; // a new job; its start reports anything else
    }
    if (haveSameDefaults(today, begun)) {
      return today;
    }
    return UnresolvedJob.of(ConfigReader.bytesOf(file), file.toString())
        .map(
            job ->
                JobFiles.fromYaml(
                    job.withEarlierDefaults(today.model().head()),
                    file.toAbsolutePath().resolveSibling(""),
                    file.toString(),
                    today.round()::cohort))
        .filter(earlier -> haveSameDefaults(earlier, begun))
        .orElse(today);
  }

  private static boolean haveSameDefaults(JobSpec one, JobSpec other) {
    return one.local().equals(other.local())
        && one.model().head().equals(other.model().head())
        && one.model().tuning().equals(other.model().tuning());
  }
}
