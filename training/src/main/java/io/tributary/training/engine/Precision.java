package io.tributary.training.engine;

import java.util.Locale;
import java.util.stream.Stream;

/**
 * The type of the factors when a processor multiplies by a base model's matrices. Another one gives
 * other bits.
 */
public enum Precision {
  /**
   * For a model that is wide enough to gain: as {@link #INT8}, and otherwise as {@link #BFLOAT16}
   * where the processor has instructions for it. All else is as {@link #FLOAT32}.
   */
  AUTO,
  /** No factor is rounded. */
  FLOAT32,
  /**
   * Factors are rounded, and sums are float32; emulated where the processor has no instructions for
   * it.
   */
  BFLOAT16,
  /** On the CPU, training multiplies with frozen weights in 8-bit integers, in both passes. */
  INT8,
  /** What {@code auto} means for a job that began before int8 existed. No file can state it. */
  AUTO_WITHOUT_INT8;

  /** The one of this name, in the value of a key or option. */
  public static Precision of(String key, String word) {
    return Stream.of(values())
        .filter(each -> each != AUTO_WITHOUT_INT8 && each.toString().equals(word))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                key + " is " + word + " but must be auto, float32, bfloat16 or int8"));
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
