package io.tributary.client.config;

import io.tributary.common.job.JobSpec;
import java.util.List;

/** The names by which {@code policy.metrics} lets a metric leave the site. */
public final class MetricNames {
  public static final String LOSS = "held-out-loss";
  public static final String SCORES = "scores";
  public static final List<String> ALL =
      List.of(JobSpec.TRAINING_METRICS.get(0), JobSpec.HELD_OUT_ACCURACY, LOSS, SCORES);

  private MetricNames() {}
}
