package io.tributary.training.samediff;

import io.tributary.common.model.NormRules;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.GeluTable;
import io.tributary.training.engine.OpenBlas;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.IntConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.bytedeco.javacpp.FloatPointer;
import org.nd4j.autodiff.samediff.SDVariable;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.api.ops.DynamicCustomOp;
import org.nd4j.linalg.factory.Nd4j;

/**
 * Faster operations for floats on a CPU: GELU and norms, which libnd4j needs twenty passes over
 * memory for; permutations of heads and the softmax's derivative, which it does value by value; and
 * attention's products. Everywhere else the graph's own operations serve. No bit depends on the
 * number of threads.
 */
final class CpuKernels {
  /** Values that a thread holds in its cache at once. */
  private static final int PIECE = 2_048;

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

  /** What does a native operation's work faster, if anything. */
  static Optional<Runnable> inPlaceOf(
      DynamicCustomOp op, List<INDArray> inputs, List<INDArray> outputs) {
    if (!Stream.concat(inputs.stream(), outputs.stream()).allMatch(CpuKernels::isPlain)) {
      return Optional.empty();
    }
    long[] axes = op.iArgs();
    int last = outputs.get(0).rank() - 1;
    if (op.opName().equals("permute") && axes.length == last + 1 && axes[last] == last) {
      return Optional.of(permutation(inputs.get(0), axes, outputs.get(0)));
    }
    return op.opName().startsWith("matmul") ? Products.of(op, inputs, outputs) : Optional.empty();
  }

  /**
   * Attention's products of many small matrices, by OpenBLAS. For each matrix, libnd4j takes
   * several times as long to prepare that call as the call takes.
   */
  private static final class Products {
    /** For A·B or A·Bᵀ of equal stacks (B, H, …), and for the gradients of both factors. */
    static Optional<Runnable> of(DynamicCustomOp op, List<INDArray> in, List<INDArray> out) {
      INDArray a = in.get(0);
      INDArray b = in.get(1);
      long[] transposed = Arrays.copyOf(op.iArgs(), 3); // A, B, and the result
      if (a.rank() != 4
          || b.rank() != 4
          || a.size(0) != b.size(0)
          || a.size(1) != b.size(1)
          || transposed[0] != 0
          || transposed[2] != 0
          || (op.numTArguments() > 0 && !Arrays.equals(op.tArgs(), new double[] {1, 0}))) {
        return Optional.empty();
      }
      boolean turned = transposed[1] != 0;
      List<IntConsumer> products =
          in.size() == 2
              ? List.of(product(a, false, b, turned, out.get(0)))
              : List.of(
                  product(in.get(2), false, b, !turned, out.get(0)),
                  turned
                      ? product(in.get(2), true, a, false, out.get(1))
                      : product(a, true, in.get(2), false, out.get(1)));
      int matrices = (int) (a.size(0) * a.size(1));
      return Optional.of(() ->
          ComputeThreads.splitRows(
              matrices,
              (int) (a.length() / matrices),
              (from, to) -> {
                for (int matrix = from; matrix < to; matrix++) {
                  for (IntConsumer product : products) {
                    product.accept(matrix);
                  }
                }
              }));
    }

    private static IntConsumer product(
        INDArray a, boolean turnA, INDArray b, boolean turnB, INDArray c) {
      FloatPointer[] as = matrices(a);
      FloatPointer[] bs = matrices(b);
      FloatPointer[] cs = matrices(c);
      int rows = (int) c.size(2);
      int columns = (int) c.size(3);
      int inner = (int) a.size(turnA ? 2 : 3);
      return i ->
          OpenBlas.gemm(
              turnA,
              turnB,
              rows,
              columns,
              inner,
              1f,
              as[i],
              turnA ? rows : inner,
              bs[i],
              turnB ? inner : columns,
              0f,
              cs[i],
              columns);
    }

    private static FloatPointer[] matrices(INDArray stack) {
      long each = stack.size(2) * stack.size(3);
      return LongStream.range(0, stack.length() / each)
          .mapToObj(i -> new FloatPointer(stack.data().pointer()).position(i * each))
          .toArray(FloatPointer[]::new);
    }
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
        ComputeThreads.splitRows(
            sources.length,
            width,
            (from, to) -> {
              for (int row = from; row < to; row++) {
                out.put(row * width, in, sources[row], width);
              }
            });
  }

  /**
   * Four sums side by side: Java keeps the order of one, so each addition would wait for the last.
   */
  private static float dot(float[] a, float[] b) {
    float first = 0;
    float second = 0;
    float third = 0;
    float fourth = 0;
    int i = 0;
    for (; i < a.length - 3; i += 4) {
      first += a[i] * b[i];
      second += a[i + 1] * b[i + 1];
      third += a[i + 2] * b[i + 2];
      fourth += a[i + 3] * b[i + 3];
    }
    for (; i < a.length; i++) {
      first += a[i] * b[i];
    }
    return (first + second) + (third + fourth);
  }

  /**
   * LayerNorm or RMSNorm of each row, before gain and bias: y = r · c, where c is the row less its
   * mean, and r = 1 / √(mean(c²) + ε). With y's gradient g as second input it gives the gradient by
   * the row, r · (g − mean(g) − y · mean(g·y)). RMSNorm subtracts neither mean of a row.
   */
  static final class Norm extends HostOp {
    private final NormRules rules;

    Norm(NormRules rules, SDVariable... inputs) {
      super(inputs);
      this.rules = rules;
    }

    @Override
    public List<SDVariable> doDiff(List<SDVariable> gradients) {
      return List.of(new Norm(rules, arg(0), gradients.get(0)).outputVariable());
    }

    @Override
    void run(List<INDArray> inputs, List<INDArray> outputs) {
      FloatBuffer xs = buffer(inputs.get(0));
      FloatBuffer gs = inputs.size() > 1 ? buffer(inputs.get(1)) : null;
      FloatBuffer out = buffer(outputs.get(0));
      int width = (int) outputs.get(0).size(-1);
      float[] average = new float[width];
      Arrays.fill(average, 1f / width);
      boolean centered = rules.kind() == NormRules.Kind.LAYER_NORM;
      ComputeThreads.splitRows(
          out.capacity() / width,
          width,
          (from, to) -> {
            float[] x = new float[width];
            float[] g = new float[width];
            for (int row = from; row < to; row++) {
              xs.get(row * width, x);
              shiftAndScale(x, centered ? dot(x, average) : 0, 1);
              float r = (float) (1 / Math.sqrt(dot(x, x) / width + rules.epsilon()));
              shiftAndScale(x, 0, r);
              if (gs != null) {
                gs.get(row * width, g);
                slope(x, g, centered ? dot(g, average) : 0, dot(g, x) / width, r);
              }
              out.put(row * width, x);
            }
          });
    }

    private static void shiftAndScale(float[] x, float mean, float scale) {
      for (int i = 0; i < x.length; i++) {
        x[i] = (x[i] - mean) * scale;
      }
    }

    private static void slope(float[] y, float[] g, float mean, float along, float r) {
      for (int i = 0; i < y.length; i++) {
        y[i] = r * (g[i] - mean - y[i] * along);
      }
    }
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
      ComputeThreads.splitRows(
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
      float mean = dot(y, g);
      for (int i = 0; i < y.length; i++) {
        g[i] = y[i] * (g[i] - mean);
      }
    }
  }

  /** GELU in a graph. */
  static final class Gelu {
    static final Gelu BY_ERF = new Gelu(GeluTable.BY_ERF);
    static final Gelu BY_TANH = new Gelu(GeluTable.BY_TANH);

    private final GeluTable table;

    private Gelu(GeluTable table) {
      this.table = table;
    }

    SDVariable of(SDVariable x) {
      return new Gated(false, x, x).outputVariable();
    }

    /** A factor times a table's value at x. */
    private final class Gated extends HostOp {
      private final boolean bySlope;

      Gated(boolean bySlope, SDVariable x, SDVariable factor) {
        super(x, factor);
        this.bySlope = bySlope;
      }

      @Override
      public List<SDVariable> doDiff(List<SDVariable> gradients) {
        return List.of(
            new Gated(true, arg(0), gradients.get(0)).outputVariable()); // by both inputs at once
      }

      @Override
      void run(List<INDArray> inputs, List<INDArray> outputs) {
        FloatBuffer xs = buffer(inputs.get(0));
        FloatBuffer factors = buffer(inputs.get(1));
        FloatBuffer out = buffer(outputs.get(0));
        ComputeThreads.splitRows(
            out.capacity(),
            1,
            (from, to) -> {
              float[] x = new float[Math.min(PIECE, to - from)];
              float[] factor = new float[x.length];
              float[] below = new float[x.length];
              float[] above = new float[x.length];
              for (int at = from; at < to; at += PIECE) {
                int n = Math.min(PIECE, to - at);
                xs.get(at, x, 0, n);
                factors.get(at, factor, 0, n);
                table.multiply(bySlope, x, below, above, factor, n);
                out.put(at, factor, 0, n);
              }
            });
      }
    }
  }
}
