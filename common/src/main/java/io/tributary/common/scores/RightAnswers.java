package io.tributary.common.scores;

/**
 * How many of a language model's answers are right as a whole. An answer is right if each of its
 * tokens, and its end, is the model's likeliest, so that greedy decoding would write it. Component
 * names are keys of JSON output.
 *
 * @param total at least 1; an answer that the context cuts off is not counted
 */
public record RightAnswers(long right, long total) {
  /** Checks that these can be counts. */
  public RightAnswers {
    if (total < 1 || right < 0 || right > total) {
      throw new IllegalArgumentException(right + " of " + total + " answers cannot be right");
    }
  }

  /** Returns the answer accuracy, from 0 to 1. */
  public double share() {
    return (double) right / total;
  }

  /** Returns the counts of both. */
  public RightAnswers plus(RightAnswers other) {
    return new RightAnswers(right + other.right, total + other.total);
  }
}
