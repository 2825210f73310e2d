package io.tributary.training.backend.cpu;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.Activation;
import io.tributary.training.backend.AttentionOps;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.Matmul;
import io.tributary.training.backend.Normalization;
import io.tributary.training.backend.Parameters;
import io.tributary.training.backend.RecordPacking;
import io.tributary.training.backend.RotaryAngles;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.TargetScores;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.cpu.Matmuls.Term;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.LogitLoss;
import io.tributary.training.engine.Precision;
import io.tributary.training.kernels.Panels;
import io.tributary.training.kernels.Simd;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/** The operations on the CPU. Every tensor is a {@link Matrix}. */
public final class CpuBackend implements Backend, RecordPacking {
  private final TransformerConfig config;
  private final CpuParameters parameters;
  private final RotaryAngles angles;
  private final ScratchMatrices scratch = new ScratchMatrices();
  private final boolean packs;
  private final boolean inPanels;
  private boolean roundsFrozen;
  private Matmuls matmuls;
  private @Nullable Int8Matmuls int8;

  CpuBackend(TransformerConfig config, Matmuls matmuls, boolean generates) {
    this.config = config;
    this.matmuls = matmuls;
    // oneDNN packs the operands of bfloat16 itself.
    this.packs = !generates && matmuls instanceof BlasMatmuls;
    this.inPanels = matmuls instanceof KernelMatmuls;
    this.parameters = new CpuParameters(generates, inPanels, matmuls instanceof Bfloat16Matmuls);
    this.angles = new RotaryAngles(config);
  }

  /** For gradients and logits of batches. */
  public static CpuBackend forTraining(TransformerConfig config, Precision precision) {
    CpuBackend backend =
        new CpuBackend(config, Processor.matmuls(precision, config.width()), false);
    backend.int8 = Processor.takesInt8(precision, config) ? new Int8Matmuls() : null;
    return backend;
  }

  /**
   * For a few tokens at a time, with parameters that do not change.
   *
   * @param int8 whether the frozen matrices are rounded, where {@link Simd#available}
   */
  public static CpuBackend forGeneration(TransformerConfig config, boolean int8) {
    CpuBackend backend =
        new CpuBackend(
            config, Processor.usesKernels() ? new KernelMatmuls() : Matmuls.open(), true);
    backend.roundsFrozen = int8 && backend.inPanels;
    return backend;
  }

  /** Another back end whose forward passes have the same bits. */
  public CpuBackend replica() {
    return new CpuBackend(config, matmuls, false);
  }

  @Override
  public BackendKind kind() {
    return BackendKind.CPU;
  }

  @Override
  public String device() {
    return roundsFrozen
        ? "cpu, in int8"
        : inPanels ? "cpu, in panels" : packs ? "cpu, packed" : "cpu";
  }

  @Override
  public Tensor allocate(int rows, int columns, boolean bfloat16) {
    return inPanels && rows > 1
        ? Matrix.inPanels(rows, columns, 0, typeOf(bfloat16))
        : Matrix.allocate(rows, columns, bfloat16);
  }

  @Override
  public Tensor allocateFrozen(int rows, int columns, boolean bfloat16) {
    if (roundsFrozen) {
      return Matrix.allocate(rows, columns, bfloat16); // until it is finished
    }
    if (inPanels && rows > 1) {
      return Matrix.inPanels(rows, columns, columns, typeOf(bfloat16));
    }
    return packs && rows > 1
        ? Matrix.packed(rows, columns, bfloat16)
        : allocate(rows, columns, bfloat16);
  }

  @Override
  public Tensor finishFrozen(Tensor written) {
    Matrix exact = (Matrix) written;
    if (!roundsFrozen || exact.rows == 1) {
      return exact;
    }
    Matrix rounded = Matrix.inPanels(exact.rows, exact.columns, exact.columns, Panels.Type.INT8);
    ComputeThreads.splitRows(
        exact.rows,
        exact.columns,
        (from, to) -> rounded.rows(from, to - from).assign(exact.rows(from, to - from)));
    exact.free();
    return rounded;
  }

  private static Panels.Type typeOf(boolean bfloat16) {
    return bfloat16 ? Panels.Type.BFLOAT16 : Panels.Type.FLOAT32;
  }

  @Override
  public Tensor allocateCache(int positions, int columns) {
    return inPanels
        ? Matrix.inPanels(positions, columns, columns / 2, Panels.Type.FLOAT32)
        : allocate(positions, columns, false);
  }

  @Override
  public int spareRows(int rows) {
    return inPanels ? Math.floorMod(-rows, Simd.KERNELS.tileRows()) : 0;
  }

  /** A BLAS is faster without a transpose, and many passes only go forward. */
  @Override
  public boolean transposesFrozen() {
    return !packs;
  }

  @Override
  public Tensor scratch(String name, int rows, int columns) {
    return scratch.take(name, rows, columns);
  }

  @Override
  public Parameters parameters() {
    return parameters;
  }

  @Override
  public void write(float[] values, Tensor into) {
    ((Matrix) into).putAll(values);
  }

  @Override
  public void read(Tensor tensor, ObjIntConsumer<float[]> eachRow) {
    float[] values = new float[tensor.columns()];
    for (int row = 0; row < tensor.rows(); row++) {
      ((Matrix) tensor).get(row, values);
      eachRow.accept(values, row);
    }
  }

  @Override
  public void clear(Tensor tensor) {
    ((Matrix) tensor).clear();
  }

  @Override
  public void copy(Tensor from, Tensor into) {
    ((Matrix) into).assign((Matrix) from);
  }

  @Override
  public void add(Tensor addend, Tensor sum) {
    if (addend.rows() != sum.rows()) {
      ComputeThreads.splitRows(
          sum.columns(),
          Math.max(addend.rows(), sum.rows()),
          (from, to) ->
              ((Matrix) sum)
                  .columns(from, to - from)
                  .add(((Matrix) addend).columns(from, to - from)));
      return;
    }
    ComputeThreads.splitRows(
        sum.rows(),
        sum.columns(),
        (from, to) ->
            ((Matrix) sum).rows(from, to - from).add(((Matrix) addend).rows(from, to - from)));
  }

  @Override
  public void multiply(Tensor x, Tensor factors, Tensor result) {
    int width = x.columns();
    ComputeThreads.splitRows(
        x.rows(),
        width,
        (from, to) -> {
          float[] values = new float[width];
          float[] by = new float[width];
          for (int row = from; row < to; row++) {
            if (row == from || factors.rows() > 1) {
              ((Matrix) factors).get(factors.rows() > 1 ? row : 0, by);
            }
            ((Matrix) x).get(row, values);
            Vectors.multiply(values, by, width);
            ((Matrix) result).put(row, values);
          }
        });
  }

  @Override
  public void matmul(Matmul operands, boolean accumulate, Tensor result) {
    Term term = term(operands);
    matmuls.large(term.a(), term.b(), term.transpose(), term.scale(), accumulate, (Matrix) result);
  }

  @Override
  public void linear(List<Matmul> terms, @Nullable Tensor start, Tensor result) {
    matmuls.layer(terms.stream().map(CpuBackend::term).toList(), (Matrix) start, (Matrix) result);
  }

  @Override
  public void frozenLinear(
      List<Matmul> terms, @Nullable Tensor start, boolean keepsCopy, Tensor result) {
    Term frozen = term(terms.get(0));
    boolean forward = (frozen.transpose() == Transpose.SECOND) == transposesFrozen();
    if (int8 == null) {
      linear(terms, start, result);
      return;
    }
    frozen.requireFitting((Matrix) result);
    Int8Weight weight =
        keepsCopy
            ? frozen.b().rounded(transposesFrozen())
            : new Int8Weight(frozen.b(), transposesFrozen());
    int8.multiply(frozen.a(), weight, forward, (Matrix) start, (Matrix) result);
    if (!keepsCopy) {
      weight.free();
    }
    terms.stream().skip(1).forEach(adapter -> matmul(adapter, true, result));
  }

  private static Term term(Matmul operands) {
    return new Term(
        (Matrix) operands.a(), (Matrix) operands.b(), operands.transpose(), operands.scale());
  }

  @Override
  public void gatherRows(Tensor table, int[] rows, boolean accumulate, Tensor result) {
    float[] values = new float[result.columns()];
    float[] before = new float[result.columns()];
    for (int i = 0; i < rows.length; i++) {
      ((Matrix) table).get(rows[i], values);
      if (accumulate) {
        ((Matrix) result).get(i, before);
        Vectors.add(values, before);
      }
      ((Matrix) result).put(i, values);
    }
  }

  @Override
  public void scatterAddRows(Tensor values, int[] rows, Tensor table) {
    float[] sum = new float[values.columns()];
    float[] addend = new float[values.columns()];
    for (int i = 0; i < rows.length; i++) {
      ((Matrix) table).get(rows[i], sum);
      ((Matrix) values).get(i, addend);
      Vectors.add(sum, addend);
      ((Matrix) table).put(rows[i], sum);
    }
  }

  @Override
  public void norm(Normalization norm, Tensor input, Tensor output) {
    CpuNorms.forward(norm, (Matrix) input, (Matrix) output);
  }

  @Override
  public void normBackward(Normalization norm, Tensor gradient) {
    CpuNorms.backward(norm, (Matrix) gradient);
  }

  @Override
  public void headNorm(Normalization norm, Tensor heads) {
    CpuNorms.forwardByHead(norm, (Matrix) heads);
  }

  @Override
  public void headNormBackward(Normalization norm, Tensor gradient) {
    CpuNorms.backwardByHead(norm, (Matrix) gradient);
  }

  @Override
  public AttentionOps attention(List<Sequence> sequences) {
    return new CpuAttention(config, matmuls, scratch, angles, sequences);
  }

  @Override
  public void activation(Activation kind, Tensor input, Tensor output) {
    CpuActivations.forward(kind, (Matrix) input, (Matrix) output);
  }

  @Override
  public void activationBackward(
      Activation kind, Tensor input, Tensor output, Tensor gradOutput, Tensor gradInput) {
    CpuActivations.backward(
        kind, (Matrix) input, (Matrix) output, (Matrix) gradOutput, (Matrix) gradInput);
  }

  @Override
  public void headActivation(Activation kind, Tensor input, Tensor output) {
    copy(input, output);
    CpuActivations.inHead(kind, /* bySlope= */ false, (Matrix) input, (Matrix) output);
  }

  @Override
  public void headActivationBackward(Activation kind, Tensor input, Tensor gradient) {
    CpuActivations.inHead(kind, /* bySlope= */ true, (Matrix) input, (Matrix) gradient);
  }

  @Override
  public double crossEntropy(Tensor logits, int[] targets, float scale) {
    return CpuLosses.crossEntropy((Matrix) logits, targets, scale);
  }

  @Override
  public double logitLoss(LogitLoss loss, Tensor logits, float[] targets, float scale) {
    return CpuLosses.logitLoss(loss, (Matrix) logits, targets, scale);
  }

  @Override
  public void score(Tensor logits, int[] targets, TargetScores each) {
    CpuLosses.score((Matrix) logits, targets, each);
  }

  @Override
  public Optional<RecordPacking> recordPacking() {
    return Processor.usesKernels() ? Optional.of(this) : Optional.empty();
  }

  @Override
  public void withIndependentRows(Runnable work) {
    Matmuls library = matmuls;
    matmuls = new RowwiseMatmuls(library);
    try {
      work.run();
    } finally {
      matmuls = library;
    }
  }

  @Override
  public void addGradientsTo(float[] gradient) {
    parameters.addGradientsTo(gradient);
  }

  @Override
  public void close() {
    scratch.free();
    parameters.free();
    if (int8 != null) {
      int8.free();
    }
  }
}
