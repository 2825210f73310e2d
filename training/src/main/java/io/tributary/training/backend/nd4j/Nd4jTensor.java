package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.Tensor;
import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.Objects;
import org.bytedeco.javacpp.Pointer;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.shape.options.ArrayOptionsHelper;
import org.nd4j.nativeblas.OpaqueDataBuffer;

/**
 * A row-major view of one of ND4J's buffers. ND4J's own views would each keep their shape for ever,
 * and give their buffer a copy in main memory.
 */
final class Nd4jTensor implements Tensor {
  private final Allocation memory;
  private final long offset;
  private final long[] shape;
  private final long[] strides;

  /** Whether the memory after its last row is spare, so that an operation may overwrite it. */
  final boolean hasSpareRows;

  private Nd4jTensor(
      Allocation memory, long offset, long[] shape, long[] strides, boolean hasSpareRows) {
    this.memory = memory;
    this.offset = offset;
    this.shape = shape;
    this.strides = strides;
    this.hasSpareRows = hasSpareRows;
    Objects.checkFromIndexSize(offset, extent(), memory.length); // no kernel checks this
  }

  /** The start of a buffer whose other values nobody needs. */
  static Nd4jTensor of(Allocation memory, long... shape) {
    return new Nd4jTensor(memory, 0, shape, denseStrides(shape), true);
  }

  static Nd4jTensor array(Tensor tensor) {
    return (Nd4jTensor) tensor;
  }

  private static long[] denseStrides(long[] shape) {
    long[] strides = new long[shape.length];
    long stride = 1;
    for (int axis = shape.length - 1; axis >= 0; axis--) {
      strides[axis] = stride;
      stride *= shape[axis];
    }
    return strides;
  }

  DataType dataType() {
    return memory.type;
  }

  long[] shape() {
    return shape.clone();
  }

  int rank() {
    return shape.length;
  }

  /** The size of an axis; −1 is the last. */
  long size(int axis) {
    return shape[Math.floorMod(axis, rank())];
  }

  long stride(int axis) {
    return strides[Math.floorMod(axis, rank())];
  }

  long length() {
    return length(shape);
  }

  static long length(long[] shape) {
    long length = 1;
    for (long size : shape) {
      length = Math.multiplyExact(length, size);
    }
    return length;
  }

  /** How many values lie from its first to its last. */
  long extent() {
    long extent = 1;
    for (int axis = 0; axis < rank(); axis++) {
      extent += (shape[axis] - 1) * strides[axis];
    }
    return extent;
  }

  boolean isDense() {
    long[] dense = denseStrides(shape);
    for (int axis = 0; axis < rank(); axis++) {
      if (shape[axis] > 1 && strides[axis] != dense[axis]) {
        return false;
      }
    }
    return true;
  }

  /** The same dense values in another shape. */
  Nd4jTensor reshape(long... other) {
    if (!isDense() || length(other) != length()) {
      throw cannotBecome(other);
    }
    return new Nd4jTensor(memory, offset, other, denseStrides(other), hasSpareRows);
  }

  /** Repeats each axis of size 1, without a copy. */
  Nd4jTensor broadcast(long... other) {
    long[] repeated = strides.clone();
    for (int axis = 0; axis < rank(); axis++) {
      if (other.length != rank() || (shape[axis] != other[axis] && shape[axis] != 1)) {
        throw cannotBecome(other);
      }
      repeated[axis] = shape[axis] == other[axis] ? strides[axis] : 0;
    }
    return new Nd4jTensor(memory, offset, other, repeated, false);
  }

  private IllegalArgumentException cannotBecome(long[] other) {
    return new IllegalArgumentException(
        "a tensor of shape %s and strides %s cannot take the shape %s"
            .formatted(Arrays.toString(shape), Arrays.toString(strides), Arrays.toString(other)));
  }

  /** A part of an axis. */
  Nd4jTensor slice(int axis, long first, long count) {
    Objects.checkFromIndexSize(first, count, shape[axis]);
    return resized(axis, first, count);
  }

  /** Whether its buffer would hold it with so many rows. */
  boolean hasRoomFor(long rows) {
    return offset + extent() + (rows - shape[0]) * strides[0] <= memory.length;
  }

  /** The same with further rows, whose values mean nothing. */
  Nd4jTensor extendedTo(long rows) {
    return resized(0, 0, rows);
  }

  private Nd4jTensor resized(int axis, long first, long count) {
    long[] other = shape();
    other[axis] = count;
    // One row of some columns counts as dense, but the row's other columns follow it.
    boolean spare =
        hasSpareRows && (axis == 0 ? first + count == shape[0] && isDense() : shape[0] > 1);
    return new Nd4jTensor(memory, offset + first * strides[axis], other, strides, spare);
  }

  @Override
  public int rows() {
    return Math.toIntExact(shape[0]);
  }

  @Override
  public Nd4jTensor rows(int first, int count) {
    return slice(0, first, count);
  }

  @Override
  public int columns() {
    return Math.toIntExact(shape[1]);
  }

  @Override
  public Nd4jTensor columns(int first, int count) {
    return slice(1, first, count);
  }

  Pointer pointer() {
    return memory.pointer(offset);
  }

  /** ND4J's handle, which the caller deletes. */
  OpaqueDataBuffer handle() {
    return memory.handle(offset);
  }

  long[] shapeInfo() {
    return shapeInfo(dataType(), shape, isDense() ? denseStrides(shape) : strides);
  }

  /** ND4J's description of a layout: rank, sizes, strides, type, element-wise stride and order. */
  static long[] shapeInfo(DataType type, long[] shape, long[] strides) {
    return LongBuffer.allocate(2 * shape.length + 4)
        .put(shape.length)
        .put(shape)
        .put(strides)
        .put(ArrayOptionsHelper.setOptionBit(0, type))
        .put(Arrays.equals(strides, denseStrides(shape)) ? 1 : 0)
        .put('c')
        .array();
  }

  @Override
  public void free() {
    memory.free();
  }
}
