package io.tributary.training.network;

import io.tributary.common.random.CounterRandom;
import io.tributary.training.examples.RecordPersons;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * Which examples are trained on and which are held out: by each one's person or else its content,
 * and the job's seed alone, so that the split is the same in every round, after every restart and
 * in any order of the data, an example stays on its side when others join it, and no copy of it
 * stands on the other.
 *
 * @param training indices, ascending
 * @param heldOut indices, ascending
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record ExampleSplit(int[] training, int[] heldOut) {
  private static final long STREAM = CounterRandom.streamOf("held-out examples");

  /**
   * Splits.
   *
   * @param heldOutShare part to evaluate on, in expectation
   * @param seed of the job
   * @throws IllegalArgumentException if one side is empty
   */
  public static ExampleSplit of(NetworkExamples examples, double heldOutShare, long seed) {
    return of(examples, RecordPersons.NONE, heldOutShare, seed);
  }

  /** The same with each person on one side. */
  public static ExampleSplit of(
      NetworkExamples examples, RecordPersons persons, double heldOutShare, long seed) {
    boolean[] held = new boolean[examples.count()];
    for (int i = 0; i < held.length; i++) {
      long name = persons.get(i) == 0 ? examples.contentHash(i) : persons.get(i);
      long stream = CounterRandom.deriveSeed(STREAM, name);
      held[i] = new CounterRandom(seed, stream).nextDouble() < heldOutShare;
    }
    int[] all = IntStream.range(0, held.length).toArray();
    int[] heldOut = Arrays.stream(all).filter(i -> held[i]).toArray();
    int[] training = Arrays.stream(all).filter(i -> !held[i]).toArray();
    if (training.length == 0 || heldOut.length == 0) {
      throw new IllegalArgumentException(
          ("of %s examples %s are to train on and %s to evaluate on: more examples are needed, or"
                  + " another data.held-out-share")
              .formatted(held.length, training.length, heldOut.length));
    }
    return new ExampleSplit(training, heldOut);
  }
}
