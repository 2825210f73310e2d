package io.tributary.common.job;

import io.tributary.common.algorithm.LocalTraining;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How a job comes to its result. Approvals and pins hash a job's keys, so the method is derived
 * from them here, and is not stored.
 */
@NullMarked
public enum Method {
  /** An exact analysis in place of training. */
  ANALYSIS,
  /** Sites take steps of an optimizer, and send updates. A job without rounds only evaluates. */
  LOCAL_STEPS,
  /** Local steps of a language model, spread so that small sites count too. */
  BALANCED_ROUNDS,
  /** DP-SGD in which a round is one step of all sites together. */
  JOINT_STEPS,
  /** A linear head is fitted from exact sums. Local steps may train the layers below it. */
  SOLVED_HEAD,
  /** The same from sums with noise, under differential privacy. */
  NOISY_HEAD,
  /** A table's linear model is fitted from masked sums, whose totals have a minimum cell size. */
  POOLED_TABLE;

  static Method of(
      Objective objective,
      DataRules data,
      LocalTraining local,
      @Nullable PrivacyRules privacy,
      @Nullable ScheduleRules schedule) {
    if (objective == Objective.ANALYSIS) {
      return ANALYSIS;
    } else if (local.sampleRate() != null) {
      return JOINT_STEPS;
    } else if (local.head() == null) {
      return schedule == null ? LOCAL_STEPS : BALANCED_ROUNDS;
    } else if (local.head() == LocalTraining.Head.NOISY) {
      return NOISY_HEAD;
    }
    return privacy == null || privacy.leastCell() == null || data.features() == null
        ? SOLVED_HEAD
        : POOLED_TABLE;
  }

  public boolean isAnalysis() {
    return this == ANALYSIS;
  }

  public boolean solvesHead() {
    return this == SOLVED_HEAD || this == NOISY_HEAD || this == POOLED_TABLE;
  }
}
