package io.tributary.training.samediff;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import org.nd4j.autodiff.samediff.SDVariable;
import org.nd4j.autodiff.samediff.SameDiff;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ops.DynamicCustomOp;
import org.nd4j.linalg.api.ops.impl.shape.Reshape;
import org.nd4j.linalg.api.ops.impl.transforms.floating.RSqrt;
import org.nd4j.linalg.api.ops.impl.transforms.strict.Erf;
import org.nd4j.linalg.api.ops.impl.transforms.strict.Sigmoid;

/**
 * Graph nodes that training differentiates: native ND4J ops whose stock derivative is slow, with a
 * derivative made of fast ones.
 *
 * <p>Measured on one core at (1024, 512): ND4J's column sums take as long as the matrix product
 * itself, its {@code tanh_bp} evaluates tanh again, and a broadcasting {@code multiply_bp} or
 * {@code layer_norm_bp} costs four products. A product with a vector of ones sums columns at memory
 * speed, and a derivative written with the op's own output needs no second tanh. Letters: N = B·T
 * rows, n columns.
 */
public final class TrainingOps {
  private static final double ROOT_HALF = Math.sqrt(0.5);
  private static final double TWO_OVER_ROOT_PI = 2 / Math.sqrt(Math.PI);

  private TrainingOps() {}

  // ---- sums ----

  /** {@code x + y}, of the same shape: the gradient passes to both without a copy. */
  static SDVariable sum(SDVariable x, SDVariable y) {
    return new Add(gradient -> List.of(gradient, gradient), x, y).outputVariable();
  }

  /** {@code x + constant}, broadcast; the constant gets no gradient. */
  public static SDVariable plusConstant(SDVariable x, SDVariable constant) {
    return new Add(List::of, x, constant).outputVariable();
  }

  /**
   * {@code x + bias}, the same bias added to each row.
   *
   * @param x (N, n)
   * @param bias (n)
   * @param ones (1, N) constant of ones
   */
  static SDVariable rowBias(SDVariable x, SDVariable bias, SDVariable ones) {
    return new Add(gradient -> List.of(gradient, columnSums(ones, gradient, bias)), x, bias)
        .outputVariable();
  }

  /**
   * {@code x + bias}, the same bias for each of B sequences.
   *
   * @param x (B, K, r, c)
   * @param bias (1, K, r, c)
   * @param onesRow (1, B) constant of ones
   * @param shape of x
   */
  static SDVariable plusShared(SDVariable x, SDVariable bias, SDVariable onesRow, long[] shape) {
    long each = shape[1] * shape[2] * shape[3];
    return new Add(
            gradient -> {
              SDVariable sum = matrixProduct(onesRow, reshape(gradient, shape, shape[0], each));
              return List.of(
                  gradient, reshape(sum, new long[] {1, each}, 1, shape[1], shape[2], shape[3]));
            },
            x,
            bias)
        .outputVariable();
  }

  /**
   * {@code x} less each row's mean. A product with a small constant is several times as fast as
   * ND4J's row reduction and its derivative.
   *
   * @param x (N, n)
   * @param average (n, 1) constant of 1/n
   */
  static SDVariable centered(SDVariable x, SDVariable average) {
    // To centre is a symmetric matrix, so the gradient is centred too; the means' part is in it.
    return new Subtract(
            gradient -> List.of(centered(gradient, average)), x, constantProduct(x, average))
        .outputVariable();
  }

  // ---- products ----

  /** {@code x ∘ y}, of the same shape. */
  static SDVariable product(SDVariable x, SDVariable y) {
    return new Multiply(
            gradient -> List.of(timesConstant(gradient, y), timesConstant(gradient, x)), x, y)
        .outputVariable();
  }

  /** {@code x ∘ constant}, of the same shape; the constant gets no gradient. */
  static SDVariable timesConstant(SDVariable x, SDVariable constant) {
    return new Multiply(gradient -> List.of(timesConstant(gradient, constant)), x, constant)
        .outputVariable();
  }

  /**
   * {@code x ∘ gain}, each row times the same gains.
   *
   * @param x (N, n)
   * @param gain (n)
   * @param ones (1, N) constant of ones
   */
  static SDVariable rowGain(SDVariable x, SDVariable gain, SDVariable ones) {
    return new Multiply(
            gradient -> List.of(gradient.mul(gain), columnSums(ones, gradient.mul(x), gain)),
            x,
            gain)
        .outputVariable();
  }

  /**
   * {@code x ∘ scale}, each row times its own scale.
   *
   * @param x (N, n)
   * @param scale (N, 1)
   * @param ones (n, 1) constant of ones
   */
  static SDVariable columnScale(SDVariable x, SDVariable scale, SDVariable ones) {
    return new Multiply(
            gradient -> List.of(gradient.mul(scale), matrixProduct(gradient.mul(x), ones)),
            x,
            scale)
        .outputVariable();
  }

  /**
   * {@code x · matrix} by a constant that needs no gradient.
   *
   * @param x (N, m)
   * @param matrix (m, n)
   */
  static SDVariable constantProduct(SDVariable x, SDVariable matrix) {
    return new MatrixProduct(
            gradient -> List.of(x.getSameDiff().mmul(gradient, matrix, false, true, false)),
            x,
            matrix)
        .outputVariable();
  }

  /**
   * {@code matrix · x} by a constant that needs no gradient.
   *
   * @param matrix (m, N)
   * @param x (N, n)
   */
  static SDVariable productWithConstant(SDVariable matrix, SDVariable x) {
    return new MatrixProduct(
            gradient ->
                Arrays.asList(null, x.getSameDiff().mmul(matrix, gradient, true, false, false)),
            matrix,
            x)
        .outputVariable();
  }

  private static SDVariable matrixProduct(SDVariable a, SDVariable b) {
    return a.getSameDiff().mmul(a, b, false, false, false);
  }

  /** Sums of columns, (n), as the product of a row of ones with (N, n). */
  private static SDVariable columnSums(SDVariable ones, SDVariable rows, SDVariable like) {
    long columns = like.getShape()[0];
    return reshape(matrixProduct(ones, rows), new long[] {1, columns}, columns);
  }

  // ---- functions of each value ----

  /** tanh. */
  static SDVariable tanh(SDVariable x) {
    return new Tanh(x).outputVariable();
  }

  /** 1 / √x. */
  static SDVariable inverseRoot(SDVariable x) {
    return new InverseRoot(x.getSameDiff(), x).outputVariable();
  }

  /** SiLU: {@code x · σ(x)}. */
  static SDVariable silu(SDVariable x) {
    return product(x, new NativeSigmoid(x.getSameDiff(), x).outputVariable());
  }

  /** GELU by the error function: {@code x · Φ(x)}. */
  static SDVariable geluErf(SDVariable x) {
    if (CpuKernels.serve(x.dataType())) {
      return CpuKernels.Gelu.BY_ERF.of(x);
    }
    SDVariable erf = new NativeErf(x.getSameDiff(), x.mul(ROOT_HALF)).outputVariable();
    return product(x.mul(0.5), erf.add(1.0));
  }

  /** Over the last axis. */
  static SDVariable softmax(SDVariable x) {
    return CpuKernels.serve(x.dataType())
        ? new Softmax(x).outputVariable()
        : x.getSameDiff().nn.softmax(x, -1);
  }

  // ---- the same values elsewhere ----

  /**
   * The same values in another shape: no work, a {@link GraphPlan} makes it a view.
   *
   * @param from shape of {@code x}, which SameDiff does not know before a run
   */
  static SDVariable reshape(SDVariable x, long[] from, long... to) {
    return new FixedReshape(x, from, to).outputVariable();
  }

  /**
   * Cuts a matrix into blocks of columns (axis 1) or rows (axis 0).
   *
   * @param x a matrix
   * @param sizes of the blocks, which fill it
   */
  static SDVariable[] split(SDVariable x, SDVariable sizesVector, int axis, int... sizes) {
    return new Split(x, sizesVector, axis, sizes).outputVariables();
  }

  /** Joins matrices along an axis; {@code sizesVector} is as for {@link #split}. */
  static SDVariable concat(SDVariable sizesVector, int axis, int[] sizes, SDVariable... parts) {
    return new Concat(sizesVector, axis, sizes, parts).outputVariable();
  }

  /**
   * A graph node that is one native call, of one output whose type is its first input's. There is a
   * class for each native op, because the base constructor already asks for its name.
   */
  abstract static class NativeOp extends DynamicCustomOp {
    private final Function<SDVariable, List<SDVariable>> derivative;

    /** A node, and what its inputs' gradients are by that of its output. */
    NativeOp(Function<SDVariable, List<SDVariable>> derivative, SDVariable... inputs) {
      super(null, inputs[0].getSameDiff(), inputs);
      this.derivative = derivative;
    }

    @Override
    public abstract String opName();

    @Override
    public List<DataType> calculateOutputDataTypes(List<DataType> inputs) {
      return List.of(inputs.get(0));
    }

    @Override
    public List<SDVariable> doDiff(List<SDVariable> gradients) {
      return derivative.apply(gradients.get(0));
    }
  }

  private static final class Add extends NativeOp {
    Add(Function<SDVariable, List<SDVariable>> derivative, SDVariable... inputs) {
      super(derivative, inputs);
    }

    @Override
    public String opName() {
      return "add";
    }
  }

  private static final class Subtract extends NativeOp {
    Subtract(Function<SDVariable, List<SDVariable>> derivative, SDVariable... inputs) {
      super(derivative, inputs);
    }

    @Override
    public String opName() {
      return "subtract";
    }
  }

  private static final class Multiply extends NativeOp {
    Multiply(Function<SDVariable, List<SDVariable>> derivative, SDVariable... inputs) {
      super(derivative, inputs);
    }

    @Override
    public String opName() {
      return "multiply";
    }
  }

  private static final class MatrixProduct extends NativeOp {
    MatrixProduct(Function<SDVariable, List<SDVariable>> derivative, SDVariable... inputs) {
      super(derivative, inputs);
    }

    @Override
    public String opName() {
      return "matmul";
    }
  }

  private static final class Tanh extends NativeOp {
    Tanh(SDVariable x) {
      super(null, x);
    }

    @Override
    public String opName() {
      return "tanh";
    }

    @Override
    public List<SDVariable> doDiff(List<SDVariable> gradients) {
      SDVariable y = outputVariable();
      return List.of(gradients.get(0).mul(y.mul(y).rsub(1.0)));
    }
  }

  private static final class Softmax extends NativeOp {
    Softmax(SDVariable x) {
      super(null, x);
      addIArgument(-1);
    }

    @Override
    public String opName() {
      return "softmax";
    }

    @Override
    public List<SDVariable> doDiff(List<SDVariable> gradients) {
      return List.of(
          new CpuKernels.SoftmaxSlope(outputVariable(), gradients.get(0)).outputVariable());
    }
  }

  private static final class Split extends NativeOp {
    private final int cutAxis;
    private final int[] sizes;

    Split(SDVariable x, SDVariable sizesVector, int axis, int[] sizes) {
      super(null, x, sizesVector);
      this.cutAxis = axis;
      this.sizes = sizes.clone();
      addIArgument(axis);
    }

    @Override
    public String opName() {
      return "split_v";
    }

    @Override
    public int getNumOutputs() {
      return sizes == null ? -1 : sizes.length;
    }

    @Override
    public List<DataType> calculateOutputDataTypes(List<DataType> inputs) {
      return Collections.nCopies(sizes.length, inputs.get(0));
    }

    @Override
    public List<SDVariable> doDiff(List<SDVariable> gradients) {
      return Arrays.asList(
          concat(arg(1), cutAxis, sizes, gradients.toArray(SDVariable[]::new)), null);
    }
  }

  private static final class Concat extends NativeOp {
    Concat(SDVariable sizesVector, int axis, int[] sizes, SDVariable... parts) {
      super(gradient -> List.of(split(gradient, sizesVector, axis, sizes)), parts);
      addIArgument(axis);
    }

    @Override
    public String opName() {
      return "concat";
    }
  }

  /** A reshape that knows both shapes, so that its derivative needs no shape at run time. */
  static final class FixedReshape extends Reshape {
    private final long[] from;
    private final long[] to;

    FixedReshape(SDVariable x, long[] from, long[] to) {
      super(x.getSameDiff(), x, to);
      this.from = from;
      this.to = to;
    }

    long[] targetShape() {
      return to.clone();
    }

    @Override
    public List<SDVariable> doDiff(List<SDVariable> gradients) {
      return List.of(reshape(gradients.get(0), to, from));
    }
  }

  private static final class InverseRoot extends RSqrt {
    InverseRoot(SameDiff graph, SDVariable x) {
      super(graph, x);
    }

    @Override
    public List<SDVariable> doDiff(List<SDVariable> gradients) {
      // d x^(-1/2) = -1/2 x^(-3/2) = -1/2 y³
      SDVariable y = outputVariable();
      return List.of(gradients.get(0).mul(y.mul(y).mul(y)).mul(-0.5));
    }
  }

  private static final class NativeSigmoid extends Sigmoid {
    NativeSigmoid(SameDiff graph, SDVariable x) {
      super(graph, x, false);
    }

    @Override
    public List<SDVariable> doDiff(List<SDVariable> gradients) {
      SDVariable y = outputVariable();
      return List.of(timesConstant(gradients.get(0), product(y, y.rsub(1.0))));
    }
  }

  private static final class NativeErf extends Erf {
    NativeErf(SameDiff graph, SDVariable x) {
      super(graph, x, false);
    }

    @Override
    public List<SDVariable> doDiff(List<SDVariable> gradients) {
      SDVariable x = arg();
      SDVariable slope = getSameDiff().math.exp(product(x, x).neg()).mul(TWO_OVER_ROOT_PI);
      return List.of(timesConstant(gradients.get(0), slope));
    }
  }
}
