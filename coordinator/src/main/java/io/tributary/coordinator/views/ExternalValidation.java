package io.tributary.coordinator.views;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.job.ValidationJob;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.store.CoordinatorHome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/** Finds the {@link ValidationJob} of a job, and says where it stands. */
public final class ExternalValidation {
  public static final String TITLE = "External validation";

  private ExternalValidation() {}

  /** Returns the directory of the simulation that validates a simulated job. */
  public static Path simulatedIn(Path home, JobSpec job) {
    return CoordinatorHome.job(home, job.name()).root().resolve(ValidationJob.SIMULATED_IN);
  }

  /** Somebody may have given the name to a job of another model, study or sites. */
  public static Optional<JobRow> inLedger(Ledger ledger, JobSpec job, JobView trained) {
    return ledger
        .jobNamed(ValidationJob.name(job))
        .filter(found ->
            ValidationJob.isOne(found.spec())
                && ValidationJob.sites(job).equals(found.spec().sites())
                && Objects.equals(job.study(), found.spec().study())
                && found.spec().model().initialWeights() != null
                && found.spec().model().initialWeights().equals(trained.modelDigest()));
  }

  /** Returns the validation of a job, if it has begun. */
  static Optional<JobDetails> of(
      Ledger ledger,
      Path home,
      JobSpec job,
      JobView trained,
      Function<JobRow, JobDetails> details) {
    if (job.validationSites() == null) {
      return Optional.empty();
    }
    Path simulated = simulatedIn(home, job).resolve("coordinator");
    if (!Files.exists(CoordinatorHome.ledger(simulated))) {
      return inLedger(ledger, job, trained).map(details);
    }
    HomeJobs own = new HomeJobs(simulated); // a simulation has no admin API to ask
    return own.jobs().stream().findFirst().map(only -> own.job(only.job()));
  }

  /** Says why a job with validation sites has no validation to show. */
  public static String whyNone(JobSpec job, JobView trained) {
    String sites = Attendance.names(ValidationJob.sites(job));
    return ShownState.of(trained.state()) == ShownState.COMPLETED
        ? "The model has not been scored at %s, because the job %s has not been submitted. The coordinator's log says why, and its next start tries again."
            .formatted(sites, ValidationJob.name(job))
        : "Only the model of the completed job is scored at %s.".formatted(sites);
  }

  /** Says what the scores of a validation are. */
  public static String legend(JobSpec job) {
    return "The sites that only validate (%s) had no part in training or in choosing the model. They score it on all of their records."
        .formatted(Attendance.names(ValidationJob.sites(job)));
  }
}
