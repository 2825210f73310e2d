package io.tributary.training.backend;

/**
 * A matrix in the memory of a {@link Backend}, or a view of part of one. A vector is one row. Only
 * the back end that made it can read or write its values.
 */
public interface Tensor {
  int rows();

  /** A view of {@code count} rows. */
  Tensor rows(int first, int count);

  int columns();

  /** A view of {@code count} columns. */
  Tensor columns(int first, int count);

  /** Frees a tensor of {@link Backend#allocate}, and with it all its views. */
  void free();
}
