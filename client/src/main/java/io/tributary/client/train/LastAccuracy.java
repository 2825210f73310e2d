package io.tributary.client.train;

import io.tributary.client.data.SiteData;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.Sha256;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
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
  private static final int BLOCK = 4_096;

  /** The reference is weak so that replaced data does not stay in memory. */
  private record Scored(
      JobSpec job, WeakReference<List<SiteData>> data, String weights, double accuracy) {}

  private volatile @Nullable Scored last;

  /** Keeps only a transformer's, because a small network is evaluated as fast as it is hashed. */
  void remember(JobSpec job, List<SiteData> data, float[] weights, double accuracy) {
    if (job.modelConfig() instanceof TextModelConfig
        && job.trainingMetrics().contains(JobSpec.HELD_OUT_ACCURACY)) {
      last = new Scored(job, new WeakReference<>(data), digest(weights), accuracy);
    }
  }

  /** Empty unless the job, the data and the weights are all the same. */
  OptionalDouble of(JobSpec job, List<SiteData> data, float[] weights) {
    Scored scored = last;
    return scored != null
            && scored.data().refersTo(data)
            && scored.job().equals(job)
            && scored.weights().equals(digest(weights))
        ? OptionalDouble.of(scored.accuracy())
        : OptionalDouble.empty();
  }

  private static String digest(float[] weights) {
    MessageDigest sha256 = Sha256.begin();
    ByteBuffer block = ByteBuffer.allocate(BLOCK * Float.BYTES);
    for (int first = 0; first < weights.length; first += BLOCK) {
      int count = Math.min(BLOCK, weights.length - first);
      block.clear().asFloatBuffer().put(weights, first, count);
      sha256.update(block.limit(count * Float.BYTES));
    }
    return Sha256.hex(sha256);
  }
}
