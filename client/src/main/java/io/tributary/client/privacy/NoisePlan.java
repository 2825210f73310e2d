package io.tributary.client.privacy;

import io.tributary.client.config.SiteBudget;
import io.tributary.client.home.SpendFile;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.head.ClippedSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.privacy.SecretStream;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.JobNoise;
import io.tributary.common.program.NoisySchedule;
import io.tributary.common.program.RoundProgram;
import io.tributary.training.PrivateSteps;
import java.util.OptionalDouble;
import java.util.function.DoublePredicate;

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
    SpendFile.Sums sums = job.method() == Method.NOISY_HEAD ? sums(job, budget) : null;
    double sigma =
        sums == null
            ? drawable(least(rules, budget, rate, steps), job)
            : Exchanges.areAllOf(job) ? sums.sigma() : besideHead(job, budget, rate, steps);
    double judgeSigma =
        least(rules, budget, 1, RoundProgram.of(job).maxEvaluations()).stream()
            .filter(
                noise -> PrivateSteps.lossSpread(job, lossSigma(noise)) <= SecretStream.MAX_SPREAD)
            .findAny()
            .orElseThrow(() -> tooLittle(job));
    return new SpendFile.Plan(
        jobDigest,
        sums != null
            ? new JobNoise(job).order()
            : Accountant.bestOrder(
                order -> steps * Accountant.cost(rate, sigma, order), rules.delta()),
        job.rounds(),
        rate,
        job.local().steps(),
        sigma,
        judgeSigma,
        true,
        0,
        job.dataset(),
        null,
        sums,
        sums == null && Exchanges.shareNoise(job) ? new JobNoise(job).ownSigma(sigma) : null,
        null);
  }

  /**
   * The same for a run that a restore has lost. Release 0.3.0 may have shared its noise in digits.
   */
  public static SpendFile.Plan ofLost(
      JobSpec job, String jobDigest, double rate, SiteBudget budget) {
    SpendFile.Plan plan = of(job, jobDigest, rate, budget);
    return Exchanges.shareNoise(job) && plan.sums() != null
        ? Kinds.with(
            plan,
            "sums",
            Kinds.with(plan.sums(), "own-sigma", new JobNoise(job).ownSigma(plan.sums().sigma())))
        : plan;
  }

  /** Returns the noise of a loss that uses half of an evaluation's cost. */
  public static double lossSigma(double judgeSigma) {
    return judgeSigma * Math.sqrt(2);
  }

  private static SpendFile.Sums sums(JobSpec job, SiteBudget budget) {
    JobNoise noise = new JobNoise(job);
    double sigma =
        Math.max(
            noise.sigma(),
            mustFit(job.privacy(), budget) ? noise.sigma(budget.epsilon(), budget.delta()) : 0);
    if (NoisySum.spread(ClippedSums.length(Exchanges.layer(job).shape()), sigma)
        > SecretStream.MAX_SPREAD) {
      throw tooLittle(job);
    }
    return Exchanges.shareNoiseSafely(job)
        ? new SpendFile.Sums(NoisySchedule.of(job), sigma, noise.ownSigma(sigma), true)
        : new SpendFile.Sums(NoisySchedule.of(job), sigma, sigma, null);
  }

  /** Returns the noise with which the adapters keep to what the head leaves them. */
  private static double besideHead(JobSpec job, SiteBudget budget, double rate, long steps) {
    double whole = steps / (1 - new JobNoise(job).share());
    DoublePredicate enough = within(job.privacy().epsilon(), job.privacy().delta(), rate, whole);
    return drawable(
        Accountant.leastNoise(
            mustFit(job.privacy(), budget)
                ? enough.and(within(budget.epsilon(), budget.delta(), rate, whole))
                : enough),
        job);
  }

  private static DoublePredicate within(double epsilon, double delta, double rate, double steps) {
    int order = Accountant.budgetOrder(epsilon, delta);
    return sigma ->
        steps * Accountant.cost(rate, sigma, order) <= Accountant.capacity(epsilon, delta, order);
  }

  private static boolean mustFit(PrivacyRules rules, SiteBudget budget) {
    return budget != null && rules.epsilon() <= budget.epsilon();
  }

  /**
   * A budget is checked at one order and with its own delta, and there a job costs more than its
   * epsilon. So a job whose epsilon is within the budget gets the noise with which it fits an
   * unspent one.
   */
  private static OptionalDouble least(
      PrivacyRules rules, SiteBudget budget, double rate, long steps) {
    OptionalDouble own = Accountant.leastNoise(rules.epsilon(), rules.delta(), rate, steps);
    if (own.isEmpty() || !mustFit(rules, budget)) {
      return own;
    }
    return Accountant.leastNoise(
        within(budget.epsilon(), budget.delta(), rate, (double) steps)
            .and(sigma -> sigma >= own.getAsDouble()));
  }

  static double drawable(OptionalDouble sigma, JobSpec job) {
    return sigma.stream()
        .filter(noise ->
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
