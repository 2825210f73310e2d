package io.tributary.training.finetune;

import io.tributary.common.config.Checks;
import io.tributary.common.tensor.TensorSpec;
import java.nio.FloatBuffer;
import java.util.Objects;
import org.bytedeco.javacpp.FloatPointer;

/**
 * Rows of floats in native memory, where the BLAS reads them in place; or a block of another
 * matrix.
 */
final class Matrix {
  /** Most values: a buffer counts its bytes in an int. */
  static final int MAX_VALUES = Integer.MAX_VALUE / Float.BYTES;

  final int rows;
  final int columns;

  /** From a value to the one below it. */
  final int stride;

  private final FloatPointer memory;
  private final FloatBuffer values;
  private final int offset;

  private Matrix(
      FloatPointer memory, FloatBuffer values, int offset, int rows, int columns, int stride) {
    this.memory = memory;
    this.values = values;
    this.offset = offset;
    this.rows = rows;
    this.columns = columns;
    this.stride = stride;
  }

  /** A matrix whose values are undefined, so that pages which are never used cost nothing. */
  static Matrix allocate(int rows, int columns) {
    Checks.range("the number of values in a matrix", (long) rows * columns, 1, MAX_VALUES);
    FloatPointer memory = new FloatPointer((long) rows * columns);
    return new Matrix(memory, memory.asBuffer(), 0, rows, columns, columns);
  }

  /** The same in the shape of a tensor; a vector is one row. */
  static Matrix allocate(TensorSpec tensor) {
    int columns = tensor.shape().get(tensor.shape().size() - 1);
    return allocate(tensor.size() / columns, columns);
  }

  Matrix rows(int first, int count) {
    Objects.checkFromIndexSize(first, count, rows);
    return new Matrix(memory, values, offset + first * stride, count, columns, stride);
  }

  Matrix columns(int first, int count) {
    Objects.checkFromIndexSize(first, count, columns);
    return new Matrix(memory, values, offset + first, rows, count, stride);
  }

  FloatPointer pointer() {
    return new FloatPointer(memory).position(offset);
  }

  float[] row(int row) {
    float[] copy = new float[columns];
    get(row, copy);
    return copy;
  }

  void get(int row, float[] into) {
    get(row, into, 0);
  }

  void get(int row, float[] into, int at) {
    values.get(start(row), into, at, columns);
  }

  void put(int row, float[] from) {
    put(row, from, 0);
  }

  void put(int row, float[] from, int at) {
    values.put(start(row), from, at, columns);
  }

  private int start(int row) {
    return offset + Objects.checkIndex(row, rows) * stride;
  }

  /** Writes one row into all. */
  Matrix fill(float[] each) {
    for (int row = 0; row < rows; row++) {
      put(row, each);
    }
    return this;
  }

  Matrix clear() {
    return fill(new float[columns]);
  }

  Matrix assign(Matrix other) {
    for (int row = 0; row < rows; row++) {
      values.put(start(row), other.values, other.start(row), columns);
    }
    return this;
  }

  /**
   * Adds a matrix of this shape; one of a single row is added to each, and into a single row all
   * are added.
   */
  void add(Matrix other) {
    float[] sum = new float[columns];
    float[] term = new float[columns];
    for (int row = 0; row < Math.max(rows, other.rows); row++) {
      get(rows == 1 ? 0 : row, sum);
      other.get(other.rows == 1 ? 0 : row, term);
      Vectors.add(sum, term);
      put(rows == 1 ? 0 : row, sum);
    }
  }

  /** Frees the memory, under all its blocks too. */
  void free() {
    memory.close();
  }
}
