package io.tributary.training;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.head.StoredFields;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.kernels.Simd;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

/**
 * The optimizer of one task: clips a gradient and moves the parameters, in one pass over memory.
 *
 * <p>With a proximal term the loss is that of FedProx (Li et al., "Federated optimization in
 * heterogeneous networks", MLSys 2020, equation 2): {@code F(w) + μ/2 · ‖w − w_start‖²}, so that
 * {@code μ·(w − w_start)} joins the gradient before it is clipped.
 *
 * <p>AdamW keeps two running means per trainable parameter, bias-corrected, and decays matrices and
 * embeddings by {@code learningRate · weightDecay}. One-dimensional tensors (biases, norms) do not
 * decay; frozen tensors do not move.
 */
public final class ParameterUpdate {
  /**
   * AdamW's constants, the same in every job.
   *
   * @param beta1 decay of the mean, in [0, 1)
   * @param beta2 decay of the squares, in [0, 1)
   * @param epsilon floor of the root, positive
   */
  record Moments(double beta1, double beta2, double epsilon) {
    /** Those of Kingma and Ba, "Adam", 2015. */
    static final Moments USUAL = new Moments(0.9, 0.999, 1e-8);
  }

  /** Values that AdamW takes through both its loops while they are in the cache. */
  private static final int BLOCK = 1_024;

  private static final float[] ZEROS = new float[BLOCK];

  /**
   * Of each tensor, the blocks that have had a gradient. Most rows of an embedding never have, so a
   * block's moments are set to zero only when it first moves.
   */
  private final Map<String, boolean[]> moving = new HashMap<>();

  private final List<TensorSpec> trained;
  private final LocalTraining local;
  private final double learningRate;
  private final Moments moments;
  private final float[] means;
  private final float[] squares;
  private final float[] start;
  private float[] correction; // null without one
  private int steps;
  private boolean vectorNorm;
  private boolean restored; // so any block may have had a gradient

  private float correctedRate;
  private float squareCorrection;

  /**
   * Starts a task.
   *
   * @param learningRate of the task's round
   * @param start the parameters that the task begins with; never written, read only if there is a
   *     proximal term
   */
  public ParameterUpdate(Layout layout, LocalTraining local, double learningRate, float[] start) {
    this(layout, local, learningRate, start, Moments.USUAL);
  }

  ParameterUpdate(
      Layout layout, LocalTraining local, double learningRate, float[] start, Moments moments) {
    this(layout, local, learningRate, start, moments, (purpose, length) -> new float[length]);
  }

  /** The same with a source of arrays, by their purpose and length. They may hold any values. */
  ParameterUpdate(
      Layout layout,
      LocalTraining local,
      double learningRate,
      float[] start,
      Moments moments,
      BiFunction<String, Integer, float[]> arrays) {
    this.trained = layout.trainableTensors();
    this.local = local;
    this.learningRate = learningRate;
    this.moments = moments;
    this.start = start;
    boolean adaptive = local.optimizer() == LocalTraining.Optimizer.ADAMW;
    // For trainable values only, packed: of a model with adapters that is a small part.
    this.means = arrays.apply("means", adaptive ? layout.trainableCount() : 0);
    this.squares = arrays.apply("squares", adaptive ? layout.trainableCount() : 0);
  }

  /** From now on this is added to every gradient: trainable values in layout order, or null. */
  public ParameterUpdate correctedBy(float[] values) {
    correction = values;
    return this;
  }

  /**
   * Takes a faster norm, whose bits depend on the processor, as those of a base model's matmuls do.
   */
  void useVectorNorm() {
    vectorNorm = true;
  }

  /**
   * One step.
   *
   * @param parameters changed in place
   * @param gradient of the loss without the proximal term, which is added to it in place
   */
  public void apply(float[] parameters, float[] gradient) {
    steps++;
    if (local.optimizer() == LocalTraining.Optimizer.ADAMW) {
      correctedRate = (float) (learningRate / (1 - StrictMath.pow(moments.beta1(), steps)));
      squareCorrection = (float) (1 / (1 - StrictMath.pow(moments.beta2(), steps)));
    }
    if (local.proximalMu() > 0) {
      addProximalTerm(parameters, gradient);
    }
    if (correction != null) {
      addCorrection(gradient);
    }
    double bound = local.gradientClippingNorm();
    double norm = Double.isInfinite(bound) ? 0 : norm(gradient);
    float scale = norm > bound ? (float) (bound / norm) : 1f;
    int packed = 0;
    for (TensorSpec tensor : trained) {
      boolean decays = tensor.shape().size() > 1;
      float kept = decays ? (float) (1 - learningRate * local.weightDecay()) : 1f;
      int from = (int) tensor.offset();
      int to = (int) tensor.end();
      switch (local.optimizer()) {
        case ADAMW -> adamW(parameters, gradient, tensor, packed, scale, kept);
        case SGD ->
            ComputeThreads.splitValues(
                from, to, (a, b) -> sgd(parameters, gradient, a, b, scale, kept));
      }
      packed += to - from;
    }
  }

  /** Saves or restores all that it has learned. */
  public void store(StoredFields fields) throws IOException {
    if (!restored && means.length > 0) {
      clearRestingBlocks();
    }
    int before = steps;
    steps = fields.count(steps);
    restored |= steps != before;
    fields.floats(means);
    fields.floats(squares);
  }

  private void clearRestingBlocks() {
    int packed = 0;
    for (TensorSpec tensor : trained) {
      boolean[] moves = movingBlocks(tensor);
      for (int block = 0; block < moves.length; block++) {
        if (!moves[block]) {
          clearMoments(packed + block * BLOCK, Math.min(BLOCK, tensor.size() - block * BLOCK));
        }
      }
      packed += tensor.size();
    }
  }

  private void clearMoments(int first, int count) {
    System.arraycopy(ZEROS, 0, means, first, count);
    System.arraycopy(ZEROS, 0, squares, first, count);
  }

  private boolean[] movingBlocks(TensorSpec tensor) {
    return moving.computeIfAbsent(
        tensor.name(), name -> new boolean[(tensor.size() - 1) / BLOCK + 1]);
  }

  private void addProximalTerm(float[] parameters, float[] gradient) {
    float mu = local.proximalMu().floatValue();
    for (TensorSpec tensor : trained) {
      int to = (int) tensor.end();
      for (int i = (int) tensor.offset(); i < to; i++) {
        gradient[i] += mu * (parameters[i] - start[i]);
      }
    }
  }

  private void addCorrection(float[] gradient) {
    int packed = 0;
    for (TensorSpec tensor : trained) {
      for (int i = (int) tensor.offset(), to = (int) tensor.end(); i < to; i++) {
        gradient[i] += correction[packed++];
      }
    }
  }

  /**
   * L2 norm over trainable tensors, summed in one order. A thread takes the tensors whose middle
   * lies in its stretch.
   */
  double norm(float[] gradient) {
    double[] each = new double[trained.size()];
    ComputeThreads.splitValues(
        0,
        gradient.length,
        (from, to) -> {
          for (int i = 0; i < each.length; i++) {
            TensorSpec tensor = trained.get(i);
            long middle = (tensor.offset() + tensor.end()) / 2;
            if (from <= middle && middle < to) {
              each[i] =
                  !vectorNorm
                      ? NoisySum.squares(gradient, (int) tensor.offset(), (int) tensor.end())
                      : squaresInBlocks(gradient, (int) tensor.offset(), (int) tensor.end());
            }
          }
        });
    double sum = 0;
    for (double ofTensor : each) {
      sum += ofTensor;
    }
    return Math.sqrt(sum);
  }

  /** Adds within a block in float32. Most blocks of an embedding are zeros. */
  private static double squaresInBlocks(float[] gradient, int from, int to) {
    float[] block = new float[BLOCK];
    double sum = 0;
    for (int first = from; first < to; first += BLOCK) {
      int n = Math.min(BLOCK, to - first);
      if (!Arrays.equals(gradient, first, first + n, ZEROS, 0, n)) {
        System.arraycopy(gradient, first, block, 0, n);
        float own = Simd.KERNELS.dot(block, block, n);
        sum += Float.isFinite(own) ? own : NoisySum.squares(block, 0, n);
      }
    }
    return sum;
  }

  private void adamW(
      float[] parameters,
      float[] gradient,
      TensorSpec tensor,
      int packed,
      float scale,
      float kept) {
    boolean[] moves = movingBlocks(tensor);
    int size = tensor.size();
    ComputeThreads.splitRows(
        moves.length,
        BLOCK,
        (first, end) -> {
          for (int block = first; block < end; block++) {
            int from = (int) tensor.offset() + block * BLOCK;
            int to = from + Math.min(BLOCK, size - block * BLOCK);
            if (!restored
                && !moves[block]
                && !Arrays.equals(gradient, from, to, ZEROS, 0, to - from)) {
              clearMoments(packed + block * BLOCK, to - from);
              moves[block] = true;
            }
            if (restored || moves[block]) {
              adamW(parameters, gradient, from, to, packed + block * BLOCK, scale, kept);
            } else if (kept != 1) {
              decay(parameters, from, to, kept);
            }
          }
        });
  }

  private void adamW(
      float[] parameters, float[] gradient, int from, int to, int packed, float scale, float kept) {
    float beta1 = (float) moments.beta1();
    float beta2 = (float) moments.beta2();
    float rest1 = (float) (1 - moments.beta1());
    float rest2 = (float) (1 - moments.beta2());
    float epsilon = (float) moments.epsilon();
    float[] m = means;
    float[] v = squares;
    if (packed == from) { // the same arithmetic: only with one index does the JIT use vectors
      for (int i = from; i < to; i++) {
        float g = gradient[i] * scale;
        m[i] = beta1 * m[i] + rest1 * g;
        v[i] = beta2 * v[i] + rest2 * g * g;
      }
      for (int i = from; i < to; i++) {
        float root = (float) Math.sqrt(v[i] * squareCorrection);
        parameters[i] = parameters[i] * kept - correctedRate * m[i] / (root + epsilon);
      }
      return;
    }
    for (int i = from, j = packed; i < to; i++, j++) {
      float g = gradient[i] * scale;
      m[j] = beta1 * m[j] + rest1 * g;
      v[j] = beta2 * v[j] + rest2 * g * g;
      float root = (float) Math.sqrt(v[j] * squareCorrection);
      parameters[i] = parameters[i] * kept - correctedRate * m[j] / (root + epsilon);
    }
  }

  private static void decay(float[] parameters, int from, int to, float kept) {
    for (int i = from; i < to; i++) {
      parameters[i] *= kept;
    }
  }

  private void sgd(
      float[] parameters, float[] gradient, int from, int to, float scale, float kept) {
    float rate = (float) learningRate * scale;
    for (int i = from; i < to; i++) {
      parameters[i] = parameters[i] * kept - rate * gradient[i];
    }
  }
}
