package io.tributary.common.model;

import io.tributary.common.config.Checks;

/**
 * Llama 3's rotary scaling: slow pairs turn {@code factor} times slower, fast ones stay, and those
 * between are interpolated.
 *
 * @param low a pair is slow if it turns fewer times than this within the original context
 * @param high and fast if it turns more often than this
 */
public record RotaryBands(double factor, double low, double high, int originalContext) {
  /** Checks every value; messages name the keys of {@code config.json}. */
  public RotaryBands {
    Checks.range("factor", factor, 1, 1024);
    Checks.range("low_freq_factor", low, 1e-6, 1e6);
    Checks.range("high_freq_factor", high, low, 1e6);
    Checks.atLeast("original_max_position_embeddings", originalContext, 1);
  }

  /** By what a pair's angles are divided, if it turns by {@code frequency} radians a position. */
  public double slowdown(double frequency) {
    double turns = originalContext * frequency / (2 * Math.PI);
    double fast = turns <= low ? 0 : Math.min(1, (turns - low) / (high - low));
    return 1 / (fast + (1 - fast) / factor);
  }
}
