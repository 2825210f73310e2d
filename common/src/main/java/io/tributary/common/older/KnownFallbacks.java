package io.tributary.common.older;

import io.tributary.common.base.Submission;
import io.tributary.common.job.JobSpec;
import java.lang.ref.WeakReference;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * The fallbacks of the jobs that this process has read from files. A program that was written for
 * an earlier release submits only the job, which cannot say what its file has left open.
 */
@NullMarked
public final class KnownFallbacks {
  private record Entry(WeakReference<JobSpec> job, Function<JobSpec, Submission> resolve) {}

  private static final Queue<Entry> READ = new ConcurrentLinkedQueue<>();

  private KnownFallbacks() {}

  /** Remembers, while the job is in use, how to resolve its fallbacks. */
  public static void keep(JobSpec job, Function<JobSpec, Submission> resolve) {
    READ.removeIf(entry -> entry.job().refersTo(null));
    READ.add(new Entry(new WeakReference<>(job), resolve));
  }

  /** Returns those of this very object. An equal job may come from a file that states more. */
  public static Submission of(JobSpec job) {
    return READ.stream()
        .filter(entry -> entry.job().refersTo(job))
        .findAny()
        .map(entry -> entry.resolve().apply(job))
        .orElseGet(() -> EarlierDefaults.ofWhole(job));
  }
}
