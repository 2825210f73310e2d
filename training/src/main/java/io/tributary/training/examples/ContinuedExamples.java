package io.tributary.training.examples;

import io.tributary.common.random.CounterRandom;
import org.jspecify.annotations.NullMarked;

/**
 * One round's part of the shuffled passes that a whole job makes over a site's examples. It still
 * counts all examples, which are the site's weight.
 *
 * @param seed the same in all rounds
 * @param first how many examples the earlier rounds read
 */
@NullMarked
public record ContinuedExamples(ExampleSource whole, long seed, long first, long count)
    implements ExampleSource {
  /** Each epoch ends with the pass that it lies in, or with the round. */
  @Override
  public Examples training(long roundSeed, int epoch) {
    int size = trainingCount();
    long pass = first / size + epoch;
    long from = Math.max(first, pass * size);
    long to = Math.min(first + count, (pass + 1) * size);
    Examples examples = whole.training(seed, Math.toIntExact(pass));
    int[] order = new CounterRandom(seed, "order of passes").permutation(size);
    return Examples.of(
        (int) (to - from),
        (index, batch, sequence) ->
            examples.fill(order[(int) (from % size) + index], batch, sequence));
  }

  @Override
  public int contextLength() {
    return whole.contextLength();
  }

  @Override
  public int trainingCount() {
    return whole.trainingCount();
  }

  @Override
  public Examples heldOut() {
    return whole.heldOut();
  }

  @Override
  public long heldOutTargets() {
    return whole.heldOutTargets();
  }
}
