package io.tributary.training.frozen;

import io.tributary.common.model.TransformerConfig;
import io.tributary.common.spill.BlockStore;
import io.tributary.training.engine.BatchImage;
import io.tributary.training.engine.HeadEncoder;
import io.tributary.training.engine.LogitLoss;
import io.tributary.training.engine.TokenBatch;
import java.util.Arrays;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** The vectors of images, for a model with a base. */
final class ImageFeatures implements FrozenFeatures {
  private final TransformerConfig config;
  private final HeadEncoder encoder;
  private final VectorCache cache;
  private final float[] unchanged;
  private final int classes;
  private final int values;

  ImageFeatures(TransformerConfig config, HeadEncoder encoder, int width) {
    this.config = config;
    this.encoder = encoder;
    this.unchanged = new float[config.layout().parameterCount()];
    this.classes = config.head().classes();
    this.values = width + classes;
    this.cache = VectorCache.of(config.base(), classes, encoder.arithmetic());
  }

  @Override
  public float[] of(TokenBatch batch, int sequence) {
    BatchImage image = batch.image(sequence);
    Supplier<float[]> encode =
        () -> {
          TokenBatch one = TokenBatch.of(config, 1);
          one.setImage(0, image);
          float[] vector = new float[values];
          encoder.encode(unchanged, one, vector);
          return vector;
        };
    Long identity = image.identity();
    return identity == null ? encode.get() : cache.get(new BlockStore.Key(0, identity), encode);
  }

  @Override
  public double loss(float[] logits, TokenBatch batch, float[] gradLogits) {
    return config.head().realTargets()
        ? logitLoss(logits, batch, gradLogits)
        : crossEntropy(logits, batch, gradLogits);
  }

  private double crossEntropy(float[] logits, TokenBatch batch, float[] gradLogits) {
    double count = Math.max(1, batch.targetCount());
    double loss = 0;
    for (int slot = 0; slot < batch.slots(); slot++) {
      int target = batch.target(slot);
      if (target == TokenBatch.NO_TARGET) {
        continue;
      }
      double[] own =
          IntStream.range(slot * classes, (slot + 1) * classes)
              .mapToDouble(i -> logits[i])
              .toArray();
      double max = Arrays.stream(own).max().orElseThrow();
      double logSum =
          max + StrictMath.log(Arrays.stream(own).map(logit -> StrictMath.exp(logit - max)).sum());
      double weight = batch.classWeights().ofLoss(target);
      loss += weight * (logSum - own[target]) / count;
      for (int c = 0; c < classes; c++) {
        gradLogits[slot * classes + c] =
            (float) (weight * (StrictMath.exp(own[c] - logSum) - (c == target ? 1 : 0)) / count);
      }
    }
    return loss;
  }

  private double logitLoss(float[] logits, TokenBatch batch, float[] gradLogits) {
    LogitLoss kind = LogitLoss.of(config.head());
    double count = (double) Math.max(1, batch.targetCount()) * classes;
    double loss = 0;
    for (int i = 0; i < logits.length; i++) {
      if (batch.target(i / classes) != TokenBatch.NO_TARGET) {
        float target = batch.value(i / classes, i % classes);
        loss += kind.value(logits[i], target) / count;
        gradLogits[i] = (float) (kind.slope(logits[i], target) / count);
      }
    }
    return loss;
  }

  @Override
  public void close() {
    cache.close();
    encoder.close();
  }
}
