package io.tributary.common.older;

import io.tributary.common.config.Kinds;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.Feature;
import java.util.List;
import java.util.Optional;

/** The job of a table for sites and coordinators up to release f0be87fc. */
public final class OlderTables {
  /** Those releases drafted no larger category. It would have values that the job does not list. */
  private static final int MAX_VALUES = 52;

  private OlderTables() {}

  /** Whether they cannot do a job, because it solves a table's model or reads it in a newer way. */
  public static boolean lack(JobSpec job) {
    return job.data().features() != null
        && (Exchanges.areIn(job) || job.data().features().stream().anyMatch(OlderTables::isNew));
  }

  private static boolean isNew(Feature feature) {
    return feature.knots() != null || feature.unseen() != null;
  }

  /** Returns a trained job with the features that they can read; empty if there is none. */
  static Optional<JobSpec> of(JobSpec trained) {
    if (!lack(trained) || trained.model().initialWeights() != null) {
      return Optional.empty();
    }
    List<Feature> features =
        trained.data().features().stream().flatMap(feature -> plain(feature).stream()).toList();
    try {
      return Optional.of(
          Kinds.with(trained, "data", Kinds.with(trained.data(), "features", features)));
    } catch (IllegalArgumentException noneIsLeft) {
      return Optional.empty();
    }
  }

  private static Optional<Feature> plain(Feature feature) {
    if (!isNew(feature)) {
      return Optional.of(feature);
    }
    Feature.Builder plain = Feature.builder().name(feature.name()).gap(feature.gap());
    if (feature.categorical()) {
      return Optional.of(plain.values(feature.values()).build())
          .filter(any -> feature.values().size() <= MAX_VALUES);
    }
    double first = feature.knots().get(0);
    double last = feature.knots().get(feature.knots().size() - 1);
    return last - first < 1 / Feature.MAX_NUMBER
        ? Optional.empty()
        : Optional.of(plain.range(List.of(first, last)).build());
  }
}
