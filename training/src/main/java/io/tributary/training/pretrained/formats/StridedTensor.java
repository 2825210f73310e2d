package io.tributary.training.pretrained.formats;

import io.tributary.training.pretrained.formats.TorchObjects.StorageType;
import io.tributary.training.pretrained.formats.TorchObjects.Tensor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Brings the values of a PyTorch tensor into row-major order, a block of rows at a time. This is no
 * rare case: a checkpoint that was converted from TensorFlow stores its matrices transposed.
 */
@NullMarked
final class StridedTensor {
  /** Most bytes of one row, since a block has at least one. */
  static final int MAX_ROW_BYTES = 64 << 20;

  private static final int BLOCK_BYTES = 4 << 20;
  private static final int WINDOW_BYTES = 8 << 10;

  /** A dimension, with the bytes between its neighbours in the file and in row-major order. */
  private record Axis(long size, long stored, long ordered) {}

  private final ByteSource file;
  private final StorageType type;
  private final long start;
  private final long end;
  private final long bytes;
  private final List<Axis> axes = new ArrayList<>(); // The first one counts the rows.

  /** The tensor must have values, and its bytes must fit into a long. */
  StridedTensor(ByteSource file, Tensor tensor, long storageStart) {
    this.file = file;
    this.type = tensor.storage().type();
    this.start = storageStart + tensor.offset() * type.storedBytes;
    this.end = storageStart + tensor.storage().bytes();
    this.bytes = tensor.size() * type.convertedBytes();
    long inner = 1;
    boolean contiguous = true;
    for (int i = tensor.shape().size() - 1; i >= 0; i--) {
      long size = tensor.shape().get(i);
      long stride = tensor.strides().get(i);
      if (size > 1) {
        axes.add(0, new Axis(size, stride * type.storedBytes, inner * type.convertedBytes()));
        contiguous &= stride == inner;
        inner *= size;
      }
    }
    if (contiguous) {
      axes.clear();
      axes.add(new Axis(tensor.size(), type.storedBytes, type.convertedBytes()));
    }
  }

  long bytes() {
    return bytes;
  }

  long rowBytes() {
    return axes.get(0).ordered();
  }

  /** Whether the file holds the very bytes that are wanted, from {@link #start} on. */
  boolean isStoredInOrder() {
    return axes.size() == 1
        && axes.get(0).stored() == type.storedBytes
        && type != StorageType.DOUBLE;
  }

  long start() {
    return start;
  }

  /** The first byte of the block that holds a byte. */
  long blockStart(long at) {
    return at - at % blockBytes();
  }

  private long blockBytes() {
    return Math.max(1, BLOCK_BYTES / rowBytes()) * rowBytes();
  }

  /** Returns the block that begins at a {@link #blockStart}. */
  byte[] block(long first) throws IOException {
    byte[] block = new byte[(int) Math.min(blockBytes(), bytes - first)];
    Axis rows = axes.get(0);
    List<Axis> walk = new ArrayList<>(axes);
    walk.set(0, new Axis(block.length / rowBytes(), rows.stored(), rows.ordered()));
    // The longest stride comes first, so that the file is read forwards.
    walk.sort(Comparator.comparingLong(Axis::stored).reversed());
    new Gathering(block).copy(walk, start + first / rowBytes() * rows.stored(), 0);
    return block;
  }

  /** Fills a block through a small window on the file. */
  private final class Gathering {
    private final ByteBuffer block;
    private final ByteBuffer window =
        ByteBuffer.allocate((int) Math.min(WINDOW_BYTES, end - start))
            .order(ByteOrder.LITTLE_ENDIAN)
            .limit(0);
    private long windowStart;

    Gathering(byte[] block) {
      this.block = ByteBuffer.wrap(block).order(ByteOrder.LITTLE_ENDIAN);
    }

    void copy(List<Axis> walk, long from, long to) throws IOException {
      Axis axis = walk.get(0);
      List<Axis> inner = walk.subList(1, walk.size());
      boolean innermost = inner.isEmpty();
      for (long i = 0; i < axis.size(); i++) {
        if (innermost) {
          copyValue(from + i * axis.stored(), (int) (to + i * axis.ordered()));
        } else {
          copy(inner, from + i * axis.stored(), to + i * axis.ordered());
        }
      }
    }

    private void copyValue(long from, int to) throws IOException {
      if (from < windowStart || from >= windowStart + window.limit()) {
        windowStart = from;
        file.read(from, window.clear().limit((int) Math.min(window.capacity(), end - from)));
      }
      int at = (int) (from - windowStart);
      if (type == StorageType.DOUBLE) {
        block.putFloat(to, (float) window.getDouble(at));
      } else if (type.storedBytes == Integer.BYTES) {
        block.putInt(to, window.getInt(at));
      } else {
        block.put(to, window, at, type.storedBytes);
      }
    }
  }
}
