package io.tributary.training.decode;

import io.tributary.common.random.CounterRandom;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Draws one sequence's tokens from logits. Ties go to the lower token. */
public final class TokenSampler {
  private final SamplingSettings settings;
  private final SeenTokens seen;
  private final CounterRandom random;
  private final int tokens;
  private final Map<Integer, Integer> drawn = new HashMap<>(); // how often, by token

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
    this.tokens = tokens;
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
   * Draws one of the tokens that may come next, and remembers it.
   *
   * @param logits values of all tokens from index {@code from}
   * @return {@link TokenText#NO_TOKEN} if none may
   */
  public int draw(float[] logits, int from, TokenText.Reader text) {
    float[] row = penalised(logits, from);
    // Asking about one token is quick. If no token is cut, a second draw under the mask after a
    // forbidden one has the same distribution as a single one. Cuts depend on the mask.
    int token = settings.temperature() == 0 || !cuts() ? drawFromRow(row) : TokenText.NO_TOKEN;
    if (token == TokenText.NO_TOKEN || !text.allows(token)) {
      text.forbid(row);
      if (row[likeliest(row)] == Float.NEGATIVE_INFINITY) {
        return TokenText.NO_TOKEN;
      }
      token = drawFromRow(row);
    }
    seen.add(token);
    drawn.merge(token, 1, Integer::sum);
    return token;
  }

  private boolean cuts() {
    return settings.topK() < tokens || settings.topP() < 1 || settings.minP() > 0;
  }

  /** The row is not kept, since thousands of texts may wait with their samplers. */
  private float[] penalised(float[] logits, int from) {
    float[] row = new float[tokens];
    seen.penalise(logits, from, row);
    drawn.forEach((token, count) ->
        row[token] -= (float) (settings.presencePenalty() + count * settings.frequencyPenalty()));
    return row;
  }

  private int drawFromRow(float[] row) {
    return settings.temperature() == 0 ? likeliest(row) : drawFrom(probabilitiesOf(row));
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
    return probabilitiesOf(penalised(logits, from));
  }

  private double[] probabilitiesOf(float[] row) {
    double[] weights = new double[tokens]; // the likeliest token has 1
    int best = likeliest(row);
    if (settings.temperature() == 0) {
      weights[best] = 1;
      return weights;
    }
    double largest = row[best];
    Arrays.setAll(weights, token -> Math.exp((row[token] - largest) / settings.temperature()));
    if (settings.topK() < tokens || settings.topP() < 1) {
      keepLikeliest(weights, sorted(row));
    }
    Arrays.setAll(weights, token -> weights[token] < settings.minP() ? 0 : weights[token]);
    double sum = Arrays.stream(weights).sum();
    Arrays.setAll(weights, token -> weights[token] / sum);
    return weights;
  }

  /** Keeps, of the top k weights, the fewest that hold top-p of their sum. */
  private void keepLikeliest(double[] weights, long[] order) {
    int topK = Math.min(settings.topK(), tokens);
    double sum = 0;
    for (int i = 0; i < topK; i++) {
      sum += weights[token(order[i])];
    }
    double held = 0;
    int kept = 0;
    while (kept < topK && (settings.topP() == 1 || held < settings.topP() * sum)) {
      held += weights[token(order[kept++])];
    }
    for (int i = kept; i < tokens; i++) {
      weights[token(order[i])] = 0;
    }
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
