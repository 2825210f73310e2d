package io.tributary.simulation.virtual;

import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.store.HomeLedger;
import io.tributary.coordinator.views.Comparisons;
import io.tributary.coordinator.views.JobViews;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** The data of a comparison, which is read and dealt as its first model would have it. */
@NullMarked
public record SimulatedComparison(SimulatedData data) implements SimulatedData {
  /**
   * Compares a completed job's first model with its last, in a simulation of its own, or goes on
   * with that.
   */
  public static SimulationResult after(
      SimulationOptions training,
      Function<TrainingJob, Optional<JobSpec>> earlierJobs,
      SimulationListener audience)
      throws IOException {
    Path home = training.out().resolve("coordinator").toAbsolutePath();
    StatedJob keys =
        HomeLedger.read(
            home,
            ledger -> {
              JobRow row = ledger.jobNamed(training.job().name()).orElseThrow();
              return new Comparisons(ledger, home)
                  .after(row, new JobViews(ledger, home, JobRow::shownState).of(row), earlierJobs);
            });
    SortedMap<SiteName, Site> sites =
        training
            .data()
            .deal(
                training.job(),
                training.partition(),
                training.sites(),
                training.threadsPerWorker());
    return Simulation.run(
        new SimulationOptions(
            keys.resolve(() -> sites.size()).job(),
            new SimulatedData.Given(sites),
            training.dataName(),
            sites.size(),
            training.partition(),
            0,
            training.workers(),
            training.threadsPerWorker(),
            Comparisons.simulatedIn(home, training.job()),
            Liars.NONE,
            false,
            null,
            null,
            false,
            training.precision(),
            null,
            SiteTerms.NONE),
        audience);
  }

  @Override
  public SortedMap<SiteName, Site> deal(JobSpec job, Partition partition, int sites, int threads) {
    return data.deal(ComparisonJob.firstReading(job), partition, sites, threads);
  }

  @Override
  public Optional<String> objectionToCluster() {
    return Optional.of("a cluster compares no models: leave out --cluster");
  }

  @Override
  public String unit() {
    return data.unit();
  }

  @Override
  public boolean dealsByTargets() {
    return data.dealsByTargets();
  }

  @Override
  public String digest() throws IOException {
    return data.digest();
  }
}
