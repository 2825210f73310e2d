package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.Transpose;
import java.util.function.Consumer;
import org.nd4j.linalg.api.buffer.DataType;

/** The matmuls of linear layers and attention, on the tensor cores where those are in use. */
final class LargeMatmuls {
  /** A factor's norm is scaled to between 2¹⁴ and 2¹⁵, and the largest float16 is almost 2¹⁶. */
  private static final int NORM_EXPONENT = 14;

  /** With this bound, the product of two scales is a normal float32. */
  private static final int MAX_SCALE_EXPONENT = 60;

  /** A tensor whose values were multiplied by a power of two. */
  private record Scaled(Nd4jTensor values, double scale) {}

  private final Device device;
  private final TensorCores cores;
  private final Buffers buffers;
  private final Ops ops;
  private final int maxTemporary;

  LargeMatmuls(Device device, TensorCores cores, Buffers buffers, Ops ops, int maxTemporary) {
    this.device = device;
    this.cores = cores;
    this.buffers = buffers;
    this.ops = ops;
    this.maxTemporary = maxTemporary;
  }

  /** A matmul with a layer's matrix, or for that matrix's gradient. */
  void linear(Gemm gemm) {
    boolean narrow = gemm.b().dataType() != DataType.FLOAT;
    switch (cores) {
      case NONE -> exact(gemm);
      case BFLOAT16 ->
          gpu()
              .onTensorCores(
                  narrow
                      ? gemm.with(
                          ops.converted("narrow.a", gemm.a(), DataType.BFLOAT16), gemm.b(), 1)
                      : gemm);
      case FLOAT16 -> {
        if (narrow) {
          inFloat16(gemm);
        } else {
          inBlocks(gemm, this::inFloat16);
        }
      }
    }
  }

  /** A batched matmul. Scaling the attention weights for float16 would cost more than it saves. */
  void attention(Nd4jTensor a, Nd4jTensor b, Transpose transpose, double scale, Nd4jTensor c) {
    Gemm gemm = new Gemm(a, b, transpose, (float) scale, false, c);
    if (cores == TensorCores.BFLOAT16) {
      gpu().onTensorCores(gemm);
    } else {
      device.multiply(gemm);
    }
  }

  /** A matmul in float32. A 16-bit matrix is widened a block at a time. */
  void exact(Gemm gemm) {
    if (gemm.b().dataType() == DataType.FLOAT) {
      device.multiply(gemm);
    } else {
      inBlocks(
          gemm,
          block ->
              device.multiply(
                  block.with(block.a(), ops.converted("widened", block.b(), DataType.FLOAT), 1)));
    }
  }

  /** Splits a matmul by the rows of b, so that a converted copy of them stays small. */
  private void inBlocks(Gemm gemm, Consumer<Gemm> multiply) {
    Nd4jTensor b = gemm.b();
    boolean givesColumns = gemm.transpose() == Transpose.SECOND;
    int step = Integer.highestOneBit(Math.max(1, maxTemporary / b.columns()));
    for (int first = 0; first < b.rows(); first += step) {
      int count = Math.min(step, b.rows() - first);
      multiply.accept(
          new Gemm(
              givesColumns
                  ? gemm.a()
                  : gemm.a().slice(gemm.transpose() == Transpose.FIRST ? 0 : 1, first, count),
              b.rows(first, count),
              gemm.transpose(),
              gemm.scale(),
              gemm.accumulate() || (first > 0 && !givesColumns),
              givesColumns ? gemm.c().columns(first, count) : gemm.c()));
    }
  }

  private void inFloat16(Gemm gemm) {
    Scaled a = scaled("narrow.a", gemm.a());
    Scaled b = scaled("narrow.b", gemm.b());
    gpu().onTensorCores(gemm.with(a.values, b.values, 1 / (a.scale * b.scale)));
  }

  /**
   * In float16, large activations would overflow and small gradients vanish. No value exceeds its
   * tensor's norm, so scaling by that is safe. Unlike a loss scale, it has no state and skips no
   * step.
   */
  private Scaled scaled(String name, Nd4jTensor x) {
    if (x.dataType() == DataType.FLOAT16) {
      return new Scaled(x, 1);
    }
    Nd4jTensor dense = x.isDense() ? x : ops.converted("widened", x, DataType.FLOAT);
    int exponent =
        Math.min(MAX_SCALE_EXPONENT, NORM_EXPONENT - Math.getExponent(gpu().norm(dense)));
    double scale = Math.scalb(1.0, exponent);
    Nd4jTensor scaled = buffers.take("widened", x.shape());
    ops.multiply(dense, scale, scaled);
    return new Scaled(ops.converted(name, scaled, DataType.FLOAT16), scale);
  }

  private CudaDevice gpu() {
    return (CudaDevice) device;
  }
}
