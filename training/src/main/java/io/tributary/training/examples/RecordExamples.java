package io.tributary.training.examples;

import io.tributary.training.engine.TokenBatch;
import java.util.random.RandomGenerator;

/** A site's texts one by one, for DP-SGD: what one gives depends on no other. */
public interface RecordExamples {
  /** Whether the job can make an example of a text. */
  default boolean isUsable(int index) {
    return true;
  }

  /**
   * Fills a batch of one with each example of a text in turn, and runs {@code filled} on it.
   *
   * @param whole whether windows cover the text; else there is at most one, at a random place
   */
  void fill(int index, boolean whole, RandomGenerator random, TokenBatch batch, Runnable filled);
}
