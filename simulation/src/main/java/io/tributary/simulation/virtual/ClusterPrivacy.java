package io.tributary.simulation.virtual;

import io.tributary.client.agent.SharedMemory;
import io.tributary.client.privacy.NoisePlan;
import io.tributary.client.task.PrivateWork;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskControl;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Stage;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.JobStage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Takes private work to a cluster's nodes. A cluster sends only a model, so the work follows the
 * weights, a byte in each float.
 */
@NullMarked
final class ClusterPrivacy {
  private ClusterPrivacy() {}

  static float[] pack(PrivateWork work, float[] weights) {
    Stage stage = work.stage();
    byte[] staged = stage == null ? new byte[0] : stage.toProto().toByteArray();
    byte[] bytes =
        ByteBuffer.allocate(Integer.BYTES + 2 * Double.BYTES + staged.length)
            .putInt(work.sequence())
            .putDouble(work.sigma())
            .putDouble(work.scoreSigma())
            .put(staged)
            .array();
    float[] packed = Arrays.copyOf(weights, weights.length + bytes.length);
    for (int i = 0; i < bytes.length; i++) {
      packed[weights.length + i] = bytes[i];
    }
    return packed;
  }

  /**
   * Does packed work for a site. The adapters' noise differs by site, so the node plans it as the
   * site's account does.
   */
  static double[] run(
      JobSpec job, SiteName site, LocalTrainer trainer, float[] packed, TaskControl control)
      throws IOException {
    int count = job.modelConfig().layout().parameterCount();
    ByteBuffer bytes = ByteBuffer.allocate(packed.length - count);
    for (int i = count; i < packed.length; i++) {
      bytes.put((byte) packed[i]);
    }
    int sequence = bytes.flip().getInt();
    double sigma = bytes.getDouble();
    double scoreSigma = bytes.getDouble();
    Stage stage = bytes.hasRemaining() ? Stage.of(JobStage.parseFrom(bytes)) : null;
    PrivateData data = trainer.records(job);
    PrivateTerms terms =
        new PrivateTerms(job, data, data.records().split(SharedMemory.splitSecret(site), job));
    if (stage != null && !stage.isExchange()) {
      sigma = NoisePlan.of(job, "", terms.rate(), null).sigma();
    }
    return new PrivateWork(sequence, stage, sigma, scoreSigma)
        .runHere(terms, Arrays.copyOf(packed, count), control);
  }
}
