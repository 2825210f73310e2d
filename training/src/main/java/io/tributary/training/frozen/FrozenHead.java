package io.tributary.training.frozen;

import io.tributary.common.model.Architecture;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.engine.HeadEncoder;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.Examples;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * A model's last layer on {@link FrozenFeatures}, where nothing else is trained. The logits of a
 * record's vector x are x · W + b, plus those of the base model if there is one. They are computed
 * in plain Java, because (width, classes) is small.
 *
 * <p>Parameters and gradients are flat vectors of W and b alone.
 */
public final class FrozenHead implements LanguageModelEngine {
  private final Layout whole;
  private final FrozenFeatures features;
  private final int width;
  private final int classes;
  private final int bias;

  /** transformers stores W as (classes, width). */
  private final boolean transposed;

  /** The function is given the width of the last layer's input. */
  FrozenHead(TextModelConfig config, IntFunction<FrozenFeatures> features) {
    this.whole = config.layout();
    this.classes = config.head().classes();
    this.bias = whole.trainableCount() - classes;
    this.width = bias / classes;
    this.transposed = Architecture.of(config).isPresent();
    this.features = features.apply(width);
  }

  /**
   * Whether a model is trained by this class. Experts add a term to the loss that no vector shows.
   * Texts with a base model are encoded in batches, and would get other bits one by one.
   */
  public static boolean serves(TextModelConfig config) {
    String last = Architecture.of(config).map(Architecture::output).orElse(ModelTensors.CLASSIFIER);
    List<String> trained =
        config.layout().trainableTensors().stream().map(TensorSpec::name).toList();
    return config instanceof TransformerConfig transformer
        && transformer.feedForward().kind() != FeedForwardRules.Kind.EXPERTS
        && (config.base() == null || VisionRules.of(config).isPresent())
        && trained.equals(List.of(ModelTensors.weight(last), ModelTensors.bias(last)));
  }

  /** Opens the head of a model that it {@link #serves}. The supplier opens a base's engine. */
  public static FrozenHead open(TransformerConfig config, Supplier<LanguageModelEngine> engine) {
    return new FrozenHead(
        config,
        width ->
            config.base() == null
                ? new TextFeatures(config, encoder -> VectorCache.of(config, encoder))
                : new ImageFeatures(config, (HeadEncoder) engine.get(), width));
  }

  /** Returns the layout of the trained tensors alone. */
  public Layout layout() {
    Layout.Builder builder = Layout.builder();
    for (TensorSpec tensor : whole.trainableTensors()) {
      builder.add(tensor.name(), tensor.initializer(), tensor.shape().toArray(Integer[]::new));
    }
    return builder.build();
  }

  /**
   * Takes the frozen part of a whole model for the batches to come, and returns its trained part.
   */
  public float[] use(float[] parameters) {
    features.use(parameters);
    return whole.trainableValues(parameters);
  }

  /** May encode records ahead, on so many threads. Call it after {@link #use}. */
  public void prepare(Examples examples, int threads, Runnable checkNotCancelled) {
    features.prepare(examples, threads, checkNotCancelled);
  }

  /** A sequence that holds no record gets an empty vector, and so logits of zero. */
  private float[][] vectors(TokenBatch batch) {
    float[][] vectors = new float[batch.sequences()][0];
    for (int slot = 0; slot < vectors.length; slot++) {
      if (batch.target(slot) != TokenBatch.NO_TARGET || batch.present(slot * batch.length())) {
        vectors[slot] = features.of(batch, slot);
      }
    }
    return vectors;
  }

  private int place(int input, int output) {
    return transposed ? output * width + input : input * classes + output;
  }

  @Override
  public float[] logits(float[] head, TokenBatch batch) {
    return logits(head, vectors(batch));
  }

  private float[] logits(float[] head, float[][] vectors) {
    float[] logits = new float[vectors.length * classes];
    for (int slot = 0; slot < vectors.length; slot++) {
      float[] x = vectors[slot];
      for (int c = 0; c < classes && x.length > 0; c++) {
        double sum = x.length > width ? (double) x[width + c] + head[bias + c] : head[bias + c];
        for (int i = 0; i < width; i++) {
          sum += (double) x[i] * head[place(i, c)];
        }
        logits[slot * classes + c] = (float) sum;
      }
    }
    return logits;
  }

  @Override
  public double lossAndGradient(float[] head, TokenBatch batch, float[] gradient) {
    float[][] vectors = vectors(batch);
    float[] gradLogits = new float[vectors.length * classes];
    double loss = features.loss(logits(head, vectors), batch, gradLogits);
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

  /** Clips the gradient of one text without storing it, and adds it with this weight. */
  public void addClipped(float[] head, TokenBatch one, double weight, NoisySum sum) {
    float[][] x = vectors(one);
    float[] slope = new float[classes];
    double loss = features.loss(logits(head, x), one, slope);
    sum.addDense(
        0,
        bias,
        weight * sum.factor(NoisySum.denseSquares(x[0], slope), NoisySum.residualShare(loss)),
        x[0],
        slope);
  }

  @Override
  public void close() {
    features.close();
  }
}
