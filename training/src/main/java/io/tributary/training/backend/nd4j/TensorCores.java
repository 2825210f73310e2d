package io.tributary.training.backend.nd4j;

import org.nd4j.linalg.api.buffer.DataType;

/** The type in which the large matmuls take their factors. Sums are float32 in each case. */
enum TensorCores {
  NONE(DataType.BFLOAT16, "float32"),
  /** From compute capability 8.0 on, such as an A100. */
  BFLOAT16(DataType.BFLOAT16, "bfloat16 on tensor cores"),
  /** Compute capability 7, such as a T4 or a V100. */
  FLOAT16(DataType.FLOAT16, "scaled float16 on tensor cores");

  /** The type in which the device holds the frozen matrices of a bfloat16 checkpoint. */
  final DataType frozenType;

  private final String words;

  TensorCores(DataType frozenType, String words) {
    this.frozenType = frozenType;
    this.words = words;
  }

  @Override
  public String toString() {
    return words;
  }
}
