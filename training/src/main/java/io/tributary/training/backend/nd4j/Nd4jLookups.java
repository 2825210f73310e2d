package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.nd4j.RowMoves.Rows;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.nd4j.linalg.api.buffer.DataType;

/** Looks rows up in a table, as an embedding does, and adds their gradients to it. */
final class Nd4jLookups {
  private final Buffers buffers;
  private final Transfers transfers;
  private final Ops ops;
  private final int maxTemporary;

  Nd4jLookups(Buffers buffers, Transfers transfers, Ops ops, int maxTemporary) {
    this.buffers = buffers;
    this.transfers = transfers;
    this.ops = ops;
    this.maxTemporary = maxTemporary;
  }

  void gather(Nd4jTensor table, int[] rows, boolean accumulate, Nd4jTensor result) {
    Nd4jTensor found = someRows(table, rows.length);
    ops.move(moves(table, rows, found), table, found);
    if (accumulate) {
      ops.add(result, ops.converted("widened", found, DataType.FLOAT), result);
    } else {
      ops.copy(found, result);
    }
  }

  void scatterAdd(Nd4jTensor values, int[] rows, Nd4jTensor table) {
    int[] distinct = IntStream.of(rows).sorted().distinct().toArray();
    Nd4jTensor sums = someRows(table, distinct.length);
    RowMoves moves = moves(table, distinct, sums);
    ops.move(moves, table, sums);
    if (Arrays.equals(rows, distinct)) {
      ops.add(sums, values, sums);
    } else {
      addRepeated(
          values,
          IntStream.of(rows).map(row -> Arrays.binarySearch(distinct, row)).toArray(),
          sums);
    }
    ops.move(moves.back(), sums, table);
  }

  /** A matmul with one-hot rows: a GPU's scatter loses sums where an index is repeated. */
  private void addRepeated(Nd4jTensor values, int[] rows, Nd4jTensor sums) {
    int step = Math.max(1, maxTemporary / sums.rows());
    for (int first = 0; first < rows.length; first += step) {
      int count = Math.min(step, rows.length - first);
      Nd4jTensor oneHot = buffers.take("one-hot", count, sums.rows());
      Nd4jTensor ones = ops.ones(count);
      Rows cells = Rows.cells(oneHot, Arrays.copyOfRange(rows, first, first + count));
      ops.fill(0, oneHot);
      ops.move(RowMoves.upload("one-hot", Rows.all(ones), cells, transfers), ones, oneHot);
      ops.matmul(oneHot, values.rows(first, count), Transpose.FIRST, 1, true, sums);
    }
  }

  private Nd4jTensor someRows(Nd4jTensor table, int count) {
    return buffers.take("gathered " + table.dataType(), table.dataType(), count, table.columns());
  }

  private RowMoves moves(Nd4jTensor table, int[] rows, Nd4jTensor some) {
    return RowMoves.upload("rows", Rows.of(table, IntStream.of(rows)), Rows.all(some), transfers);
  }
}
