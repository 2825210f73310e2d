package io.tributary.common.program;

import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.MaskedSum;
import io.tributary.common.masks.SummedValues;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Adds the sites' noisy sums of gradients in each round, and takes one step of AdamW. */
public record JointStepProgram(JobSpec job) implements RoundProgram {
  private static final double BETA_1 = 0.9;
  private static final double BETA_2 = 0.999;

  @Override
  public boolean has(Trait trait) {
    return trait == Trait.SHARED_NOISE && Exchanges.shareNoise(job);
  }

  @Override
  public boolean sends(Payload payload) {
    return job.rounds() > 0 && payload == Payload.NOISY_GRADIENTS;
  }

  @Override
  public List<Release> releases() {
    return job.rounds() == 0
        ? List.of()
        : List.of(new Release(Payload.NOISY_GRADIENTS, job.rounds(), job.sizes().updateBytes()));
  }

  /** The state has AdamW's means, and then its squares. */
  @Override
  public long stateValues() {
    return 2L * job.updateLayout().trainableCount();
  }

  /**
   * Each value is one integer in the units of its noise, so only its total opens. It has no bound,
   * since a value that a site had cut would show past the others' noise.
   */
  @Override
  public RoundStep step(int sequence, Stage stage) {
    int gap = job.masksUpdates() ? job.maskFormat().gapBits() : 0;
    return RoundStep.ofSums(
        sequence,
        stage,
        Payload.NOISY_GRADIENTS,
        new SummedValues(new MaskFormat(gap, 0, 1, 0x1p40), job.updateLayout().trainableCount()),
        new RoundStep.Cohort());
  }

  @Override
  public Position after(int sequence, Checkpoint checkpoint) {
    return new Position(
        step(sequence + 1, Stage.training(sequence + 1)), Optional.empty(), Optional.empty());
  }

  /**
   * This AdamW has no epsilon, so the gradient's scale cancels and nobody needs the size of the
   * sample. The sites' AdamW has one and computes in floats, so it would give other bits.
   */
  @Override
  public Written advance(RoundStep step, Checkpoint from, Uploads uploads, Path model, Path state)
      throws IOException {
    Layout layout = job.updateLayout();
    int count = layout.trainableCount();
    MaskedSum gradient = uploads.total().orElseThrow();
    float[] weights = read(from.model(), layout.parameterCount());
    float[] moments =
        step.round() == 1 ? new float[2 * count] : read(from.state().orElseThrow(), 2 * count);
    Retreat retreat = step.stage().retreat();
    double rate = retreat.slowed(job).local().learningRate(step.round(), job.rounds());
    double meanBias = 1 - StrictMath.pow(BETA_1, step.round() - retreat.round());
    double squareBias = 1 - StrictMath.pow(BETA_2, step.round() - retreat.round());
    int at = 0;
    for (TensorSpec tensor : layout.trainableTensors()) {
      double kept = tensor.shape().size() > 1 ? 1 - rate * job.local().weightDecay() : 1;
      for (int i = (int) tensor.offset(); i < tensor.end(); i++, at++) {
        double sum = (double) gradient.sum(at);
        double mean = BETA_1 * moments[at] + (1 - BETA_1) * sum;
        double square = BETA_2 * moments[count + at] + (1 - BETA_2) * sum * sum;
        double move = square == 0 ? 0 : mean / meanBias / Math.sqrt(square / squareBias);
        weights[i] = (float) (kept * weights[i] - rate * move);
        moments[at] = (float) mean;
        moments[count + at] = (float) square;
      }
    }
    return new Written(write(model, weights), write(state, moments));
  }

  private static float[] read(Path path, int count) throws IOException {
    float[] values = new float[count];
    try (FloatFile file = FloatFile.open(path)) {
      file.read(0, values, 0, count);
    }
    return values;
  }

  /** Returns the checksum. */
  private static long write(Path path, float[] values) throws IOException {
    try (FloatFile file = FloatFile.create(path)) {
      file.write(0, values, 0, values.length);
    }
    return FloatFile.checksum(0, values, 0, values.length);
  }
}
