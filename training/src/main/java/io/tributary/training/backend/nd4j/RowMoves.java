package io.tributary.training.backend.nd4j;

import java.util.Arrays;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.nd4j.linalg.api.buffer.DataType;

/**
 * Tables on the device that say which rows of one tensor go where in another. ND4J's own gather
 * builds such tables in each call, and never frees them.
 *
 * @param order the numbers 0, 1, 2 and so on, one for each row
 */
record RowMoves(Nd4jTensor order, Side from, Side into) {
  /**
   * Where the rows lie in one tensor.
   *
   * @param extent how many values that tensor must span
   */
  record Side(Nd4jTensor shapeInfo, Nd4jTensor starts, long extent) {}

  /** Rows that begin at these offsets. Each has some pieces, such as heads, a stride apart. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Rows(long[] starts, long pieces, long stride, long width) {
    /** These rows of a matrix. */
    static Rows of(Nd4jTensor matrix, IntStream rows) {
      long[] starts =
          rows.mapToLong(row -> Objects.checkIndex(row, matrix.rows()) * matrix.stride(0))
              .toArray();
      return new Rows(starts, 1, matrix.columns(), matrix.columns());
    }

    static Rows all(Nd4jTensor matrix) {
      return of(matrix, IntStream.range(0, matrix.rows()));
    }

    /** One value of each row of a matrix, in the given column. */
    static Rows cells(Nd4jTensor matrix, int[] columns) {
      long[] starts = new long[matrix.rows()];
      Arrays.setAll(
          starts,
          row -> row * matrix.stride(0) + Objects.checkIndex(columns[row], matrix.columns()));
      return new Rows(starts, 1, 1, 1);
    }

    private long[] shapeInfo() { // the kernel takes the type from the tensor, and not from here
      return Nd4jTensor.shapeInfo(
          DataType.FLOAT, new long[] {pieces, width}, new long[] {stride, 1});
    }

    private long extent() {
      return LongStream.of(starts).max().orElseThrow() + (pieces - 1) * stride + width;
    }
  }

  /** Uploads the tables at once. They are valid until the name is used again. */
  static RowMoves upload(String name, Rows from, Rows into, Transfers transfers) {
    int count = from.starts.length;
    int info = from.shapeInfo().length;
    if (into.starts.length != count || from.pieces * from.width != into.pieces * into.width) {
      throw new IllegalArgumentException("the rows of " + name + " differ in number or length");
    }
    Nd4jTensor all =
        transfers.upload(
            name,
            Stream.of(
                    LongStream.range(0, count).toArray(),
                    from.starts,
                    into.starts,
                    from.shapeInfo(),
                    into.shapeInfo())
                .flatMapToLong(LongStream::of)
                .toArray());
    return new RowMoves(
        all.rows(0, count),
        new Side(all.rows(3 * count, info), all.rows(count, count), from.extent()),
        new Side(all.rows(3 * count + info, info), all.rows(2 * count, count), into.extent()));
  }

  /** The same rows in the other direction. */
  RowMoves back() {
    return new RowMoves(order, /* from= */ into, /* into= */ from);
  }
}
