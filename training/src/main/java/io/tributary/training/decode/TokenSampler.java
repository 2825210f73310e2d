package io.tributary.training.decode;

import io.tributary.common.random.CounterRandom;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import java.util.Arrays;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Draws one sequence's tokens from logits. Ties go to the lower token. */
public final class TokenSampler {
  private final SamplingSettings settings;
  private final SeenTokens seen;
  private final CounterRandom random;
  private final float[] row;

  /**
   * Opens a sampler for one sequence.
   *
   * @param prompt tokens that already occurred
   * @param tokens tokens below this one are drawn
   * @param random this sequence's own stream
   */
  TokenSampler(SamplingSettings settings, int[] prompt, int tokens, CounterRandom random) {
    this.settings = settings;
    this.seen = new SeenTokens(settings.repetitionPenalty(), prompt);
    this.random = random;
    this.row = new float[tokens];
  }

  /**
   * Starts a sequence whose random stream follows from the seed and the prompt.
   *
   * @param occurrence from 1; the same seed and prompt give another text for each
   */
  public TokenSampler(SamplingSettings settings, int[] prompt, int tokens, int occurrence) {
    this(
        settings,
        prompt,
        tokens,
        new CounterRandom(
            CounterRandom.deriveSeed(
                settings.seed(),
                LongStream.concat(IntStream.of(prompt).asLongStream(), LongStream.of(occurrence))
                    .toArray()),
            "sampling"));
  }

  /**
   * Draws one token and remembers it.
   *
   * @param logits values of all tokens from index {@code from}
   */
  int draw(float[] logits, int from) {
    return draw(logits, from, token -> true, token -> false);
  }

  /**
   * The same among the allowed tokens; {@link TokenText#NO_TOKEN} if there is none. Asking about
   * all of them is slow, so it first draws as usual, and mostly that token is allowed.
   *
   * @param filler tokens that stand in for a forbidden one only if no other can
   */
  public int draw(float[] logits, int from, IntPredicate allowed, IntPredicate filler) {
    seen.penalise(logits, from, row);
    int token = drawFromRow();
    if (!allowed.test(token)) {
      int left = 0;
      for (int other = 0; other < row.length; other++) {
        row[other] = allowed.test(other) ? row[other] : Float.NEGATIVE_INFINITY;
        left += row[other] > Float.NEGATIVE_INFINITY ? 1 : 0;
      }
      if (left == 0) {
        return TokenText.NO_TOKEN;
      }
      for (token = drawFromRow(); left > 1 && filler.test(token); left--) {
        row[token] = Float.NEGATIVE_INFINITY;
        token = drawFromRow();
      }
    }
    seen.add(token);
    return token;
  }

  private int drawFromRow() {
    return settings.temperature() == 0 ? likeliest(row) : drawFrom(probabilitiesOfRow());
  }

  private int drawFrom(double[] probabilities) {
    double left = random.nextDouble();
    int last = 0;
    for (int token = 0; token < probabilities.length; token++) {
      if (probabilities[token] > 0) {
        last = token;
        left -= probabilities[token];
        if (left < 0) {
          return token;
        }
      }
    }
    return last; // Rounding left a trace of the unit interval.
  }

  /** The distribution that is drawn from. */
  double[] probabilities(float[] logits, int from) {
    seen.penalise(logits, from, row);
    return probabilitiesOfRow();
  }

  private double[] probabilitiesOfRow() {
    double[] probabilities = new double[row.length];
    if (settings.temperature() == 0) {
      probabilities[likeliest(row)] = 1;
      return probabilities;
    }
    if (settings.topK() >= row.length
        && settings.topP() == 1) { // no token is cut, so none is sorted
      double largest = row[likeliest(row)];
      Arrays.setAll(
          probabilities, token -> Math.exp((row[token] - largest) / settings.temperature()));
      double sum = Arrays.stream(probabilities).sum();
      Arrays.setAll(probabilities, token -> probabilities[token] / sum);
      return probabilities;
    }
    long[] order = sorted(row);
    int kept = Math.min(settings.topK(), row.length);
    double largest = row[token(order[0])];
    double sum = 0;
    for (int i = 0; i < kept; i++) {
      int token = token(order[i]);
      double weight = Math.exp((row[token] - largest) / settings.temperature());
      probabilities[token] = weight;
      sum += weight;
    }
    return cutToTopP(probabilities, order, kept, sum);
  }

  /** Keeps the fewest likeliest weights that hold top-p of their sum; scales them to sum to 1. */
  private double[] cutToTopP(double[] weights, long[] order, int kept, double sum) {
    double wanted = settings.topP() * sum;
    double held = 0;
    int nucleus = 0;
    while (nucleus < kept && (settings.topP() == 1 || held < wanted)) {
      held += weights[token(order[nucleus++])];
    }
    for (int i = 0; i < kept; i++) {
      int token = token(order[i]);
      weights[token] = i < nucleus ? weights[token] / held : 0;
    }
    return weights;
  }

  /** Index of the largest value. */
  public static int likeliest(float[] row) {
    int best = 0;
    for (int token = 1; token < row.length; token++) {
      if (row[token] > row[best]) {
        best = token;
      }
    }
    return best;
  }

  /**
   * All tokens, likeliest first and of equal ones the lower, as keys for {@link #token}.
   *
   * @param row values without NaN or -0
   */
  static long[] sorted(float[] row) {
    long[] keys = new long[row.length];
    for (int token = 0; token < row.length; token++) {
      int bits = Float.floatToIntBits(row[token]);
      // Bits of floats that compare as signed integers do; the complement puts the largest first.
      int ascending = bits ^ ((bits >> 31) & Integer.MAX_VALUE);
      keys[token] = ((long) ~ascending << 32) | token;
    }
    Arrays.sort(keys); // of primitives: a large vocabulary is sorted at every step
    return keys;
  }

  /** Token of a key. */
  static int token(long key) {
    return (int) key;
  }
}
