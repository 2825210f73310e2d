package io.tributary.training.samediff;

import io.tributary.training.engine.ComputeThreads;
import java.nio.FloatBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.DoubleUnaryOperator;
import org.bytedeco.javacpp.FloatPointer;
import org.nd4j.autodiff.samediff.SDVariable;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.api.ops.DynamicCustomOp;
import org.nd4j.linalg.factory.Nd4j;

/**
 * Three operations in one pass over memory each, for floats on a CPU: GELU, which libnd4j needs
 * twenty passes for, and permutations of heads and the softmax's derivative, which it does value by
 * value. Everywhere else the graph's own operations serve. No bit depends on the number of threads.
 */
final class CpuKernels {
  /** Values that a thread holds in its cache at once. */
  private static final int PIECE = 2_048;

  /** Values below which another thread costs more than it saves. */
  private static final int WORTH_SPLITTING = 1 << 16;

  private CpuKernels() {}

  /** Whether values of this type can be computed here. */
  static boolean serve(DataType type) {
    return type == DataType.FLOAT && Nd4j.getEnvironment().isCPU();
  }

  private static boolean isPlain(INDArray array) {
    long stride = 1;
    for (int axis = array.rank() - 1; axis >= 0; stride *= array.size(axis--)) {
      if (array.size(axis) > 1 && array.stride(axis) != stride) {
        return false;
      }
    }
    return serve(array.dataType())
        && array.data().originalOffset() == 0
        && array.length() < Integer.MAX_VALUE / Float.BYTES;
  }

  private static FloatBuffer buffer(INDArray array) {
    if (!isPlain(array)) {
      throw new IllegalStateException(
          "the values do not lie in one row: " + array.shapeInfoToString());
    }
    return new FloatPointer(array.data().pointer()).position(0).capacity(array.length()).asBuffer();
  }

  private static void split(int rows, int width, ComputeThreads.Stretch loop) {
    if (rows * width < WORTH_SPLITTING) {
      loop.run(0, rows);
    } else {
      ComputeThreads.split(0, rows, loop);
    }
  }

  /** What does a native operation's work faster, if anything. */
  static Optional<Runnable> inPlaceOf(DynamicCustomOp op, List<INDArray> inputs, INDArray output) {
    long[] axes = op.iArgs();
    int last = output.rank() - 1;
    boolean movesRows =
        op.opName().equals("permute")
            && axes.length == last + 1
            && axes[last] == last
            && isPlain(inputs.get(0))
            && isPlain(output);
    return movesRows ? Optional.of(permutation(inputs.get(0), axes, output)) : Optional.empty();
  }

  /** A permutation that leaves the last axis where it is: whole rows move. */
  private static Runnable permutation(INDArray input, long[] axes, INDArray output) {
    FloatBuffer in = buffer(input);
    FloatBuffer out = buffer(output);
    long[] shape = output.shape();
    long[] strides = input.stride();
    int width = (int) output.size(-1);
    int[] sources = new int[out.capacity() / width];
    for (int row = 0; row < sources.length; row++) {
      long rest = row;
      for (int axis = axes.length - 2; axis >= 0; rest /= shape[axis--]) {
        sources[row] += (int) (rest % shape[axis] * strides[(int) axes[axis]]);
      }
    }
    return () ->
        split(
            sources.length,
            width,
            (from, to) -> {
              for (int row = from; row < to; row++) {
                out.put(row * width, in, sources[row], width);
              }
            });
  }

  /**
   * The gradient by a softmax's inputs, y · (g − Σ g·y), from its outputs y and their gradient g.
   */
  static final class SoftmaxSlope extends HostOp {
    SoftmaxSlope(SDVariable y, SDVariable gradient) {
      super(y, gradient);
    }

    @Override
    void run(List<INDArray> inputs, List<INDArray> outputs) {
      FloatBuffer ys = buffer(inputs.get(0));
      FloatBuffer gs = buffer(inputs.get(1));
      FloatBuffer out = buffer(outputs.get(0));
      int width = (int) outputs.get(0).size(-1);
      split(
          out.capacity() / width,
          width,
          (from, to) -> {
            float[] y = new float[width];
            float[] g = new float[width];
            for (int row = from; row < to; row++) {
              ys.get(row * width, y);
              gs.get(row * width, g);
              slope(y, g);
              out.put(row * width, g);
            }
          });
    }

    private static void slope(float[] y, float[] g) {
      float mean = 0;
      for (int i = 0; i < y.length; i++) {
        mean += y[i] * g[i];
      }
      for (int i = 0; i < y.length; i++) {
        g[i] = y[i] * (g[i] - mean);
      }
    }
  }

  /**
   * GELU is x · Φ(x). Φ and GELU's slope stand in tables, between whose entries a line is drawn:
   * that is within 3e-7 of both. Beyond ±8 they are 0 and 1.
   */
  static final class Gelu {
    private static final int EDGE = 8;
    private static final int STEPS_A_UNIT = 1_024;
    private static final int MIDDLE = EDGE * STEPS_A_UNIT;
    private static final float INSIDE = EDGE - 1f / STEPS_A_UNIT;

    /** Φ is the normal distribution. */
    static final Gelu BY_ERF = new Gelu(x -> StrictMath.exp(-x * x / 2) / Math.sqrt(2 * Math.PI));

    /** Φ is (1 + tanh(s · (x + c·x³))) / 2. */
    static final Gelu BY_TANH =
        new Gelu(
            x -> {
              double cubic = FeedForwardLayers.GELU_CUBIC * x * x;
              double tanh = StrictMath.tanh(FeedForwardLayers.GELU_SCALE * x * (1 + cubic));
              return (1 - tanh * tanh) * FeedForwardLayers.GELU_SCALE * (1 + 3 * cubic) / 2;
            });

    private final float[] gate = new float[2 * MIDDLE + 2];
    private final float[] slope = new float[gate.length];

    /** Integrates Φ's derivative, by Simpson's rule. */
    private Gelu(DoubleUnaryOperator density) {
      double step = 1.0 / STEPS_A_UNIT;
      double sum = 0;
      for (int i = 2; i < gate.length; i++) {
        double x = (i - MIDDLE) * step;
        double here = density.applyAsDouble(x);
        sum +=
            step
                / 6
                * (density.applyAsDouble(x - step)
                    + 4 * density.applyAsDouble(x - step / 2)
                    + here);
        gate[i] = (float) sum;
        slope[i] = (float) (sum + x * here);
      }
    }

    SDVariable of(SDVariable x) {
      return new Gated(gate, x, x).outputVariable();
    }

    /** A factor times a table's value at x. */
    private final class Gated extends HostOp {
      private final float[] table;

      Gated(float[] table, SDVariable x, SDVariable factor) {
        super(x, factor);
        this.table = table;
      }

      @Override
      public List<SDVariable> doDiff(List<SDVariable> gradients) {
        return List.of(
            new Gated(slope, arg(0), gradients.get(0)).outputVariable()); // by both inputs at once
      }

      @Override
      void run(List<INDArray> inputs, List<INDArray> outputs) {
        FloatBuffer xs = buffer(inputs.get(0));
        FloatBuffer factors = buffer(inputs.get(1));
        FloatBuffer out = buffer(outputs.get(0));
        split(
            out.capacity(),
            1,
            (from, to) -> {
              float[] x = new float[Math.min(PIECE, to - from)];
              float[] factor = new float[x.length];
              float[] entries = new float[x.length];
              for (int at = from; at < to; at += PIECE) {
                int n = Math.min(PIECE, to - at);
                xs.get(at, x, 0, n);
                factors.get(at, factor, 0, n);
                multiply(table, x, entries, factor, n);
                out.put(at, factor, 0, n);
              }
            });
      }
    }

    /** Casts between float and int cost more than all the rest: adding 2^23 rounds without one. */
    private static void multiply(float[] table, float[] x, float[] entries, float[] factor, int n) {
      for (int i = 0; i < n; i++) {
        x[i] = Math.max(-INSIDE, Math.min(INSIDE, x[i]));
      }
      for (int i = 0; i < n; i++) {
        float steps = x[i] * STEPS_A_UNIT;
        float entry = (steps - 0.5f) + (0x1p23f + MIDDLE);
        entries[i] = entry;
        x[i] = steps - (entry - (0x1p23f + MIDDLE));
      }
      for (int i = 0; i < n; i++) {
        int below = Float.floatToRawIntBits(entries[i]) & (2 * MIDDLE - 1);
        factor[i] *= table[below] + x[i] * (table[below + 1] - table[below]);
      }
    }
  }
}
