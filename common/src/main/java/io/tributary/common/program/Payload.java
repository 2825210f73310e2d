package io.tributary.common.program;

/** What a site uploads in a step. */
public enum Payload {
  UPDATE,
  /** An update by DP-SGD, which is charged to the site's budget. */
  NOISY_UPDATE,
  HEAD_SUMS,
  /** Clipped sums with noise, which are charged too. */
  NOISY_HEAD_SUMS,
  ANALYSIS_SUMS,
  /** The clipped gradients of one sample, summed and with noise. They are charged too. */
  NOISY_GRADIENTS,
  /** The persons of each class, always under masks. */
  CLASS_COUNTS;

  public boolean isUpdate() {
    return this == UPDATE || this == NOISY_UPDATE;
  }

  /** Whether its steps come on top of the job's rounds. */
  public boolean isExchange() {
    return this == HEAD_SUMS || this == NOISY_HEAD_SUMS || this == CLASS_COUNTS;
  }

  /** Whether the job's epsilon covers it. */
  public boolean hasNoise() {
    return this == NOISY_UPDATE || this == NOISY_HEAD_SUMS || this == NOISY_GRADIENTS;
  }
}
