package io.tributary.training.examples;

import io.tributary.common.random.CounterRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Draws the validation set among whole texts, each by its own content: equal texts are on one side,
 * and new texts move no others.
 */
public final class HeldOutSplit {
  private static final long SPLIT_STREAM = CounterRandom.streamOf("held-out texts");
  private static final long FNV_OFFSET = 0xCBF29CE484222325L;
  private static final long FNV_PRIME = 0x100000001B3L;

  private final int[] training;
  private final int[] heldOut;

  /**
   * Splits at least two texts. Where chance leaves one side empty, as it may among few texts, the
   * text of the lowest draw is held out, or that of the highest is trained on. A share of 1 holds
   * all out.
   *
   * @param content the tokens or characters of a text
   */
  public HeldOutSplit(int count, IntFunction<IntStream> content, double heldOutShare, long seed) {
    double[] draws = new double[count];
    boolean[] held = new boolean[count];
    int lowest = 0;
    int highest = 0;
    int heldCount = 0;
    for (int i = 0; i < draws.length; i++) {
      draws[i] = draw(content.apply(i), seed);
      held[i] = draws[i] < heldOutShare;
      heldCount += held[i] ? 1 : 0;
      lowest = draws[i] < draws[lowest] ? i : lowest;
      highest = draws[i] >= draws[highest] ? i : highest; // another one, if all are equal
    }
    if (heldCount == 0) {
      held[lowest] = true;
    } else if (heldCount == held.length && heldOutShare < 1) {
      held[highest] = false;
    }
    this.heldOut = IntStream.range(0, held.length).filter(i -> held[i]).toArray();
    this.training = IntStream.range(0, held.length).filter(i -> !held[i]).toArray();
  }

  /** Uniform in [0, 1). */
  private static double draw(IntStream content, long seed) {
    long hash = content.asLongStream().reduce(FNV_OFFSET, (sum, next) -> (sum ^ next) * FNV_PRIME);
    return new CounterRandom(CounterRandom.deriveSeed(seed, hash), SPLIT_STREAM).nextDouble();
  }

  /** The texts to train on, ascending. */
  public int[] training() {
    return training.clone();
  }

  /** The others, ascending. */
  public int[] heldOut() {
    return heldOut.clone();
  }
}
