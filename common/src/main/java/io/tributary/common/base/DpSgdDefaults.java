package io.tributary.common.base;

import java.math.BigDecimal;
import java.math.MathContext;

/**
 * The defaults of LoRA under DP-SGD. With the usual ones it learns next to nothing: AdamW divides
 * by the size of the noise, so the useful part of a step is about learning rate · batch size ÷
 * sigma, while every value walks at random by the learning rate.
 */
final class DpSgdDefaults {
  /** The steps of a job for which the rates hold. A longer walk needs shorter steps. */
  private static final double STEPS = 100;

  private DpSgdDefaults() {}

  static int batchSize(boolean languageModel) {
    return languageModel ? 16 : 64;
  }

  /** For so many steps in all rounds. Where A is trained, its noise multiplies that of B. */
  static double learningRate(boolean languageModel, boolean frozenA, double steps) {
    double rate =
        (languageModel ? 0.003 : 0.01)
            * (frozenA ? 1 : 0.5)
            * Math.sqrt(STEPS / Math.max(STEPS, steps));
    return BigDecimal.valueOf(rate).round(new MathContext(2)).doubleValue();
  }
}
