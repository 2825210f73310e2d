package io.tributary.cli.job;

import io.tributary.certs.SiteRegister;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.store.ImportedModels;
import io.tributary.coordinator.views.BegunJobs;
import io.tributary.coordinator.views.JobReader;
import io.tributary.simulation.run.ComparisonFile;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.jobs.StatedJobs;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Reads a job for a coordinator. One with {@code model.from} or a table that states no cohort takes
 * all the sites that accept it. Their number is only estimated here, for the defaults that depend
 * on it; the coordinator sets the cohort when the job starts.
 */
public final class DefaultCohort {
  private DefaultCohort() {}

  /**
   * For one that is about to start: the sites of its authority. A job that is in its home already
   * goes on as it was stored.
   */
  public static Submission atStart(Path file, CoordinatorConfig coordinator, PrintWriter notes) {
    StatedJob stated =
        ComparisonFile.read(file, () -> AdminClient.orHome(Path.of(coordinator.home())));
    Optional<Submission> begun =
        BegunJobs.like(stated, () -> AdminClient.orHome(Path.of(coordinator.home())));
    Submission written =
        StatedJobs.submission(
            stated,
            () ->
                begun
                    .map(stored -> stored.job().round().cohort())
                    .orElseGet(() -> said(enrolled(coordinator), notes)),
            job -> startOf(job, coordinator));
    return begun
        .filter(written::goesOnWith)
        .map(stored -> written.with(stored.job()))
        .orElse(written);
  }

  /**
   * For one that runs: its connected sites, or those of its authority if that is on this machine
   * and has more.
   */
  static Submission atSubmission(
      StatedJob stated,
      Supplier<JobReader> jobs,
      LongSupplier connectedSites,
      Optional<Path> config,
      PrintWriter notes) {
    Optional<CoordinatorConfig> here = config.map(CoordinatorConfig::read);
    return StatedJobs.submission(
        stated,
        () -> {
          long connected = connectedSites.getAsLong();
          return said(
              Math.max(
                  (int) connected,
                  here.map(DefaultCohort::enrolled).orElse(JobFiles.DEFAULT_SITES)),
              notes);
        },
        job ->
            here.flatMap(coordinator -> startOf(job, coordinator))
                .or(() -> startOf(job, jobs.get())));
  }

  private static Optional<ModelConfig> startOf(JobSpec job, CoordinatorConfig coordinator) {
    return ImportedModels.of(Path.of(coordinator.home())).startOf(job);
  }

  /** From another machine, only the models of jobs can be found. */
  private static Optional<ModelConfig> startOf(JobSpec job, JobReader coordinator) {
    return coordinator.jobs().stream()
        .filter(earlier -> job.model().initialWeights().equals(earlier.modelDigest()))
        .findFirst()
        .map(earlier -> coordinator.spec(earlier.job()).modelConfig());
  }

  private static int enrolled(CoordinatorConfig coordinator) {
    SiteRegister register = new SiteRegister(coordinator.tls().authority(), Clock.systemUTC());
    long sites =
        !register.exists() || register.isInherited()
            ? 0
            : register.list().stream()
                .filter(entry -> Set.of("valid", "invited").contains(entry.state()))
                .filter(entry ->
                    entry.certificate() == null
                        || PeerIdentity.Person.of(entry.certificate()).isEmpty())
                .map(SiteRegister.Entry::site)
                .distinct()
                .count();
    return sites == 0 ? JobFiles.DEFAULT_SITES : (int) sites;
  }

  private static int said(int sites, PrintWriter notes) {
    notes.printf(
        "The job sets no round.cohort, so it takes every site that accepts it. It plans for %d %s.%n",
        sites, sites == 1 ? "site" : "sites");
    return sites;
  }
}
