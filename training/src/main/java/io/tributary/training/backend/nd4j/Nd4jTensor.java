package io.tributary.training.backend.nd4j;

import static org.nd4j.linalg.indexing.NDArrayIndex.all;
import static org.nd4j.linalg.indexing.NDArrayIndex.interval;

import io.tributary.training.backend.Tensor;
import java.util.Objects;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.factory.Nd4j;

/** A row-major matrix in an ND4J array, or a view of part of one. */
final class Nd4jTensor implements Tensor {
  /** (rows, columns). */
  final INDArray array;

  private final int rows;
  private final int columns;

  Nd4jTensor(INDArray array) {
    this.array = array;
    this.rows = (int) array.size(0);
    this.columns = (int) array.size(1);
  }

  /** A new array with undefined values, outside any workspace of the caller's. */
  static INDArray newArray(DataType type, long... shape) {
    return Nd4j.createUninitializedDetached(type, 'c', shape);
  }

  static INDArray array(Tensor tensor) {
    return ((Nd4jTensor) tensor).array;
  }

  @Override
  public int rows() {
    return rows;
  }

  @Override
  public Nd4jTensor rows(int first, int count) {
    Objects.checkFromIndexSize(first, count, rows);
    return count == rows ? this : new Nd4jTensor(array.get(interval(first, first + count), all()));
  }

  @Override
  public int columns() {
    return columns;
  }

  @Override
  public Nd4jTensor columns(int first, int count) {
    Objects.checkFromIndexSize(first, count, columns);
    return count == columns
        ? this
        : new Nd4jTensor(array.get(all(), interval(first, first + count)));
  }

  @Override
  public void free() {
    array.close();
  }
}
