package io.tributary.training.pretrained.formats;

import io.tributary.common.tensor.Float16;
import io.tributary.training.kernels.Simd;
import io.tributary.training.mapping.Placement;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * An open file of named tensors, of whatever format: {@link SafetensorsFile} and {@link TorchFile}
 * find where the tensors lie, and this reads them, one buffer of {@value #BUFFER_BYTES} bytes at a
 * time, to where they are wanted. The file itself is never held in memory.
 */
public final class TensorFile implements AutoCloseable {
  private static final int BUFFER_BYTES = 256 * 1024;

  private final Path path;
  private final List<ByteSource> channels = new ArrayList<>();
  private final Map<String, ByteSource> channelOf = new HashMap<>();
  private final Map<String, StoredTensor> tensors;
  private final ByteBuffer buffer =
      ByteBuffer.allocate(BUFFER_BYTES).order(ByteOrder.LITTLE_ENDIAN);

  /** Takes over an open channel. */
  TensorFile(Path path, ByteSource channel, Map<String, StoredTensor> tensors) {
    this.path = path;
    this.tensors = new LinkedHashMap<>(tensors);
    channels.add(channel);
    tensors.keySet().forEach(name -> channelOf.put(name, channel));
  }

  /** One without tensors. */
  public TensorFile(Path path) {
    this.path = path;
    this.tensors = new LinkedHashMap<>();
  }

  /** Takes over another shard of the same model. */
  void add(TensorFile shard) {
    channels.addAll(shard.channels);
    channelOf.putAll(shard.channelOf);
    shard.tensors.forEach((name, tensor) -> {
      if (tensors.put(name, tensor) != null) {
        throw Malformed.file(
            shard.path, "tensor " + Malformed.shown(name) + " is in another shard too");
      }
    });
  }

  /** From now on a tensor has another name. */
  public void rename(String name, String other) {
    tensors.put(other, tensors.remove(name));
    channelOf.put(other, channelOf.remove(name));
  }

  /** Reads some values of a tensor, in the order of the file. */
  public void readValues(String name, long first, float[] into, int count) {
    StoredTensor tensor = require(name);
    Objects.checkFromIndexSize(first, count, tensor.size());
    if (!readInBulk(name, tensor, first, into, count)) {
      copy(name, tensor, first, into, Placement.vector(0, count));
    }
  }

  /**
   * False if the values must be read one by one: for their type, or to name one that is not finite.
   */
  private boolean readInBulk(
      String name, StoredTensor tensor, long first, float[] into, int count) {
    if (tensor.type() == StoredTensor.NumberType.FLOAT16) {
      return false;
    }
    int width = tensor.type().bytes();
    for (int at = 0; at < count; at += BUFFER_BYTES / width) {
      int values = Math.min(BUFFER_BYTES / width, count - at);
      fill(channelOf.get(name), tensor.offset() + (first + at) * width, values * width);
      if (width == Float.BYTES) {
        buffer.flip().asFloatBuffer().get(into, at, values);
      } else {
        short[] bits = new short[values];
        buffer.flip().asShortBuffer().get(bits);
        Simd.KERNELS.widen(bits, into, at, values);
      }
    }
    return Double.isFinite(Simd.KERNELS.sum(into, count));
  }

  public Path path() {
    return path;
  }

  /** All tensors by name, in the order of the file's list. */
  public Map<String, StoredTensor> tensors() {
    return tensors;
  }

  /** The shape of a tensor, if there is one of that name. */
  public Optional<List<Long>> shape(String name) {
    return Optional.ofNullable(tensors.get(name)).map(StoredTensor::shape);
  }

  /**
   * Checks that a tensor can be read.
   *
   * @param shape what it must have
   * @throws io.tributary.common.config.UserErrorException when it is missing, of another shape, or
   *     of a type that is not floating
   */
  public StoredTensor require(String name, List<Long> shape) {
    StoredTensor tensor = require(name);
    if (!tensor.shape().equals(shape)) {
      throw wrongShape(name, tensor, "must have " + shape);
    }
    return tensor;
  }

  /**
   * Checks that the first rows of a matrix can be read.
   *
   * @throws io.tributary.common.config.UserErrorException as {@link #require(String, List)}
   */
  public StoredTensor requireRows(String name, int rows, int columns) {
    StoredTensor tensor = require(name);
    List<Long> shape = tensor.shape();
    if (shape.size() != 2 || shape.get(0) < rows || shape.get(1) != columns) {
      throw wrongShape(name, tensor, "must have at least " + rows + " rows of " + columns);
    }
    return tensor;
  }

  /**
   * Reads a whole tensor.
   *
   * @param shape what it must have
   * @throws io.tributary.common.config.UserErrorException as {@link #require(String, List)}, and
   *     when it holds a value that is not finite, or cannot be read
   */
  public void read(String name, List<Long> shape, float[] target, Placement where) {
    StoredTensor tensor = require(name, shape);
    if (tensor.size() != where.size()) {
      throw new IllegalArgumentException(name + " has " + shape + " but goes to " + where);
    }
    copy(name, tensor, 0, target, where);
  }

  /**
   * Reads the first rows of a matrix.
   *
   * @param where its rows are read, its columns must be all
   * @throws io.tributary.common.config.UserErrorException as {@link #read}
   */
  public void readRows(String name, float[] target, Placement where) {
    copy(name, requireRows(name, where.rows(), where.columns()), 0, target, where);
  }

  private RuntimeException wrongShape(String name, StoredTensor tensor, String expected) {
    return Malformed.unsupported(
        path,
        "tensor " + Malformed.shown(name) + " has shape " + tensor.shape() + " but " + expected);
  }

  private StoredTensor require(String name) {
    StoredTensor tensor = tensors.get(name);
    if (tensor == null) {
      throw Malformed.unsupported(path, "tensor " + Malformed.shown(name) + " is missing");
    }
    if (!tensor.type().readable()) {
      throw Malformed.unsupported(
          path,
          "tensor "
              + Malformed.shown(name)
              + " has numbers of type "
              + Malformed.shown(tensor.typeName())
              + " but float32, float16 and bfloat16 are read: convert the model");
    }
    return tensor;
  }

  private void copy(String name, StoredTensor tensor, long first, float[] target, Placement where) {
    if (where.last() >= target.length || where.offset() < 0) {
      throw new IllegalArgumentException(where + " lies outside " + target.length + " values");
    }
    int width = tensor.type().bytes();
    long at = first;
    long end = first + where.size();
    int row = 0;
    int column = 0;
    while (at < end) {
      int values = (int) Math.min(BUFFER_BYTES / width, end - at);
      fill(channelOf.get(name), tensor.offset() + at * width, values * width);
      for (int i = 0; i < values; i++) {
        float value = tensor.type().at(buffer, i * width);
        if (!Float.isFinite(value)) {
          throw Malformed.file(
              path,
              "tensor " + Malformed.shown(name) + " has the value " + value + " at " + (at + i));
        }
        target[where.at(row, column)] = value;
        if (++column == where.columns()) {
          column = 0;
          row++;
        }
      }
      at += values;
    }
  }

  private void fill(ByteSource channel, long from, int bytes) {
    buffer.clear().limit(bytes);
    try {
      channel.read(from, buffer);
    } catch (IOException e) {
      throw Malformed.file(path, "cannot be read (" + e.getMessage() + ")", e);
    }
  }

  @Override
  public void close() {
    try {
      for (ByteSource channel : channels) {
        channel.close();
      }
    } catch (IOException e) {
      throw new IllegalStateException("closing a file that was only read", e);
    }
  }

  /**
   * Where a file keeps a tensor.
   *
   * @param type how its numbers are stored
   * @param typeName what the file calls the type, for messages
   * @param shape dimensions; none for a single number
   * @param offset its first byte in the file
   */
  public record StoredTensor(NumberType type, String typeName, List<Long> shape, long offset) {
    public StoredTensor {
      shape = List.copyOf(shape);
    }

    /** Number of values; the readers have checked that the bytes fit into the file. */
    public long size() {
      long size = 1;
      for (long dimension : shape) {
        size *= dimension;
      }
      return size;
    }

    /**
     * Bytes of a shape, or -1 if no file could hold them.
     *
     * @param shape non-negative dimensions
     */
    static long bytesOf(NumberType type, List<Long> shape) {
      long bytes = type.bytes();
      try {
        for (long dimension : shape) {
          bytes = Math.multiplyExact(bytes, dimension);
        }
        return bytes;
      } catch (ArithmeticException e) {
        return -1;
      }
    }

    /**
     * How a file of weights stores a number. Files also hold tensors that are no weights (position
     * ids, causal masks), so every type has its size; only the three floating ones are ever read.
     */
    public enum NumberType {
      /** IEEE 754 single precision. */
      FLOAT32(4, true),
      /** IEEE 754 half precision: 5 bits of exponent, 10 of fraction. */
      FLOAT16(2, true),
      /** The upper half of a single: 8 bits of exponent, 7 of fraction. */
      BFLOAT16(2, true),
      /** Eight bytes of anything else. */
      OTHER_8(8, false),
      /** Four bytes of anything else. */
      OTHER_4(4, false),
      /** Two bytes of anything else. */
      OTHER_2(2, false),
      /** One byte of anything else. */
      OTHER_1(1, false);

      private final int bytes;
      private final boolean readable;

      NumberType(int bytes, boolean readable) {
        this.bytes = bytes;
        this.readable = readable;
      }

      /** Bytes of one number. */
      int bytes() {
        return bytes;
      }

      /** Whether {@link #at} gives its value. */
      public boolean readable() {
        return readable;
      }

      /** The number that begins at a byte of a little-endian buffer; exact for every type. */
      float at(ByteBuffer buffer, int index) {
        return switch (this) {
          case FLOAT32 -> buffer.getFloat(index);
          case FLOAT16 -> Float16.value(buffer.getShort(index));
          case BFLOAT16 -> Float.intBitsToFloat(buffer.getShort(index) << 16);
          default -> throw new IllegalStateException(this + " is not read");
        };
      }
    }
  }
}
