package io.tributary.training.examples;

import java.util.function.BiFunction;

/**
 * A site's data as one task sees it. All of it follows from (data, job): what is held out is the
 * same in every round and after every restart, hidden tokens included.
 */
public interface ExampleSource {
  /** The most tokens of an example. */
  int contextLength();

  /** Examples of one epoch: the weight of the site's update. */
  int trainingCount();

  /**
   * The examples of one epoch; their order is up to whoever trains.
   *
   * @param seed of the training task
   * @param epoch counted from 0
   */
  Examples training(long seed, int epoch);

  /** What a model is evaluated on. */
  Examples heldOut();

  /** Answers that are asked for in all of {@link #heldOut()}. */
  long heldOutTargets();

  /** Returns all the site's examples, if this source is only one round's part of them. */
  default ExampleSource whole() {
    return this;
  }

  /** A source whose epochs a function makes from the task's seed and the epoch's number. */
  record Of(
      int contextLength,
      int trainingCount,
      BiFunction<Long, Integer, Examples> epochs,
      Examples heldOut,
      long heldOutTargets)
      implements ExampleSource {
    /** Every epoch has the same examples. */
    public Of(int contextLength, Examples training, Examples heldOut, long heldOutTargets) {
      this(contextLength, training.count(), (seed, epoch) -> training, heldOut, heldOutTargets);
    }

    @Override
    public Examples training(long seed, int epoch) {
      return epochs.apply(seed, epoch);
    }
  }
}
