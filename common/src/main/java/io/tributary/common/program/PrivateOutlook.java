package io.tributary.common.program;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.Objective;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.PrivateScore;
import io.tributary.common.privacy.Accountant;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Tells from public sizes alone that a private job has too few records to learn from. */
public final class PrivateOutlook {
  /** So many deviations of the noise must the records outweigh, and two for each class. */
  private static final int MIN_SIGNAL = 10;

  /** The same for one site's exact answers: see docs/reference/fine-tuning-quality.md. */
  private static final int MIN_SIGNAL_OF_ANSWERS = 1_500;

  /** The same for the sum of all joint steps. */
  private static final int MIN_SIGNAL_OF_STEPS = 1_000;

  private PrivateOutlook() {}

  /**
   * Returns a warning, given each site's number of records. Silence does not promise a good model.
   */
  public static Optional<String> warning(JobSpec job, Collection<Long> records) {
    if (!job.protectsRecords() || job.rounds() == 0 || records.isEmpty()) {
      return Optional.empty();
    }
    JobNoise noise = new JobNoise(job);
    double capacity =
        Accountant.capacity(job.privacy().epsilon(), job.privacy().delta(), noise.order());
    // The best case: all records point one way, and the whole budget goes into one sum.
    double signal =
        Math.sqrt(
            2
                * Math.max(0, capacity)
                / noise.order()
                * noise.sharers()
                * records.stream().mapToDouble(count -> (double) count * count).sum());
    List<String> classes = job.data().classNames();
    if (signal >= Math.max(MIN_SIGNAL, classes == null ? 0 : 2 * classes.size())) {
      return job.method() == Method.JOINT_STEPS
          ? ofJointSteps(job, records)
          : ofAnswers(job, records, Math.sqrt(2 * capacity / noise.order()));
    }
    long largest = Collections.max(records);
    return Optional.of(
        "The job will spend its epsilon of %s and learn next to nothing, because the largest site has only %s. %s"
            .formatted(
                job.privacy().epsilon(),
                largest == 1 ? "one record" : largest + " records",
                PrivateScore.isLanguage(job)
                    ? "A whole text file is one record: give each document its own file, or its own row of a table."
                    : "Give the sites more records, or raise privacy.epsilon."));
  }

  /** Says what sharing the noise of joint steps would give, or a higher quorum if it is shared. */
  public static Optional<String> sharing(JobSpec job, int sites) {
    if (job.method() != Method.JOINT_STEPS || job.rounds() == 0) {
      return Optional.empty();
    } else if (sites < PrivacyRules.FEWEST_MEMBERS) {
      return Optional.of("Sharing the noise would not help, since it needs at least 3 sites.");
    }
    double gain = Math.sqrt((sites - 1.0) / new JobNoise(job).sharers());
    return gain <= 1
        ? Optional.empty()
        : Optional.of(
            String.format(
                Locale.ROOT,
                "%s `round: {quorum: %d}`, the sum of a step would have %.0f %% of its noise. See docs/how-to/privacy.md.",
                Exchanges.shareNoise(job)
                    ? "With"
                    : "Sharing the noise would help: with privacy.masked, privacy.shared-noise and",
                sites,
                100 / gain));
  }

  private static Optional<String> ofJointSteps(JobSpec job, Collection<Long> records) {
    JobNoise noise = new JobNoise(job);
    double drawn =
        records.stream()
            .mapToDouble(count -> count * JointSteps.drawnRate(job, Math.max(1, count)))
            .sum();
    double signal =
        drawn * Math.sqrt((double) job.rounds() / records.size()) / noise.ownSigma(noise.sigma());
    return signal >= MIN_SIGNAL_OF_STEPS
        ? Optional.empty()
        : Optional.of(
            String.format(
                Locale.ROOT,
                "At epsilon %s, the sites' %,d records are too few for exact answers, though the loss may fall. Before you spend a budget, see \"A private language model\" in docs/reference/fine-tuning-quality.md.",
                job.privacy().epsilon(),
                records.stream().mapToLong(count -> count).sum()));
  }

  /**
   * Each site adds its own noise and may have its own task, so a large one cannot stand in for it.
   */
  private static Optional<String> ofAnswers(
      JobSpec job, Collection<Long> records, double signalOfRecord) {
    long needed =
        new BigDecimal(MIN_SIGNAL_OF_ANSWERS / signalOfRecord, new MathContext(1)).longValue();
    if (job.objective() != Objective.LANGUAGE_MODEL
        || job.model().base() == null
        || Collections.min(records) >= needed) {
      return Optional.empty();
    }
    boolean all = Collections.max(records) < needed;
    long shown = all ? Collections.max(records) : Collections.min(records);
    return Optional.of(
        String.format(
            Locale.ROOT,
            "At epsilon %s, expect next to no exact answers for the task of a site with fewer than about %,d records, and the %s site has only %,d. The loss may fall all the same. Simulate the job on similar data before you spend a budget: see \"A private language model\" in docs/reference/fine-tuning-quality.md.",
            job.privacy().epsilon(),
            needed,
            all ? "largest" : "smallest",
            shown));
  }
}
