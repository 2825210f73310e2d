package io.tributary.training.peft;

import io.tributary.training.export.SafetensorsOutput;
import io.tributary.training.export.WeightType;
import io.tributary.training.pretrained.formats.TensorFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A tensor whose rows are computed when they are written, so that no model is ever in memory. */
record LazyTensor(List<Long> shape, Source source) {
  /** Gives one row; a vector has one. */
  interface Source {
    void read(int row, float[] into);
  }

  static LazyTensor stored(TensorFile file, String name) {
    return new LazyTensor(
        file.shape(name).orElseThrow(),
        (row, into) -> file.readValues(name, (long) row * into.length, into, into.length));
  }

  int rows() {
    return Math.toIntExact(
        shape.stream().limit(Math.max(0, shape.size() - 1)).reduce(1L, Math::multiplyExact));
  }

  int columns() {
    return shape.isEmpty() ? 1 : Math.toIntExact(shape.get(shape.size() - 1));
  }

  long bytes() {
    return (long) rows() * columns() * Float.BYTES;
  }

  private float[][] loaded() {
    float[][] all = new float[rows()][columns()];
    for (int row = 0; row < all.length; row++) {
      source.read(row, all[row]);
    }
    return all;
  }

  /** Of a small matrix. */
  LazyTensor transposed() {
    float[][] all = loaded();
    return new LazyTensor(
        List.of(shape.get(1), shape.get(0)),
        (row, into) -> {
          for (int i = 0; i < into.length; i++) {
            into[i] = all[i][row];
          }
        });
  }

  /** This plus scale · left · right. */
  LazyTensor plus(double scale, LazyTensor left, LazyTensor right) {
    float[][] factors = left.loaded();
    float[][] directions = right.loaded();
    return new LazyTensor(
        shape,
        (row, into) -> {
          source.read(row, into);
          for (int r = 0; r < directions.length; r++) {
            float factor = (float) (scale * factors[row][r]);
            float[] direction = directions[r];
            for (int i = 0; i < into.length; i++) {
              into[i] += factor * direction[i];
            }
          }
        });
  }

  /** With each row, or each column, scaled to a given length, as in DoRA. */
  LazyTensor withLengths(LazyTensor lengths, boolean ofColumns) {
    float[] wanted = lengths.loaded()[0];
    double[] squares = new double[wanted.length];
    float[] values = new float[columns()];
    for (int row = 0; row < rows(); row++) {
      source.read(row, values);
      for (int i = 0; i < values.length; i++) {
        squares[ofColumns ? i : row] += (double) values[i] * values[i];
      }
    }
    for (int i = 0; i < wanted.length; i++) {
      wanted[i] /= (float) Math.sqrt(squares[i]);
    }
    return new LazyTensor(
        shape,
        (row, into) -> {
          source.read(row, into);
          for (int i = 0; i < into.length; i++) {
            into[i] *= wanted[ofColumns ? i : row];
          }
        });
  }

  /** With some rows replaced. */
  LazyTensor withRows(List<Integer> ids, LazyTensor replacements) {
    return new LazyTensor(
        shape,
        (row, into) -> {
          int at = ids.indexOf(row);
          if (at < 0) {
            source.read(row, into);
          } else {
            replacements.source.read(at, into);
          }
        });
  }

  /** Writes a safetensors file in float32. */
  static void write(Map<String, LazyTensor> tensors, OutputStream out) throws IOException {
    Map<String, List<Integer>> shapes = new LinkedHashMap<>();
    tensors.forEach(
        (name, each) -> shapes.put(name, each.shape.stream().map(Math::toIntExact).toList()));
    SafetensorsOutput.writeHeader(out, shapes, WeightType.F32);
    for (LazyTensor tensor : tensors.values()) {
      float[] values = new float[tensor.columns()];
      ByteBuffer bytes = ByteBuffer.allocate(values.length * Float.BYTES);
      bytes.order(ByteOrder.LITTLE_ENDIAN);
      for (int row = 0, rows = tensor.rows(); row < rows; row++) {
        tensor.source.read(row, values);
        bytes.asFloatBuffer().put(values);
        out.write(bytes.array());
      }
    }
  }
}
