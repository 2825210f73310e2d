package io.tributary.common.program;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.privacy.NoisySum;
import java.math.BigDecimal;
import java.util.Optional;

/**
 * How a job with a noisy head or joint steps spends its epsilon. It follows from the job alone, so
 * sites that share their noise know each other's.
 */
public record JobNoise(JobSpec job) {
  /** The head's share of the Rényi cost where adapters are trained too. */
  private static final double BESIDE_ADAPTERS = 0.5;

  /**
   * A site's noise is then over 10 whole units wide. There, the term that Kairouz, Liu and Steinke
   * (2021) add to the cost of a sum of discrete Gaussians is below the smallest double.
   */
  public static final double MIN_SIGMA = 0.2;

  /** Returns the share of the Rényi cost that the exchanges get. */
  public double share() {
    return Exchanges.areAllOf(job) || job.method() == Method.JOINT_STEPS ? 1 : BESIDE_ADAPTERS;
  }

  /** Returns the order at which the job's epsilon is checked. */
  public int order() {
    return Accountant.budgetOrder(job.privacy().epsilon(), job.privacy().delta());
  }

  /** Returns the cost of all exchanges or joint steps, if one unit or step has this noise. */
  public double cost(double sigma, int order) {
    if (job.method() == Method.JOINT_STEPS) {
      return job.rounds() * Accountant.cost(job.local().sampleRate(), sigma, order);
    }
    NoisySchedule schedule = NoisySchedule.of(job);
    return schedule.unitsIn(schedule.length()) * Accountant.cost(1, sigma, order);
  }

  /**
   * Returns the least noise of one unit with which the exchanges keep to their share of an epsilon;
   * infinite if none does.
   */
  public double sigma(double epsilon, double delta) {
    if (job.method() == Method.JOINT_STEPS) {
      return Accountant.leastNoise(epsilon, delta, job.local().sampleRate(), job.rounds())
          .orElse(Double.POSITIVE_INFINITY);
    }
    int order = Accountant.budgetOrder(epsilon, delta);
    double room = share() * Accountant.capacity(epsilon, delta, order);
    return Accountant.leastNoise(sigma -> cost(sigma, order) <= room)
        .orElse(Double.POSITIVE_INFINITY);
  }

  /** The same for the job's own epsilon. */
  public double sigma() {
    return sigma(job.privacy().epsilon(), job.privacy().delta());
  }

  /** Returns how many sites' noise protects a record. One site of a sum may betray its own. */
  public int sharers() {
    return Exchanges.shareNoise(job) ? job.round().quorum() - 1 : 1;
  }

  /** Returns the noise that a site adds itself, for a total that may exceed the job's. */
  public double ownSigma(double total) {
    double ofOthers = sigma() * sigma() * (sharers() - 1) / sharers();
    return sharers() == 1 ? total : Math.max(minSigma(), Math.sqrt(total * total - ofOthers));
  }

  /** Adapters have many values and so fine units, of which a smaller share is wide enough. */
  private double minSigma() {
    return job.method() == Method.JOINT_STEPS
        ? 20 / NoisySum.scale(job.updateLayout().trainableCount())
        : MIN_SIGMA;
  }

  /** Returns the epsilon that a site's own noise gives, in whole hundredths. */
  public double epsilonWithoutTrust() {
    PrivacyRules rules = job.privacy();
    if (sharers() == 1 || Double.isInfinite(sigma())) {
      return rules.epsilon();
    }
    double own = ownSigma(sigma());
    int checked = job.method() == Method.JOINT_STEPS ? Integer.MAX_VALUE : order();
    // The adapters' cost is known only at that order, and is no higher at a lower one.
    double adapters = (1 - share()) * Accountant.capacity(rules.epsilon(), rules.delta(), order());
    double epsilon =
        Accountant.epsilon(
            order -> order > checked ? Double.POSITIVE_INFINITY : cost(own, order) + adapters,
            rules.delta());
    return Math.max(rules.epsilon(), Math.ceil(100 * epsilon) / 100);
  }

  /** States both epsilons of a job that shares its noise. */
  public Optional<String> trust() {
    if (Exchanges.shareNoise(job) && !Exchanges.shareNoiseSafely(job)) {
      return Optional.of(
          "Only epsilon %s is promised, because shared noise is not safe without local.head-version: 2. Sites of 0.3.0 shared it all the same, and later ones add their whole noise: see docs/upgrading.md."
              .formatted(epsilonWithoutTrust()));
    }
    return sharers() == 1
        ? Optional.empty()
        : Optional.of(
            "The sites share their noise. Epsilon %s holds only if secure aggregation holds, and %d sites of each sum add their noise and keep it secret. Without that trust, epsilon is %s."
                .formatted(job.privacy().epsilon(), sharers(), epsilonWithoutTrust()));
  }

  /** Returns the epsilon of any private job in a few words. */
  public String epsilonText() {
    boolean trusts = Exchanges.shareNoiseSafely(job);
    return "epsilon "
        + BigDecimal.valueOf(trusts ? job.privacy().epsilon() : epsilonWithoutTrust())
            .stripTrailingZeros()
            .toPlainString()
        + (!trusts
            ? ""
            : " with trust in the sites that share the noise, and "
                + epsilonWithoutTrust()
                + " without");
  }
}
