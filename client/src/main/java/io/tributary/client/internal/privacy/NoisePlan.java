package io.tributary.client.internal.privacy;

import io.tributary.client.SiteBudget;
import io.tributary.client.internal.home.SpendFile;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.privacy.SecretStream;
import io.tributary.training.PrivateSteps;
import java.util.OptionalDouble;

/** Chooses the noise of a whole private job at a site, before its first release. */
public final class NoisePlan {
  private NoisePlan() {}

  /**
   * The least noise that keeps the job's promise.
   *
   * @param rate at which a step draws each record
   * @param budget null for none
   */
  public static SpendFile.Plan of(JobSpec job, String jobDigest, double rate, SiteBudget budget) {
    PrivacyRules rules = job.privacy();
    long steps = (long) job.rounds() * job.local().steps();
    double sigma = drawable(least(rules, budget, rate, steps), job);
    double judgeSigma =
        least(rules, budget, 1, job.rounds() + 1L).stream()
            .filter(noise -> PrivateSteps.lossSpread(job, noise) <= SecretStream.MAX_SPREAD)
            .findAny()
            .orElseThrow(() -> tooLittle(job));
    return new SpendFile.Plan(
        jobDigest,
        Accountant.bestOrder(order -> steps * Accountant.cost(rate, sigma, order), rules.delta()),
        job.rounds(),
        rate,
        job.local().steps(),
        sigma,
        judgeSigma,
        true,
        0,
        job.dataset(),
        null);
  }

  /**
   * A budget is checked at one order and with its own delta, and there a job costs more than its
   * epsilon. So a job whose epsilon is within the budget gets the noise with which it fits an
   * unspent one.
   */
  private static OptionalDouble least(
      PrivacyRules rules, SiteBudget budget, double rate, long steps) {
    OptionalDouble own = Accountant.leastNoise(rules.epsilon(), rules.delta(), rate, steps);
    if (own.isEmpty() || budget == null || rules.epsilon() > budget.epsilon()) {
      return own;
    }
    int order = Accountant.budgetOrder(budget.epsilon(), budget.delta());
    double capacity = Accountant.capacity(budget.epsilon(), budget.delta(), order);
    return Accountant.leastNoise(
        sigma ->
            sigma >= own.getAsDouble() && steps * Accountant.cost(rate, sigma, order) <= capacity);
  }

  static double drawable(OptionalDouble sigma, JobSpec job) {
    return sigma.stream()
        .filter(
            noise ->
                NoisySum.spread(job.modelConfig().layout().trainableCount(), noise)
                    <= SecretStream.MAX_SPREAD)
        .findAny()
        .orElseThrow(() -> tooLittle(job));
  }

  private static UserErrorException tooLittle(JobSpec job) {
    return UserErrorException.usage(
        "no noise that can be drawn keeps this job within privacy.epsilon %s at this site: raise it, or take fewer rounds and steps"
            .formatted(job.privacy().epsilon()));
  }
}
