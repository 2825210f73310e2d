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
    return settings.temperature() == 0
        ? likeliest(row)
        : candidatesOf(row).draw(random.nextDouble());
  }

  /** The distribution that is drawn from. */
  double[] probabilities(float[] logits, int from) {
    float[] row = penalised(logits, from);
    double[] probabilities = new double[tokens];
    if (settings.temperature() == 0) {
      probabilities[likeliest(row)] = 1;
    } else {
      candidatesOf(row).writeProbabilities(probabilities);
    }
    return probabilities;
  }

  private Candidates candidatesOf(float[] row) {
    return Candidates.likeliest(row, settings.topK(), settings.temperature())
        .holding(settings.topP())
        .reaching(settings.minP());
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
   * The tokens with the largest values, likeliest first and of equal ones the lower, as keys for
   * {@link #token}. Only few are sorted, since sorting a vocabulary takes as long as a step.
   *
   * @param row values without NaN
   */
  static long[] sorted(float[] row, int count) {
    int kept = Math.min(count, row.length);
    long[] keys = new long[Math.min(row.length, 2 * kept + 1)];
    int size = 0;
    float worst = Float.NaN; // of those that were kept when the keys last filled up
    for (int token = 0; token < row.length && kept > 0; token++) {
      if (row[token] <= worst) {
        continue;
      }
      if (size == keys.length) {
        Arrays.sort(keys);
        size = kept;
        worst = row[token(keys[kept - 1])];
      }
      int bits = Float.floatToIntBits(row[token] + 0f); // -0 equals 0
      // Bits of floats that compare as signed integers do; the complement puts the largest first.
      int ascending = bits ^ ((bits >> 31) & Integer.MAX_VALUE);
      keys[size++] = ((long) ~ascending << 32) | token;
    }
    Arrays.sort(keys, 0, size);
    return Arrays.copyOf(keys, kept);
  }

  /** Token of a key. */
  static int token(long key) {
    return (int) key;
  }
}
