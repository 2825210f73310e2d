package io.tributary.training.examples;

import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.WindowExamples.Window;
import java.util.random.RandomGenerator;

/** Language modelling: in a window of T + 1 tokens, each but the first is to be predicted. */
public final class NextTokenExamples extends WindowExamples {
  /**
   * Splits a text.
   *
   * @param contextLength T of the model
   * @param heldOutShare part to evaluate on, in [0, 0.5] or 1
   * @param seed of the job
   */
  public NextTokenExamples(TextTokens text, int contextLength, double heldOutShare, long seed) {
    super(text, contextLength, contextLength, 1, heldOutShare, seed);
  }

  @Override
  void fill(Window window, RandomGenerator random, TokenBatch batch, int sequence) {
    batch.setWindow(sequence, text().window(window.start(), window.end()));
  }

  @Override
  int targets(Window window) {
    return window.count() - 1;
  }
}
