package io.tributary.common.stated;

import io.tributary.common.job.JobSpec;
import java.lang.ref.WeakReference;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.NullMarked;

/**
 * The stated keys of the jobs that this process has read from files. The Java library passes a job
 * as a {@link JobSpec}, which cannot say that its file has left the cohort to the sites.
 */
@NullMarked
public final class ReadJobs {
  private record Entry(WeakReference<JobSpec> job, StatedJob stated) {}

  private static final Queue<Entry> READ = new ConcurrentLinkedQueue<>();

  private ReadJobs() {}

  /** Remembers a job's keys while it is in use. */
  public static void keep(JobSpec job, StatedJob stated) {
    READ.removeIf(entry -> entry.job().refersTo(null));
    READ.add(new Entry(new WeakReference<>(job), stated));
  }

  /** Looks for this very object, since an equal job may come from a file that states more. */
  public static Submission submissionOf(JobSpec job) {
    return READ.stream()
        .filter(entry -> entry.job().refersTo(job))
        .findAny()
        .map(entry -> Submission.of(entry.stated(), job))
        .orElseGet(() -> Submission.of(job));
  }
}
