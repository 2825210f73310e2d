package io.tributary.client.task;

import io.tributary.client.terms.RecentKeys;
import io.tributary.client.train.LocalTrainer;
import io.tributary.common.job.JobSpec;
import java.time.Clock;
import java.util.Map;

/** Has a site's data read again for a new run. */
final class FreshData {
  /**
   * Data that a run has just waited for is not read again for it, or slow data would never be
   * ready.
   */
  private static final long JUST_READ_MILLIS = 60_000;

  private final LocalTrainer trainer;
  private final Clock clock;
  private final Map<String, Long> waitedMillis = RecentKeys.map(); // by the job's name

  FreshData(LocalTrainer trainer, Clock clock) {
    this.trainer = trainer;
    this.clock = clock;
  }

  void reload(JobSpec job) {
    Long waited = waitedMillis.get(job.name());
    if (waited == null || Math.abs(clock.millis() - waited) > JUST_READ_MILLIS) {
      var unused =
          DataChecks.guarded(
              job,
              () -> {
                trainer.reload(job);
                return job;
              });
    }
  }

  void awaitedBy(JobSpec job) {
    waitedMillis.put(job.name(), clock.millis());
  }

  void takenBy(JobSpec job) {
    waitedMillis.remove(job.name());
  }
}
