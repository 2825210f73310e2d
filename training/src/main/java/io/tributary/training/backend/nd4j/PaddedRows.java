package io.tributary.training.backend.nd4j;

import static org.nd4j.linalg.indexing.NDArrayIndex.all;
import static org.nd4j.linalg.indexing.NDArrayIndex.interval;

import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.nd4j.linalg.api.ndarray.INDArray;

/**
 * Moves B sequences between packed rows, one below the other, and a batch that is padded to T
 * positions. Padding repeats a sequence's last row, so it is finite if the sequence is.
 */
final class PaddedRows {
  final int count;
  final int length;

  private final Buffers buffers;
  private final Ops ops;

  /** Null where nothing is padded, so that both forms are the same memory. */
  private final @Nullable Indices indices;

  /**
   * How rows correspond.
   *
   * @param packedRows (B · T): where each padded row comes from
   * @param paddedRows (N): where each packed row goes
   * @param present (B · T, 1): 0 for padding, else 1
   */
  private record Indices(INDArray packedRows, INDArray paddedRows, INDArray present) {}

  /**
   * Uploads the indices.
   *
   * @param name differs among those that are in use at the same time
   */
  PaddedRows(
      String name, int[] lengths, int length, Buffers buffers, Transfers transfers, Ops ops) {
    this.count = lengths.length;
    this.length = length;
    this.buffers = buffers;
    this.ops = ops;
    int[] packedRows = new int[count * length];
    int[] paddedRows = new int[IntStream.of(lengths).sum()];
    float[] present = new float[packedRows.length];
    for (int b = 0, first = 0; b < count; first += lengths[b++]) {
      for (int t = 0; t < length; t++) {
        packedRows[b * length + t] = first + Math.min(t, lengths[b] - 1);
        if (t < lengths[b]) {
          paddedRows[first + t] = b * length + t;
          present[b * length + t] = 1;
        }
      }
    }
    this.indices =
        paddedRows.length == packedRows.length
            ? null
            : new Indices(
                transfers.upload(name + ".packed", packedRows),
                transfers.upload(name + ".padded", paddedRows),
                transfers.upload(name + ".present", present, present.length, 1));
  }

  /**
   * From dense (N, heads · s) to a view (B, heads, T, s), valid until the next call.
   *
   * @param zeros whether padding must be zero, as that of a gradient
   */
  INDArray pad(INDArray packed, int headWidth, boolean zeros) {
    INDArray padded = packed;
    if (indices != null) {
      padded = buffers.take("attention.padded", (long) count * length, packed.size(1));
      ops.gather(packed, indices.packedRows, padded);
      if (zeros) {
        ops.multiply(padded, indices.present, padded);
      }
    }
    return byHead(padded, headWidth);
  }

  /** Writes dense (N, heads · s) from dense arrays (B, some heads, T, s), side by side. */
  void pack(INDArray packed, INDArray... parts) {
    INDArray padded =
        indices == null
            ? packed
            : buffers.take("attention.padded", (long) count * length, packed.size(1));
    INDArray heads = byHead(padded, parts[0].size(3));
    long first = 0;
    for (INDArray part : parts) {
      ops.copy(part, heads(heads, first, part.size(1)));
      first += part.size(1);
    }
    if (indices != null) {
      ops.gather(padded, indices.paddedRows, packed);
    }
  }

  /** Some heads of (B, heads, T, s). */
  static INDArray heads(INDArray all, long first, long count) {
    return count == all.size(1)
        ? all
        : all.get(all(), interval(first, first + count), all(), all());
  }

  private INDArray byHead(INDArray padded, long headWidth) {
    return padded
        .reshape('c', count, length, padded.size(1) / headWidth, headWidth)
        .permute(0, 2, 1, 3);
  }
}
