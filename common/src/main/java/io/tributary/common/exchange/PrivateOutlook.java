package io.tributary.common.exchange;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.internal.PrivateScore;
import io.tributary.common.privacy.Accountant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Tells from public sizes alone that a private job has too few records to learn from. */
public final class PrivateOutlook {
  /** So many deviations of the noise must the records outweigh, and two for each class. */
  private static final int MIN_SIGNAL = 10;

  private PrivateOutlook() {}

  /**
   * Returns a warning, given each site's number of records. Silence does not promise a good model.
   */
  public static Optional<String> warning(JobSpec job, Collection<Long> records) {
    if (!job.protectsRecords() || job.rounds() == 0 || records.isEmpty()) {
      return Optional.empty();
    }
    HeadNoise noise = new HeadNoise(job);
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
      return Optional.empty();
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
}
