package io.tributary.common.scores;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;

/**
 * How many of a language model's answers are right as a whole. An answer is right if each of its
 * tokens, and its end, is the model's likeliest, so that greedy decoding would write it. Component
 * names are keys of JSON output.
 *
 * @param total at least 1; an answer that the context cuts off is not counted
 * @param calls the same for those of them that call a tool; null if none does
 */
public record RightAnswers(
    long right,
    long total,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable RightAnswers calls) {
  /** Checks that these can be counts. */
  public RightAnswers {
    if (total < 1 || right < 0 || right > total) {
      throw new IllegalArgumentException(right + " of " + total + " answers cannot be right");
    }
    if (calls != null && (calls.right > right || calls.total - calls.right > total - right)) {
      throw new IllegalArgumentException("there are more calls than answers");
    }
  }

  /** Returns the answer accuracy, from 0 to 1. */
  public double share() {
    return (double) right / total;
  }

  /** Returns the counts of both. */
  public RightAnswers plus(RightAnswers other) {
    return new RightAnswers(
        right + other.right,
        total + other.total,
        calls == null ? other.calls : other.calls == null ? calls : calls.plus(other.calls));
  }
}
