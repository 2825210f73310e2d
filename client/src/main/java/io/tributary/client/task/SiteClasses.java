package io.tributary.client.task;

import io.tributary.client.config.MetricNames;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.Dataset;
import io.tributary.client.train.data.Datasets;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobClasses;
import io.tributary.common.job.JobSpec;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * How a site's labels stand to a job's classes. It knows nothing where a user's own trainer reads
 * the data.
 */
@NullMarked
public final class SiteClasses {
  /** A simulated site's trainer. */
  public interface Holder {
    Optional<SiteData> data();
  }

  private final Function<JobSpec, Optional<SiteData>> data;
  private final Map<String, Optional<BitSet>> simulated = new ConcurrentHashMap<>(); // by job

  public SiteClasses(Function<JobSpec, Optional<SiteData>> data) {
    this.data = data;
  }

  /**
   * Returns the classes of the training set. They leave only where the site's update would show
   * them too.
   */
  Optional<BitSet> toReport(JobSpec job, SitePolicy policy, LocalTrainer trainer) {
    if (job.rounds() == 0
        || job.masksUpdates()
        || job.protectsRecords()
        || !PolicyChecks.lets(policy, MetricNames.SCORES)) {
      return Optional.empty();
    }
    return trainer instanceof Holder holder
        ? simulated.computeIfAbsent(
            job.name(), any -> read(job, holder::data, Dataset::trainingClasses))
        : read(job, () -> data.apply(job), Dataset::trainingClasses);
  }

  /**
   * Returns the labels that the job lacks, with their records. They are for the site's own eyes.
   */
  Map<String, Integer> unknown(JobSpec job) {
    return read(job, () -> data.apply(job), Dataset::unknownLabels).orElse(Map.of());
  }

  private static <T> Optional<T> read(
      JobSpec job, Supplier<Optional<SiteData>> data, Function<Dataset, T> question) {
    try {
      return job.model().external() != null || new JobClasses(job).names().isEmpty()
          ? Optional.empty()
          : data.get().map(own -> question.apply(Datasets.atSite(job, own)));
    } catch (TaskRefusedException | UserErrorException toldByTheAdmission) {
      return Optional.empty();
    }
  }
}
