package io.tributary.coordinator.internal.scheduling;

import io.tributary.common.job.JobSpec;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * What the connected sites have answered to a queued job.
 *
 * @param sizes the rough numbers of examples that sites have told
 * @param prose whether a site's texts are prose, if it has told
 */
@NullMarked
record Poll(
    SortedMap<String, Willingness> willingness,
    Map<String, Long> sizes,
    Map<String, Boolean> prose) {
  /** Asks those of the connected sites that pass a test. */
  interface Asker {
    CompletableFuture<Poll> ask(JobSpec job, Predicate<String> sites);
  }

  Poll() {
    this(new TreeMap<>(), new TreeMap<>(), new TreeMap<>());
  }

  long largestSite() {
    return sizes.values().stream().mapToLong(size -> size).max().orElse(0);
  }

  boolean hasOnlyProse() {
    return !prose.isEmpty() && !prose.containsValue(false);
  }
}
