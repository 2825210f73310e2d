package io.tributary.common.head;

import io.tributary.common.store.FloatFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * A vector in the layout of a head, read in blocks of whole rows. A large one is never in memory:
 * each block is computed or read from a file when it is asked for. Nobody may change a block.
 */
public final class Coefficients {
  final HeadShape shape;
  private final IntFunction<float[]> blocks;

  Coefficients(HeadShape shape, IntFunction<float[]> blocks) {
    this.shape = shape;
    if (shape.isLarge()) {
      this.blocks = blocks;
    } else {
      float[] only = blocks.apply(0);
      this.blocks = any -> only;
    }
  }

  public static Coefficients of(HeadShape shape, float[] values) {
    return new Coefficients(
        shape,
        block ->
            Arrays.copyOfRange(
                values, shape.row(shape.firstOf(block)), shape.row(shape.firstOf(block + 1))));
  }

  static Coefficients zeros(HeadShape shape) {
    return new Coefficients(shape, block -> new float[shape.row(shape.outputsOf(block))]);
  }

  /** Asks for each output's row, in ascending order. */
  static Coefficients ofRows(HeadShape shape, IntFunction<float[]> rows) {
    return zeros(shape).mapRows((output, zeros) -> rows.apply(output));
  }

  /** Returns the vector of this shape that begins at a place in a file, which must stay open. */
  public Coefficients readFrom(FloatFile file, long at) {
    HeadShape same = shape;
    return new Coefficients(
        same,
        block -> {
          float[] values = new float[same.row(same.outputsOf(block))];
          try {
            file.read(at + same.row(same.firstOf(block)), values, 0, values.length);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          return values;
        });
  }

  public int size() {
    return shape.size();
  }

  float[] block(int index) {
    return blocks.apply(index);
  }

  public float[] toArray() {
    FloatBuffer all = FloatBuffer.allocate(size());
    for (int block = 0; block < shape.blocks(); block++) {
      all.put(block(block));
    }
    return all.array();
  }

  /** Returns {@code this + factor · other}. */
  Coefficients plus(double factor, Coefficients other) {
    return new Coefficients(shape, block -> Dense.plus(block(block), factor, other.block(block)));
  }

  Coefficients times(double factor) {
    return zeros(shape).plus(factor, this);
  }

  double dot(Coefficients other) {
    double sum = 0;
    for (int block = 0; block < shape.blocks(); block++) {
      sum += Dense.dot(block(block), other.block(block));
    }
    return sum;
  }

  /** Makes an output's new row. It may change the old one. */
  interface RowChange {
    float[] apply(int output, float[] row);
  }

  Coefficients mapRows(RowChange change) {
    return new Coefficients(
        shape,
        block -> {
          float[] values = block(block);
          FloatBuffer result = FloatBuffer.allocate(values.length);
          for (int i = 0; i < shape.outputsOf(block); i++) {
            result.put(
                change.apply(
                    shape.firstOf(block) + i,
                    Arrays.copyOfRange(values, shape.row(i), shape.row(i + 1))));
          }
          return result.array();
        });
  }

  /** Gives copies of single rows, which is quick in ascending order. */
  IntFunction<float[]> rows() {
    Map<Integer, float[]> last = new HashMap<>();
    return output -> {
      int block = output / shape.firstOf(1);
      last.keySet().removeIf(other -> other != block);
      int row = output - shape.firstOf(block);
      return Arrays.copyOfRange(
          last.computeIfAbsent(block, this::block), shape.row(row), shape.row(row + 1));
    };
  }

  /**
   * Centres each column over the classes, which changes no softmax and can only lower the ridge.
   */
  Coefficients centred() {
    if (shape.loss() != HeadShape.Loss.SOFTMAX) {
      return this;
    }
    float[] means = meanRow(any -> true);
    return mapRows((output, row) -> Dense.plus(row, -1, means));
  }

  float[] meanRow(IntPredicate counts) {
    double[] sums = new double[shape.width() + 1];
    IntFunction<float[]> rows = rows();
    int[] outputs = IntStream.range(0, shape.outputs()).filter(counts).toArray();
    for (int output : outputs) {
      float[] row = rows.apply(output);
      for (int i = 0; i < sums.length; i++) {
        sums[i] += row[i];
      }
    }
    float[] means = new float[sums.length];
    for (int i = 0; i < sums.length; i++) {
      means[i] = (float) (sums[i] / Math.max(1, outputs.length));
    }
    return means;
  }
}
