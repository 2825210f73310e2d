package io.tributary.coordinator.job;

import io.tributary.common.job.JobSpec;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the name that release b11c14c gave the training loss. Round records up to 0.5.0 have it,
 * and so do updates that such a site has kept, or that a site of 0.5.0 sends for a job of b11c14c.
 */
@NullMarked
final class StoredMetrics {
  private static final String TRAINING_LOSS = "training-loss-nats-per-token";

  private StoredMetrics() {}

  static Map<String, Double> withTodaysNames(Map<String, Double> stored) {
    Map<String, Double> metrics = new TreeMap<>(stored);
    Double loss = metrics.remove(TRAINING_LOSS);
    if (loss != null) {
      metrics.putIfAbsent(JobSpec.TRAINING_METRICS.get(0), loss);
    }
    return metrics;
  }
}
