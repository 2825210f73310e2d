package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.Transpose;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.nd4j.linalg.api.buffer.DataType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compares each kind of matmul on a GPU's tensor cores with float32, once in a process. */
final class TensorCoreTrial {
  private static final Logger LOG = LoggerFactory.getLogger(TensorCoreTrial.class);
  private static final Map<Integer, TensorCores> PASSED = new ConcurrentHashMap<>();

  /** Rounding both factors to bfloat16 changes a result by about 0.002 of its norm. */
  private static final double TOLERANCE = 0.01;

  // The number of tokens is odd, as it is in half of all batches.
  private static final int TOKENS = 67;
  private static final int INPUTS = 128;
  private static final int OUTPUTS = 96;

  private final Random random = new Random(1);
  private final Buffers buffers = new Buffers();
  private final Transfers transfers;
  private final Ops ops;
  private final LargeMatmuls matmuls;

  private TensorCoreTrial(Device device) {
    transfers = new Transfers(device, buffers);
    ops = new Ops(device, buffers, transfers);
    matmuls =
        new LargeMatmuls(device, device.tensorCores(), buffers, ops, Nd4jBackend.MAX_TEMPORARY);
  }

  /** The device's tensor cores if they compute rightly, and otherwise none, with a warning. */
  static TensorCores passed(Device device) {
    return device.tensorCores() == TensorCores.NONE
        ? TensorCores.NONE
        : PASSED.computeIfAbsent(device.index(), any -> run(device));
  }

  static TensorCores run(Device device) {
    TensorCores cores = device.tensorCores();
    TensorCoreTrial trial = new TensorCoreTrial(device);
    try {
      for (Transpose transpose : Transpose.values()) {
        trial.compareAll(transpose, cores.frozenType);
      }
      return cores;
    } catch (IllegalStateException e) {
      LOG.warn(
          "GPU {} fails a trial of {}: {}. It computes in float32, which is slower. `tributary doctor --self-test` checks that too",
          device.index(),
          cores,
          e.getMessage());
      return TensorCores.NONE;
    } finally {
      trial.ops.close();
      trial.transfers.close();
      trial.buffers.free();
    }
  }

  private void compareAll(Transpose transpose, DataType frozenType) {
    Nd4jTensor a = batch("a", TOKENS, INPUTS, transpose == Transpose.FIRST);
    Nd4jTensor b = batch("b", INPUTS, OUTPUTS, transpose == Transpose.SECOND);
    Nd4jTensor c = buffers.take("c", 2, TOKENS, OUTPUTS);
    compare(
        new Gemm(a, b, transpose, 0.5f, false, c),
        any -> matmuls.attention(a, b, transpose, 0.5, c));
    for (Nd4jTensor matrix : List.of(first(b), ops.converted("frozen", first(b), frozenType))) {
      for (boolean accumulate : new boolean[] {false, true}) {
        compare(new Gemm(first(a), matrix, transpose, 0.5f, accumulate, first(c)), matmuls::linear);
      }
    }
  }

  private Nd4jTensor batch(String name, int rows, int columns, boolean transposed) {
    float[] values = new float[2 * rows * columns];
    for (int i = 0; i < values.length; i++) {
      values[i] = (float) random.nextGaussian();
    }
    return transfers.upload(
        name, values, 2, transposed ? columns : rows, transposed ? rows : columns);
  }

  private static Nd4jTensor first(Nd4jTensor batch) {
    return batch.rows(0, 1).reshape(batch.size(1), batch.size(2));
  }

  private void compare(Gemm gemm, Consumer<Gemm> onTensorCores) {
    float[] expected = result(gemm, matmuls::exact);
    float[] found = result(gemm, onTensorCores);
    double difference = 0;
    double norm = 0;
    for (int i = 0; i < found.length; i++) {
      difference += Math.pow(found[i] - expected[i], 2);
      norm += Math.pow(expected[i], 2);
    }
    double relative = Math.sqrt(difference / norm);
    if (!(relative <= TOLERANCE)) {
      throw new IllegalStateException(
          String.format(
              Locale.ROOT,
              "a matmul differs from float32 by %.2g, and %s is allowed",
              relative,
              TOLERANCE));
    }
  }

  private float[] result(Gemm gemm, Consumer<Gemm> multiply) {
    ops.fill(1, gemm.c());
    multiply.accept(gemm);
    return transfers.download(gemm.c());
  }
}
