package io.tributary.training.backend.nd4j;

import java.util.HashMap;
import java.util.Map;
import org.nd4j.linalg.api.buffer.DataType;

/**
 * The named arrays that one engine uses again in each micro-batch, so that a step allocates nothing
 * once it has seen its largest shapes.
 */
final class Buffers {
  private final Map<String, Allocation> byName = new HashMap<>();

  /** A dense float32 array with undefined values, valid until its name is asked for again. */
  Nd4jTensor take(String name, long... shape) {
    return take(name, DataType.FLOAT, shape);
  }

  /** The same in another type; a name has one type. */
  Nd4jTensor take(String name, DataType type, long... shape) {
    long needed = Nd4jTensor.length(shape) * 17 / 16; // with the spare rows of FewShapes
    Allocation memory = byName.get(name);
    if (memory == null || memory.length < needed) {
      if (memory != null) {
        byName.remove(name);
        memory.free();
      }
      // Rounding spares an allocation for each batch that is a little longer.
      memory = new Allocation(type, FewShapes.roundUp(needed));
      byName.put(name, memory);
    }
    return Nd4jTensor.of(memory, shape);
  }

  void free() {
    byName.values().forEach(Allocation::free);
    byName.clear();
  }
}
