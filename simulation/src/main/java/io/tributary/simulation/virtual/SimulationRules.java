package io.tributary.simulation.virtual;

import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.RoundRules;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.stated.BalancedRounds;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.usage.Require;
import java.util.Locale;

/**
 * Fits a job to the number of virtual sites and their dropout.
 *
 * <p>The cohort is what is stated, or else the job's, at most the number of sites. The quorum is
 * what is stated, or else the job's share of the cohort; with dropout, at most half of the updates
 * that are expected, so that a round closes instead of asking again and again.
 */
public final class SimulationRules {
  /** A job that would rather fail than not is refused before it starts. */
  private static final double LEAST_CHANCE = 0.5;

  private SimulationRules() {}

  /**
   * The job as it is simulated.
   *
   * @param seed, rounds, cohort and quorum: null for the job's own
   * @throws UserErrorException of kind USAGE if the numbers do not go together
   */
  public static JobSpec fit(
      JobSpec job,
      int sites,
      double dropout,
      Long seed,
      Integer rounds,
      Integer cohort,
      Integer quorum) {
    if (!(dropout >= 0 && dropout < 1)) {
      throw usage("--dropout is " + dropout + " but must be at least 0 and below 1");
    }
    Require.range("--sites", sites, 1, Partition.MAX_SITES);
    sites -= ValidationJob.sites(job).size();
    if (job.sites() != null) {
      sites = Math.min(sites, job.sites().size());
    }
    if (job.method().isAnalysis()) {
      if (rounds != null
          || (cohort != null && cohort != sites)
          || (quorum != null && quorum != sites)) {
        throw usage(
            "an analysis takes all sites, for as many rounds as it needs: leave out --rounds, --cohort and --quorum");
      }
      return fitAnalysis(job, sites, dropout, seed == null ? job.seed() : seed);
    }
    if (cohort != null && (cohort < 1 || cohort > sites)) {
      throw usage(
          "--cohort is " + cohort + " but must be 1 to the number of sites, which is " + sites);
    }
    RoundRules rules = job.round();
    int wanted = cohort != null ? cohort : Math.min(rules.cohort(), sites);
    if (quorum != null && (quorum < 1 || quorum > wanted)) {
      throw usage("--quorum is " + quorum + " but must be 1 to the cohort, which is " + wanted);
    }
    int asked = Math.min(rules.withCohort(wanted, 1).selectedSites(), sites);
    int least =
        quorum != null
            ? quorum
            : Math.max(
                job.masksUpdates() ? Math.min(wanted, PrivacyRules.FEWEST_MEMBERS) : 1,
                standardQuorum(rules, wanted, asked, dropout));
    JobSpec fitted;
    try {
      fitted =
          job.with(
              seed == null ? job.seed() : seed,
              rounds == null ? job.rounds() : rounds,
              rules.withCohort(wanted, least));
      if (fitted.algorithm() != null) {
        fitted = Kinds.with(fitted, "algorithm", fitted.algorithm().among(sites));
      }
    } catch (IllegalArgumentException e) {
      throw usage(e.getMessage(), e);
    }
    requireReachable(fitted, asked, dropout);
    return fitted;
  }

  /** Fits the defaults of {@link BalancedRounds} to the scenario. Call it before {@link #fit}. */
  public static JobSpec fitBalanced(
      JobSpec job, StatedJob stated, int sites, double dropout, Integer cohort) {
    int training =
        cohort != null
            ? cohort
            : Math.min(job.round().cohort(), sites - ValidationJob.sites(job).size());
    if (training > 0 && training != job.round().cohort()) {
      job =
          BalancedRounds.withRateFor(
              job,
              stated.states(Submission.QUORUM)
                  ? Math.min(training, job.round().quorum())
                  : JobKeys.majority(training, 1));
    }
    if (dropout > 0 && dropout < 1 && !stated.states("round.max-attempts")) {
      // A simulation ends at a failed round, and this job has four times the usual rounds.
      int more = (int) Math.min(100, Math.ceil(StrictMath.log(0.25) / StrictMath.log(dropout)));
      job =
          Kinds.with(
              job,
              "round",
              Kinds.with(job.round(), "max-attempts", job.round().maxAttempts() + more));
    }
    return job;
  }

  /**
   * Nobody could resume a paused simulation, so a site that drops out is asked until it answers.
   */
  private static JobSpec fitAnalysis(JobSpec job, int sites, double dropout, long seed) {
    int all = job.namedSites().isEmpty() ? sites : job.round().cohort();
    try {
      RoundRules rules = job.round().withCohort(all, all);
      return job.with(
          seed, job.rounds(), dropout == 0 ? rules : Kinds.with(rules, "max-attempts", 1_000));
    } catch (IllegalArgumentException e) {
      throw usage(e.getMessage(), e);
    }
  }

  private static int standardQuorum(RoundRules rules, int cohort, int asked, double dropout) {
    int scaled = (int) Math.ceil((double) rules.quorum() * cohort / rules.cohort());
    if (dropout == 0) {
      return scaled;
    }
    int half = (int) Math.floor(asked * (1 - dropout) / 2);
    return Math.max(1, Math.min(scaled, half));
  }

  private static void requireReachable(JobSpec job, int asked, double dropout) {
    int quorum = job.round().quorum();
    double chance = chanceToComplete(job, asked, quorum, dropout);
    if (chance >= LEAST_CHANCE) {
      return;
    }
    int reachable = quorum;
    while (reachable > 1 && chanceToComplete(job, asked, reachable, dropout) < LEAST_CHANCE) {
      reachable--;
    }
    boolean any = chanceToComplete(job, asked, reachable, dropout) >= LEAST_CHANCE;
    throw usage(
        String.format(
            Locale.ROOT,
            "--dropout is %s and the quorum is %d of %d sites asked, so that all %d rounds would"
                + " reach it with a chance of only %.0f %% (%d attempts a round): %s",
            dropout,
            quorum,
            asked,
            job.rounds(),
            100 * chance,
            job.round().maxAttempts(),
            any
                ? "give --quorum " + reachable + " or less, or lower --dropout"
                : "lower --dropout, ask more sites by --cohort, or raise round.max-attempts"));
  }

  /**
   * The chance that every round meets its quorum. An update stays for the next attempt, which asks
   * for the lacking ones again, so that one of the {@code asked} is there unless it dropped out in
   * every attempt.
   */
  static double chanceToComplete(JobSpec job, int asked, int quorum, double dropout) {
    double lost = StrictMath.pow(dropout, job.round().maxAttempts());
    double round = 1 - binomialBelow(asked, 1 - lost, quorum);
    return StrictMath.pow(Math.max(0, round), job.rounds());
  }

  /** The chance of fewer than {@code bound} successes in {@code trials}. */
  private static double binomialBelow(int trials, double success, int bound) {
    if (success >= 1) {
      return trials < bound ? 1 : 0;
    }
    double logOdds = StrictMath.log(success) - StrictMath.log(1 - success);
    double logTerm = trials * StrictMath.log(1 - success); // of no success
    double sum = 0;
    for (int k = 0; k < Math.min(bound, trials + 1); k++) {
      sum += StrictMath.exp(logTerm);
      logTerm += StrictMath.log((double) (trials - k) / (k + 1)) + logOdds;
    }
    return Math.min(1, sum);
  }
}
