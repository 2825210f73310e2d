package io.tributary.training.decode;

import java.util.Arrays;
import java.util.function.IntPredicate;

/** The tokens that may still be drawn, in ascending order. The likeliest has the weight 1. */
final class Candidates {
  private final float[] logits;
  private final int[] tokens;
  private final double[] weights; // one for each of these tokens
  private int size;

  private Candidates(float[] logits, int[] tokens, double temperature) {
    this.logits = logits;
    this.tokens = tokens;
    this.weights = new double[tokens.length];
    this.size = tokens.length;
    double largest = logits[TokenSampler.likeliest(logits)];
    for (int i = 0; i < size; i++) {
      weights[i] = Math.exp((logits[tokens[i]] - largest) / temperature);
    }
  }

  /** Top-k. */
  static Candidates likeliest(float[] logits, int topK, double temperature) {
    int[] tokens = new int[Math.min(topK, logits.length)];
    if (topK < logits.length) {
      long[] keys = TokenSampler.sorted(logits, topK);
      Arrays.setAll(tokens, i -> TokenSampler.token(keys[i]));
      Arrays.sort(tokens);
    } else {
      Arrays.setAll(tokens, i -> i);
    }
    return new Candidates(logits, tokens, temperature);
  }

  /** Top-p: keeps the fewest that hold this share of the weights. */
  Candidates holding(double share) {
    if (share == 1) {
      return this;
    }
    double sum = sum();
    // Even all tokens below this weight together hold less than what is dropped.
    reaching((1 - share) * sum / size / 2);
    float[] own = new float[size];
    for (int i = 0; i < size; i++) {
      own[i] = logits[tokens[i]];
    }
    boolean[] kept = new boolean[size];
    double held = 0;
    for (long key : TokenSampler.sorted(own, size)) {
      kept[TokenSampler.token(key)] = held < share * sum;
      held += weights[TokenSampler.token(key)];
    }
    return keep(i -> kept[i]);
  }

  /** Min-p. */
  Candidates reaching(double weight) {
    return weight == 0 ? this : keep(i -> weights[i] >= weight);
  }

  private Candidates keep(IntPredicate wanted) {
    int kept = 0;
    for (int i = 0; i < size; i++) {
      if (wanted.test(i)) {
        tokens[kept] = tokens[i];
        weights[kept++] = weights[i];
      }
    }
    size = kept;
    return this;
  }

  private double sum() {
    double sum = 0;
    for (int i = 0; i < size; i++) {
      sum += weights[i];
    }
    return sum;
  }

  /** The token at a point of the unit interval. */
  int draw(double point) {
    double left = point * sum();
    int last = 0; // if rounding leaves a trace of the interval
    for (int i = 0; i < size && left >= 0; i++) {
      if (weights[i] > 0) {
        last = tokens[i];
        left -= weights[i];
      }
    }
    return last;
  }

  void writeProbabilities(double[] byToken) {
    double sum = sum();
    for (int i = 0; i < size; i++) {
      byToken[tokens[i]] = weights[i] / sum;
    }
  }
}
