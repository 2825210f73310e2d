package io.tributary.training.backend.nd4j;

import static org.nd4j.linalg.indexing.NDArrayIndex.interval;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ndarray.INDArray;

/**
 * The named arrays that one engine uses again in each micro-batch, so that a step allocates nothing
 * once it has seen its largest shapes.
 */
final class Buffers {
  /** Views cost as much as a small operation, so each buffer keeps those of some recent shapes. */
  private static final int MAX_VIEWS = 16;

  private record Buffer(INDArray flat, Map<List<Long>, INDArray> views) {}

  private final Map<String, Buffer> byName = new HashMap<>();

  /** A dense float32 array with undefined values, valid until its name is asked for again. */
  INDArray take(String name, long... shape) {
    return take(name, DataType.FLOAT, shape);
  }

  /** The same in another type; a name has one type. */
  INDArray take(String name, DataType type, long... shape) {
    long size = Arrays.stream(shape).reduce(1, Math::multiplyExact);
    Buffer buffer = byName.get(name);
    if (buffer == null || buffer.flat.length() < size) {
      if (buffer != null) {
        byName.remove(name);
        buffer.flat.close();
      }
      buffer = new Buffer(Nd4jTensor.newArray(type, capacity(size)), new HashMap<>());
      byName.put(name, buffer);
    }
    if (buffer.views.size() > MAX_VIEWS) {
      buffer.views.clear();
    }
    INDArray flat = buffer.flat;
    return buffer.views.computeIfAbsent(
        Arrays.stream(shape).boxed().toList(),
        any -> flat.get(interval(0, size)).reshape('c', shape));
  }

  /** At most a sixteenth more, so that lengths which creep up do not allocate each time. */
  private static long capacity(long size) {
    long step = Math.max(16, Long.highestOneBit(size) / 16);
    return (size + step - 1) / step * step;
  }

  void free() {
    byName.values().forEach(buffer -> buffer.flat.close());
    byName.clear();
  }
}
