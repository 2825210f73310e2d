package io.tributary.client.train.model;

import io.tributary.client.data.site.SiteData;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.FloatFile;
import io.tributary.common.wire.Digest;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.OptionalDouble;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The validation accuracy of the weights that a site evaluated last. The next round usually starts
 * from the same weights, and reports their accuracy with its update.
 */
@NullMarked
final class LastAccuracy {
  /** The reference is weak so that replaced data does not stay in memory. */
  private record Scored(
      JobSpec job, WeakReference<List<SiteData>> data, Digest weights, double accuracy) {}

  private volatile @Nullable Scored last;

  /** Keeps only a transformer's, because a small network is evaluated as fast as it is hashed. */
  void remember(JobSpec job, List<SiteData> data, float[] weights, double accuracy) {
    if (job.modelConfig() instanceof TextModelConfig
        && job.trainingMetrics().contains(JobSpec.HELD_OUT_ACCURACY)) {
      last =
          new Scored(
              job, new WeakReference<>(data), Digest.of(FloatFile.sha256(weights)), accuracy);
    }
  }

  /** Empty unless the job, the data and the weights are all the same. */
  OptionalDouble of(JobSpec job, List<SiteData> data, float[] weights) {
    Scored scored = last;
    return scored != null
            && scored.data().refersTo(data)
            && scored.job().equals(job)
            && scored.weights().equals(Digest.of(FloatFile.sha256(weights)))
        ? OptionalDouble.of(scored.accuracy())
        : OptionalDouble.empty();
  }
}
