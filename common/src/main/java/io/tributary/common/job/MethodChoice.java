package io.tributary.common.job;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.LocalTraining.Head;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TuningRules;
import org.jspecify.annotations.Nullable;

/**
 * The method that a job gets, and its {@code local} with the head of that method. A head that
 * cannot be solved is trained. Any other method that does not fit the job is refused.
 */
record MethodChoice(Method method, LocalTraining local) {
  static MethodChoice of(
      Combination keys,
      Objective objective,
      DataRules data,
      ModelConfig config,
      int rounds,
      @Nullable ScheduleRules schedule) {
    PrivacyRules privacy = keys.privacy();
    if (schedule != null) {
      keys.requireFitForSchedule(objective);
    }
    keys.requireFit();
    if (Method.of(objective, data, keys.local(), privacy, schedule) == Method.JOINT_STEPS) {
      keys.requireFitForJointSteps(objective);
    }
    Head head = head(keys, data, rounds);
    LocalTraining local =
        head == keys.local().head() ? keys.local() : Kinds.with(keys.local(), "head", head);
    Method method = Method.of(objective, data, local, privacy, schedule);
    if (privacy != null) {
      privacy.requireFitForLeastCell(method, rounds);
      ModelSpec model = keys.model();
      boolean onlySums =
          method.solvesHead()
              && (model.base() == null || model.tuning().kind() == TuningRules.Kind.HEAD_ONLY);
      if (privacy.masked() != null && !onlySums) {
        MaskFormat _ = PrivacyRules.format(keys.update(), keys.aggregation(), keys.round());
      }
      if (privacy.sharedNoise() != null
          && method != Method.NOISY_HEAD
          && method != Method.JOINT_STEPS) {
        throw new IllegalArgumentException(
            "privacy.shared-noise needs a new head on a pretrained model with local.head: noisy, or a language model with local.sample-rate, since local steps cannot share their noise: leave it out, or leave out the keys that say how to train");
      }
    }
    return new MethodChoice(method, local);
  }

  /** Returns null for a trained head. So a copy that gets noise or bounds sends no exact sums. */
  private static @Nullable Head head(Combination keys, DataRules data, int rounds) {
    Head asked = keys.local().head();
    boolean noisy = keys.protectsRecords();
    if (asked == null
        || rounds == 0
        || (noisy && asked != Head.NOISY)
        || !keys.allowsSolvedHead(data)) {
      return null;
    } else if (noisy || asked == Head.SOLVED) {
      return asked;
    }
    return keys.model().initialWeights() == null ? Head.SOLVED : Head.CONTINUED;
  }
}
