package io.tributary.client.train;

/**
 * What a job means on one site's data, known before any work.
 *
 * @param exampleCount training examples in this site's data: the weight of its updates
 * @param steps optimizer steps of one training task
 * @param evaluationExamples held-out examples of an evaluation: predicted tokens, or of a
 *     classifier texts
 * @param opaque whether the counts are placeholders, because the trainer learns them only by doing
 *     a task. The count of each update is then its weight
 */
public record LocalPlan(long exampleCount, long steps, long evaluationExamples, boolean opaque) {
  /** A plan whose counts are known. */
  public LocalPlan(long exampleCount, long steps, long evaluationExamples) {
    this(exampleCount, steps, evaluationExamples, false);
  }

  /** Checks that there is something to train on and something to evaluate on. */
  public LocalPlan {
    if (exampleCount < 1 || steps < 1 || evaluationExamples < 1) {
      throw new IllegalArgumentException(
          "plan has %s examples, %s steps, %s evaluation bytes: each must be at least 1"
              .formatted(exampleCount, steps, evaluationExamples));
    }
  }
}
