package io.tributary.training.samediff;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.factory.Nd4j;

/** The arrays that the attention layers of one graph use one after the other. */
@NullMarked
final class ScratchArrays {
  private final Map<String, INDArray> arrays = new HashMap<>();

  /** Returns an array that any layer may overwrite. It holds zeros at first. */
  INDArray array(String name, DataType type, long length) {
    return arrays.computeIfAbsent(name + "/" + length, key -> Nd4j.create(type, length));
  }

  long values() {
    return arrays.values().stream().mapToLong(INDArray::length).sum();
  }

  /** Frees the arrays of all layers; the next run makes new ones. */
  void release() {
    arrays.values().forEach(INDArray::close);
    arrays.clear();
  }
}
