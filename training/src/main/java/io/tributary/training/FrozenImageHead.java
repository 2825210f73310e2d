package io.tributary.training;

import io.tributary.common.model.Architecture;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.engine.BatchImage;
import io.tributary.training.engine.ImageEncoder;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.LogitLoss;
import io.tributary.training.engine.TokenBatch;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * A classifier's last layer on a frozen model of images, which encodes each image once. The
 * parameters are a change of that layer, so an image's logits are those of the unchanged model plus
 * x · W + b.
 */
@NullMarked
public final class FrozenImageHead implements LanguageModelEngine {
  private final TransformerConfig config;
  private final ImageEncoder encoder;
  private final EncodedImages encoded;

  private final float[] unchanged;
  private final int width;
  private final int classes;
  private final int weight;
  private final int bias;

  /** transformers stores the matrix as (classes, width). */
  private final boolean transposed;

  private FrozenImageHead(TransformerConfig config, ImageEncoder encoder) {
    TensorSpec matrix = config.layout().tensor(ModelTensors.weight(output(config)));
    this.config = config;
    this.encoder = encoder;

    this.unchanged = new float[config.layout().parameterCount()];
    this.classes = config.head().classes();
    this.width = matrix.size() / classes;
    this.weight = (int) matrix.offset();
    this.bias = (int) config.layout().tensor(ModelTensors.bias(output(config))).offset();
    this.transposed = Architecture.of(config).isPresent();
    this.encoded =
        EncodedImages.of(List.of(config.base(), classes, encoder.arithmetic()), width + classes);
  }

  /**
   * This head over the engine, if nothing else of a model of images is trained; else the engine.
   */
  public static LanguageModelEngine over(LanguageModelEngine engine, TextModelConfig model) {
    return VisionRules.of(model).isPresent()
            && engine instanceof ImageEncoder encoder
            && model.layout().tensors().stream()
                .map(TensorSpec::name)
                .toList()
                .equals(
                    List.of(ModelTensors.weight(output(model)), ModelTensors.bias(output(model))))
        ? new FrozenImageHead((TransformerConfig) model, encoder)
        : engine;
  }

  private static String output(TextModelConfig model) {
    return Architecture.of(model).map(Architecture::output).orElse(ModelTensors.CLASSIFIER);
  }

  /** Each image is encoded alone, so that its bits do not depend on its first batch. */
  private float[] vector(BatchImage image) {
    Supplier<float[]> encode =
        () -> {
          TokenBatch one = TokenBatch.of(config, 1);
          one.setImage(0, image);
          return encoder.encode(unchanged, one);
        };
    return image.identity() == null ? encode.get() : encoded.get(image.identity(), encode);
  }

  /** Empty for a sequence without an image. */
  private float[][] vectors(TokenBatch batch) {
    return IntStream.range(0, batch.sequences())
        .mapToObj(slot -> batch.image(slot) == null ? new float[0] : vector(batch.image(slot)))
        .toArray(float[][]::new);
  }

  private int place(int input, int output) {
    return weight + (transposed ? output * width + input : input * classes + output);
  }

  @Override
  public float[] logits(float[] parameters, TokenBatch batch) {
    return logits(parameters, vectors(batch));
  }

  private float[] logits(float[] parameters, float[][] vectors) {
    float[] logits = new float[vectors.length * classes];
    for (int slot = 0; slot < vectors.length; slot++) {
      float[] x = vectors[slot];
      for (int c = 0; c < classes && x.length > 0; c++) {
        double sum = (double) x[width + c] + parameters[bias + c];
        for (int i = 0; i < width; i++) {
          sum += (double) x[i] * parameters[place(i, c)];
        }
        logits[slot * classes + c] = (float) sum;
      }
    }
    return logits;
  }

  @Override
  public double lossAndGradient(float[] parameters, TokenBatch batch, float[] gradient) {
    float[][] vectors = vectors(batch);
    float[] logits = logits(parameters, vectors);
    float[] gradLogits = new float[logits.length];
    double loss =
        config.head().realTargets()
            ? logitLoss(logits, batch, gradLogits)
            : crossEntropy(logits, batch, gradLogits);
    Arrays.fill(gradient, 0);
    for (int slot = 0; slot < vectors.length; slot++) {
      for (int c = 0; c < classes && vectors[slot].length > 0; c++) {
        float slope = gradLogits[slot * classes + c];
        gradient[bias + c] += slope;
        for (int i = 0; i < width; i++) {
          gradient[place(i, c)] += vectors[slot][i] * slope;
        }
      }
    }
    return loss;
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
    encoded.close();
    encoder.close();
  }
}
