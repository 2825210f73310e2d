package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.nd4j.RowMoves.Rows;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.LongStream;

/**
 * Moves B sequences between packed rows (N, heads · s), one below the other, and a dense batch (B,
 * heads, T, s) that is padded with zeros.
 */
final class PaddedRows {
  /** Where a short sequence has its zeros. */
  enum Padding {
    FIRST,
    LAST
  }

  /** Tensors with as many heads, and as long packed rows, share their tables. */
  private record Layout(long heads, long packedStride) {}

  final int count;
  final int length;
  private final String name;
  private final int[] lengths;
  private final Padding padding;
  private final Transfers transfers;
  private final Ops ops;
  private final Map<Layout, RowMoves> moves = new HashMap<>();

  /**
   * Uploads nothing yet.
   *
   * @param name differs among those that are in use at the same time
   */
  PaddedRows(
      String name, int[] lengths, int length, Padding padding, Transfers transfers, Ops ops) {
    this.padding = padding;
    this.count = lengths.length;
    this.length = length;
    this.name = name;
    this.lengths = lengths;
    this.transfers = transfers;
    this.ops = ops;
  }

  /** The place of a sequence's first token. */
  int first(int sequence) {
    return padding == Padding.FIRST ? length - lengths[sequence] : 0;
  }

  int present(int sequence) {
    return lengths[sequence];
  }

  void pad(Nd4jTensor packed, Nd4jTensor padded) {
    if (packed.length() < padded.length()) {
      ops.fill(0, padded);
    }
    ops.move(moves(packed, padded), packed, padded);
  }

  void pack(Nd4jTensor padded, Nd4jTensor packed) {
    ops.move(moves(packed, padded).back(), padded, packed);
  }

  private RowMoves moves(Nd4jTensor packed, Nd4jTensor padded) {
    return moves.computeIfAbsent(
        new Layout(padded.size(1), packed.stride(0)),
        layout -> RowMoves.upload(name + layout, Rows.all(packed), tokens(padded), transfers));
  }

  private Rows tokens(Nd4jTensor padded) {
    LongStream.Builder starts = LongStream.builder();
    for (int sequence = 0; sequence < count; sequence++) {
      for (int position = 0; position < lengths[sequence]; position++) {
        starts.add(sequence * padded.stride(0) + (first(sequence) + position) * padded.stride(2));
      }
    }
    return new Rows(starts.build().toArray(), padded.size(1), padded.stride(1), padded.size(3));
  }
}
