package io.tributary.training.examples;

import io.tributary.common.random.CounterRandom;
import org.jspecify.annotations.NullMarked;

/** One round's part of the shuffled passes that a whole job makes over a site's examples. */
@NullMarked
public final class ContinuedExamples {
  private ContinuedExamples() {}

  /**
   * A source whose epoch is that part. It still counts all examples, which are the site's weight.
   *
   * @param seed the same in all rounds
   * @param first how many examples the earlier rounds read
   */
  public static ExampleSource of(ExampleSource all, long seed, long first, long count) {
    int size = all.trainingCount();
    return new ExampleSource.Of(
        all.contextLength(),
        size,
        (roundSeed, epoch) -> {
          // Each epoch ends with the pass that it lies in, or with the round.
          long pass = first / size + epoch;
          long from = Math.max(first, pass * size);
          long to = Math.min(first + count, (pass + 1) * size);
          Examples examples = all.training(seed, Math.toIntExact(pass));
          int[] order = new CounterRandom(seed, "order of passes").permutation(size);
          return Examples.of(
              (int) (to - from),
              (index, batch, sequence) ->
                  examples.fill(order[(int) (from % size) + index], batch, sequence));
        },
        all.heldOut(),
        all.heldOutTargets());
  }
}
