package io.tributary.common.history;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.config.Checks;
import io.tributary.common.job.DraftedSettings;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.JobNoise;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What a private job promises for all its planned rounds. Each site chooses its own noise for that.
 *
 * @param epsilon that needs no trust in other sites
 * @param dataSettings the settings that may have come from the data
 * @param interruption null unless a restore stopped the job, and queued another in its place
 * @param noisyHead true if its head was solved from noisy sums
 * @param epsilonWithTrust null unless the sites shared their noise
 * @param totalsOnly true if shared noise opened only each value's total. Release 0.3.0 opened more,
 *     so its epsilon with trust does not hold, and is dropped
 * @param persons whether a record was a person at all sites; null if that is not known
 * @param renyiCosts at each of the accountant's orders, if all sites have reported them
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record DpSgd(
    double epsilon,
    double delta,
    int plannedRounds,
    List<String> dataSettings,
    @Nullable Interruption interruption,
    @Nullable Boolean noisyHead,
    @Nullable Double epsilonWithTrust,
    @Nullable Boolean totalsOnly,
    @Nullable Boolean persons,
    @Nullable List<Double> renyiCosts) {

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
    epsilonWithTrust = Boolean.TRUE.equals(totalsOnly) ? epsilonWithTrust : null;
    // Without the trust that a job asked for, its epsilon can exceed what a job may state.
    double stated =
        Objects.requireNonNullElse(
            epsilonWithTrust, noisyHead == null ? epsilon : Math.min(1, epsilon));
    PrivacyRules.requireBounds(stated, delta, "DP-SGD");
    Checks.range("epsilon", epsilon, stated, Double.MAX_VALUE);
    if (renyiCosts != null) {
      Checks.range(
          "the number of renyiCosts",
          renyiCosts.size(),
          Accountant.ORDERS.size(),
          Accountant.ORDERS.size());
      renyiCosts.forEach(cost -> Checks.range("renyiCosts", cost, 0, Double.MAX_VALUE));
    }
    Checks.atLeast("plannedRounds", plannedRounds, 0);
    Checks.required("dataSettings", dataSettings);
    dataSettings = List.copyOf(dataSettings);
  }

  /** Returns the promise of a job that protects records. */
  public static DpSgd of(JobSpec job) {
    return new DpSgd(
        new JobNoise(job).epsilonWithoutTrust(),
        job.privacy().delta(),
        job.rounds(),
        DraftedSettings.of(job),
        null,
        job.method() == Method.NOISY_HEAD ? true : null,
        job.privacy().epsilon(),
        Exchanges.shareNoiseSafely(job) ? true : null,
        null,
        null);
  }

  /** Returns it with what the sites have reported. */
  public DpSgd reported(@Nullable Boolean ofPersons, @Nullable List<Double> costs) {
    return new DpSgd(
        epsilon,
        delta,
        plannedRounds,
        dataSettings,
        interruption,
        noisyHead,
        epsilonWithTrust,
        totalsOnly,
        ofPersons,
        costs);
  }

  String describe() {
    return (noisyHead == null ? "DP-SGD with " : "head fitted from noisy sums with ")
        + text(epsilon, delta)
        + (epsilonWithTrust == null
            ? ""
            : " (epsilon " + epsilonWithTrust + " with trust in the shared noise)");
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
    if (noisyHead != null || epsilonWithTrust != null) {
      return 0; // a head's cost does not follow its rounds, and shared noise has two epsilons
    }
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

  public static String text(double epsilon, double delta) {
    return "epsilon " + epsilon + ", delta " + delta;
  }
}
