package io.tributary.common.history;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.config.Checks;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.internal.DraftedSettings;
import io.tributary.common.privacy.Accountant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a private job promises for all its planned rounds. Each site chooses its own noise for that.
 *
 * @param dataSettings the settings that may have come from the data
 * @param interruption null unless a restore stopped the job, and queued another in its place
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record DpSgd(
    double epsilon,
    double delta,
    int plannedRounds,
    List<String> dataSettings,
    @Nullable Interruption interruption) {
  /**
   * How far a job had come when its coordinator was lost.
   *
   * @param releasedRounds for which sites may have sent updates, also after the backup
   * @param successor the run that trains the other rounds, with the same settings
   */
  public record Interruption(int releasedRounds, String successor) {
    public Interruption {
      Checks.atLeast("releasedRounds", releasedRounds, 0);
      Checks.required("successor", successor);
    }
  }

  public DpSgd {
    PrivacyRules.requireBounds(epsilon, delta, "DP-SGD");
    Checks.atLeast("plannedRounds", plannedRounds, 0);
    Checks.required("dataSettings", dataSettings);
    dataSettings = List.copyOf(dataSettings);
  }

  /** Returns the promise of a job that protects records. */
  public static DpSgd of(JobSpec job) {
    return new DpSgd(
        job.privacy().epsilon(),
        job.privacy().delta(),
        job.rounds(),
        DraftedSettings.of(job),
        null);
  }

  /**
   * Returns the epsilon, in whole hundredths, with which a job for the remaining rounds keeps both
   * within this promise. It is 0 if nothing is left.
   *
   * <p>We take the share of the Rényi cost that the remaining evaluations have, without sampling.
   * With sampling, epsilon falls more slowly with the number of steps. So a site of any size needs
   * at least its former noise to meet the result.
   */
  public double epsilonLeftAfter(int releasedRounds) {
    double share = Math.max(0, plannedRounds - releasedRounds) / (plannedRounds + 1.0);
    int best = Accountant.budgetOrder(epsilon, delta);
    double perOrder = Math.max(0, share * Accountant.capacity(epsilon, delta, best) / best);
    return Math.floor(100 * Accountant.epsilon(order -> perOrder * order, delta)) / 100;
  }

  /** Whether a later run spends only what this job has left. */
  boolean covers(@Nullable String run, DpSgd later) {
    return interruption != null
        && interruption.successor().equals(run)
        && later.delta <= delta
        && later.plannedRounds <= plannedRounds - interruption.releasedRounds()
        && later.epsilon
            <= (interruption.releasedRounds() == 0
                ? epsilon
                : epsilonLeftAfter(interruption.releasedRounds()));
  }

  static String text(double epsilon, double delta) {
    return "epsilon " + epsilon + ", delta " + delta;
  }
}
