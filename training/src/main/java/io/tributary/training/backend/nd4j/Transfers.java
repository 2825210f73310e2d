package io.tributary.training.backend.nd4j;

import java.util.HashMap;
import java.util.Map;
import java.util.function.ObjIntConsumer;
import org.bytedeco.javacpp.FloatPointer;
import org.bytedeco.javacpp.IntPointer;
import org.bytedeco.javacpp.Pointer;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.concurrency.AffinityManager.Location;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.factory.Nd4j;

/**
 * Every copy between the host and the device, counted.
 *
 * <p>On a GPU an array has a side on the host too, and ND4J copies the whole buffer to the side
 * that is read next. So each array here is dense, begins its buffer, and is written on one side
 * only. On a CPU both sides are the same memory.
 */
final class Transfers {
  private final Buffers buffers;
  private final Map<Float, INDArray> constants = new HashMap<>();
  private long count;

  Transfers(Buffers buffers) {
    this.buffers = buffers;
  }

  /** Uploads and downloads so far. */
  long count() {
    return count;
  }

  /** The array that an upload of this name and shape writes. */
  INDArray destination(String name, long... shape) {
    return buffers.take("upload." + name, shape);
  }

  /** The first values in this shape, valid until the name is used again. Never to be written. */
  INDArray upload(String name, float[] values, long... shape) {
    INDArray array = destination(name, shape);
    new FloatPointer(onHost(array)).position(0).put(values, 0, (int) array.length());
    Nd4j.getAffinityManager().tagLocation(array, Location.HOST);
    return array;
  }

  /** The same for a vector of indices. */
  INDArray upload(String name, int[] indices) {
    INDArray array = buffers.take("indices." + name, DataType.INT32, indices.length);
    new IntPointer(onHost(array)).position(0).put(indices, 0, indices.length);
    Nd4j.getAffinityManager().tagLocation(array, Location.HOST);
    return array;
  }

  /** A number on the device. It is uploaded once, where a Java number would be with each call. */
  INDArray constant(double value) {
    return constants.computeIfAbsent(
        (float) value, number -> upload("constant " + number, new float[] {number}, 1));
  }

  /** Reads all values of an array of {@link Buffers}. */
  void download(INDArray array, float[] into) {
    new FloatPointer(onHost(array)).position(0).get(into, 0, (int) array.length());
  }

  /** The same row by row, for a matrix that may be too large for the heap. */
  void download(INDArray matrix, ObjIntConsumer<float[]> eachRow) {
    FloatPointer host = new FloatPointer(onHost(matrix));
    float[] values = new float[(int) matrix.size(1)];
    for (int row = 0; row < matrix.size(0); row++) {
      host.position((long) row * values.length).get(values);
      eachRow.accept(values, row);
    }
  }

  private Pointer onHost(INDArray array) {
    count++;
    Nd4j.getExecutioner().commit(); // an operation may still be using the array
    Nd4j.getAffinityManager().ensureLocation(array, Location.HOST);
    return array.data().pointer();
  }
}
