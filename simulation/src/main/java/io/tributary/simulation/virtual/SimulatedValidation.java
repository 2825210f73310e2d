package io.tributary.simulation.virtual;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.views.ExternalValidation;
import java.io.IOException;
import java.util.SortedMap;

/** Scores a simulated job's model at its validation sites, in a simulation of its own. */
public final class SimulatedValidation {
  private final SimulationOptions training;
  private final SortedMap<SiteName, SimulatedData.Site> sites;

  /** Refuses now, before the training, if a validation site's data does not suit the job. */
  public SimulatedValidation(SimulationOptions training) {
    this.training = training;
    JobSpec planned = ValidationJob.planned(training.job());
    this.sites = NamedSites.asked(planned, training.deal());
    var unusedPlans = VirtualFleet.plans(planned, training.data().unit(), sites);
  }

  /** Runs it, or goes on with it. */
  public JobDetails run(ModelDirectory model) throws IOException {
    JobSpec job = training.job();
    SimulationOptions options =
        new SimulationOptions(
            ValidationJob.of(job, model.description().digest()),
            new SimulatedData.Given(sites),
            training.dataName(),
            sites.size(),
            training.partition(),
            0,
            training.workers(),
            training.threadsPerWorker(),
            ExternalValidation.simulatedIn(training.out().resolve("coordinator"), job),
            Liars.NONE,
            false,
            model.path(),
            null,
            false,
            training.precision(),
            null,
            SiteTerms.NONE);
    var unusedSummary = Simulation.run(options, SimulationListener.SILENT);
    return AdminClient.orHome(options.out().resolve("coordinator")).job(options.job().name());
  }
}
