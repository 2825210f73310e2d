package io.tributary.coordinator.internal.scheduling;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * What the connected sites have answered to a queued job.
 *
 * @param sizes the rough numbers of examples that sites have told
 */
@NullMarked
record Poll(SortedMap<String, Willingness> willingness, Map<String, Long> sizes) {
  Poll() {
    this(new TreeMap<>(), new TreeMap<>());
  }

  long largestSite() {
    return sizes.values().stream().mapToLong(size -> size).max().orElse(0);
  }
}
