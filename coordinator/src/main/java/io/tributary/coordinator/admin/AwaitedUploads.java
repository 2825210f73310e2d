package io.tributary.coordinator.admin;

import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.deletion.JobEraser;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The base models and initial weights that somebody uploads for a job that is not submitted yet. No
 * deletion takes them away.
 */
@NullMarked
final class AwaitedUploads {
  /** A submission follows its upload at once, unless its command was ended. */
  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final Map<String, Long> since = new ConcurrentHashMap<>();

  void add(String digest) {
    since.put(digest, System.nanoTime());
  }

  void submitted(JobSpec job) {
    JobEraser.startingPoints(job).forEach(since::remove);
  }

  Set<String> digests() {
    since.values().removeIf(time -> System.nanoTime() - time > PATIENCE_NANOS);
    return Set.copyOf(since.keySet());
  }
}
