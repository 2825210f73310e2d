package io.tributary.training.export;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.tensor.Float16;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;

/**
 * A tensor of a file that is to be written. Its values are asked for row by row, so that no second
 * copy of the model is ever in memory.
 *
 * @param name in the file
 * @param shape the first dimension that is not 1 counts the rows, unless it is the last
 * @param source gives the rows; a vector is one row
 */
public record ExportTensor(String name, List<Integer> shape, RowSource source) {
  public ExportTensor {
    shape = List.copyOf(shape);
  }

  /** Gives rows of values. */
  public interface RowSource {
    /**
     * Gives one row.
     *
     * @param into gets {@link ExportTensor#columns} values
     */
    void read(int row, float[] into);
  }

  /** Number of rows. */
  public int rows() {
    return shape.stream().limit(shape.size() - 1L).filter(size -> size != 1).findFirst().orElse(1);
  }

  /** Values of a row. */
  public int columns() {
    return shape.size() <= 2
        ? shape.get(shape.size() - 1)
        : shape.stream().reduce(1, Math::multiplyExact) / rows();
  }

  /** Values of all rows. */
  public long size() {
    return (long) rows() * columns();
  }

  /**
   * Writes all values as little-endian numbers.
   *
   * @param out stays open
   * @throws UserErrorException naming the tensor, when a value does not fit into the type
   */
  public void write(OutputStream out, WeightType type) throws IOException {
    float[] values = new float[columns()];
    ByteBuffer buffer =
        ByteBuffer.allocate(Math.multiplyExact(values.length, bytesOf(type)))
            .order(ByteOrder.LITTLE_ENDIAN);
    for (int row = 0; row < rows(); row++) {
      source.read(row, values);
      buffer.clear();
      for (float value : values) {
        if (type == WeightType.F32) {
          buffer.putFloat(value);
        } else {
          buffer.putShort(half(value));
        }
      }
      out.write(buffer.array());
    }
  }

  /** Bytes of one number. */
  public static int bytesOf(WeightType type) {
    return switch (type) {
      case F32 -> Float.BYTES;
      case F16 -> Short.BYTES;
    };
  }

  private short half(float value) {
    short half = Float16.nearest(value);
    if (!Float.isFinite(Float16.value(half))) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          "tensor "
              + name
              + " has the value "
              + value
              + " but f16 goes up to "
              + Float16.MAX_VALUE
              + ": export as f32");
    }
    return half;
  }

  /** The same under another name. */
  public ExportTensor named(String other) {
    return new ExportTensor(other, shape, source);
  }

  /** As many rows, read from other places: row i from {@code order[i]}. */
  public ExportTensor reordered(int[] order) {
    return new ExportTensor(name, shape, (row, into) -> source.read(order[row], into));
  }
}
