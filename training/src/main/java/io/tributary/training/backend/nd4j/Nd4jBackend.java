package io.tributary.training.backend.nd4j;

import static io.tributary.training.backend.nd4j.Nd4jTensor.array;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.Activation;
import io.tributary.training.backend.AttentionOps;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.Matmul;
import io.tributary.training.backend.Normalization;
import io.tributary.training.backend.Parameters;
import io.tributary.training.backend.RotaryAngles;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.TargetScores;
import io.tributary.training.backend.Tensor;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.LogitLoss;
import io.tributary.training.engine.Precision;
import java.util.List;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.factory.Nd4j;

/**
 * The operations in ND4J, on whichever device its build uses. Every tensor lies in one of its
 * buffers.
 */
public final class Nd4jBackend implements Backend {
  /**
   * Most values in a temporary array that can be computed in parts: attention weights, one-hot
   * rows, and a bfloat16 matrix that is widened.
   */
  public static final int MAX_TEMPORARY = 1 << 25;

  /** What cuBLAS may take for its kernels and its workspace when it is first used. */
  public static final long CUBLAS_BYTES = 256L << 20;

  /** ND4J keeps an index for each shape of a softmax, so sequences are padded to few lengths. */
  private static final int LENGTH_STEP = 32;

  /** A narrower model gains nothing from tensor cores, because its time goes into calls. */
  private static final int MIN_ROUNDED_WIDTH = 256;

  private static final float MAX_FLOAT16 = 65_504;

  private final TransformerConfig config;
  private final int maxTemporary;
  private final Device device;
  private final TensorCores cores;
  private final Buffers buffers = new Buffers();
  final Transfers transfers;
  final Ops ops;
  private final LargeMatmuls matmuls;
  private final Nd4jLookups lookups;
  private final Nd4jNorms norms;
  private final Nd4jActivations activations;
  private final Nd4jLosses losses;
  private final Nd4jParameters parameters;
  private final RotaryAngles angles;

  /**
   * Loads ND4J, and computes in float32.
   *
   * @param trains whether gradients will be asked for
   */
  public Nd4jBackend(TransformerConfig config, boolean trains) {
    this(config, trains, Precision.FLOAT32);
  }

  /** The same with a precision, which matters only on a GPU with tensor cores. */
  public Nd4jBackend(TransformerConfig config, boolean trains, Precision precision) {
    this(config, trains, device -> tensorCores(device, precision, config.width()), MAX_TEMPORARY);
  }

  Nd4jBackend(
      TransformerConfig config,
      boolean trains,
      Function<Device, TensorCores> choice,
      int maxTemporary) {
    load();
    this.config = config;
    this.maxTemporary = maxTemporary;
    this.device = Device.open();
    try {
      this.cores = choice.apply(device);
    } catch (RuntimeException e) {
      device.close();
      throw e;
    }
    this.transfers = new Transfers(device, buffers);
    this.ops = new Ops(device, buffers, transfers);
    this.matmuls = new LargeMatmuls(device, cores, buffers, ops, maxTemporary);
    this.lookups = new Nd4jLookups(buffers, transfers, ops, maxTemporary);
    this.norms = new Nd4jNorms(buffers, ops);
    this.activations = new Nd4jActivations(buffers, ops);
    this.losses = new Nd4jLosses(buffers, transfers, ops);
    this.parameters = new Nd4jParameters(transfers, ops, config.layout().parameterCount(), trains);
    this.angles = new RotaryAngles(config);
  }

  private static TensorCores tensorCores(Device device, Precision precision, int width) {
    boolean exact =
        precision == Precision.FLOAT32
            || (precision != Precision.BFLOAT16 && width < MIN_ROUNDED_WIDTH);
    return exact ? TensorCores.NONE : TensorCoreTrial.passed(device);
  }

  /** How this back end multiplies, in a few words. */
  public String describe() {
    return (kind().onGpu() ? "on the GPU, " : "on the CPU, ") + cores;
  }

  /** How this precision multiplies on the calling thread's device, in a few words. Loads ND4J. */
  public static String describe(Precision precision) {
    load();
    Device device = Device.open();
    try {
      TensorCores cores = tensorCores(device, precision, MIN_ROUNDED_WIDTH);
      return cores
          + (cores != TensorCores.NONE && precision != Precision.BFLOAT16
              ? " from a model width of " + MIN_ROUNDED_WIDTH
              : "");
    } finally {
      device.close();
    }
  }

  /** The free memory of the calling thread's GPU, in a CUDA build. Loads ND4J. */
  public static long freeGpuBytes() {
    load();
    return Natives.OPS.getDeviceFreeMemory(Nd4j.getAffinityManager().getDeviceForCurrentThread());
  }

  /** Starts ND4J for the calling thread, or says what it lacks. */
  private static void load() {
    try {
      if (BackendKind.builtForCuda()) {
        CudaDevice.requirePresent();
      }
      ComputeThreads.use(ComputeThreads.count());
    } catch (LinkageError e) {
      if (!BackendKind.builtForCuda()) {
        throw e;
      }
      throw UserErrorException.failed(
          "this is a CUDA build, but ND4J cannot start on a GPU: it needs NVIDIA's driver and libraries"
              + " (docs/how-to/gpu.md), and `tributary doctor` says what is missing. To fine-tune on the CPU,"
              + " set TRIBUTARY_BACKEND=cpu, or training.backend in a site's file",
          e);
    }
  }

  /** The length to which attention pads all sequences of a micro-batch, from the longest one's. */
  public static int paddedLength(int longest) {
    return (longest + LENGTH_STEP - 1) / LENGTH_STEP * LENGTH_STEP;
  }

  @Override
  public BackendKind kind() {
    return BackendKind.ND4J;
  }

  @Override
  public String device() {
    return "nd4j " + device.index() + ", " + cores;
  }

  @Override
  public Tensor allocate(int rows, int columns, boolean bfloat16) {
    return allocate(rows, columns, bfloat16 ? DataType.BFLOAT16 : DataType.FLOAT);
  }

  private static Tensor allocate(int rows, int columns, DataType type) {
    // Only matmul and the lookup read 16 bits, so a bias or gain is always float32.
    return Nd4jTensor.of(
        new Allocation(rows > 1 ? type : DataType.FLOAT, (long) rows * columns), rows, columns);
  }

  @Override
  public Tensor allocateFrozen(int rows, int columns, boolean bfloat16) {
    return allocate(rows, columns, bfloat16 ? cores.frozenType : DataType.FLOAT);
  }

  @Override
  public Tensor scratch(String name, int rows, int columns) {
    return buffers.take("model." + name, rows, columns);
  }

  @Override
  public Parameters parameters() {
    return parameters;
  }

  @Override
  public void write(float[] values, Tensor into) {
    if (array(into).dataType() == DataType.FLOAT16) {
      requireFloat16(values, into.rows() * into.columns());
    }
    ops.copy(transfers.upload("values", values, into.rows(), into.columns()), array(into));
    device.finish(); // engines on other threads share the base
  }

  private static void requireFloat16(float[] weights, int count) {
    for (int i = 0; i < count; i++) {
      if (Math.abs(weights[i]) > MAX_FLOAT16) {
        throw UserErrorException.failed(
            "the base has a weight of "
                + weights[i]
                + ", but this GPU multiplies in float16, which ends at 65,504: set the precision float32, or set TRIBUTARY_BACKEND=cpu");
      }
    }
  }

  @Override
  public void read(Tensor tensor, ObjIntConsumer<float[]> eachRow) {
    Nd4jTensor own = array(tensor);
    boolean readable = own.isDense() && own.dataType() == DataType.FLOAT;
    transfers.download(readable ? own : ops.converted("widened", own, DataType.FLOAT), eachRow);
  }

  @Override
  public void clear(Tensor tensor) {
    ops.fill(0, array(tensor));
  }

  @Override
  public void copy(Tensor from, Tensor into) {
    ops.copy(array(from), array(into));
  }

  @Override
  public void add(Tensor addend, Tensor sum) {
    if (sum.rows() == 1 && addend.rows() > 1) {
      ops.addColumnSums(array(addend), array(sum));
    } else {
      ops.add(array(sum), array(addend), array(sum));
    }
  }

  @Override
  public void multiply(Tensor x, Tensor factors, Tensor result) {
    ops.multiply(array(x), array(factors), array(result));
  }

  @Override
  public void matmul(Matmul operands, boolean accumulate, Tensor result) {
    matmuls.exact(gemm(operands, accumulate, result));
  }

  private static Gemm gemm(Matmul operands, boolean accumulate, Tensor result) {
    return new Gemm(
        array(operands.a()),
        array(operands.b()),
        operands.transpose(),
        operands.scale(),
        accumulate,
        array(result));
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public void linear(List<Matmul> terms, @Nullable Tensor start, Tensor result) {
    matmuls.linear(gemm(terms.get(0), start == result, result));
    terms.stream().skip(1).forEach(adapter -> matmul(adapter, true, result));
    if (start != null && start != result) {
      add(start, result);
    }
  }

  @Override
  public void gatherRows(Tensor table, int[] rows, boolean accumulate, Tensor result) {
    lookups.gather(array(table), rows, accumulate, array(result));
  }

  @Override
  public void scatterAddRows(Tensor values, int[] rows, Tensor table) {
    lookups.scatterAdd(array(values), rows, array(table));
  }

  @Override
  public void norm(Normalization norm, Tensor input, Tensor output) {
    norms.forward(norm, array(input), array(output));
  }

  @Override
  public void normBackward(Normalization norm, Tensor gradient) {
    norms.backward(norm, array(gradient));
  }

  @Override
  public void headNorm(Normalization norm, Tensor heads) {
    norms.byHead(norm, array(heads), /* backward= */ false);
  }

  @Override
  public void headNormBackward(Normalization norm, Tensor gradient) {
    norms.byHead(norm, array(gradient), /* backward= */ true);
  }

  @Override
  public AttentionOps attention(List<Sequence> sequences) {
    return new Nd4jAttention(
        config, angles, sequences, maxTemporary, buffers, transfers, ops, matmuls);
  }

  @Override
  public void activation(Activation kind, Tensor input, Tensor output) {
    activations.forward(kind, (Nd4jTensor) input, array(output));
  }

  @Override
  public void activationBackward(
      Activation kind, Tensor input, Tensor output, Tensor gradOutput, Tensor gradInput) {
    activations.backward(
        kind, (Nd4jTensor) input, array(output), array(gradOutput), (Nd4jTensor) gradInput);
  }

  @Override
  public void headActivation(Activation kind, Tensor input, Tensor output) {
    activation(kind, input, output);
  }

  @Override
  public void headActivationBackward(Activation kind, Tensor input, Tensor gradient) {
    Tensor output = buffers.take("head.output", input.rows(), input.columns());
    activationBackward(kind, input, output, gradient, gradient);
  }

  @Override
  public double crossEntropy(Tensor logits, int[] targets, float scale) {
    return losses.crossEntropy(array(logits), targets, scale);
  }

  @Override
  public double logitLoss(LogitLoss loss, Tensor logits, float[] targets, float scale) {
    return losses.logitLoss(loss, array(logits), targets, scale);
  }

  @Override
  public void score(Tensor logits, int[] targets, TargetScores each) {
    losses.score(array(logits), targets, each);
  }

  @Override
  public void freeScratch() {
    buffers.free();
    ops.forgetConstants();
  }

  @Override
  public void close() {
    freeScratch();
    parameters.free();
    ops.close();
    transfers.close();
    device.close();
  }
}
