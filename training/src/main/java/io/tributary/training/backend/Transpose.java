package io.tributary.training.backend;

/** Which operand of a matmul is transposed. */
public enum Transpose {
  NEITHER,
  FIRST,
  SECOND
}
