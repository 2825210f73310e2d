package io.tributary.training.examples;

import io.tributary.common.random.CounterRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Draws the validation set among whole texts, each by its person or else by its own content: a
 * person's texts are on one side, so are equal texts of nobody, and new texts move no others.
 */
public final class HeldOutSplit {
  /** Why the records of a single person cannot be split. */
  public static final String ONE_PERSON =
      "all usable records of this site are of one person, but it needs 2 persons at least: one to train on and one for validation";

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
   * @throws IllegalArgumentException if both sides are needed, and all texts are of one person
   */
  public HeldOutSplit(
      int count,
      IntFunction<IntStream> content,
      RecordPersons persons,
      double heldOutShare,
      long seed) {
    double[] draws = new double[count];
    boolean[] held = new boolean[count];
    int lowest = 0;
    int highest = 0;
    int heldCount = 0;
    for (int i = 0; i < draws.length; i++) {
      long person = persons.get(i);
      draws[i] = draw(person == RecordPersons.NOBODY ? hash(content.apply(i)) : person, seed);
      held[i] = draws[i] < heldOutShare;
      heldCount += held[i] ? 1 : 0;
      lowest = draws[i] < draws[lowest] ? i : lowest;
      highest = draws[i] >= draws[highest] ? i : highest; // another one, if all are equal
    }
    if (heldCount == 0) {
      move(lowest, persons, draws, held);
    } else if (heldCount == held.length && heldOutShare < 1) {
      move(highest, persons, draws, held);
    }
    this.heldOut = IntStream.range(0, held.length).filter(i -> held[i]).toArray();
    this.training = IntStream.range(0, held.length).filter(i -> !held[i]).toArray();
  }

  /** Moves a text, with all others of its person or with its copies, to the side that is empty. */
  private static void move(int text, RecordPersons persons, double[] draws, boolean[] held) {
    int[] own = IntStream.range(0, held.length).filter(i -> draws[i] == draws[text]).toArray();
    if (own.length == held.length) {
      if (persons.get(text) != RecordPersons.NOBODY) {
        throw new IllegalArgumentException(ONE_PERSON);
      }
      own = new int[] {text};
    }
    IntStream.of(own).forEach(i -> held[i] = !held[i]);
  }

  private static long hash(IntStream content) {
    return content.asLongStream().reduce(FNV_OFFSET, (sum, next) -> (sum ^ next) * FNV_PRIME);
  }

  /** Uniform in [0, 1). */
  private static double draw(long hash, long seed) {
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
