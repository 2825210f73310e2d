package io.tributary.training.backend;

/** Receives how well each row of logits predicts its target. */
@FunctionalInterface
public interface TargetScores {
  /**
   * Takes one row's result.
   *
   * @param loss the cross-entropy
   * @param right whether the first of the largest logits is the target's
   */
  void accept(int row, double loss, boolean right);
}
