package io.tributary.training;

import io.tributary.common.random.CounterRandom;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;

/**
 * The endless sequence of training batches of a site's data: epoch after epoch, each a new
 * permutation of its examples, which for running text are new windows too. It depends on (data,
 * seed) alone, never on who runs it or how often it was tried before.
 */
public final class BatchStream {
  private static final long ORDER_STREAM = CounterRandom.streamOf("window order");

  private final ExampleSource source;
  private final long seed;
  private int epoch = -1;
  private Examples examples;
  private int[] order = new int[0];
  private int next;

  /** Begins the first epoch. */
  public BatchStream(ExampleSource source, long seed) {
    if (source.trainingCount() == 0) {
      throw new IllegalArgumentException("data has no training example: give a longer text");
    }
    this.source = source;
    this.seed = seed;
  }

  /**
   * Fills a batch with the next examples.
   *
   * @param count examples wanted, at most the batch's; the other sequences are emptied
   */
  public void fill(TokenBatch batch, long count) {
    batch.clear();
    for (int sequence = 0; sequence < Math.min(count, batch.sequences()); sequence++) {
      if (next == order.length) {
        beginEpoch();
      }
      examples.fill(order[next++], batch, sequence);
    }
  }

  /** Passes over so many examples. */
  void skip(long count) {
    for (long left = count; left > 0; ) {
      if (next == order.length) {
        beginEpoch();
      }
      int taken = (int) Math.min(left, order.length - next);
      next += taken;
      left -= taken;
    }
  }

  private void beginEpoch() {
    epoch++;
    examples = source.training(seed, epoch);
    order =
        new CounterRandom(CounterRandom.deriveSeed(seed, epoch), ORDER_STREAM)
            .permutation(examples.count());
    next = 0;
  }
}
