package io.tributary.training.table;

import io.tributary.common.random.CounterRandom;
import java.util.stream.IntStream;

/** The order in which a task reads rows, epoch after epoch. It depends on the seed alone. */
public final class RowOrder {
  private final CounterRandom random;
  private final int[] order;
  private int next;

  /** Of so many rows. */
  public RowOrder(int rows, long seed) {
    random = new CounterRandom(seed, "row order");
    order = IntStream.range(0, rows).toArray();
  }

  /** What draws the dropout of the same task: layer by layer, row by row, value by value. */
  public static CounterRandom dropout(long seed) {
    return new CounterRandom(seed, "dropout");
  }

  /** Fills an array with the next rows. */
  public void draw(int[] chosen) {
    for (int r = 0; r < chosen.length; r++) { // Fisher and Yates, only as far as rows are needed
      int drawn = next + random.nextInt(order.length - next);
      chosen[r] = order[drawn];
      order[drawn] = order[next];
      order[next] = chosen[r];
      next = next + 1 == order.length ? 0 : next + 1;
    }
  }
}
