package io.tributary.training.backend.nd4j;

import java.nio.FloatBuffer;
import java.util.function.ObjIntConsumer;
import org.bytedeco.javacpp.FloatPointer;
import org.bytedeco.javacpp.LongPointer;
import org.nd4j.linalg.api.buffer.DataType;

/** Every copy between the host and the device, counted. Each moves only its tensor's own values. */
final class Transfers {
  /** How many values pass through the host's native memory at once. */
  private static final int CHUNK = 1 << 20;

  private final Device device;
  private final Buffers buffers;
  private final FloatPointer staging = new FloatPointer(CHUNK);
  private long count;

  Transfers(Device device, Buffers buffers) {
    this.device = device;
    this.buffers = buffers;
  }

  /** Uploads and downloads so far. */
  long count() {
    return count;
  }

  /** The first values in this shape, valid until the name is used again. */
  Nd4jTensor upload(String name, float[] values, long... shape) {
    Nd4jTensor array = buffers.take("upload." + name, shape);
    upload(values, array);
    return array;
  }

  /** Fills a dense tensor with the first values. */
  void upload(float[] values, Nd4jTensor into) {
    inChunks(
        into, (chunk, first) -> device.upload(staging.put(values, first, chunk.rows()), chunk));
  }

  /** A vector of integers, valid until the name is used again. */
  Nd4jTensor upload(String name, long[] values) {
    count++;
    Nd4jTensor array = buffers.take("integers." + name, DataType.INT64, values.length);
    try (LongPointer host = new LongPointer(values)) {
      device.upload(host, array);
    }
    return array;
  }

  /** Consecutive numbers in this shape, valid until the name is used again. */
  Nd4jTensor range(String name, int first, int rows, int columns) {
    float[] values = new float[rows * columns];
    for (int i = 0; i < values.length; i++) {
      values[i] = (float) first + i;
    }
    return upload(name, values, rows, columns);
  }

  /** Reads a dense tensor. */
  float[] download(Nd4jTensor array) {
    float[] values = new float[Math.toIntExact(array.length())];
    download(array, values);
    return values;
  }

  void download(Nd4jTensor array, float[] into) {
    inChunks(
        array,
        (chunk, first) -> {
          device.download(chunk, staging);
          staging.get(into, first, chunk.rows());
        });
  }

  /** The same row by row, for a matrix that may be too large for the heap. */
  void download(Nd4jTensor matrix, ObjIntConsumer<float[]> eachRow) {
    float[] values = new float[matrix.columns()];
    int step = Math.max(1, CHUNK / values.length);
    for (int first = 0; first < matrix.rows(); first += step) {
      FloatBuffer block =
          FloatBuffer.wrap(download(matrix.rows(first, Math.min(step, matrix.rows() - first))));
      for (int row = first; block.hasRemaining(); row++) {
        block.get(values);
        eachRow.accept(values, row);
      }
    }
  }

  private void inChunks(Nd4jTensor array, ObjIntConsumer<Nd4jTensor> copy) {
    count++;
    Nd4jTensor flat = array.reshape(array.length());
    for (long first = 0; first < flat.rows(); first += CHUNK) {
      copy.accept(flat.slice(0, first, Math.min(CHUNK, flat.rows() - first)), (int) first);
    }
  }

  void close() {
    staging.close();
  }
}
