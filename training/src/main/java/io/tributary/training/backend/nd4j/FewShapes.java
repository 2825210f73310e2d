package io.tributary.training.backend.nd4j;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * ND4J keeps every shape that an operation has seen, on the host and on the device, until the
 * process ends. Batches have thousands of sizes, so this class gives operations only a few.
 */
final class FewShapes {
  private FewShapes() {}

  /** Rounds up to one of 16 sizes between two powers of two, which adds at most a sixteenth. */
  static long roundUp(long size) {
    long step = step(size);
    return (size + step - 1) / step * step;
  }

  private static long step(long size) {
    return Math.max(1, Long.highestOneBit(size) / 16);
  }

  /**
   * Runs an element-wise operation in round sizes: once with some spare rows, or else in parts.
   *
   * @param operands have one shape, and the last is the result
   */
  static void elementwise(List<Nd4jTensor> operands, Consumer<List<Nd4jTensor>> operation) {
    List<Nd4jTensor> all =
        operands.stream().allMatch(Nd4jTensor::isDense)
            ? map(operands, each -> each.reshape(each.length()))
            : operands;
    Nd4jTensor result = all.get(all.size() - 1);
    long rows = result.size(0);
    long rounded = roundUp(rows);
    if (result.hasSpareRows && all.stream().allMatch(each -> each.hasRoomFor(rounded))) {
      operation.accept(map(all, each -> each.extendedTo(rounded)));
      return;
    }
    for (long left = rows; left > 0; left %= step(left)) {
      long first = rows - left;
      long count = left - left % step(left);
      operation.accept(map(all, each -> each.slice(0, first, count)));
    }
  }

  /**
   * Runs an operation on whole rows, for which ND4J keeps an offset of each row too. It takes the
   * first and the last rows, in powers of two. These may overlap, so the result must not be x.
   */
  static void rowwise(
      Nd4jTensor x, Nd4jTensor result, BiConsumer<Nd4jTensor, Nd4jTensor> operation) {
    int rows = x.rows();
    int head = Integer.highestOneBit(rows);
    operation.accept(x.rows(0, head), result.rows(0, head));
    if (head < rows) {
      int tail = Integer.highestOneBit(2 * (rows - head) - 1);
      operation.accept(x.rows(rows - tail, tail), result.rows(rows - tail, tail));
    }
  }

  private static List<Nd4jTensor> map(List<Nd4jTensor> all, UnaryOperator<Nd4jTensor> change) {
    return all.stream().map(change).toList();
  }
}
